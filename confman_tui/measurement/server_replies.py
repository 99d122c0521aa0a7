"""Collects what the servers replied to failed requests, in limited memory. No I/O."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from confman_tui.clients.failure_causes import Cause, ServerReply
from confman_tui.core.secret import hide

MAX_REPLIES_PER_CAUSE_AND_NODE = 5
MAX_REPLIES = 100
MAX_REPLY_CHARS = 200


class ReplyCollector:
    """Adds up equal replies: those of single requests, or the sums of seconds, workers or runs. The first distinct
    replies are kept. Those beyond the limits are counted in one entry without a text for each cause and node."""

    def __init__(self, replies: Iterable[ServerReply] = ()) -> None:
        self._replies: dict[tuple[Cause, str, int | None, str | None], ServerReply] = {}
        self._distinct = Counter[tuple[Cause, str]]()
        self.extend(replies)

    @property
    def replies(self) -> tuple[ServerReply, ...]:
        """The sums so far, in the order of their first occurrence."""
        return tuple(sorted(self._replies.values(), key=lambda reply: reply.first_at))

    def extend(self, replies: Iterable[ServerReply]) -> None:
        for reply in replies:
            self.add(reply)

    def add(self, reply: ServerReply) -> None:
        group = (reply.cause, reply.node)
        key = (*group, reply.status, reply.text)
        if key not in self._replies:
            has_room = self._distinct[group] < MAX_REPLIES_PER_CAUSE_AND_NODE and self._distinct.total() < MAX_REPLIES
            if has_room and reply.text is not None:
                self._distinct[group] += 1
            else:
                key = (*group, None, None)
        known = self._replies.get(key) or ServerReply(*key, 0, reply.first_at, reply.last_at)
        self._replies[key] = ServerReply(
            *key, known.count + reply.count, min(known.first_at, reply.first_at), max(known.last_at, reply.last_at)
        )


def safe_to_keep(reply: ServerReply) -> ServerReply:
    """Return the reply with a short, printable text. Call it in the main process, which knows all secrets."""
    if reply.text is None:
        return reply
    text = "".join(char if char.isprintable() else "?" for char in hide(reply.text))
    if len(text) > MAX_REPLY_CHARS:
        text = text[: MAX_REPLY_CHARS - 1] + "…"
    return replace(reply, text=text)
