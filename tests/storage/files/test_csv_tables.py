"""Tables of results that editors and spreadsheet programs have saved again."""

import csv
import io
import re
from collections.abc import Callable

import pytest

from confman_tui.core.errors import ResultsError
from confman_tui.storage.files.csv_tables import read_table
from confman_tui.storage.files.locust_stats import read_stats
from confman_tui.storage.files.timeline_rows import read_timeline
from tests.support.report_runs import timeline

STATS = """Type,Name,Request Count,Failure Count,Max Response Time,Requests/s,50%,99%,99.9%
GET,/config/[key] GET,1504,0,15.625,752.0,1,11,15
PUT,/config/[key] PUT,111,11,15.25,55.5,2,12,15
,Aggregated,1615,11,15.625,807.5,1,11,15
"""


def _rewritten(text, separator=",", change=str, quoting=0):
    """Every cell changed, with another separator."""
    out = io.StringIO()
    writer = csv.writer(out, delimiter=separator, quoting=quoting, lineterminator="\n")
    writer.writerows([change(cell) for cell in row] for row in csv.reader(io.StringIO(text)))
    return out.getvalue()


def _european(cell):
    """Where the comma is the decimal mark, and the point groups digits."""
    if not re.fullmatch(r"\d+(\.\d+)?", cell):
        return cell
    whole, point, decimals = cell.partition(".")
    return f"{int(whole):,}".replace(",", ".") + ("," if point else "") + decimals


SAVED: dict[str, Callable[[str], bytes]] = {
    "byte order mark": lambda text: text.encode("utf-8-sig"),
    "carriage returns": lambda text: text.replace("\n", "\r\n").encode(),
    "carriage returns alone": lambda text: text.replace("\n", "\r").encode(),
    "tabs": lambda text: _rewritten(text, "\t").encode(),
    "a title in another encoding": lambda text: f"Größe\n{text}".encode("cp1252"),
    "zeros after a loss of power": lambda text: text.encode() + bytes(100),
    "semicolons and decimal commas": lambda text: _rewritten(text, ";", _european).encode("utf-8-sig"),
    "a title and blank rows": lambda text: f"Results of June,,\n,,\n{text}\n,,,,\n".encode(),
    "quotes": lambda text: _rewritten(text, quoting=csv.QUOTE_ALL).encode(),
    "headings in capitals": lambda text: (text.split("\n")[0].upper() + text[text.index("\n") :]).encode(),
}


@pytest.mark.parametrize("how", SAVED)
def test_statistics_of_locust_are_read_however_they_were_saved(tmp_path, how):
    path = tmp_path / "small-mixed-10u_stats.csv"
    path.write_bytes(SAVED[how](STATS))
    outcome = read_stats(path, "small", "mixed-10u").outcome
    assert (outcome.requests, outcome.failures, outcome.reads_ok, outcome.writes_ok) == (1615, 11, 1504, 100)
    assert (outcome.p50_us, outcome.p99_us, outcome.max_us) == (1000, 11_000, 15_625)
    assert outcome.ended - outcome.started == pytest.approx(2.0)


@pytest.mark.parametrize("how", SAVED)
def test_a_timeline_is_read_however_it_was_saved(tmp_path, how):
    path = tmp_path / "timeline.csv"
    timeline(path, seconds=25)

    def read():
        return read_timeline(path)

    before = read()
    path.write_bytes(SAVED[how](path.read_text(encoding="utf-8")))
    assert read() == before


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("a;b\n1.234;2\n", "has an ambiguous number, '1.234' in line 2"),
        ('a,b\n"1,234",2\n', "has an ambiguous number, '1,234' in line 2"),
        ("a;b\n1,5;2.5\n", "has decimal points and decimal commas: '1,5' in line 2 and '2.5' in line 2"),
        ("a,c\n1,2\n", "has no column b"),
        ("x,y\n1,2\n", "has no heading with the columns a, b"),
        ("", "has no heading with the columns a, b"),
        ('a,b\n"' + "x" * 200_000 + '",1\n', "is not a CSV table: field larger than field limit"),
    ],
)
def test_what_is_unclear_is_refused_with_its_place(text, why):
    with pytest.raises(ValueError, match=re.escape(why)):
        list(read_table(text.encode(), ("a", "b")))


@pytest.mark.parametrize("number", ["1\u00a0504", "1’504,5", "15\u00a0"])
def test_a_number_with_a_mark_in_another_encoding_is_refused(number):
    with pytest.raises(ValueError, match=r"is not UTF-8 text \(line 3\)"):
        list(read_table(f"a;b\n1;2\n{number};2\n".encode("cp1252"), ("a", "b")))


def test_the_other_numbers_tell_the_decimal_mark():
    (first, second) = read_table(b"a;b\n1.234;0,5\n-1.234.567,25;7,0\n", ("a", "b"))
    assert first == {"a": "1234", "b": "0.5"}
    assert second == {"a": "-1234567.25", "b": "7"}


@pytest.mark.parametrize(
    ("before", "after", "why"),
    [
        (",Aggregated", ",Total", "has no row Aggregated, so it is not complete"),
        ("GET,", "FETCH,", "has the type 'FETCH', which is not an HTTP method"),
        ("1504", "many", "has 'many' in the column Request Count, which is not a valid number"),
    ],
)
def test_other_statistics_are_left_out_with_the_reason(tmp_path, before, after, why):
    path = tmp_path / "small-mixed-10u_stats.csv"
    path.write_text(STATS.replace(before, after, 1))
    with pytest.raises(ResultsError) as refused:
        read_stats(path, "small", "mixed-10u")
    assert str(refused.value) == f"{path} {why}; it is left out"
