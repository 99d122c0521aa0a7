"""Parses the lines of DotNext 5 and 6, and those in which Confman reports what DotNext tells it.

DotNext is the .NET Raft library that Confman is built on. It logs "Transition to Candidate state has started" when a
pre-vote has passed, and "... has completed" when the campaign has begun. It logs votes only at debug level, and only on
the candidate.
"""

import re
from collections.abc import Iterator

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.elections.events import SNAPSHOT_BEGUN, RaftLibrary
from confman_tui.elections.events import ElectionEventKind as Kind
from confman_tui.elections.raft_logs.parser import NUMBER, LogParser, ParsedEvent

# Matches: [2026-12-31T03:57:37.893Z WRN] Confman.Api.Cluster.ClusterLifetime: No leader in cluster
_SERILOG_LINE = re.compile(r"\[[^\]]{1,40} [A-Z]{3}\] (?:(?P<logger>[\w.]+): )?(?P<message>.*)")
# Matches: info: DotNext.Net.Cluster.RaftCluster[74005]
_CONSOLE_HEADER = re.compile(r"(?:[\d:.TZ +-]{1,40})?[a-z]{4}: DotNext\.[\w.]+\[\d+\] ?(?P<message>.*)")
"""Microsoft's console logger puts the message on the next line, unless it is set to single lines."""
# Matches: Transition to Candidate state has started with term 1, number of cluster nodes 3
_TRANSITION = re.compile(rf"Transition to (Candidate|Leader) state has (started|completed) with term ({NUMBER})")
# Matches: Voting is started with timeout 00:00:01.2500000 and term 2
_VOTING = re.compile(rf"Voting is (started with timeout \S+ and|completed with) term ({NUMBER})")
# Matches: Vote is granted by member http://127.0.0.1:30214/
_VOTE = re.compile(r"Vote is (granted|rejected) by member (\S+)$")
_UNAVAILABLE = re.compile(r"Cluster member (\S+) is unavailable$")
# Matches: System.Threading.Tasks.TaskCanceledException: The operation was canceled.
_TIMED_OUT = re.compile(r"\s*System\.(Threading\.Tasks\.TaskCanceled|OperationCanceled|Timeout)Exception\b")
_LEADER_CHANGED = re.compile(r"Leader changed to: (\S+)$")
# Matches: Snapshot created: 203 configs, 7 namespaces, 4824 audit events, 9360280 bytes
_SNAPSHOT_SIZE = re.compile(rf", ({NUMBER}) bytes$")
_SNAPSHOT_ENTRIES = re.compile(rf"Snapshot created: ({NUMBER}) configs")
_SNAPSHOT_AUDIT_EVENTS = re.compile(rf", ({NUMBER}) audit events")
_SHUTDOWN = ("Microsoft.Hosting.Lifetime", "Application is shutting down...")
_MAX_TRANSITION_S = 5.0


