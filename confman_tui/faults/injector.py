"""Decides which faults are allowed and which need a confirmation, and applies them.

Key presses, schedules and drills all go through `FaultInjector`. The dashboard first calls `preview`, shows the plan,
and calls `inject` once the user agrees. A *local* cluster is one that this program has started (``--demo`` or
``--launch``). Faults on any other cluster go through the *guard*, a process that undoes them if this program does not
(`confman_tui.faults.guard`).
"""

from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from threading import RLock

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import BY_EXIT, BY_USER, Fault
from confman_tui.cluster.states import NodeState
from confman_tui.core.clock import Clock, now
from confman_tui.faults.control import FaultRefusedError, LocalClusterControl, NodeControl, NotTheNodeError
from confman_tui.faults.external_nodes import ExternalNodes
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.lifecycle import FaultCycle, FaultDuration
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.own_processes.way_back import WayBack, way_back
from confman_tui.faults.quorum import quorum_risk
from confman_tui.faults.refusals import why_fault_refused, why_not_allowed, why_undo_refused
from confman_tui.settings.faults.injection import SHARED_RESTART_WARNING, FaultInjectionMethods
from confman_tui.settings.faults.kinds import PAST_TENSE, UNDONE_BY, FaultKind, format_fault

HANGING_CLIENTS_WARNING = (
    "This can hurt the cluster's other clients far more than a kill: their connections stay open, so they keep "
    "sending requests to this node until they time out."
)
_OUTLIVES_US_TEXT = (
    "It gets the folder and environment that it had, appends to its output files, and keeps running after you quit."
)


@dataclass(frozen=True, slots=True)
class FaultPlan:
    """A preview of a fault, shown to the user before the fault is injected."""

    node: str
    kind: FaultKind
    needs_confirmation: bool
    """True on any cluster but the demo, and for a fault that would leave no quorum."""
    warning: str
    """The risks to show to the user; may be empty."""
    removes_quorum: bool = False
    commands: tuple[str, ...] = ()
    """The command lines of the fault and its undo, in order."""
    permit: FaultPermit | None = None
    """What the user allows by confirming the plan of a drill on their own nodes."""


