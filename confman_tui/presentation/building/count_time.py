"""Shows how long the requests of a run with ``--count`` took, and how much of that was think time."""

from collections.abc import Sequence
from statistics import median

from confman_tui.core.text.numbers import counted, time_of_count
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.presentation.page import Tile
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.number import Number


def time_tile(result: ScenarioResult) -> Tile | None:
    """Return the time of the requests, of repeats its median; None without a count, or without any request."""
    if result.count is None:
        return None
    # The time of fewer requests would shorten the median, so such a run stands only for itself.
    complete = [run for run in result.parts or [result] if run.outcome.requests == result.count]
    outcomes = [run.outcome for run in complete] or [result.outcome]
    if not outcomes[0].requests:
        return None

    time_s = median(map(_time_of_requests_s, outcomes))
    think_s = median(outcome.think_s or 0.0 for outcome in outcomes)
    requests = counted(result.count, "request")
    if not complete:
        requests = f"{result.outcome.requests:,} of {requests}"
    answer = f"{requests} in {time_of_count(time_s)}"

    if result.rate is not None:
        thinking = "at a fixed rate"
    elif think_s:
        thinking = f"{time_of_count(think_s)} think time"
    else:
        thinking = "no think time"
    which_time = f"median of {len(outcomes)} runs, " if len(outcomes) > 1 else ""

    number = Number(time_s * 1000, "ms") if round(time_s, 3) < 1 else Number(time_s, "s")
    phrase = HeadlineMetric(HeadlineTopic.THROUGHPUT, answer)
    fact = f"{answer} ({which_time}{thinking})"
    return Tile("Time", "time", number, details=(requests, thinking), phrase=phrase, fact=fact)


def _time_of_requests_s(outcome: RunOutcome) -> float:
    """Return the window's length, in an open loop with the wait for the last responses. It is no less than the longest
    latency, even if the warm-up's requests took most of the server's time."""
    wait_s = 0.0 if outcome.uncorrected is None else outcome.final_wait_s
    at_least_s = (outcome.max_us or 0) / 1e6 if outcome.ok_from_warmup else 0.0
    return max(outcome.measured_s + wait_s, at_least_s)


def time_texts(labels: Sequence[str], results: Sequence[ScenarioResult]) -> list[str]:
    """Return the time of each of several results, after its label."""
    texts = []
    for label, result in zip(labels, results, strict=True):
        if (tile := time_tile(result)) is not None:
            texts.append(f"{label}: {tile.fact}")
    return texts
