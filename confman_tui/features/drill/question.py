"""The dashboard's one question before a drill. On the user's local nodes, it asks for a `FaultPermit`."""

from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.injector import HANGING_CLIENTS_WARNING, FaultInjector, FaultPlan
from confman_tui.faults.local_process import ListeningProcess
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.own_processes.restarter import start_caveat_of, why_not_startable
from confman_tui.faults.quorum import why_never_safe
from confman_tui.features.drill.preview import preview_drill
from confman_tui.presentation.tables.health_tables import health_tone, health_word, is_only_catching_up
from confman_tui.settings.faults.injection import SHARED_RESTART_WARNING
from confman_tui.settings.faults.kinds import POWER_CUT, ROLLING_RESTART, FaultKind, fault_kind_of_drill

_LINE_CHARS = 66
"""A process gets one line of the dialog, so that a large cluster fits."""


def drill_question(injector: FaultInjector, fault: str, rounds: int) -> FaultPlan:
    """Return what the drill would do, without touching a node. Raises FaultRefusedError."""
    external = injector.nodes_without_command(fault_kind_of_drill(fault))
    if external is None or fault == POWER_CUT:
        return preview_drill(injector, fault, rounds)
    try:
        return _plan_with_permit(injector, external, fault)
    except FaultRefusedError:
        if injector.fault_methods.why_drill_unsupported(fault):
            raise
    # --allow-faults also allows a drill on nodes that only something else can start, such as a supervisor.
    return preview_drill(injector, fault, rounds)


def _plan_with_permit(injector: FaultInjector, external: ExternalNodes, fault: str) -> FaultPlan:
    kind = fault_kind_of_drill(fault)
    membership = injector.log.view.membership
    if why := why_never_safe(membership, "a drill"):
        raise FaultRefusedError(why)

    # Any voter may come to lead, and a rolling restart hits the learners too.
    members = membership.members if fault == ROLLING_RESTART else membership.voters
    processes: dict[str, ListeningProcess] = {}
    warnings: list[str] = []
    for member in members:
        node = member.label
        try:
            injector.check_key_fault(kind, node)
            warnings.append(injector.check_signal(kind, node))
            processes[node] = external.process_of(node)
            warnings.append(_check_undo(injector, kind, processes[node]))
        except FaultRefusedError as error:
            raise FaultRefusedError(f"No drill, because of {injector.short_name(node)}: {error}") from None

    if injector.fault_methods.signals:
        lines = [f"SIG{kind.traits.signal} goes to whichever process has a node's port, which now is:"]
    else:
        lines = [f"SIG{kind.traits.signal} goes only to these processes and their replacements:"]
    for node, process in processes.items():
        lines.append(printable_line(f"{injector.short_name(node)} · pid {process.pid}: {process.command}", _LINE_CHARS))
    lines += _undo_lines(injector, kind, list(processes))
    warning = " ".join(dict.fromkeys(filter(None, warnings)))
    permit = FaultPermit(kind, processes)
    return FaultPlan("", kind, needs_confirmation=True, warning=warning, commands=tuple(lines), permit=permit)


def _check_undo(injector: FaultInjector, kind: FaultKind, process: ListeningProcess) -> str:
    """Raise FaultRefusedError if ``r`` could not bring the node back. Return a warning, or ""."""
    methods = injector.fault_methods
    if not kind.ends_process:
        return HANGING_CLIENTS_WARNING
    if not methods.starts_as_it_ran:
        return SHARED_RESTART_WARNING if methods.is_shared(FaultKind.RESTART) else ""
    if why := why_not_startable(process.pid):
        raise FaultRefusedError(f"it could not be started again ({why}); give --restart-cmd, or choose pause")
    return start_caveat_of(process)


def _undo_lines(injector: FaultInjector, kind: FaultKind, nodes: list[str]) -> list[str]:
    if not kind.ends_process:
        return ["Each is resumed, also if you stop or quit."]
    if injector.fault_methods.starts_as_it_ran:
        return ["Each is started again as it ran, also if you stop or quit, and keeps running with a new pid."]
    commands = dict.fromkeys(injector.confirmation_line(FaultKind.RESTART, node) for node in nodes)
    return ["Each is started again, also if you stop or quit, with:", *commands]


def drill_warning(health: ClusterHealth | None) -> str:
    """Say what may keep a drill's rounds from beginning; empty if nothing is known to be wrong."""
    if health is None or health_tone(health) == "good":
        return ""
    if is_only_catching_up(health):
        problem = f"The cluster is not ready: {health_word(health)}"
    else:
        problem = f"The cluster is {'in an unknown state' if health.why_unknown else health.state}"
        problem += f": {health.findings[0].shown_text}"
    return f"{problem}. The drill halts if a round can't begin safely."
