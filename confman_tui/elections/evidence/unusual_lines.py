"""Stores the nodes' new messages, and gives a loss those that their node does not usually log.

A message is usual if the node also logged it in the ten minutes before, unless that was around another loss. So a
warning that comes every 30 s is usual, and an error that comes before each of five elections is unusual five times.
"""

from collections import defaultdict
from collections.abc import Iterable
from math import inf

from confman_tui.elections.events import NewMessage, UnusualLine
from confman_tui.elections.evidence.recorded import Loss

USUAL_PERIOD_S = 600.0
LOOK_BACK_S = 5.0
_AFTER_END_S = 1.0
"""A slow operation is logged when it ends."""
_AFTERMATH_S = 5.0
_MAX_STORED = 200
_MAX_IN_EVIDENCE = 4
"""Both limits are for one node and level."""


class UnusualLineLog:
    def __init__(self) -> None:
        self._messages: defaultdict[tuple[str, str], list[NewMessage]] = defaultdict(list)
        self._unusual_until: dict[tuple[str, int], float] = {}
        """By node and pattern: the end of the latest loss around which the message was unusual."""

    def add(self, messages: Iterable[NewMessage]) -> None:
        for message in messages:
            stored = self._messages[message.line.node, message.line.level]
            stored.append(message)
            del stored[_MAX_STORED // 2 : -_MAX_STORED // 2]

    def forget_before(self, origin: float) -> None:
        for stored in self._messages.values():
            stored[:] = [message for message in stored if message.line.at >= origin - LOOK_BACK_S]
        self._unusual_until = {key: at for key, at in self._unusual_until.items() if at > origin - USUAL_PERIOD_S}

    def around(self, loss: Loss) -> tuple[UnusualLine, ...]:
        """Return each message once: the leader's line, or else the first."""
        end = loss.origin + loss.end_s
        found: list[NewMessage] = []
        for stored in self._messages.values():
            within = (
                message for message in stored if loss.origin - LOOK_BACK_S <= message.line.at <= end + _AFTER_END_S
            )
            found += [message for message in within if self._is_unusual(message)][:_MAX_IN_EVIDENCE]
        by_pattern: dict[int, UnusualLine] = {}
        for message in sorted(found, key=lambda message: (message.line.node != loss.leader, message.line.at)):
            key = (message.line.node, message.pattern)
            self._unusual_until[key] = max(end + _AFTERMATH_S, self._unusual_until.get(key, -inf))
            by_pattern.setdefault(message.pattern, message.line)
        return tuple(by_pattern.values())

    def _is_unusual(self, message: NewMessage) -> bool:
        if message.previous_at is None or message.line.at - message.previous_at > USUAL_PERIOD_S:
            return True
        return message.previous_at <= self._unusual_until.get((message.line.node, message.pattern), -inf)
