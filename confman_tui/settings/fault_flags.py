"""Refuses fault flags that contradict each other, or that don't fit the cluster or the drill."""

from confman_tui.core.errors import UsageError
from confman_tui.settings.faults.injection import (
    COMMAND_FLAGS,
    LINK_COMMAND_KINDS,
    REQUIRED_UNDO,
    FaultInjectionMethods,
    check_link_command,
    has_peer_placeholder,
)
from confman_tui.settings.faults.kinds import ROLLING_RESTART, FaultKind
from confman_tui.settings.setting_secrets import shown_error
from confman_tui.settings.sources.origins import SettingsDraft


def check_fault_flags(draft: SettingsDraft) -> None:
    """Raise UsageError for the first flag that can't be used."""
    methods = FaultInjectionMethods.from_settings(draft.settings)
    _refuse_commands_for_local_cluster(draft)
    _check_link_commands(draft)
    _require_undo_commands(methods)
    _check_peer_placeholders(methods)
    _check_drill_fault(draft, methods)
    is_dashboard = draft.traits.offers_every_run and not draft.settings.headless
    if not (
        draft.settings.allow_faults or ((methods.injects_by_command or is_dashboard) and not methods.is_local_cluster)
    ):
        draft.refuse_flags(["restart-cmd"], "{flag} needs --allow-faults")
    _check_quorum_guard(draft)


def _refuse_commands_for_local_cluster(draft: SettingsDraft) -> None:
    if not draft.settings.demo:
        return
    allowed = ["restart"]
    if draft.settings.launch_spec is not None:
        allowed += LINK_COMMAND_KINDS
    refused = set(COMMAND_FLAGS) - {f"{kind}-cmd" for kind in allowed}
    draft.refuse_flags(refused, "{flag} is for nodes of your own; those of --demo and --launch need no command")


def _check_link_commands(draft: SettingsDraft) -> None:
    spec = draft.settings.launch_spec
    for kind in LINK_COMMAND_KINDS:
        if (command := draft.settings.commands_by_kind.get(kind)) is None:
            continue
        try:
            check_link_command(kind, command, spec.fault_placeholders if spec is not None else ())
        except ValueError as error:
            name = f"{kind}-cmd"
            raise UsageError(f"{draft.source_label(name)}: {shown_error(name, error)}") from None


def _require_undo_commands(methods: FaultInjectionMethods) -> None:
    for kind, undo in REQUIRED_UNDO.items():
        if kind in methods.commands and undo not in methods.commands:
            raise UsageError(f"--{kind}-cmd needs --{undo}-cmd, which is run at the end, whatever happens")


def _check_peer_placeholders(methods: FaultInjectionMethods) -> None:
    kinds_with_peer = {FaultKind.PARTITION}
    if FaultKind.ISOLATE not in methods.commands:
        kinds_with_peer.add(FaultKind.HEAL)
    for kind, command in methods.commands.items():
        if kind not in kinds_with_peer and has_peer_placeholder(command):
            raise UsageError(
                f"the command for {kind} has no peer: {{peer_…}} is for --partition-cmd, and for --heal-cmd unless "
                "that also ends an isolation"
            )


def _check_drill_fault(draft: SettingsDraft, methods: FaultInjectionMethods) -> None:
    fault = draft.settings.fault
    if draft.traits.runs_fault_rounds and (why := methods.why_drill_unsupported(fault)):
        raise UsageError(f"--fault {fault}: {why}")
    if fault == ROLLING_RESTART:
        draft.refuse_flags(["rounds"], "{flag} does not apply to a rolling restart, which has one round per member")


def _check_quorum_guard(draft: SettingsDraft) -> None:
    if not draft.settings.no_quorum_guard:
        return
    if not draft.settings.demo:
        needs = "--demo or --launch" + (", and --faults" if draft.settings.faults is None else "")
        raise UsageError(f"--no-quorum-guard needs {needs}: a cluster of your own always keeps its quorum")
    if draft.settings.faults is None:
        raise UsageError("--no-quorum-guard is for a fault schedule: it needs --faults")
