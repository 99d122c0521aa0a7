"""Writes ``nodes.log``: the merged logs of a run's nodes, as plain text."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.results.formatting import iso
from confman_tui.results.shown_names import NO_NAMES, NodeNames
from confman_tui.storage.files.output_folder import replacing

NODE_LOG_NAME = "nodes.log"
MAX_NODE_LOG_CHARS = 4 * 1024 * 1024


def save_node_log(
    folder: Path, lines: Sequence[NodeLogLine], origin: float, left_out: int, names: NodeNames = NO_NAMES
) -> None:
    """Write the lines with their seconds since ``origin``, the start of the load. Raises ResultsError."""
    with replacing(folder / NODE_LOG_NAME) as file:
        file.write(f"# seconds since {iso(origin)}, node, * for a marked line, text\n")
        if left_out:
            file.write(f"# lines left out, the least important first: {left_out:,}\n")
        for line in lines:
            file.write(f"{line.at - origin:9.3f} {names(line.node)} {'*' if line.marked else ' '} {line.text}\n")
