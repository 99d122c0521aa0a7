"""Stores what polls, faults, metrics and logs have shown, and gives each election its share of that. No I/O."""

from bisect import bisect_left, bisect_right, insort
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from math import inf
from operator import attrgetter

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimeReason
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.node_logs import LogSource
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.cluster.states import UNREACHABLE_STATES, ClusterView
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.election import Election, as_shown_by_logs
from confman_tui.elections.events import (
    ElectionContext,
    ElectionEvent,
    ElectionEventKind,
    EventSource,
    FaultInEffect,
    LoggedEvent,
    NewMessage,
    RaftLibrary,
)
from confman_tui.elections.evidence.log import LOOK_BACK_S, EvidenceLog
from confman_tui.elections.evidence.recorded import EVIDENCE_DEADLINE_S, Loss, RecordedEvidence
from confman_tui.elections.record.limits import with_event_limit
from confman_tui.elections.record.merging import without_duplicates
from confman_tui.elections.record.old_leader_activity import old_leader_activity
from confman_tui.elections.record.ordering import in_causal_order
from confman_tui.elections.record.own_events import (
    LATE_REPORT_S,
    RETURN_LOOK_BACK_S,
    events_of,
    fault_event,
    last_step_s,
)
from confman_tui.elections.record.polled_events import PolledNode
from confman_tui.elections.record.silent_logs import SilentLogs
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems import SYSTEMS

MAX_STORED_EVENTS_PER_KIND = 200
_MAX_COUNTED_PER_SCRAPE = 5
_UNKNOWN_SYSTEMS_TIMEOUT_S = 3.0
_TIME_OF = attrgetter("at_s")
_START_OF = attrgetter("since")


@dataclass(frozen=True, slots=True)
class _Members:
    """Who could take part in an election from ``since`` on. See `ElectionContext` for the other fields."""

    since: float = 0.0
    nodes: tuple[str, ...] = ()
    voters: int = 0
    non_voters: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()
    cut_off: tuple[str, ...] = ()
    unread_logs: tuple[LogSource, ...] = ()
    faults: tuple[FaultInEffect, ...] = ()


