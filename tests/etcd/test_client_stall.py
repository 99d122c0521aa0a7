"""On real etcd, clients suffer for longer than the cluster is down."""

import json

import pytest

from tests.support.program import run

pytestmark = pytest.mark.etcd
DEMO = ["--demo", "--system", "etcd", "--json"]


def test_a_paused_follower_stalls_all_round_robin_users_of_all_workers(tmp_path):
    load = "--headless --scenario write-10u --duration 6s --workers 2"
    routing = "--routing round-robin --request-timeout 2s --threshold stall.max<1s"
    done = run([*DEMO, *load.split(), *routing.split(), "--faults", "pause follower @1s for 4s"], tmp_path)
    assert done.stdout, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["routing"], row["stalled_users"], row["state"]) == ("round-robin", 10, "failed")
    assert row["client_stall_s"] >= 2
    assert [(one["state"], one["value"]) for one in row["thresholds"]] == [("broken", row["client_stall_s"])]


@pytest.mark.alone
def test_a_round_reports_the_stall_that_outlasts_its_election(tmp_path):
    done = run(["drill", *DEMO, "--rounds", "1", "--report", "markdown"], tmp_path)
    document = json.loads(done.stdout)
    (row,) = document["rounds"]
    assert row["client_stall_s"] >= 7, "a follower holds a write for a dead leader for 7 s"
    assert row["stalled_users"] > 0
    assert document["client_stall_s"] == row["client_stall_s"]
    assert f"| Client stall | ⚠️ **{row['client_stall_s']:.2f} s** |" in next(tmp_path.rglob("*.md")).read_text()
