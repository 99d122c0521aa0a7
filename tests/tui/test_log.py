"""The event log's order: by time, whenever a line comes. Their words are tested beside
`confman_tui.printing.event_text`."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.printing.event_line import Topic
from confman_tui.session.events import ElectionMeasured, FactObserved, FaultCaused, LeftoversFound, WindowRevised
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.tui.state.event_log import MAX_LINES, EventLog, LogLine, log_line_for
from tests.support import screen_story


def line(at, text=""):
    return LogLine(at, "·", text, Topic.RUNS)


@given(st.lists(st.integers(0, 20), max_size=60))
def test_lines_are_sorted_by_time_then_by_arrival(times):
    log = EventLog()
    for number, at in enumerate(times):
        log.add(line(at, str(number)))
    assert [(entry.at, int(entry.text)) for entry in log.lines] == sorted(zip(times, range(len(times)), strict=True))
    assert log.revision == len(times)


def test_a_full_log_drops_its_oldest_line_and_takes_no_older_one():
    log = EventLog()
    for at in range(MAX_LINES):
        log.add(line(10.0 + at))
    log.add(line(20.5, "came late"))
    log.add(line(1.0, "older than all"))
    assert len(log.lines) == MAX_LINES
    assert [entry.at for entry in log.lines][:2] == [11.0, 12.0]
    assert [entry.text for entry in log.lines if entry.text] == ["came late"]


def test_a_resumed_node_is_back_when_it_answers_and_not_when_it_was_asked():
    fault = Fault(FaultKind.RESUME, screen_story.NODES[0], 100.30)
    back = Fact(FactKind.NODE_BACK, 100.25, screen_story.NODES[0], 7, seen=100.31)
    log = EventLog()
    for event in (FaultCaused(fault), FactObserved(back)):
        said = log_line_for(event, NO_NAMES, (), 101.0)
        assert said is not None
        log.add(said)
    assert [entry.glyph for entry in log.lines] == ["⚐", "○"]


def test_text_from_a_server_is_made_safe_and_the_way_out_is_a_key():
    fact = Fact(FactKind.NODE_WRONG, 100.0, screen_story.NODES[0], detail="\x1b[31m answered\nnonsense")
    said = log_line_for(FactObserved(fact), NodeNames({screen_story.NODES[0]: ":6100"}), (), 101.0)
    assert said is not None
    assert said.text == ":6100 is not recognised (␛[31m answered nonsense)"
    left = log_line_for(LeftoversFound(("a", "b")), NO_NAMES, (), 101.0)
    assert left is not None
    assert left.text == "leftovers of an earlier run: 2 namespaces; 'remove leftovers' deletes them"


def shown(*events):
    """Return (time, glyph) of the lines that the log shows, oldest first, if the events all come much later."""
    log = EventLog()
    for event in events:
        said = log_line_for(event, NO_NAMES, (), 1000.0)
        assert said is not None
        log.add(said)
    return [(entry.at, entry.glyph) for entry in reversed(log.newest_first(None))]


@pytest.mark.parametrize("command", [None, FaultCommand("kill 1", returned=50.35, seen=50.4)])
def test_a_kill_comes_before_the_faults_that_follow_while_its_election_is_measured(command):
    kill = Fault(FaultKind.KILL, screen_story.NODES[0], 50.3, command=command)
    seen_kill = kill if command is None else replace(kill, at=command.seen)
    restart = Fault(FaultKind.RESTART, kill.node, 52.0)
    second_kill = Fault(FaultKind.KILL, kill.node, 52.5)
    election = replace(screen_story.election(kill, 0.0), recover90_s=7.0)
    lines = shown(*map(FaultCaused, (seen_kill, restart, second_kill)), ElectionMeasured(election))
    assert lines == [(50.3, "◔"), (52.0, "⚐"), (52.5, "⚑")]


def test_a_corrected_downtime_has_the_time_of_its_end():
    assert shown(WindowRevised(WriteWindow(50.0, 52.0, 0.1), True)) == [(52.0, "↻")]
