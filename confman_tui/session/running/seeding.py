"""Seeds the cluster for runs, and resets it to that state, after the checks that must precede any write.

Seeding writes the keys that runs read. A "tier" is a named size of that data set, chosen with ``--tier``. This program
reserves its tier on the cluster before it writes, so that no other benchmark uses the same keys at the same time.

With ``--read-only``, nothing is reserved or written: "seeding" then lists the keys that the user's namespaces have.
"""

import contextlib
from dataclasses import replace
from typing import Any

from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.core.errors import ClusterError
from confman_tui.core.text.numbers import name_list
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.data_hashes import compare_and_describe, with_data_compared
from confman_tui.session.cluster_access.one_cluster import refuse_inconsistent_members
from confman_tui.session.events import Level, Phase
from confman_tui.session.session import Session
from confman_tui.settings import volume
from confman_tui.settings.volume import SeedVolume
from confman_tui.settings.workload import Workload
from confman_tui.systems.signs import signs_of


def check_volume(session: Session, **changes: Any) -> None:
    """Raise UnconfirmedVolumeError if the settings with ``changes`` would seed more than the user confirmed."""
    volume.check(replace(session.settings, **changes), session.confirmed_bytes)


def _check_volume_of_current_payload(session: Session) -> None:
    """Check only what is about to be seeded. A series of payload sizes checks its largest step when it starts."""
    check_volume(session, payload_steps=())


async def take_data_back(session: Session, *, waits: bool = True) -> None:
    """Begin an activity that writes: find out what became of our keys and our claim while the dashboard was idle.

    After a restart, lost keys are looked for first, because new writes would hide the loss. Raises LeaseHeldError if
    another program has the tier by now; ``waits`` is whether to see if its claim expires.
    """
    cluster = session.cluster
    await cluster.idle_writes.end()
    await session.check_after_restart()
    if not session.stopping():
        with contextlib.suppress(StoppedError):
            await unless_stopped(cluster.dataset.resume_claim(waits=waits), session.stops.activity)


async def seed(session: Session) -> None:
    """Write the data set's keys or, if read-only, list them. After a stop, the data set counts as unseeded. May raise
    UnconfirmedVolumeError."""
    _check_volume_of_current_payload(session)
    await take_data_back(session)
    await require_consistent_members(session)
    dataset = session.cluster.dataset
    if session.settings.read_only:
        session.report_phase(Phase.SEEDING, f"keys of {', '.join(dataset.namespaces)}")
    else:
        session.report_phase(
            Phase.SEEDING,
            f"tier {dataset.tier.name}, {SeedVolume(dataset.tier.key_count, dataset.default_value_bytes)}",
        )
    if await begin_writing(session):
        warmth = session.cluster.warmth
        await warmth.assess()  # before the seeding adds to the nodes' commits
        earlier = warmth.uncounted_commits
        async with warmth.leaving_out_commits():
            await dataset.seed()
        session.cluster.commits_seeded_ahead += warmth.uncounted_commits - earlier


async def seed_if_needed(session: Session) -> None:
    """Seed the data if it is missing. Run all safety checks first: this is the first write to a user's cluster."""
    await take_data_back(session)  # if keys or the claim are gone, the data counts as unseeded
    if not session.cluster.dataset.seeded and not session.stops.exiting.is_set():
        await seed(session)


async def count_commits_and_seed(session: Session) -> None:
    """Begin a suite, a series or a lone run: note for its saved runs how many entries the nodes have committed, which
    tells comparisons whether they were cold, and then seed the data if it is missing."""
    session.saver.add_run_fields(commits_before=await session.cluster.commits_before_seeding())
    await _notice_removed_namespaces(session)
    await seed_if_needed(session)
    session.cluster.commits_seeded_ahead = 0


