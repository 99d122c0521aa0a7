"""Launching real etcd: as a program, and by the manual's launch file for a plug-in's store."""

import re
import shutil

import httpx
import pytest

from confman_tui.cli import make_local_cluster
from confman_tui.settings import resolve
from tests.support.hosted_program import hosted_document
from tests.support.launches import check_manual_file_survives_a_kill, run_manual_file, statuses_of
from tests.support.needed_programs import missing
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd


def test_the_manuals_file_starts_a_plugins_store_that_comes_back(tmp_path):
    check_manual_file_survives_a_kill(tmp_path, "store.toml", "etcd")


@pytest.mark.alone
def test_etcd_behind_the_relay_passes_isolations_and_a_power_cut(tmp_path):
    if shutil.which("etcd") is None:
        missing("no etcd on the PATH")
    faults = "isolate leader @500ms for 3s; isolate leader @4500ms for 3s; kill all @8500ms for 500ms"
    line = f"--headless --scenario write-1u --duration 12 --request-timeout 1s --faults '{faults}'"
    line += " --launch-env ETCD_ELECTION_TIMEOUT=600"
    line += " --launch-env ETCD_PRE_VOTE=true"  # off in etcd 3.4, where a healed node then forces another election
    code, result = run_manual_file(tmp_path, "store.toml", line)
    (run,) = result["scenarios"]
    assert code == 0, run["findings"]
    assert [statuses_of(run)[check] for check in ("durability", "faults")] == ["passed"] * 2
    assert run["verification"]["nodes_read"] == 3
    assert sum(one["fault"] == "isolate" and one["new_leader"] != one["fault_node"] for one in run["elections"]) == 2


def test_a_variable_replaces_our_flag_and_a_snapshot_is_marked(monkeypatch):
    if (program := shutil.which("etcd")) is None:
        missing("no etcd on the PATH")
    monkeypatch.setenv("ETCD_NAME", "meant for another etcd")
    variables = ["ETCD_HEARTBEAT_INTERVAL=77", "ETCD_SNAPSHOT_COUNT=3"]
    settings = resolve("status", {"launch": program, "launch-env": variables, "demo-nodes": "1"}, {}).settings
    assert settings.demo_timing == ""
    with make_local_cluster(settings) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        ((url, folder),) = cluster.node_folders.items()
        for _ in range(5):
            httpx.post(f"{url}/v3/kv/put", json={"key": "YQ==", "value": "YQ=="}, trust_env=False).raise_for_status()
        log = folder / "node.log"
        assert re.search('"heartbeat-interval":"77ms"|heartbeat = 77ms', log.read_text())
        wait_for(lambda: "saved snapshot" in str(re.findall("|".join(cluster.marks), log.read_text())))


@pytest.mark.parametrize(("consistency", "is_strict"), [("linearizable", True), ("serializable", False)])
def test_a_trial_is_strict_about_the_reads_that_are_promised(tmp_path, consistency, is_strict):
    if shutil.which("etcd") is None:
        missing("no etcd on the PATH")
    line = f"--headless --as-trial --consistency {consistency} --scenario write-1u --duration 1 --late 0"
    (run,) = hosted_document([*line.split(), "--launch", "etcd"], tmp_path)["scenarios"]
    assert ("strict" in run["reproduce"], "reads" in statuses_of(run)) == (is_strict, True)
