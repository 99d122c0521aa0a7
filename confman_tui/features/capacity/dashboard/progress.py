"""What the dashboard shows of a capacity search that has no verdict: its graph, and the sentences of its dialog."""

from collections.abc import Sequence

from confman_tui.core.text.numbers import milliseconds
from confman_tui.features.capacity.page.graphs import search_graph
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.presentation.graphs.graph import Graph
from confman_tui.presentation.page import Tone
from confman_tui.session.events import Phase
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.ui_state import UiState


def graph_so_far(state: UiState) -> Graph | None:
    search = state.series
    assert isinstance(search, CapacitySearch)
    thresholds = state.thresholds
    if search.points:
        thresholds = search.points[0].results[0].thresholds or thresholds
    # a search's first threshold is its limit on latency
    return search_graph(search, search.capacity, thresholds[0].limit) if thresholds else None


def sentences_so_far(state: UiState) -> Sequence[tuple[str, Tone]]:
    """Return the highest rate so far and the running trial, since a search has no fixed number of steps. One that ended
    before its first result has only the reason for that."""
    search = state.series
    assert isinstance(search, CapacitySearch)
    found = search.capacity
    if not search.is_searching:
        return () if search.points else ((found.cut_short, "warn"),)
    so_far = f"{found.rps:,} {found.unit} sustained so far" if found.rps else "looking for the highest rate"
    return (f"{so_far} at {found.objective}", "plain"), (_trial_status(search, state), "warn")


def _trial_status(search: CapacitySearch, state: UiState) -> str:
    found = search.capacity
    row = state.row(search.scenarios[0])
    doing = str(state.phase)
    if state.phase is Phase.RUNNING and row is not None and row.last_sample is not None:
        doing = "warming up" if row.last_sample.warmup else f"p99 now {milliseconds(row.last_sample.p99_us)} ms"
    trial = f"trial {len(found.trials) + 1}: {found.next_rate:,} {found.unit}"
    return f"{trial} · {doing} · {shown_key('stop', state.keymap)} stops"
