"""Register histories in Jepsen's form, as JSON Lines: an ``invoke``, then ``ok``, ``fail`` or ``info``."""

from __future__ import annotations

import codecs
from collections.abc import Iterable, Iterator, Sequence
from heapq import heappop, heappush
from itertools import count
from math import inf
from typing import Any, Literal

import msgspec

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
    value is replaced by its index from `values`. Raises MalformedHistoryError."""

    def __init__(self, lines: Iterable[bytes]) -> None:
        self.registers: dict[str, list[Operation]] = {}
        """Operations by JSON-encoded key; the key is empty for lines without one."""
        self.values = {"null": NO_VALUE}
        """The index of each JSON-encoded value, so that ``1``, ``true`` and ``"1"`` stay apart."""
        self._pending: dict[int | str, tuple[_Event, Operation]] = {}
        self._latest_event_time = -inf
        decode, number, size = msgspec.json.Decoder(_Event).decode, 0, 0
        try:
            for number, line in enumerate(lines, 1):
                size += len(line)
                if number > MAX_LINES or size > MAX_BYTES or len(line) > MAX_LINE_BYTES:
                    limits = f"{MAX_LINES:,} lines, {MAX_LINE_BYTES >> 10} KiB a line and {MAX_BYTES >> 20} MiB"
                    raise ValueError(f"over the limits of {limits}")
                if text := line.removeprefix(codecs.BOM_UTF8).strip():
                    self._add_event(decode(text), number)
        except (msgspec.DecodeError, UnicodeError, RecursionError) as error:
            allowed = "a JSON object with process, type (invoke, ok, fail, info), f (read, write, cas) and value"
            raise MalformedHistoryError(f"line {number}: {str(error)[:100]}; a line is {allowed}") from None
        except ValueError as error:
            raise MalformedHistoryError(f"line {number}: {error}") from None
        for _, operation in self._pending.values():
            self._add_operation(operation, end=number + 1)

    def _add_event(self, event: _Event, line: int) -> None:
        if event.time is not None:
            if event.time < self._latest_event_time:
                raise ValueError("its time is before that of an earlier line; lines must be in time order")
            self._latest_event_time = event.time
        pending = self._pending.pop(event.process, None)
        if event.type == "invoke":
            if pending is not None:
                raise ValueError(f"the process has not completed its operation of line {pending[1].start}")
            self._pending[event.process] = event, self._operation_from_invoke(event, line)
            return
        if pending is None:
            raise ValueError(f"{event.type} without an invoke of the same process")
        invoke, operation = pending
        ok, is_read = event.type == "ok", event.f == "read"
        other_value = ok and not is_read and event.value not in (invoke.value, None, msgspec.UNSET)
        if event.f != invoke.f or event.key not in (invoke.key, None) or other_value:
            raise ValueError(f"f, key or value differ from the invoke in line {operation.start}")
        value = self._value_index(event.value) if ok and is_read else operation.value
        self._add_operation(operation, end=line, outcome=_OUTCOME_BY_EVENT_TYPE[event.type], value=value)

    def _operation_from_invoke(self, event: _Event, line: int) -> Operation:
        expected = value = NO_VALUE
        if event.f == "cas":
            if not isinstance(event.value, list) or len(event.value) != 2:
                raise ValueError("the value of a cas must be [expected, new]")
            expected, value = map(self._value_index, event.value)
        elif event.f == "write":
            value = self._value_index(event.value)
        key, process = "" if event.key is None else _encode_json(event.key), f"process {event.process}"
        return Operation(
            _KIND_BY_FUNCTION[event.f], "", key, value, line, line, process, WriteOutcome.UNKNOWN, revision=expected
        )

    def _value_index(self, value: Any) -> int:
        if value is msgspec.UNSET:
            raise ValueError("the value is missing; an empty register is null")
        whole = isinstance(value, float) and value.is_integer()
        return self.values.setdefault(_encode_json(int(value) if whole else value), len(self.values))

    def _add_operation(self, operation: Operation, **changes: Any) -> None:
        self.registers.setdefault(operation.key, []).append(msgspec.structs.replace(operation, **changes))


def _encode_json(value: Any) -> str:
    return msgspec.json.encode(value, order="sorted").decode()


def jepsen_lines(operations: Sequence[Operation]) -> Iterator[str]:
    """Yield register operations as JSON lines, with ``time`` in nanoseconds from the first invoke. A process has one
    operation at a time, and none after an ``info``, as Jepsen's checkers require."""
    total = len(operations)
    times = [
        *(operation.start for operation in operations),
        *(max(operation.start, operation.end) for operation in operations),
    ]
    origin, fresh, idle, busy = min(times, default=0.0), count(), list[int](), dict[int, int]()
    for index, place in enumerate(sorted(range(2 * total), key=times.__getitem__)):
        operation = operations[place % total]
        if place < total:
            kind, process = "invoke", heappop(idle) if idle else next(fresh)
            busy[place] = process
        else:
            kind, process = _EVENT_TYPE_BY_OUTCOME.get(operation.outcome, "fail"), busy.pop(place - total)
            if kind != "info":
                heappush(idle, process)
        value: object = None if operation.kind is Kind.REGISTER_READ and kind != "ok" else operation.value or None
        line = {
            "index": index,
            "process": process,
            "type": kind,
            "f": JEPSEN_FUNCTION_BY_KIND[operation.kind],
            "value": [operation.revision or None, value] if operation.kind is Kind.CAS else value,
            "key": f"{operation.namespace}/{operation.key}",
            "time": round((times[place] - origin) * 1e9),
        }
        yield msgspec.json.encode(line).decode()
