"""One line of the event log, in the TUI or on a headless command's standard error."""

from dataclasses import dataclass
from enum import StrEnum

from confman_tui.session.events import Level


class Topic(StrEnum):
    """The topic of a line, by which the TUI's log can be filtered."""

    CLUSTER = "cluster"
    FAULTS = "faults"
    RUNS = "runs"
    PROBLEMS = "problems"


@dataclass(frozen=True, slots=True)
class EventLine:
    at: float
    glyph: str
    text: str
    topic: Topic
    level: Level = Level.INFO
