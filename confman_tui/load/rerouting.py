"""Gives up a pending connection when the polls route its user to another node.

A node that drops packets never refuses a connection, so its users would wait for their whole request timeout. Nothing
has been sent on a pending connection, so the request can go to the other node instead."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import gevent

from confman_tui.load.targets import TargetBoard, Targets

TARGET_CHECK_EVERY_S = 0.02


class Rerouted(Exception):
    """Raised in a user that was still connecting when the polls chose ``node`` for its request."""

    def __init__(self, node: str) -> None:
        super().__init__(node)
        self.node = node


class PendingConnections:
    """Watches the connections that are being opened, with one timer for all. Used on the users' thread only."""

    def __init__(self, board: TargetBoard) -> None:
        self.better_nodes: dict[Any, Callable[[Targets], str | None]] = {}
        """By the greenlet of each user that follows the polls: what returns another node for its request, or None."""
        self._board = board
        self._checked_targets: dict[Any, Targets | None] = {}
        """By the greenlet of each user that is connecting: the targets under which it last kept its node."""
        self._timer: Any = None

    @contextmanager
    def watch(self) -> Iterator[None]:
        """Raise `Rerouted` within this context as soon as the calling user has a better node."""
        user = gevent.getcurrent()
        if user not in self.better_nodes:
            yield
            return
        self._checked_targets[user] = None
        if self._timer is None:
            self._start_timer()
        try:
            yield
        finally:
            del self._checked_targets[user]

    def _start_timer(self) -> None:
        self._timer = gevent.get_hub().loop.timer(TARGET_CHECK_EVERY_S)
        self._timer.start(self._reroute_users)

    def _reroute_users(self) -> None:
        self._timer.close()
        targets = self._board.current
        unchecked = [user for user, checked in self._checked_targets.items() if checked is not targets]
        for user in unchecked:
            self._checked_targets[user] = targets
            if (node := self.better_nodes[user](targets)) is not None:
                user.throw(Rerouted(node))  # returns when the user waits again
        if self._checked_targets:
            self._start_timer()
        else:
            self._timer = None
