"""The messages between master and workers, sent as Locust custom messages. A field ``run`` is the run's number.

Locust's own reports carry rounded statistics. These messages add the exact counts (`SecondCounts`), every write, the
plan and the targets. The counts of 10,000 requests take 3 KB (a few hundred distinct latencies) to 48 KB (all differ).

The messages for joining use plain values that are the same in every version, so that two versions can refuse each other
with a reason. Everything else is a `MessageKind.MESSAGE`: one of the structs below, as MessagePack. Each field has
bounds, far beyond what an honest peer needs, but small enough for the other side to hold. Decoding a value outside its
bounds raises ValueError, TypeError or, for endless nesting, RecursionError. The module `plausibility` then checks
whether a report can be true.
"""

from collections.abc import Mapping
from dataclasses import replace
from enum import StrEnum
from typing import Annotated, Any

import msgspec
from msgspec import Meta

from confman_tui import __version__
from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS
from confman_tui.core.secret import NO_SECRET, decode_secret, encode_secret, hide, hide_in_own_text
from confman_tui.history.operation import Operation, OperationSink
from confman_tui.load.metrics.load_end import NOTHING_UNFINISHED, LoadEnd
from confman_tui.load.metrics.second_counts import (
    MAX_TEXT_LENGTH,
    Number,
    SecondCounts,
    Seconds,
    Text,
    Timestamp,
    UserCount,
)
from confman_tui.load.targets import Targets
from confman_tui.load.workers.plan import WorkerShare
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.values import MAX_RATE, MAX_USERS

PROTOCOL = 22
"""The protocol version; increase it whenever the form of a message changes."""

MAX_WRITES_PER_REPORT = 2_000


def sanitize_text(text: str, max_length: int = MAX_TEXT_LENGTH) -> str:
    """Make another program's text safe to show: a `safe_line` without secrets or suspects."""
    return safe_line(hide(text), max_length)


def sanitize_own_text(text: str, max_length: int = MAX_TEXT_LENGTH) -> str:
    """Make a sentence of another of this program's processes safe to show, and keep its endpoints and paths."""
    return safe_line(hide_in_own_text(text), max_length)


def safe_line(text: str, max_length: int = MAX_TEXT_LENGTH) -> str:
    """Return one short line that has no control characters, and is not a formula when a spreadsheet opens it (OWASP,
    "CSV Injection")."""
    cleaned = "".join(letter if letter.isprintable() else "?" for letter in text)
    cleaned = "'" + cleaned if cleaned.startswith(("=", "+", "-", "@")) else cleaned
    return cleaned if len(cleaned) <= max_length else cleaned[: max_length - 1] + "…"


class MessageKind(StrEnum):
    """The kinds of messages that this program adds to Locust's."""

    HELLO = "confman.hello"
    """From a worker: its `version_info`, its name, and, if the master started it, the secret it was given."""
    REFUSED = "confman.refused"
    """From the master: the worker is refused; the data is the reason."""
    WAIT = "confman.wait"
    """From the master: the worker has to wait; the data is the reason."""
    MESSAGE = "confman.message"
    """In either direction: the data is one of this module's structs, encoded as MessagePack."""


def version_info() -> dict[str, Any]:
    return {"version": __version__, "protocol": PROTOCOL}


def format_version(info: Mapping[str, Any], other_info: Mapping[str, Any]) -> str:
    """Format one `version_info` for comparison with another; the protocol is added if the versions are equal."""
    version = "".join(letter for letter in str(info.get("version"))[:30] if letter.isprintable())
    return version if version != other_info.get("version") else f"{version} (messages of form {info.get('protocol')})"


# -- from a worker


class ClockRequest(msgspec.Struct, frozen=True, tag=True):
    """A worker's request for the master's time. ``at`` is the time of sending, on the worker's clock."""

    at: Timestamp


class PlanTaken(msgspec.Struct, frozen=True, tag=True):
    """The worker has accepted the plan of run number ``run``, and is ready to begin."""

    run: Number


class SecondCounted(msgspec.Struct, frozen=True, tag=True):
    """A worker's counts since its previous report, normally one second. ``last`` marks its final report."""

    run: Number
    number: Annotated[int, Meta(ge=1, le=10**8)]
    """The second's number, from 1; a worker may skip a number."""
    last: bool
    counts: SecondCounts


class WritesReported(msgspec.Struct, frozen=True, tag=True):
    """The start times of new writes, and the writes that ended, since the last report; on the master's clock."""

    run: Number
    started: Annotated[list[Timestamp], Meta(max_length=MAX_WRITES_PER_REPORT)]
    ended: Annotated[list[Operation], Meta(max_length=MAX_WRITES_PER_REPORT)]

    def replay(self, history: OperationSink) -> None:
        for at in self.started:
            history.started(at)
        for write in self.ended:
            history.ended(write)


