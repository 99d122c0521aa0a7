"""What a week of ``confman-tui watch`` needs of memory and disk: under 150 MB and 100 MB.

    python -m tests.benchmarks.watch_week [--days 7]

The week takes minutes: the views, changes, elections and readings of metrics of three nodes come as a watch has them,
one view a second while all is calm and 20 in trouble, an election every two hours and one every 20 s in a bad hour. All
that keeps something of them is the program's own: the evidence and the diagnoses, the dashboard's state and history,
and the recording. Then the saved watch is opened as a replay.
"""

import argparse
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.core.paths import EVENT_LOG_NAME
from confman_tui.elections.election import Election
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.session.event_log.recorded_events import RecordedEvents
from confman_tui.session.event_log.recording import Recording
from confman_tui.session.events import (
    ClusterChanged,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FactObserved,
    MetricsScraped,
    PollingModeChanged,
)
from confman_tui.session.monitors.election_records import ElectionRecords
from confman_tui.settings.scenarios import CATALOGUE
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.tui.replay.keyframes import ReplayStates
from confman_tui.tui.state import updates
from confman_tui.tui.state.ui_state import initial_state
from confman_tui.tui.time_series.store import History
from tests.benchmarks.memory import peak_mb
from tests.support import result_samples, screen_story
from tests.support.screen_story import NODES, START

MEMORY_MB, DISK_MB = 150, 100
DAY_S = 86_400
BAD_NIGHT = range(3 * DAY_S, 3 * DAY_S + 3_600)
CALM_SCRAPE_S = 5


def watched(seconds: int) -> Iterator[tuple[float, Event]]:
    """(when, event), as a watch of three nodes emits them."""
    term, origin = 6, START
    for event in screen_story.found():
        yield START, event
    for second in range(seconds):
        at = START + second
        every = 20 if second in BAD_NIGHT else 7_200
        if second and second % every == 0:
            term, origin = term + 1, at
            yield at, PollingModeChanged(True, at, "no answer yet", MonitoringIntervals())
            yield at, FactObserved(Fact(FactKind.LEADER_LOST, at, NODES[(term - 1) % 3], term - 1))
            yield at + 1, FactObserved(Fact(FactKind.LEADER_SERVING, at + 1, NODES[term % 3], term))
            yield at + 1, ElectionMeasured(result_samples.election(origin=at, fault=None))
        trouble = second > 8 and at - origin < 8
        if at - origin == 8:
            yield at, PollingModeChanged(False, at, "", MonitoringIntervals())
        for turn in range(20 if trouble else 1):
            moment = at + turn / 20
            view = screen_story.view(moment, leader=term % 3, term=term, since=origin)
            yield moment, ClusterChanged(view, 0.0004, news=trouble and turn == 0)
        if trouble or second % CALM_SCRAPE_S == 0:
            for node in NODES:
                activity = result_samples.node_activity(since=at - CALM_SCRAPE_S, until=at)
                yield at, MetricsScraped(NodeScrape(node, at, activity=activity))


class Analysis:
    """Gives the elections their records, as a session does, and measures the CPU time of that."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self._records = ElectionRecords(ElectionSources("Confman"))
        self._elections: list[Election] = []

    def events_after(self, at: float, event: Event) -> list[Event]:
        began = time.perf_counter()
        match event:
            case ClusterChanged(view):
                self._records.sources.add_view(view)
            case MetricsScraped(scrape):
                self._records.sources.add_scrape(scrape)
            case ElectionMeasured(election):
                self._elections.append(self._records.of_finished(election, ()))
                event = ElectionMeasured(self._elections[-1])
        later = self._records.updates(self._elections, None, (), at) if self._records.is_update_due(at) else []
        for update in later:
            if isinstance(update, ElectionEventsAdded):
                origins = [known.origin for known in self._elections]
                self._elections[origins.index(update.election.origin)] = update.election
        self.seconds += time.perf_counter() - began
        return [event, *later]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--days", type=float, default=7.0)
    days = parser.parse_args().days
    state, history = initial_state(CATALOGUE), History()
    state.watch_summary = WatchSummary()
    analysis = Analysis()
    with tempfile.TemporaryDirectory() as folder:
        manifest = Manifest(id="week", kind=RunKind.WATCH, started=START, scenario="watch", tier="")
        recording = Recording(RunFolder(Path(folder), manifest), START, (), sys.exit, sparse=True)
        began = time.process_time()
        for at, observed in watched(round(days * DAY_S)):
            for event in analysis.events_after(at, observed):
                history.apply(event)
                updates.apply(state, event, at)
                recording.write(at, event)
        recording.close()
        peak, took = peak_mb(), time.process_time() - began
        file = recording.folder.path / EVENT_LOG_NAME
        disk = sum(saved.stat().st_size for saved in file.parent.iterdir()) / 1e6
        seen = sum(state.watch_summary.election_counts.values())
        began = time.process_time()
        recorded = RecordedEvents(file)
        kept = len(ReplayStates(recorded, initial_state(CATALOGUE)).at(recorded.end).history.timeline.elections)
        opened = time.process_time() - began
    print(f"{days:g} days with {seen:,} elections, fed in {took:.0f} s")
    print(f"their evidence and diagnoses took {100 * analysis.seconds / (days * DAY_S):.3f} % of a core")
    print(f"memory {peak:.0f} MB (bound {MEMORY_MB}), disk {disk:.1f} MB (bound {DISK_MB})")
    print(f"a replay reaches its end in {opened:.1f} s and holds {kept:,} elections; peak then {peak_mb():.0f} MB")
    return 0 if peak < MEMORY_MB and disk < DISK_MB and kept == seen else 1


if __name__ == "__main__":
    sys.exit(main())
