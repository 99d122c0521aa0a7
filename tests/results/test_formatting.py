"""Numbers and times as files and tables show them."""

import csv
import math
import time
from contextlib import contextmanager
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.checks.reads.analysis import ReadGuarantee, ReadsVerdict, StaleRead
from confman_tui.core.text import numbers
from confman_tui.core.text.cell_width import one_line
from confman_tui.results import formatting
from confman_tui.storage.files.election_files import write_elections, write_reads, write_recoveries
from confman_tui.storage.files.timeline_csv import TimelineWriter
from tests.support import result_samples


@pytest.mark.parametrize(
    ("us", "shown"),
    [
        (None, "-"),
        (512, "0.51"),
        (9_994, "9.99"),
        (9_996, "10.0"),
        (38_200, "38.2"),
        (99_960, "100"),
        (1_630_123, "1,630"),
    ],
)
def test_milliseconds(us, shown):
    assert numbers.milliseconds(us) == shown


@pytest.mark.parametrize(
    ("part", "whole", "shown"),
    [(0, 10, "0 %"), (0, 0, "0 %"), (10, 10, "100 %"), (1, 10**7, "0.01 %"), (12, 1320, "0.91 %"), (1, 3, "33.3 %")],
)
def test_per_cent(part, whole, shown):
    assert numbers.exact_per_cent(part, whole) == shown


@settings(deadline=None)
@given(st.integers(1, 10**9), st.integers(1, 10**9))
def test_a_share_never_says_none_or_all_when_it_is_not(part, more):
    shown = numbers.exact_per_cent(part, part + more)
    assert shown not in ("0 %", "100 %")
    assert 0 < float(shown.removesuffix(" %")) < 100


@settings(deadline=None)
@given(st.floats(86_400 * 366, 30_000_000_000))
def test_times_come_back_to_the_microsecond(at):
    assert formatting.from_iso(formatting.iso(at, "microseconds")) == pytest.approx(at, abs=2e-6)


@contextmanager
def zone(name):
    with pytest.MonkeyPatch.context() as patched:
        patched.setenv("TZ", name)
        time.tzset()
        yield
    time.tzset()


def test_times_have_their_zone():
    with zone("Asia/Kolkata"):
        assert formatting.iso(0.25) == "1970-01-01T05:30:00.250+05:30"


def test_a_column_keeps_its_offset_when_the_clocks_change(tmp_path):
    """Summer time ended at 2026-10-25T01:00Z."""
    change = formatting.from_iso("2026-10-25T01:00:00+00:00")
    moments = (change - 1, change + 1)
    with zone("Europe/Berlin"):
        writer = TimelineWriter(tmp_path / "timeline.csv", result_samples.NODES)
        for at in moments:
            writer.append_row(replace(result_samples.sample(0), start=at, end=at + 1))
        broken = tuple(StaleRead("k", "a", result_samples.NODES[0], at, 1, 2, (ReadGuarantee.FRESH,)) for at in moments)
        returns = [result_samples.node_return(at=at) for at in moments]
        elections = [result_samples.election(origin=at) for at in moments]
        written = (
            writer.close(),
            write_reads(tmp_path, "small", "write-1u", ReadsVerdict(broken=broken)),
            write_recoveries(tmp_path, "small", "write-1u", returns),
            write_elections(tmp_path, "small", "write-1u", elections),
        )
    for path in written:
        assert path is not None
        with path.open(newline="") as stream:
            rows = list(csv.DictReader(stream))
        times = [row[name] for row in rows for name in ("time", "at", "origin") if name in row]
        assert [time[-6:] for time in times] == ["+02:00", "+02:00"], path
        assert [formatting.from_iso(time) for time in times] == list(moments)


@pytest.mark.parametrize("text", ["2026-11-23T12:00:00", "now", "", "0001-01-01T00:00:00+00:00"])
def test_other_times_are_refused(text):
    with pytest.raises(ValueError):
        formatting.from_iso(text)


def test_hostile_text_becomes_one_harmless_line():
    shown = one_line("[red]a\x1b[2Jb\nc\u202e" + "x" * 10_000)
    assert shown.startswith("[red]a?[2Jb?c?")
    assert shown.isprintable()
    assert len(shown) == 200


def test_infinite_and_undefined_values_are_not_written():
    assert formatting.rounded(math.nan) is None
    assert formatting.rounded(math.inf) is None
    assert numbers.three_digits(math.inf) == "-"


@pytest.mark.heavy
@settings(deadline=None)
@given(st.text())
def test_wrapped_lines_fit(text):
    assert all(len(line) <= 100 for line in formatting.wrap_for_terminal(text).splitlines())


@pytest.mark.parametrize(("names", "text"), [("", ""), ("a", "a"), ("ab", "a and b"), ("abcd", "a, b, c and d")])
def test_a_list_of_names_has_one_and(names, text):
    assert numbers.name_list(names) == text
