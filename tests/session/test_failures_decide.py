"""A run that saw a failure fails without any flag, and a sound one passes."""

import asyncio
import re
from functools import partial
from types import SimpleNamespace

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.errors import Reason
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.presentation.building.command_pages import command_pages
from confman_tui.session.events import Phase, PhaseChanged, ScenarioStarted
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.lying_servers import Whole
from tests.support.session_events import RecordedEvents
from tests.support.simulation import engine
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.misbehaving import Case, MisbehavingCluster
from tests.support.simulation.model import NODES
from tests.support.simulation.session import open_session, request_scenarios, run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

WRITES = "--scenario write-10u --rate 20 --duration 5 --late 0"


class Failing(Whole):
    """Of every ten writes of the load, ``tenths`` get this status, or with None hang."""

    def __init__(self, tenths, status=500):
        super().__init__()
        self._tenths = tenths
        self._status = status
        self._seeds = set()
        self._writes = 0
        self.rule = self._hang if status is None else None
        self._hangs = False

    def _hang(self, *_):
        return "hang" if self._hangs else None

    def _is_of_load(self, method, path):
        if method != "PUT" or not re.search(r"/bench-small-00\d/config/", path) or path in self._seeds:
            return False
        if len(self._seeds) < FEW_KEYS:
            self._seeds.add(path)
            return False
        return True

    async def _answer(self, node, method, path, body):
        self._hangs = False
        if node is self.nodes[self.leader] and self._is_of_load(method, path):
            self._writes += 1
            if self._writes * self._tenths % 10 < self._tenths:
                if self._status is not None:
                    return self._status, {"title": "No", "status": self._status}, None
                self._hangs = True
        return await super()._answer(node, method, path, body)

    def lose_a_seeded_key(self):
        *_, namespace, _, key = min(self._seeds).split("/")
        self.lose(namespace, key, 0, 1, 2)


def reasons_of(ended):
    return {reason.word for reason in ended.session.result.verdict.reasons}


@pytest.mark.parametrize(
    ("flags", "exit_code"),
    [
        pytest.param("--threshold failures.rate<50%", 0, id="a threshold allows it"),
        pytest.param("--threshold write.p(99)<1s", 1, id="a threshold on something else"),
    ],
)
async def test_only_a_threshold_on_failures_replaces_their_limit(flags, exit_code):
    async with Failing(2) as cluster:
        ended = await run_command(f"{WRITES} {flags}", cluster)
    assert ended.exit_code == exit_code, ended.stdout
    assert (Reason.TOO_MANY_FAILURES in reasons_of(ended)) == bool(exit_code)


@pytest.mark.parametrize(("limit", "exit_code"), [("p(95)<1s", 9), ("p(95)<5s", 11), ("med<1s", 0)])
async def test_timeouts_count_in_a_limit_on_latency(limit, exit_code):
    flags = f"--request-timeout 2s --threshold write.{limit} --threshold failures.rate<50%"
    async with Failing(2, status=None) as cluster:
        ended = await run_command(f"{WRITES} {flags}", cluster)
    assert ended.exit_code == exit_code, ended.stdout
    assert ended.result.outcome.p95_us < 1_000_000
    assert ("timed out or got no response" in " ".join(ended.stdout.split())) == bool(exit_code)


@pytest.mark.parametrize(("tenths", "exit_code", "capacity", "lengths"), [(1, 9, None, "2 to 100"), (0, 0, 6, "2")])
async def test_a_search_does_not_go_down_until_a_trial_passes_by_luck(tenths, exit_code, capacity, lengths):
    line = "capacity --scenario write-10u --rate 6 --max-rate 6 --step 2 --threshold p99<1s --request-timeout 2s --json"
    async with Failing(tenths, status=None) as cluster:
        ended = await run_command(line, cluster)
    assert (ended.exit_code, ended.document["capacity_rps"]) == (exit_code, capacity)
    (page,) = command_pages(ended.session.result)
    assert f"each step lasted {lengths} s" in page.caveats


async def test_a_search_ends_at_once_if_its_load_is_denied():
    async with MisbehavingCluster(Case("denial")) as cluster:
        line = "capacity --scenario write-10u --rate 6 --step 2"
        ended = await run_command(line, cluster, cluster.events)
    assert (ended.exit_code, len(ended.recorded.of(ScenarioStarted)), reasons_of(ended)) == (1, 1, {"denied"})


