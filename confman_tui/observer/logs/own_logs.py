"""Chooses for each node of the user's own cluster between its files and the log command, and keeps that up to date."""

from collections.abc import Mapping, Sequence
from functools import partial

from confman_tui.cluster.node_logs import LogSource, PolledLeader
from confman_tui.core.clock import Clock
from confman_tui.elections.raft_logs.reader import KEYWORDS
from confman_tui.observer.logs.cluster_logs import ClusterLogs
from confman_tui.observer.logs.growing_file import FileIdentity
from confman_tui.observer.logs.log_command import CommandTrouble, LogCommand
from confman_tui.observer.logs.log_tail import LogTail
from confman_tui.observer.logs.output_files import OutputFiles
from confman_tui.observer.logs.remote_clock import RemoteClock

_END_TIMEOUT_S = 1.0


class OwnLogs:
    def __init__(self, logs: ClusterLogs, marks: Sequence[str], clock: Clock) -> None:
        self._logs = logs
        self._marks = marks
        self._clock = clock
        self._files: dict[str, OutputFiles] = {}
        self._commands: dict[str, LogCommand] = {}
        self._shared_files: set[FileIdentity] = set()
        self._clock_leads: dict[str, float] = {}
        self._starts: dict[str, int] = {}
        """How often each node's command had been started when lines were last missed."""

    @property
    def sources(self) -> tuple[LogSource, ...]:
        return tuple(log.source for logs in (self._files, self._commands) for log in logs.values())

    def follow_files(self, pids: Mapping[str, int]) -> None:
        """Look at what these processes write now. Any other node whose files are followed is down."""
        for node in pids.keys() - self._files.keys():
            new_tail = partial(LogTail, node, None, self._marks, KEYWORDS)
            self._files[node] = OutputFiles(node, new_tail, self._shared_files)
            self._logs.add(node, self._files[node])
        for node, files in self._files.items():
            files.follow(pids.get(node), self._clock())

    def follow_commands(
        self, command_lines: Mapping[str, Sequence[str]], responding: Sequence[str], leader: PolledLeader
    ) -> None:
        for node, argv in command_lines.items():
            if node not in self._commands:
                remote_clock = RemoteClock(self._clock_leads, node)
                self._commands[node] = LogCommand(node, argv, self._marks, remote_clock, self._clock)
                self._logs.add(node, self._commands[node])
            self._commands[node].argv = argv
        for node, command in self._commands.items():
            command.leader = leader
            command.node_responds = node in responding
            if command.starts > self._starts.get(node, 1):
                self._starts[node] = command.starts
                self._logs.note_missed_lines(node)

    def take_troubles(self) -> tuple[CommandTrouble, ...]:
        troubles = tuple(trouble for command in self._commands.values() for trouble in command.troubles)
        for command in self._commands.values():
            command.troubles.clear()
        return troubles

    def end_commands(self) -> None:
        for command in self._commands.values():
            command.begin_ending()
        for command in self._commands.values():
            command.wait_until_ended(_END_TIMEOUT_S)
