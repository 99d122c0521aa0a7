"""Words the answer to "did my change help?": in one line for a whole comparison, and in a few words for each row."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import floor
from typing import NamedTuple

from confman_tui.core.text.numbers import counted
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.large_changes import LARGE_FACTOR, side_with_slow_node
from confman_tui.results.comparison.model import (
    UNDECIDED_VERDICTS,
    ComparisonVerdict,
    Handicap,
    MetricComparison,
    RunComparison,
    SpeedRatio,
)
from confman_tui.results.comparison.withheld import failing_side
from confman_tui.results.node_timings import TIMING_LABELS, timing_text

_WORSE_AND_BETTER = (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER)
_NEEDS_TEXTS = {
    Handicap.NEW_NODES: "new nodes need",
    Handicap.BUSY_MACHINE: "a busy machine needs",
    Handicap.READ_ROLE: "another role needs",
    Handicap.MORE_KEYS: "more keys need",
}
_NOTABLE_TIMING_FACTOR = 2.0
_NO_VERDICT = "no verdict"


class _SpeedChange(NamedTuple):
    comparison: RunComparison
    row: MetricComparison
    ratio: SpeedRatio

    @property
    def is_of_part(self) -> bool:
        """Whether it is about only the reads or only the writes of a mix."""
        return self.row.metric.name in ("reads_p50_us", "writes_p50_us")

    @property
    def subject(self) -> str:
        if self.is_of_part:
            return self.row.metric.name.removesuffix("_p50_us")
        runs = (*self.comparison.old.conditions, *self.comparison.new.conditions)
        has_reads = any(run.reads_ok for run in runs)
        if has_reads == any(run.writes_ok for run in runs):
            return "requests"
        return "reads" if has_reads else "writes"


def overall_answer(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> str:
    """Return a line such as ``better: reads are 3.2× as fast``. Lost writes and failures come before the verdict, and
    what casts doubt on it comes last."""
    verdict = ": ".join(filter(None, (words.overall_verdict(comparisons), _main_change_text(comparisons))))
    losses = _lost_writes_text(comparisons)
    harms = list(filter(None, (losses, words.more_failures_text(comparisons))))
    doubts = {
        "some runs failed": not losses and any(comparison.failures for comparison in comparisons),
        "the runs are not comparable": any(comparison.not_comparable for comparison in comparisons),
        "some runs were not compared": bool(problems),
    }
    clauses = [*harms, f"overall: {verdict}"] if harms else [verdict]
    return "; ".join([*clauses, *(text for text, applies in doubts.items() if applies)])


def _lost_writes_text(comparisons: Sequence[RunComparison]) -> str:
    before = sum(comparison.old.lost for comparison in comparisons)
    now = sum(comparison.new.lost for comparison in comparisons)
    return f"{counted(now, 'write')} lost or diverged, {before:,} before" if before or now else ""


def _main_change_text(comparisons: Sequence[RunComparison]) -> str:
    if not (changes := _leading_changes(comparisons)):
        if words.overall_verdict(comparisons) in UNDECIDED_VERDICTS and words.more_failures_text(comparisons):
            return ""
        texts = words.main_change_texts(comparisons)
        has_room = len(comparisons) == 1 or words.overall_verdict(comparisons) == words.MIXED_ANSWER
        return ", ".join(texts if has_room else texts[:1])
    first, *others = changes
    if not first.ratio.is_large:
        subject = first.comparison.title if len(comparisons) > 1 and not first.is_of_part else first.subject
        return f"{subject} {shortfall_text(first.ratio)}"
    return _large_changes_text(first, others, of_several_rows=len(comparisons) > 1)


def _large_changes_text(first: _SpeedChange, others: Sequence[_SpeedChange], *, of_several_rows: bool) -> str:
    """Name the first change, and one in the opposite direction or else of the other kind of request."""
    text = f"{first.subject} are {_ratio_text(first.ratio)}"
    for change in others:
        if change.row.verdict is not first.row.verdict:
            subject = change.comparison.title if change.subject == first.subject else change.subject
            return f"{text}, {subject} {_ratio_text(change.ratio)}"
    up_to = "up to " if of_several_rows else ""
    for change in others:
        if change.subject not in (first.subject, "requests"):
            second = f"{change.subject} {up_to}{_ratio_text(change.ratio)}"
            return f"{first.subject} are {up_to}{_ratio_text(first.ratio)}, {second}"
    return f"{text} in {first.comparison.title}" if of_several_rows else text


def _leading_changes(comparisons: Sequence[RunComparison]) -> list[_SpeedChange]:
    """Return the large changes or, without any, the others; the most telling first. Return nothing if a test has
    decided, since its changes are given in per cent."""
    rows = [(comparison, row) for comparison in comparisons for row in comparison.metrics]
    if any(row.better_side and row.ratio is None for _, row in rows):
        return []
    changes = [_SpeedChange(comparison, row, row.ratio) for comparison, row in rows if row.ratio is not None]
    if large := [change for change in changes if change.row.better_side]:
        return sorted(large, key=_rank_of_large_change)
    small = [change for change in changes if not (change.ratio.is_large or failing_side(change.comparison.metrics))]
    return sorted(small, key=lambda change: (change.comparison.is_capped(change.row), -change.ratio.factor))


def _rank_of_large_change(change: _SpeedChange) -> tuple[bool, bool, bool, float]:
    """Put worse before better, and prefer what the reader finds in the rows."""
    is_better = change.row.verdict is ComparisonVerdict.BETTER
    return is_better, change.comparison.is_capped(change.row), change.is_of_part, -change.ratio.factor


def row_verdict_texts(comparison: RunComparison) -> tuple[str, ...]:
    """Return the verdict on one scenario in several lengths, the longest first."""
    verdict = words.overall_verdict([comparison])
    if comparison.new.lost:
        return "writes lost or diverged", "lost or diverged"
    if verdict == words.MIXED_ANSWER:
        return verdict, "partly worse"
    if verdict not in _WORSE_AND_BETTER and (failing := failing_side(comparison.metrics)):
        return ("more failures" if failing == "new" else "fewer failures",)
    if changes := _leading_changes([comparison]):
        return _change_texts(changes[0])
    if verdict in _WORSE_AND_BETTER:
        return ": ".join([verdict, *words.main_change_texts([comparison])[:1]]), verdict
    return _texts_without_verdict(comparison)


def _texts_without_verdict(comparison: RunComparison) -> tuple[str, ...]:
    if comparison.not_comparable and not comparison.is_tested:
        return ("not comparable",)
    flaws = [run.flaw for run in (*comparison.new.conditions, *comparison.old.conditions) if run.flaw]
    if flaws and not comparison.is_tested:
        return f"{_NO_VERDICT}: {flaws[0]}", flaws[0], _NO_VERDICT
    # these have enough runs for their main metrics, or a large change whose verdict is withheld
    decided = [row.verdict for row in comparison.metrics if row.verdict not in UNDECIDED_VERDICTS]
    if not decided and (side := side_with_slow_node(comparison.old.conditions, comparison.new.conditions)):
        text = "a node is slower" if side == "new" else "a node is faster"
        return f"{_NO_VERDICT}: {text}", text, _NO_VERDICT
    return next(iter(decided), words.overall_verdict([comparison])), _NO_VERDICT


def _change_texts(change: _SpeedChange) -> tuple[str, ...]:
    ratio = change.ratio
    verdict = change.row.verdict
    part = f"{change.subject} " if change.is_of_part else ""
    if ratio.is_large:
        return f"{verdict}: {part}{_ratio_text(ratio)}", f"{verdict}: {part}{_factor_text(ratio.factor)}", verdict
    needs = f"needs {_factor_text(ratio.needed)}"
    without_reason = f"{_ratio_text(ratio)}; {needs}"
    return part + shortfall_text(ratio), part + without_reason, without_reason, needs


def shortfall_text(ratio: SpeedRatio) -> str:
    """Return a text such as ``2.2× slower; new nodes need 5×``."""
    needed = _factor_text(ratio.needed)
    is_raised = needed != _factor_text(LARGE_FACTOR)
    return f"{_ratio_text(ratio)}; {_NEEDS_TEXTS[ratio.handicaps[0]] if is_raised else 'needs'} {needed}"


def _ratio_text(ratio: SpeedRatio) -> str:
    factor = _factor_text(ratio.factor)
    if ratio.factor < 1.05 or (not ratio.is_large and factor == _factor_text(ratio.needed)):
        factor = f"{floor(ratio.factor * 100) / 100:.2f}×"
    return f"{factor} {'slower' if ratio.slower_side == 'new' else 'as fast'}"


def _factor_text(factor: float) -> str:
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
