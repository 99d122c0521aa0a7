"""Which writes explain a value that was read."""

import pytest
from msgspec.structs import replace

from confman_tui.checks.counters import counter_text
from confman_tui.checks.run_history import RunHistory
from confman_tui.checks.values import check_values
from confman_tui.history.operation import Kind
from confman_tui.history.register import INVALID_VALUE
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.operations.cas_requests import is_intact_counter, with_checksum
from tests.support.operations import log_of, put, register_read, register_write

NODE = "http://a:1"
READ = replace(put("space", "key", 7, 5.0, 5.1, NODE), kind=Kind.VALUE_READ)


def checked(*operations, checks_values=True):
    return check_values(RunHistory(log_of(*operations), checks_values=checks_values))


@pytest.mark.parametrize("outcome", [WriteOutcome.ACKNOWLEDGED, WriteOutcome.UNKNOWN])
def test_an_old_or_indeterminate_write_explains_a_value(outcome):
    assert checked(put("space", "key", 7, 1, 2, NODE, outcome), put("space", "key", 8, 3, 4, NODE), READ) is None


@pytest.mark.parametrize(
    ("write", "said"),
    [
        (put("space", "key", 8, 1, 2), "an unknown value"),
        (put("space", "other", 7, 1, 2), "the value of space/other"),
        (put("space", "key", 7, 1, 2, outcome=WriteOutcome.REFUSED), "the value of a rejected write"),
    ],
)
def test_any_other_value_fails(write, said):
    finding = checked(write, READ, READ)
    assert (finding.exit_code, finding.metrics, finding.nodes) == (5, {"unwritten": 1}, (NODE,))
    assert said in finding.evidence.notes[0]
    assert checked(write, READ, checks_values=False) is None


@pytest.mark.parametrize("checks_values", [True, False])
def test_nothing_explains_another_keys_entry(checks_values):
    same_value = put("space", "key", 7, 1, 2)
    finding = checked(same_value, replace(READ, kind=Kind.OTHER_KEY_READ), checks_values=checks_values)
    assert (finding.exit_code, finding.example.steps[-1].value) == (5, "")
    assert "the entry of another key" in finding.evidence.notes[0]


@pytest.mark.parametrize(("value", "fails"), [(0, False), (1, False), (2, True), (3, False), (INVALID_VALUE, True)])
def test_a_register_has_its_own_values_or_that_of_a_write_in_flight(value, fails):
    writes = (register_write("x", 1, 1, 2, NODE), register_write("y", 2, 3, 4, NODE))
    assert bool(checked(*writes, register_read("x", "reader", NODE, 5, 6, value=value))) == fails


@pytest.mark.parametrize("size", [1, 12, 16, 100])
def test_a_counter_keeps_its_count_and_size_and_is_intact(size):
    plain = counter_text(7, "x" * size)
    text = with_checksum("key", plain)
    assert (text[:10], len(text), is_intact_counter("key", text, [size])) == (plain[:10], len(plain), True)


def test_a_damaged_counter_or_that_of_another_key_is_not_intact():
    text = with_checksum("key", counter_text(7, "x" * 32))
    damaged = (text[:10], text[:-1] + "y", text.replace("7", "8", 1), "0" * 32, with_checksum("other", text))
    assert not any(is_intact_counter("key", value, [32]) for value in damaged)
