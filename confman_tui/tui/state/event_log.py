"""The TUI's event log: a bounded list of lines by time, with texts from `confman_tui.printing.event_text`."""

from bisect import bisect_right
from collections import deque
from collections.abc import Collection
from dataclasses import dataclass, replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.cluster.states import FactKind
from confman_tui.core.text import numbers
from confman_tui.elections.election import Election
from confman_tui.printing import cluster_lines, event_text, health_lines, run_lines
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.results.timeline import incident_text
from confman_tui.results.timeline.watch_summary import PROBLEMS_OF_A_RESTART
from confman_tui.session.events import (
    CheckEnded,
    DeferredRunDropped,
    ElectionMeasured,
    Event,
    FactObserved,
    FaultCaused,
    HealthChanged,
    LeftoversFound,
    Level,
    NoticeGiven,
    PhaseChanged,
    RunDeferred,
    TimeNotObserved,
    VerificationEnded,
    WindowClosed,
    WindowRevised,
)
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.tui.charts.palette import FAULT_UNDONE_GLYPH
from confman_tui.tui.election_summary import election_duration_s, why_text
from confman_tui.tui.election_summary import election_summary_text as election_text
from confman_tui.tui.state.event_titles import Titles, election_titles, event_titles
from confman_tui.tui.text import clean
from confman_tui.wording.finding_text import statements_text

MAX_LINES = 2_000
_MAX_RESTARTS = 100


@dataclass(frozen=True, slots=True)
class LogLine(EventLine):
    election: Election | None = None
    ongoing: bool = False
    """Whether `election`, which this line summarises, is still in progress."""
    election_step_node: str | None = None
    """Set only for a step of an election, such as a new term: the failed node's base URL, or "" if it names none."""
    source_event: FactObserved | None = None
    """The source event of a line about a node, to reword the line once the member's name is known."""
    titles: Titles = ()
    raised_findings: tuple[HealthFinding, ...] = ()
    """The health findings whose start the line tells of."""
    is_routine: bool = False
    """Whether the line only says that a check has passed."""
    fault: Fault | None = None
    """The fault or undo that the line tells of."""
    explanation: str = ""
    """Why `election` happened; empty while it is in progress."""
    may_be_of_restart: bool = False
    """Whether every restart of the cluster causes such lines, as nodes go down and come back."""

    @property
    def time_centiseconds(self) -> int:
        """The epoch time in hundredths of a second, as displayed; the sort key of lines."""
        return round(self.at * 1_000_000) // 10_000

    @property
    def plain_text(self) -> str:
        text = " · ".join(filter(None, (self.text, self.explanation)))
        return f"{numbers.time_of_day(self.at)} {self.glyph} {text}"


