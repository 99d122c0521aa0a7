"""Follows the user's commands that cause faults: they take effect some time after they began, or never. Says when each
returned and when its effect was seen, and names the one that failed, hung or did nothing."""

from __future__ import annotations

import asyncio

from confman_tui.cluster.elections import Fault, FaultCommand
from confman_tui.cluster.states import NO_ANSWER_STATES, ClusterView
from confman_tui.core.clock import Clock
from confman_tui.faults.control import FaultRefusedError
from confman_tui.session.events import Level, NoticeGiven, Sink
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings.fault_kinds import AWAY, FaultKind

EFFECT_WITHIN_S = 5.0
"""A node that goes on as before for this long after its command has returned was not touched by it."""
_FAILED_WITHIN_S = 1.0
"""The same for one that has failed: it may have cut its own way back."""
_LONGEST_S = 60.0
"""More than a command may take."""
_SHOWN_BY_POLLS = (FaultKind.KILL, FaultKind.PAUSE, FaultKind.RESUME)
"""Only of these, polls show for certain whether they had an effect."""


class CommandWatch:
    """Used on the session's loop."""

    def __init__(self, monitor: Monitor, emit: Sink, clock: Clock) -> None:
        self._monitor = monitor
        self._emit = emit
        self._clock = clock
        self._tasks: set[asyncio.Task[None]] = set()

    def follow(self, fault: Fault) -> None:
        """Follow the command of a fault that has just been caused, if it has one."""
        if fault.command is not None:
            task = asyncio.create_task(self._follow(fault, fault.command), name=f"command of {fault.kind}")
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

    async def effect(self, fault: Fault) -> None:
        """Wait until a fault has its effect.

        Raises:
            FaultRefusedError: its command failed, hung or did nothing.
        """
        command = fault.command
        if command is None:
            return
        await self._monitor.wait_for(lambda view: command.seen is not None or self._over(fault, command), _LONGEST_S)
        if command.failed:
            raise FaultRefusedError(f"the command {command.problem}")

    def _over(self, fault: Fault, command: FaultCommand) -> bool:
        """Whether a command has ended, and polls would have shown an effect by now."""
        if command.returned is None:
            return False
        wait_s = _FAILED_WITHIN_S if command.problem else EFFECT_WITHIN_S
        return fault.kind not in _SHOWN_BY_POLLS or self._clock() > command.returned + wait_s

    async def _follow(self, fault: Fault, command: FaultCommand) -> None:
        view = self._monitor.view
        led_since = view.leader_since if view.leader == fault.node else None

        def settled(view: ClusterView) -> bool:
            if command.seen is None:
                command.seen = _effect(fault, led_since, view)
            return command.returned is not None and (command.seen is not None or self._over(fault, command))

        await self._monitor.wait_for(settled, _LONGEST_S)
        if command.returned is None:
            return  # it has started a node, and goes on with it
        name = self._monitor.names[fault.node]
        if command.seen is None and not command.problem and fault.kind in _SHOWN_BY_POLLS:
            command.problem = f"did nothing: {name} goes on as before"
        text = f"{fault.kind} {name}: the command "
        if command.problem:
            text += f"{command.problem} (it was: {command.line})"
        else:
            text += f"returned after {command.returned - fault.at:.2f} s"
            text += f"; its effect was seen after {command.seen - fault.at:.2f} s" if command.seen is not None else ""
        self._emit(NoticeGiven(Level.WARNING if command.problem else Level.INFO, text, self._clock()))


def _effect(fault: Fault, led_since: float | None, view: ClusterView) -> float | None:
    """When a fault took effect, as far as polls have shown one.

    Args:
        fault: caused by a command.
        led_since: since when its node led at that time; None: it did not.
        view: the present view.
    """
    node = view.node(fault.node)
    silent = node.state in NO_ANSWER_STATES
    if fault.kind in AWAY:
        if silent:
            return max(fault.at, node.since or view.at)
        return view.at if led_since is not None and (view.leader, view.leader_since) != (node.node, led_since) else None
    back = node.last_answer is not None and node.last_answer > fault.at and not silent
    return node.last_answer if back and fault.kind is not FaultKind.HEAL else None
