"""The whole program against the troubles that a real Confman has, on a stand-in for it and on a plug-in's store."""

import asyncio
import json
import re
import time

import pytest

from tests.support.lying_servers import LyingCluster
from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run
from tests.support.terminal import TerminalProgram
from tests.support.troubled_confman import TroubledConfman
from tests.support.waiting import wait_for

pytestmark = pytest.mark.heavy

WRITE = ["--headless", "--scenario", "write-1u", "--duration", "1s"]


def run_on(trio, arguments, home):
    with LyingCluster(trio.rule, trio) as cluster:
        return run([*arguments, "--nodes", cluster.nodes], home)


def test_a_key_that_a_plugins_store_cannot_return_fails_the_run(tmp_path):
    with odd_store() as store:
        usual, bad = store.respond, []
        store.on_load_write = lambda key: (bad or bad.append(key), "store")[1]

        def respond(node, path, token, call):
            if call.get("get") in bad and bad[0] in store.data:
                return 500, {"message": "checksum mismatch"}
            return usual(node, path, token, call)

        store.respond = respond
        done = run([*WRITE, "--wait", "10s", *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert done.returncode == 5, done.stderr
    assert "1 acknowledged write unreadable" in done.stdout
    assert "checksum mismatch" in " ".join(done.stdout.split())


def test_a_cluster_that_serves_nothing_is_not_healthy_and_the_token_is_named(tmp_path):
    trio = TroubledConfman()
    trio.without_token = {0, 1, 2}
    with LyingCluster(trio.rule, trio) as cluster:
        status = run(["status", "--nodes", cluster.nodes], tmp_path)
        assert {method for method, _ in trio.requests} == {"GET"}
        bench = run([*WRITE, "--nodes", cluster.nodes], tmp_path)
    assert (status.returncode, bench.returncode) == (14, 3)
    assert status.stdout.startswith("unavailable: reads fail on")
    assert "BlobStore:ClusterToken" in status.stdout
    assert "BlobStore:ClusterToken" in bench.stderr


@pytest.mark.parametrize(
    ("stuck", "token", "headline"),
    [({2}, "t0ken", "degraded (member stalled: "), (set(), "", "{} (serving not checked): ")],
)
@pytest.mark.parametrize("reads_need_leader", [True, False])
def test_each_node_of_a_plugin_must_answer_a_read_if_we_may_read(tmp_path, reads_need_leader, stuck, token, headline):
    with odd_store() as store:
        store.stuck, store.token = stuck, "t0ken"
        flags = plugin_flags(tmp_path, f"{MINIMAL}    reads_need_leader = {reads_need_leader}\n", store.urls)
        done = run(["status", *flags], tmp_path, **({"CONFMAN_BENCH_API_KEY": token} if token else {}))
    assert done.stdout.startswith(headline.format("degraded" if reads_need_leader else "healthy")), done.stderr


def slow_writes_of(done):
    (row,) = json.loads(done.stdout)["scenarios"]
    (finding,) = [one for one in row["findings"] if one["check"] == "write downtime"]
    assert max(row["outages"], key=lambda one: one["seconds"])["reason"]["kind"] == "slow", row["outages"]
    return finding["summary"]


SLOW = ["--headless", "--json", "--scenario", "write-1u", "--duration", "4s", "--request-timeout", "0.5s"]
SLOW += ["--probe", "0", "--poll-timeout", "5s"]


def test_slow_writes_on_a_plugins_store_are_called_slow(tmp_path):
    with odd_store() as store:
        store.on_load_write = lambda key: (time.sleep(1.0 if key[-7:] in ("0000003", "0000004") else 0), "store")[1]
        done = run([*SLOW, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert "slower than the timeout of 0.5 s" in slow_writes_of(done)


def test_disk_space_that_stays_is_announced_confirmed_and_reported(tmp_path):
    trio, large = TroubledConfman(), [*WRITE, "--payload", "100KB"]
    trio.store("huge", "k", "v")
    with LyingCluster(trio.rule, trio) as cluster:
        refused = run([*large, "--duration", "1h", "--nodes", cluster.nodes], tmp_path)
        assert not trio.accepted
        done = run([*large, "--json", "--nodes", cluster.nodes], tmp_path)
        cleaned = run(["clean", "--nodes", cluster.nodes], tmp_path)
    assert refused.returncode == 2
    assert re.search(r"GB that can never be deleted.*needs --yes.*--payload-kind same", refused.stderr)
    before, _, after = done.stderr.partition("seeding:")
    assert re.search(r"up to \S+ MB on each node's disk may stay used permanently.*--payload-kind same", before)
    (row,) = json.loads(done.stdout)["scenarios"]
    stayed_mb = float(re.search(r"about (\S+) MB stay on each node's disk", after)[1])
    assert stayed_mb == pytest.approx((100 + row["requests"]) / 10.24, abs=0.3)
    assert "nothing to remove" in cleaned.stdout
    assert "Confman never deletes a blob" in cleaned.stderr
    assert row["entries_before"] == 100
    assert not [path for _, path in trio.requests if "configs" in path or "huge" in path]


def test_after_the_dashboard_has_closed_it_says_what_stayed(tmp_path):
    trio = TroubledConfman()
    with LyingCluster(trio.rule, trio) as cluster:
        screen = TerminalProgram(["--nodes", cluster.nodes, "--payload", "64KB"], tmp_path)
        try:
            wait_for(lambda: list(tmp_path.glob("results/*-key-registry.json")), "the end of seeding")
            assert screen.leave() == 0
            screen.wait_shows("confman-tui: about 6.2 MB stay on each node's disk")
        finally:
            screen.end()


class SlowWhilePaused(TroubledConfman):
    """While a file exists, the first node hangs, and the second leads and acknowledges each write after 3 s."""

    def __init__(self, flag):
        super().__init__()
        self.flag = flag

    async def _answer(self, node, method, path, body):
        paused = self.flag.exists()
        self.leader, self.acknowledge_after_s = int(paused or self.leader), 3.0 if paused else 0.0
        while node is self.nodes[0] and self.flag.exists():  # noqa: ASYNC110 (another process removes the file)
            await asyncio.sleep(0.05)
        answer = await super()._answer(node, method, path, body)
        if path == "/health/ready":
            answer[1]["cluster"]["term"] = 1 + self.leader
        return answer


@pytest.mark.slow
def test_a_drill_that_is_cut_short_by_slow_writes_says_so(tmp_path):
    commands = ["--pause-cmd", "touch paused {port}", "--resume-cmd", "rm paused {port}", "--yes"]
    done = run_on(SlowWhilePaused(tmp_path / "paused"), ["drill", "--fault", "pause", *commands], tmp_path)
    said = " ".join(done.stdout.split())
    assert done.returncode == 4, done.stderr
    assert "slower than the timeout of 2 s; try --request-timeout 10s" in said
    assert "indeterminate writes were applied" in said
    assert "no working leader" not in said + done.stderr
