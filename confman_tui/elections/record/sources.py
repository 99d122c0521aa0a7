"""Stores what polls, faults, metrics and logs have shown, and gives each election its share of that. No I/O."""

from __future__ import annotations

from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, replace
from operator import attrgetter

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_logs import LogSource
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.cluster.states import UNREACHABLE_STATES, ClusterView
from confman_tui.elections.election import Election
from confman_tui.elections.events import (
    ElectionContext,
    ElectionEvent,
    ElectionEventKind,
    EventSource,
    LoggedEvent,
    RaftLibrary,
)
from confman_tui.elections.record.leader_activity import USUAL_PERIOD_S, ActivityLog, CpuSample
from confman_tui.elections.record.limits import with_event_limit
from confman_tui.elections.record.merging import without_duplicates
from confman_tui.elections.record.ordering import in_causal_order
from confman_tui.elections.record.own_events import (
    LATE_REPORT_S,
    RETURN_LOOK_BACK_S,
    events_of,
    fault_event,
    last_step_s,
)
from confman_tui.elections.record.polled_events import PolledNode
from confman_tui.settings.faults.kinds import FaultKind

MAX_STORED_EVENTS_PER_KIND = 200
_MAX_COUNTED_PER_SCRAPE = 5
_TIME_OF = attrgetter("at_s")
_START_OF = attrgetter("since")


@dataclass(frozen=True, slots=True)
class _Members:
    """Who could take part in an election from ``since`` on. See `ElectionContext` for the other fields."""

    since: float = 0.0
    nodes: tuple[str, ...] = ()
    voters: int = 0
    absent: tuple[str, ...] = ()
    cut_off: tuple[str, ...] = ()
    unread_logs: tuple[LogSource, ...] = ()


