"""Detects a run whose throughput climbed or fell so much that its mean describes no part of it."""

import math
from array import array
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace
from statistics import median

from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import rate
from confman_tui.measurement.sample import MIN_RATE_SAMPLE_S, SecondSample
from confman_tui.results.model import ScenarioResult, Trend

TREND_FACTOR = 1.5
"""The median rates of a run's first and last fifth must differ by this factor."""
_SEPARATION_FACTOR = 1.2
"""The slow fifth's upper quartile and the fast fifth's lower one must differ by this factor, which scatter doesn't."""
_MIN_SECONDS = 5
_MIN_DEVIATIONS = 5
"""The fifths' request counts must differ by this many standard deviations of a Poisson count."""
_UsersAndTarget = tuple[int, float | None]


class TrendDetector:
    """Collects the throughput of a run's measured seconds. If the load varies, the longest-lasting one is checked."""

    def __init__(self) -> None:
        self._rates = defaultdict[_UsersAndTarget, "array[float]"](lambda: array("d"))
        self._uninterrupted_rates = defaultdict[_UsersAndTarget, "array[float]"](lambda: array("d"))
        """Without the seconds in which nothing succeeded, or users were stalled."""

    def add(self, sample: SecondSample) -> None:
        if sample.warmup or sample.load_s < MIN_RATE_SAMPLE_S:
            return
        rps = min(sample.rps, sample.rate or math.inf)  # above its rate, an open loop is only catching up
        self._rates[sample.users, sample.rate].append(rps)
        if rps and not sample.stalled_count:
            self._uninterrupted_rates[sample.users, sample.rate].append(rps)

    def trend(self, keys_before: int = 0, added_keys: int = 0) -> Trend | None:
        """Return the first and last rate, each the median of a tenth of the run; None if the run was steady. The run
        began with ``keys_before`` keys, and wrote ``added_keys`` new ones."""
        load = max(self._rates, key=lambda load: len(self._rates[load]), default=(0, None))
        trend = _trend_of(self._rates[load])
        if trend is None:
            return None
        if trend.last_rps > trend.first_rps:  # unless it is the recovery from an outage
            return _trend_of(self._uninterrupted_rates[load])
        has_piled_up = keys_before + added_keys >= TREND_FACTOR * keys_before
        return replace(trend, piled_up_keys=added_keys) if has_piled_up else trend


def _trend_of(rates: Sequence[float]) -> Trend | None:
    if len(rates) < _MIN_SECONDS:
        return None
    fifth = max(2, len(rates) // 5)
    slow, fast = sorted((sorted(rates[:fifth]), sorted(rates[-fifth:])), key=median)
    quartile = fifth // 4
    if (
        median(fast) < TREND_FACTOR * median(slow)
        or fast[quartile] < _SEPARATION_FACTOR * slow[-1 - quartile]
        or sum(fast) - sum(slow) <= _MIN_DEVIATIONS * math.sqrt(sum(fast) + sum(slow))
    ):
        return None
    tenth = max(1, len(rates) // 10)
    return Trend(median(rates[:tenth]), median(rates[-tenth:]))


def first_seconds_differ(result: ScenarioResult) -> bool:
    """Return whether the first seconds differ from the rest: throughput by 10 %, p50 by +20 %, or p99 by +100 %."""
    first = result.outcome.opening
    if first is None:
        return False

    def beyond(one: int | None, other: int | None, ratio: float) -> bool:
        return one is not None and other is not None and other > 0 and one > ratio * other

    slower = first.rest_rps > 0 and abs(first.rps / first.rest_rps - 1) > 0.1
    return slower or beyond(first.p50_us, first.rest_p50_us, 1.2) or beyond(first.p99_us, first.rest_p99_us, 2.0)


def not_steady_text(trend: Trend) -> str:
    direction = "climbed" if trend.last_rps > trend.first_rps else "fell"
    return f"{Reason.NOT_STEADY}: throughput {direction} from {rate(trend.first_rps)} to {rate(trend.last_rps)} req/s"
