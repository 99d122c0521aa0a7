"""No process that the program starts takes a module from the working directory. All are started by one function, which
has a test of its own (`tests/core/test_child_process.py`)."""

import pytest

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.cluster.states import Poll
from confman_tui.core.shared_times import SharedWriteTimes
from confman_tui.faults.guard import Guard, Task
from confman_tui.observer.client import Observer
from confman_tui.observer.messages import ObserverOptions
from tests.support.keys import ADMIN
from tests.support.odd_servers import free_port
from tests.support.waiting import DEADLINE_S, until

SHADOWED = (
    *("json", "psutil", "msgspec", "asyncio", "signal", "ctypes", "httpx", "uvloop", "plotext", "locust", "gevent"),
    *("zmq", "uvicorn", "starlette", "pysyncobj", "logging", "selectors", "confman_tui", "sitecustomize"),
)


@pytest.fixture
def taken(tmp_path, monkeypatch):
    """The working directory holds a module of each of these names; those that somebody takes leave their name."""
    names = tmp_path / "taken"
    for name in SHADOWED:
        text = f"open({str(names)!r}, 'a').write(__name__ + chr(10))\nraise ImportError('not ours')\n"
        (tmp_path / f"{name}.py").write_text(text)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    yield names
    assert not names.exists(), names.read_text()


@pytest.mark.heavy
def test_the_guard_of_faults(taken):
    guard = Guard()
    assert guard.submit(Task(f"http://127.0.0.1:{free_port()}", ("true",))).result(DEADLINE_S).problem == ""
    guard.close()


@pytest.mark.heavy
async def test_the_observer(taken):
    times = SharedWriteTimes()
    polls: list[Poll] = []
    observer = Observer(
        ObserverOptions((f"http://127.0.0.1:{free_port()}",), ADMIN, MonitoringIntervals()),
        HistoryRecorder(times),
        times,
        polls.append,
        on_trouble=print,
    )
    try:
        await observer.start()
        await until(lambda: polls)
    finally:
        await observer.stop()
