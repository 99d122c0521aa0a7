"""Combines repeated runs of one scenario, and computes the spread of their metrics."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import reduce
from itertools import chain
from statistics import median
from typing import Any, TypeVar

from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.cluster.polling_mode import MonitoringLoad
from confman_tui.history.write_verdict import Verification
from confman_tui.results.disruptions import NodeTime
from confman_tui.results.metrics import METRICS
from confman_tui.results.model import Repetition, ScenarioResult, Spread
from confman_tui.results.statistics.noise import spread
from confman_tui.results.thresholds.evaluation import merge_worst_results

MEASURES: tuple[str, ...] = tuple(metric.name for metric in METRICS if metric.per_repeat)
"""The names of the metrics whose spread over repeats is computed, such as ``rps`` and ``p99_us``."""
MAX_LISTED_VIOLATIONS = 1000
VERIFICATION_COUNT_FIELDS = ("acknowledged", "refused", "unknown", "lost", "stale", "recovered", "phantom", "checked")
_OPTIONAL_VERIFICATION_COUNT_FIELDS = (
    *("diverged", "not_caught_up", "unproven", "late", "unread", "by_probe"),
    *("unreadable", "read_errors", "seeded", "lost_seeded", "lost_deletes", "lost_interrupted"),
)
"""Counts that may be missing in documents of early versions."""
_READ_CHECK_COUNT_FIELDS = (
    *("reads", "refused", "writes", "registers", "stale", "stale_unready"),
    *("read_your_writes_broken", "monotonic_broken", "wrong", "unobserved_s"),
)
_JOINED_FIELDS = (
    *("elections", "returns", "membership_changes", "outages"),
    *("unobserved", "unobserved_writes_s", "write_pauses_s"),
)
"""The fields in which the parent of repeats has the items of them all."""
_Value = TypeVar("_Value")


def repetitions_of(result: ScenarioResult) -> tuple[Repetition, ...]:
    """Return the metrics of each repeat, or of the only run."""
    if result.repeats:
        return result.repeats
    outcome = result.outcome
    only_run = Repetition(
        number=1,
        started=outcome.started,
        duration_s=result.duration_s,
        entries_before=result.entries_before,
        requests=outcome.requests,
        failures=outcome.failures,
        rps=outcome.rps,
        stopped_early=outcome.stopped_early,
        client_stall_s=outcome.client_stall_s,
        stalled_users=outcome.stalled_users,
        **Repetition.percentiles_in(outcome),
    )
    return (only_run,)


def repeated(parts: Sequence[ScenarioResult]) -> ScenarioResult:
    """Return the parent of a scenario's repeats, or its only run. The parent's own fields have the shape of
    ``_summary.json``: the metrics of the last repeat, and the totals of all."""
    *earlier, last = parts
    if not earlier:
        return last
    monitoring = [part.watch for part in reversed(parts) if part.watch is not None]
    repetitions = chain.from_iterable(map(repetitions_of, parts))
    unsteady = _latest(part for part in parts if part.trend) or last
    return replace(
        last,
        parts=tuple(parts),
        findings=(),
        troubles=(),
        repeats=tuple(replace(repetition, number=number) for number, repetition in enumerate(repetitions, 1)),
        **{name: _joined(parts, name) for name in _JOINED_FIELDS},
        node_times=_total_node_times(parts),
        missed_elections=_missed_elections(parts),
        verification=merge_verifications(part.verification for part in parts),
        reads_verdict=merge_reads_verdicts(part.reads_verdict for part in parts),
        watch=reduce(MonitoringLoad.plus, monitoring) if monitoring else None,
        generator_bound=_latest(part.generator_bound for part in parts),
        longest_failure_s=max(filter(None, (part.longest_failure_s for part in parts)), default=None),
        trend=unsteady.trend,
        note=last.note or unsteady.note,
        outcome=replace(last.outcome, invalid=_latest(part.outcome.invalid for part in parts) or ""),
        node_data=_latest(part.node_data for part in parts) or "",
        thresholds=reduce(merge_worst_results, (part.thresholds for part in parts)),
    )


def _joined(parts: Sequence[ScenarioResult], field_name: str) -> Any:
    """Return one tuple with the items that this field has in all parts."""
    return tuple(item for part in parts for item in getattr(part, field_name))


def _missed_elections(parts: Sequence[ScenarioResult]) -> int | None:
    counts = [part.missed_elections for part in parts]
    return None if None in counts else sum(filter(None, counts))


def _latest(values: Iterable[_Value | None]) -> _Value | None:
    """Return the last value that is set."""
    return next(filter(None, reversed(list(values))), None)


def _total_node_times(parts: Sequence[ScenarioResult]) -> tuple[NodeTime, ...]:
    totals: dict[str, NodeTime] = {}
    for time in (time for part in parts for time in part.node_times):
        known = totals.get(time.node, NodeTime(time.node))
        totals[time.node] = NodeTime(
            time.node, known.down_s + time.down_s, known.not_ready_s + time.not_ready_s, known.behind_s + time.behind_s
        )
    return tuple(totals.values())


def merge_verifications(verifications: Iterable[Verification | None]) -> Verification | None:
    """Sum several runs' durability checks; None if there is none. The counts of nodes and of nodes read back are not
    summed, but taken from the run that left the most nodes unread."""
    given = [verdict for verdict in verifications if verdict is not None]
    if not given:
        return None
    # a run in which nothing was read back has no number of nodes
    read = [verdict for verdict in given if verdict.checked or verdict.seeded] or given
    copies = {verdict.own_copies for verdict in read}
    fewest = min(read, key=lambda verdict: verdict.nodes_read - verdict.nodes)
    return Verification(
        nodes_read=fewest.nodes_read,
        nodes=fewest.nodes,
        own_copies=None if None in copies else all(copies),
        stop_cause=next((verdict.stop_cause for verdict in given if verdict.stop_cause is not None), None),
        asked=any(verdict.asked for verdict in given),
        **{
            name: sum(getattr(verdict, name) for verdict in given)
            for name in (*VERIFICATION_COUNT_FIELDS, *_OPTIONAL_VERIFICATION_COUNT_FIELDS)
        },
        diverged_nodes=_diverged_nodes(given),
        seconds=sum(verdict.seconds for verdict in given),
        broken=tuple(chain.from_iterable(verdict.broken for verdict in given))[:MAX_LISTED_VIOLATIONS],
        note="; ".join(dict.fromkeys(verdict.note for verdict in given if verdict.note)),
        without=tuple(dict.fromkeys(chain.from_iterable(verdict.without for verdict in given))),
    )


def _diverged_nodes(verifications: Iterable[Verification]) -> tuple[str, ...]:
    return tuple(sorted({node for verification in verifications for node in verification.diverged_nodes}))


def merge_reads_verdicts(verdicts: Iterable[ReadsVerdict | None]) -> ReadsVerdict | None:
    """Sum the read checks of several runs; None if reads were never checked."""
    given = [verdict for verdict in verdicts if verdict is not None]
    if len(given) < 2:
        return given[0] if given else None
    oldest = max(given, key=lambda verdict: verdict.oldest_s or 0.0)
    orders = {verdict.linearizable for verdict in given}
    return ReadsVerdict(
        **{name: sum(getattr(verdict, name) for verdict in given) for name in _READ_CHECK_COUNT_FIELDS},
        linearizable=False if False in orders else None if None in orders else True,
        stale_by_node=dict(sum((Counter(verdict.stale_by_node) for verdict in given), Counter())),
        oldest_s=oldest.oldest_s,
        oldest_uncertainty_s=oldest.oldest_uncertainty_s,
        broken=tuple(chain.from_iterable(verdict.broken for verdict in given))[:MAX_LISTED_VIOLATIONS],
        enough=all(verdict.enough for verdict in given),
        note="; ".join(dict.fromkeys(verdict.note for verdict in given if verdict.note)),
        promised=oldest.promised,
        promise=oldest.promise,
    )


def values_of(result: ScenarioResult, metric: str) -> list[float]:
    """Return the metric's value in each repeat. Repeats that were stopped early are skipped, unless all were."""
    runs = [run for run in repetitions_of(result) if not run.stopped_early] or list(repetitions_of(result))
    return [value for run in runs if (value := getattr(run, metric)) is not None]


def spread_by_metric(result: ScenarioResult) -> dict[str, Spread]:
    if len(result.repeats) < 2:
        return {}
    values = {measure: values_of(result, measure) for measure in MEASURES}
    return {measure: spread(of_runs) for measure, of_runs in values.items() if of_runs}


def median_of(result: ScenarioResult, metric: str) -> float | None:
    values = values_of(result, metric)
    return median(values) if values else None
