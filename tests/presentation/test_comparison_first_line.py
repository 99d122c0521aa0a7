"""The first line of a comparison says only what its rows show."""

import re
from dataclasses import replace
from math import log

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.presentation.building.comparison_bars import overview_bars
from confman_tui.presentation.building.comparisons import overview_page
from confman_tui.presentation.html.rendering import render_html
from confman_tui.presentation.renderers.markdown import render_markdown
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.renderers.text_bars import TextBars
from confman_tui.presentation.tables.terminal import PLAIN, Terminal, cell_width
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.conditions import Flaw, RunConditions
from confman_tui.results.comparison.metrics import Sample, metrics_to_compare
from confman_tui.results.comparison.model import RunComparison, Side
from confman_tui.results.comparison.samples import compare_samples
from confman_tui.results.comparison.withheld import without_unproven_verdicts

NAMES = ("write-1u", "write-10u", "read-1u", "read-10u", "mixed-10u", "mixed-50u")
NUMBER = re.compile(r"(?<![\w.,+-])[+-]?\d+(?:[,.]\d+)*×?")
"""Not the digits in a name, such as ``read-1u`` or ``p99.9``."""
CLAIM = re.compile(
    r"(?:[:,] (?:and |but )?)([\w -]+?) (?:(?:is|are|looks?) )?(up to )?([\d,.]+×)( slower| as fast)?(?=$|[,;])"
)
"""A claim about p50: its subject, whether its factor is only the largest, the factor, and the direction."""


def compared(name, p50=1.0, *, writes=None, rps=1.0, p99=1.0, failed=0.0, lost=0, runs="single", **conditions):
    """Compare a scenario whose new side takes ``p50`` times as long, and has ``1 / rps`` of the throughput. ``writes``
    is the factor of a mix's writes. ``runs`` is ``single``, ``repeats`` or ``turns``, which are enough for a test."""
    kind = name.partition("-")[0]
    successes = (0 if kind == "write" else 500, 0 if kind == "read" else 500)
    old_run = RunConditions(*successes, requests=1000, counted_s=conditions.get("counted_s"))
    new_run = RunConditions(*successes, requests=1000, counted_failures=round(failed * 1000), **conditions)
    factors = {"p50_us": p50, "p99_us": p99}
    if kind == "mixed":
        factors = {"reads_p50_us": p50, "writes_p50_us": writes or p50, "reads_p99_us": p99}
    old_values = dict.fromkeys(factors, 2000.0) | {"rps": 900.0, "failed": 0.0}
    new_values = {metric: 2000.0 * factor for metric, factor in factors.items()} | {"rps": 900 / rps, "failed": failed}

    def samples(values, run):
        count = {"single": 1, "repeats": 3, "turns": 5}[runs]
        scattered = [{key: value * (1 + turn / 100) for key, value in values.items()} for turn in range(count)]
        taken = [Sample(own, 0.0, None, conditions=run) for own in scattered]
        return [[sample] for sample in taken] if runs == "turns" else [taken]

    metrics = metrics_to_compare([old_values, new_values])
    rows = compare_samples(metrics, samples(old_values, old_run), samples(new_values, new_run))
    old = Side(("old",), "", 1, 0.0, None, conditions=(old_run,))
    new = replace(old, conditions=(new_run,), lost=lost)
    return RunComparison(name, old, new, without_unproven_verdicts(rows, (), ()))


P50_FACTORS = st.sampled_from([1.0, 0.9, 1.1, 2.0, 0.5, 3.1, 0.3, 16.8, 0.07, 1400.0])
BEYOND_P50 = st.sampled_from([1.0, 1.3, 0.8, 4.0, 0.25])
"""The other metrics usually move with p50, but not by the same factor."""
RARE = [{"failed": 0.004}, {"failed": 0.3}, {"lost": 1200}, {"flaw": Flaw.BUSY_MACHINE}, {"counted_s": 0.2}]


