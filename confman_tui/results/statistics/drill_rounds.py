"""Computes the figures of a drill's rounds and their spread."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from confman_tui.core.percentiles import is_greatest, percentile
from confman_tui.results.formatting import rounded
from confman_tui.results.headline_metric import HeadlineMetric, Topic
from confman_tui.results.model import DrillRound

_OF_ELECTION = {
    "detect_s": "detected_s",
    "claim_s": "claim_s",
    "elect_s": "serving_s",
    "agree_s": "agree_s",
    "first_write_s": "first_write_s",
    "without_writes_s": "without_writes_s",
    "uncertainty_s": "write_uncertainty_s",
    "recover90_s": "recover90_s",
    "writes_missed": "writes_missed",
}
"""The figures of a round and the fields of its `Election` that hold them."""
P95 = 95.0
SINCE_FAULT = ("detect_s", "elect_s", "agree_s", "first_write_s", "recover90_s")
"""Figures that are moments, in seconds from the fault, and can therefore be ordered …"""
LASTING = ("without_writes_s", "client_stall_s", "return_s")
"""… and those that are durations."""
ROUND_MEASURES = (*SINCE_FAULT, *LASTING)
"""The figures whose spread over the rounds is shown."""
BACK_STEPS = ("answers_s", "follows_s", "caught_up_s")
"""The steps of the failed node's return, in seconds from the end of the fault (`NodeReturn`). Where a round's figures
stand together, ``back_`` is put before their names."""


def figures_of(round_: DrillRound) -> dict[str, float | None]:
    """The figures of a round, in seconds from the fault unless said otherwise; None: not seen.

    ``detect_s``: the loss of the leader could be known; ``elect_s``: a node said that it leads; ``agree_s``: all live
    nodes named it; ``first_write_s``: a write was acknowledged again; ``recover90_s``: throughput was back at 90 %,
    never before that. Not from the fault but lengths are ``without_writes_s`` ± ``uncertainty_s``, for how long writes
    were impossible: it may begin a moment before or after the fault, so that it can be longer or shorter than
    ``first_write_s``; and ``return_s``, from the fault's end until the node had caught up. Those of `BACK_STEPS` are
    moments, from that end.
    """
    figures = {name: getattr(round_.election, field, None) for name, field in _OF_ELECTION.items()}
    if round_.downtime is not None:
        figures["without_writes_s"], figures["uncertainty_s"] = round_.downtime
    elif round_.judged and figures["without_writes_s"] is None:
        figures["without_writes_s"] = 0.0  # leaving the round out would raise the median
    figures["client_stall_s"] = round_.client_stall_s
    figures |= {f"back_{name}": getattr(round_.back, name, None) for name in BACK_STEPS}
    return {name: rounded(value) for name, value in {**figures, "return_s": round_.return_s}.items()}


def downtimes(rounds: Sequence[DrillRound]) -> list[float]:
    """The write downtime of each checked round in seconds: the one source for headline, verdict, tables and JSON."""
    return [figures_of(round_)["without_writes_s"] or 0.0 for round_ in rounds if round_.judged]


def restarted(rounds: Sequence[DrillRound]) -> tuple[int, float]:
    """How many members a rolling restart brought back, and the seconds from its first stop to its last recovery."""
    done = [round_ for round_ in rounds if round_.return_s is not None]
    return len(done), (done[-1].ended or 0.0) - (done[0].began or 0.0) if done else 0.0


def summary_of(rounds: Sequence[DrillRound]) -> list[str]:
    """The texts of `drill_metrics`."""
    return [metric.text for metric in drill_metrics(rounds)]


def drill_metrics(rounds: Sequence[DrillRound]) -> list[HeadlineMetric]:
    """Return how far a drill got and, if a round was checked, its write downtime."""
    total, gaps = rounds[0].total if rounds else 0, downtimes(rounds)
    if any(round_.rolling for round_ in rounds):
        count, took_s = restarted(rounds)
        took = f" in {took_s:.0f} s" * bool(count)
        progress = HeadlineMetric(Topic.RESTARTS, f"{count} of {total} members restarted{took}")
        downtime = f"total write downtime {rounded(sum(gaps)):.2f} s"
    else:
        progress = HeadlineMetric(Topic.OTHER, f"{len(gaps)} of {total} rounds checked")
        downtime = f"write downtime median {rounded(median(gaps)):.2f} s, max {max(gaps):.2f} s" if gaps else ""
    return [progress, HeadlineMetric(Topic.DOWNTIME, downtime)] if gaps else [progress]


def distribution(values: Sequence[float]) -> dict[str, float | None]:
    """Minimum, median, 95th percentile (see `confman_tui.core.percentiles`) and maximum; and ``p95_is_max``: whether
    there are too few values, fewer than 20, for the 95th percentile to be any but the maximum."""
    if not values:
        return {"min": None, "median": None, "p95": None, "max": None, "p95_is_max": False}
    return {
        "min": min(values),
        "median": rounded(median(values)),
        "p95": percentile(values, P95),
        "max": max(values),
        "p95_is_max": is_greatest(P95, len(values)),
    }


def distributions(rounds: Sequence[DrillRound]) -> dict[str, dict[str, float | None]]:
    """How each of `ROUND_MEASURES` and of `BACK_STEPS` is distributed over the rounds that could be judged."""
    judged = [figures_of(round_) for round_ in rounds if round_.judged]
    names = (*ROUND_MEASURES, *(f"back_{name}" for name in BACK_STEPS))
    return {name: distribution([value for row in judged if (value := row[name]) is not None]) for name in names}


def spread_rows(rounds: int) -> tuple[str, ...]:
    """The keys of `distribution` to show for this many checked rounds. Of fewer than 20, the p95 is the maximum."""
    return ("min", "median", "max") if is_greatest(P95, rounds) else ("min", "median", "p95", "max")
