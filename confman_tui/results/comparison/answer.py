"""Words the answer to "did my change help?": in one line, for a whole comparison or for one of its rows.

A comparison has a *row*, a `RunComparison`, for each scenario. With enough runs, a significance test gives each metric
its verdict, and changes are worded in per cent. With few runs, a change gets a verdict only if it is outside the *noise
band*, the range by which unchanged runs can differ, and is worded as a factor. A large slowdown can lack a verdict, for
example because the machine was busy. It then *looks much worse*, and the answer names it too.

``change.row``, in contrast, is the `MetricComparison` of one metric, in which ``better_side`` is set only with a
verdict of better or worse. A change's ``speedup`` is above 1 if the new side is better. Its ``factor`` is the size of
the change in either direction, and so at least 1.

Examples: ``worse: throughput -12.0 %``, ``better: reads are 3.2× as fast``, ``no clear change``.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain
from math import floor, inf
from typing import NamedTuple

from confman_tui.core.text.numbers import counted
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.metrics import SPEED_METRIC_NAMES
from confman_tui.results.comparison.model import (
    ComparisonUnit,
    ComparisonVerdict,
    RunComparison,
    SidesFlaw,
    SpeedRatio,
)
from confman_tui.results.comparison.row_change import RowChange, changes_in, much_worse_changes, row_change
from confman_tui.results.node_timings import TIMING_LABELS, timing_text

_WORSE_AND_BETTER = (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER)
_NOTABLE_TIMING_FACTOR = 2.0
_NO_VERDICT = "no verdict"
NO_CLEAR_CHANGE = "no clear change"
_NOTABLY_WORSE_FACTOR = 2.0
_PARTS_OF_MIX = ("reads_p50_us", "writes_p50_us")


def overall_answer(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> str:
    """Return a line such as ``better: reads are 3.2× as fast``. Lost writes and failures come before the verdict, and
    what casts doubt on it comes last."""
    parts = [_answer(comparisons)]
    if not _lost_writes_text(comparisons) and any(comparison.failures for comparison in comparisons):
        parts.append("some runs failed")
    if any(comparison.not_comparable for comparison in comparisons):
        parts.append("the runs are not comparable")
    if problems:
        parts.append("some runs were not compared")
    return "; ".join(parts)


def row_answer(comparison: RunComparison) -> str:
    """Return the answer for one scenario alone and, if its change can get no verdict, the reason."""
    answer = _answer([comparison])
    change = row_change(comparison)
    return f"{answer}; left out: {change.left_out}" if change and change.left_out else answer


def _answer(comparisons: Sequence[RunComparison]) -> str:
    harms = _joined("; ", _lost_writes_text(comparisons), words.more_failures_text(comparisons))
    if words.overall_verdict(comparisons) in (*_WORSE_AND_BETTER, words.MIXED_ANSWER):
        verdict = _verdict_text(comparisons)
    elif harms:
        verdict = _joined(": ", _NO_VERDICT, _much_worse_text(comparisons))
    else:
        verdict = _no_clear_change_text(comparisons)
    return f"{harms}; overall: {verdict}" if harms else verdict


def _joined(separator: str, *texts: str) -> str:
    """Join the texts that are not empty."""
    return separator.join(text for text in texts if text)


def _lost_writes_text(comparisons: Sequence[RunComparison]) -> str:
    before = sum(comparison.old.lost for comparison in comparisons)
    now = sum(comparison.new.lost for comparison in comparisons)
    return f"{counted(now, 'write')} lost or diverged, {before:,} before" if before or now else ""


def _verdict_text(comparisons: Sequence[RunComparison]) -> str:
    """Word a verdict of better, worse or both, with the changes that it rests on."""
    verdict = words.overall_verdict(comparisons)
    if _has_tested_verdict(comparisons):
        texts = words.main_change_texts(comparisons)
        names_several = len(comparisons) == 1 or verdict == words.MIXED_ANSWER
        changes = ", ".join(texts if names_several else texts[:1])
    else:
        changes = _large_changes_text(_changes_outside_band(comparisons), of_several_rows=len(comparisons) > 1)

    much_worse = _much_worse_text(comparisons)
    if much_worse and verdict == ComparisonVerdict.BETTER:
        return f"partly better: {_joined(', but ', changes, much_worse)}"
    details = _joined(", and ", changes, much_worse)
    return f"{verdict}: {details}" if details else verdict


def _no_clear_change_text(comparisons: Sequence[RunComparison]) -> str:
    """Name no difference, since none is proven, unless one looks much worse."""
    if not any(comparison.metrics for comparison in comparisons):
        return "not compared"
    return _joined(": ", NO_CLEAR_CHANGE, _much_worse_text(comparisons))


def _much_worse_text(comparisons: Sequence[RunComparison]) -> str:
    """Name the scenario that looks worst without having a verdict. It is not named if the answer's first change with
    the verdict *worse* has at least half its factor."""
    looking_worse = much_worse_changes(comparisons)
    if not looking_worse:
        return ""
    worse = [change for change in _changes_outside_band(comparisons) if change.verdict is ComparisonVerdict.WORSE]
    if worse and worse[0].factor * _NOTABLY_WORSE_FACTOR >= looking_worse[0].factor:
        return ""
    return _difference_text(looking_worse[0])


def _difference_text(change: RowChange) -> str:
    """Word a change that looks much worse, such as ``read-1u looks 18× slower``."""
    title = change.comparison.title
    if change.row.left_out is SidesFlaw.SLOWER_NODE:
        return f"{title} has a much slower node"
    if not _is_of_speed(change):
        return f"{_subject_of(change)} {change_text(change)} in {title}"
    if change.factor == inf:
        return f"{title} has no success"
    return f"{title} looks {change_text(change)}"


def _has_tested_verdict(comparisons: Sequence[RunComparison]) -> bool:
    """Return whether any metric is better or worse by a significance test, and not by its noise band."""
    rows = chain.from_iterable(comparison.metrics for comparison in comparisons)
    return any(row.better_side and row.band is None for row in rows)


def _changes_outside_band(comparisons: Sequence[RunComparison]) -> list[RowChange]:
    """Return the changes that have a verdict: worse before better, main metrics before others, and then the largest
    first. Changes in failed requests are left out, since the answer has other words for them."""
    changes = []
    for comparison in comparisons:
        changes += [change for change in changes_in(comparison) if change.row.better_side and not change.is_of_failures]
    changes.sort(key=lambda change: (change.verdict is ComparisonVerdict.BETTER, not change.is_main, -change.factor))
    return changes


def _large_changes_text(changes: Sequence[RowChange], *, of_several_rows: bool) -> str:
    """Name the first change and at most one more: a change in the opposite direction or, failing that, a change in the
    speed of the other kind of request (reads or writes)."""
    if not changes:
        return ""
    first, *others = changes
    subject = _subject_of(first)
    verb = "are" if _is_of_speed(first) else "is"

    opposite = next((change for change in others if change.verdict is not first.verdict), None)
    if opposite is not None:
        other_subject = _subject_of(opposite)
        if other_subject == subject:
            other_subject = opposite.comparison.title
        return f"{subject} {verb} {change_text(first)}, {other_subject} {change_text(opposite)}"

    up_to = "up to " if of_several_rows else ""
    text = f"{subject} {verb} {up_to}{change_text(first)}"
    for change in others:
        if _is_of_speed(change) and _subject_of(change) not in (subject, "requests"):
            return f"{text}, {_subject_of(change)} {up_to}{change_text(change)}"
    return text


def _is_of_speed(change: RowChange) -> bool:
    return change.row.metric.name in SPEED_METRIC_NAMES


def _subject_of(change: RowChange) -> str:
    """Return ``reads``, ``writes`` or ``requests`` for throughput and p50, and else the metric's label."""
    metric = change.row.metric
    if not _is_of_speed(change):
        return metric.label
    if metric.name in _PARTS_OF_MIX:
        return metric.name.removesuffix("_p50_us")
    runs = (*change.comparison.old.conditions, *change.comparison.new.conditions)
    has_reads = any(run.reads_ok for run in runs)
    has_writes = any(run.writes_ok for run in runs)
    if has_reads == has_writes:
        return "requests"
    return "reads" if has_reads else "writes"


