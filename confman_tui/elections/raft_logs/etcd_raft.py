"""Parses the lines of etcd's raft library, in etcd or in any other server. Nodes are named by their member IDs.

Each message of the library begins with the ID of the node that logs it. `_MESSAGE` splits that ID off, and the
library's other patterns match the rest. etcd's own lines, such as those about snapshots, have no ID.
"""

import re
from collections.abc import Iterator
from dataclasses import replace

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.elections.events import SNAPSHOT_BEGUN, RaftLibrary, RejectionReason, StepDownReason
from confman_tui.elections.events import ElectionEventKind as Kind
from confman_tui.elections.raft_logs.go_lines import GoLine, split_go_line
from confman_tui.elections.raft_logs.parser import NUMBER, LogParser, ParsedEvent

_ID = r"[0-9a-f]{1,16}"
_PEER = rf"(?P<peer>{_ID})"
_TERM = rf"(?P<term>{NUMBER})"
# Matches: raft.node: bca98a42d68bca8f lost leader 3216ad8b35fbb36d at term 3
_MESSAGE = re.compile(rf"(?:raft\.node: |newRaft )?(?P<own_id>{_ID}) (?P<rest>.*)")
# Matches: [peers: [], term: 2, commit: 82, applied: 0, lastindex: 83, lastterm: 2]
_STARTED = re.compile(rf"\[peers: \[[0-9a-f,]*\], term: {_TERM}, commit: [\w ,:]+\]")
_ELECTION_STARTED = re.compile(rf"is starting a new election at term {_TERM}")
# Matches: became pre-candidate at term 2
_BECAME = re.compile(rf"became (?P<role>follower|pre-candidate|candidate|leader) at term {_TERM}")
# Matches: has received 2 MsgVoteResp votes and 0 vote rejections
_TALLY = re.compile(rf"(?:\[quorum:\d+\] )?has received ({NUMBER}) MsgVoteResp votes and \d+ vote rejections")
# Matches: [logterm: 2, index: 83, vote: 0] cast MsgVote for bca98a42d68bca8f [logterm: 2, index: 83] at term 3
_BALLOT = re.compile(
    rf"\[logterm: (?P<log_term>{NUMBER}), index: (?P<index>{NUMBER}), vote: (?P<vote>{_ID})\] "
    rf"(?P<decision>cast|rejected|ignored) Msg(?P<pre>Pre)?Vote (?:for|from) {_PEER} "
    rf"\[logterm: (?P<peer_log_term>{NUMBER}), index: (?P<peer_index>{NUMBER})\] at term {_TERM}"
    r"(?:: lease is not expired \(remaining ticks: -?\d+\))?"
)
# Matches: [term: 4] ignored a MsgVote message with lower term from bca98a42d68bca8f [term: 3]
_LOWER_TERM = re.compile(rf"\[term: \d+\] ignored a MsgVote message with lower term from {_PEER} \[term: {_TERM}\]")
# Matches: [term: 2] received a MsgVote message with higher term from bca98a42d68bca8f [term: 3]
_HIGHER_TERM = re.compile(rf"\[term: \d+\] received a \w+ message with higher term from {_PEER} \[term: {_TERM}\]")
_NO_QUORUM = "stepped down to follower since quorum is not active"
# Matches: [term 2] starts to transfer leadership to b2
_TRANSFER_STARTED = re.compile(rf"\[term {_TERM}\] starts to transfer leadership to {_PEER}")
# Matches: [term 2] received MsgTimeoutNow from a1 and starts an election to get leadership.
_TRANSFER_RECEIVED = re.compile(rf"\[term {_TERM}\] received MsgTimeoutNow from ")
# Matches: elected leader bca98a42d68bca8f at term 3
# Matches: lost leader 3216ad8b35fbb36d at term 3
# Matches: changed leader from 3216ad8b35fbb36d to bff73f75dfa76e49 at term 4
_LEADER_CHANGED = re.compile(
    rf"(?:elected leader|(?:lost leader|changed leader from) (?P<old>{_ID})(?: to)?)(?: {_PEER})? at term {_TERM}"
)
_SNAPSHOT_BEGUN = re.compile(r"triggering snapshot$|start to snapshot \(")
_SNAPSHOT_SAVED = re.compile(r"saved snapshot(?: to disk| at index \d+)?$")
# Matches: received signal; shutting down
# Matches: received terminated signal, shutting down...
_SHUTDOWN = re.compile(
    r"received signal; shutting down$|received \w+ signal, shutting down\.\.\.$|the member has been permanently removed"
)
# Matches: slow fdatasync: took="1m5.4s"
# Matches: sync duration of 5.404238111s, expected less than 1s
_SLOW_FSYNC = re.compile(r'(?:slow fdatasync: took="|sync duration of )(?:(\d{1,4})m)?(\d{1,2}(?:\.\d+)?)s')
# Matches: starting defragment
# Matches: etcdserver/api/v3rpc: finished defragmenting the storage backend
_DEFRAGMENTATION = re.compile(
    r"(?:etcdserver/api/v3rpc: )?(?:(?P<begun>starting(?: to)?)|finished|failed to) "
    r"defragment(?:$|(?:ing)? the storage backend)"
)
_OLD_TIMEOUT_SETTING = re.compile(r"election = (\d{1,5})ms")
# Matches: starting an etcd server: name="n1" election-timeout="1.5s"
_TIMEOUT_SETTING = re.compile(r'starting an etcd server:.* election-timeout="(\d{1,3}(?:\.\d{1,3})?)(m?s)"')
_SERVER_LOGGERS = ("", "etcdserver", "wal")
_SERVER_PACKAGES = ("etcdserver", "osutil", "wal", "v3rpc")
_OLD_OSUTIL = "pkg/osutil: "
"""A logger of etcd 3.4, whose slash makes it a part of the message."""
# Matches: 1 became leader at term 2: shard="7"
_GROUP_FIELD = re.compile(r"(?i) [\w.-]*(?:shard|group|range|region|partition|tablet)[\w.-]*=")
"""A field that says which of a server's several Raft groups a line is about."""
# Matches: became leader at term 7 node=n1
_TRAILING_FIELDS = re.compile(r'(?:\s+[\w.-]{1,40}=(?:"[^"]*"|[^\s"]*))+$')
_MAX_TRANSFER_S = 5.0


