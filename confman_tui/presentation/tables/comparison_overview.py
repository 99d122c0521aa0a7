"""The numbers with which every comparison begins: a row for each scenario or step."""

from collections.abc import Sequence
from itertools import chain

from confman_tui.core.text.numbers import UNKNOWN_TEXT
from confman_tui.presentation.tables.table import Table, Tone
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.answer import KindOfAnswer, answer_kind, row_answer
from confman_tui.results.comparison.metrics import CAPACITY, CLIENT_STALL, FAILURE_RATE, THROUGHPUT
from confman_tui.results.comparison.model import (
    ComparisonUnit,
    ComparisonVerdict,
    MetricComparison,
    RunComparison,
    Side,
    UncomparedRows,
)
from confman_tui.results.comparison.withheld import failing_side

TONES: dict[str, Tone] = {
    ComparisonVerdict.BETTER: "good",
    ComparisonVerdict.WORSE: "bad",
    words.MIXED_ANSWER: "bad",
    ComparisonVerdict.NO_DIFFERENCE: "plain",
}
"""The colour of each verdict that decides something. Callers choose the colour of the other verdicts."""
_NAME = "scenario"
_FAILED = "failed %"


def overview_table(comparisons: Sequence[RunComparison], problems: Sequence[str]) -> Table:
    """Return the `numbers_table` with each row's verdict in words, for Markdown, which has no bars."""
    numbers = numbers_table(comparisons, problems)
    verdicts = [row_answer(comparison) for comparison in comparisons]
    tones = [_tone_of(comparison) for comparison in comparisons]
    for _, reason in uncompared_rows(problems):
        verdicts.append(reason)
        tones.append("warn")
    rows = [(*cells, verdict) for cells, verdict in zip(numbers.rows, verdicts, strict=True)]
    for name, old, new in unjudged_rows(comparisons):
        rows.append((name, *[""] * len(numbers.heading[1:]), f"{old}→{new}"))
        tones.append("plain")
    return Table("", (*numbers.heading, "verdict"), rows, tones=tones)


def unjudged_rows(comparisons: Sequence[RunComparison]) -> list[tuple[str, str, str]]:
    """Return (name, old, new) of the longest write downtime and the largest snapshot in all scenarios, if a side had
    one. They scatter too much for a verdict, or depend on what ran before."""
    sides = ([one.old for one in comparisons], [one.new for one in comparisons])
    rows = []
    if any(side.longest_downtime_s for side in chain(*sides)):
        old, new = map(_downtime_text, sides)
        rows.append(("longest downtime s", old, new))
    if any(side.largest_snapshot_bytes for side in chain(*sides)):
        old, new = map(_snapshot_text, sides)
        rows.append(("snapshot MB", old, new))
    return rows


def _downtime_text(sides: Sequence[Side]) -> str:
    longest_s = max((side.longest_downtime_s for side in sides if side.longest_downtime_s is not None), default=None)
    text = "none" if longest_s == 0 else words.format_value(longest_s, ComparisonUnit.SECONDS)
    if any(run.is_downtime_lower_bound for side in sides for run in side.conditions):
        return f"≥ {text}" if longest_s else UNKNOWN_TEXT
    return text


def _snapshot_text(sides: Sequence[Side]) -> str:
    largest = max(filter(None, (side.largest_snapshot_bytes for side in sides)), default=None)
    return words.format_value(largest, ComparisonUnit.BYTES)


def numbers_table(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> Table:
    """Tabulate the main metrics as ``old→new``, in the columns for which any row has a value. The `uncompared_rows`
    come last."""
    rows = [_cells_by_title(comparison) for comparison in comparisons]
    titles = _titles_with_values(rows) or [_NAME]
    if not any(_had_failed_requests(comparison) for comparison in comparisons):
        titles = [title for title in titles if title != _FAILED]
    rows += [{_NAME: name} for name, _ in uncompared_rows(problems)]
    cells = []
    for row in rows:
        cells.append(tuple(row.get(title) or UNKNOWN_TEXT for title in titles))
    return Table("", titles, cells, optional_columns=("p99 ms", "client stall s", "req/s", "p50 ms"))


def _titles_with_values(rows: Sequence[dict[str, str]]) -> list[str]:
    if not rows:
        return []
    return [title for title in rows[0] if any(row[title] for row in rows)]


def cells_of_part(comparison: RunComparison, part: str) -> dict[str, str]:
    """Return the cells, by title, in which the ``reads`` or the ``writes`` of a mix differ from its whole row."""
    cells = {f"{name} ms": _metric_cell(comparison.metric(f"{part}_{name}_us")) for name in ("p50", "p99")}
    if part == "writes":  # the row above has the value of reads and writes together
        cells |= dict.fromkeys(("req/s", _FAILED), "for both")
    return cells


def _had_failed_requests(comparison: RunComparison) -> bool:
    failed = comparison.metric(FAILURE_RATE.name)
    return failed is not None and (any(failed.old_values) or any(failed.new_values))


def uncompared_rows(problems: Sequence[str]) -> list[tuple[str, str]]:
    """Return the title of each scenario that was not compared, and the reason."""
    rows = []
    for problem in problems:
        if isinstance(problem, UncomparedRows):
            rows += [(title, problem.reason) for title in problem.titles]
    return rows


def _cells_by_title(comparison: RunComparison) -> dict[str, str]:
    old = comparison.old
    new = comparison.new
    is_of_rounds = old.sample_kind == "round"
    # with few requests, a p99 is only the maximum, and is not compared
    has_p99 = is_of_rounds or any(comparison.metric(f"{part}p99_us") for part in ("", "reads_", "writes_"))
    return {
        _NAME: comparison.title,
        "req/s": _metric_cell(comparison.metric(THROUGHPUT.name) or comparison.metric(CAPACITY.name)),
        "p50 ms": _latency_cell(comparison.metric("p50_us"), old.p50_us, new.p50_us),
        "p99 ms": _latency_cell(comparison.metric("p99_us"), old.p99_us, new.p99_us) if has_p99 else "",
        "write downtime s": _metric_cell(comparison.metric("without_writes_s")) if is_of_rounds else "",
        "client stall s": _metric_cell(comparison.metric(CLIENT_STALL.name)) if is_of_rounds else "",
        _FAILED: _metric_cell(comparison.metric(FAILURE_RATE.name)),
    }


def _metric_cell(compared: MetricComparison | None) -> str:
    return "" if compared is None else "→".join(words.value_texts(compared))


def _latency_cell(compared: MetricComparison | None, old_us: float | None, new_us: float | None) -> str:
    """Return the latency of all requests. A mix of reads and writes has no such compared metric, since each kind is
    compared by itself, so the sides' own values stand in."""
    is_compared = compared is not None and compared.shift is not None
    if is_compared or old_us is None or new_us is None:
        return _metric_cell(compared)
    return "→".join(words.format_value(value, ComparisonUnit.MICROSECONDS) for value in (old_us, new_us))


def _tone_of(comparison: RunComparison) -> Tone:
    tone = TONES.get(words.overall_verdict([comparison]), "plain")
    if answer_kind([comparison]) is KindOfAnswer.CHANGE_WITHOUT_CAUSE:
        tone = "warn"
    if comparison.new.lost or tone == "bad":
        return "bad"
    return "warn" if comparison.failures or failing_side(comparison.metrics) == "new" else tone
