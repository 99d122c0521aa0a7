"""Fault schedules: what is written, what is refused, and what a seed draws."""

from contextlib import suppress
from itertools import pairwise

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind, format_fault
from confman_tui.settings.faults.random_schedule import random_schedule
from confman_tui.settings.faults.schedule import (
    ALL,
    REVIVE,
    FaultStep,
    RandomFaults,
    ScheduleError,
    format_schedule,
    parse,
    parse_faults_option,
)
from confman_tui.settings.faults.schedule_check import check

ms = st.integers(1, 600_000).map(lambda value: round(value / 1000, 9))
targets = st.sampled_from(["leader", "follower", "majority"]) | st.integers(1, 9).map(lambda n: f"node:{n}")


def amounts(verb):
    if verb == FaultKind.SLOW:
        return st.integers(1, 10_000).map(lambda value: round(value / 1000, 9))
    if verb == FaultKind.LOSE:
        return st.integers(1, 1000).map(lambda value: round(value / 1000, 9))
    return st.none()


hurts = st.sampled_from([kind.value for kind in ALL_FAULTS if kind != "partition"]).flatmap(
    lambda verb: st.builds(FaultStep, st.just(verb), targets, ms, st.none() | ms, amounts(verb))
)
revivals = st.builds(FaultStep, st.just(REVIVE), st.just(ALL) | st.integers(1, 9).map(lambda n: f"node:{n}"), ms)
ends = st.lists(targets.filter(lambda target: target != "majority"), min_size=2, max_size=2, unique=True)
partitions = st.builds(lambda link, at: FaultStep("partition", link[0], at, peer=link[1]), ends, ms)
schedules = st.lists(hurts | partitions | revivals, min_size=1, max_size=8).map(
    lambda steps: tuple(sorted(steps, key=lambda step: step.at_s))
)


@pytest.mark.heavy
@given(schedules)
def test_a_written_schedule_is_read_back(schedule):
    assert parse(format_schedule(schedule)) == schedule


def test_the_schedule_of_the_manual():
    text = (
        "kill leader @10s for 8s; pause follower @20s for 5s; isolate leader @30s for 4s; pause majority @40s for 3s; "
        "kill node:2 @50s; revive all @55s"
    )
    schedule = parse(text)
    assert isinstance(schedule, tuple)
    assert format_schedule(schedule) == text
    check(schedule, FaultInjectionMethods(is_local_cluster=True), nodes=3, ends_s=60)
    assert parse("Lose 20 % to LEADER @ 1m for 500ms") == (FaultStep("lose", "leader", 60.0, 0.5, 0.2),)
    assert parse("revive all @9;kill leader@2") == (
        FaultStep("kill", "leader", 2.0),
        FaultStep("revive", "all", 9.0),
    )


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("", "it has no steps"),
        ("kill leader", "'kill leader' is not a step; a step looks like kill leader @10s for 8s"),
        ("kill leader @10s; burn leader @20s", "'burn leader @20s': the faults are kill, pause, isolate, stop"),
        ("isolate all @10s", "isolate takes leader, follower, majority or node:N"),
        ("kill node:0 @10s", "node:N, N from 1 on"),
        ("revive leader @10s", "revive takes all or node:N"),
        ("revive all @10s for 2s", "takes no duration (for"),
        ("slow leader @10s", "slow needs an amount, such as slow follower by 200ms @5s"),
        ("slow leader by 11s @10s", "'11s' is out of range"),
        ("lose leader @10s", "lose needs an amount"),
        ("lose 120% to leader @10s", "'120%' must be a share"),
        ("lose 0% to leader @10s", "'0%' must be a share"),
        ("kill leader by 2s @10s", "only slow takes a time"),
        ("pause 20% to leader @10s", "only lose takes a share"),
        ("kill leader @48h", "'48h' is out of range"),
        ("kill leader @1s for 0s", "'0s' is out of range"),
        ("random:0", "must ask for 1 to 1000 faults"),
        ("; ".join(["revive all @1s"] * 1001), "1000 is the limit"),
    ],
)
def test_mistakes_are_named(text, said):
    with pytest.raises(ScheduleError) as error:
        parse(text)
    assert said in str(error.value)


@settings(max_examples=50)
@given(st.text(max_size=60))
def test_any_text_is_a_schedule_or_one_error(text):
    with suppress(ScheduleError):
        parse(text)


def means_of(demo, allow, restart=True):
    return FaultInjectionMethods(demo, allow, {FaultKind.RESTART: "run {port}"} if restart else {})


def checked(
    text,
    *,
    nodes=3,
    ends_s=60,
    demo=True,
    allow=False,
):
    schedule = parse(text)
    assert isinstance(schedule, tuple)
    check(schedule, means_of(demo, allow), nodes=nodes, ends_s=ends_s)


