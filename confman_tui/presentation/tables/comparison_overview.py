"""The table with which every comparison begins: a row for each scenario or step, with its verdict."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.core.text.cell_width import cell_width
from confman_tui.core.text.numbers import UNKNOWN_TEXT
from confman_tui.presentation.tables.table import Table, Tone
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.answer import row_verdict_texts
from confman_tui.results.comparison.metrics import CAPACITY, CLIENT_STALL, FAILURE_RATE, THROUGHPUT
from confman_tui.results.comparison.model import ComparisonUnit, ComparisonVerdict, MetricComparison, RunComparison
from confman_tui.results.comparison.withheld import failing_side

TONES: dict[str, Tone] = {
    ComparisonVerdict.BETTER: "good",
    ComparisonVerdict.WORSE: "bad",
    words.MIXED_ANSWER: "bad",
    ComparisonVerdict.NO_DIFFERENCE: "plain",
}
"""By verdict; any other is a doubt."""
_WIDTH = 74
"""What the dashboard has for the rows in 80 columns. All outputs use the verdicts that fit there."""
_VERDICT = "verdict"
_FAILED = "failed %"


def overview_table(comparisons: Sequence[RunComparison]) -> Table:
    """Tabulate the main metrics as ``old→new``, in the columns for which any row has a value."""
    rows = [_cells_by_title(comparison) for comparison in comparisons]
    titles = [title for title in next(iter(rows), ()) if any(row[title] for row in rows)]
    failed = [comparison.metric(FAILURE_RATE.name) for comparison in comparisons]
    if not any(any((*row.old_values, *row.new_values)) for row in failed if row is not None):
        titles = [title for title in titles if title != _FAILED]
    room = _WIDTH - sum(max(len(title), *(cell_width(row[title]) for row in rows)) + 2 for title in titles)
    cells = [
        (*(row[title] or UNKNOWN_TEXT for title in titles), _verdict_cell(comparison, room))
        for row, comparison in zip(rows, comparisons, strict=True)
    ]
    return Table(
        "",
        (*titles, _VERDICT),
        cells,
        tones=list(map(_tone_of, comparisons)),
        optional_columns=("p99 ms", "req/s"),
        long_columns=(_VERDICT,),
    )


def _cells_by_title(comparison: RunComparison) -> dict[str, str]:
    old = comparison.old
    new = comparison.new
    is_drill = old.sample_kind == "round"
    return {
        "scenario": comparison.title,
        "req/s": _metric_cell(comparison.metric(THROUGHPUT.name) or comparison.metric(CAPACITY.name)),
        "p50 ms": _latency_cell(comparison.metric("p50_us"), old.p50_us, new.p50_us),
        "p99 ms": _latency_cell(comparison.metric("p99_us"), old.p99_us, new.p99_us),
        "write downtime s": _metric_cell(comparison.metric("without_writes_s")) if is_drill else "",
        "client stall s": _metric_cell(comparison.metric(CLIENT_STALL.name)) if is_drill else "",
        _FAILED: _metric_cell(comparison.metric(FAILURE_RATE.name)),
    }


def _metric_cell(compared: MetricComparison | None) -> str:
    return "" if compared is None else "→".join(words.value_texts(compared))


def _latency_cell(compared: MetricComparison | None, old_us: float | None, new_us: float | None) -> str:
    """Return the latency of all requests, although a mix is compared by that of its reads and of its writes."""
    if (compared is not None and compared.shift is not None) or old_us is None or new_us is None:
        return _metric_cell(compared)
    return "→".join(words.format_value(value, ComparisonUnit.MICROSECONDS) for value in (old_us, new_us))


def _verdict_cell(comparison: RunComparison, room: int) -> str:
    texts = row_verdict_texts(comparison)
    return next((text for text in texts if cell_width(text) <= room), texts[-1])


def _tone_of(comparison: RunComparison) -> Tone:
    tone = TONES.get(words.overall_verdict([comparison]), "plain")
    if comparison.new.lost or tone == "bad":
        return "bad"
    return "warn" if comparison.failures or failing_side(comparison.metrics) == "new" else tone
