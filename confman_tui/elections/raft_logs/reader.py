"""Turns the lines of all nodes' logs into events, whichever Raft library wrote them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence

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


class RaftLogReader:
    """Reads the logs of the nodes with these base URLs, batch after batch."""

    def __init__(self, nodes: Sequence[str]) -> None:
        self._first_parsers = [parser() for parser in PARSERS]
        self._parsers: dict[str, list[LogParser]] = {}
        self._given_names: Mapping[str, Collection[str]] = {}
        for node in nodes:
            self.add_node(node)

    def add_node(self, node: str) -> None:
        if node not in self._parsers:
            self._parsers[node] = [parser.for_another_node() for parser in self._first_parsers]

    def set_names(self, names: Mapping[str, Collection[str]]) -> None:
        """Say by which IDs and addresses the logs may call each node. A log that is read from its middle, or that is
        JSON, may never tell its own node's name."""
        self._given_names = names
        for node in names:
            self.add_node(node)

    def assume_leader(self, node: str, leader: str) -> None:
        """See `LogParser.assume_leader`."""
        for parser in self._parsers[node]:
            parser.assume_leader(leader, is_self=leader == node)

    def read(self, lines: Iterable[NodeLogLine]) -> list[LoggedEvent]:
        """Return the events of the lines, of which each node's must be in the order of its log. An event may be that
        of an earlier batch's line, whose meaning has only now become clear."""
        return [event for _, event in self.read_with_lines(lines)]

    def read_with_lines(self, lines: Iterable[NodeLogLine]) -> list[tuple[NodeLogLine, LoggedEvent]]:
        # All lines are parsed first, because a node may reveal its name after another node has used it.
        found = [
            (parsed.line or line, parser, parsed)
            for line in lines
            for parser in self._parsers.get(line.node, ())
            for parsed in parser.parse(line)
        ]
        parsers = [parser for of_node in self._parsers.values() for parser in of_node]
        for parser in parsers:
            found.extend((parsed.line, parser, parsed) for parsed in parser.end_batch() if parsed.line)
        ambiguous = {parser.library for parser in parsers if parser.has_several_groups}
        return [
            (line, event)
            for line, parser, parsed in found
            if parser.library not in ambiguous and (event := self._resolve(line, parser, parsed))
        ]

    def _resolve(self, line: NodeLogLine, parser: LogParser, parsed: ParsedEvent) -> LoggedEvent | None:
        node = line.node
        if self._node_given(parser.own_name) not in (None, node):
            return None  # this is another node's log, as when a command numbers the nodes in another order
        peer = self._node_named(parsed.peer) or self._node_named(parser.other_name_of(parsed.peer))
        if peer == node:
            if parsed.kind in _NEED_ANOTHER_NODE:
                return None
            peer = None
        if peer is None and parsed.kind is ElectionEventKind.FOLLOW:
            return None  # the name may be the node's own
        if parsed.by_peer:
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
            uncertainty_s=_uncertainty_s(line),
        )

    def _node_given(self, name: str) -> str | None:
        nodes = [node for node, names in self._given_names.items() if name.removesuffix("/") in names]
        return nodes[0] if len(nodes) == 1 else None

    def _node_named(self, name: str) -> str | None:
        """Return None unless exactly one node has the name."""
        if (given := self._node_given(name)) is not None:
            return given
        url = name.removesuffix("/").replace("://localhost:", "://127.0.0.1:")
        nodes = [
            node
            for node, parsers in self._parsers.items()
            if node in (url, name.removesuffix("/")) or any(name in parser.own_names for parser in parsers)
        ]
        return nodes[0] if len(nodes) == 1 else self._node_on_host_of(name)

    def _node_on_host_of(self, address: str) -> str | None:
        """Return the node that a Raft address such as ``10.0.0.2:8201`` means, if each node has a host of its own."""
        by_host = {host_of(node): node for node in self._parsers if "://" in node and not is_loopback(node)}
        if len(by_host) < max(2, len(self._parsers)):
            return None
        return by_host.get(address.rpartition(":")[0].strip("[]"))


def _uncertainty_s(line: NodeLogLine) -> float:
    if line.uncertainty_s or time_of(line.text) is not None:
        return line.uncertainty_s
    return LOG_POLL_INTERVAL_S  # a saved line does not tell how long its poll took
