"""Shows how long the requests of a run with ``--count`` took, and how much of that was think time."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from confman_tui.core.text.numbers import counted, time_of_count
from confman_tui.presentation.page import Tile
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.number import Number


def time_tile(result: ScenarioResult) -> Tile | None:
    """Return the length of the window, of repeats their median; None without a count, or without any request."""
    if result.count is None:
        return None
    # The time of fewer requests would shorten the median, so such a run stands only for itself.
    complete = [run for run in result.parts or [result] if run.outcome.requests == result.count]
    outcomes = [run.outcome for run in complete] or [result.outcome]
    if not outcomes[0].requests:
        return None

    window_s = median(outcome.measured_s for outcome in outcomes)
    think_s = median(outcome.think_s or 0.0 for outcome in outcomes)
    requests = counted(result.count, "request")
    if not complete:
        requests = f"{result.outcome.requests:,} of {requests}"
    answer = f"{requests} in {time_of_count(window_s)}"

    if result.rate is not None:
        thinking = "at a fixed rate"
    elif think_s:
        thinking = f"{time_of_count(think_s)} think time"
    else:
        thinking = "no think time"
    which_time = f"median of {len(outcomes)} runs, " if len(outcomes) > 1 else ""

    number = Number(window_s * 1000, "ms") if round(window_s, 3) < 1 else Number(window_s, "s")
    phrase = HeadlineMetric(HeadlineTopic.THROUGHPUT, answer)
    fact = f"{answer} ({which_time}{thinking})"
    return Tile("Time", "time", number, details=(requests, thinking), phrase=phrase, fact=fact)


def time_texts(labels: Sequence[str], results: Sequence[ScenarioResult]) -> list[str]:
    """Return the time of each of several results, after its label."""
    texts = []
    for label, result in zip(labels, results, strict=True):
        if (tile := time_tile(result)) is not None:
            texts.append(f"{label}: {tile.fact}")
    return texts