class ElectionSources:
    """Serves a live session and a saved run alike. The ``at_s`` of a stored event is in seconds since the epoch."""

    def __init__(self) -> None:
        self._events: defaultdict[ElectionEventKind, list[ElectionEvent]] = defaultdict(list)
        self._dropped: list[tuple[float, int]] = []
        """(time of the first, count) of each batch of events that there was no room for."""
        self._polled_nodes: defaultdict[str, PolledNode] = defaultdict(PolledNode)
        self._members = [_Members()]
        self._membership: Membership | None = None
        self._activity = ActivityLog()
        self._library: RaftLibrary | None = None
        self.revision = 0
        """Rises whenever something is added that may change an election's record."""

    def add_view(self, view: ClusterView) -> None:
        events = [event for node in view.nodes for event in self._polled_nodes[node.node].events_in(node)]
        if not events and self._members[-1].voters and view.known_membership is self._membership:
            return
        self._membership = view.known_membership
        labels = {member.label for member in view.membership.voters}
        # a proxy or a load balancer reports on others
        voters = [node for node in view.nodes if node.node in labels]
        self._store(event for event in events if event.node in labels)
        self._set_members(
            view.at,
            replace(
                self._members[-1],
                nodes=tuple(node.node for node in voters),
                voters=view.membership.voter_count,
                absent=tuple(node.node for node in voters if node.state in UNREACHABLE_STATES),
            ),
        )

    def add_fault(self, fault: Fault) -> None:
        self._store([fault_event(fault)])
        members = self._members[-1]
        others = tuple(node for node in members.cut_off if node != fault.node)
        if fault.kind.affects_links and fault.kind.removes_node:
            self._set_members(fault.at, replace(members, cut_off=(*others, fault.node)))
        elif fault.kind is FaultKind.HEAL or fault.kind.ends_process:
            self._set_members(fault.at, replace(members, cut_off=others))

    def add_logged(self, logged_events: Iterable[LoggedEvent]) -> None:
        for logged in logged_events:
            self._library = logged.library
            self._store([_event_of(logged)])

    def set_log_sources(self, sources: Iterable[LogSource], at: float) -> None:
        unread = tuple(source for source in sources if not source.is_followed)
        self._set_members(at, replace(self._members[-1], unread_logs=unread))

    def add_scrape(self, scrape: NodeScrape) -> None:
        span = scrape.activity
        if span is None:
            return
        self.revision += 1
        self._activity.add_metrics(scrape.node, span)
        counts = {ElectionEventKind.PRE_VOTE: span.pre_votes, ElectionEventKind.CAMPAIGN: span.to_candidate}
        length_s = span.until - span.since
        for kind, count in counts.items():
            event = ElectionEvent(span.until, scrape.node, kind, EventSource.METRICS, uncertainty_s=length_s)
            self._store([event] * min(count, _MAX_COUNTED_PER_SCRAPE))

    def add_restart(self, restart: ClusterRestart) -> None:
        self._activity.end_usual_values(restart.down_at)

    def add_cpu(self, sample: CpuSample) -> None:
        self.revision += 1
        self._activity.add_cpu(sample)

    def _store(self, events: Iterable[ElectionEvent]) -> None:
        for event in events:
            insort(self._events[event.kind], event, key=_TIME_OF)
            self.revision += 1

    def _set_members(self, at: float, members: _Members) -> None:
        if members != self._members[-1]:
            self._members.append(replace(members, since=max(at, members.since)))

    def _members_index_at(self, at: float) -> int:
        return max(0, bisect_left(self._members, at, key=_START_OF) - 1)

    def forget_before(self, origin: float) -> None:
        """Keep only what an election from ``origin`` on can need, and of a flood of events the first and the last."""
        since = origin - USUAL_PERIOD_S - RETURN_LOOK_BACK_S
        self._activity.forget_before(since)
        del self._members[: self._members_index_at(since)]
        self._dropped = [(at, count) for at, count in self._dropped if at >= since]
        kept_at_each_end = MAX_STORED_EVENTS_PER_KIND // 4
        for events in self._events.values():
            del events[: bisect_left(events, since, key=_TIME_OF)]
            first = bisect_left(events, origin, key=_TIME_OF)
            if len(events) - first > MAX_STORED_EVENTS_PER_KIND:
                middle = slice(first + kept_at_each_end, -kept_at_each_end)
                self._dropped.append((events[middle.start].at_s, len(events[middle])))
                del events[middle]

    def with_events(self, election: Election, now: float | None = None) -> Election:
        """Return the election with its `Election.events` and `Election.context`. ``now`` marks one in progress."""
        end_s = last_step_s(election) if now is None else now - election.origin
        until = election.origin + end_s + LATE_REPORT_S if now is None else now
        nearby = self._between(election.origin - RETURN_LOOK_BACK_S, until)
        relative = [replace(event, at_s=round(event.at_s - election.origin, 6)) for event in nearby]
        members = self._members[self._members_index_at(election.origin)]
        without_log = {source.node for source in members.unread_logs}
        events = without_duplicates(events_of(election, relative, end_s), without_log)
        actors = (election.old_leader, election.new_leader, *(event.node for event in events))
        context = ElectionContext(
            nodes=tuple(dict.fromkeys((*members.nodes, *filter(None, actors)))),
            absent=members.absent,
            cut_off=members.cut_off,
            voters=members.voters,
            library=self._library,
            unread_logs=members.unread_logs,
            events_left_out=sum(count for at, count in self._dropped if 0 <= at - election.origin <= end_s),
            old_leader_activity=self._activity.before(election),
        )
        limited = with_event_limit(replace(election, events=tuple(events), context=context))
        return replace(limited, events=in_causal_order(limited.events))

    def _between(self, since: float, until: float) -> list[ElectionEvent]:
        found: list[ElectionEvent] = []
        for events in self._events.values():
            found += events[bisect_left(events, since, key=_TIME_OF) : bisect_right(events, until, key=_TIME_OF)]
        return sorted(found, key=_TIME_OF)


def _event_of(logged: LoggedEvent) -> ElectionEvent:
    return ElectionEvent(
        at_s=logged.at,
        node=logged.node,
        kind=logged.kind,
        source=EventSource.LOG,
        term=logged.term,
        peer=logged.peer,
        reason=logged.reason,
        in_pre_vote=logged.in_pre_vote,
        votes=logged.votes,
        uncertainty_s=logged.uncertainty_s,
        line=logged.line,
    )
