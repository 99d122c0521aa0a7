"""Removes the benchmark's data when a session ends, and says what stays on the cluster.

Two things can stay: keys that the cleanup did not remove, and faults on the user's own nodes that are not undone. A
`FaultCycle` follows one fault from its injection to the node's recovery.
"""

from confman_tui.core.clock import Clock
from confman_tui.core.errors import EXIT_DATA_LEFT_BEHIND, ClusterError
from confman_tui.faults.injector import FaultInjector
from confman_tui.faults.lifecycle import FaultCycle
from confman_tui.findings.finding import Finding
from confman_tui.results.reasons.after_runs import KeysLeftBehind
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.election_wait import ElectionWait
from confman_tui.session.events import Level, NoticeGiven, Phase, PhaseChanged, Sink
from confman_tui.session.shutdown_deadline import ShutdownDeadline
from confman_tui.settings.faults.kinds import PAST_TENSE, FaultKind

CLEAN_KEY_BY_KEY_WITHIN_S = 86_400.0
"""The time limit of the cleanup if keys must be deleted one by one, which takes as long as writing them did. The
cleanup ends earlier if it makes no progress."""


async def clean_up(
    cluster: ClusterConnection,
    emit: Sink,
    clock: Clock,
    deadline: ShutdownDeadline,
    within_s: float,
    *,
    keep: bool,
    interrupted: bool,
) -> Finding | None:
    """Remove the benchmark's data, and return a finding if that fails; with ``keep``, only release the tier."""
    dataset = cluster.dataset
    if not dataset.dirty:
        return None
    if keep:
        await deadline.run_until_stalled(dataset.claim.release(), within_s, interrupted=interrupted)
        text = f"the data stays on the cluster, as asked: {len(dataset.namespaces)} namespaces"
        emit(NoticeGiven(Level.INFO, text, clock()))
        return None
    if cluster.data_is_temporary:
        return None  # it is removed with the demo cluster's folder
    emit(PhaseChanged(Phase.CLEANING, clock(), f"tier {dataset.tier.name}"))
    if cluster.client.key_by_key:
        within_s = CLEAN_KEY_BY_KEY_WITHIN_S
    limit_s = max(cluster.monitor.facts.usual_election_s, dataset.settings.election_wait_s)
    election = ElectionWait(cluster.monitor, limit_s, emit, clock)

    async def clean() -> None:
        while dataset.dirty:
            try:
                await dataset.clean()
            except ClusterError:
                # the requests have a time limit of their own, which a long election outlasts
                if cluster.monitor.write_endpoint() is not None or not deadline.is_awaiting_election:
                    raise

    try:
        why = await deadline.run_until_stalled(clean(), within_s, interrupted=interrupted, election=election)
    except ClusterError as error:
        why = str(error)
    if not why:
        return None
    statement = KeysLeftBehind(why=why, left=leftover_data_text(cluster))
    return Finding.of_statement(EXIT_DATA_LEFT_BEHIND, statement)


def leftover_data_text(connection: ClusterConnection | None) -> str:
    """Return a sentence on the data that would stay on the cluster if the program ended now, or ""."""
    if connection is None or not connection.dataset.dirty or connection.data_is_temporary:
        return ""
    if not connection.system.facts.lists_keys:
        return "keys that begin with bench- stay on the cluster; remove them with the system's own tools"
    return (
        f"{len(connection.dataset.namespaces)} namespaces "
        f"bench-{connection.dataset.tier.name}-… stay on the cluster; "
        "`confman-tui clean` removes them"
    )


def impaired_nodes_text(injector: FaultInjector) -> str:
    """Return a sentence on each of the user's nodes that a fault impairs, with the command that restores it, and on
    each that has a new pid; or ""."""
    cycles = [cycle for cycle in injector.log.cycles if injector.is_guarded(cycle.fault.kind)]
    texts = [_impaired_node_text(injector, cycle) for cycle in cycles if _may_be_in_force(cycle)]
    if injector.external_nodes is not None:
        started = list(injector.external_nodes.restarter.started.values())
        texts += [f"{process.node} has the new pid {process.pid}" for process in started if not process.has_ended()]
    return "; ".join(texts)


def _may_be_in_force(cycle: FaultCycle) -> bool:
    """Return whether the fault is not known to be over.

    A fault is over if it was undone, if the node came back or recovered, or if the undo command finished without an
    error.

    If a fault's effect was never seen, its kind decides. After a kill or a SIGSTOP, the node was seen to keep running,
    so there is nothing to undo. A cut link may be in force although the polls did not show it, so it is still reported.
    """
    if cycle.undo_applied or cycle.returned_early_at is not None or cycle.recovered_at is not None:
        return False
    command = None if cycle.undo is None else cycle.undo.command
    if command is not None and command.returned is not None and not command.problem:
        return False
    return not (cycle.no_effect_reason and (cycle.fault.kind.ends_process or cycle.is_signalled_pause))


def _impaired_node_text(injector: FaultInjector, cycle: FaultCycle) -> str:
    """Say what state the node is in, and whether it will be restored without the user.

    A pause or a cut link is always being undone: "... is still paused and is being restored". A killed node is being
    restored only if its fault has a time limit, a restart is possible or under way, and the undo has not failed.
    Otherwise the node "is left down", and the user has to start it.
    """
    kind = cycle.fault.kind
    state = "down" if kind.ends_process else PAST_TENSE[kind]
    has_restart_command = FaultKind.RESTART in injector.fault_methods.commands
    is_starting = cycle.undo is not None or injector.is_restart_permitted(cycle.node)
    is_restart_planned = cycle.time_limit is not None and (has_restart_command or is_starting)
    is_being_restored = not kind.ends_process or (is_restart_planned and not cycle.undo_error)
    advice = injector.recovery_advice(cycle)
    if not is_being_restored:
        return f"{cycle.node} is left {state} ({advice})"
    return f"{cycle.node} is still {state} and is being restored" + (f" (if that fails: {advice})" if advice else "")
