"""An election on the dashboard: one entry in the log, and no line that repeats it."""

from dataclasses import replace

import pytest

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimePart, WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.elections.election import ElectionCause
from confman_tui.printing.event_line import Topic
from confman_tui.session.events import ElectionAdvanced, ElectionMeasured, FactObserved, WindowClosed
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.election_bars import bars_on_common_scale
from confman_tui.tui.state.event_log import election_line
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.state.updates import apply
from tests.support import screen_story
from tests.support.election_stories import split_vote
from tests.support.screen import open_screen

T = screen_story.START
NODES = screen_story.NODES
NAMES = NodeNames({NODES[0]: ":6100", NODES[1]: ":6200", NODES[2]: ":6300"})
LOOK = ThemeStyles(True)


def measured():
    return screen_story.election(Fault(FaultKind.KILL, NODES[0], T + 50.3), T)


def played(until=1e12):
    state = initial_state([])
    for at, event in screen_story.election_run(T):
        if at > until:
            break
        apply(state, event, at)
    return state


def test_the_bars_have_the_phases_on_one_scale_and_end_at_the_first_write():
    late_poll = replace(measured(), serving_s=2.0, first_write_s=1.6)
    lines = bars_on_common_scale([("1", split_vote()), ("2", late_poll)], 72, LOOK)
    assert lines[1].plain == f"1  {'░' * 23}{'▓' * 35}█ 2.96 s"
    assert lines[2].plain == f"2  {'▒' * 32} 1.60 s"


def test_an_election_without_an_explanation_shows_the_evidence_for_its_cause():
    why = "the old leader answered all 12 polls of the 3 s before, the slowest after 2 ms"
    line = election_line(replace(measured(), fault=None, cause=ElectionCause.SPURIOUS, evidence=why), NAMES)
    assert line.text == "election after spurious, :6100 → :6200, term 7: 1.62 s write downtime"
    assert line.explanation == why


def test_a_copied_entry_has_the_explanation():
    assert ":6100 was killed." in election_line(split_vote(), NAMES).plain_text


def test_a_leader_that_was_lost_for_a_while_and_leads_on_is_no_election():
    stall = replace(measured(), fault=None, new_leader=NODES[0], term_after=6)
    assert election_line(stall, NAMES).text == ":6100 lost → still leader, term 6: 1.62 s write downtime"


def test_news_of_an_earlier_election_keeps_the_order_and_the_election_in_progress():
    state = played()
    second = replace(measured(), origin=T + 60)
    third = replace(measured(), origin=T + 70, new_leader=None)
    for event in (ElectionMeasured(second), ElectionAdvanced(third), ElectionMeasured(measured())):
        apply(state, event, T + 71)
    assert state.all_elections == [measured(), second, third]
    assert [line.election for line in state.log.lines if line.election] == state.all_elections


def test_the_log_has_one_entry_in_place_of_the_lines_that_repeat_it():
    state = played()
    every = state.log.newest_first(None)
    texts = [line.text for line in every]
    assert sum(line.election is not None for line in every) == 1
    for repeated in (
        "is no longer the leader",
        "elected",
        ":6200 leads",
        "all agree on :6200",
        "writes resumed",
        "down",
        "kill :6",
    ):
        assert not any(repeated in text for text in texts if not text.startswith("election after")), repeated
    assert ":6100 leads, term 6" in texts, "the leader at the start is no step of it"
    about = [line.text for line in state.log.newest_first(Topic.CLUSTER)]
    assert any("is no longer the leader" in text for text in about), "the lines are there for who asks for them"
    assert any(text.startswith("election after kill :6100 → :6200, term 7: 1.62 s write downtime") for text in about)
    assert "kill :6100 (you)" in [line.text for line in state.log.newest_first(Topic.FAULTS)]


def test_an_outage_with_further_parts_keeps_its_line():
    state = played()
    parts = (DowntimePart(DowntimeKind.SLOW, 20.0), DowntimePart(DowntimeKind.NO_LEADER, 1.5))
    apply(state, WindowClosed(WriteWindow(T + 30.3, T + 51.8, 0.1, parts=parts)), T + 53)
    assert any("slow for 20.00 s, then no leader" in line.text for line in state.log.newest_first(None))


def test_events_of_other_nodes_are_not_folded_into_the_entry():
    state = played()
    other = Fact(FactKind.NODE_DOWN, T + 51.0, NODES[2], detail="connection refused")
    apply(state, FactObserved(other), T + 53)
    assert ":6300 down (connection refused)" in [line.text for line in state.log.newest_first(None)]


