"""What the screen says of the generator: ok, busy, the limit and why; the nodes' CPU; the means of a run."""

import re
from dataclasses import replace

import pytest

from confman_tui.core.errors import Bottleneck
from confman_tui.measurement.generator_use import GeneratorUse, MeanAndMax
from confman_tui.measurement.saturation import GeneratorBound, GeneratorSample
from confman_tui.session.events import (
    CpuUseSampled,
    GeneratorLimitReached,
    Level,
    Phase,
    PhaseChanged,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
)
from tests.support import screen_story
from tests.support.machines import NODES_FILL, OTHERS_FILL
from tests.support.screen import open_screen
from tests.support.waiting import until

REASON, ADVICE = "the load thread used 97 % of a core", "--workers 1 or more, or fewer users"
BOUND = GeneratorBound(5, REASON, ADVICE, bottleneck=Bottleneck.GENERATOR)
USE = GeneratorUse(
    {
        "engine_cpu": MeanAndMax(0.951, 0.972),
        "screen_lag_ms": MeanAndMax(1.5, 12.25),
        "oldest_in_flight_s": MeanAndMax(0.5, 1.25),
    },
    {"worker-1": MeanAndMax(0.5, 0.75)},
    {screen_story.NODES[0]: MeanAndMax(0.25, 0.5)},
)


def watched(at, **changes):
    """A reading in which each node takes another share of a core."""
    cpu = {node: 0.12 * (1 + index) for index, node in enumerate(screen_story.NODES)}
    base = GeneratorSample(at, 1.0, 0.6, 1.2, 0.001, 0.001, cpu)
    return replace(base, **changes)  # type: ignore[arg-type]


def started(now):
    """A run of read-10u begins."""
    return [PhaseChanged(Phase.RUNNING, now), ScenarioStarted("read-10u", now, 10, 15.0, 100, 1024)]


def second(now, *, limit=None, **changes):
    """A second of it."""
    sample = replace(screen_story.sample(now, 3000), **changes)  # type: ignore[arg-type]
    return SampleRecorded("read-10u", sample, screen_story.NODES[0], 6, watched(now), limit)


