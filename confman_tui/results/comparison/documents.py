"""Comparisons as JSON."""

from collections.abc import Sequence
from typing import Any

from confman_tui import __version__
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.code_change import code_text, is_same_build
from confman_tui.results.comparison.model import SMALL_CHANGE, ComparisonVerdict, MetricComparison, RunComparison, Side
from confman_tui.results.comparison.node_settings import are_same_settings
from confman_tui.results.comparison.text import more_failures_text, overall_verdict, summary_line
from confman_tui.results.formatting import iso, rounded
from confman_tui.results.node_timings import timings_document

_ESTIMATES = ("old", "new", "shift", "shift_low", "shift_high", "change", "change_low", "change_high")


def comparisons_document(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> dict[str, Any]:
    """Return the output of ``--json``: each comparison, and the ``problems`` that explain why runs were left out."""
    document: dict[str, Any] = {
        "version": __version__,
        "verdict": str(overall_verdict(comparisons)),
        "answer": overall_answer(comparisons, problems),
        "worse": any(comparison.is_worse for comparison in comparisons),
        "comparisons": [comparison_document(comparison) for comparison in comparisons],
    }
    if problems:
        document["problems"] = list(map(str, problems))
    return document


def comparison_document(comparison: RunComparison) -> dict[str, Any]:
    notes = list(comparison.failures)
    failed_requests = more_failures_text([comparison])
    if failed_requests:
        notes.append(failed_requests)
    notes += comparison.notes
    return {
        "name": comparison.name,
        "step": comparison.step,
        "old": _side_json(comparison.old),
        "new": _side_json(comparison.new),
        "not_comparable": list(comparison.not_comparable),
        "experiment": list(comparison.cluster_differences),
        "code": code_text([comparison]),
        "same_build": is_same_build(comparison.old.manifests, comparison.new.manifests),
        "same_settings": are_same_settings(comparison.old.manifests, comparison.new.manifests),
        "summary": summary_line(comparison),
        "worse": [row.metric.name for row in comparison.metrics_with_verdict(ComparisonVerdict.WORSE)],
        "better": [row.metric.name for row in comparison.metrics_with_verdict(ComparisonVerdict.BETTER)],
        "metrics": [_metric_json(row) for row in comparison.metrics],
        "notes": notes,
    }


def _side_json(side: Side) -> dict[str, Any]:
    return {
        "ids": list(side.ids),
        "label": side.label,
        "runs": side.runs,
        "samples": side.samples,
        "start": iso(side.started, "microseconds"),
        "entries_before": rounded(side.entries_before, 1),
        "longest_downtime_s": rounded(side.longest_downtime_s),
        "largest_snapshot_bytes": side.largest_snapshot_bytes,
        "node_timings": timings_document(side.node_timings),
    }


def _metric_json(compared: MetricComparison) -> dict[str, Any]:
    """Serialize a metric's comparison. ``change`` is relative (0.03 is 3 % more) or, for a failure rate, absolute;
    ``shift`` is in the metric's unit, and ``p_together`` is ``p`` corrected for multiple tests."""
    return {
        "metric": compared.metric.name,
        "unit": str(compared.metric.unit),
        "method": str(compared.metric.method),
        **{name: rounded(getattr(compared, name)) for name in _ESTIMATES},
        "old_is_lower_bound": compared.old_is_lower_bound,
        "new_is_lower_bound": compared.new_is_lower_bound,
        "least_change": compared.metric.min_change,
        "detectable": rounded(compared.detectable),
        "pairs_for_5_percent": compared.pairs_needed if compared.metric.small_change == SMALL_CHANGE else None,
        "p": rounded(compared.p),
        "p_together": rounded(compared.adjusted_p),
        "verdict": str(compared.verdict),
        "factor": rounded(compared.ratio.factor) if compared.ratio else None,
        "factor_needed": rounded(compared.ratio.needed) if compared.ratio else None,
        "factor_raised_by": list(map(str, compared.ratio.handicaps)) if compared.ratio else [],
        "band_slower": rounded(compared.band.slower) if compared.band else None,
        "band_faster": rounded(compared.band.faster) if compared.band else None,
        "left_out": str(compared.left_out or ""),
        "old_values": [rounded(value) for value in compared.old_values],
        "new_values": [rounded(value) for value in compared.new_values],
    }
