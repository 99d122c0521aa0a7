"""On real etcd, clients suffer for longer than the cluster is down."""

import json

import pytest

from tests.support.hosted_program import run_hosted

pytestmark = pytest.mark.etcd
DEMO = ["--demo", "--system", "etcd", "--json"]


def test_a_paused_follower_stalls_all_round_robin_users_of_all_workers(tmp_path):
    load = "--headless --scenario write-10u --duration 5s --workers 2"
    routing = "--routing round-robin --request-timeout 2s --threshold stall.max<1s"
    done = run_hosted([*DEMO, *load.split(), *routing.split(), "--faults", "pause follower @1s for 3500ms"], tmp_path)
    assert done.stdout, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["routing"], row["stalled_users"], row["state"]) == ("round-robin", 10, "failed")
    assert row["client_stall_s"] >= 2
    assert [(one["state"], one["value"]) for one in row["thresholds"]] == [("broken", row["client_stall_s"])]