class EventLog:
    """A bounded list of lines, oldest first. Late lines are inserted at their time; ties keep their order."""

    def __init__(self) -> None:
        self.lines: deque[LogLine] = deque(maxlen=MAX_LINES)
        self.revision = 0
        """A count of the changes to the lines, by which the panes know when to redraw."""
        self._restarts: tuple[ClusterRestart, ...] = ()

    def add_restart(self, restart: ClusterRestart) -> None:
        """Note a restart of the cluster, so that `newest_first` hides the lines of its steps."""
        others = [known for known in self._restarts if known.down_at != restart.down_at]
        self._restarts = (*others, restart)[-_MAX_RESTARTS:]
        self.revision += 1

    def add(self, line: LogLine) -> None:
        self.revision += 1
        if line.election is not None:
            self._drop_outdated_election_lines(line.election.origin, is_ongoing=line.ongoing)
        place = len(self.lines)
        while place and self.lines[place - 1].time_centiseconds > line.time_centiseconds:
            place -= 1
        if place == len(self.lines):
            self.lines.append(line)
            return
        if len(self.lines) == self.lines.maxlen:
            if place == 0:
                return
            self.lines.popleft()
            place -= 1
        self.lines.insert(place, line)

    def _drop_outdated_election_lines(self, origin: float, *, is_ongoing: bool) -> None:
        of_elections = [(place, line.election, line.ongoing) for place, line in enumerate(self.lines) if line.election]
        for place, election, was_ongoing in reversed(of_elections):
            # More can become known of an election while the next one is in progress.
            is_superseded = was_ongoing and (is_ongoing or election.origin < origin)
            if election.origin == origin or is_superseded:
                del self.lines[place]

    def rename_nodes(self, names: NodeNames) -> None:
        for place, line in enumerate(list(self.lines)):
            if line.source_event is not None:
                self.lines[place] = log_line_for(line.source_event, names, (), line.at) or line
        self.revision += 1

    def continue_revisions_of(self, earlier: EventLog) -> None:
        self.revision = earlier.revision

    def copy(self) -> EventLog:
        clone = EventLog()
        clone.lines.extend(self.lines)
        clone.revision = self.revision
        clone._restarts = self._restarts
        return clone

    def newest_first(self, topic: Topic | None) -> tuple[LogLine, ...]:
        """Return the lines that the log's filter shows for a topic, or for None, which stands for all topics.

        An election or a restart of the cluster causes many lines, its *steps*, and has one line that sums them up.

        - None hides the steps of both.
        - `CLUSTER` has all lines of its topic, and so is the place to see those steps.
        - Any other topic hides the steps of a restart. `PROBLEMS` also has the warnings and errors of all other topics.
        """
        if topic is Topic.CLUSTER:
            return tuple(line for line in reversed(self.lines) if line.topic is topic)
        lines = self._without_election_steps() if topic is None else self.lines
        problems = topic is Topic.PROBLEMS
        return tuple(
            line
            for line in reversed(lines)
            if topic in (None, line.topic) or (problems and line.level is not Level.INFO)
            if not (line.may_be_of_restart and any(restart.covers(line.at) for restart in self._restarts))
        )

    def _without_election_steps(self) -> list[LogLine]:
        """Return the lines, oldest first, without those that an election's own line sums up.

        The user kills the leader n1, and n2 is elected. The election's line stands for the kill, for n1 going down, for
        the new term and for the write downtime. If n3 goes down meanwhile, that line stays: n3 is neither the lost
        leader nor the fault's target, so the election's line would not tell of it.
        """
        entries = sorted(
            ((line.election.origin, line) for line in self.lines if line.election is not None),
            key=lambda entry: entry[0],
        )
        origins = [origin for origin, _ in entries]

        causes = {_logged_fault(entry.election) for _, entry in entries if entry.election is not None}

        def is_part_of_an_election(line: LogLine) -> bool:
            if line.fault is not None:
                return line.fault in causes
            # A step can only belong to the last election that began before it, or just after it.
            place = bisect_right(origins, line.at + _BEFORE_ELECTION_S) - 1
            if line.election_step_node is None or place < 0:
                return False
            entry = entries[place][1]
            election = entry.election
            if election is None or not (
                entry.ongoing or line.at <= election.origin + election_duration_s(election) + _AFTER_ELECTION_S
            ):
                return False
            lost = (election.old_leader, election.fault.node if election.fault is not None else None)
            return not line.election_step_node or line.election_step_node in lost

        return [line for line in self.lines if not is_part_of_an_election(line)]


_ELECTION_STEP_FACTS = frozenset(
    {
        *(FactKind.LEADER_LOST, FactKind.TERM_ADVANCED, FactKind.ELECTED, FactKind.LEADER_SERVING, FactKind.ALL_AGREE),
        *(FactKind.LOSS_CONFIRMED, FactKind.FOLLOWS_DEAD_LEADER),
    }
)
_NODE_FACTS = frozenset(
    {FactKind.NODE_DOWN, FactKind.NOT_ANSWERING, FactKind.NODE_WRONG, FactKind.SERVER_ERROR, FactKind.NODE_BACK}
)
_BEFORE_ELECTION_S, _AFTER_ELECTION_S = 0.1, 1.0
"""Lines up to this many seconds before an election's start, or after its end, can be its steps."""


def _logged_fault(election: Election) -> Fault | None:
    """Return the election's fault as `FaultCaused` has it, where a fault command has the time of its effect."""
    fault = election.fault
    if fault is None or fault.command is None:
        return fault
    return replace(fault, at=fault.command.seen or fault.command.returned or fault.at)


