"""The change of throughput since the previous run, for the scenario table and the running row."""

from __future__ import annotations

from confman_tui.results.model import Change, ScenarioResult
from confman_tui.tui.colours import ThemeStyles

MAX_SHOWN_PERCENT = 999


def throughput_change_of(result: ScenarioResult | None) -> Change | None:
    """Return the change in a run's requests per second, or None if no earlier run is comparable."""
    comparison = result.comparison if result is not None else None
    if comparison is None:
        return None
    return next((change for change in comparison.changes if change.measure == "rps"), None)


def format_change(change: Change) -> str:
    per_cent = round(change.change * 100)
    text = (
        "±0 %" if per_cent == 0 else f">+{MAX_SHOWN_PERCENT} %" if per_cent > MAX_SHOWN_PERCENT else f"{per_cent:+d} %"
    )
    return f"{'↑' if per_cent > 0 else '↓'}{text}" if per_cent and beyond_noise(change) else text


def beyond_noise(change: Change) -> bool:
    return change.within_noise is False


def change_style(change: Change, look: ThemeStyles) -> str:
    if not beyond_noise(change):
        return look.dim
    return f"bold {look.good if change.change > 0 else look.alarm}"