class EtcdParser(LogParser):
    library = RaftLibrary.ETCD
    keywords = (
        " became ",
        "new election",
        "Vote",
        "raft.node: ",
        "newRaft ",
        "higher term",
        "stepped down",
        "leadership",
        " snapshot",
        "shutting down",
        "permanently removed",
        "slow fdatasync",
        "sync duration",
        " defragment",
        "election = ",
        "starting an etcd server",
    )

    def __init__(self) -> None:
        super().__init__()
        self._campaign_term = 0
        self._votes: int | None = None
        self._step_down: ParsedEvent | None = None
        """Why the node became a follower. Followers log a higher term too, so this becomes an event only if the node
        then logs that it has lost itself as the leader."""
        self._transfer: tuple[str, float] = ("", 0.0)
        """To whom the node last began to transfer its leadership, and when."""
        self._was_told_to_campaign = False
        self._election_timeout_ms: int | None = None
        """The election timeout that a starting process has logged, until its "newRaft" line reports the start."""

    def parse(self, line: NodeLogLine) -> Iterator[ParsedEvent]:
        """Yield the events of the node's next line, which is one of three kinds:

        - The election timeout, which etcd logs as it starts. It is kept for the `BACK` event of that start.
        - Another line of etcd itself, as about a snapshot or a shutdown.
        - A message of the Raft library. It is skipped if a field such as ``shard=7`` shows that the server has several
          Raft groups, since the message may not be about the polled group.
        """
        split = split_go_line(line.text) if self.has_keyword(line) else None
        if split is None:
            return
        if (timeout_ms := _election_timeout_ms(split)) is not None:
            self._election_timeout_ms = timeout_ms
        elif (event := _event_of_server(split, line.text)) is not None:
            yield event
        elif split.may_be_from_raft and (found := _MESSAGE.fullmatch(split.message)):
            if _GROUP_FIELD.search(split.message_with_fields):
                return
            message = _TRAILING_FIELDS.sub("", found["rest"])
            events = list(self._parse_message(found["own_id"], message, line))
            # A word such as "added" looks like an ID too, so only a known message tells the node's name.
            if events or _BECAME.fullmatch(message):
                self.note_own_name(found["own_id"])
            yield from events

    def _parse_message(self, own_id: str, message: str, line: NodeLogLine) -> Iterator[ParsedEvent]:
        if found := _STARTED.fullmatch(message):
            self._campaign_term = 0
            self._step_down = None
            yield ParsedEvent(Kind.BACK, int(found["term"]), election_timeout_ms=self._election_timeout_ms)
            self._election_timeout_ms = None
        elif found := _ELECTION_STARTED.fullmatch(message):
            if not self._was_told_to_campaign:
                yield ParsedEvent(Kind.TIMEOUT, int(found["term"]))
        elif found := _BECAME.fullmatch(message):
            yield from self._change_role(found["role"], int(found["term"]))
        elif found := _BALLOT.fullmatch(message):
            yield from _ballot_events(found)
        elif found := _LOWER_TERM.fullmatch(message):
            yield ParsedEvent(Kind.REJECTION, int(found["term"]), found["peer"], RejectionReason.OLDER_TERM)
        elif found := _LEADER_CHANGED.fullmatch(message):
            yield from self._change_leader(own_id, found["old"], found["peer"], int(found["term"]))
        else:
            self._note_circumstance(message, line)

    def _note_circumstance(self, message: str, line: NodeLogLine) -> None:
        """Remember a message that is no event itself, but explains a later event.

        The tally gives the next win its number of votes. MsgTimeoutNow shows that the next election is a transfer, and
        no timeout. The other messages give a step-down its reason, and the first reason stays.

        Example: a1 logs "starts to transfer leadership to b2", and within 5 s a message with a higher term from b2. Its
        step-down is a transfer. Without the first line, a1 was deposed by a higher term.
        """
        if found := _TALLY.fullmatch(message):
            self._votes = int(found[1])
        elif found := _TRANSFER_STARTED.fullmatch(message):
            self._transfer = (found["peer"], line.at)
        elif _TRANSFER_RECEIVED.match(message):
            self._was_told_to_campaign = True
        elif message == _NO_QUORUM:
            self._step_down = ParsedEvent(Kind.STEP_DOWN, reason=StepDownReason.NO_QUORUM, line=line)
        elif self._step_down is None and (found := _HIGHER_TERM.fullmatch(message)):
            successor, began_at = self._transfer
            reason = StepDownReason.HIGHER_TERM
            if found["peer"] == successor and line.at - began_at <= _MAX_TRANSFER_S:
                reason = StepDownReason.TRANSFER
            self._step_down = ParsedEvent(Kind.STEP_DOWN, int(found["term"]), found["peer"], reason, line=line)

    def _change_role(self, role: str, term: int) -> Iterator[ParsedEvent]:
        if role == "pre-candidate":
            yield ParsedEvent(Kind.PRE_VOTE, term + 1)
        elif role == "candidate":
            if term == self._campaign_term:
                self.has_several_groups = True
            self._campaign_term = term
            yield ParsedEvent(Kind.CAMPAIGN, term)
        elif role == "leader":
            self._step_down = None
            yield ParsedEvent(Kind.WIN, term, votes=self._votes)
        elif self._step_down is not None and self._step_down.term is None:
            self._step_down = replace(self._step_down, term=term)
        self._votes = None
        self._was_told_to_campaign = False

    def _change_leader(self, own_id: str, old: str | None, new: str | None, term: int) -> Iterator[ParsedEvent]:
        if old == own_id:
            yield self._step_down or ParsedEvent(Kind.STEP_DOWN, term)
        elif old and not new:
            yield ParsedEvent(Kind.LEADER_LOST, term, old)
        if new:
            yield ParsedEvent(Kind.FOLLOW, term, new)
        self._step_down = None


