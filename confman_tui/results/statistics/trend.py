"""Detects a run whose throughput climbed or fell so much that its mean describes no part of it."""

from __future__ import annotations

import math
from array import array
from statistics import median

from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import rate
from confman_tui.load.run_model.sample import SecondSample
from confman_tui.results.model import ScenarioResult, Trend

TREND_FACTOR = 1.5
"""The median rates of a run's first and last fifth must differ by this factor."""
_SEPARATION_FACTOR = 1.2
"""The slow fifth's upper quartile and the fast fifth's lower one must differ by this factor, which scatter doesn't."""
_MIN_SECONDS = 5
_MIN_SAMPLE_S = 0.5
"""A run's last sample may be too short to give a rate."""
_MIN_DEVIATIONS = 5
"""The fifths' request counts must differ by this many standard deviations of a Poisson count."""


class TrendDetector:
    """Collects the throughput of a run's measured seconds. If the load varies, the longest-lasting one is checked."""

    def __init__(self) -> None:
        self._rates_by_users_and_target: dict[tuple[int, float | None], array[float]] = {}

    def add(self, sample: SecondSample) -> None:
        seconds = sample.end - sample.start
        if sample.warmup or seconds < _MIN_SAMPLE_S:
            return
        self._rates_by_users_and_target.setdefault((sample.users, sample.rate), array("d")).append(sample.ok / seconds)

    def trend(self, keys_before: int = 0, added_keys: int = 0) -> Trend | None:
        """Return the first and last rate, each the median of a tenth of the run; None if the run was steady. The run
        began with ``keys_before`` keys, and wrote ``added_keys`` new ones."""
        rates = max(self._rates_by_users_and_target.values(), key=len, default=array("d"))
        if len(rates) < _MIN_SECONDS:
            return None
        fifth, tenth = max(2, len(rates) // 5), max(1, len(rates) // 10)
        slow, fast = sorted((sorted(rates[:fifth]), sorted(rates[-fifth:])), key=median)
        quartile = fifth // 4
        if (
            median(fast) < TREND_FACTOR * median(slow)
            or fast[quartile] < _SEPARATION_FACTOR * slow[-1 - quartile]
            or sum(fast) - sum(slow) <= _MIN_DEVIATIONS * math.sqrt(sum(fast) + sum(slow))
        ):
            return None
        first, last = median(rates[:tenth]), median(rates[-tenth:])
        piled_up = last < first and keys_before + added_keys >= TREND_FACTOR * keys_before
        return Trend(first, last, added_keys if piled_up else 0)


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
    text = f"{Reason.NOT_STEADY}: throughput {direction} from {rate(trend.first_rps)} to {rate(trend.last_rps)} req/s"
    if trend.piled_up_keys:
        text += f" as the run's own {trend.piled_up_keys:,} keys piled up; --workload ycsb-a overwrites keys instead"
    return text
