"""`History` records the session's events for the graphs, and answers their queries about a period or a moment.

Its memory is bounded: old samples are merged, and finally dropped. Times are epoch seconds on the steady clock.

Acknowledged writes come from the load and from the *probe*: the writes that this program sends by itself to test
whether the cluster is available. A *poll* is a request for a node's status.
"""

from collections import deque
from copy import copy
from dataclasses import dataclass, replace
from itertools import pairwise

from confman_tui.clients.metrics.activity import NodeActivity
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.metrics.history import MetricsHistory
from confman_tui.cluster.states import NO_RESPONSE_STATES, UNREACHABLE_STATES, ClusterView, NodeState
from confman_tui.core.text.numbers import format_target_rate
from confman_tui.history.stream_records import StreamSample
from confman_tui.measurement.sample import SecondSample
from confman_tui.presentation.graphs.over_time import LEASE_GRAPH, WATCH_GRAPH, StreamGraphDefinition
from confman_tui.results.disruptions import Outage
from confman_tui.results.seconds_bucket import SecondsBucket
from confman_tui.results.timeline.incident_text import user_change_text
from confman_tui.results.timeline.roles import MAX_RECORDS, Track
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.session import events
from confman_tui.session.event_log.thinning import MERGED_S
from confman_tui.tui.time_series.acks import AckStore
from confman_tui.tui.time_series.nodes import NodeStore
from confman_tui.tui.time_series.reads import ReadStore
from confman_tui.tui.time_series.samples import HealthStore, SampleStore

POLL_HISTORY_S = 600
"""For how many seconds each node's slowest poll is kept."""
_MAX_POLL_ENTRY_S = 2
"""The longest time that one entry of a node's slowest polls is drawn for."""
_INSTANT_S = 1e-3
"""The length of the period that stands for a single moment in queries."""
WARMUP = "warm-up"
"""The name under which a warm-up period is recorded in place of its scenario's name."""
ActivityPeriod = tuple[float, float, NodeActivity]
LOAD_PHASES = (events.Phase.RUNNING, events.Phase.ROUNDS, events.Phase.STOPPING)


@dataclass(frozen=True, slots=True)
class ScenarioSpan:
    """When a scenario, or its `WARMUP`, ran."""

    name: str
    start: float
    end: float | None
    """None while it runs."""


@dataclass(frozen=True, slots=True)
class LoadChange:
    """A change of a run's users or rate, with the new value as its label."""

    at: float
    label: str


@dataclass(frozen=True, slots=True)
class Moment:
    """The state of cluster and load at one moment, for the timeline's cursor."""

    at: float
    leader: str | None
    term: int | None
    states: dict[str, NodeState]
    acks_per_s: float
    """Acknowledged writes in the second around the moment: the load's if it has reported any, else all."""
    outage: Outage | None
    faults: tuple[Fault, ...]
    """The faults within half a second of the moment."""
    are_probe_writes: bool = False
    """Whether ``acks_per_s`` is known to be only the probe's."""


@dataclass(slots=True)
class _PollLatencies:
    """One node's slowest poll per second, in seconds. The other fields describe the second still being recorded."""

    max_by_second: deque[tuple[int, float | None]]
    epoch_second: int = 0
    max_latency_s: float | None = None
    had_no_response: bool = False