def _election_timeout_ms(line: GoLine) -> int | None:
    if line.logger == "embed" and (found := _OLD_TIMEOUT_SETTING.fullmatch(line.message)):
        return int(found[1])
    if not line.logger and (found := _TIMEOUT_SETTING.match(line.message_with_fields)):
        return round(float(found[1]) * (1 if found[2] == "ms" else 1000))
    return None


def _event_of_server(line: GoLine, text: str) -> ParsedEvent | None:
    """Return the event in a line of etcd itself, not of its Raft library, or None. Such a line names the Go package
    that wrote it, so the whole line (``text``) must contain one of `_SERVER_PACKAGES`."""
    if line.logger not in _SERVER_LOGGERS or not any(package in text for package in _SERVER_PACKAGES):
        return None
    if _SNAPSHOT_BEGUN.match(line.message):
        return ParsedEvent(Kind.SNAPSHOT, reason=SNAPSHOT_BEGUN)
    if _SNAPSHOT_SAVED.match(line.message):
        return ParsedEvent(Kind.SNAPSHOT)
    if _SHUTDOWN.match(line.message.removeprefix(_OLD_OSUTIL)):
        return ParsedEvent(Kind.SHUTDOWN)
    if found := _DEFRAGMENTATION.match(line.message):
        return ParsedEvent(Kind.DEFRAGMENTATION, reason=SNAPSHOT_BEGUN if found["begun"] else "")
    if found := _SLOW_FSYNC.match(line.message_with_fields):
        return ParsedEvent(Kind.SLOW_FSYNC, seconds=round(60 * int(found[1] or 0) + float(found[2]), 3))
    return None


