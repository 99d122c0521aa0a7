"""Words the answer to "did my change help?": in one line, for a whole comparison or for one of its rows.

Each scenario has a `RunComparison`, and a *row* for each of its `shown_changes`. The answer names only these changes,
in the words of their rows. With enough runs, a significance test gives each metric its verdict, and small changes are
worded in per cent. With few runs, a change gets a verdict only if it is outside the *noise band*, the range by which
unchanged runs can differ, and is worded as a factor. A large slowdown can lack a verdict, for example because the
machine was busy. It then *looks much worse*, and the answer names it too.

``change.row`` is the `MetricComparison` of one metric, in which ``better_side`` is set only with a verdict of better or
worse. A change's ``speedup`` is above 1 if the new side is better. Its ``factor`` is the size of the change in either
direction, and so at least 1.

Examples: ``worse: p50 +12.0 %``, ``better: reads are 3.2× as fast``, ``no clear change``,
``can't judge, this machine was busy: writes look 3.6× slower``, ``reads are 2.7× as fast, but the build is the same``.
"""

from collections.abc import Iterator, Sequence
from enum import Enum, auto
from math import floor, inf
from typing import NamedTuple

from confman_tui.core.text.numbers import counted
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.comparability import ran_unchanged_nodes
from confman_tui.results.comparison.conditions import WARM_WRITES_FACTOR
from confman_tui.results.comparison.metrics import THROUGHPUT
from confman_tui.results.comparison.model import ComparisonUnit, ComparisonVerdict, RunComparison, SpeedRatio
from confman_tui.results.comparison.row_change import (
    RowChange,
    much_worse_changes,
    row_change,
    shown_changes,
)
from confman_tui.results.comparison.subjects import request_kind_of, subject_of
from confman_tui.results.comparison.unjudged import reasons_text
from confman_tui.results.node_timings import TIMING_LABELS, timing_text

_WORSE_AND_BETTER = (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER)
_NOTABLE_TIMING_FACTOR = 2.0
NO_VERDICT = "no verdict"
NO_CLEAR_CHANGE = "no clear change"
CANT_JUDGE = "can't judge"
_NOTABLY_WORSE_FACTOR = 2.0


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
    has_reason = answer_kind([comparison]) is KindOfAnswer.UNJUDGED
    return f"{answer}; left out: {change.left_out}" if change and change.left_out and not has_reason else answer


class KindOfAnswer(Enum):
    CHANGE = auto()
    """A row is better or worse."""
    CHANGE_WITHOUT_CAUSE = auto()
    """So it is, but the nodes were unchanged, so the answer calls it neither."""
    UNJUDGED = auto()
    """No row is, and some can get no verdict."""
    NO_CHANGE = auto()
    """All rows are inside their bands."""


def answer_kind(comparisons: Sequence[RunComparison]) -> KindOfAnswer:
    if words.overall_verdict(comparisons) not in (*_WORSE_AND_BETTER, words.MIXED_ANSWER):
        return KindOfAnswer.UNJUDGED if _left_out_changes(comparisons) else KindOfAnswer.NO_CHANGE
    is_unchanged = all(ran_unchanged_nodes(one.old.manifests, one.new.manifests) for one in comparisons)
    return KindOfAnswer.CHANGE_WITHOUT_CAUSE if is_unchanged else KindOfAnswer.CHANGE


def _answer(comparisons: Sequence[RunComparison]) -> str:
    harms = _joined("; ", _lost_writes_text(comparisons), words.more_failures_text(comparisons))
    match answer_kind(comparisons):
        case KindOfAnswer.CHANGE:
            return _joined("; overall: ", harms, _verdict_text(comparisons))
        case KindOfAnswer.CHANGE_WITHOUT_CAUSE:
            changes = _joined(", and ", _changes_text(comparisons, contrast="and"), _much_worse_text(comparisons))
            return f"{_joined('; ', harms, changes)}, but the build is the same"
        case KindOfAnswer.UNJUDGED:
            return _joined("; ", harms, _unjudged_text(comparisons))
        case KindOfAnswer.NO_CHANGE if harms:
            return f"{harms}; overall: {_joined(': ', NO_VERDICT, _much_worse_text(comparisons))}"
        case KindOfAnswer.NO_CHANGE:
            return _no_clear_change_text(comparisons)


def _left_out_changes(comparisons: Sequence[RunComparison]) -> list[RowChange]:
    return [change for comparison in comparisons for change in shown_changes(comparison) if change.why_left_out]


def _unjudged_text(comparisons: Sequence[RunComparison]) -> str:
    """Say that rows can get no verdict, and why, with the largest change each way. If it is not all rows, count them:
    ``can't judge 1 of 6 rows, the sample is small: write-1u looks 1.3× slower``."""
    left_out = _left_out_changes(comparisons)
    shown = [change for comparison in comparisons for change in shown_changes(comparison)]
    is_all = len(left_out) == len(shown)
    notable = [change for change in shown if change.looks_changed or change.has_slower_node]
    notable.sort(key=lambda change: (not change.has_slower_node, not change.is_main, -change.factor))
    slower = [change for change in notable if change.has_slower_node or change.speedup < 1][:1]
    faster = [change for change in notable if not change.has_slower_node and change.speedup > 1][:1]

    texts: list[str] = []
    for change in (*slower, *faster):
        if is_all and _is_worded_as_speed(change) and not change.has_slower_node:
            subject = subject_of(change, comparisons)
            verb = "" if texts else {"is": "looks", "are": "look"}[subject.verb]
            texts.append(_joined(" ", subject.name, verb, subject.up_to + change_text(change)))
        else:
            texts.append(_difference_text(change, comparisons))
    reasons = reasons_text([change.why_left_out for change in (*slower, *faster, *left_out) if change.why_left_out])
    which = "" if is_all else f" {len(left_out)} of {len(shown)} rows"
    return _joined(": ", f"{CANT_JUDGE}{which}, {reasons}", ", ".join(texts))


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
    changes = _changes_text(comparisons)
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
    worse = [change for change in _changes_with_verdict(comparisons) if change.verdict is ComparisonVerdict.WORSE]
    if worse and worse[0].factor * _NOTABLY_WORSE_FACTOR >= looking_worse[0].factor:
        return ""
    return _difference_text(looking_worse[0], comparisons)


