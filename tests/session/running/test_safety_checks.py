"""Whole simulated runs with two leaders, lost seeded keys and unwritten values, and their sound counterparts."""

import asyncio
import json
import re
import shlex
from pathlib import Path

import pytest

from confman_tui.core.errors import Reason
from confman_tui.history.write_verdict import WriteKind
from confman_tui.results.findings import findings_of
from confman_tui.session.running import seeded_keys
from confman_tui.storage.runs.run_store import LATEST, RunStore
from confman_tui.storage.saved_checks import check_saved
from tests.support.lying_servers import Whole, WritesOfTheRun
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.light import FEW_KEYS
from tests.support.simulation.session import run_command
from tests.support.workloads import workload_flags

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

KILL = "--duration 3 --wait 5 --faults 'kill follower @1s for 500ms'"


def failed_checks(ended):
    """Return the run's failed findings by check, which checking the saved run must repeat."""
    store = RunStore(Path("results"))
    (again,) = check_saved(store, store.find(LATEST)).values()
    failed = {finding.check: finding for finding in findings_of(ended.result) if finding.exit_code == 5}
    repeated = {finding.check: finding for finding in again if finding.exit_code == 5}
    assert {check: (found.kind, found.metrics, found.evidence.notes) for check, found in repeated.items()} == {
        check: (found.kind, found.metrics, found.evidence.notes) for check, found in failed.items()
    }
    return failed


def workload(folder, *operations, **fields):
    return shlex.join(workload_flags(folder, operations, **fields))


class ForgetfulCluster(SimulatedCluster):
    """When a node returns from a fault, the ``nodes`` lose the oldest ``count`` keys of a namespace."""

    def __init__(self, namespace, count, nodes=(0, 1, 2)):
        super().__init__()
        self._loss = (namespace, count, nodes)

    def answer_again(self, node):
        super().answer_again(node)
        namespace, count, nodes = self._loss
        for place in [place for place in self.servers.nodes[0].entries if place[0] == namespace][:count]:
            self.servers.lose(*place, *nodes)


@pytest.mark.parametrize("scenario", ["write-1u", "read-1u"])
async def test_lost_keys_of_the_tier_are_lost_writes(scenario):
    async with ForgetfulCluster("bench-small-001", 7) as cluster:
        ended = await run_command(f"--scenario {scenario} {KILL}", cluster)
    verification = ended.result.verification
    assert (ended.exit_code, verification.seeded, verification.lost, verification.lost_seeded) == (5, FEW_KEYS, 7, 7)
    assert {broken.write for broken in verification.broken} == {WriteKind.SEED}
    assert failed_checks(ended)["durability"].evidence.notes[0].startswith("7 seeded keys lost")


async def test_a_seeded_key_that_one_node_lacks_has_diverged():
    async with ForgetfulCluster("bench-small-001", 1, nodes=[2]) as cluster:
        ended = await run_command(f"--scenario write-1u {KILL}", cluster)
    assert (ended.exit_code, ended.result.verification.lost, ended.result.verification.diverged) == (5, 0, 1)


async def test_lost_keys_of_a_workload_are_lost_writes(tmp_path):
    async with ForgetfulCluster("bench-small-910", 3) as cluster:
        ended = await run_command(f"{workload(tmp_path, 'get', 'put', keys=30)} {KILL}", cluster)
    assert (ended.exit_code, ended.result.verification.lost_seeded, list(failed_checks(ended))) == (
        5,
        3,
        ["durability"],
    )


@pytest.mark.parametrize("flags", ["", "--verify sample:20", "--check-values all --warmup 1"])
async def test_overwritten_and_deleted_keys_are_no_false_alarm(tmp_path, flags):
    mix = workload(tmp_path, "get", "overwrite", "delete", "list", keys=300, list_size=20)
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{mix} {flags} --duration 4 --faults 'kill leader @2s for 1s'", cluster)
    assert (ended.exit_code, ended.result.verification.passed, failed_checks(ended)) == (0, True, {})
    assert ended.result.verification.seeded > 0


@pytest.mark.parametrize(("flags", "seeded"), [("--duration 2", 10), (f"{KILL} --verify off", 0), (KILL, 10)])
async def test_a_sample_of_seeded_keys_is_read_with_or_without_a_fault(monkeypatch, flags, seeded):
    monkeypatch.setattr(seeded_keys, "MAX_KEYS", 10)
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"--scenario write-1u {flags}", cluster)
    assert (ended.exit_code, ended.result.verification.seeded) == (0, seeded)


