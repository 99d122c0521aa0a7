"""Round values for the ends and ticks of axes."""

from __future__ import annotations

import math


def nice_step(span: float, max_ticks: int) -> float:
    """Return the smallest 1, 2 or 5 times a power of ten that cuts ``span`` into at most ``max_ticks`` parts."""
    if span <= 0 or max_ticks < 1:
        return 1.0
    return log_ceil(span / max_ticks)


def log_floor(value: float) -> float:
    """Round down to 1, 2 or 5 times a power of ten."""
    power = 10.0 ** math.floor(math.log10(value) + 1e-12)
    return next((factor * power for factor in (5, 2) if value >= factor * power * (1 - 1e-9)), power)


def log_ceil(value: float) -> float:
    """Round up to 1, 2 or 5 times a power of ten."""
    power = 10.0 ** math.floor(math.log10(value) + 1e-12)
    return next((factor * power for factor in (1, 2, 5) if value <= factor * power * (1 + 1e-9)), 10 * power)


def log_ticks(low: float, high: float, max_ticks: int) -> list[float]:
    """Return ticks for a logarithmic axis at 1, 2 and 5 of each decade, thinned out to fit ``max_ticks``."""
    first, last = math.floor(math.log10(low)), math.ceil(math.log10(high))
    for factors in ((1, 2, 5), (1, 3), (1,)):
        ticks = [
            factor * 10.0**power
            for power in range(first, last + 1)
            for factor in factors
            if low * (1 - 1e-9) <= factor * 10.0**power <= high * (1 + 1e-9)
        ]
        if len(ticks) <= max(max_ticks, 2):
            return ticks
    while len(ticks) > max(max_ticks, 2):
        ticks = ticks[::2]
    return ticks


def rate_label(value: float) -> str:
    return f"{value / 1000:g}k" if value >= 1000 else f"{value:g}"


def milliseconds_label(value: float) -> str:
    return f"{value / 1000:g}s" if value >= 1000 else f"{value:g}"
