"""The event log's line on a sweep that can't run."""

from confman_tui.core.text import numbers
from confman_tui.features.sweep.events import SweepRefused
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.session.events import FeatureEvent, Level


def sweep_line(event: FeatureEvent) -> EventLine:
    assert isinstance(event, SweepRefused)
    return EventLine(event.at, "▲", sweep_refusal_text(event), Topic.PROBLEMS, Level.WARNING)


def sweep_refusal_text(event: SweepRefused) -> str:
    """Explain why a sweep (runs at growing key counts) can't start: the tier already has too many keys."""
    return (
        f"no sweep: the tier has {numbers.count(event.held)} keys, {numbers.count(event.seeded)} of them "
        f"seeded, and {numbers.count(event.largest)} is the largest size requested"
    )