def change_text(change: RowChange) -> str:
    """Return a text such as ``1.4× slower`` or ``3× as long``."""
    metric = change.row.metric
    has_risen = (change.speedup > 1) == metric.more_is_better
    if change.factor == inf:
        return "up from 0" if has_risen else "down to 0"
    factor = exact_factor_text(change.factor, change.row.ratio)
    if _is_of_speed(change):
        return f"{factor} {'slower' if change.speedup < 1 else 'as fast'}"
    if metric.unit in (ComparisonUnit.MICROSECONDS, ComparisonUnit.SECONDS):
        return f"{factor} {'as long' if has_risen else 'shorter'}"
    return f"{factor} {'as high' if has_risen else 'lower'}"


def exact_factor_text(factor: float, ratio: SpeedRatio | None) -> str:
    """Format a factor. It gets a second decimal if it would otherwise be rounded to 1, or to the edge of the noise band
    that it has not reached."""
    would_look_like_edge = ratio is not None and not ratio.is_large and factor_text(factor) == factor_text(ratio.needed)
    if factor < 1.05 or would_look_like_edge:
        rounded_down = floor(factor * 100) / 100
        return f"{rounded_down:.2f}×"
    return factor_text(factor)


def factor_text(factor: float) -> str:
    return f"{factor:,.0f}×" if factor >= 20 else f"{round(factor, 1):g}×"