class Pulse(msgspec.Struct, frozen=True, tag=True):
    """A worker's status, sent several times a second. ``oldest_s`` is the age of its oldest request in flight."""

    run: Number
    users: UserCount
    in_flight: UserCount
    oldest_s: Seconds


class TroubleSeen(msgspec.Struct, frozen=True, tag=True):
    """A request failed or is stalled; ``what`` describes the problem."""

    run: Number
    what: Text


class WorkerDrained(msgspec.Struct, frozen=True, tag=True):
    """The worker's last request has ended, and everything was reported. ``requests`` is how many it sent in all."""

    run: Number
    ended: Timestamp
    """When the last request ended, on the master's clock."""
    requests: Annotated[int, Meta(ge=0, le=10**12)]
    reported: Annotated[int, Meta(ge=0, le=10**12)]
    """The number of requests that the worker has included in its Locust statistics reports."""
    load_end: LoadEnd = NOTHING_UNFINISHED


class RunBroken(msgspec.Struct, frozen=True, tag=True):
    """The worker can't carry out the plan. ``defect`` says whether the cause is a bug in the worker's own code."""

    run: Number
    error: Text
    defect: bool = True


RunMessage = PlanTaken | SecondCounted | WritesReported | Pulse | TroubleSeen | WorkerDrained | RunBroken
FromWorker = ClockRequest | RunMessage


# -- from the master


class ClockResponse(msgspec.Struct, frozen=True, tag=True):
    """The response to a `ClockRequest`: ``asked`` echoes the worker's send time, and ``at`` is the master's time."""

    asked: Timestamp
    at: Timestamp


class PrepareRun(msgspec.Struct, frozen=True, tag=True):
    """Prepare this plan, and wait for `BeginRun`."""

    run: Number
    plan: RunPlan
    """The run's plan with this worker's share of the rate and the count, without what only the master needs."""
    share: WorkerShare
    targets: Targets
    observed: bool
    """Whether the worker must report each write to the master."""

    @classmethod
    def of(
        cls, run: int, plan: RunPlan, share: WorkerShare, targets: Targets, observed: bool, *, local: bool
    ) -> PrepareRun:
        """Build the message without the CSV prefix. A remote worker gets no API key, account or certificates either."""
        if not local:
            plan = replace(plan, api_key=NO_SECRET, access=replace(plan.access, account=None), tls=DEFAULT_TLS_OPTIONS)
        return cls(run, replace(plan, csv_prefix=None), share, targets, observed)


class BeginRun(msgspec.Struct, frozen=True, tag=True):
    started: Timestamp
    """The run's start, on the master's clock."""


class UseTargets(msgspec.Struct, frozen=True, tag=True):
    """Send requests to these targets from now on."""

    targets: Targets


class UseRate(msgspec.Struct, frozen=True, tag=True):
    """Open loop: the worker's part of the rate from now on."""

    rate: Annotated[float, Meta(ge=0, le=MAX_RATE)]


class UseUsers(msgspec.Struct, frozen=True, tag=True):
    """Closed loop: the whole run's number of users from now on; 0 pauses the load."""

    users: Annotated[int, Meta(ge=0, le=MAX_USERS)]


class EndRun(msgspec.Struct, frozen=True, tag=True):
    """Send no more requests, and wait for those in flight: at most ``within_s``, or with None until they time out."""

    within_s: Seconds | None = None


FromMaster = ClockResponse | PrepareRun | BeginRun | UseTargets | UseRate | UseUsers | EndRun


encode = msgspec.msgpack.Encoder(enc_hook=encode_secret).encode
decode_from_worker = msgspec.msgpack.Decoder(FromWorker).decode
decode_from_master = msgspec.msgpack.Decoder(FromMaster, dec_hook=decode_secret).decode


class WriteBatch:
    """A worker's `OperationSink`: `started` and `ended` buffer each write's start time and result for a report."""

    def __init__(self) -> None:
        self._started: list[float] = []
        self._ended: list[Operation] = []

    def started(self, at: float) -> None:
        self._started.append(at)

    def ended(self, operation: Operation) -> None:
        self._ended.append(operation)

    @property
    def empty(self) -> bool:
        return not self._started and not self._ended

    def take(self, run: int, offset_s: float) -> WritesReported:
        """Remove and return up to `MAX_WRITES_PER_REPORT` starts and ends, with ``offset_s`` added to their times. A
        write's start is never reported after its end."""
        starts, self._started = self._started[:MAX_WRITES_PER_REPORT], self._started[MAX_WRITES_PER_REPORT:]
        max_ended = 0 if self._started else MAX_WRITES_PER_REPORT
        ends, self._ended = self._ended[:max_ended], self._ended[max_ended:]
        return WritesReported(
            run, [at + offset_s for at in starts], [_with_clock_offset(write, offset_s) for write in ends]
        )


def _with_clock_offset(write: Operation, offset_s: float) -> Operation:
    due = None if write.due is None else write.due + offset_s
    return msgspec.structs.replace(write, start=write.start + offset_s, end=write.end + offset_s, due=due)
