"""Workload files on the demo cluster."""

import pytest

from confman_tui.storage.files.summary import read_summary
from tests.support.program import run
from tests.support.workloads import ON_EVERY_SYSTEM, run_without_failures, workload_flags

pytestmark = pytest.mark.heavy


def test_results_and_thresholds_are_per_operation(tmp_path):
    flags = ["--demo", "--demo-ports", "auto", "--repeat", "2", "--threshold", "mix: list.p(99)[1s]<10s"]
    row = run_without_failures(tmp_path, ON_EVERY_SYSTEM, *flags, "--threshold", "delete.count>0")
    assert [one["state"] for one in row["thresholds"]] == ["held", "held"]
    assert 0 < row["thresholds"][1]["value"] <= row["operations"]["delete"]["requests"]
    saved, _ = read_summary(tmp_path / "results/small-mix_summary.json")
    assert {kind: part.p99_us for kind, part in saved.outcome.operations.items()} == {
        kind: part["p99_us"] for kind, part in row["operations"].items()
    }


@pytest.mark.parametrize(
    "command", [["--headless", "--scenario", "read-1u,cas-10u"], ["drill", "--scenario", "watch-10u"]]
)
def test_a_scenario_that_the_demo_cluster_lacks_is_refused_before_seeding(command, tmp_path):
    done = run([*command, "--demo", "--demo-ports", "auto", "--demo-election-timeout", "300-600"], tmp_path)
    assert done.returncode == 2
    assert "Confman's API has no such operation" in done.stderr
    assert "seeding" not in done.stderr


def test_a_drill_with_too_few_writes_is_refused_at_once(tmp_path):
    flags = workload_flags(tmp_path, ["get", "overwrite"], rate=4)
    done = run(["drill", "--demo", "--demo-ports", "auto", *flags], tmp_path)
    assert done.returncode == 2
    assert "at least 5 writes per second, but mix sends 2" in done.stderr