@st.composite
def suites(draw):
    runs = draw(st.sampled_from(["single", "single", "repeats", "turns"]))
    comparisons = []
    for name in draw(st.lists(st.sampled_from(NAMES), min_size=1, unique=True)):
        p50 = draw(P50_FACTORS)
        factors = {metric: p50 * draw(BEYOND_P50) for metric in ("writes", "rps", "p99")}
        comparisons.append(compared(name, p50, runs=runs, **factors, **draw(st.sampled_from([{}] * 8 + RARE))))
    return comparisons


def row_lines(comparisons, width):
    return PLAIN.render(TextBars(overview_bars(comparisons), width).rows).splitlines()


@pytest.mark.heavy
@settings(max_examples=150)
@given(suites(), st.one_of(st.integers(36, 60), st.integers(61, 200)))
def test_each_number_in_the_first_line_is_in_a_row(comparisons, width):
    lines = row_lines(comparisons, width)
    labels = " ".join(line.partition("│")[2] for line in lines)
    assert set(NUMBER.findall(overall_answer(comparisons))) <= set(NUMBER.findall(labels))
    assert max(map(cell_width, lines)) <= width


def rows_named_by(subject, names):
    """Return the p50 rows that a reader takes the subject to mean."""
    if subject in names:
        return [subject]
    kind = subject.removeprefix("mixed ")
    in_mixes = [name for name in names if name.endswith(f" {kind}")]
    unmixed = [name for name in names if re.fullmatch(rf"{kind[:-1]}-\d+u", name)]
    return in_mixes if subject.startswith("mixed ") else in_mixes + unmixed


@pytest.mark.heavy
@settings(max_examples=150)
@given(suites())
def test_no_row_that_the_first_line_names_points_the_other_way(comparisons):
    picture = overview_bars(comparisons)
    bars = {cells[0]: bar for cells, bar in zip(picture.numbers.rows, picture.bars, strict=True)}
    direction = ""
    for subject, up_to, factor, own_direction in CLAIM.findall(overall_answer(comparisons)):
        direction = own_direction or direction  # "reads are 17× slower, and writes 10×"
        named = [bars[name] for name in rows_named_by(subject, bars)]
        largest = next(bar for bar in named if bar.words.endswith(factor + direction))
        for bar in named:
            if up_to and bar.speedup is not None:
                assert abs(log(bar.speedup)) <= abs(log(largest.speedup)) + 0.1, "as far as the factor is rounded"
            before, after = (float(value.replace(",", "")) for value in (bar.before, bar.after))
            assert after >= before if direction == " slower" else after <= before


def test_the_slower_reads_of_a_mix_have_a_row_and_are_not_called_reads():
    suite = [compared("write-10u", 10.4), compared("read-1u", 0.45), compared("mixed-10u", 16.8, writes=9.8)]
    assert render_text([overview_page(suite)], Terminal(80)).splitlines()[:7] == [
        "✗ worse: mixed reads are 17× slower, and writes 10×",
        "",
        "p50 ms            before  after  slower        1×       faster",
        "write-10u           2.00   20.8    ████████████│░░░░░           10× slower ✗",
        "read-1u             2.00   0.90           ░░░░░│████░           no clear change",
        "mixed-10u reads     2.00   33.6  ██████████████│░░░░░           17× slower ✗",
        "mixed-10u writes    2.00   19.6     ███████████│░░░░░           9.8× slower ✗",
    ]
    assert [claim[0] for claim in CLAIM.findall(overall_answer(suite))] == ["mixed reads", "writes"]


