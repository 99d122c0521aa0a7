"""Says what the nodes did during a run: their own timings, and their snapshots."""

from __future__ import annotations

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import count, milliseconds, per_cent
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.model import ScenarioResult
from confman_tui.results.node_timings import TIMING_LABELS, node_busy_applying, node_timings_of, timing_text


def node_timings_note(result: ScenarioResult) -> str:
    timings = ", ".join(f"{TIMING_LABELS[name]} {timing_text(ms)} ms" for name, ms in node_timings_of(result).items())
    return timings and f"nodes: {timings}"


def busy_applying_note(result: ScenarioResult, names: NodeNames) -> str:
    if (busy := node_busy_applying(result)) is None:
        return ""
    node, share = busy
    return f"{names(node)} spent {per_cent(share)} of {'a' if result.parts else 'the'} run applying"


def snapshots_table(result: ScenarioResult) -> Table:
    if (snapshots := result.snapshots) is None:
        return NO_TABLE
    title = "Snapshots, last run" if len(result.repeats) > 1 else "Snapshots"
    seen = f"The nodes logged {snapshots.count:,}."
    if not snapshots.seconds_with:
        return Table(title, (), (), [seen])
    rows = [
        ("with the leader's", count(snapshots.seconds_with), milliseconds(snapshots.p99_with_us)),
        ("without", count(snapshots.seconds_without), milliseconds(snapshots.p99_without_us)),
    ]
    return Table(title, ("", "seconds", "p99 ms"), rows, [f"{seen} Each p99 is the median over those seconds."])
