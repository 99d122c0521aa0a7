"""What a register allows, and how long an indeterminate write stays open in the search."""

from math import inf

from confman_tui.history.operation import Kind, Operation
from confman_tui.history.register import apply_to_register, register_history
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.named_cases import cases

OK = WriteOutcome.ACKNOWLEDGED
UNKNOWN = WriteOutcome.UNKNOWN


def write(value, start=1.0, outcome=OK):
    return Operation(Kind.REGISTER_WRITE, "", "r", value, start, start + 1, "n", outcome)


def read(value, start=1.0, outcome=OK):
    return Operation(Kind.REGISTER_READ, "", "r", value, start, start + 1, "n", outcome)


def swap(expected, value, start=1.0, outcome=OK):
    return Operation(Kind.CAS, "", "r", value, start, start + 1, "n", outcome, revision=expected)


@cases(
    ("operation", "is_possible", "next_state"),
    {
        "a read of the value": (read(3), True, 3),
        "a read of another value": (read(4), False, 3),
        "a write": (write(4), True, 4),
        "a swap from the value": (swap(3, 4), True, 4),
        "a swap from another value": (swap(2, 4), False, 3),
        "an indeterminate swap from another value": (swap(2, 4, outcome=UNKNOWN), True, 3),
    },
)
def test_an_operation_on_a_register_that_holds_3(operation, is_possible, next_state):
    assert apply_to_register(3, operation) == (is_possible, next_state)


@cases(
    ("operation", "others", "end"),
    {
        "an acknowledged write ends with its response": (write(5), [], 2.0),
        "a rejected write is left out although its value was read": (
            write(5, outcome=WriteOutcome.REFUSED),
            [read(5, 6.0)],
            None,
        ),
        "an indeterminate read is left out": (read(5, outcome=UNKNOWN), [read(5, 6.0)], None),
        "nobody saw the value": (write(5, outcome=UNKNOWN), [read(4, 6.0)], None),
        "the first read of the value": (write(5, outcome=UNKNOWN), [read(5, 8.0), read(5, 6.0), read(5, 9.0)], 7.0),
        "a swap from the value": (write(5, outcome=UNKNOWN), [swap(5, 6, 6.0)], 7.0),
        "the value was read before it was written": (write(5, 9.0, UNKNOWN), [read(5, 6.0)], 9.0),
        "another write has the same value": (write(5, outcome=UNKNOWN), [write(5, 3.0), read(5, 6.0)], inf),
        "the initial state has the same value": (write(0, outcome=UNKNOWN), [read(0, 6.0)], inf),
        "an indeterminate swap may have seen the value": (write(5, outcome=UNKNOWN), [swap(5, 6, 6.0, UNKNOWN)], inf),
    },
)
def test_an_operation_is_searched_only_for_as_long_as_it_may_have_taken_effect(operation, others, end):
    ends = {interval.operation: interval.end for interval in register_history([operation, *others])}
    assert ends.get(operation) == end