async def saturated(board):
    """The generator has been the limit for 5 s."""
    now = board.clock.now
    events = [*started(now), CpuUseSampled(watched(now)), second(now, engine_cpu=0.97)]
    await board.emit(*events)
    assert "▲" not in board.text(), "one second is not the limit yet"
    board.clock.now += 4
    await board.emit(GeneratorLimitReached("read-10u", now + 3, BOUND), second(now + 4, engine_cpu=0.97, limit=BOUND))


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(60, 20), (120, 40), (200, 50)])
async def test_a_generator_bottleneck_is_shown_at_once(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await saturated(board)
        header = board.lines()[0]
        assert "▲ load generator at its limit" in header
        if size[0] >= 120:
            assert "for 5 s" in header
        if size[0] >= 200:
            assert REASON in header
            assert ADVICE in header
        assert board.toasts() == []
        assert board.app.state.log.newest_first(None)[0].text == (
            f"read-10u: load generator at its limit: {REASON}; try {ADVICE}"
        )
        assert not any("load generator at its limit" in line for line in board.lines() if "read-10u  " in line)


@pytest.mark.heavy
async def test_a_second_over_a_limit_makes_it_busy(tmp_path):
    async with open_screen(tmp_path, (160, 40), verbose=True) as board:
        now = board.clock.now
        await board.emit(*started(now), second(now, engine_cpu=0.2, hub_lag_s=0.004))
        assert "generator ● ok  cpu 20 %  event-loop lag 4.0 ms" in board.lines()[0]
        await board.emit(second(now, engine_cpu=0.97))
        assert "● load generator at its limit  cpu 97 %" in board.lines()[0]
        await board.emit(second(now, hub_lag_s=0.2))
        assert "● limited by this machine  event-loop lag 200 ms" in board.lines()[0]
        await board.emit(second(now, engine_cpu=0.2, worker_cpu={"w1": 0.99, "w2": 0.1}))
        assert "● load generator at its limit  cpu 99 %" in board.lines()[0]
        await board.emit(
            CpuUseSampled(watched(now, usable_cpu=OTHERS_FILL)), second(now, engine_cpu=0.45, engine_wait=0.5)
        )
        assert "● this machine is busy  no free core" in board.lines()[0]
        await board.emit(CpuUseSampled(watched(now, usable_cpu=NODES_FILL)), second(now))
        assert "● the nodes fill this machine" in board.lines()[0]
        await board.emit(CpuUseSampled(watched(now)), second(now))
        assert "generator ● ok" in board.lines()[0]


async def test_the_mark_stays_with_the_row_when_the_run_is_over(tmp_path):
    async with open_screen(tmp_path, verbose=True) as board:
        await saturated(board)
        assert "▲ load generator at its limit" not in str(
            board.app.dashboard.table.border_subtitle
        )  # the header says it
        now = board.clock.now
        result = replace(screen_story.result("read-10u", 10, now, now + 15), generator=USE, generator_bound=BOUND)
        await board.emit(ScenarioEnded(result), PhaseChanged(Phase.IDLE, now))
        assert "generator ● ok" in board.lines()[0], "nothing runs, so nothing is at its limit"
        assert re.search(r"▲ \S+ +15\.0 s", board.text())
        assert "▲ load generator at its limit: enter for details" in board.text()
        assert "passed with warnings (load generator at its limit)" in board.app.state.log.newest_first(None)[0].text
        await board.emit(*started(now + 20))
        assert "▲ load generator at its limit" not in str(board.app.dashboard.table.border_subtitle), (
            "a new run has no mark"
        )


BUSY = replace(BOUND, bottleneck=Bottleneck.OTHER_PROGRAMS)


async def busy_run(board, name, **step):
    now = board.clock.now
    result = replace(screen_story.result(name, 10, now, now + 15), generator=USE, generator_bound=BUSY)
    start = ScenarioStarted(name, now, 10, 15.0, 100, 1024, **step)
    await board.emit(PhaseChanged(Phase.RUNNING, now), start, GeneratorLimitReached(name, now, BUSY))
    await board.emit(ScenarioEnded(result))


@pytest.mark.heavy
async def test_a_busy_machine_is_one_warning_of_a_suite_and_each_run_keeps_its_verdict(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        for name in ("write-10u", "mixed-10u", "cas-10u"):
            await busy_run(board, name)
        state = board.app.state
        warnings = [line.titles[0] for line in state.log.lines if line.level is Level.WARNING]
        assert warnings == ["write-10u: this machine is busy", "write-10u passed with warnings"]
        assert sum("passed with warnings" in line.text for line in state.log.lines) == 3
        assert len(re.findall(r"▲ \S+ +15\.0 s", board.text())) == 3
        assert "▲ this machine is busy" in str(board.app.dashboard.table.border_subtitle)

        await board.emit(PhaseChanged(Phase.IDLE, board.clock.now))
        await busy_run(board, "read-10u")
        assert "read-10u: this machine is busy" in [line.titles[0] for line in state.log.lines if line.titles]


@pytest.mark.heavy
async def test_a_series_names_a_busy_machine_in_the_border_and_not_in_each_step(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        for number in (1, 2, 3):
            await busy_run(board, "read-10u", step=f"step {number} of 3")
        steps = board.app.state.steps.entries
        assert [(step.cells["result"], step.tone) for step in steps] == [("▲ passed with warnings", "plain")] * 3
        assert "▲ this machine is busy in 3 steps" in board.text()


@pytest.mark.heavy
async def test_the_details_say_why_and_the_means(tmp_path):
    async with open_screen(tmp_path, (120, 60)) as board:
        now = board.clock.now
        result = replace(screen_story.result("read-10u", 10, now, now + 15), generator=USE, generator_bound=BOUND)
        await board.emit(*started(now), ScenarioEnded(result))
        board.app.open_row(board.app.state.row("read-10u"))
        await until(lambda: "the other tables" in board.text(), "the dialog")
        await board.press("enter")
        await until(lambda: "Generator and nodes" in board.text(), "the other tables")
        await board.pilot.pause()
        words = " ".join(board.text().split())
        for part in (
            "load generator at its limit for 5 s", "cpu load thread, % 95 97",
            "event-loop lag, dashboard, ms 1.50 12.2",
            "longest in flight, s 0.50 1.25", "cpu worker-1, % 50 75", "cpu :6100, % 25 50", "--workers 1 or more",
        ):  # fmt: skip
            assert part in words, part


@pytest.mark.heavy
async def test_the_details_of_a_run_that_goes_on_give_the_last_second(tmp_path):
    async with open_screen(tmp_path, (120, 60), verbose=True) as board:
        now = board.clock.now
        late = second(now, engine_cpu=0.44, in_flight=7, oldest_in_flight_s=1.25, worker_cpu={"worker-1": 0.5})
        await board.emit(*started(now), late)
        board.app.open_row(board.app.state.row("read-10u"))
        await until(lambda: "Generator, last second" in board.text(), "the dialog")
        words = " ".join(board.text().split())
        for part in (
            "cpu load thread, % 44", "cpu all cores, % 60", "event-loop lag, dashboard, ms 1.0", "in flight 7.0",
            "longest in flight, s 1.25", "cpu worker-1, % 50", "cpu :6200, % 24",
        ):  # fmt: skip
            assert part in words, part


async def test_a_wide_header_shows_the_requests_in_flight(tmp_path):
    async with open_screen(tmp_path, (200, 50), verbose=True) as board:
        now = board.clock.now
        await board.emit(*started(now), second(now, in_flight=7, oldest_in_flight_s=1.25))
        assert "7 in flight, oldest 1.25 s" in board.lines()[0]


@pytest.mark.heavy
@pytest.mark.parametrize("size", [(80, 30), (120, 40), (200, 50)])
async def test_cards_show_the_nodes_cpu(tmp_path, size):
    async with open_screen(tmp_path, size) as board:
        await board.emit(CpuUseSampled(watched(board.clock.now)))
        for share in ("cpu 12 %", "cpu 24 %", "cpu 36 %"):
            assert share in board.text()
        await board.emit(CpuUseSampled(watched(board.clock.now, node_cpu={})))
        assert "cpu" not in board.text()


async def test_the_session_is_given_how_late_the_screen_is(tmp_path):
    async with open_screen(tmp_path) as board:
        await until(lambda: board.session.screen_lag_s == 0.0004, "the lag is noted")


@pytest.fixture
def slow_screen(monkeypatch):
    monkeypatch.setattr("tests.support.screen.NoLag.worst", lambda self: 0.3)


@pytest.mark.heavy
async def test_a_slow_screen_is_reported_but_does_not_limit_the_load(tmp_path, slow_screen):
    async with open_screen(tmp_path, verbose=True) as board:
        await board.emit(*started(board.clock.now), second(board.clock.now))
        assert "generator ● ok, dashboard lag 300 ms" in board.lines()[0]
