"""Combines repeated runs of one scenario, and computes the spread of their metrics.

With ``--repeat``, each run has a `ScenarioResult` of its own. `repeated` makes them the ``parts`` of one more
`ScenarioResult`, their *parent*, whose ``repeats`` list each run's main metrics as a `Repetition`.

The parent's totals are for display. Its verdict follows from the parts, each of which keeps its own findings.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import reduce
from itertools import chain
from statistics import median
from typing import Any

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
    "diverged",
    "not_caught_up",
    "unproven",
    "late",
    "unread",
    "by_probe",
    "unreadable",
    "read_errors",
    "seeded",
    "lost_seeded",
    "lost_deletes",
    "lost_interrupted",
)
"""Counts that are 0 if not recorded."""
_READ_CHECK_COUNT_FIELDS = (
    "reads",
    "refused",
    "writes",
    "registers",
    "stale",
    "stale_unready",
    "read_your_writes_broken",
    "monotonic_broken",
    "wrong",
    "unobserved_s",
)
_JOINED_FIELDS = (
    "elections",
    "returns",
    "membership_changes",
    "outages",
    "unobserved",
    "unobserved_writes_s",
    "write_pauses_s",
)
"""The fields in which the parent has the items of all repeats, one repeat after the other."""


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
    joined_fields = {name: _joined(parts, name) for name in _JOINED_FIELDS}
    last_with_trend = _last_set(part for part in parts if part.trend) or last
    invalid_because = _last_set(part.outcome.invalid for part in parts) or ""
    failure_times_s = [part.longest_failure_s for part in parts if part.longest_failure_s]
    return replace(
        last,
        parts=tuple(parts),
        # These are read from the parts. The parent must not show those of the last repeat as its own.
        findings=(),
        repeats=_numbered_repetitions(parts),
        **joined_fields,
        node_times=_total_node_times(parts),
        missed_elections=_missed_elections(parts),
        verification=merge_verifications(part.verification for part in parts),
        reads_verdict=merge_reads_verdicts(part.reads_verdict for part in parts),
        watch=_total_monitoring_load(parts),
        generator_bound=_last_set(part.generator_bound for part in parts),
        longest_failure_s=max(failure_times_s, default=None),
        trend=last_with_trend.trend,
        note=last.note or last_with_trend.note,  # a run's note describes its trend, which may be an earlier repeat's
        outcome=replace(last.outcome, invalid=invalid_because),
        node_data=_last_set(part.node_data for part in parts) or "",
        thresholds=reduce(merge_worst_results, (part.thresholds for part in parts)),
    )


def _numbered_repetitions(parts: Sequence[ScenarioResult]) -> tuple[Repetition, ...]:
    repetitions: list[Repetition] = []
    for part in parts:
        repetitions += repetitions_of(part)
    return tuple(replace(repetition, number=number) for number, repetition in enumerate(repetitions, 1))


def _total_monitoring_load(parts: Sequence[ScenarioResult]) -> MonitoringLoad | None:
    """Sum the monitoring's requests. `MonitoringLoad.plus` keeps the polling intervals of its first operand, so the sum
    begins with the last repeat, which the parent's other settings describe too."""
    loads = [part.watch for part in reversed(parts) if part.watch is not None]
    return reduce(MonitoringLoad.plus, loads) if loads else None


def _joined(parts: Sequence[ScenarioResult], field_name: str) -> Any:
    """Return one tuple with the items that this field has in all parts."""
    return tuple(chain.from_iterable(getattr(part, field_name) for part in parts))


def _missed_elections(parts: Sequence[ScenarioResult]) -> int | None:
    """Return the sum over all parts; None if the number of any part is unknown."""
    total = 0
    for part in parts:
        if part.missed_elections is None:
            return None
        total += part.missed_elections
    return total


def _last_set[Value](values: Iterable[Value | None]) -> Value | None:
    """Return the last value that is neither None nor empty."""
    set_values = [value for value in values if value]
    return set_values[-1] if set_values else None


def _total_node_times(parts: Sequence[ScenarioResult]) -> tuple[NodeTime, ...]:
    totals: dict[str, NodeTime] = {}
    for part in parts:
        for time in part.node_times:
            so_far = totals.get(time.node, NodeTime(time.node))
            totals[time.node] = NodeTime(
                time.node,
                so_far.down_s + time.down_s,
                so_far.not_ready_s + time.not_ready_s,
                so_far.behind_s + time.behind_s,
            )
    return tuple(totals.values())


