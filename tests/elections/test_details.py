"""What an election's view says of the order of events and of the circumstances, and only if it was observed."""

from dataclasses import replace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.node_logs import LogSource, LogState
from confman_tui.elections.text.details import detail_sentences, what_to_try_text
from confman_tui.presentation.building.election_sections import elections_section
from confman_tui.presentation.graphs.of_election import election_picture
from confman_tui.presentation.tables.election_text import elections_table
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.observed_election import NAMES, ORIGIN, A, B, C, ObservedElection


def rows_of(election):
    return [f"{row.time} {row.node} {row.text}" for row in election_picture(election, 1, 1, NAMES).rows]


def details_of(election):
    return " ".join(detail_sentences(election, NAMES))


def voted(fault="kill"):
    seen = ObservedElection(fault)
    seen.log(1.0, B, "timeout")
    seen.log(1.08, C, "vote", 3, peer=B)
    seen.log(1.05, B, "campaign", 3)
    seen.log(1.1, B, "win", 3)
    return seen


def test_a_stopped_node_is_down_only_after_its_vote():
    seen = ObservedElection("stop")
    seen.poll(0.05, A, "refused")
    seen.log(0.08, A, "vote", 3, peer=B)
    seen.log_win(0.09)
    rows = rows_of(seen.election(0.1, serving_s=0.09))
    assert [row for row in rows if " a " in row] == [
        "0.00 s a is stopped",
        "0.08 s a votes for b in term 3",
        "0.08 s a is down",
    ]


def test_a_node_is_told_to_stop_only_after_the_fault():
    seen = voted("stop")
    seen.log(0.02, A, "shutdown")
    election = seen.election(1.2, fault=Fault(FaultKind.STOP, A, ORIGIN + 0.03))
    assert rows_of(election)[:2] == ["0.03 s a is stopped", "0.03 s a logs its shutdown"]


def test_a_node_that_runs_on_with_its_port_closed_is_not_called_down():
    seen = voted("stop")
    seen.poll(0.05, A, "refused")
    seen.log(0.9, A, "step_down")
    assert rows_of(seen.election(1.2))[1:4] == [
        *("0.05 s a refuses clients, but still runs", "0.90 s a is no longer the leader", "0.90 s a is down"),
    ]


def test_a_node_is_resumed_before_its_next_step():
    seen = voted("pause")
    seen.log(1.14, A, "step_down")
    seen.fault(1.15, A, "resume")
    assert [row for row in rows_of(seen.election(1.2)) if " a " in row] == [
        *("0.00 s a is paused", "1.14 s a is resumed", "1.14 s a is no longer the leader"),
    ]


def test_logs_with_different_clocks_keep_rafts_order():
    seen = ObservedElection()
    seen.log(1.00, C, "vote", 3, peer=B)
    seen.log(1.01, C, "follow", 3, peer=B)
    seen.log_win(1.1)
    assert [event.kind for event in seen.election(1.2).events[1:5]] == ["campaign", "vote", "win", "follow"]


def test_the_win_and_the_start_of_serving_are_two_things():
    election = voted().election(1.6, serving_s=1.5)
    assert rows_of(election)[-3:-1] == ["1.10 s b wins term 3", "1.50 s b serves as the leader"]


def test_a_write_of_the_old_leader_does_not_date_a_handover():
    election = voted().election(1.1, first_write_s=0.01, without_writes_s=None)
    assert "1.10 s b wins term 3" in rows_of(election)
    assert not any("first write" in row for row in rows_of(election))


def test_why_the_winner_won_needs_the_logs_of_all_to_call_it_the_first():
    seen = voted()
    assert details_of(seen.election(1.2)) == "b won: it timed out first, and c voted for it."
    seen.sources.set_log_sources([LogSource(C, LogState.NO_FILE)], ORIGIN - 1)
    assert details_of(seen.election(1.2)) == "b won: c voted for it."
    assert details_of(ObservedElection().election(1.2)) == ""


@pytest.mark.parametrize(
    ("fault", "said"),
    [("isolate", "a went on leading until 3.00 s, 1.90 s after its successor had won."), ("pause", "")],
)
def test_only_an_old_leader_that_ran_went_on_leading(fault, said):
    seen = voted(fault)
    seen.fault(0.0, A, fault)
    seen.log(3.0, A, "step_down")
    assert details_of(seen.election(1.2)).partition("for it.")[2].strip() == said


@pytest.mark.parametrize(("healed_s", "said"), [(5.0, "Already in effect: slow c by 200 ms."), (-1.0, "")])
def test_the_faults_that_were_in_effect(healed_s, said):
    seen = ObservedElection()
    seen.sources.add_fault(Fault(FaultKind.SLOW, C, ORIGIN - 9, amount=0.2))
    seen.fault(healed_s, C, "heal")
    assert details_of(seen.election(1.2)) == said


@pytest.mark.parametrize(("of_other_ms", "is_said"), [(None, True), (1500, True), (1000, False)])
def test_the_election_timeout_is_that_which_the_nodes_logged(of_other_ms, is_said):
    seen = ObservedElection()
    seen.log(-90, B, "back", election_timeout_ms=1500)
    seen.log(-90, C, "back", election_timeout_ms=of_other_ms)
    assert details_of(seen.election(1.2)) == ("The election timeout is set to 1500–3000 ms." if is_said else "")


def test_the_heading_has_the_client_stall_if_it_is_this_elections():
    election = voted().election(1.2, client_stall_s=7.23, stalled_users=10, stuck_writes=9)
    assert election_picture(election, 1, 1, NAMES).title_parts[-2] == "client stall 7.23 s (10 users)"
    assert "--request-timeout" in what_to_try_text(election)
    unfinished = replace(election, stall_unfinished=True)
    assert election_picture(unfinished, 1, 1, NAMES).title_parts[-2] == "client stall ≥ 7.23 s (10 users)"
    assert "≥ 7.23" in elections_table([unfinished], NAMES).rows[0]
    others = replace(election, has_others_stall=True)
    assert "7.23" not in repr(election_picture(others, 1, 1, NAMES))
    assert what_to_try_text(others) == ""


def test_the_table_of_a_report_says_the_same():
    election = voted().election(1.2, client_stall_s=7.23, stalled_users=10, stuck_writes=9)
    note = elections_section([election], NAMES).table.notes[-1]
    assert note.endswith(f"{details_of(election)} → {what_to_try_text(election)}")
