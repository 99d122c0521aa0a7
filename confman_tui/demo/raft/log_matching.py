"""Raft's rules on log matching and terms, applied to messages before PySyncObj gets them.

PySyncObj 0.3.17 always truncates its log after `prevLogIdx`, even if it already has the same entries. Its leader
resends entries whenever a response arrives while more are in transit, so under load entries often come twice. A
follower that is killed between truncating and appending then lacks entries that it had acknowledged. Raft (section 5.3)
truncates only on a conflict, and these functions rewrite each message so that PySyncObj does too.
"""

import io
import pickle
from typing import Any, NamedTuple, Protocol

Message = dict[str, Any]


class PlainUnpickler(pickle.Unpickler):
    """Loads only containers, numbers and strings, nothing that could run code."""

    def find_class(self, module: str, name: str) -> Any:
        raise pickle.UnpicklingError(f"{module}.{name} has no place in a message between nodes")


def plain_loads(data: bytes | memoryview) -> Any:
    """Unpickle a peer's message. Raises UnpicklingError or EOFError if it is truncated or not plain data."""
    return PlainUnpickler(io.BytesIO(data)).load()


class Log(Protocol):
    """The part of the journal used here: entries of (command, index, term) with consecutive indexes."""

    def __len__(self) -> int: ...

    def __getitem__(self, item: int, /) -> tuple[bytes, int, int]: ...


class MatchResult(NamedTuple):
    """The message to deliver to PySyncObj, and the reply to send to the leader, if any."""

    deliver: Message
    reply: Message | None = None


def without_known_entries(log: Log, message: Message) -> MatchResult:
    """Strip the entries that the log already has from an `append_entries` message, whose term must not be stale."""
    entries: list[tuple[bytes, int, int]] = list(message.get("entries", ()))
    previous: int = message["prevLogIdx"]
    first, last = log[0][1], log[-1][1]
    if not first <= previous <= last or log[previous - first][2] != message["prevLogTerm"]:
        return MatchResult(message)  # PySyncObj then requests earlier entries, and truncates nothing
    known = 0
    while known < len(entries) and entries[known][1] <= last and log[entries[known][1] - first][2] == entries[known][2]:
        known += 1
    matched = previous + known
    if known < len(entries) or matched == last:
        # Either there are entries to append, perhaps after a conflict, or there is nothing to cut.
        return MatchResult(_with_replaced_entries(message, log, first, matched, entries[known:]))
    if log[-1][2] == message["term"]:
        # If the last entry is of this term, it came from this leader, and the whole log is the beginning of the
        # leader's.
        return MatchResult(_with_replaced_entries(message, log, first, last, []))
    # Whether the rest matches is shown by the leader's next entries. Keep it, but don't count it as matched.
    return MatchResult(as_heartbeat(message, min(message["commit_index"], matched)), next_index_response(matched + 1))


def as_heartbeat(message: Message, commit_index: int) -> Message:
    """Reduce an `append_entries` to a heartbeat, which does not change the log."""
    return {"type": "append_entries", "term": message["term"], "commit_index": commit_index}


def _with_replaced_entries(
    message: Message, log: Log, first_index: int, prev_index: int, entries: list[tuple[bytes, int, int]]
) -> Message:
    """Return the message with ``entries`` following ``prev_index``. ``first_index`` is the Raft index of ``log[0]``."""
    return {**message, "prevLogIdx": prev_index, "prevLogTerm": log[prev_index - first_index][2], "entries": entries}


def next_index_response(index: int) -> Message:
    """Return a follower's response that its log matches before ``index``, which is the next entry it needs."""
    return {"type": "next_node_idx", "next_node_idx": index, "reset": False, "success": True}


def newer_term_response(term: int) -> Message:
    """Return the response that makes a leader of an older term step down (Raft, section 5.1). PySyncObj 0.3.17 ignores
    such a leader's messages without responding. A node whose term rose alone, because its request for votes was lost,
    would then never follow again: it ignores the leader, and the others, who hear that leader, refuse its pre-votes."""
    return {"type": "newer_term", "term": term}


def step_down_message(term: int) -> Message:
    """Return a vote request with an empty log, which makes PySyncObj adopt ``term`` and step down, but not vote."""
    return {"type": "request_vote", "term": term, "last_log_term": -1, "last_log_index": 0}
