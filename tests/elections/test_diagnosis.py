"""Each cause is named where it was planted, and not where something only looks like it."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.elections.diagnosis.causes import DiagnosedCause, ElectionDiagnosis, Symptom, SymptomKind
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.evidence.recorded import Quantity, Standing
from confman_tui.elections.text.of_diagnosis import advice_text, diagnosis_text, evidence_text
from tests.support.made_evidence import TIMEOUTS_S, causes, cpu, evidence, line, reading

B_WINS = "1.5 b leads 3; 1.5 c follows 3 b"
KILLED = f"0.1 a down; {B_WINS}"
FROZEN = f"0.1 a silent; {B_WINS}; 5 a follows 3 b"
STALE = f"{B_WINS}; 5 a follows 3 b"
HANDOVER = "0.1 b leads 3; 0.1 c follows 3 b; 0.15 a follows 3 b"
LATE = "0.1 c no_leader 2; 0.6 a no_leader 2; 0.7 b no_leader 2; 1.5 a follows 3 b; " + B_WINS
ALL_LEADERLESS = "0.1 a no_leader 2; 1 b no_leader 2; 1 c no_leader 2"
B_WINS_LATE = "8 b leads 3; 8 c follows 3 b; 8 a follows 3 b"
SLOW_FSYNC = [reading("fsync", 5.5, 4.8)]
USUAL_FSYNC = [reading("fsync", 6.5, 0.002)]


def test_our_fault_and_a_restart_need_no_other_evidence():
    assert causes(KILLED, fault_node="a") == "fault"
    assert causes(KILLED, is_restart=True) == "restart"


def test_nodes_that_are_all_down_were_restarted_only_if_they_come_back_without_a_leader():
    down = "0.1 a down; 0.1 b down; 0.2 c down"
    assert causes(f"{down}; 5 a no_leader 2; 5 b no_leader 2; 5 c no_leader 2; {B_WINS_LATE}") == "restart"
    assert causes(f"{down}; {B_WINS_LATE}") == "unknown"
    assert causes(down) == "unknown"


@pytest.mark.parametrize("system", TIMEOUTS_S)
def test_a_leader_that_refuses_connections_has_ended_however_busy_it_was(system):
    assert causes(KILLED, system, readings=cpu(1.9, 1.9, first_s=-1)) == "leader_ended"
    assert causes(KILLED, system, logged=[line(0.05, "a", "shutdown")]) == "leader_left"


def test_a_shutdown_before_the_leaders_own_start_is_not_this_one():
    logged = [line(-20, "a", "shutdown"), line(-15, "a", "back"), line(-12, "a", "win", 2)]
    assert causes(KILLED, logged=logged) == "leader_ended"


def test_a_successor_at_once_suggests_a_graceful_stop_only_where_leaders_hand_over():
    stopped = "0.1 a down; 0.2 b leads 3; 0.2 c follows 3 b"
    assert causes(stopped) == "leader_ended leader_left other"
    assert causes(stopped, "confman") == "leader_ended"
    assert causes(stopped, "store") == "leader_ended leader_left other"
    assert causes(stopped, logged=[line(0.15, "b", "timeout", 2)]) == "leader_ended"


def test_a_removal_is_no_sign_of_leaving_where_a_new_leader_removes_the_dead():
    removed = f"{KILLED}; 1.6 a down removed"
    assert causes(removed) == "leader_left"
    assert causes(removed, "consul") == "leader_ended"


def test_a_leader_that_steps_down_may_have_left_only_if_it_then_goes():
    stepped_down = f"0.1 a no_leader 2; {B_WINS}"
    assert (
        causes(f"{stepped_down}; 1.7 a no_leader 2 removed; 9 a down removed", "consul")
        == "leader_left leader_ended leader_cut_off other"
    )
    assert causes(f"{stepped_down}; 9 a down", "consul") == "leader_left leader_ended leader_cut_off other"
    assert causes(f"{stepped_down}; 2 a no_leader 3; 9 a down", "consul") == "leader_cut_off"
    assert causes(f"0.1 a silent; 0.6 a sealed; {B_WINS}", "vault") == "leader_left"


@pytest.mark.parametrize("system", ["confman", "consul", "vault"])
def test_a_leader_that_alone_fell_silent_stays_the_cause(system):
    assert causes(FROZEN, system) == "leader_silent"
    assert causes(FROZEN, system, readings=SLOW_FSYNC) == "slow_disk leader_silent other"
    assert causes(FROZEN, system, readings=SLOW_FSYNC + cpu(0, 0, 0, first_s=2)) == "leader_silent"
    others_stall = "0.1 a silent; 2.2 b silent; 2.3 c silent; 9 b leads 3; 9 c follows 3 b"
    assert causes(others_stall, system) == "leader_silent"


def test_a_starved_leader_that_steps_down_between_its_silences_is_not_called_cut_off():
    ending = "2.2 b leads 3; 2.2 c follows 3 b; 5.6 a follows 3 b"
    logged = [line(0.96, "a", "step_down", reason="no_quorum")]
    assert causes(f"0.2 a silent; 0.97 a leads 2; 1 a silent; {ending}", "consul", logged=logged) == "leader_silent"
    assert causes(f"-5 a silent; {ending}", "vault") == "leader_silent"
    for system in ("consul", "vault"):
        assert "leader_silent" in causes(f"0.2 a silent; 0.97 a no_leader 2; 1 a silent; {ending}", system)


def test_a_leader_that_was_long_out_of_our_reach_and_one_that_has_just_fallen_silent_tell_nothing():
    assert causes(f"-25 a silent; {B_WINS}") == "unknown"
    assert causes("0.1 a silent", until_s=0.6) == "unknown"
    assert causes("0.1 a silent; 9 a leads 2", is_stall=True, end_s=9.0) == "unknown"


def test_a_leader_that_is_started_again_and_wins_has_ended():
    assert causes("0.1 a down; 1.5 a leads 3") == "leader_ended"
    assert causes("0.1 a down; 1.5 a leads 2") == "unknown"


@pytest.mark.parametrize("system", TIMEOUTS_S)
def test_a_leader_that_refuses_us_but_stays_the_leader_has_not_ended(system):
    assert causes("0.1 a down; 8 a leads 2", system, is_stall=True, end_s=0.15) == "unknown"
    assert causes("0.1 a down", system, is_stall=True, end_s=0.15) == "unknown"


@pytest.mark.parametrize("system", TIMEOUTS_S)
def test_a_leader_that_steps_down_behind_its_closed_port_has_not_ended(system):
    step_down = line(1.4, "a", "step_down", reason="no_quorum")
    diagnosis = diagnose(evidence(KILLED, system, logged=[step_down]))
    assert " ".join(diagnosis.causes) == "leader_cut_off leader_left other"
    assert diagnosis.certain_cause is DiagnosedCause.OTHER
    assert diagnosis_text(diagnosis, str).startswith("a refused connections; its process ran meanwhile. Usual causes")

    assert causes(KILLED, system, logged=[line(0.15, "a", "step_down")]) == "leader_ended"
    assert causes(KILLED, system, logged=[line(0.8, "a", "back"), step_down]) == "leader_ended"
    assert causes(f"{KILLED}; 3 a follows 3 b", system, logged=[line(9, "a", "step_down")]) == "leader_ended"


def test_silence_of_all_nodes_at_once_says_nothing():
    assert causes(f"0.1 a silent; 0.1 b silent; 0.2 c silent; {B_WINS_LATE}") == "unknown"


def test_silence_after_a_step_down_is_an_effect():
    assert causes(f"0.1 a no_leader 2; 0.3 a silent; {B_WINS}; 8 a follows 3 b", "confman") == "leader_cut_off"
    assert causes("0.1 b down; 0.1 c down; 0.15 a silent; 5 a no_leader 2", "confman") == "no_quorum"


@pytest.mark.parametrize("system", ["etcd", "store"])
def test_where_a_hanging_disk_silences_a_node_more_evidence_must_tell(system):
    assert causes(FROZEN, system) == "leader_silent slow_disk other"
    assert causes(FROZEN, system, readings=USUAL_FSYNC) == "leader_silent"
    assert causes(FROZEN, system, readings=SLOW_FSYNC) == "slow_disk leader_silent other"
    assert causes(FROZEN, system, readings=SLOW_FSYNC + cpu(0.02, 0.01, 0.02, first_s=2)) == "slow_disk"


def test_a_process_without_cpu_use_is_frozen_unless_it_may_have_only_one_thread():
    assert causes(FROZEN, readings=cpu(0, 0, 0, first_s=2)) == "leader_silent"
    assert causes(FROZEN, "store", readings=cpu(0, 0, 0, first_s=2)) == "leader_silent slow_disk other"


def test_a_leader_that_does_not_hear_of_its_successor_is_cut_off_or_its_disk_hangs():
    assert causes(STALE) == "leader_cut_off slow_disk other"
    assert causes(STALE, readings=USUAL_FSYNC) == "leader_cut_off"
    assert causes(STALE, readings=SLOW_FSYNC) == "slow_disk"
    assert causes(STALE, logged=[line(5, "a", "slow_fsync", seconds=4.8)]) == "slow_disk"


def test_a_scrape_while_an_fsync_still_hangs_rules_nothing_out():
    assert causes(B_WINS, readings=[reading("fsync", 1.8, 0.002, seconds=5)]) == "leader_cut_off slow_disk other"


def test_a_slow_fsync_that_began_after_the_election_is_no_cause():
    assert causes(STALE, readings=[reading("fsync", 9, 2.0)]) == "leader_cut_off"


def test_members_that_stay_without_a_leader_together_may_have_bad_links():
    diagnosis = diagnose(evidence(f"{ALL_LEADERLESS}; {B_WINS_LATE}"))
    assert (diagnosis.causes, diagnosis.node) == (("links", "slow_disk", "other"), None)
    everywhere = [reading("fsync", 8, 7.0, node) for node in "abc"]
    assert causes(f"{ALL_LEADERLESS}; {B_WINS_LATE}", readings=everywhere) == "slow_disk links other"


def test_a_split_vote_beside_a_cut_off_leader_is_not_bad_links():
    assert causes(f"{ALL_LEADERLESS}; 2.8 b leads 4; 2.8 c follows 4 b; 9 a follows 4 b") == "leader_cut_off"


def test_confmans_followers_that_pass_pre_votes_reach_each_other():
    rising = "; ".join(f"{at_s} {node} no_leader {at_s}" for at_s in range(3, 8) for node in "bc")
    ending = "8 b leads 8; 8 c follows 8 b; 8 a follows 8 b"
    assert causes(f"{ALL_LEADERLESS}; {ending}", "confman") == "links slow_disk other"
    assert causes(f"{ALL_LEADERLESS}; {rising}; {ending}", "confman").startswith("leader_cut_off links")


def test_vaults_logs_show_the_followers_failed_attempts():
    polls = f"0.1 a silent; 0.6 a no_leader; {B_WINS_LATE}"
    assert causes(polls, "vault").startswith("transfer leader_cut_off links")
    attempts = [line(at_s, node, "timeout") for at_s in (1, 3, 5) for node in "bc"]
    assert causes(polls, "vault", logged=attempts) == "links slow_disk other"


DEPOSED = "0.1 a no_leader 2; 0.4 a follows 13 b; 0.4 b leads 13; 0.4 c follows 13 b"


@pytest.mark.parametrize("absence", ["-9 c no_leader 2; -2 c no_leader 12", "-9 c down; -0.5 c no_leader 12"])
def test_a_member_that_comes_back_with_a_higher_term_is_named(absence):
    diagnosis = diagnose(evidence(f"{absence}; {DEPOSED}"))
    assert (diagnosis.causes, diagnosis.node) == (("returning_member",), "c")
    assert causes(f"{absence}; {DEPOSED}", voters=("a", "b"), voter_count=2) == "returning_member"


def test_a_member_that_may_have_come_back_is_named_among_the_alternatives():
    long_vote = "-9 c no_leader 2; 0.1 a no_leader 2; 6 b leads 13; 6 a follows 13 b; 6 c follows 13 b"
    text = diagnosis_text(diagnose(evidence(long_vote)), str)
    assert text == (
        "a responded, but stopped leading; c was away for 9.1 s. "
        "Usual causes: a member that returns with a higher term, bad links, or something else"
    )


def test_a_leader_is_not_cut_off_because_followers_go_on_naming_a_winner_that_fell_at_once():
    deposed = (
        "-6 e silent; 0.2 a no_leader 2; 0.5 e no_leader 2; 1.2 b no_leader 2; 1.7 c follows 2 b; 1.7 d follows 2 b"
    )
    polls = f"{deposed}; 4 b leads 9; " + "; ".join(f"4 {node} follows 9 b" for node in "acde")
    assert causes(polls, nodes="abcde").startswith("returning_member ")
    logged = [line(0.1, "a", "step_down", 6, peer="e", reason="higher_term")]
    assert causes(polls, nodes="abcde", logged=logged) == "returning_member"


def test_a_member_is_not_blamed_if_it_followed_since_passed_a_pre_vote_or_is_still_away():
    assert "returning_member" not in causes(f"-9 c no_leader 2; -3 c follows 2 a; {DEPOSED}")
    pre_vote = [line(-0.1, "c", "pre_vote", 3), line(0, "c", "campaign", 3)]
    assert "returning_member" not in causes(f"-9 c no_leader 2; {DEPOSED}", logged=pre_vote)
    assert "returning_member" not in causes(f"-9 c no_leader 2; {DEPOSED}", "confman")
    assert "returning_member" not in causes(f"-9 c down; 0.1 a no_leader 2; {B_WINS_LATE}")


def test_the_first_follower_to_time_out_has_not_come_back():
    assert "returning_member" not in causes(f"-0.8 c no_leader 2; {DEPOSED}")


def test_a_successor_that_follows_at_once_proves_no_handover_but_a_log_line_does():
    handover = [line(0.05, "a", "step_down", 3, peer="b", reason="transfer")]
    assert causes(HANDOVER, logged=handover) == "transfer"
    assert causes(f"{HANDOVER}; 0.4 a down", logged=handover) == "leader_left"
    assert causes(HANDOVER) == "transfer leader_cut_off links leader_silent slow_disk overload other"
    assert (
        causes("0.1 a silent; 0.55 a no_leader; 0.7 b leads; 0.8 a follows b", "vault")
        == "transfer leader_cut_off links leader_silent slow_disk overload other"
    )
    assert causes(f"{HANDOVER}; 0.4 a down") == "leader_left leader_ended leader_cut_off other"
    beside_a_cut_off_member = "-9 c no_leader 2; 0.1 b leads 3; 0.15 a follows 3 b"
    assert (
        causes(beside_a_cut_off_member, logged=[line(-0.2, "c", "timeout", 2)])
        == "transfer returning_member leader_cut_off links leader_silent slow_disk overload other"
    )


def test_a_quick_election_is_no_transfer_if_anything_shows_a_timeout():
    assert "transfer" not in causes(HANDOVER, "confman")
    assert "transfer" not in causes(f"-0.6 c no_leader 2; {HANDOVER}")
    assert "transfer" not in causes(HANDOVER, logged=[line(0.05, "b", "timeout", 2)])
    assert "transfer" not in causes(HANDOVER, writes_stopped_s=-1.2)
    assert causes(HANDOVER, readings=[reading("fsync", 0.6, 1.3)]) == "slow_disk"
    assert causes(HANDOVER, readings=cpu(1.5)) == "overload transfer leader_cut_off links leader_silent slow_disk other"


@pytest.mark.parametrize("away", ["down", "silent"])
def test_a_leader_whose_followers_went_first_lost_its_quorum(away):
    assert causes(f"-1 b {away}; -1 c {away}; 0.1 a no_leader 2") == "no_quorum"
    falls_on_return = "-0.3 b follows 2 a; -0.3 c follows 2 a; 0.1 a no_leader 3"
    assert causes(f"-6 b {away}; -6 c {away}; {falls_on_return}", "store") == "no_quorum"
    assert "no_quorum" not in causes(f"-1 b {away}; 0.1 a no_leader 2; 9 c leads 3; 9 a follows 3 c")


def test_followers_that_fell_silent_may_have_waited_for_their_disks():
    polls = "-1 b silent; -1 c silent; 0.1 a no_leader 2; 4 b no_leader 2; 4 c no_leader 2"
    assert causes(polls, readings=[reading("fsync", 4.5, 5.0, "b")]) == "no_quorum slow_disk other"


def test_a_learner_is_no_missing_voter():
    polls = f"-5 c down; -5 d down; {STALE}".replace("1.5 c follows 3 b", "")
    assert "no_quorum" not in causes(polls, nodes="abcd", voters=("a", "b", "c"), voter_count=3)


def test_voters_that_are_not_polled_are_not_ruled_out():
    assert "no_quorum" in causes("0.1 a no_leader 2; 5 a leads 3", nodes="a", voter_count=3)


def test_load_counts_only_if_it_came_first_and_was_far_from_usual():
    assert (
        causes(LATE, readings=cpu(1.8, 1.8, first_s=-1))
        == "overload leader_cut_off links leader_silent slow_disk other"
    )
    assert causes(LATE, readings=cpu(0.1, 1.8, 1.8)) == causes(LATE)
    assert causes(LATE, readings=cpu(1.8, 1.8, first_s=-1, usual=1.5)) == causes(LATE)
    assert causes(LATE, readings=cpu(1.8, 1.8, first_s=-1, usual=None)) == causes(LATE)


def test_a_snapshot_counts_only_if_it_was_long():
    def snapshot(seconds):
        return [line(0.3 - seconds, "a", "snapshot", reason="begun"), line(0.3, "a", "snapshot")]

    assert causes(LATE, "confman", logged=snapshot(3)) == "overload leader_cut_off links leader_silent slow_disk other"
    assert causes(LATE, "confman", logged=snapshot(0.05)) == causes(LATE)


def test_only_a_measurement_rules_a_cause_out():
    assert causes(LATE) == "leader_cut_off links leader_silent slow_disk overload other"
    assert causes(LATE, readings=USUAL_FSYNC + cpu(0.1, 0.1, 0.1)) == "leader_cut_off links leader_silent other"
    assert causes(LATE, disturbed=("c",)).startswith("fault ")


def test_nothing_is_named_of_a_moment_that_was_not_observed():
    assert causes(KILLED, unobserved=((-4.0, 0.1),)) == "unknown"
    assert causes(FROZEN, unobserved=((0.4, 6.0),)) == "unknown"
    assert causes(KILLED, unobserved=((2.0, 6.0),)) == "leader_ended"


def test_a_stall_does_not_take_its_cause_from_the_next_election():
    polls = "0.1 a silent; 0.6 a leads 2; 8 a down; 9.5 b leads 3"
    assert causes(polls, is_stall=True, end_s=0.6) == "leader_silent slow_disk overload other"


def downtime(polls="", system="confman", **fields):
    return causes(polls, system, is_downtime=True, end_s=10.0, writes_stopped_s=0.0, **fields)


def test_write_downtime_without_an_election():
    long_apply = reading("apply", 10.5, 10.0)
    assert downtime(readings=[long_apply]) == "slow_disk other"
    assert downtime("4 a silent; 4.5 a leads 2", readings=[long_apply]) == "slow_disk other"
    assert downtime(readings=[reading("apply", 10.5, 5.0, node) for node in "abc"]) == "overload slow_disk links other"
    assert downtime(system="consul", readings=[long_apply]) == "slow_disk overload links other"
    assert downtime("0.1 b silent; 0.1 c silent") == "no_quorum"
    assert downtime(did_writes_wait=False) == "unknown"


def test_a_leader_that_serves_its_metrics_while_its_polls_time_out_is_not_called_frozen():
    diagnosis = diagnose(evidence(FROZEN, "confman", readings=[reading("scrape_in_silence", 2, 0)]))
    assert diagnosis.label == "cause unclear"
    assert diagnosis_text(diagnosis, str) == (
        "a did not respond to polls for 4.9 s; it served its metrics meanwhile. "
        "Usual causes: overload, too little CPU, a slow disk, or something else"
    )
    on_resuming = [reading("scrape_in_silence", 4.99, 0)]
    assert causes(FROZEN, "confman", readings=on_resuming) == "leader_silent"


def test_followers_that_serve_their_metrics_are_not_away():
    scrapes = [reading("scrape_in_silence", 2, 0, node) for node in "bc"]
    assert "no_quorum" not in downtime("0.1 b silent; 0.1 c silent", readings=scrapes)


def test_nodes_that_all_fall_silent_and_log_slow_fsyncs_waited_for_their_disks():
    polls = "0.1 a silent; 0.1 b silent; 0.1 c silent; 6.2 a leads 2; 6.2 b follows 2 a; 6.2 c follows 2 a"
    fsyncs = [line(at_s, node, "slow_fsync", seconds=3.0) for at_s in (3.1, 6.1) for node in "abc"]
    assert causes(polls, logged=fsyncs, is_stall=True, end_s=6.2) == "slow_disk"


def defragmentation(begun_s, ended_s, node="a"):
    return [line(begun_s, node, "defragmentation", reason="begun"), line(ended_s, node, "defragmentation")]


def test_a_defragmentation_is_the_cause_only_of_a_stall_that_it_spans():
    def stall(logged):
        return causes("0.1 a silent; 3 a leads 2", logged=logged, is_stall=True, end_s=3.0)

    assert stall(defragmentation(0.05, 2.95)) == "defragmentation"
    assert downtime(system="etcd", logged=defragmentation(0, 10)) == "defragmentation"
    for unrelated in (defragmentation(-9, -0.5), defragmentation(0, 0.2), defragmentation(0, 3, "b")):
        assert "defragmentation" not in stall(unrelated)
    assert causes(KILLED, logged=defragmentation(-1, 9)[:1]) == "leader_ended"
    assert causes(FROZEN, logged=defragmentation(0, 5)) == "defragmentation leader_silent slow_disk other"


@pytest.mark.parametrize("system", TIMEOUTS_S)
@pytest.mark.parametrize(
    "polls", [KILLED, LATE, f"0.1 a no_leader 2; {STALE}", f"0.1 a no_leader 2; 1 a down; {B_WINS}"]
)
def test_a_write_to_disk_that_failed_just_before_is_the_cause(system, polls):
    failure = line(0.05, "a", "disk_error", reason="disk_full")
    diagnosis = diagnose(evidence(polls, system, logged=[failure]))
    assert (diagnosis.causes, diagnosis.node) == (("disk_error",), "a")
    assert diagnosis_text(diagnosis, str).endswith(": a logged a failed write to a full disk")

    first, *others, last = causes(polls, system, logged=[line(-20, "a", "disk_error"), failure]).split()
    assert (first, last) == ("disk_error", "other")
    assert not {"links", "leader_cut_off"}.intersection(others)

    for unrelated in (line(-20, "a", "disk_error"), line(4, "a", "disk_error"), line(0.05, "b", "disk_error")):
        assert causes(polls, system, logged=[unrelated]) == causes(polls, system)


def test_failed_writes_of_followers_count_if_the_rest_are_no_quorum():
    assert downtime(logged=[line(0.1, node, "disk_error") for node in "bc"]) == "disk_error"


TIMES = st.floats(-5, 12).map(lambda at_s: round(at_s, 1))
NODES = st.sampled_from("abc")
POLLS = st.tuples(TIMES, NODES, st.sampled_from(Standing), st.integers(1, 5), NODES)
LINES = st.builds(line, TIMES, NODES, st.sampled_from(ElectionEventKind), st.none() | st.integers(1, 5))
READINGS = st.builds(reading, st.sampled_from(Quantity), TIMES, st.floats(0, 5), NODES)


@given(st.lists(POLLS), st.sampled_from(list(TIMEOUTS_S)), st.lists(LINES), st.lists(READINGS), st.booleans())
def test_any_evidence_has_a_diagnosis_that_can_be_worded(polls, system, logged, readings, is_downtime):
    text = ";".join(" ".join(map(str, poll)) for poll in polls)
    diagnosis = diagnose(evidence(text, system, logged=logged, readings=readings, is_downtime=is_downtime, end_s=5.0))
    assert len(set(diagnosis.causes)) == len(diagnosis.causes) > 0
    assert DiagnosedCause.UNKNOWN not in diagnosis.causes or diagnosis.is_unknown
    assert diagnosis.evidence or len(diagnosis.causes) > 1
    assert (diagnosis.causes[-1] is DiagnosedCause.OTHER) == (len(diagnosis.causes) > 1)
    assert diagnosis.only_cause is not DiagnosedCause.OVERLOAD
    words = diagnosis_text(diagnosis, str) + evidence_text(diagnosis, str) + advice_text(diagnosis, has_logs=False)
    assert not any(word in words for word in ("None", "inf ", "{"))


def test_a_diagnosis_gives_a_write_downtime_the_length_that_is_reported():
    seen = (Symptom(SymptomKind.KEPT_LEADING, "a", 11.8), Symptom(SymptomKind.SLOW_FSYNC, "a", 4.0))
    diagnosis = ElectionDiagnosis((DiagnosedCause.SLOW_DISK,), "a", seen).with_downtime(12.0)
    assert [symptom.value for symptom in diagnosis.evidence] == [12.0, 4.0]