class _TimingChange(NamedTuple):
    """The change of one of the nodes' own timings, such as fsync, in one scenario."""

    factor: float
    name: str
    comparison: RunComparison


def changed_timings_text(comparisons: Sequence[RunComparison]) -> str:
    """Name the nodes' own timings, such as fsync, that doubled along with a verdict of worse, or halved along with one
    of better. Each timing is given for the scenario in which it changed most."""
    scenario_by_timing = {}
    for change in sorted(_timing_changes(comparisons), key=lambda change: change.factor):
        scenario_by_timing[change.name] = change.comparison  # a larger change replaces a smaller one
    texts = []
    for name, comparison in reversed(scenario_by_timing.items()):
        values = f"{timing_text(comparison.old.node_timings[name])}→{timing_text(comparison.new.node_timings[name])}"
        where = f" in {comparison.title}" if len(comparisons) > 1 else ""
        texts.append(f"{TIMING_LABELS[name]} {values} ms{where}")
    return f"the nodes measured {', '.join(texts)}" if texts else ""


def _timing_changes(comparisons: Sequence[RunComparison]) -> Iterator[_TimingChange]:
    """Yield the notable changes from the scenarios with a verdict. If those only read, and so have no timings, the
    scenario with the most writes stands in."""
    writing = [comparison for comparison in comparisons if comparison.old.node_timings and comparison.new.node_timings]
    writing.sort(key=lambda comparison: sum(run.writes_ok for run in comparison.new.conditions))
    for verdict in _WORSE_AND_BETTER:
        if not any(comparison.metrics_with_verdict(verdict) for comparison in comparisons):
            continue
        changed = [comparison for comparison in writing if comparison.metrics_with_verdict(verdict)]
        for comparison in changed or writing[-1:]:
            old = comparison.old.node_timings
            new = comparison.new.node_timings
            for name in old:
                if name not in new:
                    continue
                factor = new[name] / old[name] if verdict is ComparisonVerdict.WORSE else old[name] / new[name]
                if factor >= _NOTABLE_TIMING_FACTOR:
                    yield _TimingChange(factor, name, comparison)
