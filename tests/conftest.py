"""What holds for the whole suite."""

import _socket
import asyncio
import gc
import os
import random
import re
import signal
import socket
import sys
from itertools import chain, groupby
from math import ceil
from pathlib import Path

import pysyncobj  # noqa: F401 - for what it does to the socket module, which is undone below
import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from confman_tui.core import secret
from confman_tui.core.supervision import take_unexpected
from confman_tui.core.text import command_lines
from tests.support.cpu_times import recording_cpu_time
from tests.support.ready_cluster import ready_cluster
from tests.support.server_ports import release_ports
from tests.support.simulation.loop import SimulatedLoop

WAITING_FOLDERS = ("program", "etcd", "consul", "vault")
"""Their tests mostly wait for whole programs and real servers."""
WAITING_WITHIN = 2 / 3
"""Share of the other modules between which those of `WAITING_FOLDERS` are placed."""
LONGEST_MODULE = "test_stop_in_every_phase.py"
"""One worker needs minutes for it. In its usual place, it would still run when the others have finished."""

# A user's Python keeps the bytecode of what it has imported. Where a variable forbids that, as in many containers, each
# of the thousand processes here would compile the whole program anew, which takes half as long as its start.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

# Lists are fitted to the width in COLUMNS. A shell may export it, and readline passes it on to pytest's workers.
os.environ.pop("COLUMNS", None)
os.environ.pop("LINES", None)

# The program leaves signals ignored that were so at its start, as these are in the background or under nohup.
for number, usual in ((signal.SIGINT, signal.default_int_handler), (signal.SIGHUP, lambda *_: None)):
    if signal.getsignal(number) is signal.SIG_IGN:
        signal.signal(number, usual)

# PySyncObj puts a function that works on Windows only in the place of `socket.inet_ntop`, in whatever process imports
# it. In the program only the demo's nodes do; here the program under test runs beside tests of the nodes' parts.
socket.inet_ntop = _socket.inet_ntop


# A test that draws its examples anew each time fails by chance, and one that is timed fails on a busy machine. To look
# for what nobody thought of, take the other profile: pytest --hypothesis-profile=search
settings.register_profile(
    "suite",
    max_examples=60,
    derandomize=True,
    database=None,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.register_profile(
    "search", max_examples=1000, derandomize=False, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("suite")

# Screens make many objects that live long: at Python's own threshold the search for garbage among them takes a sixth of
# their tests' time.
gc.set_threshold(50_000, 20, 100)


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """The tests marked real share one cluster, so they run one after another, whatever ``-n`` the settings say."""
    if config.option.markexpr == "real":
        config.option.numprocesses = 0
        config.option.dist = "no"


@pytest.hookimpl(trylast=True)
def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "linux: needs /proc, /dev/full or the like, and is skipped on other systems")
    if settings.default.derandomize:
        # Hypothesis also draws the constants of whichever modules are loaded, so its examples would depend on the tests
        # that ran before. Collecting them also takes each process ten seconds. The name is that of hypothesis 6.179.
        providers._get_local_constants = lambda: providers._local_constants


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skip the import of a module whose own mark rules out all of its tests, since every worker would pay for it."""
    is_only_exclusions = re.fullmatch(r"not \w+( and not \w+)*", config.option.markexpr)
    if not (is_only_exclusions and collection_path.match("test_*.py")):
        return None
    excluded = "|".join(re.findall(r"not (\w+)", config.option.markexpr))
    source = collection_path.read_text(encoding="utf-8")
    return True if re.search(rf"^pytestmark = .*pytest\.mark\.({excluded})\b", source, re.MULTILINE) else None


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item):
    with recording_cpu_time(item.nodeid):
        return (yield)


def pytest_runtest_setup(item: pytest.Item) -> None:
    if sys.platform != "linux" and item.get_closest_marker("linux"):
        pytest.skip("needs Linux")


def pytest_asyncio_loop_factories(item: pytest.Item):
    return {"simulated": SimulatedLoop} if "simulation" in item.fixturenames else {"real": asyncio.new_event_loop}


def pytest_collection_finish() -> None:
    """What is loaded now stays: no collection of garbage in a test need walk it, a million objects, again."""
    gc.collect()
    gc.freeze()
    # The program only asks whether any object is frozen, at each command and run. Counting these walks them all.
    frozen = gc.get_freeze_count()
    gc.get_freeze_count = lambda: frozen


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> None:
    """The same for what a module of tests leaves, such as the caches of its screens: each run of a load collects
    garbage before and after, which took twenty times as long behind a hundred screens as alone."""
    if nextitem is not None and nextitem.path != item.path:
        gc.collect()
        gc.freeze()


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Modules that wait a lot go between those that only compute, so that there is work for every core all the time.
    The last third has none: at the end no process waits for a long test of another."""
    modules = [list(tests) for _, tests in groupby(items, key=lambda item: item.path)]
    waiting = [tests for tests in modules if tests[0].path.parent.name in WAITING_FOLDERS]
    others = [tests for tests in modules if tests[0].path.parent.name not in WAITING_FOLDERS]
    others.sort(key=lambda tests: tests[0].path.name != LONGEST_MODULE)
    ordered: list[pytest.Item] = []
    placed = 0
    for number, tests in enumerate(others, 1):
        due = ceil(len(waiting) * min(1.0, number / len(others) / WAITING_WITHIN))
        ordered.extend(chain.from_iterable([*waiting[placed:due], tests]))
        placed = due
    items[:] = ordered if others else items


@pytest.fixture(scope="session", autouse=True)
def state_folder_is_not_the_developers(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
        yield


@pytest.fixture(scope="module", autouse=True)
def ports_are_released():
    yield
    release_ports()


@pytest.fixture(autouse=True)
def no_secrets_of_earlier_tests(monkeypatch):
    monkeypatch.setattr(secret, "_known", secret._KnownSecrets())
    monkeypatch.setattr(secret, "_known_or_suspect", secret._KnownSecrets())
    monkeypatch.setattr(command_lines, "_commands", frozenset())


@pytest.fixture(autouse=True)
def no_error_in_background_work():
    yield
    if errors := [*take_unexpected()]:
        raise AssertionError(f"background work failed: {getattr(errors[0], 'traceback', '')}") from errors[0]


@pytest.fixture
async def simulation(tmp_path, monkeypatch):
    """Run the test on a `SimulatedLoop`, with its files in its own folder. It fails for an error that asyncio would
    only have logged."""
    monkeypatch.chdir(tmp_path)
    # All simulated clusters have the same addresses, and so the same lock files.
    for kind in ("CONFIG_HOME", "STATE_HOME", "CACHE_HOME", "RUNTIME_DIR"):
        monkeypatch.setenv(f"XDG_{kind}", str(tmp_path / kind.lower()))
    random.seed(0)
    yield
    assert asyncio.get_running_loop().unhandled == []


@pytest.fixture(scope="module")
def demo():
    """Three nodes that nobody harms. Their leader outlasts a busy machine. They end with the module, since a minute
    of their heartbeats costs more than a new start."""
    with ready_cluster(3, (1500, 3000), heartbeat_ms=60) as cluster:
        yield cluster


@pytest.fixture
def mortal():
    """Three nodes to kill and pause."""
    with ready_cluster(3, (300, 600)) as cluster:
        yield cluster
