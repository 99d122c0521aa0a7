"""The dashboard's one question before a drill. On the user's local nodes, it asks for a `FaultPermit`."""

from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.core.text.untrusted import printable_line
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.injector import HANGING_CLIENTS_WARNING, FaultInjector, FaultPlan
from confman_tui.faults.local_process import ListeningProcess
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.quorum import why_never_safe
from confman_tui.features.drill.preview import possible_targets, preview_drill, require_ways_back
from confman_tui.presentation.tables.health_tables import health_tone, health_word, is_only_catching_up
from confman_tui.settings.faults.injection import SHARED_RESTART_WARNING
from confman_tui.settings.faults.kinds import POWER_CUT, FaultKind, fault_kind_of_drill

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
    # --allow-faults also allows a drill on nodes that only their service can start.
    return preview_drill(injector, fault, rounds)


def _plan_with_permit(injector: FaultInjector, external: ExternalNodes, fault: str) -> FaultPlan:
    kind = fault_kind_of_drill(fault)
    view = injector.log.view
    if why := why_never_safe(view.membership, "a drill"):
        raise FaultRefusedError(why)
    if view.leader is None:
        raise FaultRefusedError(f"the drill was not started: {view.why_no_leader}")

    processes: dict[str, ListeningProcess] = {}
    warnings: list[str] = []
    for node in possible_targets(injector, fault):
        try:
            injector.check_key_fault(kind, node)
            warnings.append(injector.check_signal(kind, node))
            processes[node] = external.process_of(node)
        except FaultRefusedError as error:
            raise FaultRefusedError(f"No drill, because of {injector.short_name(node)}: {error}") from None
    warnings += [way.caveat for way in require_ways_back(injector, fault, accepts_service=False)]
    if not kind.ends_process:
        warnings.append(HANGING_CLIENTS_WARNING)
    elif injector.fault_methods.is_shared(FaultKind.RESTART):
        warnings.append(SHARED_RESTART_WARNING)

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
