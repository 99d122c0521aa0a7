"""What of a schedule is refused before anything is started."""

import re
from collections.abc import Sequence

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.session.running.fault_plan import check_faults, faults_of_run, schedule_text
from confman_tui.settings import resolve
from confman_tui.settings.faults.schedule import format_schedule

Given = dict[str, str | bool | Sequence[str]]
HEADLESS: Given = {"headless": True, "demo": True, "scenario": ("write-10u",)}


def test_every_run_that_was_asked_for_must_be_long_enough():
    check_faults(resolve("bench", {**HEADLESS, "faults": "kill leader @10s for 5s"}, {}).settings)
    shorter: list[Given] = [
        {"duration": "12"},
        {"users": "1,2", "step": "12"},
        {"scenario": ("mixed-10u", "write-1u")},
    ]
    for flags in shorter:
        asked: Given = {**HEADLESS, "faults": "kill leader @10s for 6s", **flags}
        with pytest.raises(UsageError, match=r"--faults: 'kill leader @10s for 6s' is after the end of the run"):
            check_faults(resolve("bench", asked, {}).settings)
    check_faults(resolve("bench", {**HEADLESS, "faults": "kill leader @10s for 6s", "warmup": "1s"}, {}).settings)


def test_another_cluster_than_the_demos_needs_more():
    flags = {"nodes": "http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3", "host": "http://127.0.0.1:1"}
    wrong: list[tuple[str, Given, str]] = [
        ("pause leader @1s for 1s", {}, "needs --allow-faults"),
        ("pause node:4 @1s for 1s", {"allow-faults": True}, "no node 4, the cluster has 3 nodes"),
        ("kill leader @1s for 1s", {"allow-faults": True, "kill-cmd": "k {port}"}, "needs --restart-cmd;"),
        ("mute leader @1s for 1s", {"allow-faults": True}, "local clusters only"),
    ]
    for faults, more, said in wrong:
        with pytest.raises(UsageError, match=said):
            check_faults(resolve("bench", {**flags, **more, "faults": faults}, {}).settings)


@pytest.mark.parametrize(
    ("command", "given", "needed"),
    [
        ("bench", {"faults": "kill leader @3s for 5s"}, ["allow-faults"]),
        ("bench", {"faults": "pause leader @1s for 1s; stop leader @3s for 5s"}, ["allow-faults"]),
        ("bench", {"faults": "stop leader @3s for 5s", "kill-cmd": "k {port}"}, ["stop-cmd", "restart-cmd"]),
        (
            "bench",
            {"faults": "kill leader @3s; isolate leader @5s for 1s"},
            ["allow-faults", "isolate-cmd", "heal-cmd"],
        ),
        ("bench", {"faults": "pause leader @1s for 1s", "kill-cmd": "k {port}"}, ["pause-cmd", "resume-cmd"]),
        ("bench", {"faults": "random:3", "seed": "2"}, ["allow-faults"]),
        ("drill", {"fault": "rolling-restart"}, ["allow-faults"]),
        ("drill", {"fault": "rolling-restart", "stop-cmd": "s {port}"}, ["restart-cmd"]),
    ],
)
def test_the_first_refusal_names_every_missing_flag(command, given, needed):
    flags = {"nodes": "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", "headless": True, **given}
    with pytest.raises(UsageError) as refusal:
        check_faults(resolve(command, flags, {}).settings)
    assert re.findall(r"--(allow-faults|(?!fault)\w+-cmd)", str(refusal.value)) == needed
    added = {name: True if name == "allow-faults" else "true {port}" for name in needed}
    check_faults(resolve(command, {**flags, **added}, {}).settings)


def test_no_flag_is_demanded_for_a_fault_that_only_a_local_cluster_allows():
    flags: Given = {"nodes": "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", "faults": "pause leader @1s for 1s; kill all @3s"}
    with pytest.raises(UsageError, match="only the nodes of --demo and --launch"):
        check_faults(resolve("bench", flags, {}).settings)


def test_random_faults_fit_the_run_and_are_shown_with_their_seed():
    settings = resolve("bench", {**HEADLESS, "faults": "random:3", "seed": "7"}, {}).settings
    drawn = faults_of_run(settings, node_count=3, is_local_cluster=True, ends_s=15.0)
    assert drawn == faults_of_run(settings, node_count=3, is_local_cluster=True, ends_s=15.0)
    assert len(drawn) == 3
    assert schedule_text(settings, drawn) == (
        f"faults of this run: {format_schedule(drawn)} (--faults random:3 --seed 7)"
    )
    assert faults_of_run(settings, node_count=3, is_local_cluster=True, ends_s=None) == ()
