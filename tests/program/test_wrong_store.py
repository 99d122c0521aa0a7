"""A correct plug-in on a store that refuses writes on followers, or acknowledges them before it applies them."""

import json
import threading

import pytest

from tests.support.launches import statuses_of
from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run

pytestmark = pytest.mark.heavy
WRITE = ["--headless", "--json", "--scenario", "write-1u", "--duration", "3s", "--late", "0"]


@pytest.mark.parametrize(("promises", "code", "status"), [(False, 0, "warning"), (True, 10, "failed")])
def test_a_store_that_applies_late_passes_the_round_trip_and_its_reads_are_stale(tmp_path, promises, code, status):
    with odd_store() as store:
        respond = store.respond

        def respond_early(node, path, token, call):
            if node or "put" not in call:
                return respond(node, path, token, call)
            threading.Timer(0.15, respond, (node, path, token, call)).start()
            return 201, {}

        store.respond = respond_early
        flags = plugin_flags(tmp_path, f"{MINIMAL}    linearizable_reads = {promises}\n", store.urls)
        done = run([*WRITE, "--check-reads", "on", *flags], tmp_path)
    assert done.returncode == code, done.stderr
    assert statuses_of(json.loads(done.stdout)["scenarios"][0])["reads"] == status


def test_followers_that_forward_nothing_get_no_writes(tmp_path):
    with odd_store() as store:
        respond, refused = store.respond, []

        def serve_only_reads(node, path, token, call):
            if node and "put" in call:
                refused.append(call)
                return 503, {}
            return respond(0 if "get" in call else node, path, token, call)

        store.respond = serve_only_reads
        done = run([*WRITE, "--rate", "2", "--probe", "50ms", *plugin_flags(tmp_path, MINIMAL, store.urls)], tmp_path)
    assert done.returncode == 0, done.stderr
    (result,) = json.loads(done.stdout)["scenarios"]
    assert result["verification"]["acknowledged"] > result["writes_ok"], "the probe has written too"
    assert refused == []
