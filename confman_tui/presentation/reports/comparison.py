"""Builds the content of a report that compares runs: the verdict, differing settings, metric tables and graphs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from confman_tui.presentation.headline import TONE_BY_STATE
from confman_tui.presentation.tables.model import NO_TABLE, Table, Tone
from confman_tui.results.comparison.comparability import DifferenceKind, differing_properties
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.comparison.text import (
    NOT_COMPARABLE_WARNING,
    comparison_table,
    legend_lines,
    overall_verdict,
    side_text,
    summary_line,
)
from confman_tui.results.formatting import one_line
from confman_tui.results.verdict import label_of

_DIFFERENCE_KIND_LABELS = {
    DifferenceKind.CLUSTER: "cluster",
    DifferenceKind.BUILD: "build",
    DifferenceKind.LOAD: "load or measurement",
    DifferenceKind.MINOR: "minor",
}


@dataclass(frozen=True, slots=True)
class ComparisonReport:
    """The content of a report that compares old and new runs, for HTML and Markdown."""

    title: str
    verdict: str
    tone: Tone
    summaries: tuple[str, ...]
    warnings: tuple[str, ...]
    parts: tuple[tuple[Table, Table, RunComparison], ...]
    """For each comparison: the table of differing settings (empty if the same as in the previous comparison), the table
    of metrics, and the data for the graphs."""
    runs: Table


def comparison_report(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> ComparisonReport:
    parts, shown = [], NO_TABLE
    for one in comparisons:
        differed = _differing_settings_table(one)
        notes = side_text("old", one.old), side_text("new", one.new), *one.notes
        parts.append((NO_TABLE if differed == shown else differed, replace(comparison_table(one), notes=notes), one))
        shown = differed
    warnings = [f"{one.name}: {text}" for one in comparisons for text in one.failures]
    warnings += [
        f"{one.name}: {NOT_COMPARABLE_WARNING}: {'; '.join(one.not_comparable)}"
        for one in comparisons
        if one.not_comparable
    ]
    verdict, tone = overall_verdict(comparisons)
    titles = {f"{one.old.label} → {one.new.label}" if one.old.label and one.new.label else "" for one in comparisons}
    return ComparisonReport(
        title=one_line(titles.pop() if len(titles) == 1 else "", 200) or "Compared",
        verdict=verdict,
        tone="warn" if tone == "good" and (warnings or problems) else tone,
        summaries=tuple(map(summary_line, comparisons)),
        warnings=tuple(one_line(text, 600) for text in dict.fromkeys((*warnings, *problems))),
        parts=tuple(parts),
        runs=_runs_table(comparisons) if comparisons else NO_TABLE,
    )


def _differing_settings_table(comparison: RunComparison) -> Table:
    found = differing_properties(comparison.old.manifests, comparison.new.manifests)
    rows = [(name, old, new, _DIFFERENCE_KIND_LABELS[role]) for role, name, old, new in found]
    tones: list[Tone] = ["warn" if role is DifferenceKind.LOAD else "plain" for role, *_ in found]
    notes = [] if rows else ["Nothing that the runs record: settings, machine, known versions and commit are the same."]
    return Table("What differed", ("", "old", "new", "kind") if rows else (), rows, notes, 4, tones)


def _runs_table(comparisons: Sequence[RunComparison]) -> Table:
    sides = [pair for one in comparisons for pair in (("old", one.old), ("new", one.new))]
    runs = {run.id: (word, run.figures) for word, side in sides for run in side.manifests}
    rows = [(id, word, label_of(one.state), ", ".join(map(label_of, one.reasons))) for id, (word, one) in runs.items()]
    by_state = {state.value: tone for state, tone in TONE_BY_STATE.items() if tone != "good"}
    tones = [by_state.get(one.state, "plain") for _, one in runs.values()]
    return Table("Runs", ("run", "side", "verdict", "why"), rows, legend_lines(comparisons), 4, tones)