@pytest.mark.parametrize(
    ("factors", "answer"),
    [
        ({"read-1u": 4, "read-10u": 4, "mixed-10u": 1.1}, "reads are up to 4× slower"),
        ({"read-1u": 4, "read-10u": 3.9}, "reads are 4× slower"),
        ({"read-1u": 4, "read-10u": 1.1}, "read-1u is 4× slower"),
        ({"read-1u": 4, "mixed-10u": 0.9}, "read-1u is 4× slower"),
        ({"read-1u": 1.1, "mixed-10u": 4}, "mixed reads are 4× slower"),
        ({"mixed-10u": 4, "mixed-50u": 0.9}, "mixed-10u reads are 4× slower"),
        ({"read-1u": 1.1, "read-10u": 3, "mixed-10u": 4}, "mixed reads are 4× slower, and read-10u 3×"),
        ({"mixed-10u": 4}, "reads are 4× slower"),
    ],
)
def test_the_subject_is_as_broad_as_the_rows_allow(factors, answer):
    suite = [compared(name, factor, writes=1.0) for name, factor in factors.items()]
    assert overall_answer(suite) == f"worse: {answer}"


@pytest.mark.parametrize(
    ("changes", "further_rows", "answer"),
    [
        ({"p50": 3, "rps": 4, "p99": 5}, [], "worse: reads are 3× slower"),
        ({"p50": 1.2, "rps": 3}, ["req/s"], "worse: throughput is 3× lower"),
        ({"p50": 3, "rps": 20}, ["req/s"], "worse: throughput is 20× lower, and reads are 3× slower"),
        ({"p99": 4}, ["p99 ms"], "worse: p99 is 4× as long"),
        ({"p50": 0.2, "rps": 0.01}, [], "better: reads are 5× as fast"),
        (
            {"rps": 4, "flaw": Flaw.BUSY_MACHINE},
            ["req/s"],
            "can't judge, this machine was busy: throughput looks 4× lower",
        ),
        ({"failed": 0.3}, ["failed %"], "failed requests rose from 0.00 to 30.3 %; overall: worse"),
    ],
)
def test_another_metric_has_a_row_only_if_it_tells_more_than_p50(changes, further_rows, answer):
    comparisons = [compared("read-1u", runs="repeats", **changes)]
    names = [cells[0] for cells in overview_bars(comparisons).numbers.rows]
    assert names == ["read-1u", *(f"read-1u {metric}" for metric in further_rows)]
    assert overall_answer(comparisons) == answer


@pytest.mark.parametrize(("flaw", "reason"), [(None, "too short"), (Flaw.FEW_SUCCESSES, "small sample")])
def test_runs_that_are_too_short_do_not_look_slower(flaw, reason):
    comparisons = [compared("read-1u", 14.5, rps=14.5, counted_s=0.2, flaw=flaw)]
    assert re.fullmatch(r"can't judge, [\w ]+", overall_answer(comparisons))
    (line,) = row_lines(comparisons, 100)
    assert line.split()[:3] == ["read-1u", "2.00", "29.0"]
    assert f"no verdict ? {reason}" in line
    assert not {"█", "×"} & set(line)


@pytest.mark.parametrize(("runs", "size"), [("single", "2.5×"), ("turns", "about 4 %")])
def test_without_a_verdict_it_says_what_the_runs_could_show_and_no_row_leads(runs, size):
    suite = [compared("write-1u", runs=runs), compared("read-1u", 1.005, runs=runs)]
    page = overview_page(suite)
    assert page.head.badge.text == "no clear change"
    assert page.intro == (
        f"the smallest change that these runs could show: {size}",
        "run `confman-tui ab` to measure smaller ones",
    )
    assert overview_bars(suite).leading_row is None
    assert overview_page([*suite, compared("read-10u", 3, runs=runs)]).intro == ()


def test_a_report_has_the_first_lines_number_in_a_row_and_its_command_as_code():
    html = render_html([overview_page([compared("read-1u", 1.2, runs="turns")])])
    assert "worse: p50 +20.0 %" in html
    assert 'class="change factor">+20.0 %<' in html
    unchanged = overview_page([compared("read-1u")])
    assert "run `confman-tui ab` to" in render_markdown([unchanged])
    assert 'run <code class="command">confman-tui ab</code> to' in render_html([unchanged])