async def _notice_removed_namespaces(session: Session) -> None:
    """Count the data as unseeded if another tool has removed whole namespaces while the dashboard was idle, as the
    cleanup of Confman's own benchmark does. After a disturbance they may be lost, which the next read-back reports."""
    cluster = session.cluster
    dataset = cluster.dataset
    leader = cluster.monitor.view.leader
    if not (session.interactive and dataset.seeded and leader) or session.settings.read_only:
        return
    try:
        emptied = await unless_stopped(dataset.emptied_namespaces(leader), session.stops.activity)
    except ClusterError, StoppedError:
        return
    if emptied and not was_disturbed_since_seeds_were_seen(cluster):
        session.notice(f"something else has removed {name_list(emptied)}: seeding again", Level.WARNING)
        dataset.note_missing_keys(was_emptied=len(emptied) == len(dataset.namespaces))


def was_disturbed_since_seeds_were_seen(cluster: ClusterConnection) -> bool:
    """Return whether there was a fault, election, crash or restart since the seeded keys were written or read back."""
    since = max(cluster.dataset.seeded_at, cluster.dataset.seeds_checked_until)
    incidents = cluster.incidents
    elections = filter(None, (*incidents.elections, incidents.current_election()))
    has_crashes = cluster.node_monitor is not None and bool(cluster.node_monitor.crashes_since(since))
    times = (*(fault.at for fault in incidents.faults), *(election.origin for election in elections))
    was_absent = (incidents.restarts.detector.last_absent_at or 0.0) >= since
    return has_crashes or was_absent or any(at >= since for at in times)


async def reseed_if_payload_changed(session: Session, *workloads: Workload) -> None:
    """Give the seeded values the current payload's size, if a workload reads them. May raise UnconfirmedVolumeError."""
    dataset = session.cluster.dataset
    size = dataset.default_value_bytes
    reads_tier = any(map(_may_read_tier, workloads))
    if not reads_tier or dataset.seeded_value_bytes == size or session.settings.read_only or session.stopping():
        return
    _check_volume_of_current_payload(session)
    session.report_phase(Phase.SEEDING, str(SeedVolume(dataset.tier.key_count, size)))
    await dataset.reseed(size)


def _may_read_tier(workload: Workload) -> bool:
    return not workload.has_known_requests or (workload.write_share < 1 and not workload.keys)


async def reset_to_seeded(session: Session) -> None:
    """Remove what runs have written since seeding."""
    session.report_phase(Phase.CLEANING, "back to the seeded state")
    await session.cluster.dataset.reset()


async def begin_writing(session: Session) -> bool:
    """Reserve the tier, start the write probe and test the audit trail, if not yet done. Return False if stopped."""
    dataset = session.cluster.dataset
    if not (dataset.claim.is_held or session.settings.read_only):
        try:
            await unless_stopped(dataset.claim_tier(), session.stops.activity)
        except StoppedError:
            return False
        session.cluster.monitor.observer.start_probe()
    await session.cluster.audit_trail.find_out(session.stops.activity)
    return True


async def require_consistent_members(session: Session) -> None:
    """Raise UsageError if the members contradict each other, for example in their data hashes. Call it before writing.

    The hashes are compared before the first write, and after that only if the latest comparison found a difference.
    Nothing is checked on a cluster that this program started, in read-only mode, or if the system has no health checks
    of its own (`signs_of`).
    """
    cluster = session.cluster
    if cluster.local_cluster is not None or session.settings.read_only or signs_of(cluster.system) is None:
        return
    health = await cluster.monitor.wait_for_conclusive_health(session.stopping)
    last_hash_by_member = cluster.monitor.health.tracker.agreement.hashes
    have_hashes_differed = len(set(last_hash_by_member.values())) > 1
    if have_hashes_differed and not session.stopping():
        # Compare again before refusing, because the differing member may have been replaced since.
        await compare_and_describe(cluster)
        health = cluster.monitor.health.refresh(cluster.monitor.view)
    elif not cluster.has_compared_hashes and not session.stopping():
        health = await with_data_compared(cluster, health, user_requested=False)
    refuse_inconsistent_members(health)
    cluster.has_compared_hashes = True
