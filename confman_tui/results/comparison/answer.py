"""Words the answer to "did my change help?": in one line, for a whole comparison or for one of its rows."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import floor, inf

from confman_tui.core.text.numbers import counted
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.conditions import LARGE_FACTOR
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
    has_losses = bool(_lost_writes_text(comparisons))
    doubts = {
        "some runs failed": not has_losses and any(comparison.failures for comparison in comparisons),
        "the runs are not comparable": any(comparison.not_comparable for comparison in comparisons),
        "some runs were not compared": bool(problems),
    }
    doubt_texts = [text for text, applies in doubts.items() if applies]
    return "; ".join([_answer(comparisons), *doubt_texts])


def row_answer(comparison: RunComparison) -> str:
    """Return the answer for one scenario alone, and why it was left out."""
    answer = _answer([comparison])
    change = row_change(comparison)
    return f"{answer}; left out: {change.left_out}" if change and change.left_out else answer


def _answer(comparisons: Sequence[RunComparison]) -> str:
    harms = list(filter(None, (_lost_writes_text(comparisons), words.more_failures_text(comparisons))))
    if words.overall_verdict(comparisons) in (*_WORSE_AND_BETTER, words.MIXED_ANSWER):
        verdict = _verdict_text(comparisons)
    elif harms:
        verdict = ": ".join(filter(None, (_NO_VERDICT, _much_worse_text(comparisons))))
    else:
        verdict = _no_clear_change_text(comparisons)
    return "; ".join([*harms, f"overall: {verdict}"]) if harms else verdict


def _lost_writes_text(comparisons: Sequence[RunComparison]) -> str:
    before = sum(comparison.old.lost for comparison in comparisons)
    now = sum(comparison.new.lost for comparison in comparisons)
    return f"{counted(now, 'write')} lost or diverged, {before:,} before" if before or now else ""


def _verdict_text(comparisons: Sequence[RunComparison]) -> str:
    verdict = words.overall_verdict(comparisons)
    if _has_tested_verdict(comparisons):
        texts = words.main_change_texts(comparisons)
        has_room = len(comparisons) == 1 or verdict == words.MIXED_ANSWER
        text = ", ".join(texts if has_room else texts[:1])
    else:
        text = _large_changes_text(_changes_outside_band(comparisons), of_several_rows=len(comparisons) > 1)
    much_worse = _much_worse_text(comparisons)
    joiner = ", and "
    if much_worse and verdict == ComparisonVerdict.BETTER:
        verdict = "partly better"
        joiner = ", but "
    details = joiner.join(filter(None, (text, much_worse)))
    return f"{verdict}: {details}" if details else verdict


def _no_clear_change_text(comparisons: Sequence[RunComparison]) -> str:
    """Name the largest difference, and one that looks much worse."""
    changes = filter(None, map(row_change, comparisons))
    largest = max(changes, key=lambda change: change.factor, default=None)
    if largest is None:
        return NO_CLEAR_CHANGE if any(comparison.metrics for comparison in comparisons) else "not compared"
    differences = [_much_worse_text(comparisons)]
    if not largest.looks_much_worse:
        differences.insert(0, _difference_text(largest, of_several_rows=len(comparisons) > 1))
    return f"{NO_CLEAR_CHANGE}: {', '.join(filter(None, differences))}"


def _much_worse_text(comparisons: Sequence[RunComparison]) -> str:
    """Name the row without a verdict that looks worst, unless a change of about its size is worse anyway."""
    worse = [change for change in _changes_outside_band(comparisons) if change.verdict is ComparisonVerdict.WORSE]
    changes = much_worse_changes(comparisons)
    if not changes or (worse and worse[0].factor * _NOTABLY_WORSE_FACTOR >= changes[0].factor):
        return ""
    return _difference_text(changes[0], of_several_rows=True)


def _difference_text(change: RowChange, *, of_several_rows: bool) -> str:
    """Word a change without a verdict, such as ``read-1u looks 18× slower``."""
    title = change.comparison.title
    if change.row.left_out is SidesFlaw.SLOWER_NODE:
        return f"{title} has a much slower node"
    if change.factor == inf and _is_of_speed(change):
        return f"{title} {'had' if change.speedup else 'has'} no success"
    if not _is_of_speed(change):
        return f"{_subject_of(change)} {change_text(change)}" + (f" in {title}" if of_several_rows else "")
    if change.factor >= LARGE_FACTOR:
        return f"{title} looks {change_text(change)}"
    return f"{title if of_several_rows else _subject_of(change)} {change_text(change)}"


def _has_tested_verdict(comparisons: Sequence[RunComparison]) -> bool:
    """A test's changes are given in per cent."""
    return any(row.better_side and row.band is None for comparison in comparisons for row in comparison.metrics)


