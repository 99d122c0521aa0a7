"""Plug-ins on a store whose followers redirect reads, and whose values may be damaged."""

import json

import pytest

from tests.support.plugins import COMPLETE, odd_store, plugin_flags
from tests.support.program import run
from tests.support.waiting import DEADLINE_S
from tests.support.workloads import finding, workload_flags

pytestmark = pytest.mark.heavy

OWN_COPY = """
    def get_own_copy(self, key):
        return (yield Request("POST", "/own", json={"get": key})).json().get("value")
"""


def run_on(store, folder, source, *flags):
    done = run(
        ["--headless", "--json", *flags, *plugin_flags(folder, source, store.urls)], folder, timeout_s=2 * DEADLINE_S
    )
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)["scenarios"][0]


@pytest.mark.parametrize(("addition", "code"), [(OWN_COPY, 5), ("", 0)], ids=["with", "without"])
def test_only_a_read_of_a_nodes_own_copy_shows_divergence(tmp_path, addition, code):
    with odd_store() as store:
        respond = store.respond

        def with_an_empty_third_copy(node, path, token, call):
            if path == "/own":
                return 200, {"value": None if node == 2 else store.data.get(call["get"])}
            return respond(node, path, token, call)

        store.respond = with_an_empty_third_copy
        exit_code, row = run_on(store, tmp_path, COMPLETE + addition, "--scenario", "write-1u", "--duration", "1")
    verification = row["verification"]
    assert (exit_code, verification["own_copies"], verification["diverged"] > 0) == (code, bool(code), bool(code))
    assert ("replicas not compared" in verification["note"]) == (not code)


@pytest.mark.parametrize("operation", ["get", "cas"])
def test_a_workers_read_of_a_truncated_value_fails_the_run(tmp_path, operation):
    with odd_store() as store:
        respond = store.respond

        def truncating(node, path, token, call):
            status, result = respond(node, path, token, call)
            if "/item-" in call.get("get", "") and result.get("value"):
                result["value"] = result["value"][:-1]
            return status, result

        store.respond = truncating
        flags = workload_flags(tmp_path, [operation], keys=2)
        exit_code, row = run_on(store, tmp_path, COMPLETE, *flags, "--workers", "2")
    assert (exit_code, finding(row, "values")["status"]) == (5, "failed")
