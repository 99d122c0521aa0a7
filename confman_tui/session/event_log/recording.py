"""Records one kept run: its folder, and the events that the front end got during the run."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.store.run_folder import EVENTS as EVENTS
from confman_tui.results.store.run_folder import RunFolder
from confman_tui.session.event_log.event_file import EventsWriter
from confman_tui.session.events import (
    ClusterChanged,
    ConfigurationChanged,
    Event,
    GeneratorWatched,
    HealthChanged,
    MetricsScraped,
    PhaseChanged,
    WatchModeChanged,
)

AFTERMATH_S = 5.0
"""Events are recorded until this long after a run's end, to include an election's recovery and the cluster's return to
normal."""


CALM_EVERY_S = 30.0
"""Seconds between two kept gauges of a calm watch."""


class StateEvents:
    """The latest event of each kind that describes a state; a run's file begins with them."""

    _KINDS = (ConfigurationChanged, PhaseChanged, ClusterChanged, HealthChanged, WatchModeChanged, GeneratorWatched)
    """In the order in which a front end gets them."""

    def __init__(self) -> None:
        self._latest: dict[type, Event] = {}

    def take(self, event: Event) -> None:
        """Keep an event if it is of one of these kinds."""
        if isinstance(event, self._KINDS):
            self._latest[type(event)] = event

    def __iter__(self) -> Iterator[Event]:
        return (self._latest[kind] for kind in self._KINDS if kind in self._latest)


class Sparse:
    """Chooses what is kept of a watch: every change, but of what a calm cluster says again and again only a little, so
    that a week of it stays small."""

    def __init__(self) -> None:
        self._alert = True
        self._kept: dict[str, float] = {}
        """When a gauge was last kept, by its name or by the node that it is about."""

    def keeps(self, at: float, event: Event) -> bool:
        """Whether to keep the event."""
        match event:
            case WatchModeChanged(alert):
                self._alert = alert
                return True
            case GeneratorWatched():
                return False
            case ClusterChanged(news=False):
                return self._is_due("view", at)
            case HealthChanged(news=False):
                return self._is_due("health", at)
            case MetricsScraped(scrape) if not self._alert:
                return self._is_due(scrape.node, at)
            case _:
                return True

    def _is_due(self, what: str, at: float) -> bool:
        due = at - self._kept.get(what, 0.0) >= CALM_EVERY_S
        if due:
            self._kept[what] = at
        return due


class Recording:
    """Used on the session's loop."""

    def __init__(
        self,
        folder: RunFolder,
        at: float,
        before: Iterable[Event],
        complain: Callable[[str], None],
        *,
        sparse: bool = False,
    ) -> None:
        """
        Args:
            folder: of the run.
            at: the run's start.
            before: the state before it.
            complain: called on any thread with a sentence if events can't be written.
            sparse: whether only what `Sparse` chooses is kept.
        """
        self.folder = folder
        self._sparse = Sparse() if sparse else None
        self._ends: float | None = None
        self._events: EventsWriter | None = None
        try:
            self._events = EventsWriter(folder.path / EVENTS, at, on_error=complain)
        except ResultsError as error:
            complain(str(error))
        for event in before:
            self.write(at, event)

    def write(self, at: float, event: Event) -> None:
        """Record an event with the present time."""
        if self._events is not None and (self._sparse is None or self._sparse.keeps(at, event)):
            self._events.write(at, event)

    def end_soon(self, at: float) -> None:
        """Note the run's end; events are still recorded for some seconds. Only the first call counts."""
        if self._ends is None:
            self._ends = at + AFTERMATH_S

    def is_over(self, at: float) -> bool:
        """Whether those seconds are over."""
        return self._ends is not None and at >= self._ends

    def close(self) -> None:
        """Finish the file."""
        events, self._events = self._events, None
        if events is not None:
            events.close()
