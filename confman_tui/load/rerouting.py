"""Gives up a pending connection when the polls, or the balancer of ``--routing``, choose another node for its user.

A node that drops packets never refuses a connection, so its users would wait for their whole request timeout. Nothing
has been sent on a pending connection, so the request can go to the other node instead."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import gevent
from msgspec import Struct

from confman_tui.core.clock import now
from confman_tui.load.routing import CONNECT_PATIENCE_S
from confman_tui.load.targets import TargetBoard, Targets

TARGET_CHECK_EVERY_S = 0.02


class Rerouted(Exception):
    """Raised in a user that was still connecting when ``node`` was chosen for its request."""

    def __init__(self, node: str) -> None:
        super().__init__(node)
        self.node = node


class _Pending(Struct):
    began: float
    next_check_at: float
    """When its user is asked again even if the targets stay the same."""
    checked_targets: Targets | None = None


class PendingConnections:
    """Watches the connections that are being opened, with one timer for all. Used on the users' thread only."""

    def __init__(self, board: TargetBoard) -> None:
        self.better_nodes: dict[Any, Callable[[Targets, float], str | None]] = {}
        """By each user's greenlet: what returns another node or None, given the targets and the seconds waited."""
        self._board = board
        self._pending: dict[Any, _Pending] = {}
        self._timer: Any = None

    @contextmanager
    def while_connecting(self) -> Iterator[None]:
        """Raise `Rerouted` within this context as soon as the calling user has a better node."""
        user = gevent.getcurrent()
        if user not in self.better_nodes:
            yield
            return
        at = now()
        self._pending[user] = _Pending(began=at, next_check_at=at + CONNECT_PATIENCE_S)
        if self._timer is None:
            self._start_timer()
        try:
            yield
        finally:
            del self._pending[user]

    def _start_timer(self) -> None:
        self._timer = gevent.get_hub().loop.timer(TARGET_CHECK_EVERY_S)
        self._timer.start(self._reroute_users)

    def _reroute_users(self) -> None:
        self._timer.close()
        targets = self._board.current
        at = now()
        for user, pending in list(self._pending.items()):
            if at >= pending.next_check_at:
                pending.next_check_at = at + CONNECT_PATIENCE_S
            elif pending.checked_targets is targets:
                continue
            pending.checked_targets = targets
            if (node := self.better_nodes[user](targets, at - pending.began)) is not None:
                user.throw(Rerouted(node))  # returns when the user waits again
        if self._pending:
            self._start_timer()
        else:
            self._timer = None
