"""The renderer's process: draws, restarts, and never outlives its parent."""

import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from confman_tui.core.supervision import take_unexpected
from confman_tui.tui.charts.rendering import renderer_client as client_module
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.charts.rendering.spec import Rows
from tests.support.graph_spec import spec
from tests.support.waiting import DEADLINE_S, until, wait_for


def open_files():
    return len(list(Path("/dev/fd").iterdir()))


def gone(pid):
    """No such process, not even a zombie."""
    return not psutil.pid_exists(pid)


@pytest.fixture
async def renderer():
    notices: list[str] = []
    renderer = ChartRenderer(notices.append, restart_gap_s=0.2)
    renderer.notices = notices  # type: ignore[attr-defined]
    yield renderer
    renderer.close()


def notices_of(renderer):
    notices: list[str] = renderer.notices  # type: ignore[attr-defined]
    return notices


async def test_draws_in_a_child_process_of_low_priority(renderer):
    answers: list[Rows] = []
    renderer.request("a", spec(), answers.append)
    await until(lambda: bool(answers))
    rows = answers[0]
    assert len(rows) == 12
    assert all(sum(len(text) for text, _ in row) == 60 for row in rows)
    assert any("█" in text for row in rows for text, _ in row)
    assert renderer.pid is not None
    child = psutil.Process(renderer.pid)
    assert child.nice() >= 5
    assert os.getpgid(child.pid) == child.pid
    assert os.getsid(child.pid) == os.getsid(0)
    if psutil.LINUX:
        assert any("plotext" in entry.path for entry in child.memory_maps())


async def test_of_waiting_requests_the_newest_counts(renderer):
    widths: list[int] = []

    def answered(rows):
        widths.append(sum(len(text) for text, _ in rows[0]))

    for width in range(30, 60):
        renderer.request("a", spec(width), answered)
    renderer.request("b", spec(77), answered)
    await until(lambda: renderer.idle)
    assert widths[0] == 30, "the first was sent at once"
    assert 59 in widths
    assert 77 in widths
    assert len(widths) == 3, "one in progress, of the rest the newest, and the other graph's"


@pytest.mark.heavy
async def test_cancelled_requests_are_not_delivered(renderer):
    answers: list[Rows] = []
    renderer.request("a", spec(), answers.append)
    renderer.request("a", spec(61), answers.append)
    renderer.cancel("a")
    await until(lambda: renderer.idle)
    assert answers == []


@pytest.mark.heavy
async def test_batched_graphs_are_delivered_together_before_the_callback(renderer):
    order: list[str] = []
    loop = asyncio.get_running_loop()
    turns: list[int] = []
    turn = 0

    def next_turn():
        nonlocal turn
        turn += 1
        if not turns or len(turns) < 3:
            loop.call_soon(next_turn)

    def note(name):
        order.append(name)
        turns.append(turn)

    next_turn()
    renderer.request("a", spec(), lambda rows: note("a"))
    renderer.request("b", spec(61), lambda rows: note("b"))
    renderer.request("c", spec(62), lambda rows: note("c"))
    renderer.deliver_together(lambda: note("then"), DEADLINE_S)
    renderer.cancel("c")
    await until(lambda: "then" in order)
    assert (sorted(order[:-1]), order[-1]) == (["a", "b"], "then")
    assert len(set(turns)) == 1, "all in one turn of the loop"


async def test_waiting_for_graphs_ends_if_the_renderer_is_stuck(renderer):
    order: list[str] = []
    renderer.start()
    assert renderer.pid is not None
    os.kill(renderer.pid, signal.SIGSTOP)
    renderer.request("a", spec(), lambda rows: order.append("a"))
    renderer.deliver_together(lambda: order.append("then"), 0.05)
    await until(lambda: bool(order))
    os.kill(renderer.pid, signal.SIGCONT)
    await until(lambda: renderer.idle)
    assert order == ["then", "a"]
    renderer.deliver_together(lambda: order.append("at once"), DEADLINE_S)
    assert order[-1] == "at once", "nothing is awaited"


@pytest.mark.heavy
async def test_a_killed_child_is_replaced_and_its_graph_drawn(renderer):
    answers: list[Rows] = []
    renderer.request("a", spec(), answers.append)
    await until(lambda: bool(answers))
    first = renderer.pid
    assert first is not None
    os.kill(first, signal.SIGSTOP)
    renderer.request("a", spec(70), answers.append)
    os.kill(first, signal.SIGKILL)
    await until(lambda: len(answers) == 2)
    assert renderer.pid != first
    assert gone(first), "a zombie was left"
    assert notices_of(renderer) == ["graph renderer restarted"]


