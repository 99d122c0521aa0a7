"""Actions on nodes: injecting and undoing faults (kill, pause, isolate)."""

from collections.abc import Callable, Sequence
from functools import partial

from confman_tui.core.event_loop import in_daemon_thread
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.injector import FaultPlan
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.settings.faults.schedule import ALL
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.keys.availability import applicable_faults, followers
from confman_tui.tui.nodes.faults import NodeFaultDialog, fault_offers
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.fault import FaultDialog, PartitionDialog

_RESTART_TEXT = "There is no --restart-cmd, so this would run:"


class FaultActions(BaseApp):
    """Actions for faults, which are previewed and, if required, confirmed. Kill, isolate and pause hit the leader."""

    def action_kill(self) -> None:
        self._inject_on_leader(FaultKind.KILL)

    def action_isolate(self) -> None:
        self._inject_on_leader(FaultKind.ISOLATE)

    def action_pause(self) -> None:
        paused = self.state.nodes_with_fault(FaultKind.PAUSE)
        if paused:
            self._inject_fault(FaultKind.RESUME, paused[0])
        else:
            self._inject_on_leader(FaultKind.PAUSE)

    def action_fault(self) -> None:
        if (node := self.selected_node) is None:
            self._choose_follower_and_fault()
        else:
            self._choose_fault_on(node)

    def _choose_fault_on(self, node: str) -> None:
        name = self.state.names(node)
        offers = fault_offers(self.current_frame(), node)
        if not offers:
            self.toast(f"No fault can be injected on {name} now, and none of ours is left to undo.", "warning")
            return
        self.ask(NodeFaultDialog(name, offers), lambda offer: self._inject_fault(offer.kind, *offer.nodes))

    def _choose_follower_and_fault(self) -> None:
        offers = [(kind, node) for node in followers(self.state) for kind in applicable_faults(self.state, node)]
        self.ask(FaultDialog(tuple(offers), self.state.names), lambda offer: self._inject_fault(*offer))

    def action_partition(self) -> None:
        """Let the user choose two nodes, and cut the link between them."""
        assert self.state.view is not None
        dialog = PartitionDialog(self.state.view.responding, self.state.view.leader, self.state.names)
        self.ask(dialog, lambda link: self._inject_fault(FaultKind.PARTITION, *link))

    def action_power_cut(self) -> None:
        cut = partial(self.session.cause_fault, FaultKind.KILL, ALL)
        preview = partial(self.session.preview_fault, FaultKind.KILL, ALL)
        self._preview_and_confirm(preview, cut, "Cut the power?", "kill them all")

    def action_revive(self) -> None:
        """Undo all injected faults: restart, resume or reconnect the nodes."""

        def confirm(plans: Sequence[FaultPlan]) -> None:
            asking = [plan for plan in plans if plan.needs_confirmation]
            if not asking:
                self.session.revive()
                return
            nodes = [plan.node for plan in asking]
            title = f"restart {', '.join(self.state.names(node) for node in nodes)}?"
            lines = (_RESTART_TEXT, *(line for plan in plans for line in plan.commands))
            dialog = ConfirmDialog(title, lines, asking[0].warning, "restart")
            self.push_screen(dialog, lambda sure: self.session.revive(confirmed=nodes) if sure else None)

        if self.state.config is not None and self.state.config.demo:
            self.session.revive()
        else:
            self.preview_faults(self.session.preview_revive, confirm)

    def _inject_on_leader(self, kind: FaultKind) -> None:
        assert self.state.view is not None
        assert self.state.view.presumed_leader is not None
        self._inject_fault(kind, self.state.view.presumed_leader)

    def _inject_fault(self, kind: FaultKind, *nodes: str) -> None:
        what = f"{kind.value} {' from '.join(self.state.names(node) for node in nodes)}"
        cause = partial(self.session.cause_fault, kind, *nodes)
        preview = partial(self.session.preview_fault, kind, *nodes)
        description = "" if kind in UNDONE_BY else _RESTART_TEXT
        self._preview_and_confirm(preview, cause, f"{what}?", f"{kind.value} it", description)

    def _preview_and_confirm(
        self,
        dry_run: Callable[[], FaultPlan],
        inject: Callable[[], None],
        title: str,
        yes_label: str,
        description: str = "",
    ) -> None:
        """Confirm the plan of ``dry_run`` if required, then ``inject``. Without a ``description``, the plan is one
        fault and its undo."""

        def confirm(preview: FaultPlan) -> None:
            if preview.needs_confirmation:
                lines = (description, *preview.commands)
                if not description:
                    fault, undo = preview.commands
                    lines = (f"Now: {fault}", f"To undo it: {undo}")
                dialog = ConfirmDialog(title, lines, preview.warning, yes_label)
                self.push_screen(dialog, lambda sure: inject() if sure else None)
            else:
                inject()

        self.preview_faults(dry_run, confirm)

    def preview_faults[Preview](self, dry_run: Callable[[], Preview], on_done: Callable[[Preview], None]) -> None:
        """Call ``dry_run`` on a thread, because finding a process is slow. A refusal becomes a toast."""

        async def work() -> None:
            try:
                preview = await in_daemon_thread(dry_run, "fault preview")
            except FaultRefusedError as refusal:
                self.toast(str(refusal), "warning")
            else:
                on_done(preview)

        self.run_worker(work(), group="fault", exclusive=True)