def _difference_text(change: RowChange, comparisons: Sequence[RunComparison]) -> str:
    """Word a change without a verdict, such as ``read-1u looks 18× slower``."""
    title = change.comparison.title
    if change.has_slower_node:
        return f"{title} has a much slower node"
    if change.row.metric == THROUGHPUT and change.row.new == 0:
        return f"{title} has no success"
    if not change.is_of_p50:
        return (
            f"{change.row.metric.label} looks {change_text(change)}{words.where_text(change.comparison, comparisons)}"
        )
    subject = f"{title} {change.part} look" if change.part else f"{title} looks"
    return f"{subject} {change_text(change)}"


def _changes_with_verdict(comparisons: Sequence[RunComparison]) -> list[RowChange]:
    """Return the rows that have a verdict: worse before better, main metrics before others, and then the largest
    first. Changes in failed requests are left out, since the answer has other words for them."""
    changes = []
    for comparison in comparisons:
        shown = shown_changes(comparison)
        changes += [change for change in shown if change.row.better_side and not change.is_of_failures]
    changes.sort(key=lambda change: (change.verdict is ComparisonVerdict.BETTER, not change.is_main, -change.factor))
    return changes


def _changes_text(comparisons: Sequence[RunComparison], contrast: str = "but") -> str:
    """Name the first change and at most one more, which is the first of these:

    - a change in the opposite direction: ``writes are 3× slower, but reads are 10× as fast``;
    - the p50 of the other kind of request: ``mixed reads are 17× slower, and writes 10×``;
    - a p50 that the first subject does not cover: ``mixed writes are 7× slower, and write-10u 4×``.
    """
    changes = _changes_with_verdict(comparisons)
    if not changes:
        return ""
    first, *others = changes
    text = _clause(first, comparisons)
    for change in others:
        if change.verdict is not first.verdict:
            return f"{text}, {contrast} {_clause(change, comparisons)}"

    of_p50 = [change for change in others if change.is_of_p50]
    of_other_kind = [change for change in of_p50 if request_kind_of(change) != request_kind_of(first)]
    for change in [*of_other_kind, *of_p50]:
        if _is_worded_as_speed(first) and _is_worded_as_speed(change):
            subject = subject_of(change, comparisons)
            if subject.name != subject_of(first, comparisons).name:
                factor = exact_factor_text(change.factor, change.row.ratio)
                return f"{text}, and {subject.name} {subject.up_to}{factor}"
        elif change in of_other_kind or not first.is_of_p50:
            return f"{text}, and {_clause(change, comparisons)}"
    return text


def _is_worded_as_speed(change: RowChange) -> bool:
    return change.is_of_p50 and not change.is_in_per_cent and change.factor < inf


def _clause(change: RowChange, comparisons: Sequence[RunComparison]) -> str:
    """Return ``reads are 3× slower``, ``throughput is 3× lower in read-1u`` or, after a test, ``p50 +12.0 %``."""
    if _is_worded_as_speed(change):
        subject = subject_of(change, comparisons)
        return f"{subject.name} {subject.verb} {subject.up_to}{change_text(change)}"
    verb = "" if change.is_in_per_cent else " is"
    return f"{change.row.metric.label}{verb} {change_text(change)}{words.where_text(change.comparison, comparisons)}"


def change_text(change: RowChange) -> str:
    """Return a text such as ``1.4× slower`` or ``3× as long`` or, for a small tested change, ``+12.0 %``."""
    if change.is_in_per_cent:
        return words.change_text(change.row)
    metric = change.row.metric
    # A speedup above 1 is a change for the better: a rise of throughput, but a fall of latency.
    has_risen = (change.speedup > 1) == metric.more_is_better
    if change.factor == inf:
        return "up from 0" if has_risen else "down to 0"
    factor = exact_factor_text(change.factor, change.row.ratio)
    if change.is_of_p50:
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
    return f"{factor:,.0f}×" if factor >= 10 else f"{round(factor, 1):g}×"


def band_edge_text(factor: float) -> str:
    """Format the edge of a noise band. That of warm writes would be rounded to a factor that it is not."""
    return f"{factor:g}×" if factor == WARM_WRITES_FACTOR else factor_text(factor)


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
    """Yield the nodes' timings that changed by a factor of 2 or more, in the direction of a verdict.

    The timings are to suggest a cause. Suppose that the time to apply a write rises from 4 to 9 ms, and fsync falls
    from 6 to 2 ms. With a verdict of worse, only the apply time is yielded; with better, only fsync; without either,
    nothing.

    The timings come from the scenarios that have the verdict. If those only read, and so have no timings, the scenario
    with the most writes is used instead.
    """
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