class ElectionSources:
    """Serves a live session and a saved run alike. The ``at_s`` of a stored event is in seconds since the epoch."""

    def __init__(
        self, system: str, longest_timeout_s: float | None = None, timeout_ms: tuple[int, int] | None = None
    ) -> None:
        """``system`` is its title. A saved run does not tell the longest election timeout of its default settings.
        ``timeout_ms`` is the range that this program has set, if it has."""
        self._timeout_ms = timeout_ms
        self._logged_timeouts_ms: dict[str | None, int | None] = {}
        system = system.lower()
        if longest_timeout_s is None:
            built_in = {name: SYSTEMS[name].facts.longest_election_timeout_s for name in SYSTEMS}
            longest_timeout_s = built_in.get(system, _UNKNOWN_SYSTEMS_TIMEOUT_S)
        self._evidence = EvidenceLog(system, longest_timeout_s)
        self._events: defaultdict[ElectionEventKind, list[ElectionEvent]] = defaultdict(list)
        self._dropped: list[tuple[float, int]] = []
        """(time of the first, count) of each batch of events that there was no room for."""
        self._polled_nodes: defaultdict[str, PolledNode] = defaultdict(PolledNode)
        self._members = [_Members()]
        self._membership: Membership | None = None
        self._library: RaftLibrary | None = None
        self._has_log_sources = False
        self.silent_logs = SilentLogs()
        self.revision = 0
        """A count of changes, not a store's revision. It rises with anything that may change an election's record."""

    def add_view(self, view: ClusterView) -> None:
        self._evidence.add_view(view)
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
                non_voters=tuple(node.node for node in view.nodes if node.node not in labels),
                absent=tuple(node.node for node in voters if node.state in UNREACHABLE_STATES),
            ),
        )

    def add_fault(self, fault: Fault) -> None:
        self._evidence.add_fault(fault)
        self._store([fault_event(fault)])
        members = self._members[-1]
        cut_off = members.cut_off
        others = tuple(node for node in cut_off if node != fault.node)
        if fault.kind.affects_links and fault.kind.removes_node:
            cut_off = (*others, fault.node)
        elif fault.kind is FaultKind.HEAL or fault.kind.ends_process:
            cut_off = others
        self._set_members(fault.at, replace(members, cut_off=cut_off, faults=_faults_after(fault, members.faults)))

    def add_logged(self, logged_events: Iterable[LoggedEvent]) -> None:
        for logged in logged_events:
            self._library = logged.library or self._library
            self.silent_logs.add_event(logged)
            if logged.kind is ElectionEventKind.BACK:
                self._logged_timeouts_ms[logged.node] = logged.election_timeout_ms
            self._store([_event_of(logged)])

    def add_new_messages(self, messages: Sequence[NewMessage]) -> None:
        self._evidence.unusual_lines.add(messages)
        self.revision += len(messages)

    def set_log_sources(self, sources: Sequence[LogSource], at: float) -> None:
        """Record where the logs come from, from ``at`` on.

        The first report also holds for the time before it. The nodes are polled before their logs are looked for, so
        an election can begin earlier, and its logs must not count as read by default.
        """
        unread = tuple(source for source in sources if not source.is_followed)
        if not self._has_log_sources:
            self._has_log_sources = True
            self._members = [replace(members, unread_logs=unread) for members in self._members]
            at = -inf
        self.silent_logs.set_sources(sources, at)
        self._set_members(at, replace(self._members[-1], unread_logs=unread))

    def add_scrape(self, scrape: NodeScrape) -> None:
        span = scrape.activity
        if span is None:
            return
        self.revision += 1
        self._evidence.add_metrics(scrape.node, span)
        counts = {ElectionEventKind.PRE_VOTE: span.pre_votes, ElectionEventKind.CAMPAIGN: span.to_candidate}
        length_s = span.until - span.since
        for kind, count in counts.items():
            event = ElectionEvent(span.until, scrape.node, kind, EventSource.METRICS, uncertainty_s=length_s)
            self._store([event] * min(count, _MAX_COUNTED_PER_SCRAPE))

    def add_restart(self, restart: ClusterRestart) -> None:
        self._evidence.readings.end_usual_values(restart.down_at)

    def add_unobserved(self, interval: Unobserved) -> None:
        self._evidence.add_unobserved(interval)

    def add_cpu(self, at: float, seconds: float, node_cpu: Mapping[str, float], machine_cpu: float | None) -> None:
        self.revision += 1
        self._evidence.readings.add_cpu(at, seconds, node_cpu, machine_cpu)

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
        since = origin - max(LOOK_BACK_S, RETURN_LOOK_BACK_S) - EVIDENCE_DEADLINE_S
        self._evidence.forget_before(origin - EVIDENCE_DEADLINE_S)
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

    def with_events(self, election: Election, now: float | None = None, *, diagnosed: bool = True) -> Election:
        """Return the election with its events, its context and its diagnosis. ``now`` marks one in progress."""
        end_s = last_step_s(election) if now is None else now - election.origin
        until = election.origin + end_s + LATE_REPORT_S if now is None else now
        nearby = self._between(election.origin - RETURN_LOOK_BACK_S, until)
        relative = [replace(event, at_s=round(event.at_s - election.origin, 6)) for event in nearby]
        members = self._members[self._members_index_at(election.origin)]
        unread_logs = members.unread_logs
        if now is None:
            unread_logs += self.silent_logs.during(election, relative, self._library)
        without_log = {source.node for source in unread_logs}
        events = without_duplicates(events_of(election, relative, end_s), without_log)
        actors = (election.old_leader, election.new_leader, *(event.node for event in events))
        context = ElectionContext(
            nodes=tuple(dict.fromkeys((*members.nodes, *filter(None, actors)))),
            non_voters=members.non_voters,
            absent=members.absent,
            cut_off=members.cut_off,
            voters=members.voters,
            library=self._library,
            unread_logs=unread_logs,
            earlier_faults=_earlier_faults(election, members),
            election_timeout_ms=self._timeout_ms or self._logged_timeout_ms(election.new_leader),
            events_left_out=sum(count for at, count in self._dropped if 0 <= at - election.origin <= end_s),
        )
        limited = with_event_limit(replace(election, events=tuple(events), context=context))
        election = as_shown_by_logs(replace(limited, events=in_causal_order(limited.events, election.old_leader)))
        return self.with_diagnosis(election, self.evidence_of(election, now)) if diagnosed else election

    def _logged_timeout_ms(self, winner: str | None) -> tuple[int, int] | None:
        """Return the range from the winner's setting to twice that, as on etcd, unless the nodes' settings differ."""
        timeout_ms = self._logged_timeouts_ms.get(winner)
        if timeout_ms is None or {*self._logged_timeouts_ms.values()} - {timeout_ms, None}:
            return None
        return timeout_ms, 2 * timeout_ms

    @staticmethod
    def with_diagnosis(election: Election, evidence: RecordedEvidence) -> Election:
        is_explained = election.fault is not None or election.is_restart
        activity = None if is_explained else old_leader_activity(evidence, election.lost_s or 0.0)
        context = replace(election.context, old_leader_activity=activity)
        return replace(election, context=context, diagnosis=diagnose(evidence))

    def evidence_of(self, election: Election, now: float | None = None) -> RecordedEvidence:
        stopped_s = None
        if election.first_write_s is not None and election.without_writes_s and not election.writes_from_poll:
            stopped_s = round(election.first_write_s - election.without_writes_s, 3)
        loss = Loss(
            origin=election.origin,
            leader=election.old_leader,
            term=election.term_before,
            end_s=round(last_step_s(election) if now is None else now - election.origin, 3),
            writes_stopped_s=stopped_s,
            fault_node=None if election.fault is None else election.fault.node,
            is_restart=election.is_restart,
            is_stall=election.stalled and election.serving_s is not None,
        )
        # a run that was saved without its log still has the election's own events
        own = [event for event in election.events if event.source is EventSource.LOG]
        return self._evidence.around(loss, self._logged_around(loss, now) or own, now or inf)

    def evidence_of_downtime(self, start: float, end: float, reason: DowntimeReason | None) -> RecordedEvidence:
        leader, term = self._evidence.leader_at(start)
        loss = Loss(start, leader, term, round(end - start, 3), writes_stopped_s=0.0, is_downtime=True)
        loss = replace(loss, did_writes_wait=reason is not None and reason.kind is DowntimeKind.SLOW)
        return self._evidence.around(loss, self._logged_around(loss))

    def _logged_around(self, loss: Loss, now: float | None = None) -> list[ElectionEvent]:
        events = self._between(loss.origin - LOOK_BACK_S, now or loss.origin + loss.end_s + EVIDENCE_DEADLINE_S)
        logged = (event for event in events if event.source is EventSource.LOG)
        return [replace(event, at_s=round(event.at_s - loss.origin, 3)) for event in logged]

    def _between(self, since: float, until: float) -> list[ElectionEvent]:
        found: list[ElectionEvent] = []
        for events in self._events.values():
            found += events[bisect_left(events, since, key=_TIME_OF) : bisect_right(events, until, key=_TIME_OF)]
        return sorted(found, key=_TIME_OF)


def _faults_after(fault: Fault, before: tuple[FaultInEffect, ...]) -> tuple[FaultInEffect, ...]:
    def goes_on(earlier: FaultInEffect) -> bool:
        is_ended = fault.kind.ends_process or fault.kind in (earlier.kind, FaultKind(earlier.kind).traits.undone_by)
        return earlier.node != fault.node or not is_ended

    added = (
        [FaultInEffect(fault.kind.value, fault.node, fault.amount, fault.peer)] if fault.kind.traits.undone_by else []
    )
    return (*filter(goes_on, before), *added)


def _earlier_faults(election: Election, members: _Members) -> tuple[FaultInEffect, ...]:
    """Leave out the election's own fault, and those of nodes that have come back by themselves."""
    own = election.fault and (election.fault.kind, election.fault.node)
    others = (fault for fault in members.faults if (fault.kind, fault.node) != own)
    return tuple(fault for fault in others if FaultKind(fault.kind).affects_links or fault.node in members.absent)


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
        seconds=logged.seconds,
    )
