"""Describes the nodes that served no reads while others did."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.checks.reads.availability import NodeAvailability
from confman_tui.results.formatting import node_display_name
from confman_tui.results.model import ScenarioResult


def read_outage_text(availability: NodeAvailability) -> str:
    """Return a text such as ``served no reads for 5.2 s while others did``; empty if the node always served."""
    if not round(availability.unserved_s or 0.0, 1):
        return ""
    times = f"{availability.times:,} times; " if availability.times > 1 else ""
    return f"served no reads for {availability.unserved_s:.1f} s while others did ({times}by {availability.basis})"


def read_outage_lines(results: Sequence[ScenarioResult]) -> list[str]:
    return [
        f"{result.name}: {node_display_name(one.node)} {text}"
        for result in results
        for one in result.availability
        if (text := read_outage_text(one))
    ]
