"""The explanation of the thresholds for silence agrees with their values."""

import re

import pytest

from confman_tui.core import silence
from confman_tui.settings.options import BY_NAME


def test_each_table_has_the_real_values_in_rising_order():
    tables = [re.findall(r"(?m)^    ([\d.]+) s +(\w+)", paragraph) for paragraph in silence.__doc__.split("\n\n")]
    tables = [rows for rows in tables if rows]
    assert [len(rows) for rows in tables] == [7, 4, 4]
    for rows in tables:
        values = [getattr(silence, name) for _, name in rows]
        assert values == sorted(values) == [float(seconds) for seconds, _ in rows]


def test_a_single_late_poll_is_no_long_silence():
    assert silence.DEFAULT_POLL_S + silence.DEFAULT_POLL_TIMEOUT_S < silence.LONG_SILENCE_S


@pytest.mark.parametrize(
    ("flag", "seconds"),
    [
        ("poll", silence.DEFAULT_POLL_S),
        ("poll-alert", silence.DEFAULT_FAST_POLL_S),
        ("poll-timeout", silence.DEFAULT_POLL_TIMEOUT_S),
    ],
)
def test_the_default_of_a_flag_parses_to_its_constant(flag, seconds):
    setting = BY_NAME[flag]
    assert setting.parse(setting.default) == seconds
