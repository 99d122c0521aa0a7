"""Computes the metrics of a drill's rounds (each injects a fault and waits for recovery) and their distribution."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from confman_tui.cluster.downtime.measured import NO_DOWNTIME, MeasuredDowntime
from confman_tui.core.percentiles import percentile, percentile_is_max
from confman_tui.results.formatting import rounded
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.metrics import ROUND_METRICS
from confman_tui.results.model import DrillRound

_ELECTION_FIELD_BY_METRIC = {
    **{metric.name: metric.election_field for metric in ROUND_METRICS if metric.election_field},
    "uncertainty_s": "write_uncertainty_s",
    "writes_missed": "writes_missed",
}
P95 = 95.0
TIMES_SINCE_FAULT = ("detect_s", "elect_s", "agree_s", "first_write_s", "recover90_s")
DURATION_METRICS = ("without_writes_s", "client_stall_s", "return_s")
ROUND_MEASURES = (*TIMES_SINCE_FAULT, *DURATION_METRICS)
"""The names of the metrics that are summarized over the rounds; `round_metrics` explains them."""
RECOVERY_STEPS = ("answers_s", "follows_s", "caught_up_s")
"""The times until a restored node responds, follows the leader and has caught up, in seconds from the fault's end."""


def round_metrics(round_: DrillRound) -> dict[str, float | None]:
    """Return a round's metrics in seconds; None for what was not seen. These count from the fault: ``detect_s`` (the
    leader's loss was detectable), ``elect_s`` (a node led), ``agree_s`` (all nodes agreed), ``first_write_s`` (a write
    succeeded) and ``recover90_s`` (throughput was back at 90 %). Write downtime (``without_writes_s``) may begin just
    before or after the fault. ``return_s`` is the node's recovery time after the fault's end, and
    ``client_stall_s`` the longest time that a user went without a success."""
    metrics = {name: getattr(round_.election, field, None) for name, field in _ELECTION_FIELD_BY_METRIC.items()}
    if round_.downtime is not None:
        metrics["without_writes_s"], metrics["uncertainty_s"] = round_.downtime
    elif round_.judged and metrics["without_writes_s"] is None:
        metrics["without_writes_s"] = 0.0  # leaving the round out would raise the median
    metrics["client_stall_s"] = round_.client_stall_s
    metrics |= {f"back_{name}": getattr(round_.back, name, None) for name in RECOVERY_STEPS}
    return {name: rounded(value) for name, value in {**metrics, "return_s": round_.return_s}.items()}


def round_downtime(round_: DrillRound) -> MeasuredDowntime:
    metrics = round_metrics(round_)
    if not (seconds := metrics["without_writes_s"]):
        return NO_DOWNTIME
    return MeasuredDowntime(seconds, metrics["uncertainty_s"] or 0.0)


def measured_downtimes(rounds: Sequence[DrillRound]) -> list[MeasuredDowntime]:
    """Return each round's write downtime, except for inconclusive rounds, which could not be checked."""
    return [round_downtime(round_) for round_ in rounds if round_.judged]


def downtimes(rounds: Sequence[DrillRound]) -> list[float]:
    """Return the seconds of `measured_downtimes`."""
    return [downtime.seconds for downtime in measured_downtimes(rounds)]


def restart_progress(rounds: Sequence[DrillRound]) -> tuple[int, float]:
    """Return how many members a rolling restart has restarted, and the seconds from first stop to last recovery."""
    done = [round_ for round_ in rounds if round_.return_s is not None]
    return len(done), (done[-1].ended or 0.0) - (done[0].began or 0.0) if done else 0.0


def drill_headline_metrics(rounds: Sequence[DrillRound]) -> list[HeadlineMetric]:
    total, gaps = rounds[0].total if rounds else 0, downtimes(rounds)
    if any(round_.rolling for round_ in rounds):
        count, took_s = restart_progress(rounds)
        took = f" in {took_s:.0f} s" if count else ""
        progress = HeadlineMetric(HeadlineTopic.RESTARTS, f"{count} of {total} members restarted{took}")
        downtime = f"total write downtime {rounded(sum(gaps)):.2f} s"
    else:
        progress = HeadlineMetric(HeadlineTopic.OTHER, f"{len(gaps)} of {total} rounds checked")
        downtime = f"write downtime median {rounded(median(gaps)):.2f} s, max {max(gaps):.2f} s" if gaps else ""
    return [progress, HeadlineMetric(HeadlineTopic.DOWNTIME, downtime)] if gaps else [progress]


def distribution(values: Sequence[float]) -> dict[str, float | None]:
    """Return min, median, p95 and max. ``p95_is_max`` is true for fewer than 20 values."""
    if not values:
        return {"min": None, "median": None, "p95": None, "max": None, "p95_is_max": False}
    return {
        "min": min(values),
        "median": rounded(median(values)),
        "p95": percentile(values, P95),
        "max": max(values),
        "p95_is_max": percentile_is_max(P95, len(values)),
    }


def distributions(rounds: Sequence[DrillRound]) -> dict[str, dict[str, float | None]]:
    """Return each metric's `distribution` over the conclusive rounds, by metric name."""
    checked = [round_metrics(round_) for round_ in rounds if round_.judged]
    names = (*ROUND_MEASURES, *(f"back_{name}" for name in RECOVERY_STEPS))
    return {name: distribution([value for row in checked if (value := row[name]) is not None]) for name in names}


def statistic_names_to_show(round_count: int) -> tuple[str, ...]:
    """Return the keys of `distribution` to show for this many rounds; below 20, p95 would equal the maximum."""
    return ("min", "median", "max") if percentile_is_max(P95, round_count) else ("min", "median", "p95", "max")
