"""Rebuilds a saved run's timeline and graphs by feeding its events to the same `History` as a live run's."""

from __future__ import annotations

from dataclasses import dataclass, field
from threading import Event as Stop

from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.model import ScenarioResult
from confman_tui.results.store.run_folder import EVENT_LOG_NAME
from confman_tui.results.store.run_store import StoredRun
from confman_tui.session.event_log.event_reader import EventsReader
from confman_tui.session.events import SampleRecorded, ScenarioEnded, ScenarioStarted
from confman_tui.tui.history.history import History


@dataclass(frozen=True, slots=True)
class GraphData:
    history: History = field(default_factory=History)
    span: tuple[float, float] | None = None
    """The run's (start, end) in epoch seconds, including the warm-up; None if unknown."""
    problem: str = ""
    """A sentence that says why data is missing; empty if the data is complete."""


def load_graph_data(stored: StoredRun, result: ScenarioResult | None, stop: Stop) -> GraphData:
    """Read the run's events, until ``stop`` is set. Call this on a thread: 100,000 events take seconds."""
    try:
        reader = EventsReader(stored.path(EVENT_LOG_NAME))
        history, span = _build_history(reader, stop)
    except ResultsError as error:
        return GraphData(problem=f"no graphs: {error}")
    manifest = stored.manifest
    if manifest.kind == "watch" and (view := history.account.watched.view) is not None:
        span = (history.earliest_time or manifest.started, max(manifest.ended or 0.0, view.at))
        history.account.extend_to(span[1])
    if result is not None:
        start = result.outcome.started - result.warmup_s
        span = (min(start, span[0]), result.outcome.ended) if span is not None else (start, result.outcome.ended)
    return GraphData(history, span, reader.remark)


def _build_history(reader: EventsReader, stop: Stop) -> tuple[History, tuple[float, float] | None]:
    """Replay the events into a `History`; also return the run's (start, end) in epoch seconds, or None if unknown."""
    history = History()
    start: float | None = None
    end: float | None = None
    for _, event in reader:
        if stop.is_set():
            break
        history.apply(event)
        match event:
            case ScenarioStarted(at=at):
                start = start or at
            case SampleRecorded(sample=sample):
                start, end = start or sample.start, sample.end
            case ScenarioEnded(result=result):
                end = result.outcome.ended
    return history, None if start is None or end is None or end <= start else (start, end)
