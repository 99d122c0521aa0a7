"""Says what the nodes did during a run: their own timings, and their snapshots."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import count, per_cent
from confman_tui.presentation.tables.longest_snapshots import duration_text
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.leader_snapshots import leader_snapshots
from confman_tui.results.model import ScenarioResult
from confman_tui.results.node_timings import TIMING_LABELS, node_busy_applying, node_timings_of, timing_text
from confman_tui.results.slow_nodes import slow_nodes
from confman_tui.results.tree import runs_in


def node_timings_note(result: ScenarioResult) -> str:
    timings = dict(node_timings_of(result))
    if any(slow.fsync is not None for slow in slow_nodes(result)):
        timings.pop("fsync_ms", None)  # with one slow disk, the mean over the nodes describes none of them
    text = ", ".join(f"{TIMING_LABELS[name]} {timing_text(ms)} ms" for name, ms in timings.items())
    return text and f"nodes: {text}"


def busy_applying_note(result: ScenarioResult, names: NodeNames) -> str:
    if (busy := node_busy_applying(result)) is None:
        return ""
    node, share = busy
    return f"{names(node)} spent {per_cent(share)} of {'a' if result.parts else 'the'} run applying"


def snapshots_table(result: ScenarioResult) -> Table:
    """Tabulate the leader's snapshots in all repeats.

    A run counts the snapshots of all nodes, but saves the times of only the first `MAX_SAVED_SNAPSHOTS`. The rows are
    about the snapshots with times, and a note gives the full count if that is higher.
    """
    logged = [run.snapshots for run in runs_in(result) if run.snapshots is not None]
    if not logged:
        return NO_TABLE
    total = sum(snapshots.count for snapshots in logged)
    with_times = sum(len(snapshots.times) for snapshots in logged)
    of_leader = leader_snapshots([result])
    longest_s = max((snapshot.seconds or 0.0 for snapshot in of_leader), default=0.0)
    in_downtime = sum(any(map(snapshot.meets, result.outages)) for snapshot in of_leader)
    return Table.of_pairs(
        "Snapshots",
        ("by the leader", f"{len(of_leader):,} of {with_times:,}"),
        ("its longest", longest_s and duration_text(longest_s)),
        ("met a write downtime", of_leader and count(in_downtime), "warn" if in_downtime else "plain"),
        notes=[f"These are the first of {total:,}."] if total > with_times else [],
    )
