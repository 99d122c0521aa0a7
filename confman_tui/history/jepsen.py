"""Reads and writes register histories in Jepsen's form, as JSON Lines.

An operation is two lines, or "events", of the same ``process`` (a client): an ``invoke``, and later its completion.
That is ``ok``, ``fail`` (it had no effect) or ``info`` (its effect is unknown). ``f`` is the kind of operation:

    {"process": 0, "type": "invoke", "f": "write", "value": 3}
    {"process": 1, "type": "invoke", "f": "read", "value": null}
    {"process": 0, "type": "ok", "f": "write", "value": 3}
    {"process": 1, "type": "ok", "f": "read", "value": 3}
"""

from collections.abc import Iterable, Iterator, Sequence
from heapq import heappop, heappush
from itertools import count
from math import inf
from typing import Any, Literal

import msgspec

from confman_tui.core.nesting import parse_within_nesting, refuse_deep_nesting
from confman_tui.core.text.encoding import NotUtf8Error, decode_text
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

MAX_LINES = 3_000_000
MAX_BYTES = 512 * 1024**2
MAX_LINE_BYTES = 64 * 1024

_KIND_BY_FUNCTION = {"read": Kind.REGISTER_READ, "write": Kind.REGISTER_WRITE, "cas": Kind.CAS}
_OUTCOME_BY_EVENT_TYPE = {"ok": WriteOutcome.ACKNOWLEDGED, "fail": WriteOutcome.REFUSED, "info": WriteOutcome.UNKNOWN}
JEPSEN_FUNCTION_BY_KIND = {kind: name for name, kind in _KIND_BY_FUNCTION.items()}
_EVENT_TYPE_BY_OUTCOME = {outcome: name for name, outcome in _OUTCOME_BY_EVENT_TYPE.items()}


class MalformedHistoryError(ValueError):
    """A history file is invalid. The message names the line and the problem."""


class _Event(msgspec.Struct, gc=False):
    process: int | str
    type: Literal["invoke", "ok", "fail", "info"]
    f: Literal["read", "write", "cas"]
    value: Any = msgspec.UNSET
    key: int | str | None = None
    time: int | float | None = None


class ParsedHistory:
    """A parsed history file. In its operations, times are line numbers, ``node`` names the Jepsen process, and each
    value is replaced by its index from `values`. Raises MalformedHistoryError or NotUtf8Error."""

    def __init__(self, lines: Iterable[bytes]) -> None:
        self.registers: dict[str, list[Operation]] = {}
        """Operations by JSON-encoded key; the key is empty for lines without one."""
        self.values = {"null": NO_VALUE}
        """The index of each JSON-encoded value, so that ``1``, ``true`` and ``"1"`` stay apart."""
        self._pending: dict[int | str, tuple[_Event, Operation]] = {}
        """By process, the invoke that is not completed yet, and the operation as far as it is known."""
        self._latest_event_time = -inf

        decode = msgspec.json.Decoder(_Event).decode
        number = 0
        size = 0
        try:
            for number, line in enumerate(lines, 1):
                size += len(line)
                if number > MAX_LINES or size > MAX_BYTES or len(line) > MAX_LINE_BYTES:
                    limits = f"{MAX_LINES:,} lines, {MAX_LINE_BYTES >> 10} KB a line and {MAX_BYTES >> 20} MB"
                    raise ValueError(f"over the limits of {limits}")
                if text := decode_text(line, number).strip():
                    self._add_event(parse_within_nesting(decode, text), number)
        except NotUtf8Error:
            raise
        except msgspec.DecodeError as error:
            allowed = "a JSON object with process, type (invoke, ok, fail, info), f (read, write, cas) and value"
            raise MalformedHistoryError(f"line {number}: {str(error)[:100]}; a line is {allowed}") from None
        except ValueError as error:
            raise MalformedHistoryError(f"line {number}: {error}") from None

        # An operation that was never completed stays indeterminate, and lasts beyond the last line.
        for _, operation in self._pending.values():
            self._add_operation(operation, end=number + 1)

    def _add_event(self, event: _Event, line: int) -> None:
        """Begin an operation at an ``invoke``, or complete the pending operation of the event's process.

        The order of the lines is taken as the order in time, so ``time`` is optional, and is only checked against
        that order. A process has one operation at a time, which is how a completion finds its invoke. A write and a
        compare-and-swap have their value from the invoke; a read gets its value from its ``ok``. In the module's
        example, the write of 3 lasts from line 1 to line 3, and the read of 3 from line 2 to line 4.
        """
        if isinstance(event.value, (list, dict)):
            refuse_deep_nesting(event.value)
        if event.time is not None:
            if event.time < self._latest_event_time:
                raise ValueError("its time is before that of an earlier line; lines must be in time order")
            self._latest_event_time = event.time

        pending = self._pending.pop(event.process, None)
        if event.type == "invoke":
            if pending is not None:
                _, unfinished = pending
                raise ValueError(f"the process has not completed its operation of line {unfinished.start}")
            self._pending[event.process] = event, self._operation_from_invoke(event, line)
            return

        if pending is None:
            raise ValueError(f"{event.type} without an invoke of the same process")
        invoke, operation = pending
        if not _completes(event, invoke):
            raise ValueError(f"f, key or value differ from the invoke in line {operation.start}")
        value = operation.value
        if event.type == "ok" and event.f == "read":
            value = self._value_index(event.value)
        self._add_operation(operation, end=line, outcome=_OUTCOME_BY_EVENT_TYPE[event.type], value=value)

    def _operation_from_invoke(self, event: _Event, line: int) -> Operation:
        expected = NO_VALUE
        value = NO_VALUE
        if event.f == "cas":
            if not isinstance(event.value, list) or len(event.value) != 2:
                raise ValueError("the value of a cas must be [expected, new]")
            expected, value = map(self._value_index, event.value)
        elif event.f == "write":
            value = self._value_index(event.value)
        return Operation(
            kind=_KIND_BY_FUNCTION[event.f],
            namespace="",
            key="" if event.key is None else _encode_json(event.key),
            value=value,
            start=line,
            end=line,
            node=f"process {event.process}",
            outcome=WriteOutcome.UNKNOWN,
            revision=expected,
        )

    def _value_index(self, value: Any) -> int:
        if value is msgspec.UNSET:
            raise ValueError("the value is missing; an empty register is null")
        if isinstance(value, float) and value.is_integer():
            value = int(value)  # 1.0 is the same value as 1
        return self.values.setdefault(_encode_json(value), len(self.values))

    def _add_operation(self, operation: Operation, **changes: Any) -> None:
        self.registers.setdefault(operation.key, []).append(msgspec.structs.replace(operation, **changes))


