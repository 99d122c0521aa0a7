"""Metrics of nodes: recorded from the real Confman, and made up."""

from pathlib import Path

from confman_tui.clients.metrics.exposition import parse
from confman_tui.clients.metrics.totals import Histogram, NodeTotals
from confman_tui.systems import CONFMAN

FOLDER = Path(__file__).parent.parent / "data" / "metrics"


def recorded(name: str) -> bytes:
    """A node's whole answer: ``leader_fresh``, ``follower_fresh``, ``loaded_1`` (the same leader after a suite's load)
    or ``after_four_pauses_2``."""
    return (FOLDER / f"{name}.txt").read_bytes()


def totals(name: str) -> NodeTotals:
    """The same, parsed."""
    return parse(recorded(name), CONFMAN.metrics.series)


def histogram(*durations_ms: float) -> Histogram:
    """Of these durations, in a few of Confman's classes."""
    bounds = (0, 5, 10, 25, 50, 75, 100, 250, 500, 750, 1000, 2500, 5000, float("inf"))
    held = {float(bound): sum(ms <= bound for ms in durations_ms) for bound in bounds}
    return Histogram(len(durations_ms), sum(durations_ms), held)
