"""Round-trip time and link faults on the demo's etcd, checked by clients that share no code with the program."""

import base64
import contextlib
import http.client
import json
import time
from urllib.parse import urlsplit

import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd
PUT = json.dumps({"key": base64.b64encode(b"independent").decode(), "value": "eA=="})


def post(url, path, body="{}", timeout_s=1.0):
    """The response's JSON; None if there was no successful one."""
    with contextlib.closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=timeout_s)) as connection:
        try:
            connection.request("POST", path, body)
            response = connection.getresponse()
        except OSError:
            return None
        return json.loads(response.read()) if response.status == 200 else None


def writes(url):
    return post(url, "/v3/kv/put", PUT) is not None


def leader_first(cluster):
    def follows(url):
        status = post(url, "/v3/maintenance/status", timeout_s=DEADLINE_S)
        return status.get("leader") != status["header"]["member_id"]

    assert cluster.wait_ready(DEADLINE_S)
    return sorted(cluster.urls, key=follows)


def test_a_write_on_the_leader_takes_one_round_trip_and_data_opens_with_and_without_the_relay(tmp_path):
    with EtcdCluster(data_dir=tmp_path) as direct:
        assert writes(leader_first(direct)[0])
    with EtcdCluster(data_dir=tmp_path, rtt_ms=50) as cluster:
        leader, seconds = leader_first(cluster)[0], []
        assert post(leader, "/v3/kv/range", json.dumps({"key": json.loads(PUT)["key"]}), DEADLINE_S)["count"] == "1"
        for _ in range(20):
            began = time.monotonic()
            assert writes(leader)
            seconds.append(time.monotonic() - began)
    assert 0.05 <= min(seconds) < 0.07
    assert not [path for path in tmp_path.rglob("*") if path.is_socket() or path.is_symlink()]


def test_a_partition_cuts_one_link_and_an_isolation_all():
    with EtcdCluster(relay=True) as cluster:
        leader, one, other = leader_first(cluster)
        cluster.partition(one, other)
        assert all(map(writes, cluster.urls))
        cluster.kill(leader)
        until = time.monotonic() + 3  # more than the longest election timeout
        while time.monotonic() < until:
            assert not writes(one)
        cluster.heal(one)
        wait_for(lambda: writes(one), "writes after the heal")
        cluster.restart(leader)
        leader, one, _ = leader_first(cluster)
        cluster.isolate(leader)
        wait_for(lambda: writes(one), "a new leader")
        assert not writes(leader)
        cluster.heal(leader)
        wait_for(lambda: writes(leader), "the old leader back")
