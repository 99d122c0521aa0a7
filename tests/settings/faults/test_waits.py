"""The events of a schedule's steps: how they are written, and which are refused."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.faults.confirmation import schedule_commands
from confman_tui.settings.faults.injection import FAULT_CMD_KINDS, FaultInjectionMethods
from confman_tui.settings.faults.schedule import ScheduleError, format_schedule, parse
from confman_tui.settings.faults.schedule_check import check

DEMO = FaultInjectionMethods(is_local_cluster=True)
BY_COMMAND = FaultInjectionMethods(commands=dict.fromkeys(FAULT_CMD_KINDS, "do {fault} {port}"))
WORDS = ("; kill leader after", "; revive step:1 after", "; end after", "until", "for", "or", "+", ";")
WORDS += ("election", "undo", "effect", "step:2", "5 writes", "2s", "@1s")


@pytest.mark.parametrize(
    ("typed", "written"),
    [
        ("Isolate leader @1 until ELECTED", "isolate leader @1s until election"),
        ("kill all after 1writes+0.5s for 1", "kill all after 1 write + 500ms for 1s"),
        ("pause leader @9s; end after recovered or 1m", "pause leader @9s; end after recovery or 60s"),
        ("pause leader @9s until undo; kill follower @2s", "kill follower @2s; pause leader @9s until undo"),
    ],
)
def test_a_schedule_is_written_in_one_form(typed, written):
    assert format_schedule(parse(typed)) == written


@given(st.lists(st.sampled_from(WORDS), max_size=6).map(" ".join))
def test_any_text_is_refused_or_reads_back_the_same(text):
    try:
        schedule = parse(f"kill leader after 5 writes {text}")
    except ScheduleError:
        return
    assert parse(format_schedule(schedule)) == schedule


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("kill leader after lunch", "'lunch' is not an event; the events are effect, election"),
        ("kill leader after 5", "a time with its unit"),
        ("kill leader after 0 writes", "1 to 1,000,000 writes"),
        ("kill leader after effect", "no previous step"),
        ("kill leader @1s until step:2", "there is no step 2"),
        ("kill step:1 @1s", "only until can name this step or a later one"),
        ("kill leader after step:2; kill follower after 1s", "only until can name"),
        ("kill all @1s for 1s; pause step:1 after undo", "step:1 must be a fault on one node"),
        ("end @1s; kill leader @2s", "end must be the last step"),
        ("kill leader @5s for 1s; kill leader after undo; pause leader @2s", "must be written in their order"),
        ("revive all @1s until election", r"revive takes no duration \(until\)"),
    ],
)
def test_mistakes_are_named(text, message):
    with pytest.raises(ScheduleError, match=message):
        parse(text)


def test_faults_in_turn_take_no_last_node_but_those_that_overlap_as_written_do():
    check(parse("; ".join(["kill leader after recovery for 5s"] * 4)), BY_COMMAND, nodes=3, ends_s=None)
    overlapping = "; ".join(f"kill node:{number} after 1s until step:4" for number in (1, 2, 3))
    with pytest.raises(ScheduleError, match="would take the last live node"):
        check(parse(f"{overlapping}; end after 1s"), BY_COMMAND, nodes=3, ends_s=None)


def test_a_quorum_that_is_lost_for_good_needs_a_revive_or_no_guard():
    schedule = "kill leader @1s; kill follower after effect"
    with pytest.raises(ScheduleError, match="never undone"):
        check(parse(schedule), DEMO, nodes=3, ends_s=None)
    check(parse(f"{schedule}; revive step:1 after 1s"), DEMO, nodes=3, ends_s=None)
    check(parse(schedule), FaultInjectionMethods(is_local_cluster=True, guards_quorum=False), nodes=3, ends_s=None)


def test_the_commands_to_confirm_name_their_steps():
    assert schedule_commands(parse("kill leader after 5 writes until election"), BY_COMMAND, lambda *_: ()) == [
        "do kill '{port}'  # kill leader after 5 writes until election",
        "do restart '{port}'  # to undo step 1",
    ]