def _ballot_events(ballot: re.Match[str]) -> Iterator[ParsedEvent]:
    """Yield the vote or the rejection that a voter has logged. A granted pre-vote is no event.

    The line has the voter's term. That is also the candidate's term only if the voter cast or rejected a real vote. For
    a pre-vote or an ignored request, the event has no term.
    """
    in_pre_vote = ballot["pre"] is not None
    term = None if in_pre_vote or ballot["decision"] == "ignored" else int(ballot["term"])
    if ballot["decision"] != "cast":
        yield ParsedEvent(Kind.REJECTION, term, ballot["peer"], _rejection_reason(ballot), in_pre_vote)
    elif not in_pre_vote:
        yield ParsedEvent(Kind.VOTE, term, ballot["peer"])


def _rejection_reason(ballot: re.Match[str]) -> str:
    """Work out why the voter rejected the request. The library logs no reason, but it logs what it decided by: the last
    entry of both nodes' Raft logs, and whom the voter has voted for (0 for nobody)."""
    if ballot["decision"] == "ignored":
        return RejectionReason.HAS_LEADER
    own_log = (int(ballot["log_term"]), int(ballot["index"]))
    has_older_log = (int(ballot["peer_log_term"]), int(ballot["peer_index"])) < own_log
    if ballot["pre"]:
        return RejectionReason.OLDER_LOG if has_older_log else RejectionReason.OLDER_TERM
    if ballot["vote"] not in ("0", ballot["peer"]):
        return RejectionReason.ALREADY_VOTED
    if has_older_log and ballot["log_term"] != ballot["term"]:
        return RejectionReason.OLDER_LOG
    return ""  # the request came after the term was won, perhaps by this very candidate
