"""Power cuts with ``--lose-unsynced``, on the whole program."""

import json
from pathlib import Path

import pytest

from confman_tui.core import errors
from tests.support.program import run
from tests.support.unsynced import ATTEMPTS, skip_unless_unsynced_data_is_known

pytestmark = pytest.mark.heavy

POWER_CUTS = ["drill", "--demo", "--demo-ports", "auto", "--json", "--fault", "power-cut", "--lose-unsynced"]
ONE_ROUND = ["--rounds", "1", "--rate", "20"]


@pytest.mark.parametrize(
    "cluster", [["--demo-fsync"], pytest.param(["--system", "etcd"], marks=pytest.mark.etcd)], ids=["demo", "etcd"]
)
def test_a_store_that_syncs_loses_no_write(cluster, tmp_path):
    skip_unless_unsynced_data_is_known(tmp_path)
    drill = json.loads(run([*POWER_CUTS, *ONE_ROUND, *cluster], tmp_path, timeout_s=240).stdout)
    findings = {finding["check"]: finding for finding in drill["findings"]}
    assert findings["unsynced data"]["metrics"]["kills"] == 3
    assert (findings["durability"]["status"], findings["faults"]["metrics"]["recovered"]) == ("passed", 3)


def test_the_demo_without_fsync_fails_says_why_and_keeps_its_data(tmp_path):
    skip_unless_unsynced_data_is_known(tmp_path)
    for _ in range(ATTEMPTS):
        if (ended := run([*POWER_CUTS, *ONE_ROUND, "--wait", "10"], tmp_path, timeout_s=240)).returncode:
            break
    assert ended.returncode in errors.FAILURES_OF_NODES
    drill = json.loads(ended.stdout)
    (finding,) = (finding for finding in drill["findings"] if finding["check"] == "unsynced data")
    assert "does not fsync without --demo-fsync" in finding["summary"]
    assert "bytes of journal" in finding["summary"]
    assert "--lose-unsynced" in drill["reproduce"]
    kept = {file.name for file in Path(tmp_path, drill["node_data"], "node-1").iterdir()}
    assert "journal" in kept
    assert "node.log" not in kept
