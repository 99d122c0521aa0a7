"""The low-priority process that draws graphs, since drawing in the TUI's process would delay the load. It reads specs
from stdin, writes rows to stdout, and ends when stdin closes, so it never outlives the program."""

import contextlib
import os

import msgspec

from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import STDIN, end_with_program, reserve_stdout_for_messages
from confman_tui.core.child_process.pipes import receive_all, send
from confman_tui.core.supervision import report_unexpected
from confman_tui.tui.charts.rendering.spec import DrawGraph, GraphDrawn, GraphNotDrawn, GraphSpec

NICE_INCREMENT = 5
"""Lowers the priority, so that on few cores graphs are delayed instead of requests. At 10, they lag by seconds."""


def serve(source: int, sink: int) -> None:
    """Read graph requests from the file descriptor ``source`` until EOF, and write the drawn graphs to ``sink``."""
    from confman_tui.tui.charts.rendering.drawing import draw

    # only now: on a busy machine that import would take half a minute
    with contextlib.suppress(OSError):
        os.nice(NICE_INCREMENT)
    read_graph = msgspec.json.Decoder(GraphSpec).decode
    for request in receive_all(source, DrawGraph):
        response: GraphDrawn | GraphNotDrawn
        try:
            response = GraphDrawn(request.id, draw(read_graph(request.graph)))
        except Exception as error:
            report_unexpected(error)
            response = GraphNotDrawn(request.id, f"{type(error).__name__}: {error}")
        send(sink, response)


def main() -> None:
    end_with_program()
    pass_errors_to_program()
    with contextlib.suppress(BrokenPipeError, KeyboardInterrupt):
        serve(STDIN, reserve_stdout_for_messages())
    # At exit, don't flush into a pipe that nobody reads.
    os._exit(0)


if __name__ == "__main__":
    main()
