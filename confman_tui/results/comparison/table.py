"""Comparisons as text for a terminal, and as Markdown."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.results.comparison.model import ComparisonVerdict, RunComparison
from confman_tui.results.comparison.text import (
    LEGEND,
    change_text,
    format_value,
    interval_text,
    metric_with_unit,
    side_text,
    summary,
)
from confman_tui.results.formatting import wrap_for_terminal
from confman_tui.results.tables.model import Table, Tone, as_markdown

_HEADING = ("metric", "old", "new", "change", "95 % interval", "verdict")
_TONES: dict[ComparisonVerdict, Tone] = {ComparisonVerdict.BETTER: "good", ComparisonVerdict.WORSE: "bad"}
NOT_COMPARABLE_WARNING = "NOT COMPARABLE, compared anyway"


def comparison_text(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> str:
    """Return a table per comparison, at most 100 columns wide, then the problems and a legend."""
    blocks = [_text_block(one) for one in comparisons]
    if problems:
        blocks.append("\n".join(map(wrap_for_terminal, problems)))
    return "\n\n".join([*blocks, "\n".join(map(wrap_for_terminal, LEGEND))])


def _text_block(comparison: RunComparison) -> str:
    return "\n".join([*map(wrap_for_terminal, intro_lines(comparison)), comparison_table(comparison).text()])


def intro_lines(comparison: RunComparison) -> list[str]:
    return [summary(comparison), *side_lines(comparison), *warning_lines(comparison)]


def side_lines(comparison: RunComparison) -> list[str]:
    """Describe the old and the new runs, and what differed between their clusters."""
    changed = [f"what differed: {'; '.join(comparison.cluster_differences)}"] * bool(comparison.cluster_differences)
    return [side_text("old", comparison.old), side_text("new", comparison.new), *changed]


def warning_lines(comparison: RunComparison) -> list[str]:
    unlike = [f"{NOT_COMPARABLE_WARNING}: {'; '.join(comparison.not_comparable)}"] * bool(comparison.not_comparable)
    return [*unlike, *comparison.failures]


def comparison_table(comparison: RunComparison) -> Table:
    """Tabulate each metric's change; interval and verdict are omitted if there are too few runs for any."""
    columns = 4 if all(one.verdict is ComparisonVerdict.TOO_FEW for one in comparison.metrics) else len(_HEADING)
    rows = [
        (
            *(metric_with_unit(one), format_value(one.old, one.metric.unit), format_value(one.new, one.metric.unit)),
            *(change_text(one), interval_text(one), str(one.verdict)),
        )[:columns]
        for one in comparison.metrics
    ]
    tones = [_TONES.get(one.verdict, "plain") for one in comparison.metrics]
    return Table(comparison.name, _HEADING[:columns], rows, comparison.notes, 1, tones, ("95 % interval", "old", "new"))


def comparison_markdown(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> str:
    tables = [replace(comparison_table(one), notes=(*intro_lines(one), *one.notes, *LEGEND)) for one in comparisons]
    return "\n\n".join(as_markdown(table) for table in (*tables, Table("Not compared", (), (), problems)) if table)
