"""Verifies a run's writes: waits for lagging nodes, then reads the writes back from all nodes."""

from dataclasses import replace

from confman_tui.checks.claim import have_keys_expired, were_keys_removed, without_losses
from confman_tui.checks.counters import COUNT_DIGITS
from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.checks.durability.verification import verify
from confman_tui.checks.run_history import RunHistory
from confman_tui.history.log import OperationLog
from confman_tui.history.write_verdict import StopCause, Verification
from confman_tui.results.findings import UNVERIFIED_WRITES_NOTE
from confman_tui.session.events import Phase, VerificationEnded
from confman_tui.session.progress_reporter import ProgressReporter
from confman_tui.session.running.read_back.claim_check import ClaimCheck
from confman_tui.session.running.read_back.counter_reads import read_counters
from confman_tui.session.running.read_back.sources import RunReadBack
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.members import RaftMember


async def verify_run(
    session: Session, run: ScenarioRun, history: RunHistory, read_back: RunReadBack, claim: ClaimCheck
) -> Verification:
    """Read the run's acknowledged writes back from every responding node, once lagging nodes have caught up. The result
    names nodes that are down or cut off. Writes that the cluster rejected are remembered, to check later that none was
    applied.

    A missing key is not always the cluster's fault. The session marks its keys with a *claim*, a key of its own on the
    cluster. If the claim shows that somebody else has removed the keys, or that they have expired, the missing writes
    count as not read back instead of lost. A *phantom*, a rejected write that was applied, still fails the run, because
    no removal explains it.
    """
    settings = session.settings
    log = history.log
    phantoms: set[str] = set()
    violations = Violations()
    seeds = log.seeds()
    write_count = log.read_back_write_count() + sum(map(len, seeds.values()))
    # The seeded keys are read back too, and their values may be larger than the run's own.
    tier_value_bytes = run.plan.seeded_bytes if seeds.keys() & run.plan.namespaces else 0
    if settings.verify.mode != "off" and write_count:
        await read_back.begin(f"{write_count:,} writes, failed ones too")
    reader = read_back.replicas
    sources = read_back.sources
    verification = await verify(
        reader,
        log,
        sources.nodes,
        mode=settings.verify.mode,
        sample=settings.verify.sample,
        payload_bytes=max(run.plan.payload_bytes, tier_value_bytes),
        entries_before=run.entries_before,
        progress=ProgressReporter(Phase.VERIFYING, session.emit, session.clock),
        stop=session.stops.verification,
        clock=session.clock,
        skipped_nodes=sources.absent,
        patience=read_back.patience,
        phantoms=phantoms,
        violations=violations,
        has_other_members=any(member.voter for member in sources.unreadable_members),
    )
    if verification.unread and session.stops.verification.is_set():
        verification = replace(verification, stop_cause=session.final_checks.stop_cause or StopCause.SKIPPED)
    if await claim.excuses([durability_finding(verification)]):
        verification = without_losses(verification, expired=have_keys_expired(run.findings))
    if verification.checked or verification.seeded:
        verification = _with_coverage_notes(verification, sources.unreadable_members, run, reader)
    if verification.asked and session.late_check is not None:
        await session.late_check.add_run(run, log, phantoms)
    finding = durability_finding(verification)
    if verification.failed:
        are_losses_excused = were_keys_removed(run.findings)
        finding = await session.final_checks.compute(
            violations.with_proof, finding, history, only_phantoms=are_losses_excused
        )
    run.findings.append(finding)
    session.emit(VerificationEnded(run.name, verification))
    return verification


async def read_counters_back(session: Session, run: ScenarioRun, log: OperationLog, read_back: RunReadBack) -> None:
    """Add the final counts of the run's counters to ``log``, if it has any."""
    keys = run.plan.key_space
    # the swaps that a lost worker never reported would look like doubled updates
    if keys is None or OperationKind.CAS not in run.plan.workload.mix or run.outcome is None or run.outcome.invalid:
        return
    await read_back.begin("the counters")
    reader = read_back.node_reader(max(run.plan.payload_bytes, COUNT_DIGITS))
    await read_counters(reader, log, keys.namespaces.counters, read_back.sources.node_count, session.clock)


def _with_coverage_notes(
    verification: Verification, skipped: list[RaftMember], run: ScenarioRun, reader: ReplicaReader
) -> Verification:
    """Add to the note what the read-back could not see."""
    notes = (
        verification.note,
        f"not read from {', '.join(member.name for member in skipped)} (no endpoint, or a learner)" if skipped else "",
        "" if run.plan.workload.records_writes else UNVERIFIED_WRITES_NOTE,
        "" if verification.diverged else _copies_note(reader),
    )
    return replace(verification, note="; ".join(filter(None, notes)), own_copies=reader.reads_own_copies)


def _copies_note(reader: ReplicaReader) -> str:
    if reader.reads_leader_only:
        return "read from the leader only, because followers serve no reads"
    return "" if reader.reads_own_copies else "replicas not compared: followers may have served the leader's copy"
