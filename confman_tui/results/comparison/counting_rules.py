"""Gives no verdict on a metric that the compared runs have counted by different rules."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from confman_tui.core.text.numbers import name_list
from confman_tui.results.comparison.model import ComparisonNote, ComparisonVerdict, MetricComparison, NoteRank
from confman_tui.results.comparison.withheld import withheld
from confman_tui.results.manifest import CountingRules

_MAX_NAMED_METRICS = 3


def measured_differently(rules_of_runs: Sequence[CountingRules]) -> set[str]:
    """Return the metrics that a rule could have changed in one of the runs, unless all runs followed that rule."""
    names: set[str] = set()
    for rules in rules_of_runs:
        for rule, metrics in rules.items():
            if not all(rule in others for others in rules_of_runs):
                names.update(metrics)
    return names


def without_verdicts_on(names: Collection[str], rows: Sequence[MetricComparison]) -> tuple[MetricComparison, ...]:
    """Withhold "no difference" too, since a rule can hide a change as well as make one."""
    return tuple(_without_verdict(row) if row.metric.name in names and row.shift is not None else row for row in rows)


def _without_verdict(row: MetricComparison) -> MetricComparison:
    """The row has no noise band either, since no size of change would give it a verdict."""
    return withheld(replace(row, ratio=None, band=None), ComparisonVerdict.RULES_DIFFER)


def notes_on_rules(rows: Sequence[MetricComparison]) -> Iterator[ComparisonNote]:
    labels = [row.metric.label for row in rows if row.verdict is ComparisonVerdict.RULES_DIFFER]
    if len(labels) > _MAX_NAMED_METRICS:
        labels[_MAX_NAMED_METRICS - 1 :] = [f"{len(labels) - _MAX_NAMED_METRICS + 1} more metrics"]
    if labels:
        text = f"no verdict on {name_list(labels)}: {ComparisonVerdict.RULES_DIFFER} by another version"
        yield ComparisonNote(text, text, NoteRank.RULES)
