"""A proxy that throttles, denies or drops: no election, no downtime of the cluster, no key left unmentioned."""

import asyncio

import pytest

from confman_tui.session.events import ScenarioStarted
from tests.support.lying_servers import Whole
from tests.support.refusing_proxy import Proxies
from tests.support.session_events import RecordedEvents
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.odd_store import SimulatedStore, plugin_flag, run_with_plugin
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]

RUN = "--json --scenario write-1u --duration 2s"
REFUSAL = "refused by the proxy"


class ConfmanBehindProxies(Whole):
    flags = "--system confman"

    def __init__(self):
        super().__init__()
        self.proxies = Proxies(simulated_now)

    def has_our_keys(self):
        return bool(self.nodes[0].entries)

    async def _answer(self, node, method, path, body):
        if status := self.proxies.refusal(node.url):
            return status, REFUSAL, None
        return await super()._answer(node, method, path, body)


class StoreBehindProxies(SimulatedStore):
    def __init__(self):
        super().__init__()
        self.proxies = Proxies(simulated_now)
        self.flags = plugin_flag()

    def has_our_keys(self):
        return len(self.data) > 1

    def respond(self, node, path, token, call):
        if status := self.proxies.refusal(self.urls[node]):
            return status, REFUSAL
        return super().respond(node, path, token, call)


@pytest.fixture(params=[ConfmanBehindProxies, StoreBehindProxies], ids=["confman", "plug-in"])
async def store(request, simulation):
    async with request.param() as store:
        yield store


def at_the_start(action):
    recorded = RecordedEvents()
    recorded.when(lambda event: isinstance(event, ScenarioStarted), action)
    return recorded


def findings_without_blame(ended):
    """Return the run's findings by check, after checking that nothing is blamed."""
    (row,) = ended.document["scenarios"]
    assert (row["elections"], row["outages"], row["verification"]["lost"]) == ([], [], 0), ended.stderr
    assert not [word for word in ("is no longer the leader", "is down", "unavailable") if word in ended.stderr]
    return {finding["check"]: finding for finding in row["findings"]}


async def test_a_rate_limit_is_not_blamed_on_the_cluster(store):
    recorded = at_the_start(lambda: setattr(store.proxies, "limit_per_s", 25))
    ended = await run_command(f"{RUN} --rate 100 --users 4 {store.flags}", store, recorded)
    findings = findings_without_blame(ended)
    assert (ended.exit_code, store.has_our_keys()) == (0, False), ended.stderr
    assert findings["durability"]["status"] == "passed"
    assert "measured the rate limit" in findings["rate limit"]["summary"]


async def test_a_whole_session_fits_under_25_requests_a_second(store):
    store.proxies.limit_per_s = 25
    ended = await run_command(f"{RUN} {store.flags}", store)
    findings = findings_without_blame(ended)
    assert (ended.exit_code, store.has_our_keys(), findings["durability"]["status"]) == (0, False, "passed")


async def test_a_denial_is_not_blamed_on_the_cluster_and_the_keys_that_stay_are_mentioned(store):
    def deny_soon():
        asyncio.get_running_loop().call_later(0.2, setattr, store.proxies, "denies", True)

    ended = await run_command(f"{RUN} {store.flags}", store, at_the_start(deny_soon))
    findings = findings_without_blame(ended)
    assert (ended.exit_code, findings["durability"]["status"]) == (11, "inconclusive"), ended.stderr
    assert findings["access"]["metrics"]["denied"] > 0
    assert store.has_our_keys()
    assert "stay on the cluster" in ended.stderr


async def test_a_denied_status_quotes_the_refusal_and_calls_no_node_down(store):
    store.proxies.denies = True
    ended = await run_command(f"status {store.flags}", store)
    assert (ended.exit_code, REFUSAL in ended.stderr, "down" in ended.stdout) == (3, True, False), ended.stderr


async def test_a_watch_that_ends_blind_passes_no_threshold():
    async with ConfmanBehindProxies() as cluster:
        asyncio.get_running_loop().call_later(2, setattr, cluster.proxies, "denies", True)
        ended = await run_command("watch --headless --for 8s --threshold elections.count<1", cluster)
    assert ended.exit_code == 3, ended.stderr
    assert "the nodes refuse the polls" in ended.stderr


async def test_a_run_whose_tunnels_drop_has_downtime_but_no_loss_of_the_leader():
    async with SimulatedStore() as store:

        def drop_for_a_while():
            asyncio.get_running_loop().call_later(1, setattr, store, "is_reachable", False)
            asyncio.get_running_loop().call_later(4, setattr, store, "is_reachable", True)

        line = "--json --scenario write-1u --duration 5 --verify off --threshold failures.rate<90%"
        ended = await run_with_plugin(line, store, recorded=at_the_start(drop_for_a_while))
    assert ended.exit_code == 0, ended.stderr
    assert "not observed from now on" in ended.stderr
    (result,) = ended.document["scenarios"]
    assert (result["elections"], result["state"]) == ([], "marked")
    assert "unreachable" in [gap["cause"] for gap in result["unobserved"]]
    assert max(result["outages"], key=lambda outage: outage["seconds"])["reason"]["kind"] == "unreachable"
    assert "observation" in [finding["check"] for finding in result["findings"]]
