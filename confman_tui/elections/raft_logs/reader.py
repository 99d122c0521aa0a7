"""Turns the lines of all nodes' logs into events, whichever Raft library wrote them.

Each node has one parser for each library, and every line goes to all of them. A parser yields `ParsedEvent`s, in
which nodes have the library's names, such as member IDs or Raft addresses. The reader then "resolves" those names to
the base URLs by which the rest of the program knows the nodes, and drops the events that can't be attributed.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from confman_tui.clients.addresses import host_of, is_loopback
from confman_tui.cluster.node_logs import LOG_POLL_INTERVAL_S, NodeLogLine
from confman_tui.core.text.log_lines import time_of
from confman_tui.elections.events import ElectionEventKind, LoggedEvent
from confman_tui.elections.raft_logs.demo import DemoParser
from confman_tui.elections.raft_logs.disk_errors import DiskErrorParser
from confman_tui.elections.raft_logs.dotnext import DotNextParser
from confman_tui.elections.raft_logs.etcd_raft import EtcdParser
from confman_tui.elections.raft_logs.hashicorp_raft import HashiCorpParser
from confman_tui.elections.raft_logs.parser import LogParser, ParsedEvent

PARSERS: tuple[type[LogParser], ...] = (EtcdParser, HashiCorpParser, DotNextParser, DemoParser, DiskErrorParser)
KEYWORDS = tuple(keyword for parser in PARSERS for keyword in parser.keywords)
MAX_EVENT_LINE_CHARS = 300
_NEED_ANOTHER_NODE = (ElectionEventKind.VOTE, ElectionEventKind.REJECTION, ElectionEventKind.FOLLOW)
"""Events of these kinds are dropped if their peer is the node itself, as in a candidate's vote for itself."""


class _UnresolvedEvent(NamedTuple):
    line: NodeLogLine
    parser: LogParser
    parsed: ParsedEvent


class RaftLogReader:
    """Reads the logs of the nodes with these base URLs, batch after batch."""

    def __init__(self, nodes: Sequence[str]) -> None:
        self._prototypes = [parser() for parser in PARSERS]
        """Each node's parsers are made from these, so that a library's parsers can share what they learn."""
        self._parsers: dict[str, list[LogParser]] = {}
        self._given_names: Mapping[str, Collection[str]] = {}
        for node in nodes:
            self.add_node(node)

    def add_node(self, node: str) -> None:
        if node not in self._parsers:
            self._parsers[node] = [parser.for_another_node() for parser in self._prototypes]

    def set_names(self, names: Mapping[str, Collection[str]]) -> None:
        """Say by which IDs and addresses the logs may call each node. A log that is read from its middle, or that is
        JSON, may never tell its own node's name."""
        self._given_names = names
        for node in names:
            self.add_node(node)

    def assume_leader(self, node: str, leader: str) -> None:
        """Tell the node's parsers who its leader is, since a log that is read from its middle may not say so."""
        for parser in self._parsers[node]:
            parser.assume_leader(leader, is_self=leader == node)

    def read(self, lines: Iterable[NodeLogLine]) -> list[LoggedEvent]:
        """Return the events in the lines. Each node's lines must be in the order of its log. An event may belong to a
        line of an earlier batch, whose meaning has only now become clear."""
        return [event for _, event in self.read_with_lines(lines)]

    def read_with_lines(self, lines: Iterable[NodeLogLine]) -> list[tuple[NodeLogLine, LoggedEvent]]:
        """Do as `read`, and return each event with its line."""
        # All lines are parsed first, because a node may reveal its name after another node has used it.
        unresolved = self._parse(lines)
        libraries_with_several_groups = {parser.library for parser in self._all_parsers() if parser.has_several_groups}
        events = []
        for line, parser, parsed in unresolved:
            if parser.library in libraries_with_several_groups:
                continue  # it is unknown which of the lines are about the polled Raft group
            event = self._resolve(line, parser, parsed)
            if event is not None:
                events.append((line, event))
        return events

    def _parse(self, lines: Iterable[NodeLogLine]) -> list[_UnresolvedEvent]:
        events = []
        for line in lines:
            for parser in self._parsers.get(line.node, ()):
                for parsed in parser.parse(line):
                    events.append(_UnresolvedEvent(parsed.line or line, parser, parsed))
        for parser in self._all_parsers():
            for parsed in parser.end_batch():
                if parsed.line:
                    events.append(_UnresolvedEvent(parsed.line, parser, parsed))
        return events

    def _all_parsers(self) -> Iterator[LogParser]:
        for parsers_of_node in self._parsers.values():
            yield from parsers_of_node

    def _resolve(self, line: NodeLogLine, parser: LogParser, parsed: ParsedEvent) -> LoggedEvent | None:
        """Return the event with base URLs for its nodes; None if it is unclear which nodes it is about."""
        node = line.node
        if self._node_by_given_name(parser.own_name) not in (None, node):
            return None  # this is another node's log, as when a command numbers the nodes in another order
        peer = self._node_named(parsed.peer) or self._node_named(parser.other_name_of(parsed.peer))
        if peer == node:
            if parsed.kind in _NEED_ANOTHER_NODE:
                return None
            peer = None
        if peer is None and parsed.kind is ElectionEventKind.FOLLOW:
            return None  # the name may be the node's own
        if parsed.by_peer:  # such as a vote that the candidate logs: the event is the voter's
            if peer is None:
                return None
            node = peer
            peer = line.node
        return LoggedEvent(
            at=line.at,
            node=node,
            kind=parsed.kind,
            library=parser.library,
            line=line.text[:MAX_EVENT_LINE_CHARS],
            term=parsed.term,
            peer=peer,
            reason=str(parsed.reason),
            in_pre_vote=parsed.in_pre_vote,
            votes=parsed.votes,
            seconds=parsed.seconds,
            election_timeout_ms=parsed.election_timeout_ms,
            size_bytes=parsed.size_bytes,
            entries=parsed.entries,
            audit_events=parsed.audit_events,
            uncertainty_s=_uncertainty_s(line),
        )

    def _node_by_given_name(self, name: str) -> str | None:
        """Return the only node that has this name by `set_names`, or None."""
        nodes = [node for node, names in self._given_names.items() if name.removesuffix("/") in names]
        return nodes[0] if len(nodes) == 1 else None

    def _node_named(self, name: str) -> str | None:
        """Return the node that a log means by this name; None unless exactly one node fits."""
        given = self._node_by_given_name(name)
        if given is not None:
            return given

        url = name.removesuffix("/")
        numeric_url = url.replace("://localhost:", "://127.0.0.1:")
        nodes = []
        for node, parsers in self._parsers.items():
            if node in (url, numeric_url) or any(name in parser.own_names for parser in parsers):
                nodes.append(node)
        if len(nodes) == 1:
            return nodes[0]
        return self._node_on_host_of(name)

    def _node_on_host_of(self, address: str) -> str | None:
        """Return the node that a Raft address such as ``10.0.0.2:8201`` means, if each node has a host of its own."""
        by_host = {host_of(node): node for node in self._parsers if "://" in node and not is_loopback(node)}
        if len(by_host) < max(2, len(self._parsers)):
            return None
        return by_host.get(address.rpartition(":")[0].strip("[]"))


def _uncertainty_s(line: NodeLogLine) -> float:
    """Return how much earlier than ``line.at`` the line may have been logged. A line without a timestamp of its own
    is dated by the poll of the log that found it."""
    if line.uncertainty_s or time_of(line.text) is not None:
        return line.uncertainty_s
    return LOG_POLL_INTERVAL_S  # a saved line does not tell how long its poll took
