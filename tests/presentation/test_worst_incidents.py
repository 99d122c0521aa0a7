"""A summary that must drop lines keeps the worst incidents."""

from dataclasses import replace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.presentation.building.run_pages import drill_page, scenarios_page
from confman_tui.presentation.building.session_page import session_page
from confman_tui.presentation.printed_summary import brief_text, session_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.command import CommandResult
from confman_tui.results.model import DrillRound
from confman_tui.results.timeline.between_runs import between_runs_finding
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.session.events import ElectionMeasured
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.wording.finding_text import read_statement
from tests.support.pages import unwrapped
from tests.support.result_samples import NODES, START, drill_of, election, result

COUNT = 12


def elections(worst):
    """Return elections of a second each, in terms from 10 on, of which that with the index ``worst`` takes 5.75 s."""
    made = []
    for index in range(COUNT):
        origin = START + 10 * index
        seconds = 5.75 if index == worst else 1.0
        times = dict.fromkeys(("claim_s", "serving_s", "agree_s", "first_write_s", "without_writes_s"), seconds)
        fault = Fault(FaultKind.KILL, NODES[0], origin, "schedule")
        made.append(election(origin=origin, fault=fault, term_before=9 + index, term_after=10 + index, **times))
    return tuple(made)


@pytest.mark.parametrize("worst", [0, 7, COUNT - 1])
@pytest.mark.parametrize("terminal", [None, Terminal(80)])
def test_a_long_run_lists_the_election_of_its_headline(worst, terminal):
    text = brief_text([scenarios_page([result(elections=elections(worst))])], "--verbose", terminal)
    happened = unwrapped(text.partition("What happened")[2])
    assert f"in term {10 + worst} after 5.75 s" in happened
    assert "write downtime 5.75" in happened
    assert "more: --verbose" in happened


def test_a_later_scenario_keeps_its_election_too():
    first = result("write-1u", elections=elections(worst=None))
    last = result("mixed-10u", elections=elections(worst=3)[3:4])
    assert "in term 13 after 5.75 s" in unwrapped(brief_text([scenarios_page([first, last])], "--verbose", None))


def test_a_session_lists_its_longest_elections_and_counts_the_rest():
    command = CommandResult((result("write-1u", elections=()), result(elections=elections(COUNT - 1))))
    text = unwrapped(session_text(session_page(command), "", Terminal(80)))
    assert "2 runs, 12 elections in them" in text
    assert "in term 21 after 5.75 s" in text
    assert "and 7 other elections" in text


def test_the_worst_election_between_runs_stays_although_it_was_the_first():
    timeline = RunTimeline()
    for measured in elections(worst=0):
        timeline.add_event(ElectionMeasured(measured))
    *listed, more = map(read_statement, between_runs_finding(timeline, [], START + 500).statements)
    assert listed[0].downtime_s == 5.75
    assert len(listed) + more.count >= COUNT


def test_a_drill_keeps_its_worst_round():
    rounds = [DrillRound(number, COUNT, one.fault, True, "", one) for number, one in enumerate(elections(10), 1)]
    drill = drill_of(rounds, load=replace(result("drill"), elections=()))
    lines = brief_text([drill_page(drill)], "--verbose", Terminal(80)).splitlines()
    assert any(line.startswith("11") and "5.75" in line for line in lines)
