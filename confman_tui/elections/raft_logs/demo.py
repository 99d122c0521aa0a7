"""Parses the lines of the demo cluster's nodes, most of which ``demo/raft/election_log.py`` writes."""

import re
from collections.abc import Iterator

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.elections.events import SNAPSHOT_BEGUN, RaftLibrary
from confman_tui.elections.events import ElectionEventKind as Kind
from confman_tui.elections.raft_logs.parser import NUMBER, LogParser, ParsedEvent

# Matches: 2026-12-31 07:28:12,930 INFO confman_tui.demo.raft.election_log: node-3 timeout: term=1
_LINE = re.compile(r"[\d-]{10} [\d:,]{12} INFO confman_tui\.demo\.[\w.]+: (.*)")
_NAME = r"node-\d+"
# Matches: node-1 vote: term=2 peer=node-3
# Matches: node-2 step_down: term=1 reason=no_quorum
_ELECTION_EVENT = re.compile(
    rf"(?P<own_name>{_NAME}) (?P<kind>timeout|pre_vote|campaign|vote|rejection|win|step_down):"
    rf"(?: term=(?P<term>{NUMBER}))?(?: peer=(?P<peer>{_NAME}))?(?: reason=(?P<reason>[a-z_]{{1,20}}))?"
    rf"(?: votes=(?P<votes>{NUMBER}))?(?P<in_pre_vote> stage=pre_vote)?"
)
_STARTED = re.compile(rf"({_NAME}) serves \S+")
_SNAPSHOT_WRITTEN = re.compile(rf"snapshot written(?:: ({NUMBER}) bytes(?:, ({NUMBER}) entries)?)?")
# Matches: term 2: node-3 is the leader
# Matches: term 1: no leader is known
_LEADER_CHANGED = re.compile(rf"term ({NUMBER}): (?:({_NAME}) is the leader|no leader is known)")


class DemoParser(LogParser):
    library = RaftLibrary.DEMO
    keywords = ("INFO confman_tui.demo.",)

    def __init__(self) -> None:
        super().__init__()
        self._leader = ""

    def assume_leader(self, leader: str, *, is_self: bool) -> None:
        self._leader = leader
        if is_self:
            self.own_names.add(leader)

    def parse(self, line: NodeLogLine) -> Iterator[ParsedEvent]:
        logged = _LINE.match(line.text)
        if logged is None:
            return
        message = logged[1]
        if found := _ELECTION_EVENT.fullmatch(message):
            self.note_own_name(found["own_name"])
            yield ParsedEvent(
                kind=Kind(found["kind"]),
                term=_number(found["term"]),
                peer=found["peer"] or "",
                reason=found["reason"] or "",
                in_pre_vote=found["in_pre_vote"] is not None,
                votes=_number(found["votes"]),
            )
        elif found := _STARTED.fullmatch(message):
            self.note_own_name(found[1])
            yield ParsedEvent(Kind.BACK)
        elif found := _LEADER_CHANGED.fullmatch(message):
            if found[2]:
                yield ParsedEvent(Kind.FOLLOW, int(found[1]), found[2])
            elif self._leader not in self.own_names:  # a leader that gives up has logged a step_down instead
                yield ParsedEvent(Kind.LEADER_LOST, int(found[1]), self._leader)
            self._leader = found[2] or ""
        elif message == "snapshot begun":
            yield ParsedEvent(Kind.SNAPSHOT, reason=SNAPSHOT_BEGUN)
        elif found := _SNAPSHOT_WRITTEN.fullmatch(message):
            yield ParsedEvent(Kind.SNAPSHOT, size_bytes=_number(found[1]), entries=_number(found[2]))


def _number(digits: str | None) -> int | None:
    return None if digits is None else int(digits)