def _election_step_node(event: Event) -> str | None:
    """Return the failed node's base URL for an election step, "" for a step without a node, None for other events."""
    match event:
        case FactObserved(fact) if fact.kind in _ELECTION_STEP_FACTS:
            return ""
        case FactObserved(fact) if fact.kind in (FactKind.NODE_DOWN, FactKind.NOT_ANSWERING):
            return fact.node
        case WindowClosed(window) if len(window.parts) > 1:
            return None  # the election is only one of its parts
        case WindowClosed() | WindowRevised():
            return ""
        case _:
            return None


def _may_be_of_restart(event: Event) -> bool:
    match event:
        case FactObserved(fact):
            return fact.kind in _ELECTION_STEP_FACTS or fact.kind in _NODE_FACTS
        case HealthChanged():
            return all(finding.problem in PROBLEMS_OF_A_RESTART for finding in (*event.raised, *event.cleared))
        case _:
            return isinstance(event, TimeNotObserved | WindowClosed | WindowRevised)


def next_topic(topic: Topic | None) -> Topic | None:
    """Return the next topic in the cycle of the log's filter, in which None stands for all topics."""
    topics: list[Topic | None] = [None, *Topic]
    return topics[(topics.index(topic) + 1) % len(topics)]


def election_line(election: Election, names: NodeNames, *, ongoing: bool = False) -> LogLine:
    """Return the election's line, which begins with the cause, such as a kill, and so has that cause's time."""
    text = election_text(election, names, ongoing=ongoing)
    titles = tuple(map(clean, election_titles(election, names, ongoing=ongoing)))
    level = cluster_lines.election_log_level(election)
    # A fault command's election counts from the leader's last response, which may precede the command.
    at = election.origin if election.fault is None else max(election.origin, election.fault.at)
    explanation = "" if ongoing else why_text(election, names)
    line = LogLine(at, "◔", text, Topic.CLUSTER, level, election, ongoing, titles=titles, explanation=explanation)
    return replace(line, may_be_of_restart=election.fault is None)


def log_line_for(event: Event, names: NodeNames, logged_elections: Collection[float], now: float) -> LogLine | None:
    """Return the event's log line, if any. ``logged_elections`` holds the start times of the elections that are already
    logged."""
    if isinstance(event, ElectionMeasured):
        return election_line(event.election, names)
    line = event_text.log_line_of(event, names, logged_elections, now)
    if line is None:
        return None
    way_out = "; 'remove leftovers' deletes them" if isinstance(event, LeftoversFound) else ""
    fact = event if isinstance(event, FactObserved) else None
    text = line.text
    if isinstance(event, NoticeGiven) and event.statement is not None:
        text = statements_text([event.statement], names) or text
    elif isinstance(event, NoticeGiven | PhaseChanged):  # these come as finished texts
        text = names.in_quoted_text(text)
    return LogLine(
        line.at,
        FAULT_UNDONE_GLYPH if isinstance(event, FaultCaused) and event.fault.kind not in ALL_FAULTS else line.glyph,
        clean(text) + way_out,
        line.topic,
        line.level,
        election_step_node=_election_step_node(event),
        source_event=fact,
        fault=event.fault if isinstance(event, FaultCaused) else None,
        titles=tuple(map(clean, event_titles(event, names))),
        raised_findings=tuple(health_lines.logged_health_changes(event)[0]) if isinstance(event, HealthChanged) else (),
        is_routine=isinstance(event, CheckEnded | VerificationEnded) and line.level is Level.INFO,
        may_be_of_restart=_may_be_of_restart(event),
    )


def deferred_run_message(event: RunDeferred | DeferredRunDropped, stop_key: str) -> str:
    """Say when queued scenarios will start, or why they won't. ``stop_key`` is the hotkey that cancels them."""
    text = clean(run_lines.deferred_run_text(event))
    if not stop_key or isinstance(event, DeferredRunDropped) or event.after:
        return text
    return f"{text}; {stop_key} cancels {'it' if len(event.names) == 1 else 'them'}"


def fault_text(fault: Fault, names: NodeNames) -> str:
    return clean(incident_text.fault_text(fault, names))


def notice_with_names(notice: NoticeGiven, names: NodeNames) -> str:
    """Return the notice's text, with the nodes of its statement named as on their cards."""
    if notice.statement is None or notice.calls_for or not notice.statement.nodes:
        return notice.text
    return statements_text([notice.statement], names) or notice.text