def _changes_outside_band(comparisons: Sequence[RunComparison]) -> list[RowChange]:
    """Return worse before better, main metrics before others, and then the largest first. Failures have own words."""
    changes = [change for comparison in comparisons for change in changes_in(comparison)]
    return sorted(
        (change for change in changes if change.row.better_side and not change.is_of_failures),
        key=lambda change: (change.verdict is ComparisonVerdict.BETTER, not change.is_main, -change.factor),
    )


def _large_changes_text(changes: Sequence[RowChange], *, of_several_rows: bool) -> str:
    """Name the first change, and one in the opposite direction or else of the other kind of request."""
    if not changes:
        return ""
    first, *others = changes
    subject = _subject_of(first)
    verb = "are" if _is_of_speed(first) else "is"
    for change in others:
        if change.verdict is not first.verdict:
            other = change.comparison.title if _subject_of(change) == subject else _subject_of(change)
            return f"{subject} {verb} {change_text(first)}, {other} {change_text(change)}"
    up_to = "up to " if of_several_rows else ""
    text = f"{subject} {verb} {up_to}{change_text(first)}"
    for change in filter(_is_of_speed, others):
        if _subject_of(change) not in (subject, "requests"):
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
    if has_reads == any(run.writes_ok for run in runs):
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
    """Add a digit where the factor would be rounded to 1, or up to the edge of its band."""
    is_at_edge = ratio is not None and not ratio.is_large and factor_text(factor) == factor_text(ratio.needed)
    return f"{floor(factor * 100) / 100:.2f}×" if factor < 1.05 or is_at_edge else factor_text(factor)


def factor_text(factor: float) -> str:
    return f"{factor:,.0f}×" if factor >= 20 else f"{round(factor, 1):g}×"


def changed_timings_text(comparisons: Sequence[RunComparison]) -> str:
    """Name each of the nodes' timings that doubled with *worse*, or halved with *better*, where it did so most."""
    largest = {
        name: comparison for _, name, comparison in sorted(_timing_changes(comparisons), key=lambda item: item[0])
    }
    texts = []
    for name, comparison in reversed(largest.items()):
        values = f"{timing_text(comparison.old.node_timings[name])}→{timing_text(comparison.new.node_timings[name])}"
        where = f" in {comparison.title}" if len(comparisons) > 1 else ""
        texts.append(f"{TIMING_LABELS[name]} {values} ms{where}")
    return f"the nodes measured {', '.join(texts)}" if texts else ""


def _timing_changes(comparisons: Sequence[RunComparison]) -> Iterator[tuple[float, str, RunComparison]]:
    """Yield (factor, timing, scenario) from the scenarios with a verdict. If those only read, the scenario with the
    most writes stands in."""
    writing = [comparison for comparison in comparisons if comparison.old.node_timings and comparison.new.node_timings]
    writing.sort(key=lambda comparison: sum(run.writes_ok for run in comparison.new.conditions))
    for verdict in _WORSE_AND_BETTER:
        if not any(comparison.metrics_with_verdict(verdict) for comparison in comparisons):
            continue
        changed = [comparison for comparison in writing if comparison.metrics_with_verdict(verdict)]
        for comparison in changed or writing[-1:]:
            old = comparison.old.node_timings
            new = comparison.new.node_timings
            for name in filter(new.__contains__, old):
                factor = new[name] / old[name] if verdict is ComparisonVerdict.WORSE else old[name] / new[name]
                if factor >= _NOTABLE_TIMING_FACTOR:
                    yield factor, name, comparison