async def test_a_seeded_key_that_is_lost_without_a_fault_fails_the_run():
    async with Failing(0) as cluster:
        asyncio.get_running_loop().call_later(3, cluster.lose_a_seeded_key)
        ended = await run_command(WRITES, cluster)
    assert (ended.exit_code, ended.result.verification.lost) == (5, 1)


@pytest.mark.parametrize(
    ("dead", "watch_s", "exit_code"),
    [
        pytest.param(NODES, 16, 3, id="all are dead"),
        pytest.param(NODES[:2], 16, 3, id="the quorum is gone"),
        pytest.param(NODES[:2], 6, 0, id="not for longer than an election takes"),
        pytest.param(NODES[:1], 16, 0, id="another node leads"),
    ],
)
async def test_a_watch_fails_if_it_ends_long_after_the_last_leader(dead, watch_s, exit_code):
    async with SimulatedCluster() as cluster:
        for node in dead:
            cluster.later(2, partial(cluster.apply, FaultKind.KILL, node))
        ended = await run_command(f"watch --for {watch_s}s", SimpleNamespace(urls=NODES))
    assert ended.exit_code == exit_code, ended.stdout


async def test_a_lost_seeded_key_is_counted_once_in_a_suite():
    async with Failing(0) as cluster:
        asyncio.get_running_loop().call_later(2, cluster.lose_a_seeded_key)
        ended = await run_command("--scenario write-1u,write-10u,read-1u --rate 10 --duration 3 --late 0", cluster)
    assert [result.verification.lost for result in ended.session.result.scenarios] == [1, 0, 0]


@pytest.mark.parametrize(("removed_keys", "lost"), [(1, 1), (FEW_KEYS // 2, 0), (FEW_KEYS, 0)])
async def test_only_whole_namespaces_that_go_between_runs_are_another_tools_doing(removed_keys, lost):
    line = "--duration 1 --rate 10 --late 0"
    async with Whole() as cluster, open_session(line, cluster, interactive=True) as (session, recorded):
        await request_scenarios(session, recorded, ("read-1u",))
        for namespace, key in sorted(session.cluster.dataset.keys)[:removed_keys]:
            cluster.lose(namespace, key, 0, 1, 2)
        (result,) = await request_scenarios(session, recorded, ("read-1u",))
    assert result.verification.lost == lost
    assert lost or result.outcome.failures == 0


@pytest.mark.parametrize(("cause", "reads_back"), [(Cause.THIS_MACHINE, False), (Cause.RESET, True)])
async def test_a_reading_run_without_free_ports_leaves_the_seeded_keys_to_the_next(monkeypatch, cause, reads_back):
    async def fail(user, node, prepared):
        await asyncio.sleep(0.01)
        return RequestFailure(cause)

    monkeypatch.setattr(engine._User, "send", fail)
    async with Whole() as cluster:
        ended = await run_command("--scenario read-1u --rate 10 --duration 2", cluster)
    assert (ended.result.verification is not None) is reads_back


class FailingInOneRun(Failing):
    """Fails half of the writes while the run of this number, from 1, has its load."""

    def __init__(self, recorded, number):
        super().__init__(5)
        self._recorded = recorded
        self._number = number
        self.failed = False

    def _is_of_load(self, method, path):
        is_running = [event.phase for event in self._recorded.of(PhaseChanged)[-1:]] == [Phase.RUNNING]
        fails = is_running and len(self._recorded.of(ScenarioStarted)) == self._number
        fails = super()._is_of_load(method, path) and fails
        self.failed |= fails
        return fails


@pytest.mark.parametrize(
    ("flags", "failing_run", "exit_code"),
    [
        pytest.param("--scenario write-10u --rate 10,20 --step 3", 1, 1, id="the first step"),
        pytest.param("--scenario write-10u --rate 10,20 --step 3", 2, 0, id="a later step finds the limit"),
        pytest.param("--scenario write-10u --rate 10 --duration 3 --repeat 2", 1, 1, id="the first repeat"),
        pytest.param("--scenario write-10u,read-1u --rate 10 --duration 3", 1, 1, id="the first scenario"),
        pytest.param("--scenario write-10u --rate 10 --count 30 --warmup 1", 1, 1, id="a count and a warm-up"),
    ],
)
async def test_which_of_several_runs_can_fail_by_its_requests(flags, failing_run, exit_code):
    recorded = RecordedEvents()
    async with FailingInOneRun(recorded, failing_run) as cluster:
        ended = await run_command(f"{flags} --late 0", cluster, recorded)
    assert cluster.failed
    assert ended.exit_code == exit_code, ended.stdout
    assert ended.stdout.startswith("failed") == bool(exit_code)
