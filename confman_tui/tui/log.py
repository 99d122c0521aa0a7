"""The screen's event log: a bounded list of lines, sorted by time. `confman_tui.session.event_text` words them."""

from __future__ import annotations

from bisect import bisect_right
from collections import deque
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from confman_tui.cluster.elections import Election, Fault
from confman_tui.cluster.states import FactKind
from confman_tui.results import account
from confman_tui.session import event_text
from confman_tui.session.event_text import EventLine
from confman_tui.session.event_text import Topic as Topic
from confman_tui.session.events import (
    DeferredRunDropped,
    ElectionMeasured,
    Event,
    FactObserved,
    FaultCaused,
    LeftoversFound,
    Level,
    RunDeferred,
    WindowClosed,
)
from confman_tui.settings.fault_kinds import HURTING
from confman_tui.tui import numbers
from confman_tui.tui.election_card import seconds_of
from confman_tui.tui.election_card import text as election_text
from confman_tui.tui.node_names import name_of
from confman_tui.tui.text import clean

MOST_LINES = 2_000
"""Lines kept; older ones are in the files."""


@dataclass(frozen=True, slots=True)
class LogLine(EventLine):
    """One line of the log, safe to show."""

    election: Election | None = None
    """Set if the line is an election's card."""
    ongoing: bool = False
    """Whether the card's election is still in progress."""
    step_of: str | None = None
    """Set if an election's card shows the same fact: the lost node's base URL, or empty if the node does not matter.
    None: any other line."""
    fact: FactObserved | None = None
    """Its source, if it is a fact about a node, whose member name may become known later."""

    @property
    def shown_at(self) -> int:
        """The time in hundredths of a second, as it is shown: events of the same moment keep their order."""
        return round(self.at * 1000) // 10

    @property
    def plain(self) -> str:
        """The whole line as it is copied."""
        return f"{numbers.time_of_day(self.at)} {self.glyph} {self.text}"


class EventLog:
    """A bounded list of lines, sorted by time, oldest first.

    Some lines come late (a lost leader is known only after a poll's deadline, a run's figures after its writes are
    verified). Each is inserted at its time; lines with the same time keep the order in which they came.
    """

    def __init__(self) -> None:
        self.lines: deque[LogLine] = deque(maxlen=MOST_LINES)
        self.total = 0
        """Number of changes so far."""

    def add(self, line: LogLine) -> None:
        """Insert a new line."""
        self.total += 1
        if line.election is not None:
            self._drop_card(line.election.origin)
        place = len(self.lines)
        while place and self.lines[place - 1].shown_at > line.shown_at:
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

    def _drop_card(self, origin: float) -> None:
        """An election keeps only its newest card."""
        for place in range(len(self.lines) - 1, -1, -1):
            held = self.lines[place].election
            if held is not None and (held.origin == origin or self.lines[place].ongoing):
                del self.lines[place]

    def rename(self, names: Mapping[str, str]) -> None:
        """Reword the facts about nodes with these names."""
        for place, line in enumerate(list(self.lines)):
            if line.fact is not None:
                self.lines[place] = describe(line.fact, names, (), line.at) or line
        self.total += 1

    def copy(self) -> EventLog:
        """An independent copy, for a held view."""
        kept = EventLog()
        kept.lines.extend(self.lines)
        kept.total = self.total
        return kept

    def newest_first(self, topic: Topic | None) -> tuple[LogLine, ...]:
        """All lines, or those of one topic, newest first. The topic of problems includes every line that is more than
        news. Without a topic, an election's card replaces the lines about its steps."""
        if topic is None:
            return tuple(reversed(self._folded()))
        problems = topic is Topic.PROBLEMS
        return tuple(
            line for line in reversed(self.lines) if line.topic is topic or (problems and line.level is not Level.INFO)
        )

    def _folded(self) -> list[LogLine]:
        cards = sorted(
            ((line.election.origin, line) for line in self.lines if line.election is not None), key=lambda card: card[0]
        )
        origins = [origin for origin, _ in cards]

        def on_a_card(line: LogLine) -> bool:
            place = bisect_right(origins, line.at + _SLACK_S) - 1
            if line.step_of is None or place < 0:
                return False
            card = cards[place][1]
            election = card.election
            if election is None or not (card.ongoing or line.at <= election.origin + seconds_of(election) + _LATE_S):
                return False
            lost = (election.old_leader, election.fault.node if election.fault is not None else None)
            return not line.step_of or line.step_of in lost

        return [line for line in self.lines if not on_a_card(line)]


_STEPS = frozenset(
    {
        *(FactKind.LEADER_LOST, FactKind.TERM_ADVANCED, FactKind.ELECTED, FactKind.LEADER_SERVING, FactKind.ALL_AGREE),
        FactKind.FOLLOWS_DEAD_LEADER,
    }
)
"""Facts that an election's card also shows, whichever node they concern."""
_SLACK_S, _LATE_S = 0.1, 1.0
"""How far before an election's origin or after its last step a line can be and still belong to it."""


def _step_of(event: Event) -> str | None:
    match event:
        case FactObserved(fact) if fact.kind in _STEPS:
            return ""
        case FactObserved(fact) if fact.kind in (FactKind.NODE_DOWN, FactKind.NOT_ANSWERING):
            return fact.node
        case FaultCaused(fault) if fault.kind in HURTING:
            return fault.node
        case WindowClosed():
            return ""
        case _:
            return None


def next_topic(topic: Topic | None) -> Topic | None:
    """The topic that follows ``topic`` when the user steps through them; None: all lines."""
    topics: list[Topic | None] = [None, *Topic]
    return topics[(topics.index(topic) + 1) % len(topics)]


def election_line(election: Election, names: Mapping[str, str], *, ongoing: bool = False) -> LogLine:
    """An election's card as a line of the log."""
    at = election.origin + seconds_of(election)
    words = election_text(election, names, ongoing=ongoing)
    return LogLine(at, "◔", words, Topic.CLUSTER, event_text.election_level(election), election, ongoing)


def describe(event: Event, names: Mapping[str, str], known: Collection[float], now: float) -> LogLine | None:
    """The log's line for ``event``, if it has one; see `confman_tui.session.event_text.line_of`.

    ``known`` holds the origins of elections that already have a line; ``now`` is the time of events without their own.
    """
    if isinstance(event, ElectionMeasured):
        return election_line(event.election, names)
    line = event_text.line_of(event, lambda node: name_of(node, names), known, now)
    if line is None:
        return None
    way_out = "; 'remove leftovers' deletes them" if isinstance(event, LeftoversFound) else ""
    fact = event if isinstance(event, FactObserved) else None
    text = clean(line.text) + way_out
    return LogLine(line.at, line.glyph, text, line.topic, line.level, step_of=_step_of(event), fact=fact)


def deferred_words(event: RunDeferred | DeferredRunDropped, stop_key: str = "") -> str:
    """`event_text.deferred_words`, with the key that cancels a run that waits for the data."""
    text = clean(event_text.deferred_words(event))
    if not stop_key or isinstance(event, DeferredRunDropped) or event.after:
        return text
    return f"{text}; {stop_key} cancels {'it' if len(event.names) == 1 else 'them'}"


def fault_words(fault: Fault, names: Mapping[str, str]) -> str:
    """``kill :6100 (you)``."""
    return clean(account.fault_words(fault, lambda node: name_of(node, names)))
