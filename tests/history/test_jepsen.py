"""Which history files are accepted, what they mean, and how a history is written."""

import json

import pytest

from confman_tui.history import jepsen
from confman_tui.history.jepsen import MalformedHistoryError, ParsedHistory, jepsen_lines
from confman_tui.history.operation import NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.named_cases import cases


def event(type_, f, **fields):
    return json.dumps({"process": 0, "type": type_, "f": f, **fields}).encode()


WRITE = event("invoke", "write", value=1)
WRITTEN = event("ok", "write", value=1)
READ = event("invoke", "read")


@cases(
    ("lines", "bad_line"),
    {
        "time goes back": ([event("invoke", "read", time=2), event("fail", "read", time=1)], 2),
        "a process invokes twice": ([WRITE, WRITE], 2),
        "a completion without an invoke": ([WRITTEN], 1),
        "another function completes": ([WRITE, event("ok", "read", value=1)], 2),
        "another key completes": ([WRITE, event("ok", "write", value=1, key="b")], 2),
        "another value was written": ([WRITE, event("ok", "write", value=2)], 2),
        "a write without a value": ([event("invoke", "write")], 1),
        "a read returns no value": ([READ, event("ok", "read")], 2),
        "a swap has a text of two letters": ([event("invoke", "cas", value="ab")], 1),
        "a swap has a number": ([event("invoke", "cas", value=1)], 1),
    },
)
def test_a_malformed_history_is_refused_with_its_line(lines, bad_line):
    with pytest.raises(MalformedHistoryError, match=f"^line {bad_line}:"):
        ParsedHistory(lines)


def test_a_swap_of_three_values_is_refused_with_the_form_that_it_needs():
    with pytest.raises(MalformedHistoryError, match=r"\[expected, new\]"):
        ParsedHistory([event("invoke", "cas", value=[1, 2, 3])])


@pytest.mark.parametrize(
    ("limit", "needed"), [("MAX_LINES", 2), ("MAX_BYTES", len(WRITE + WRITTEN)), ("MAX_LINE_BYTES", len(WRITE))]
)
def test_a_history_over_a_limit_is_refused(monkeypatch, limit, needed):
    monkeypatch.setattr(jepsen, limit, needed)
    assert ParsedHistory([WRITE, WRITTEN]).registers
    monkeypatch.setattr(jepsen, limit, needed - 1)
    with pytest.raises(MalformedHistoryError):
        ParsedHistory([WRITE, WRITTEN])


@cases(
    ("lines", "outcome", "value"),
    {
        "a write": ([WRITE, WRITTEN], WriteOutcome.ACKNOWLEDGED, "1"),
        "its completion omits the value": ([WRITE, event("ok", "write")], WriteOutcome.ACKNOWLEDGED, "1"),
        "its completion has null": ([WRITE, event("ok", "write", value=None)], WriteOutcome.ACKNOWLEDGED, "1"),
        "an error in place of the value": ([WRITE, event("info", "write", value="timeout")], WriteOutcome.UNKNOWN, "1"),
        "it is never completed": ([WRITE], WriteOutcome.UNKNOWN, "1"),
        "a read": ([READ, event("ok", "read", value=7)], WriteOutcome.ACKNOWLEDGED, "7"),
        "7.0 is 7": ([READ, event("ok", "read", value=7.0)], WriteOutcome.ACKNOWLEDGED, "7"),
        "7.5 is not": ([READ, event("ok", "read", value=7.5)], WriteOutcome.ACKNOWLEDGED, "7.5"),
        "a read of a text": ([READ, event("ok", "read", value="7")], WriteOutcome.ACKNOWLEDGED, '"7"'),
        "a failed read needs no value": ([READ, event("fail", "read")], WriteOutcome.REFUSED, "null"),
    },
)
def test_an_invoke_and_its_completion_are_one_operation(lines, outcome, value):
    history = ParsedHistory(lines)
    (operation,) = history.registers[""]
    assert (operation.start, operation.end) == (1, 2)
    assert (operation.outcome, operation.value) == (outcome, history.values[value])


def exported(kind, value, outcome=WriteOutcome.ACKNOWLEDGED, *, expected=NO_VALUE, end=10.5):
    operation = Operation(kind, "ns", "key", value, 10.0, end, "n", outcome, revision=expected)
    return [json.loads(line) for line in jepsen_lines([operation])]


@cases(
    ("kind", "value", "details", "values"),
    {
        "a write": (Kind.REGISTER_WRITE, 3, {}, [3, 3]),
        "a delete": (Kind.REGISTER_WRITE, NO_VALUE, {}, [None, None]),
        "a read": (Kind.REGISTER_READ, 3, {}, [None, 3]),
        "a failed read": (Kind.REGISTER_READ, 3, {"outcome": WriteOutcome.REFUSED}, [None, None]),
        "a swap": (Kind.CAS, 4, {"expected": 3}, [[3, 4], [3, 4]]),
        "the first swap": (Kind.CAS, 1, {}, [[None, 1], [None, 1]]),
    },
)
def test_the_values_of_an_exported_operation(kind, value, details, values):
    lines = exported(kind, value, **details)
    assert [line["value"] for line in lines] == values


@pytest.mark.parametrize(("end", "nanoseconds"), [(10.5, 500_000_000), (9.0, 0)])
def test_exported_times_count_from_the_first_invoke_and_nothing_ends_before_its_start(end, nanoseconds):
    lines = exported(Kind.REGISTER_WRITE, 3, end=end)
    assert [(line["type"], line["time"]) for line in lines] == [("invoke", 0), ("ok", nanoseconds)]
