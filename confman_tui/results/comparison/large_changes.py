"""Gives a verdict where the runs are too few for a test, but the change is larger than unchanged clusters show.

Throughput, or the p50 of reads or of writes, must differ by `LARGE_FACTOR`. Unchanged suites of a real Confman on new
nodes differed by up to 2.1 in those, and by up to 3.4 if some ran on warm nodes or on a busy machine. So whatever else
is known that could have slowed the slower side raises the factor: more keys by their ratio, and new nodes or a busy
machine by 2. Reads from a node in another role double it once more: on the demo cluster that alone makes a factor of 2,
and with a busy machine it made 5. Tails scatter too much for any such rule.

Example: the new side's reads take 6 times as long. Only it ran on new nodes, and it began with 1,500 keys against
1,000. That needs 2.5 × 2 × 1.5 = 7.5, so there is no verdict. Had it been the faster side, 2.5 would have been enough.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from statistics import fmean

from confman_tui.results.comparison.conditions import MIN_SUCCESSES, RunConditions
from confman_tui.results.comparison.drift import are_apart, have_ranges
from confman_tui.results.comparison.metrics import Sample, centre_of, known_values
from confman_tui.results.comparison.model import (
    UNDECIDED_VERDICTS,
    ComparedMetric,
    ComparisonVerdict,
    Handicap,
    MetricComparison,
    OldOrNew,
    SpeedRatio,
)

LARGE_FACTOR = 2.5
_HANDICAP_FACTOR = 2.0
_BUSIER_BY_SHARE = 0.15


def with_verdict_on_large_change(
    row: MetricComparison, old: Sequence[Sample], new: Sequence[Sample], on_new_nodes: OldOrNew | None
) -> MetricComparison:
    """Add the ratio to an undecided row that the rule covers. If the ratio is large, the row gets a verdict, and the
    values of only the runs that it rests on."""
    metric = row.metric
    if row.verdict is ComparisonVerdict.NOT_SEPARATED and have_ranges(metric, row.old_values, row.new_values):
        return row  # `drift` has decided, with a lower factor
    old = [sample for sample in old if _can_show_change(sample, metric)]
    new = [sample for sample in new if _can_show_change(sample, metric)]
    old_values = known_values(metric, [sample.values for sample in old])
    new_values = known_values(metric, [sample.values for sample in new])
    before = centre_of(metric, old_values)
    after = centre_of(metric, new_values)
    if row.verdict not in UNDECIDED_VERDICTS or not before or not after:
        return row
    factor = max(before, after) / min(before, after)
    if (after < before) == metric.more_is_better:
        ratio = _ratio(factor, "new", slower=new, faster=old, on_new_nodes=on_new_nodes)
    else:
        ratio = _ratio(factor, "old", slower=old, faster=new, on_new_nodes=on_new_nodes)
    if side_with_slow_node(_conditions(old), _conditions(new)) not in (None, ratio.slower_side):
        return row
    if not ratio.is_large:
        return replace(row, ratio=ratio)
    if not are_apart(old_values, new_values):
        return row  # the runs of one side differ as much
    shift = after - before
    verdict = metric.verdict_on(shift)
    return MetricComparison(metric, old_values, new_values, before, after, shift, verdict=verdict, ratio=ratio)


def _can_show_change(sample: Sample, metric: ComparedMetric) -> bool:
    run = sample.conditions
    if run is None or run.flaw is not None:
        return False
    match metric.name:
        case "rps":
            return True
        case "p50_us":
            return not (run.reads_ok and run.writes_ok)  # the median of a mix can jump from one kind to the other
        case "reads_p50_us":
            return run.reads_ok >= MIN_SUCCESSES
        case "writes_p50_us":
            return run.writes_ok >= MIN_SUCCESSES
    return False


def _ratio(
    factor: float,
    slower_side: OldOrNew,
    *,
    slower: Sequence[Sample],
    faster: Sequence[Sample],
    on_new_nodes: OldOrNew | None,
) -> SpeedRatio:
    slower_runs = _conditions(slower)
    faster_runs = _conditions(faster)
    handicaps = []
    if on_new_nodes == slower_side:
        handicaps.append(Handicap.NEW_NODES)
    if was_busier(slower_runs, faster_runs):
        handicaps.append(Handicap.BUSY_MACHINE)
    needed = LARGE_FACTOR * _HANDICAP_FACTOR if handicaps else LARGE_FACTOR
    if read_roles_differ(slower_runs, faster_runs):
        handicaps.append(Handicap.READ_ROLE)
        needed *= _HANDICAP_FACTOR
    if (key_ratio := _key_ratio(slower, faster)) > 1:
        handicaps.append(Handicap.MORE_KEYS)
        needed *= key_ratio
    return SpeedRatio(factor, slower_side, needed, tuple(handicaps))


def _conditions(samples: Sequence[Sample]) -> list[RunConditions]:
    return [sample.conditions for sample in samples if sample.conditions]


def side_with_slow_node(old: Sequence[RunConditions], new: Sequence[RunConditions]) -> OldOrNew | None:
    """Return the side whose slowest node was far slower than the other side's. That side can still look faster: while
    the users of slow followers wait, those of the leader have the machine to themselves, and send most requests."""
    before = [run.slowest_node_p50_us for run in old if run.slowest_node_p50_us]
    after = [run.slowest_node_p50_us for run in new if run.slowest_node_p50_us]
    if not (before and after):
        return None
    if fmean(after) >= LARGE_FACTOR * fmean(before):
        return "new"
    return "old" if fmean(before) >= LARGE_FACTOR * fmean(after) else None


def was_busier(runs: Sequence[RunConditions], others: Sequence[RunConditions]) -> bool:
    """Return whether other programs are known to have taken clearly more of the machine during ``runs``."""
    own_shares = [run.others_cpu_share for run in runs if run.others_cpu_share is not None]
    other_shares = [run.others_cpu_share for run in others if run.others_cpu_share is not None]
    return bool(own_shares and other_shares) and fmean(own_shares) - fmean(other_shares) >= _BUSIER_BY_SHARE


def read_roles_differ(runs: Sequence[RunConditions], others: Sequence[RunConditions]) -> bool:
    own_roles = {run.read_role for run in runs if run.read_role}
    other_roles = {run.read_role for run in others if run.read_role}
    return bool(own_roles and other_roles) and len(own_roles | other_roles) > 1


def _key_ratio(slower: Sequence[Sample], faster: Sequence[Sample]) -> float:
    own_keys = [sample.entries_before for sample in slower if sample.entries_before is not None]
    other_keys = [sample.entries_before for sample in faster if sample.entries_before is not None]
    return fmean(own_keys) / max(fmean(other_keys), 1.0) if own_keys and other_keys else 1.0