class FaultInjector:
    """Checks and applies faults, and records them in `log`. Thread-safe; every refusal is a `FaultRefusedError`."""

    def __init__(
        self,
        log: FaultLog,
        control: NodeControl,
        fault_methods: FaultInjectionMethods,
        *,
        clock: Clock = now,
        local: LocalClusterControl | None = None,
    ) -> None:
        """``local`` is the demo or launched cluster, which injects the faults that have no command."""
        self.local = local
        self.log = log
        self.fault_methods = fault_methods
        self._control = control
        self.clock = clock
        self._lock = RLock()

    def short_name(self, node: str) -> str:
        return self.log.health.node_names(self.log.view)(node)

    def _exited_nodes(self) -> Sequence[str]:
        """Return the local nodes whose process has exited; these may always be restarted."""
        return () if self.local is None else self.local.ended

    def _own_silent_nodes(self) -> list[str]:
        """Return the local nodes whose polls time out. A late poll does not make their process anyone else's."""
        silent = [node.node for node in self.log.view.nodes if node.state is NodeState.SILENT]
        return [] if self.local is None else [node for node in silent if node not in self.local.ended]

    def _control_for(self, kind: FaultKind) -> NodeControl:
        return self._control if self.local is None or kind in self.fault_methods.commands else self.local

    @property
    def external_nodes(self) -> ExternalNodes | None:
        """What signals the user's nodes and runs the user's commands; None if the local cluster injects all faults."""
        return self._control if isinstance(self._control, ExternalNodes) else None

    def is_guarded(self, kind: FaultKind) -> bool:
        """Return whether such a fault goes through the guard, instead of hitting a node that ends with this program."""
        return self._control_for(kind) is self.external_nodes

    def active_faults(self) -> tuple[Fault, ...]:
        return tuple(cycle.fault for cycle in self.log.awaiting_undo())

    def preview(
        self, kind: FaultKind, node: str, peer: str = "", *, by_key: bool = False, is_round: bool = False
    ) -> FaultPlan:
        """Return what to show the user before a fault or an undo. Raises FaultRefusedError if it is not possible.

        A fault needs no confirmation only if it hits a local cluster, runs no command and keeps the quorum. Killing one
        of three demo nodes needs none; killing a second one does. A risk to the quorum is only a warning here, so that
        the user can accept it.

        ``by_key``: the user asks for this single fault in the dashboard, and will confirm it if the plan says so.
        ``is_round``: the fault is a drill's round, which waits instead of costing the quorum.
        """
        with self._lock:
            node, peer = self._node_and_peer(kind, node, peer)
            self._check(kind, node, peer, by_key=by_key)
            if kind not in UNDONE_BY:
                return self._preview_undo(kind, node)
            risk = self.quorum_risk(kind, node, peer)
            target = self._control_for(kind).describe(node, kind, peer)
            effect = "Writes may fail" if kind.takes_amount else "No write will succeed"
            consequence = "The first round has to wait" if is_round else f"{effect} until a node is back"
            warnings = [f"{consequence}: {risk}."] if risk else []
            warnings += filter(None, [self.check_signal(kind, node)])
            undo_line, undo_warning = self._describe_undo(kind, node, peer)
            warnings += filter(None, [undo_warning])
            if kind in (FaultKind.PAUSE, FaultKind.ISOLATE) and not self.fault_methods.is_local_cluster:
                warnings.append(HANGING_CLIENTS_WARNING)
            by_command = kind in self.fault_methods.commands
            confirm = bool(risk) or not self.fault_methods.is_local_cluster or by_command
            lines = (self.confirmation_line(kind, node, target, peer), undo_line)
            return FaultPlan(node, kind, confirm, " ".join(warnings), bool(risk), lines)

    def check_key_fault(self, kind: FaultKind, node: str) -> None:
        """Raise FaultRefusedError if a key press could not inject this fault in the node's present state."""
        with self._lock:
            self._check(kind, node, "", by_key=True)

    def is_restart_permitted(self, node: str) -> bool:
        return self.external_nodes is not None and self.external_nodes.is_restart_permitted(node)

    def nodes_without_command(self, kind: FaultKind) -> ExternalNodes | None:
        """Return the user's nodes if the dashboard signals or starts their processes itself for this ``kind``, because
        the user has given no command for it. Return None otherwise."""
        methods = self.fault_methods
        return self.external_nodes if methods.asks_user and kind not in methods.commands else None

    def _signalled_nodes(self, kind: FaultKind) -> ExternalNodes | None:
        """Return the user's nodes if this fault is a signal to their processes."""
        return self.external_nodes if self.local is None and kind not in self.fault_methods.commands else None

    def check_signal(self, kind: FaultKind, node: str) -> str:
        """Look at the user's process that this fault would signal, for a key, a drill, a schedule or the API. Return a
        warning on what else it may reach, or "". Raises FaultRefusedError; blocks for up to a few hundred ms."""
        if (external := self._signalled_nodes(kind)) is None:
            return ""
        membership = self.log.view.membership
        if node in membership.proxies:
            raise NotTheNodeError(f"{self.short_name(node)} is a proxy: faults need the members' own addresses")
        return external.check_signal(kind, node, membership.endpoints)

    def way_back_after(self, kind: FaultKind, node: str) -> WayBack:
        """Return how the node could be started again after this kill or stop. Raises FaultRefusedError if that depends
        on its process, and none is found; blocks for up to a few hundred ms."""
        process = None
        if self.external_nodes is not None and self.fault_methods.starts_as_it_ran_after(kind):
            process = self.external_nodes.process_of(node)
        return way_back(self.fault_methods, process)

    def check_paused_processes(self) -> None:
        """Record the state of each process whose pause is still to be confirmed."""
        for cycle in self.log.unrecovered():
            if cycle.awaits_process_state and self.external_nodes is not None:
                cycle.is_process_stopped = self.external_nodes.is_paused(cycle.node)

    def why_no_restart_by_key(self, fault: Fault) -> str:
        """Return a clause that says why the dashboard can't start the node that this fault has ended, or ""."""
        if not fault.kind.ends_process or (external := self.nodes_without_command(FaultKind.RESTART)) is None:
            return ""
        if any(cycle.fault.kind.affects_links for cycle in self.log.awaiting_undo(fault.node)):
            return ""  # the key is still needed to heal it
        why = why_not_allowed(self.log, self.fault_methods, FaultKind.RESTART, fault.node, by_key=True)
        return why or external.restarter.why_never(fault.node)

    def _describe_undo(self, kind: FaultKind, node: str, peer: str) -> tuple[str, str]:
        """Return (the confirmation line of this fault's undo, a warning or "")."""
        undo = UNDONE_BY[kind]
        line = self.confirmation_line(undo, node, peer=peer)
        if not kind.ends_process:
            return line, ""
        way = self.way_back_after(kind, node)
        if way.why_not:
            return line, f"This can't be undone from here: {way.why_not}."
        if way.record is not None:
            return f"{undo} {self.short_name(node)} as it ran", way.caveat
        return line, SHARED_RESTART_WARNING if self.fault_methods.is_shared(undo) else ""

    def _preview_undo(self, kind: FaultKind, node: str) -> FaultPlan:
        """Return an undo's plan. Only a start without a command needs a confirmation."""
        external = self.nodes_without_command(kind)
        if kind is not FaultKind.RESTART or external is None or self.is_restart_permitted(node):
            return FaultPlan(node, kind, False, "", commands=(self.confirmation_line(kind, node),))
        external.check_start_as_it_ran(node)
        line = f"{kind} {self.short_name(node)} as it ran: {external.describe(node, kind)}"
        return FaultPlan(
            node, kind, True, f"{_OUTLIVES_US_TEXT} {external.start_caveat(node)}".strip(), commands=(line,)
        )

    def quorum_risk(self, kind: FaultKind, node: str, peer: str) -> str:
        """Return why the fault may leave no quorum, or "". A partition is safe if either end can safely be isolated."""
        if kind is not FaultKind.PARTITION:
            return quorum_risk(self.log, kind, node)
        risks = [quorum_risk(self.log, FaultKind.ISOLATE, end) for end in self._node_and_peer(kind, node, peer) if end]
        return risks[0] if all(risks) else ""

    def _node_and_peer(self, kind: FaultKind, node: str, peer: str) -> tuple[str, str]:
        """Return (the node that the fault is recorded for, its peer). A partition's peer defaults to a follower."""
        if kind is not FaultKind.PARTITION:
            return node, ""
        view = self.log.view
        followers = (
            other for other in view.responding if other not in (node, view.leader) and view.membership.votes([other])
        )
        peer = peer or next(followers, "")
        # Healing a node ends all its link faults, so the end without another fault is the better owner.
        swap = (
            self.fault_methods.is_local_cluster
            and peer
            and self.log.awaiting_undo(node)
            and not self.log.awaiting_undo(peer)
        )
        return (peer, node) if swap else (node, peer)

    def confirmation_line(self, kind: FaultKind, node: str, process: str = "", peer: str = "") -> str:
        """Return the confirmation line for a fault or an undo. ``process`` describes the process to be signalled."""
        if why := self.fault_methods.once_confirmed.why_unsupported(kind):
            return f"# no {kind}: {why}"
        if kind in self.fault_methods.commands:
            return self._control.describe(node, kind, peer)
        if peer:
            return format_fault(kind, self.short_name(node), None, self.short_name(peer))
        signal = (
            f" with SIG{kind.traits.signal}" if kind.traits.signal and not self.fault_methods.is_local_cluster else ""
        )
        return f"{kind} {self.short_name(node)}{signal}" + (f" ({process})" if process else "")

    def check_commands(self, kind: FaultKind, node: str, peer: str = "") -> None:
        """Raise FaultRefusedError if the command for this fault or its undo is incomplete or could hit another node
        (members may share a host, and etcd's may share a name), or if a link fault would miss the traffic."""
        peer = self._node_and_peer(kind, node, peer)[1]
        if kind.affects_links and self.local is not None and kind not in self.fault_methods.commands:
            self.local.check_links(node)
        for action in (kind, UNDONE_BY[kind]):
            if action not in self.fault_methods.commands or self.fault_methods.is_shared(action):
                continue
            line = self._control.describe(node, action, peer)  # also resolves {member} while it is still a member
            for other in self.log.view.membership.endpoints:
                try:
                    shared = other != node and self._control.describe(other, action, peer) == line
                    if action is FaultKind.PARTITION and other not in (node, peer):
                        shared = shared or self._control.describe(node, action, other) == line
                except FaultRefusedError:
                    continue
                if shared:
                    raise FaultRefusedError(f"the command for {action} would be the same for several nodes: {line}")

    def prepare(self, nodes: Iterable[str]) -> None:
        """Look up the nodes' processes and start the process that undoes faults at exit. May take a second."""
        for node in nodes:
            self._control.prepare(node)

    def inject(
        self,
        kind: FaultKind,
        node: str,
        by: str = BY_USER,
        amount: float | None = None,
        *,
        keep_quorum: bool = True,
        peer: str = "",
        time_limit: FaultDuration | None = None,
        by_key: bool = False,
        permit: FaultPermit | None = None,
    ) -> Fault:
        """Inject a fault or an undo, record it in `log`, and return it. Raises FaultRefusedError.

        ``by`` names the requester; ``amount`` is a delay in seconds or a loss fraction (None: the default). Pass
        ``keep_quorum=False`` only if the user chose to lose the quorum, and ``by_key`` only if the user has accepted
        the `preview` for a key, or has asked the Python API for this undo. A fault with a ``permit`` needs a
        ``time_limit``, since the guard undoes a kill only if it has one.

        In the dashboard, the user's confirmation can replace ``--allow-faults``. It may be for this fault (``by_key``),
        for a whole drill (``permit``), or for the drill that killed the node which is now to be restarted.
        """
        if permit is not None and not permit.allows(kind, node):
            raise FaultRefusedError(f"{self.short_name(node)} was not among the nodes that you allowed to {kind}")
        is_confirmed = by_key or permit is not None or (kind is FaultKind.RESTART and self.is_restart_permitted(node))
        with self._lock:
            node, peer = self._node_and_peer(kind, node, peer)
            # Only a drill or a schedule on a local cluster may take the last live node.
            may_take_last = self.fault_methods.is_local_cluster and by != BY_USER and not keep_quorum
            self._check(kind, node, peer, may_take_last=may_take_last, by_key=is_confirmed)
            if keep_quorum and (risk := self.quorum_risk(kind, node, peer)):
                raise FaultRefusedError(f"{self.short_name(node)} was not {PAST_TENSE[kind]}: {risk}")
            if self.external_nodes is not None and self.is_guarded(kind):
                self.external_nodes.limit_next_fault(node, None if time_limit is None else time_limit.seconds, permit)
            try:
                request = self._apply(kind, node, by, amount, peer)
            except FaultRefusedError as error:
                # A refused fault has changed nothing. A refused undo is recorded: its node is still affected.
                if kind not in UNDONE_BY:
                    self.log.record(Fault(kind, node, self.clock(), by), str(error))
                raise
            if kind in UNDONE_BY:
                self.log.record_permission_of_latest_fault(may_lose_quorum=not keep_quorum, time_limit=time_limit)
            return request

    def record_overdue_undo(self, cycle: FaultCycle, at: float) -> None:
        """Record that the guard began to undo a fault at this time. The undo is requested as usual, to get its outcome:
        the guard does not run it again."""
        kind = UNDONE_BY[cycle.fault.kind]
        with self._lock:
            try:
                command = self._send_to_nodes(kind, cycle.node, None, "")
            except FaultRefusedError as error:
                self.log.record(Fault(kind, cycle.node, at, cycle.fault.by), str(error))
            else:
                self.log.record(Fault(kind, cycle.node, at, cycle.fault.by, None, command, cycle.fault.peer))

    def undo_unconfirmed(self, cycle: FaultCycle) -> None:
        """Undo a pause or isolation that showed no effect: its command may have partly succeeded."""
        if cycle.undo is None and not cycle.fault.kind.ends_process:
            with self._lock, suppress(FaultRefusedError):  # the guard tries again at the end
                cycle.undo = self._apply(UNDONE_BY[cycle.fault.kind], cycle.node, cycle.fault.by, None)

    def open_undos(self) -> list[tuple[FaultKind, str]]:
        """Return (undo, node) for each fault, and for each local node that has exited by itself."""
        ended = self._exited_nodes()
        undoing = dict.fromkeys(
            (UNDONE_BY[fault.kind], fault.node) for fault in self.active_faults() if fault.node not in ended
        )
        return [*undoing, *((FaultKind.RESTART, node) for node in ended)]

    def undo_all(self, by: str = BY_USER, confirmed: Collection[str] = ()) -> tuple[tuple[Fault, ...], tuple[str, ...]]:
        """Request the `open_undos`, and return (undos requested, error messages). ``confirmed`` are the nodes that the
        user has agreed to start as they ran."""
        done: list[Fault] = []
        failed: list[str] = []
        for kind, node in self.open_undos():
            try:
                if node not in confirmed and self.preview(kind, node, by_key=True).needs_confirmation:
                    failed.append(f"{self.short_name(node)} was not {PAST_TENSE[kind]}: that needs your confirmation")
                else:
                    done.append(self.inject(kind, node, by, by_key=True))
            except FaultRefusedError as error:
                failed.append(str(error))
        return tuple(done), tuple(failed)

    def resume_all(self) -> None:
        """Resume every node that this injector paused, when the program exits. Other faults stay."""
        for fault in self.active_faults():
            if fault.kind is FaultKind.PAUSE:
                with suppress(FaultRefusedError):  # its process is gone, so nothing is paused any more
                    self.inject(FaultKind.RESUME, fault.node, BY_EXIT)

    def recovery_advice(self, cycle: FaultCycle) -> str:
        """Return advice on how to bring back a node that this fault left down, or a local node's logged error."""
        undo = UNDONE_BY[cycle.fault.kind]
        if self.local is not None and undo is FaultKind.RESTART and cycle.overdue_reason:
            has_ended = cycle.node in self.local.ended  # then its crash has named the cause
            return "" if has_ended else f"from its log: {self.local.last_logged_error(cycle.node)}"
        if undo in self.fault_methods.commands:
            with suppress(FaultRefusedError):
                return f"to {undo} it, run: {self._control.describe(cycle.node, undo)}"
        if undo is FaultKind.RESTART and not self.fault_methods.is_local_cluster:
            external = self._signalled_nodes(undo)
            if external is not None and (how_it_ran := external.how_it_ran_text(cycle.node)):
                return f"start it yourself, with the environment variables that it had; {how_it_ran}"
            return "start it yourself (there is no usable --restart-cmd)"
        return ""

    def _apply(self, kind: FaultKind, node: str, by: str, amount: float | None, peer: str = "") -> Fault:
        self.check_paused_processes()  # this request may end a pause
        at = self.clock()
        amount = kind.traits.default_amount if amount is None else amount
        command = self._send_to_nodes(kind, node, amount, peer)
        if command is None and not self.fault_methods.is_local_cluster:
            # The signal was sent last: finding the process and starting the guard take a while.
            at = self.clock()
        if kind is FaultKind.HEAL:
            peer = max((cycle.fault.peer for cycle in self.log.awaiting_undo(node)), default="")
        fault = Fault(kind, node, at, by, amount, command, peer)
        self.log.record(fault, is_signalled_pause=kind is FaultKind.PAUSE and self._signalled_nodes(kind) is not None)
        self.check_paused_processes()
        return fault

    def _send_to_nodes(self, kind: FaultKind, node: str, amount: float | None, peer: str) -> FaultCommand | None:
        control = self._control_for(kind)
        if kind.traits.impairment is not None:
            return control.impair(node, kind.traits.impairment(amount or 0.0))
        actions: dict[FaultKind, Callable[[str], FaultCommand | None]] = {
            FaultKind.KILL: control.kill,
            FaultKind.STOP: control.terminate,
            FaultKind.RESTART: control.restart,
            FaultKind.PAUSE: control.pause,
            FaultKind.RESUME: control.resume,
            FaultKind.ISOLATE: control.isolate,
            FaultKind.PARTITION: lambda node: control.partition(node, peer),
            FaultKind.HEAL: control.heal,
        }
        return actions[kind](node)

    def _check(
        self, kind: FaultKind, node: str, peer: str, *, may_take_last: bool = False, by_key: bool = False
    ) -> None:
        """Raise FaultRefusedError unless this fault or undo is possible on the node now."""
        view = self.log.view
        if node not in view.membership.endpoints:
            if view.membership.member(node) is not None:
                who = f"the leader, {node}," if node == view.leader else node
                raise FaultRefusedError(f"{who} is not in --nodes: add it{view.membership.or_discover}")
            known = ", ".join(view.membership.endpoints)
            raise FaultRefusedError(f"{node} is not one of this cluster's nodes ({known})")
        if why := why_not_allowed(self.log, self.fault_methods, kind, node, by_key):
            raise FaultRefusedError(f"{self.short_name(node)}: {why}")
        if kind in UNDONE_BY:
            why = why_fault_refused(self.log, kind, node, self._own_silent_nodes(), may_take_last)
        else:
            why = why_undo_refused(self.log, kind, node, self._exited_nodes())
        if why:
            raise FaultRefusedError(f"{self.short_name(node)} {why}")
        if kind is FaultKind.PARTITION and (peer == node or peer not in view.responding):
            raise FaultRefusedError(f"{self.short_name(node)} can only be partitioned from another node that is up")
        if peer and any({node, peer} == set(fault.nodes) for fault in self.active_faults()):
            raise FaultRefusedError(f"{self.short_name(node)} is partitioned from {self.short_name(peer)} already")
        if kind in UNDONE_BY:
            self.check_commands(kind, node, peer)
