"""The events that polling a cluster emits besides those of its timeline. They stand apart from `events`, which offers
them too, so that `status` imports nothing about load and results."""

from dataclasses import dataclass
from enum import StrEnum

import msgspec

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.findings.statement import SavedStatement


class Level(StrEnum):
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


@dataclass(frozen=True, slots=True)
class NoticeGiven:
    """A message for the user. Plain text, never markup."""

    level: Level
    text: str
    at: float
    calls_for: int = 0
    """If the notice tells of a finding, that finding's exit code."""
    node: str = ""
    """If the notice is about a demo node that exited by itself, the node's base URL; else empty."""
    word: str = ""
    """A short reason for the exit of ``node``."""
    statement: SavedStatement | None = None
    """What ``text`` says, as data, for a front end that shows nodes by their names."""
    title: str = ""
    """A few words that stand for a long ``text`` in the dashboard's list of events."""


class PollingModeChanged(msgspec.Struct, frozen=True):
    """Fast polling of the nodes began (``alert`` is true) or ended."""

    alert: bool
    at: float
    reason: str
    """Why fast polling began, such as a failed poll or a late write."""
    pace: MonitoringIntervals
    """The configured intervals of polls and probe writes."""


class MetricsScraped(msgspec.Struct, frozen=True):
    """A node's metrics were scraped. Never dropped: each scrape covers the time since the previous one."""

    scrape: NodeScrape
