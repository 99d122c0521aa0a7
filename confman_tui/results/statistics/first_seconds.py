"""Compares a run's first seconds (connection set-up, the server's warm-up) with the rest."""

from __future__ import annotations

from confman_tui.results.model import ScenarioResult


def first_seconds_differ(result: ScenarioResult) -> bool:
    """Return whether the first seconds differ from the rest: throughput by 10 %, p50 by +20 %, or p99 by +100 %."""
    first = result.outcome.opening
    if first is None:
        return False

    def beyond(one: int | None, other: int | None, ratio: float) -> bool:
        return one is not None and other is not None and other > 0 and one > ratio * other

    slower = first.rest_rps > 0 and abs(first.rps / first.rest_rps - 1) > 0.1
    return slower or beyond(first.p50_us, first.rest_p50_us, 1.2) or beyond(first.p99_us, first.rest_p99_us, 2.0)
