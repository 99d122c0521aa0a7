"""Computes the metrics of a drill's rounds (each injects a fault and waits for recovery) and their distribution.

A round is ``judged`` if it could be checked. The others are inconclusive, and count in no statistic.
"""

from collections.abc import Sequence
from statistics import median

from confman_tui.cluster.downtime.measured import NO_DOWNTIME, MeasuredDowntime
from confman_tui.core.percentiles import percentile, percentile_is_max
from confman_tui.features.drill.model import DrillRound
from confman_tui.results.formatting import rounded
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.metrics import ROUND_METRICS

_ELECTION_FIELD_BY_METRIC = {
    **{metric.name: metric.election_field for metric in ROUND_METRICS if metric.election_field},
    "uncertainty_s": "write_uncertainty_s",
    "writes_missed": "writes_missed",
}
"""The metrics that are read from a round's election, each with the attribute of `Election` that holds it."""
P95 = 95.0
TIMES_SINCE_FAULT = ("detect_s", "elect_s", "agree_s", "first_write_s", "recover90_s")
DURATION_METRICS = ("without_writes_s", "client_stall_s", "return_s")
ROUND_MEASURES = (*TIMES_SINCE_FAULT, *DURATION_METRICS)
"""The names of the metrics that are summarized over the rounds; `round_metrics` explains them."""
RECOVERY_STEPS = ("answers_s", "follows_s", "caught_up_s")
"""The times until a restored node responds, follows the leader and has caught up, in seconds from the fault's end."""


def round_metrics(round_: DrillRound) -> dict[str, float | None]:
    """Return a round's metrics by name. Times are in seconds, and None stands for what was not seen.

    These times count from the fault:

    - ``detect_s``: the leader's loss was detectable;
    - ``elect_s``: a node led;
    - ``agree_s``: all nodes agreed on that leader;
    - ``first_write_s``: a write succeeded;
    - ``recover90_s``: throughput was back at 90 %.

    These count from the fault's end:

    - ``return_s``: the node had recovered;
    - ``back_answers_s`` and so on: the node had taken that one of the `RECOVERY_STEPS`.

    These are durations:

    - ``without_writes_s``: the write downtime, which may begin just before or after the fault;
    - ``uncertainty_s``: the uncertainty of that downtime;
    - ``client_stall_s``: the longest time that a user went without a success.
    """
    # the defaults of getattr are for a round without an election, or without a recorded recovery
    metrics = {name: getattr(round_.election, field, None) for name, field in _ELECTION_FIELD_BY_METRIC.items()}
    if round_.downtime is not None:  # set if it is not the election's: a longer outage, or a rolling restart's total
        metrics["without_writes_s"], metrics["uncertainty_s"] = round_.downtime
    elif round_.judged and metrics["without_writes_s"] is None:
        # No downtime was seen. That counts as 0, since leaving the round out would raise the median.
        metrics["without_writes_s"] = 0.0
    metrics["client_stall_s"] = round_.client_stall_s
    for step in RECOVERY_STEPS:
        metrics[f"back_{step}"] = getattr(round_.back, step, None)
    metrics["return_s"] = round_.return_s
    return {name: rounded(value) for name, value in metrics.items()}


def round_downtime(round_: DrillRound) -> MeasuredDowntime:
    metrics = round_metrics(round_)
    seconds = metrics["without_writes_s"]
    if not seconds:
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
    recovered = [round_ for round_ in rounds if round_.return_s is not None]
    if not recovered:
        return 0, 0.0
    first_stop = recovered[0].began or 0.0
    last_recovery = recovered[-1].ended or 0.0
    return len(recovered), last_recovery - first_stop


def drill_headline_metrics(rounds: Sequence[DrillRound]) -> list[HeadlineMetric]:
    """Return how far the drill got and, if any round could be checked, its write downtime."""
    planned = rounds[0].total if rounds else 0
    if any(round_.rolling for round_ in rounds):
        return _rolling_restart_headline(rounds, planned)
    return _fault_rounds_headline(rounds, planned)


def _rolling_restart_headline(rounds: Sequence[DrillRound], planned: int) -> list[HeadlineMetric]:
    restarted, took_s = restart_progress(rounds)
    progress = f"{restarted} of {planned} members restarted"
    if restarted:
        progress += f" in {took_s:.0f} s"
    headline = [HeadlineMetric(HeadlineTopic.RESTARTS, progress)]

    downtimes_s = downtimes(rounds)
    if downtimes_s:
        downtime = f"total write downtime {rounded(sum(downtimes_s)):.2f} s"
        headline.append(HeadlineMetric(HeadlineTopic.DOWNTIME, downtime))
    return headline


def _fault_rounds_headline(rounds: Sequence[DrillRound], planned: int) -> list[HeadlineMetric]:
    downtimes_s = downtimes(rounds)
    headline = [HeadlineMetric(HeadlineTopic.OTHER, f"{len(downtimes_s)} of {planned} rounds checked")]
    if downtimes_s:
        downtime = f"write downtime median {rounded(median(downtimes_s)):.2f} s, max {max(downtimes_s):.2f} s"
        headline.append(HeadlineMetric(HeadlineTopic.DOWNTIME, downtime))
    return headline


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
    metrics_by_round = [round_metrics(round_) for round_ in rounds if round_.judged]
    recovery_names = [f"back_{step}" for step in RECOVERY_STEPS]
    by_metric = {}
    for name in (*ROUND_MEASURES, *recovery_names):
        values = [metrics[name] for metrics in metrics_by_round]
        by_metric[name] = distribution([value for value in values if value is not None])
    return by_metric


def statistic_names_to_show(round_count: int) -> tuple[str, ...]:
    """Return the keys of `distribution` to show for this many rounds; below 20, p95 would equal the maximum."""
    if percentile_is_max(P95, round_count):
        return ("min", "median", "max")
    return ("min", "median", "p95", "max")
