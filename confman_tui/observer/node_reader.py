"""The process that reads the nodes' memory, disk space, logs and builds. In the load's interpreter, a chatty log or a
folder with many files would hold up requests."""

import os
import select
import time
from contextlib import suppress
from math import inf
from pathlib import Path

from confman_tui.cluster.node_logs import LOG_POLL_INTERVAL_S, LogSource
from confman_tui.core.child_process.error_pipe import pass_errors_to_program
from confman_tui.core.child_process.inside import STDIN, end_with_program, reserve_stdout_for_messages
from confman_tui.core.child_process.pipes import receive, send
from confman_tui.core.node_log import LOG_FILE
from confman_tui.core.secret import remember
from confman_tui.observer.builds.hasher import BuildHasher
from confman_tui.observer.logs.cluster_logs import ClusterLogs
from confman_tui.observer.logs.own_logs import OwnLogs
from confman_tui.observer.node_meter import NodeMeter
from confman_tui.observer.reader_messages import EventsRead, NodeReading, ReaderCommand, ReaderOptions, SourcesRead

PERIOD_S = 1.0
MAX_LOG_CHARS_PER_READING = 256 * 1024


class _Reader:
    def __init__(self, options: ReaderOptions, sink: int) -> None:
        self._options = options
        self._sink = sink
        folders = {node: Path(os.fsdecode(folder)) for node, folder in options.folders.items()}
        self._meters = {node: NodeMeter(node, folder) for node, folder in folders.items()}
        paths = {node: folder / LOG_FILE for node, folder in folders.items()}
        self._logs = ClusterLogs(paths, options.marks, MAX_LOG_CHARS_PER_READING, self._clock)
        if options.is_restart:
            self._logs.poll()
            self._logs.take_lines()
        self._own_logs = OwnLogs(self._logs, options.marks, self._clock)
        self._builds = BuildHasher(self._clock)
        self._known = ReaderCommand({})
        self._sources: tuple[LogSource, ...] = ()
        self._due_at = inf

    def _clock(self) -> float:
        return time.monotonic() + self._options.clock_offset_s

    def read_until_input_ends(self) -> None:
        try:
            while True:
                self._take_step()
        finally:
            self._own_logs.end_commands()

    def _take_step(self) -> None:
        """Wait for a command from the program, at most until the logs are to be polled again, and do what is due.

        Election events are sent in the step that finds them. A reading (memory, disk space and the log lines) costs
        more. It is sent when the program requests one, and from then on every `PERIOD_S`. The nodes' log files and
        names are looked up again with each reading, and after each command (``has_news``), which may bring new process
        IDs or names.
        """
        request = 0
        wait_s = max(0.0, min(LOG_POLL_INTERVAL_S, self._due_at - self._clock()))
        has_news = bool(select.select([STDIN], [], [], wait_s)[0])
        if has_news:
            self._known = receive(STDIN, ReaderCommand)
            request = self._known.request
        at = self._clock()
        is_due = bool(request) or at >= self._due_at
        known = self._known
        self._builds.follow(known.pids, known.responding)
        if self._options.follows_output and (is_due or has_news):
            self._own_logs.follow_files(known.pids)
        self._own_logs.follow_commands(known.log_commands, known.responding, known.leader)
        self._logs.set_leader(known.leader.node)
        read = EventsRead(self._logs.poll(), self._logs.new_messages.take())
        if read.events or read.messages:
            send(self._sink, read)
        self._report_sources()
        if is_due:
            self._due_at = at + PERIOD_S
            self._send_reading(at, request)
        if is_due or has_news:
            self._update_names()

    def _report_sources(self) -> None:
        sources = self._own_logs.sources
        troubles = self._own_logs.take_troubles()
        if troubles or sources != self._sources:
            self._sources = sources
            send(self._sink, SourcesRead(sources, troubles))

    def _send_reading(self, at: float, request: int) -> None:
        pids = self._known.pids
        for node in pids:
            if node not in self._meters:
                self._meters[node] = NodeMeter(node, None)
        usage = tuple(meter.read(pids.get(node), exactly=bool(request)) for node, meter in self._meters.items())
        lines, left_out = self._logs.take_lines()
        errors = self._logs.errors.take()
        snapshots = self._logs.snapshots.take()
        send(self._sink, NodeReading(at, usage, lines, left_out, request, errors, snapshots, self._builds.take()))

    def _update_names(self) -> None:
        names = {node: set(given) for node, given in self._known.names.items()}
        for node, meter in self._meters.items():
            names.setdefault(node, set()).update(meter.addresses)
        self._logs.set_names(names)


def main() -> None:
    end_with_program()
    pass_errors_to_program()
    with suppress(EOFError, BrokenPipeError):
        options = receive(STDIN, ReaderOptions)
        remember(options.secrets)
        _Reader(options, reserve_stdout_for_messages()).read_until_input_ends()


if __name__ == "__main__":
    main()