async def test_a_summary_shows_the_time_around_a_late_violation():
    schedule = "; ".join(f"kill leader @{second}s for 1s" for second in (1, 6, 11, 16))
    writes = WritesOfTheRun()

    def lose_a_late_write(servers, number, namespace, key, value):
        if writes.takes(namespace, key) and len(cluster.faults) == 4 and not lost:
            lost.append(key)
            servers.lose(namespace, key, 0, 1, 2)

    lost = []
    async with SimulatedCluster(rule=lose_a_late_write) as cluster:
        ended = await run_command(f"--scenario write-1u --duration 20 --wait 5 --faults '{schedule}'", cluster)
    happened = ended.stdout.partition("What happened")[2]
    assert "first violation (durability), at the earliest: 1 lost" in happened
    assert min(map(float, re.findall(r"(?m)^ *([\d.]+) s ", happened))) > 10


class DamagedReads(Whole):
    """Damages the values in the ``nth`` response to a get or list of the load, and stores them intact."""

    def __init__(self, damage, nth):
        super().__init__()
        self._damage = damage
        self._left = nth

    async def _answer(self, node, method, path, body):
        status, payload, location = await super()._answer(node, method, path, body)
        entries = payload if isinstance(payload, list) else [payload]
        is_of_load = "/config/" in path or "-911/config" in path
        if method == "GET" and status == 200 and is_of_load and "-owner" not in path:
            self._left -= 1
            for entry in entries if self._left == 0 else ():
                entry["value"] = self._damage(entry["value"], node, entry["key"])
        return status, payload, location


DAMAGES = {
    "truncated": lambda value, node, key: value[:-1],
    "zeroed": lambda value, node, key: "\0" * len(value),
    "of another key": lambda value, node, key: next(
        other for place, other in node.entries.items() if place[1] != key and len(other) == len(value)
    ),
}


@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.parametrize("operations", [(), ("get", "overwrite"), ("list", "overwrite")], ids=["tier", "get", "list"])
async def test_one_unwritten_value_fails_the_run(tmp_path, damage, operations):
    load = (
        f"{workload(tmp_path, *operations, value_size=64)} --check-values all" if operations else "--scenario read-1u"
    )
    async with DamagedReads(DAMAGES[damage], 20) as cluster:
        ended = await run_command(f"{load} --duration 1", cluster)
    assert (ended.exit_code, [found.brief for found in failed_checks(ended).values()]) == (5, [Reason.UNWRITTEN_VALUE])


@pytest.mark.parametrize(("flags", "code"), [("", 5), ("--verify off", 0)])
async def test_a_sample_of_values_is_checked_unless_verification_is_off(tmp_path, flags, code):
    async with DamagedReads(DAMAGES["truncated"], 20) as cluster:
        ended = await run_command(f"{workload(tmp_path, 'get', users=1, value_size=64)} {flags}", cluster)
    assert ended.exit_code == code


async def test_the_value_of_an_indeterminate_write_may_be_read(tmp_path):
    def is_unsure(servers, number, namespace, key, value):
        return "unknown" if key.startswith("item-") and number > FEW_KEYS + 20 and number % 2 else None

    async with Whole(is_unsure) as cluster:
        flags = "--check-values all --threshold failures.rate<60%"
        ended = await run_command(f"{workload(tmp_path, 'get', 'overwrite')} {flags}", cluster)
    assert (ended.exit_code, ended.result.verification.unknown > 0) == (0, True)


class SecondLeader(Whole):
    """From the load's fifth write on, the second node claims the leader's term for three seconds."""

    def __init__(self, *, takes_writes):
        super().__init__(self._split)
        self._takes_writes = takes_writes
        self._writes = WritesOfTheRun()
        self._until = 0.0

    def _split(self, servers, number, namespace, key, value):
        if self._writes.takes(namespace, key) and self._writes.count == 5:
            self._until = asyncio.get_running_loop().time() + 3

    async def _answer(self, node, method, path, body):
        if node is self.nodes[1] and asyncio.get_running_loop().time() < self._until:
            if path.startswith("/health"):
                cluster = {"role": "leader", "leaderKnown": True, "leader": f"{node.url}/", "term": 1}
                return 200, {"status": "ready", "cluster": cluster}, None
            if self._takes_writes and "value" in json.loads(body or "{}"):
                node = self.nodes[0]
        return await super()._answer(node, method, path, body)


@pytest.mark.parametrize(("takes_writes", "failed"), [(True, ["leaders"]), (False, [])])
async def test_a_second_leader_fails_the_run_if_it_acknowledges_a_write(takes_writes, failed):
    async with SecondLeader(takes_writes=takes_writes) as cluster:
        ended = await run_command("--scenario write-1u --duration 6", cluster)
    assert (ended.exit_code, list(failed_checks(ended))) == (5 if failed else 0, failed)
