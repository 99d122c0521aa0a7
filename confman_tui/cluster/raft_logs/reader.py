"""Turns the lines of all nodes' logs into events, whichever Raft library wrote them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from confman_tui.cluster.election_events import ElectionEventKind, LoggedEvent, RaftLibrary
from confman_tui.cluster.node_logs import LOG_POLL_INTERVAL_S, NodeLogLine
from confman_tui.cluster.raft_logs.demo import DemoParser
from confman_tui.cluster.raft_logs.dotnext import DotNextParser
from confman_tui.cluster.raft_logs.etcd_raft import EtcdParser
from confman_tui.cluster.raft_logs.hashicorp_raft import HashiCorpParser
from confman_tui.cluster.raft_logs.parser import LogParser, ParsedEvent
from confman_tui.core.text.log_lines import time_of

PARSERS: tuple[type[LogParser], ...] = (EtcdParser, HashiCorpParser, DotNextParser, DemoParser)
KEYWORDS = tuple(keyword for parser in PARSERS for keyword in parser.keywords)
MAX_EVENT_LINE_CHARS = 300
_NEED_ANOTHER_NODE = (ElectionEventKind.VOTE, ElectionEventKind.REJECTION, ElectionEventKind.FOLLOW)


class RaftLogReader:
    """Reads the logs of the nodes with these base URLs, batch after batch."""

    def __init__(self, nodes: Sequence[str]) -> None:
        by_library = [parser.for_cluster(len(nodes)) for parser in PARSERS]
        self._parsers = {node: [parsers[index] for parsers in by_library] for index, node in enumerate(nodes)}

    def read(self, lines: Iterable[NodeLogLine]) -> list[LoggedEvent]:
        """Return the events of the lines, of which each node's must be in the order of its log. An event may be that
        of an earlier batch's line, whose meaning has only now become clear."""
        return [event for _, event in self.read_with_lines(lines)]

    def read_with_lines(self, lines: Iterable[NodeLogLine]) -> list[tuple[NodeLogLine, LoggedEvent]]:
        # All lines are parsed first, because a node may reveal its name after another node has used it.
        found = [
            (parsed.line or line, parser.library, parsed)
            for line in lines
            for parser in self._parsers.get(line.node, ())
            for parsed in parser.parse(line)
        ]
        parsers = [parser for of_node in self._parsers.values() for parser in of_node]
        for parser in parsers:
            found.extend((parsed.line, parser.library, parsed) for parsed in parser.end_batch() if parsed.line)
        ambiguous = {parser.library for parser in parsers if parser.has_several_groups}
        return [
            (line, event)
            for line, library, parsed in found
            if library not in ambiguous and (event := self._resolve(line, library, parsed))
        ]

    def _resolve(self, line: NodeLogLine, library: RaftLibrary, parsed: ParsedEvent) -> LoggedEvent | None:
        node = line.node
        peer = self._node_named(parsed.peer)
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
            library=library,
            line=line.text[:MAX_EVENT_LINE_CHARS],
            term=parsed.term,
            peer=peer,
            reason=str(parsed.reason),
            in_pre_vote=parsed.in_pre_vote,
            votes=parsed.votes,
            uncertainty_s=_uncertainty_s(line),
        )

    def _node_named(self, name: str) -> str | None:
        """Return None unless exactly one node has the name."""
        url = name.removesuffix("/").replace("://localhost:", "://127.0.0.1:")
        nodes = [
            node
            for node, parsers in self._parsers.items()
            if node in (url, name.removesuffix("/")) or any(name in parser.own_names for parser in parsers)
        ]
        return nodes[0] if len(nodes) == 1 else None


def _uncertainty_s(line: NodeLogLine) -> float:
    if line.uncertainty_s or time_of(line.text) is not None:
        return line.uncertainty_s
    return LOG_POLL_INTERVAL_S  # a saved line does not tell how long its poll took
