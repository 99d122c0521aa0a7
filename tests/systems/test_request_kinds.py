"""Each system knows which of a locustfile's POST and PUT requests only read."""

import pytest

from confman_tui import plugin
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Entry, HttpRequest
from confman_tui.systems.registry import from_plugin
from confman_tui.systems.request_kinds import READ_TYPES, read_test_of


@pytest.mark.parametrize("name", SYSTEMS)
def test_the_requests_of_a_system_itself_are_classified(name):
    system = SYSTEMS[name]
    is_read, read, writer = read_test_of(system), system.read("a", "b").request, system.writer("a", "b")
    assert read.method in READ_TYPES or is_read(read)
    path, body, _ = writer("c", b"dg==")
    writes = HttpRequest(writer.method, path, body), system.delete("a", "b"), system.batch([Entry("a", "b", "c")])
    assert not any(map(is_read, filter(None, writes)))


@pytest.mark.parametrize(
    ("name", "path", "body", "reads"),
    [
        ("etcd", "/v3beta/kv/range", None, True),
        ("etcd", "/v3/maintenance/status", None, True),
        ("etcd", "/etcdserverpb.KV/Range", None, True),
        ("etcd", "/etcdserverpb.KV/DeleteRange", None, False),
        ("etcd", "/v3/lease/grant", None, False),
        ("etcd", "/v3/kv/txn", b'{"success": [{"requestRange": {}}]}', True),
        ("etcd", "/v3/kv/txn", b'{"success": [{"requestRange": {}}], "failure": [{"requestDeleteRange": {}}]}', False),
        ("etcd", "/v3/kv/txn", None, False),
        ("consul", "/v1/txn?stale", b'[{"KV": {"Verb": "get-tree"}}, {"KV": {"verb": "check-index"}}]', True),
        ("consul", "/v1/txn", b'[{"KV": {"Verb": "get"}}, {"KV": {"Verb": "cas"}}]', False),
        ("consul", "/v1/kv/a", b'{"Verb": "get"}', False),
        ("vault", "/v1/auth/token/lookup-accessor", None, True),
        ("vault", "/v1/secret/data/lookup", None, False),
        ("confman", "/v3/kv/range", None, False),
    ],
)
def test_other_requests(name, path, body, reads):
    assert read_test_of(SYSTEMS[name])(HttpRequest("POST", path, body)) is reads


@pytest.mark.parametrize(("read_path", "write_path"), [("/query", "/execute"), ("/rpc", "/rpc")])
def test_a_plugin_that_reads_with_post(read_path, write_path):
    class Store(plugin.Plugin):
        def status(self):
            yield plugin.Request("GET", "/status")

        def get(self, key):
            yield plugin.Request("POST", read_path, json={"op": "get", "key": key})

        def put(self, key, value):
            return plugin.Request("POST", write_path, json={"op": "put", "key": key, "value": value})

        def delete(self, key):
            return plugin.Request("POST", write_path, json={"op": "delete", "key": key})

    is_read = read_test_of(from_plugin("store", Store, {}))
    assert is_read(HttpRequest("POST", read_path, b'{"op":"get","key":"mine"}'))
    assert not is_read(HttpRequest("POST", write_path, b'{"op":"put","key":"mine","value":""}'))
