"""Workload files on the demo cluster."""

import pytest

from confman_tui.storage.runs.result_files import read_summary
from tests.support.workloads import ON_EVERY_SYSTEM, run_without_failures

pytestmark = pytest.mark.heavy


def test_results_and_thresholds_are_per_operation(tmp_path):
    flags = ["--demo", "--demo-ports", "auto", "--demo-nodes", "1", "--rate", "50"]
    flags += ["--repeat", "2", "--threshold", "mix: list.p(99)[1s]<10s"]
    row = run_without_failures(tmp_path, ON_EVERY_SYSTEM, *flags, "--threshold", "delete.count>0")
    assert [one["state"] for one in row["thresholds"]] == ["held", "held"]
    assert 0 < row["thresholds"][1]["value"] <= row["operations"]["delete"]["requests"]
    saved, _ = read_summary(tmp_path / "results/small-mix_summary.json")
    assert {kind: part.p99_us for kind, part in saved.outcome.operations.items()} == {
        kind: part["p99_us"] for kind, part in row["operations"].items()
    }