class DotNextParser(LogParser):
    library = RaftLibrary.DOTNEXT
    keywords = (
        "Transition to ",
        "Voting is ",
        "Vote is ",
        "Leader changed",
        "No leader in",
        "Creating snapshot",
        "Snapshot created",
        "member started",
        "is shutting down",
        "CanceledException",
        "TimeoutException",
    )

    def __init__(self) -> None:
        super().__init__()
        self._follows_header = False
        self._failed_request: ParsedEvent | None = None
        self._pre_vote: tuple[float, int] | None = None
        """When the latest pre-vote ended, and the term that it was for."""
        self._voting_term: int | None = None
        self._leader = ""

    def assume_leader(self, leader: str, *, is_self: bool) -> None:
        self._leader = leader

    def parse(self, line: NodeLogLine) -> Iterator[ParsedEvent]:
        """Yield the events of the node's next line. In two cases, its meaning depends on the line before:

        - "Cluster member ... is unavailable" is followed by the exception. Only a timeout is a `NO_REPLY`, and a
          refused connection is no event. So the failed request waits in ``_failed_request`` for one line.
        - Microsoft's console logger writes a header with the logger's name, and the message on the next line. A bare
          message counts only directly after a header of DotNext.
        """
        if self._failed_request is not None and _TIMED_OUT.match(line.text):
            yield self._failed_request
        self._failed_request = None
        follows_header = self._follows_header
        self._follows_header = False
        if found := _SERILOG_LINE.match(line.text):
            logger = found["logger"] or "DotNext."
            if logger.startswith("DotNext."):
                yield from self._parse_library_message(found["message"], line)
            elif logger.startswith("Confman.Api.Cluster."):
                yield from self._parse_confman_message(found["message"])
            elif (logger, found["message"]) == _SHUTDOWN:
                yield ParsedEvent(Kind.SHUTDOWN)
        elif found := _CONSOLE_HEADER.match(line.text):
            self._follows_header = not found["message"]
            yield from self._parse_library_message(found["message"], line)
        elif follows_header:
            yield from self._parse_library_message(line.text.lstrip(), line)

    def _parse_library_message(self, message: str, line: NodeLogLine) -> Iterator[ParsedEvent]:
        if found := _TRANSITION.match(message):
            term = int(found[3])
            match found[1], found[2]:
                case "Candidate", "started":
                    self._pre_vote = (line.at, term + 1)
                    yield ParsedEvent(Kind.PRE_VOTE, term + 1)
                case "Candidate", "completed":
                    yield ParsedEvent(Kind.CAMPAIGN, self._campaign_term(term, line.at))
                    self._pre_vote = None
                case "Leader", "completed":
                    yield ParsedEvent(Kind.WIN, term)
        elif found := _VOTING.match(message):
            self._voting_term = int(found[2]) if found[1].startswith("started") else None
        elif found := _VOTE.match(message):
            kind = Kind.VOTE if found[1] == "granted" else Kind.REJECTION
            yield ParsedEvent(kind, self._voting_term, found[2], by_peer=True)
        elif found := _UNAVAILABLE.match(message):
            self._failed_request = ParsedEvent(Kind.NO_REPLY, peer=found[1], line=line)

    def _campaign_term(self, logged_term: int, at: float) -> int | None:
        """Return the term of a campaign, or None if no recent pre-vote shows it.

        For a campaign in term 2, DotNext 5 logs "completed with term 2", and DotNext 6 "completed with term 1". Both
        log "started with term 1" just before, so the term is taken from that line.
        """
        if self._pre_vote is None:
            return None
        ended_at, term = self._pre_vote
        if at - ended_at <= _MAX_TRANSITION_S and logged_term in (term - 1, term):
            return term
        return None

    def _parse_confman_message(self, message: str) -> Iterator[ParsedEvent]:
        if found := _LEADER_CHANGED.match(message):
            self._leader = found[1]
            yield ParsedEvent(Kind.FOLLOW, peer=self._leader)
        elif message == "No leader in cluster":
            yield ParsedEvent(Kind.LEADER_LOST, peer=self._leader)
            self._leader = ""
        elif message == "Cluster member started":
            self._leader = ""
            yield ParsedEvent(Kind.BACK)
        elif message.startswith("Creating snapshot"):
            yield ParsedEvent(Kind.SNAPSHOT, reason=SNAPSHOT_BEGUN)
        elif message.startswith("Snapshot created: "):
            yield ParsedEvent(
                Kind.SNAPSHOT,
                size_bytes=_number_in(message, _SNAPSHOT_SIZE),
                entries=_number_in(message, _SNAPSHOT_ENTRIES),
                audit_events=_number_in(message, _SNAPSHOT_AUDIT_EVENTS),
            )


def _number_in(message: str, pattern: re.Pattern[str]) -> int | None:
    found = pattern.search(message)
    return int(found[1]) if found else None
