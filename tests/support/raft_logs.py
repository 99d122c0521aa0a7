"""Reads log lines into events, and writes each event as a few words that a test can compare."""

import re
from collections.abc import Iterable
from pathlib import Path

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.elections.events import LoggedEvent
from confman_tui.elections.raft_logs.reader import RaftLogReader
from confman_tui.storage.files.node_log_file import read_node_log

EXCERPTS = Path(__file__).parents[1] / "data/raft_logs"
NODES = ("a", "b", "c")


def excerpt(name: str) -> tuple[list[str], list[NodeLogLine]]:
    """Return the nodes of a real run's excerpt, in the order of their first lines, and the lines."""
    path = EXCERPTS / f"{name}.log"
    text = path.read_text()
    addresses = re.findall(r"(?m)^ *[\d.]+ (\S+)", text) + re.findall(r"member http://(\S+)/", text)
    urls = {address: f"http://{address}" for address in addresses}
    return list(urls.values()), read_node_log(path, urls)


def described(events: Iterable[LoggedEvent], nodes: Iterable[str] = NODES) -> list[str]:
    """Return texts such as ``b rejection 3 a already_voted``, in which the nodes are a, b and c."""
    names = dict(zip(nodes, NODES, strict=False))
    texts = []
    for event in events:
        words = [names[event.node], event.kind, event.term, names.get(event.peer or ""), event.reason]
        if event.in_pre_vote:
            words.append("in_pre_vote")
        if event.votes:
            words.append(f"votes={event.votes}")
        texts.append(" ".join(str(word) for word in words if word))
    return texts


def events_of(prefix: str, *messages: str) -> list[str]:
    """Read messages of node a, or of node b if they begin with ``b> ``, each logged after ``prefix``."""
    lines = []
    for message in messages:
        node = "b" if message.startswith("b> ") else "a"
        lines.append(NodeLogLine(1.0, node, LogLevel.INFO, prefix + message.removeprefix("b> ")))
    return described(RaftLogReader(NODES).read(lines))
