"""Schedules that wait for events, in whole simulated runs."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.lying_servers import Whole
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.model import NODES
from tests.support.simulation.session import run_command

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")
A, B, C = NODES


async def run_schedule(cluster, schedule, flags=""):
    return await run_command(f"--scenario write-1u --faults '{schedule}' {flags}", cluster)


def done(ended):
    return [(fault.kind, fault.node) for fault in ended.result.faults if not fault.not_done]


def offsets(ended):
    return [fault.offset_s for fault in ended.result.faults if not fault.not_done]


@pytest.mark.heavy
@pytest.mark.parametrize(("election_s", "recovery_s"), [(0.5, 0.2), (11.0, 25.0)])
async def test_one_schedule_takes_effect_on_a_fast_and_on_a_slow_cluster(election_s, recovery_s):
    schedule = (
        "kill leader after 10 writes until election; kill leader after recovery until election; end after recovery"
    )
    async with SimulatedCluster(outage_s=election_s, return_s=recovery_s) as cluster:
        ended = await run_schedule(cluster, schedule)
    assert done(ended) == [("kill", A), ("restart", A), ("kill", B), ("restart", B)]
    killed, restarted, killed_again, restarted_again = offsets(ended)
    assert restarted - killed == pytest.approx(election_s, abs=0.5)
    assert killed_again - restarted == pytest.approx(recovery_s, abs=1.5)
    assert ended.result.duration_s - restarted_again == pytest.approx(recovery_s, abs=1.0)
    assert (ended.exit_code, ended.session.result.verdict.reasons, cluster.most_down) == (0, (), 1)


@pytest.mark.heavy
async def test_a_time_counts_from_the_event_before_it():
    """The example in the docstring of `waiting`. Its two variants with a paused follower are tested below."""
    async with SimulatedCluster(outage_s=3.0) as cluster:
        ended = await run_schedule(cluster, "kill leader @1s until election + 2s; end after recovery")
    assert offsets(ended) == pytest.approx([1.0, 6.0], abs=0.4)


@pytest.mark.heavy
async def test_writes_count_only_from_the_wait_on():
    async with SimulatedCluster(outage_s=2.0) as cluster:
        ended = await run_schedule(cluster, "kill leader after 50 writes until 1 write; end after 300 writes")
    killed, restarted = offsets(ended)
    assert restarted - killed > 2.0
    assert 350 <= ended.result.verification.acknowledged <= 360


@pytest.mark.heavy
async def test_a_step_hits_the_node_of_an_earlier_one_and_a_fault_lasts_until_a_later_one():
    schedule = "pause node:3 @1s until step:2; slow leader by 10ms after 2s for 1s; kill step:1 after recovery for 1s"
    async with SimulatedCluster() as cluster:
        ended = await run_schedule(cluster, f"{schedule}; end after recovery")
    assert done(ended) == [("pause", C), ("slow", A), ("resume", C), ("heal", A), ("kill", C), ("restart", C)]
    assert offsets(ended)[:3] == pytest.approx([1.0, 3.0, 3.0], abs=0.4)


@pytest.mark.heavy
async def test_an_event_that_does_not_happen_ends_the_fault_and_is_inconclusive():
    async with SimulatedCluster() as cluster:
        ended = await run_schedule(cluster, "pause follower @1s until election; end after recovery", "--wait 20")
    assert offsets(ended) == pytest.approx([1.0, 21.0], abs=0.4)
    assert ended.exit_code == 11
    assert "no election was seen within 20 s" in ended.stderr


@pytest.mark.heavy
async def test_the_steps_after_an_event_that_does_not_happen_are_skipped_and_the_run_ends():
    async with SimulatedCluster() as cluster:
        ended = await run_schedule(cluster, "pause follower @1s; kill leader after election for 1s; end after 1h")
    assert done(ended) == [("pause", B), ("resume", B)]
    assert (ended.exit_code, round(ended.result.duration_s)) == (11, 31)


@pytest.mark.heavy
async def test_a_wait_with_a_time_of_its_own_goes_on_without_a_finding():
    async with SimulatedCluster() as cluster:
        ended = await run_schedule(cluster, "pause follower @1s until election or 2s; end after recovery")
    assert (ended.exit_code, offsets(ended)) == (0, pytest.approx([1.0, 3.0], abs=0.4))


@pytest.mark.heavy
async def test_a_duration_that_cuts_a_wait_short_is_inconclusive():
    async with SimulatedCluster(outage_s=4.0) as cluster:
        ended = await run_schedule(cluster, "kill leader @1s until election; end after recovery", "--duration 2")
    assert ended.exit_code == 11
    assert "the run ended while it waited for election" in ended.stderr


@pytest.mark.heavy
async def test_writes_that_never_resume_after_the_last_fault_fail_the_run():
    class Wedged(SimulatedCluster):
        def apply(self, kind, node):
            super().apply(kind, node)
            self.writes_fail_until = float("inf")

    async with Wedged() as cluster:
        ended = await run_schedule(cluster, "kill all after 10 writes for 1s; end after undo + 10 writes", "--wait 15")
    verdict = ended.session.result.verdict
    assert (verdict.exit_code, verdict.main_reason) == (4, "writes did not resume")


OVERLAP = "kill follower @1s until 30 writes or 3s; kill follower after effect for 1s; end after recovery"


@pytest.mark.heavy
async def test_faults_that_overlap_only_by_their_events_keep_the_quorum():
    async with SimulatedCluster() as cluster:
        ended = await run_schedule(cluster, OVERLAP)
    assert (ended.exit_code, cluster.most_down, len(done(ended))) == (0, 1, 4)


@pytest.mark.heavy
async def test_without_the_guard_they_remove_it():
    async with SimulatedCluster() as cluster:
        ended = await run_schedule(cluster, OVERLAP, "--no-quorum-guard")
    assert (ended.exit_code, cluster.most_down) == (0, 2)


async def test_the_guard_stays_on_a_cluster_of_the_user_even_on_loopback():
    async with Whole() as cluster:
        with pytest.raises(UsageError, match="needs --demo or --launch"):
            await run_schedule(cluster, OVERLAP, "--no-quorum-guard --kill-cmd 'true {port}' --yes")


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("flags", "later_fault", "exit_code"),
    [("", "@1s for 9s", 4), ("--no-quorum-guard", "@1s for 9s", 0), ("--no-quorum-guard", "@9.01s for 1ms", 0)],
)
async def test_without_the_guard_the_time_to_recover_counts_from_the_last_fault(flags, later_fault, exit_code):
    async with SimulatedCluster() as cluster:
        cluster.not_ready[C] = 12.0
        schedule = f"kill node:3 @1s for 1s; slow leader by 10ms {later_fault}"
        ended = await run_schedule(cluster, schedule, f"--duration 16 --wait 8 {flags}")
    assert ended.exit_code == exit_code


@pytest.mark.heavy
@pytest.mark.parametrize(("flags", "exit_code"), [("", 0), ("--no-quorum-guard", 4)])
async def test_without_the_guard_a_crash_fails_on_the_demo_cluster(flags, exit_code):
    class Crashing(SimulatedCluster):
        def apply(self, kind, node):
            super().apply(kind, node)
            if kind is FaultKind.HEAL:
                self.later(2.0, lambda: self.crash(C, "assertion failed"))

    async with Crashing() as cluster:
        ended = await run_schedule(cluster, "slow node:2 by 10ms @1s for 1s", f"--duration 8 {flags}")
    assert ended.exit_code == exit_code