@pytest.mark.parametrize(
    "text",
    [
        "kill node:1 @1s; pause node:1 @2s",
        "pause majority @1s for 2s",
        "kill node:1 @1s; pause node:2 @2s for 3s",
        "kill node:1 @1s; kill node:2 @5s; revive all @9s",
        "kill node:1 @1s; revive node:1 @3s; kill node:2 @5s",
        "slow node:1 by 1s @1s; slow node:2 by 1s @1s; lose 50% to node:3 @1s",
        "pause leader @50s for 10s",
    ],
)
def test_schedules_that_leave_a_majority_or_end_are_accepted(text):
    checked(text)


@pytest.mark.parametrize(
    ("text", "circumstances", "said"),
    [
        ("kill node:4 @1s", {}, "'kill node:4 @1s': there is no node 4, the cluster has 3 nodes"),
        ("pause majority @1s", {}, "'pause majority @1s' leaves no majority of 3 nodes and is never undone"),
        (
            "kill node:1 @1s; mute node:2 @5s",
            {},
            "'mute node:2 @5s' together with 'kill node:1 @1s' leaves no majority",
        ),
        ("kill leader @1s; kill leader @20s", {}, "'kill leader @20s' together with"),
        ("revive all @1s; pause majority @2s", {}, "leaves no majority"),
        ("kill leader @60s for 1s", {}, "after the end of the run, which lasts 60s in all"),
        ("kill leader @58s for 3s", {}, "'kill leader @58s for 3s' is after the end"),
        ("kill leader @1s", {"demo": False}, "needs --allow-faults"),
        ("isolate leader @1s for 1s", {"demo": False, "allow": True}, "needs --isolate-cmd and --heal-cmd;"),
        ("slow leader by 1s @1s", {"demo": False, "allow": True}, "on local clusters only"),
        ("kill leader @1s", {"nodes": 1}, "takes the cluster's only node"),
    ],
)
def test_impossible_steps_are_refused_and_named(text, circumstances, said):
    with pytest.raises(ScheduleError) as error:
        checked(text, **circumstances)
    assert said in str(error.value)


@given(st.integers(1, 20), st.integers(0, 10**9 - 1), st.booleans(), st.booleans())
def test_random_faults_can_always_be_done_and_repeated(count, seed, demo, restart):
    means = means_of(demo, True, restart)
    schedule = random_schedule(count, seed, 60.0, 3, means)
    assert schedule == random_schedule(count, seed, 60.0, 3, means)
    assert len(schedule) == count
    assert all(step.removes_node or demo for step in schedule)
    assert all(step.ends_s < after.at_s for step, after in pairwise(schedule))
    check(schedule, means, nodes=3, ends_s=60.0)
    assert parse(format_schedule(schedule)) == schedule


def test_a_seed_means_the_same_in_every_version():
    drawn = format_schedule(random_schedule(3, 7, 60.0, 3, FaultInjectionMethods(is_local_cluster=True)))
    assert drawn == DRAWN
    with pytest.raises(ScheduleError, match="random:61 needs a run of at least 61 s"):
        random_schedule(61, 7, 60.0, 3, FaultInjectionMethods(is_local_cluster=True))


DRAWN = "isolate leader @5.6s for 4.4s; mute leader @21.4s for 7s; pause leader @41.5s for 4.5s"


def test_a_file_holds_steps_by_line_with_comments(tmp_path):
    file = tmp_path / "faults.txt"
    file.write_text(
        "# a morning in the cloud\nkill leader @10s for 8s\npause follower @20s for 5s; revive all @30s # x\n"
    )
    read = "kill leader @10s for 8s; pause follower @20s for 5s; revive all @30s"
    assert parse_faults_option(f"@{file}") == read
    with pytest.raises(ValueError, match="can't be read: No such file"):
        parse_faults_option(f"@{tmp_path / 'none'}")
    assert parse("random:6") == RandomFaults(6)


def test_the_settings_hold_it_and_a_seed():
    drawn = resolve("bench", {"faults": "random:6", "demo": True, "headless": True}, {}).settings
    assert drawn.faults == "random:6"
    assert drawn.seed is not None
    assert resolve("bench", {"faults": "random:6", "seed": "7"}, {}).settings.seed == 7
    assert resolve("bench", {"faults": "kill leader @1s"}, {}).settings.seed is None
    with pytest.raises(UsageError, match=r"--seed is for random faults: it needs --faults random:N"):
        resolve("bench", {"faults": "kill leader @1s", "seed": "7"}, {})
    with pytest.raises(UsageError, match=r"--faults: 'kill leader' is not a step"):
        resolve("bench", {"faults": "kill leader"}, {})


def test_past_faults_in_words():
    said = [(FaultKind.KILL, None), (FaultKind.SLOW, 0.15), (FaultKind.LOSE, 0.125), (FaultKind.LOSE, None)]
    assert [format_fault(kind, ":6100", amount) for kind, amount in said] == [
        "kill :6100",
        "slow :6100 by 150 ms",
        "lose 12.5 % to :6100",
        "lose 20 % to :6100",
    ]