def merge_verifications(verifications: Iterable[Verification | None]) -> Verification | None:
    """Sum several runs' durability checks; None if there is none. The counts of nodes and of nodes read back are not
    summed, but taken from the run that left the most nodes unread."""
    checks = [check for check in verifications if check is not None]
    if not checks:
        return None
    # a run in which nothing was read back has no number of nodes
    with_reads = [check for check in checks if check.checked or check.seeded] or checks
    most_nodes_unread = max(with_reads, key=lambda check: check.nodes - check.nodes_read)
    own_copies = {check.own_copies for check in with_reads}
    stop_causes = [check.stop_cause for check in checks if check.stop_cause is not None]
    violations = tuple(chain.from_iterable(check.broken for check in checks))
    return Verification(
        nodes_read=most_nodes_unread.nodes_read,
        nodes=most_nodes_unread.nodes,
        own_copies=None if None in own_copies else all(own_copies),
        stop_cause=stop_causes[0] if stop_causes else None,
        asked=any(check.asked for check in checks),
        **_sums_by_field(checks, VERIFICATION_COUNT_FIELDS + _OPTIONAL_VERIFICATION_COUNT_FIELDS),
        diverged_nodes=_diverged_nodes(checks),
        seconds=sum(check.seconds for check in checks),
        broken=violations[:MAX_LISTED_VIOLATIONS],
        note=_distinct_notes(checks),
        without=tuple(dict.fromkeys(chain.from_iterable(check.without for check in checks))),
    )


def _sums_by_field(checks: Sequence[Verification | ReadsVerdict], field_names: Sequence[str]) -> dict[str, Any]:
    sums = {}
    for name in field_names:
        sums[name] = sum(getattr(check, name) for check in checks)
    return sums


def _distinct_notes(checks: Sequence[Verification | ReadsVerdict]) -> str:
    return "; ".join(dict.fromkeys(check.note for check in checks if check.note))


def _diverged_nodes(checks: Iterable[Verification]) -> tuple[str, ...]:
    nodes: set[str] = set()
    for check in checks:
        nodes.update(check.diverged_nodes)
    return tuple(sorted(nodes))


def merge_reads_verdicts(verdicts: Iterable[ReadsVerdict | None]) -> ReadsVerdict | None:
    """Sum the read checks of several runs; None if reads were never checked."""
    checks = [check for check in verdicts if check is not None]
    if not checks:
        return None
    if len(checks) == 1:
        return checks[0]
    with_stalest_read = max(checks, key=lambda check: check.oldest_s or 0.0)
    stale_by_node: Counter[str] = Counter()
    for check in checks:
        stale_by_node += Counter(check.stale_by_node)
    violations = tuple(chain.from_iterable(check.broken for check in checks))
    return ReadsVerdict(
        **_sums_by_field(checks, _READ_CHECK_COUNT_FIELDS),
        linearizable=_are_all_linearizable(checks),
        stale_by_node=dict(stale_by_node),
        oldest_s=with_stalest_read.oldest_s,
        oldest_uncertainty_s=with_stalest_read.oldest_uncertainty_s,
        broken=violations[:MAX_LISTED_VIOLATIONS],
        enough=all(check.enough for check in checks),
        note=_distinct_notes(checks),
        # Whether the system promises linearizable reads, and the sentence that says so, can't be summed.
        promised=with_stalest_read.promised,
        promise=with_stalest_read.promise,
    )


def _are_all_linearizable(checks: Sequence[ReadsVerdict]) -> bool | None:
    """Return False if any run was not linearizable, and otherwise None if that is unknown for any run."""
    results = {check.linearizable for check in checks}
    if False in results:
        return False
    if None in results:
        return None
    return True


def values_of(result: ScenarioResult, metric: str) -> list[float]:
    """Return the metric's value in each repeat. Repeats that were stopped early are skipped, unless all were."""
    runs = repetitions_of(result)
    completed = [run for run in runs if not run.stopped_early]
    values = [getattr(run, metric) for run in completed or runs]
    return [value for value in values if value is not None]


def spread_by_metric(result: ScenarioResult) -> dict[str, Spread]:
    if len(result.repeats) < 2:
        return {}
    spreads = {}
    for metric in MEASURES:
        values = values_of(result, metric)
        if values:
            spreads[metric] = spread(values)
    return spreads


def median_of(result: ScenarioResult, metric: str) -> float | None:
    values = values_of(result, metric)
    return median(values) if values else None