@pytest.mark.heavy
async def test_a_stuck_child_is_replaced(renderer, monkeypatch):
    answers: list[Rows] = []
    renderer.request("a", spec(), answers.append)
    await until(lambda: bool(answers))
    monkeypatch.setattr(client_module, "RESPONSE_TIMEOUT_S", 0.3)
    first = renderer.pid
    assert first is not None
    os.kill(first, signal.SIGSTOP)
    renderer.request("a", spec(70), answers.append)
    monkeypatch.setattr(client_module, "RESPONSE_TIMEOUT_S", 20.0)
    await until(lambda: len(answers) == 2)
    assert gone(first)


@pytest.mark.heavy
async def test_a_renderer_that_always_dies_is_rarely_restarted_and_reported_once(tmp_path):
    notices: list[str] = []
    starts = tmp_path / "starts"
    dying = ["sh", "-c", 'echo started >> "$0"; exit 3', str(starts)]
    renderer = ChartRenderer(notices.append, command=dying, restart_gap_s=0.05)
    try:
        for _ in range(20):
            renderer.request("a", spec(), lambda rows: None)
            await asyncio.sleep(0.1)
        await until(lambda: bool(notices))
        assert starts.read_text().count("started") <= 7, "naps grow"
        assert len(notices) == len(set(notices)) <= 2
        assert "no graphs" in notices[-1]
    finally:
        renderer.close()


async def test_a_command_that_does_not_exist_is_reported():
    notices: list[str] = []
    renderer = ChartRenderer(notices.append, command=["/nonexistent/python"])
    renderer.request("a", spec(), lambda rows: None)
    renderer.close()
    assert notices == ["the graph renderer can't be started: No such file or directory"]


async def test_a_graph_that_can_not_be_drawn_is_reported_and_the_child_lives(renderer):
    answers: list[Rows] = []
    broken = spec()
    broken.layers[0].points = [("x", "y")]  # type: ignore[list-item]
    renderer.request("a", broken, answers.append)
    await until(lambda: renderer.idle)
    assert answers == []
    assert "could not be drawn" in notices_of(renderer)[0]
    assert "in serve" in wait_for(lambda: next(take_unexpected(), None)).traceback
    first = renderer.pid
    renderer.request("a", spec(), answers.append)
    await until(lambda: bool(answers))
    assert first is not None
    assert renderer.pid == first


async def test_close_ends_the_child_at_once_and_twice_is_fine(renderer):
    answers: list[Rows] = []
    renderer.request("a", spec(), answers.append)
    await until(lambda: bool(answers))
    pid = renderer.pid
    assert pid is not None
    before = open_files()
    renderer.close()
    renderer.close()
    assert gone(pid)
    assert open_files() == before - 2
    renderer.request("a", spec(), answers.append)
    assert renderer.pid is None


async def test_the_key_is_not_handed_to_the_child(renderer, monkeypatch):
    monkeypatch.setenv("CONFMAN_BENCH_API_KEY", "secret")
    answers: list[Rows] = []
    renderer.request("a", spec(), answers.append)
    await until(lambda: bool(answers))
    assert "secret" not in str(psutil.Process(renderer.pid).environ())


@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGTERM])
async def test_the_child_ends_when_the_parent_is_killed(how):
    program = (
        "import asyncio\n"
        "from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer\n"
        "from tests.support.graph_spec import spec\n"
        "async def main():\n"
        "    renderer = ChartRenderer()\n"
        "    drawn = asyncio.Event()\n"
        "    renderer.request('a', spec(), lambda rows: drawn.set())\n"
        "    await drawn.wait()\n"
        "    print(renderer.pid, flush=True)\n"
        "    await asyncio.sleep(60)\n"
        "asyncio.run(main())\n"
    )
    parent = subprocess.Popen(  # noqa: ASYNC220
        [sys.executable, "-c", program], stdout=subprocess.PIPE, text=True
    )
    assert parent.stdout is not None
    try:
        child = int(await asyncio.to_thread(parent.stdout.readline))
        assert not gone(child)
    finally:
        parent.send_signal(how)
        parent.wait()
        parent.stdout.close()
    await until(lambda: gone(child) or psutil.Process(child).status() == psutil.STATUS_ZOMBIE)


def test_the_renderer_needs_neither_textual_nor_locust():
    program = (
        "import sys\n"
        "import confman_tui.tui.charts.rendering.renderer, confman_tui.tui.charts.rendering.drawing\n"
        "bad = {'textual', 'rich', 'locust', 'gevent', 'httpx', 'asyncio'} & set(sys.modules)\n"
        "raise SystemExit(str(bad) if bad else 0)\n"
    )
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=DEADLINE_S)
    assert done.returncode == 0, done.stderr
