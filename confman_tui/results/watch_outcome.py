"""What a watch has seen when it ends."""

import msgspec

from confman_tui.elections.election import Election
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.results.verdict import Verdict


class WatchOutcome(msgspec.Struct, frozen=True, kw_only=True):
    watched: WatchSummary
    verdict: Verdict
    ended: float
    """Seconds since the epoch."""
    elections: tuple[Election, ...]
    """The last of them may still be open."""
    requests_sent: int
    """Polls, scrapes and liveness checks, to all nodes."""
