"""Writes and reads ``nodes.log``: the merged logs of a run's nodes, as plain text."""

import re
from collections.abc import Mapping, Sequence
from datetime import datetime
from pathlib import Path

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.errors import ResultsError
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text.log_lines import level_of, printable
from confman_tui.results.formatting import iso
from confman_tui.storage.files.output_folder import os_error_text, replacing

NODE_LOG_NAME = "nodes.log"
MAX_NODE_LOG_CHARS = 4 * 1024 * 1024
_MAX_READ_CHARS = 4 * MAX_NODE_LOG_CHARS
_HEADER = re.compile(r"# seconds since ([^\s,]+),")
"""Matches the start of ``# seconds since 2026-12-31T07:28:10.761+00:00, node, * for a marked line, text``."""
_REPEATS = re.compile(r" \[repeats left out: [0-9,]+\]$")
_LINE = re.compile(r" *(-?[0-9]{1,9}\.[0-9]{3}) (.{1,80}?) ([* ]) (.+)")
"""Matches ``    2.115 127.0.0.1:2379 * became leader at term 2``. An unmarked line has a space for the star."""


def save_node_log(
    folder: Path, lines: Sequence[NodeLogLine], origin: float, left_out: int, names: NodeNames = NO_NAMES
) -> None:
    """Write the lines with their seconds since ``origin``, the start of the load. Raises ResultsError."""
    with replacing(folder / NODE_LOG_NAME) as file:
        file.write(f"# seconds since {iso(origin)}, node, * for a marked line, text\n")
        if left_out:
            file.write(f"# lines left out, the least important first: {left_out:,}\n")
        for line in lines:
            mark = "*" if line.marked else " "
            file.write(f"{line.at - origin:9.3f} {names(line.node)} {mark} {line.text_with_repeats}\n")


def read_node_log(path: Path, node_by_name: Mapping[str, str]) -> list[NodeLogLine]:
    """Return the lines of a saved log, without those that are damaged or of an unknown node. ``node_by_name`` gives
    the base URLs, whose addresses and ports count as names too. Raises ResultsError if the file can't be read."""
    try:
        if not path.is_file():
            raise ResultsError(f"cannot read {path}: it is not a file")
        with path.open(encoding="utf-8", errors="replace") as file:
            header, _, body = file.read(_MAX_READ_CHARS).partition("\n")
    except OSError as error:
        raise ResultsError(f"cannot read {path}: {os_error_text(error)}") from error
    origin = _origin_of(header)
    if origin is None:
        return []
    nodes = _with_addresses(node_by_name)
    lines = []
    for row in body.split("\n")[:-1]:  # a line without its end may have lost the last digit of a term
        found = _LINE.match(row)
        if found is None or found[2] not in nodes:
            continue
        text = printable(_REPEATS.sub("", found[4]))
        level = level_of(text)
        if level is None:
            level = LogLevel.INFO
        lines.append(NodeLogLine(origin + float(found[1]), nodes[found[2]], level, text, found[3] == "*"))
    return lines


def _origin_of(header: str) -> float | None:
    found = _HEADER.match(header)
    if found is None:
        return None
    try:
        return datetime.fromisoformat(found[1]).timestamp()
    except ValueError, OverflowError, OSError:
        return None


def _with_addresses(node_by_name: Mapping[str, str]) -> dict[str, str]:
    urls = set(node_by_name.values())
    nodes = {url.partition("://")[2]: url for url in urls}
    by_port = {":" + url.rpartition(":")[2]: url for url in urls}
    if len(by_port) == len(urls):
        nodes.update(by_port)
    return {**nodes, **node_by_name}
