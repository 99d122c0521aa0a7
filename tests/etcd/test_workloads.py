"""Workload files and compare-and-swap on real etcd."""

import json
from base64 import b64decode, b64encode
from urllib.request import urlopen

import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.hosted_program import hosted, run_hosted
from tests.support.program import run
from tests.support.waiting import DEADLINE_S, wait_for
from tests.support.workloads import ON_EVERY_SYSTEM, finding, run_without_failures, workload_flags

pytestmark = pytest.mark.etcd
OPERATIONS = (*ON_EVERY_SYSTEM, "cas")


class Cluster(EtcdCluster):
    @property
    def flags(self):
        return ["--nodes", ",".join(self.urls)]

    def call(self, method, **fields):
        body = json.dumps({name: b64encode(value).decode() for name, value in fields.items()})
        with urlopen(f"{self.urls[0]}/v3/kv/{method}", body.encode()) as response:
            return json.load(response)

    def under(self, prefix):
        return self.call("range", key=prefix, range_end=prefix + b"\xff")


@pytest.fixture(scope="module")
def etcd():
    with Cluster(1, election_timeout_ms=(300, 600)) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        yield cluster


@pytest.mark.parametrize("flags", [["--protocol", "http"], ["--workers", "2"]])
def test_every_operation_succeeds_and_no_key_is_left(etcd, tmp_path, flags):
    run_without_failures(tmp_path, OPERATIONS, *etcd.flags, "--duration", "1", *flags)
    assert "kvs" not in etcd.under(b"bench-")


def test_overwrites_beyond_the_quota_are_refused_before_any_write(etcd, tmp_path):
    revision = etcd.under(b"bench-")["header"]["revision"]
    flags = workload_flags(tmp_path, ["overwrite"], rate=100, duration="24h", value_size="10KB")
    done = run_hosted(["--headless", *flags, *etcd.flags], tmp_path)
    assert (done.returncode, "quota" in done.stderr) == (2, True), done.stderr
    assert etcd.under(b"bench-")["header"]["revision"] == revision


@pytest.mark.parametrize(("planted", "violation"), [(b"0000000001", "lost"), (b"0000900000", "doubled")])
def test_a_counter_that_is_changed_behind_the_users_backs_fails_the_run(etcd, tmp_path, planted, violation):
    def counted():
        return [one for one in etcd.under(b"bench-small-912/").get("kvs", ()) if int(one["version"]) > 3]

    flags = ["--headless", "--json", "--scenario", "cas-10u", "--rate", "60", "--duration", "3", *etcd.flags]
    with hosted(flags, tmp_path) as program:
        wait_for(counted, "a counter above 3")
        etcd.call("put", key=b64decode(counted()[0]["key"]), value=planted)
        row = program.scenario(exit_code=5)
    assert finding(row, "counters")["metrics"][violation] > 0
    again = run_hosted(["check", row["run_id"], "--json"], tmp_path)
    assert again.returncode == 5, again.stderr
    assert finding(json.loads(again.stdout), "counters")["metrics"] == finding(row, "counters")["metrics"]


@pytest.mark.slow
@pytest.mark.timeout(900)
def test_no_false_alarm_in_twenty_leader_kills(tmp_path):
    flags = workload_flags(tmp_path, OPERATIONS, keys=2000, distribution="zipfian", users=10, think_time="20ms")
    demo = ["--demo", "--system", "etcd", "--demo-election-timeout", "300-600", "--request-timeout", "1"]
    done = run(["drill", "--rounds", "20", "--json", *demo, *flags], tmp_path, timeout_s=800)
    document = json.loads(done.stdout)
    assert sum(bool(one["new_leader"]) for one in document["rounds"]) == 20, done.stderr
    assert [finding(document, check)["status"] for check in ("durability", "counters")] == ["passed"] * 2
    assert finding(document, "counters")["metrics"]["indeterminate"] > 0
    assert document["verification"]["unknown"] > 0
