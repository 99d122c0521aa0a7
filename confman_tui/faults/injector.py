"""Decides which faults are allowed on which node and which need a confirmation, and causes them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from threading import RLock

from confman_tui.clients.node_names import short_names
from confman_tui.cluster.elections import Fault, FaultCommand, FaultKind
from confman_tui.core.clock import Clock, now
from confman_tui.faults.control import FaultRefusedError, NodeControl
from confman_tui.settings.fault_kinds import AWAY, DONE, LINKS, UNDONE_BY, USUAL_DELAY_S, USUAL_LOSS
from confman_tui.settings.fault_means import FaultMeans

_NOTICED_S = 3.0
"""Within this time, polling notices that a node was killed or paused."""


@dataclass(frozen=True, slots=True)
class FaultPlan:
    """The effect of a fault, shown before it is caused."""

    node: str
    kind: FaultKind
    target: str
    """The target: pid and command line of the process, or the command that would be run."""
    needs_confirmation: bool
    """True on a cluster that is not the demo's, and where no majority would be left."""
    warning: str
    """What the user should know first, in plain sentences; may be empty."""
    by_command: bool = False
    """Whether the target is a command that would be run."""


class FaultInjector:
    """Checks and causes faults. Thread-safe; every refusal is a `FaultRefusedError` with one sentence.

    - On the demo cluster a fault is caused at once. On other clusters the user confirms it first.
    - The last live node is spared. A fault that leaves no majority needs a confirmation.
    - It remembers the faults of each node, so that `revive` can undo them.
    """

    def __init__(
        self,
        nodes: Sequence[str],
        control: NodeControl,
        live: Callable[[], Sequence[str]],
        means: FaultMeans,
        *,
        ended: Callable[[], Sequence[str]] = tuple,
        clock: Clock = now,
    ) -> None:
        """
        Args:
            nodes: the configured nodes.
            control: causes the faults.
            live: the nodes that answered as nodes when last polled.
            means: says which faults are possible.
            ended: the nodes whose process has ended, by a fault or by itself, as far as `control` knows: they can be
                restarted whatever the cause was.
            clock: stamps the faults.
        """
        self._nodes = tuple(nodes)
        self._names = short_names(self._nodes)
        self._control = control
        self._live = live
        self._means = means
        self._ended = ended
        self._clock = clock
        self._standing: dict[str, dict[FaultKind, Fault]] = {}
        self._undoing: list[tuple[FaultCommand, list[Fault]]] = []
        """Commands that undo faults and may still fail, with those faults."""
        self._lock = RLock()

    def standing(self) -> tuple[Fault, ...]:
        """The faults that were not undone yet."""
        with self._lock:
            self._settle()
            return tuple(fault for faults in self._standing.values() for fault in faults.values())

    def preview(self, kind: FaultKind, node: str) -> FaultPlan:
        """The effect of a fault.

        Raises:
            FaultRefusedError: the fault is impossible or not allowed.
        """
        with self._lock:
            self._check(kind, node)
            hurts, majority = kind in UNDONE_BY, len(self._nodes) // 2 + 1
            target = self._control.describe(node, kind) if hurts else self._names[node]
            serving = self._serving()
            left = len([one for one in serving if one != node])
            no_majority = kind in AWAY and left < majority
            warnings = []
            if no_majority and len(serving) >= majority:
                warnings.append(
                    f"Only {left} of {len(self._nodes)} nodes would be left: without a majority of {majority} no "
                    "write is acknowledged until a node is brought back."
                )
            if kind is FaultKind.KILL and (why := self._means.why_not(FaultKind.RESTART)):
                warnings.append(f"This can't be undone from here: {why}.")
            asks = hurts and (no_majority or not self._means.demo)
            return FaultPlan(node, kind, target, asks, " ".join(warnings), kind in self._means.commands)

    def prepare(self, nodes: Iterable[str]) -> None:
        """Something is about to be done to these: what takes long is done now. It may take some hundred ms."""
        for node in nodes:
            self._control.prepare(node)

    def cause(self, kind: FaultKind, node: str, by: str = "you", amount: float | None = None) -> Fault:
        """Causes a fault. The caller has had it confirmed where `preview` requires that.

        Args:
            kind: what.
            node: to which.
            by: who asked for it.
            amount: see `Fault.amount`; None: the usual one of that kind.

        Raises:
            FaultRefusedError: the fault is impossible or not allowed.
        """
        with self._lock:
            self._check(kind, node)
            at = self._clock()
            if kind is FaultKind.SLOW:
                amount = USUAL_DELAY_S if amount is None else amount
                command = self._control.slow(node, amount)
            elif kind is FaultKind.LOSE:
                amount = USUAL_LOSS if amount is None else amount
                command = self._control.lose(node, amount)
            elif kind is FaultKind.STOP:
                command = self._control.terminate(node)
            else:
                do: Callable[[str], FaultCommand | None] = getattr(self._control, kind)
                command = do(node)
            if command is None and not self._means.demo:
                # The signal was sent last: finding the process and starting the guard take a while.
                at = self._clock()
            fault = Fault(kind, node, at, by, amount, command)
            self._note(fault)
            return fault

    def _note(self, fault: Fault) -> None:
        standing = self._standing.setdefault(fault.node, {})
        if fault.kind in (FaultKind.KILL, FaultKind.RESTART):
            # A kill also ends a pause and, on the demo cluster, cut links. Elsewhere those are the machine's.
            ended = [one for one in standing.values() if self._means.demo or one.kind not in LINKS]
        else:
            ended = [one for one in standing.values() if UNDONE_BY[one.kind] is fault.kind]
        for one in ended:
            del standing[one.kind]
        if fault.kind in UNDONE_BY:
            standing[fault.kind] = fault
        elif fault.command is not None:
            self._undoing.append((fault.command, ended))

    def revive(self, by: str = "you") -> tuple[tuple[Fault, ...], tuple[str, ...]]:
        """Resumes, heals or restarts every node with a fault caused here, and restarts nodes that ended by themselves.
        Returns what was done and, in sentences, what failed."""
        done: list[Fault] = []
        failed: list[str] = []
        ended = self._ended()
        undoing = dict.fromkeys(
            (UNDONE_BY[fault.kind], fault.node) for fault in self.standing() if fault.node not in ended
        )
        for kind, node in (*undoing, *((FaultKind.RESTART, node) for node in ended)):
            try:
                done.append(self.cause(kind, node, by))
            except FaultRefusedError as error:
                failed.append(str(error))
        return tuple(done), tuple(failed)

    def resume_all(self, by: str = "exit") -> tuple[Fault, ...]:
        """Resumes every node that was paused here, at the end of the program. Other faults stay."""
        done = []
        for fault in self.standing():
            if fault.kind is FaultKind.PAUSE:
                try:
                    done.append(self.cause(FaultKind.RESUME, fault.node, by))
                except FaultRefusedError:
                    continue  # its process is gone, so nothing is paused any more
        return tuple(done)

    def _serving(self) -> list[str]:
        """Live nodes, without those that a fault has just taken away, which polling notices only after a moment."""
        live = set(self._live())
        return [node for node in self._nodes if node in live and not self._away(node)]

    def _away(self, node: str) -> bool:
        return any(kind in AWAY for kind in self._standing.get(node, ()))

    def _check(self, kind: FaultKind, node: str) -> None:
        if node not in self._names:
            known = ", ".join(self._nodes)
            raise FaultRefusedError(f"{node} is not one of this cluster's nodes ({known})")
        name = self._names[node]
        self._settle()
        if why := self._means.why_not(kind):
            raise FaultRefusedError(f"{name}: {why}")
        standing = self._standing.get(node, {})
        if kind not in UNDONE_BY:
            ended = kind is FaultKind.RESTART and node in self._ended()
            if not ended and not any(UNDONE_BY[hurt] is kind for hurt in standing):
                hurt = next(DONE[fault] for fault, undoing in UNDONE_BY.items() if undoing is kind)
                raise FaultRefusedError(f"{name} was not {hurt} from here, so there is nothing to undo")
            return
        if FaultKind.KILL in standing:
            raise FaultRefusedError(f"{name} was killed already: bring it back first")
        if kind in standing:
            raise FaultRefusedError(f"{name} is {DONE[kind]} already")
        if self._away(node):
            return  # the node is already away, so the cluster loses nothing more
        serving = self._serving()
        if node not in serving:
            raise FaultRefusedError(
                f"{name} does not answer like a node of the cluster, so the process there is left alone"
            )
        if len(serving) == 1 and kind in AWAY:
            raise FaultRefusedError(f"{name} is the last live node, and a cluster without any can't be measured")

    def _settle(self) -> None:
        """What a command has failed to undo still stands; a killed or paused node that answers again was brought back
        by someone else."""
        for command, faults in tuple(self._undoing):
            if command.returned is None and command.seen is None:
                continue
            self._undoing.remove((command, faults))
            for fault in faults if command.failed else ():
                self._standing[fault.node].setdefault(fault.kind, fault)
        live, long_ago = set(self._live()), self._clock() - _NOTICED_S
        for node, standing in self._standing.items():
            for kind in (FaultKind.KILL, FaultKind.PAUSE):
                held = standing.get(kind)
                done = None if held is None else held.at if held.command is None else held.command.returned
                if node in live and done is not None and done < long_ago:
                    del standing[kind]
