"""The whole program against the troubles that a real Confman has, on a stand-in for it and on a plug-in's store."""

import json

import pytest

from tests.support.lying_servers import LyingCluster, WritesOfTheRun
from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run
from tests.support.troubled_confman import BLOB_MISSING, TroubledConfman

pytestmark = pytest.mark.heavy

WRITE = ["--headless", "--scenario", "write-1u", "--duration", "1s"]


def run_on(trio, arguments, home):
    with LyingCluster(trio.rule, trio) as cluster:
        return run([*arguments, "--nodes", cluster.nodes], home)


def test_a_lost_blob_fails_the_run(tmp_path):
    writes = WritesOfTheRun()

    def lose_one(trio, number, namespace, key, value):
        if writes.takes(namespace, key) and writes.count == 2:
            trio.bad_keys[namespace, key] = dict.fromkeys(range(3), BLOB_MISSING)

    done = run_on(TroubledConfman(lose_one), [*WRITE, "--json", "--payload", "100KB"], tmp_path)
    found = json.loads(done.stdout)["scenarios"][0]["verification"]
    assert (done.returncode, found["unreadable"], found["unread"], found["nodes_read"]) == (5, 1, 0, 3), done.stderr
    assert "Blob temporarily unavailable" in found["note"]
    assert run(["check", "latest"], tmp_path).returncode == 5


def test_a_key_that_a_plugins_store_cannot_return_fails_the_run(tmp_path):
    with odd_store() as store:
        usual, bad = store.respond, []
        store.on_load_write = lambda key: (bad or bad.append(key), "store")[1]

        def respond(node, path, token, call):
            if call.get("get") in bad and bad[0] in store.data:
                return 500, {"message": "checksum mismatch"}
            return usual(node, path, token, call)

        store.respond = respond
        done = run([*WRITE, *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert done.returncode == 5, done.stderr
    assert "1 acknowledged write unreadable" in done.stdout
    assert "checksum mismatch" in " ".join(done.stdout.split())
