"""Decides what a run checks of its seeded keys. Seeding was acknowledged like any write, but its keys are the oldest,
so they show damage to a snapshot that no write of the run shows."""

from collections.abc import Iterator

from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.failure_causes import LOCAL_CAUSES
from confman_tui.history.operation import Operation
from confman_tui.measurement.plan import RunPlan
from confman_tui.session.events import Phase
from confman_tui.session.running.seeding import reset_to_seeded, was_disturbed_since_seeds_were_seen
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.workload import Workload
from confman_tui.workloads.data.known_keys import MAX_KEYS, sampled_positions, seed_operation, tier_seeds
from confman_tui.workloads.data.seeded_values import seeded_sizes


def controls_keys(settings: Settings, workload: Workload) -> bool:
    """Return whether a run is checked, and knows every write to its keys."""
    return workload.records_writes and not (settings.read_only or settings.verify.mode == "off")


def value_check_mode(session: Session, workload: Workload) -> str:
    """Return ``--check-values``, or ``off`` if the keys that the workload reads may have values of others."""
    reads_tier = not workload.keys and workload.write_share < 1
    is_unknown = reads_tier and session.cluster.dataset.maybe_overwritten
    return session.settings.check_values if controls_keys(session.settings, workload) and not is_unknown else "off"


async def seeds_to_read_back(session: Session, run: ScenarioRun, history: RunHistory) -> list[Operation]:
    """Return a `Kind.SEED` for each key to read back; none unless the run knows every write to them."""
    dataset = session.cluster.dataset
    if not controls_keys(session.settings, run.plan.workload) or _can_wait_for_next_run(session, run):
        return []
    verify = session.settings.verify
    limit = min(verify.sample, MAX_KEYS) if verify.mode == "sample" else MAX_KEYS
    seeds: list[Operation] = []
    # A claim that vanished during the run marks the tier as unseeded. The claim check decides whose fault that is.
    was_seeded = dataset.seeded or await dataset.claim.removals_since(history.started)
    if was_seeded and not dataset.maybe_overwritten:
        seeds += tier_seeds(run.plan.keys, run.plan.seeded_bytes, limit, dataset.seeded_at)
    # the overwrites and deletes that a lost worker never reported would look like losses
    if run.outcome is not None and not run.outcome.invalid:
        seeds += _workload_seeds(run.plan, limit, run.nodes.began)
    return seeds


def _can_wait_for_next_run(session: Session, run: ScenarioRun) -> bool:
    """Return whether a run that only read has used up this machine's ports or files, with no disturbance of the
    cluster. The read-back would fail like its requests, and hide that cause behind an inconclusive check."""
    lacked_resources = run.outcome is not None and not LOCAL_CAUSES.isdisjoint(run.outcome.failures_by_cause)
    return lacked_resources and not run.plan.write_share and not was_disturbed_since_seeds_were_seen(session.cluster)


async def return_to_seeded_keys(session: Session) -> None:
    """Remove what runs have written, if anything. A reset writes seeded keys again, which would hide their loss. So
    after a fault or an election that no read-back has followed, they stay as they are for the next run to check."""
    dataset = session.cluster.dataset
    if session.settings.no_cleanup or session.settings.read_only or not dataset.has_keys_of_runs:
        return
    if was_disturbed_since_seeds_were_seen(session.cluster):
        session.report_phase(Phase.CLEANING, "back to the seeded state")
        await dataset.remove_keys_of_runs()
    else:
        await reset_to_seeded(session)


def _workload_seeds(plan: RunPlan, limit: int, seeded_at: float) -> Iterator[Operation]:
    if (keys := plan.key_space) is None or not plan.workload.seeded_key_count:
        return
    sizes = seeded_sizes(keys.count, plan.workload.size_weights(plan.payload_bytes))
    for number in sampled_positions(keys.count, plan.workload.mean_value_bytes(plan.payload_bytes), limit):
        yield seed_operation(*keys.key(number), sizes[number], seeded_at)