def _completes(event: _Event, invoke: _Event) -> bool:
    """Return whether the event can be the completion of this invoke. A completion may omit the key and the value."""
    if event.f != invoke.f or event.key not in (invoke.key, None):
        return False
    if event.type == "ok" and event.f != "read":
        return event.value in (invoke.value, None, msgspec.UNSET)
    return True


def _encode_json(value: Any) -> str:
    return msgspec.json.encode(value, order="sorted").decode()


class _ProcessNumbers:
    """Hands out Jepsen's process numbers: the lowest number that is idle, or else a new number."""

    def __init__(self) -> None:
        self._idle: list[int] = []
        self._unused = count()

    def take(self) -> int:
        return heappop(self._idle) if self._idle else next(self._unused)

    def release(self, process: int) -> None:
        heappush(self._idle, process)


def jepsen_lines(operations: Sequence[Operation]) -> Iterator[str]:
    """Yield register operations as JSON lines, with ``time`` in nanoseconds from the first invoke. A process has one
    operation at a time, and none after an ``info``, as Jepsen's checkers require."""
    # Events are numbered: first the invokes of all operations, then their completions in the same order.
    event_times = [operation.start for operation in operations]
    event_times += [max(operation.start, operation.end) for operation in operations]
    events_by_time = sorted(range(len(event_times)), key=event_times.__getitem__)
    origin = min(event_times, default=0.0)

    processes = _ProcessNumbers()
    process_by_operation: dict[int, int] = {}
    for index, event_number in enumerate(events_by_time):
        is_invoke = event_number < len(operations)
        operation_number = event_number % len(operations)
        operation = operations[operation_number]
        if is_invoke:
            event_type = "invoke"
            process = processes.take()
            process_by_operation[operation_number] = process
        else:
            event_type = _EVENT_TYPE_BY_OUTCOME.get(operation.outcome, "fail")
            process = process_by_operation.pop(operation_number)
            if event_type != "info":
                processes.release(process)
        line = {
            "index": index,
            "process": process,
            "type": event_type,
            "f": JEPSEN_FUNCTION_BY_KIND[operation.kind],
            "value": _event_value(operation, event_type),
            "key": f"{operation.namespace}/{operation.key}",
            "time": round((event_times[event_number] - origin) * 1e9),
        }
        yield msgspec.json.encode(line).decode()


def _event_value(operation: Operation, event_type: str) -> object:
    """Return an event's ``value``. `NO_VALUE`, which is 0, becomes null."""
    if operation.kind is Kind.REGISTER_READ and event_type != "ok":
        return None
    if operation.kind is Kind.CAS:
        return [operation.revision or None, operation.value or None]
    return operation.value or None
