"""`status` and `watch` on real etcd."""

import json
import signal
from base64 import b64encode
from contextlib import contextmanager

import httpx
import pytest

from confman_tui.launch.etcd import EtcdCluster
from tests.support.health import events_of, status_of
from tests.support.program import StartedProgram, run
from tests.support.streams import findings, running
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd
QUOTA = 1_500_000


class SmallCluster(EtcdCluster):
    def _etcd_flags(self, node):
        return {**super()._etcd_flags(node), "quota-backend-bytes": QUOTA}


@pytest.fixture
def cluster():
    with SmallCluster() as started:
        assert started.wait_ready(DEADLINE_S)
        yield started


def post(url, path, **body):
    return httpx.post(f"{url}/v3/{path}", json=body, timeout=30, trust_env=False).json()


def followers(cluster):
    statuses = {url: post(url, "maintenance/status") for url in cluster.urls}
    return [url for url, status in statuses.items() if status["leader"] != status["header"]["member_id"]]


@contextmanager
def watching(cluster, home, *flags):
    watch = StartedProgram(["watch", "--json", "--nodes", ",".join(cluster.urls), *flags], home)
    try:
        wait_for(lambda: events_of(watch, "health"), watch.said)
        yield watch
    finally:
        watch.process.kill()


def test_status_discovers_the_members_and_appends_nothing_to_the_log(cluster, tmp_path):
    first = cluster.urls[0]
    post(first, "kv/put", key="YQ==")
    wait_for(lambda: "not_decided" not in httpx.get(f"{first}/version", trust_env=False).text)
    index = post(first, "maintenance/status")["raftIndex"]
    code, status = status_of([first], tmp_path, "--discover")
    assert (code, status["health"], status["alarms"], status["failure_tolerance"]) == (0, "healthy", [], 1)
    assert {member["endpoint"] for member in status["members"]} == set(cluster.urls)
    assert sorted(member["role"] for member in status["members"]) == ["follower", "follower", "leader"]
    for member in status["members"]:
        assert (member["name"][:5], member["voter"], member["lag_entries"]) == ("node-", True, 0)
        assert 0 < member["db_size_bytes"] < member["quota_bytes"] == QUOTA
        assert member["fsync_p99_ms"] > 0
    assert post(first, "maintenance/status")["raftIndex"] == index


def test_a_member_that_is_down_is_a_warning_of_a_watch_and_fails_status(cluster, tmp_path):
    dead, alive = followers(cluster)
    with watching(cluster, tmp_path, "--for", "6s") as watch:
        cluster.kill(dead)
        assert watch.wait_end() == 0
    assert [(end["verdict"], end["health"]) for end in events_of(watch, "ended")] == [("marked", "degraded")]
    assert run(["report", "latest", "--format", "junit", "-o", "watch.xml"], tmp_path).returncode == 0
    assert "<failure" not in (tmp_path / "watch.xml").read_text()
    code, status = status_of([alive], tmp_path)
    assert (code, status["health"]) == (14, "degraded")
    cluster.pause(alive)
    code, status = status_of(cluster.urls, tmp_path)
    assert (code, status["health"], status["findings"][0]["kind"]) == (14, "unavailable", "no_quorum")


@pytest.mark.slow
def test_nospace_fails_a_watch_even_after_it_was_disarmed(cluster, tmp_path):
    first = cluster.urls[0]
    with watching(cluster, tmp_path, "--listen", "127.0.0.1:0") as watch:
        wait_for(lambda: "code" in post(first, "kv/put", key="YQ==", value=b64encode(bytes(600_000)).decode()))
        assert wait_for(lambda: events_of(watch, "alarm"))[0]["alarm"] == "NOSPACE"
        metrics = httpx.get(events_of(watch, "notice")[0]["text"].split()[-1], trust_env=False).text
        assert 'confman_tui_alarm{alarm="NOSPACE"} 1.0' in metrics
        assert 'confman_tui_health{state="unavailable"} 1.0' in metrics
        code, status = status_of(cluster.urls, tmp_path)
        assert (code, status["health"], status["alarms"]) == (14, "unavailable", ["NOSPACE"])
        assert (
            run(["watch", "--headless", "--for", "1s", "--nodes", first, "--output-dir", "other"], tmp_path).returncode
            == 14
        )
        for alarm in post(first, "maintenance/alarm")["alarms"]:
            post(first, "maintenance/alarm", action="DEACTIVATE", **alarm)
        wait_for(lambda: events_of(watch, "alarm_cleared"))
        watch.process.send_signal(signal.SIGINT)
        watch.wait_end()
    assert events_of(watch, "ended")[0]["verdict"] == "failed"
    for name, expected in (("junit", '<failure message="NOSPACE'), ("html", "blocked all writes")):
        run(["report", "latest", "--format", name, "-o", name], tmp_path)
        assert expected in (tmp_path / name).read_text()


def test_a_run_that_saw_nospace_does_not_simply_pass(cluster, tmp_path):
    first = cluster.urls[0]
    member = post(first, "maintenance/status")["header"]["member_id"]
    flags = ["--scenario", "write-1u", "--payload", "16", "--duration", "8", "--nodes", ",".join(cluster.urls)]
    with running(["--headless", *flags], tmp_path) as program:
        program.wait_said(" req/s")
        post(first, "maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=member)
        assert findings(program, 4)["alarms"]["status"] == "warning"
    (row,) = json.loads(program.output.read_text())["scenarios"]
    assert (row["state"], row["reasons"][0]["word"]) == ("failed", "writes did not resume")
    assert "NOSPACE alarm" in [reason["word"] for reason in row["reasons"]]
