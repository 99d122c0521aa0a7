"""A write counts as not applied only if none of its attempts can have had an effect."""

import json

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems.interface import Access
from tests.support.odd_servers import answering, free_port, http
from tests.support.plugins import MINIMAL, odd_store, plugin_flags
from tests.support.program import run

SYSTEMS = ["confman", "etcd", "consul", "vault?version=2"]
DENIALS = {"etcd": '{"code":7,"message":"etcdserver: permission denied"}', "consul": "Permission denied"}


async def outcome_at(nodes, system):
    async with ClusterClient("", nodes=nodes, access=Access(system)) as client:
        return (await client.attempt_put(nodes[0], "bench-probe", "key-1", "1")).outcome


@pytest.mark.parametrize("system", SYSTEMS)
@pytest.mark.parametrize("target_is_dead", [True, False], ids=["dead", "denies"])
async def test_only_confmans_redirect_proves_that_nothing_was_forwarded(system, target_is_dead):
    async with answering(http(403, DENIALS.get(system, ""))) as denying:
        target = f"http://127.0.0.1:{free_port()}" if target_is_dead else denying.url
        redirect = f"HTTP/1.1 307 Moved\r\nLocation: {target}/\r\nContent-Length: 0\r\n\r\n".encode()
        async with answering(redirect) as follower:
            redirected = await outcome_at((follower.url, target), system)
        assert await outcome_at((target,), system) is WriteOutcome.REFUSED
    assert redirected is (WriteOutcome.REFUSED if system == "confman" else WriteOutcome.UNKNOWN)


@pytest.mark.heavy
@pytest.mark.parametrize(("applied_on", "code"), [((1, 2), 0), ((0,), 5)], ids=["forwarded", "planted"])
def test_a_write_that_is_forwarded_and_then_redirected_is_no_phantom(tmp_path, applied_on, code):
    """Some of the load's writes are applied by the node that gets them first, and the leader then rejects them."""
    with odd_store() as store:
        respond, seen, doomed = store.respond, set(), set()

        def is_chosen(key):
            is_seeded = (tmp_path / "results/small-key-registry.json").exists()  # a random seeded key may look alike
            return is_seeded and key[-7:-3] == "0000" and key[-1] in "01"

        def respond_oddly(node, path, token, call):
            for key, value in call.get("put", {}).items():
                if key not in seen and is_chosen(key) and node in applied_on:
                    store.data[key] = value
                    doomed.add(key)
                seen.add(key)
                if key in doomed and node == 0:
                    return 400, {}
            return respond(node, path, token, call)

        store.respond = respond_oddly
        flags = plugin_flags(tmp_path, MINIMAL + "    forwards_requests = True\n", store.urls)
        flags += ["--threshold", "failures.rate<50%"]  # up to an eighth are rejected, which would fail the run
        done = run(["--headless", "--json", "--scenario", "write-10u", "--duration", "1s", *flags], tmp_path)
    assert done.returncode == code, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert bool(row["verification"]["phantom"]) == bool(code), done.stderr
    assert row["failures"] > 0