class History:
    """What the graphs are drawn from. `apply` hands each event to the store of its kind; the rest are queries."""

    def __init__(self) -> None:
        self.nodes: tuple[str, ...] = ()
        self._begin_anew(cleared_at=0.0)

    def _begin_anew(self, cleared_at: float) -> None:
        self.chosen_names: dict[str, str] = {}
        """The names that the program has given to its own nodes, which are known before their health is."""
        self.earliest_time: float | None = None
        self._cleared_at = cleared_at
        """When recorded data was last discarded because new nodes started; 0 if that never happened."""
        self._thinned_until = 0.0
        self.timeline = RunTimeline()
        self.load_reported_until: float | None = None
        """While a load runs, the end of its latest sample or else its start; None at other times."""
        self._samples = SampleStore()
        self._acks = AckStore()
        self.reads = ReadStore()
        self.metrics = MetricsHistory()
        self.stream_graphs: tuple[StreamGraphDefinition, ...] = ()
        """The graphs of the latest run's watchers and leases, as far as it has any."""
        self.health_store = HealthStore()
        self.inside_nodes = NodeStore()
        """Each node's requests, memory, CPU use, disk space and notable log lines."""
        self._polls: dict[str, _PollLatencies] = {}
        self.load_changes: tuple[LoadChange, ...] = ()
        self._scenarios: deque[ScenarioSpan] = deque(maxlen=MAX_RECORDS)

    def apply(self, event: events.Event) -> None:
        self.timeline.add_event(event)
        match event:
            case events.PhaseChanged():
                self._record_phase(event)
            case events.ConfigurationChanged() if event.nodes:
                self.nodes = event.nodes
            case events.ClusterChanged(view):
                self._record_view(view)
            case events.HealthChanged(health):
                self.health_store.add(health)
            case events.FactObserved(fact):
                self._update_earliest_time(fact.at)
            case events.SampleRecorded(scenario, sample):
                self._record_sample(scenario, sample)
            case events.WarmingSampled(sample):
                self._record_warming(sample)
            case events.WritesAcknowledged(counts):
                for start, count in counts:
                    self._acks.add(start, count)
                    self._update_earliest_time(start)
            case events.RegistersRead():
                self.reads.add(event)
            case events.MetricsScraped(scrape):
                self.metrics.add(scrape)
            case events.NodesSampled() | events.CpuUseSampled() | events.UnsavedLinesRead():
                self._record_inside_nodes(event)
            case events.StreamsSampled(second):
                self._record_stream_graphs(second)
            case events.ScenarioStarted():
                self.stream_graphs = ()
                self.load_reported_until = event.at
                self.timeline.waits.begin_run()
                self.inside_nodes.begin_run()
                self._record_scenario_start(event)
            case events.UsersChanged() | events.RateChanged():
                self._record_load_change(event)
            case events.ScenarioEnded():
                self.load_reported_until = None
                self._record_scenario_end(event)

    def _record_sample(self, scenario: str, sample: SecondSample) -> None:
        self._update_earliest_time(sample.start)
        self._samples.add(SecondsBucket.from_sample(sample, WARMUP if sample.warmup else scenario))
        self.timeline.waits.add(sample)
        self.inside_nodes.add_requests(sample, self.nodes)
        if self.load_reported_until is not None:
            self.load_reported_until = sample.end

    def _record_warming(self, sample: SecondSample) -> None:
        """Add a second in which new nodes were warmed. It extends the span of the second before it."""
        self._samples.add(SecondsBucket.from_sample(sample, WARMUP))
        self.inside_nodes.add_requests(sample, self.nodes)
        self.load_reported_until = sample.end
        start = sample.start
        if self._scenarios and (self._scenarios[-1].name, self._scenarios[-1].end) == (WARMUP, start):
            start = self._scenarios.pop().start
        self._scenarios.append(ScenarioSpan(WARMUP, start, sample.end))

    def _record_inside_nodes(self, event: events.NodesSampled | events.CpuUseSampled | events.UnsavedLinesRead) -> None:
        match event:
            case events.NodesSampled():
                self.inside_nodes.add(event)
            case events.CpuUseSampled(reading):
                self.inside_nodes.add_cpu(reading.at - reading.seconds, reading.at, reading.node_cpu)
            case events.UnsavedLinesRead(lines):
                self.inside_nodes.add_lines(lines)

    def _record_stream_graphs(self, second: StreamSample) -> None:
        """Choose the graphs of watches and leases. A sample has their values only if the run has any."""
        has_watchers = second.silence_s is not None
        has_leases = second.alive is not None
        self.stream_graphs = ()
        if has_watchers:
            self.stream_graphs += (WATCH_GRAPH,)
        if has_leases:
            self.stream_graphs += (LEASE_GRAPH,)

    def _record_phase(self, event: events.PhaseChanged) -> None:
        if event.phase is events.Phase.STARTING:
            # new nodes are starting, perhaps on the same ports: what was seen so far is not their past
            has_data = self.earliest_time is not None
            self._begin_anew(cleared_at=event.at if has_data else self._cleared_at)
        elif event.phase not in LOAD_PHASES:
            self.load_reported_until = None
        if event.chosen_names:
            self.chosen_names = dict(event.chosen_names)

    def note_thinning(self, until: float) -> None:
        """Note that the events up to this time came from a saved run's overview, which has no finer counts than by
        second."""
        self._thinned_until = until
        self._acks.merge_before(until)
        self.reads.merge_before(until)

    def copy(self) -> History:
        """Return a history that later events don't change."""
        clone = copy(self)
        for name in ("timeline", "_samples", "_acks", "reads", "metrics", "health_store", "inside_nodes", "_scenarios"):
            setattr(clone, name, getattr(self, name).copy())
        clone._polls = {
            node: replace(polls, max_by_second=polls.max_by_second.copy()) for node, polls in self._polls.items()
        }
        return clone

    def _update_earliest_time(self, at: float) -> None:
        if self.earliest_time is None or at < self.earliest_time:
            self.earliest_time = at

    def _record_view(self, view: ClusterView) -> None:
        self._update_earliest_time(view.at)
        if set(self.nodes) != {node.node for node in view.nodes}:
            self.nodes = tuple(node.node for node in view.nodes)
        for node in view.nodes:
            if node.state is not NodeState.UNKNOWN:
                latency_s = None if node.state in NO_RESPONSE_STATES else node.latency_s
                self._record_poll_latency(node.node, view.at, latency_s)

    def _record_poll_latency(self, node: str, at: float, latency_s: float | None) -> None:
        """``latency_s`` is None for a poll without a response."""
        second = int(at)
        polls = self._polls.get(node)
        if polls is None:
            polls = _PollLatencies(deque(maxlen=POLL_HISTORY_S), epoch_second=second)
        elif second > polls.epoch_second:  # finish the previous second, and begin this one
            slowest_s = None if polls.had_no_response else polls.max_latency_s
            polls.max_by_second.append((polls.epoch_second, slowest_s))
            polls = _PollLatencies(polls.max_by_second, epoch_second=second)
        self._polls[node] = polls

        if latency_s is None:
            polls.had_no_response = True
        elif polls.max_latency_s is None or latency_s > polls.max_latency_s:
            polls.max_latency_s = latency_s

    def _record_load_change(self, event: events.UsersChanged | events.RateChanged) -> None:
        if isinstance(event, events.UsersChanged):
            change = LoadChange(event.at, user_change_text(event.users))
        else:
            change = LoadChange(event.at, format_target_rate(event.rate))
        self.load_changes = (*self.load_changes, change)[-MAX_RECORDS:]

    def _record_scenario_start(self, event: events.ScenarioStarted) -> None:
        warmup_end = event.at + event.warmup_s
        if event.warmup_s:
            self._scenarios.append(ScenarioSpan(WARMUP, event.at, warmup_end))
        self._scenarios.append(ScenarioSpan(event.shown_name, warmup_end, None))

    def _record_scenario_end(self, event: events.ScenarioEnded) -> None:
        if not self._scenarios or self._scenarios[-1].end is not None:
            return
        scenario = self._scenarios.pop()
        ended = event.result.outcome.ended
        if ended > scenario.start:
            self._scenarios.append(ScenarioSpan(scenario.name, scenario.start, ended))
        elif self._scenarios:
            # The run was stopped before its scenario began. Only its warm-up remains, if it had one, and ends early.
            previous = self._scenarios[-1]
            if previous.name == WARMUP and previous.end == scenario.start:
                self._scenarios[-1] = ScenarioSpan(WARMUP, previous.start, ended)

    def last_minute_polls(self, node: str) -> tuple[float | None, ...]:
        """Return the slowest poll, in seconds, of each of the last 60 seconds; None where a poll got no response."""
        polls = self._polls.get(node)
        if polls is None:
            return ()
        last_minute = list(polls.max_by_second)[-60:]
        return tuple(slowest_s for _, slowest_s in last_minute)

    def slowest_polls(self, node: str, start: float, end: float) -> list[tuple[float, float, float]]:
        """Return (start, end, slowest poll in seconds) of this period's seconds in which the node responded.

        Polls that change nothing reach the TUI only at its redraws, so a second may have no entry. The entry before it
        then covers both seconds.
        """
        polls = self._polls.get(node)
        if polls is None:
            return []
        entries = list(polls.max_by_second)
        entries.append((polls.epoch_second, None))  # the unfinished second only ends the last finished one
        periods: list[tuple[float, float, float]] = []
        for (second, slowest_s), (next_second, _) in pairwise(entries):
            if slowest_s is not None and start - _MAX_POLL_ENTRY_S < second < end:
                periods.append((second, min(next_second, second + _MAX_POLL_ENTRY_S), slowest_s))
        return periods

    def activity_periods(self, node: str, start: float, end: float) -> list[ActivityPeriod]:
        """Return (start, end, activity) for the times in which the node can have done what its scrapes report.

        Two scrapes may lie on both sides of a time in which the node was down or paused, which is cut out. If it was
        restarted, its counters began anew, so only the time after its return is left.
        """
        periods = []
        for span in self.metrics.spans(node, start, end):
            since = span.since
            for began, ended, (state, _) in self.timeline.roles.states(node, span.since, span.until):
                if state not in UNREACHABLE_STATES:
                    continue
                if since < began and not span.restarts:
                    periods.append((since, began, span))
                since = ended
            periods.append((since, span.until, span))
        return periods

    def samples(self, start: float, end: float) -> list[SecondsBucket]:
        """Return this period's request metrics: per second or, for old ones, per several seconds."""
        return self._samples.between(start, end)

    def missing_detail_text(self, start: float) -> str:
        """Say what the graphs lack from this time on, because old samples are merged and finally dropped."""
        if start < max(self._cleared_at, self._samples.dropped_until):
            return "no longer kept; see the run history"
        merged_s = self._samples.bucket_s_at(start)
        if start < self._thinned_until:
            merged_s = max(merged_s or 0.0, MERGED_S)
        return "" if merged_s is None else f"merged to {merged_s:g} s"

    def acks_per_cell(self, start: float, width: float, cells: int) -> list[float]:
        """Return the acknowledged writes in each of ``cells`` intervals of ``width`` seconds from ``start``."""
        return self._acks.per_cell(start, width, cells)

    def has_acknowledged_writes(self, start: float, end: float) -> bool:
        return end > start and self.acks_per_cell(start, width=end - start, cells=1)[0] > 0

    def scenarios(self, start: float, end: float) -> tuple[ScenarioSpan, ...]:
        return tuple(span for span in self._scenarios if span.start < end and (span.end is None or span.end > start))

    def moment_at(self, at: float, now: float) -> Moment:
        roles = self.timeline.roles
        leader = None
        term = None
        states = {}
        # For a second after the latest poll, that poll still applies.
        if roles.known_until is not None and at <= roles.known_until + 1.0:
            leader = roles.leader.at(at)
            term = roles.term.at(at)
            states = self._node_states_at(at)

        acks_per_s, are_probe_writes = self._write_rate_at(at)
        outages = self.timeline.outages(at, at + _INSTANT_S, now)
        return Moment(
            at=at,
            leader=leader,
            term=term,
            states=states,
            acks_per_s=acks_per_s,
            outage=next((outage for outage in outages if outage.start <= at), None),
            faults=self.timeline.faults_between(at - 0.5, at + 0.5),
            are_probe_writes=are_probe_writes,
        )

    def _node_states_at(self, at: float) -> dict[str, NodeState]:
        states = {}
        for node in self.nodes:
            role = self.timeline.roles.nodes.get(node, Track()).at(at)
            if role:
                states[node] = role[0]
        return states

    def _write_rate_at(self, at: float) -> tuple[float, bool]:
        """Return `Moment.acks_per_s` and `Moment.are_probe_writes`."""
        buckets = self.samples(at, at + _INSTANT_S)
        if buckets and buckets[0].writes_ok:
            return buckets[0].writes_ok / max(buckets[0].seconds, _INSTANT_S), False
        all_acks_per_s = sum(self.acks_per_cell(at - 0.5, width=0.5, cells=2))
        # The load did not write if its sample says so, or if no scenario ran. Otherwise its sample is only missing.
        are_probe_writes = bool(buckets) or not self.scenarios(at - 0.5, at + 0.5)
        return all_acks_per_s, are_probe_writes