def test_an_election_has_one_entry_from_its_first_step_to_its_recovery():
    state = played(until=T + 50)
    done = measured()
    lost = replace(done, new_leader=None, claim_s=None, serving_s=None, agree_s=None, first_write_s=None,
                   recover90_s=None, without_writes_s=None)  # fmt: skip
    apply(state, FactObserved(Fact(FactKind.LEADER_LOST, T + 50.4, NODES[0], 6)), T + 50.4)
    apply(state, ElectionAdvanced(lost), T + 50.4)
    assert state.ongoing_election == lost
    assert [line.ongoing for line in state.log.newest_first(None) if line.election] == [True]
    apply(state, ElectionMeasured(replace(done, recover90_s=None)), T + 52)
    assert state.ongoing_election is None
    apply(state, ElectionMeasured(done), T + 53)
    entries = [line for line in state.log.newest_first(None) if line.election]
    assert [entry.election for entry in entries] == state.elections == [done]


@pytest.mark.heavy
async def test_the_screen_shows_the_entry_while_the_election_goes_on_and_afterwards(tmp_path):
    async with open_screen(tmp_path, (120, 40), found=False) as board:
        lost = replace(measured(), new_leader=None, claim_s=None, serving_s=None, agree_s=None, first_write_s=None,
                       recover90_s=None, without_writes_s=None)  # fmt: skip
        await board.play(screen_story.election_run(T), until=T + 50.9)
        board.clock.now = T + 51.3
        await board.emit(ElectionAdvanced(lost))
        assert "◔ kill :6100 → electing" in board.text()
        assert "kill :6100 → electing · for 1.00 s" in board.text()
        await board.play(story for story in screen_story.election_run(T) if story[0] > T + 50.9)
        await board.drawn()
        text = board.text()
        assert "electing" not in text
        assert "◔ kill :6100 → :6200, term 7" in text
        assert "elected 1.50 s · write downtime 1.62 s" in text
        assert "throughput back" not in text
        assert "all agree" not in text
        board.app.dashboard.log_pane.focus()
        await board.drawn()
        assert "enter open" in board.lines()[-1]
        await board.press("M")
        await board.drawn()
        assert "term 7: 1.62 s write downtime" in board.text()


@pytest.mark.heavy
async def test_a_drill_has_a_bar_for_each_round_to_one_scale(tmp_path):
    async with open_screen(tmp_path, (120, 40)) as board:
        await board.emit(*screen_story.drill(T, rounds=3))
        await board.drawn()
        lines = [line for line in board.lines() if "▒▒▒" in line]
        assert len(lines) == 3
        assert all("? + ? + " in line for line in lines)
        assert len({line.count("▒") for line in lines}) == 1
        assert any("▒ detection and voting" in line and "█ takeover" in line for line in board.lines())


@pytest.mark.heavy
async def test_a_large_screen_has_the_last_election_and_a_histogram(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        assert "histogram" not in board.text()
        await board.play(screen_story.election_run(T))
        await board.drawn()
        text = board.text()
        assert "■ last 15 s" in text
        stall = replace(measured(), fault=None, origin=T + 70, new_leader=NODES[1], old_leader=NODES[1], term_before=7)
        await board.emit(ElectionMeasured(stall))
        pane = board.lines()[board.app.dashboard.verdict.region.y]
        assert "kill :6100" in pane
        assert ":6200 lost" not in pane, "nobody was elected"
        await board.pilot.resize_terminal(120, 40)
        await board.pilot.pause()
        await board.drawn()
        assert "■ last 15 s" not in board.text()


@pytest.mark.heavy
async def test_the_panes_of_a_large_screen_are_only_drawn_after_a_change(tmp_path):
    async with open_screen(tmp_path, (200, 50)) as board:
        await board.play(screen_story.election_run(T))
        await board.drawn()
        asked: list[str] = []
        request = board.app.renderer.request
        histogram = board.app.dashboard.histogram

        def note(key, *rest, **options):
            asked.append(key)
            request(key, *rest, **options)  # type: ignore[arg-type]

        board.app.renderer.request = note  # type: ignore[method-assign]
        built = 0
        build = board.app.dashboard.verdict.build_lines

        def count(*arguments):
            nonlocal built
            built += 1
            return build(*arguments)  # type: ignore[arg-type]

        board.app.dashboard.verdict.build_lines = count  # type: ignore[method-assign, assignment]
        board.clock.now += 0.5
        await board.drawn()
        assert histogram._key not in asked
        assert built == 0
