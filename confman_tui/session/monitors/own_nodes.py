"""Has the logs and the memory of the user's own nodes read, and tells where each log comes from."""

from collections import Counter
from collections.abc import Callable, Mapping

from confman_tui.clients.addresses import host_of, port_of
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.node_logs import LogSource, LogState
from confman_tui.cluster.states import ClusterView
from confman_tui.core.child_process.start import StartChild
from confman_tui.core.clock import Clock
from confman_tui.core.secret import Secret
from confman_tui.core.text.command_lines import shown_command
from confman_tui.elections.text.of_logs import unread_logs_text
from confman_tui.observer.logs.log_command import MAX_PARSED_LINES_PER_S, MAX_QUICK_FAILURES, CommandTrouble
from confman_tui.observer.reader_messages import SourcesRead
from confman_tui.session.events import Level, LogSourcesChanged, NoticeGiven, Sink
from confman_tui.session.monitors.reader_client import ReaderClient
from confman_tui.settings import Settings
from confman_tui.settings.faults.injection import CommandTarget, node_command_line
from confman_tui.systems.launch import DEFAULT_MARKS


class OwnNodeMonitor:
    """Starts the reader only once there is something to read. Used on the session's loop."""

    def __init__(
        self,
        settings: Settings,
        system: str,
        own_name_of: Callable[[str], str],
        emit: Sink,
        clock: Clock,
        start_child: StartChild,
        node_names: Callable[[], NodeNames] = lambda: NO_NAMES,
    ) -> None:
        """``own_name_of`` returns what a node calls itself."""
        self.reader = ReaderClient(emit, clock, start_child, saves_lines=settings.logs == "save")
        self.reader.on_sources = self._on_sources
        self.reader.on_failure = self._on_reader_failure
        self._is_off = settings.logs == "off"
        self._saves_lines = settings.logs == "save"
        self._command = None if self._is_off else settings.log_cmd
        self._marks = DEFAULT_MARKS.get(system, ())
        self._own_name_of = own_name_of
        self._node_names = node_names
        self._emit = emit
        self._clock = clock
        self._is_running = False
        self._has_reader_failed = False
        self._given_nodes: tuple[str, ...] = ()
        self._targets: dict[str, CommandTarget] = {}
        """The endpoints that are nodes, with the values of their placeholders."""
        self._command_lines: dict[str, tuple[str, ...]] = {}
        self._refused: dict[str, LogState] = {}
        """Why the log command is not run for a node."""
        self._read: dict[str, LogSource] = {}
        self._sources: tuple[LogSource, ...] = ()
        self._warned_of: set[str] = set()

    def start(self, view: ClusterView, given_nodes: tuple[str, ...]) -> None:
        """Call it once the nodes were polled, so that their names are known."""
        self._is_running = True
        self._given_nodes = given_nodes
        self.record_view(view)

    async def stop(self) -> None:
        self._is_running = False
        await self.reader.stop()

    def record_view(self, view: ClusterView) -> None:
        if not self._is_running:
            return
        targets = {node: self._target(node, view) for node in view.membership.endpoints_without_proxies}
        if targets != self._targets:
            self._targets = targets
            self._update_commands(view)
            self._emit_sources()

    def record_pids(self, pids: Mapping[str, int]) -> None:
        """Note the processes that are known to be nodes."""
        pids = {node: pid for node, pid in pids.items() if node in self._targets}
        self.reader.update(pids=pids)
        if pids:
            self._start_reader()

    def _start_reader(self) -> None:
        if self._is_running and not self.reader.was_started:
            self.reader.start({}, self._marks, follows_output=not self._is_off and self._command is None)
            self.reader.request_reading()

    # -- the log command

    def _target(self, node: str, view: ClusterView) -> CommandTarget:
        number = self._given_nodes.index(node) + 1 if node in self._given_nodes else 0
        earlier = self._targets.get(node)
        member = view.membership.name_of_member(node) or (earlier.member if earlier else "")
        return CommandTarget(host_of(node), port_of(node), number, self._own_name_of(node), member)

    def _update_commands(self, view: ClusterView) -> None:
        if self._command is None:
            return
        lines = {}
        self._refused = {}
        for node, target in self._targets.items():
            try:
                lines[node] = node_command_line(self._command, target)
            except ValueError:
                self._refused[node] = LogState.NO_PLACEHOLDER_VALUE
        counts = Counter(lines.values())
        self._refused |= {node: LogState.SAME_COMMAND for node, line in lines.items() if counts[line] > 1}
        self._command_lines = {node: line for node, line in lines.items() if node not in self._refused}
        self.reader.update(log_commands={node: tuple(map(Secret, line)) for node, line in self._command_lines.items()})
        if self._command_lines:
            self._start_reader()
        # A node that is down has not told its names yet.
        refused = [LogSource(node, state) for node, state in self._refused.items() if node in view.responding]
        if refused:
            self._warn_once("refused", unread_logs_text(refused, self._node_names()))

    def _on_sources(self, read: SourcesRead) -> None:
        self._has_reader_failed = False
        self._read = {source.node: source for source in read.sources}
        for trouble in read.troubles:
            command = shown_command(self._command_lines.get(trouble.node, ()))
            self._warn_once(
                "flood" if trouble.floods else "failure", _trouble_text(trouble, command, self._node_names())
            )
        self._emit_sources()

    def _warn_once(self, topic: str, text: str) -> None:
        if topic not in self._warned_of:
            self._warned_of.add(topic)
            self._emit(NoticeGiven(Level.WARNING, text, self._clock()))

    # -- sources

    def _on_reader_failure(self) -> None:
        self._has_reader_failed = True
        self._emit_sources()

    def _source_of(self, node: str) -> LogSource:
        if self._is_off:
            return LogSource(node, LogState.OFF)
        if self._has_reader_failed:
            return LogSource(node, LogState.NO_READER)
        if node in self._read:
            return self._read[node]
        if self._command is None:
            return LogSource(node, LogState.NO_PROCESS)
        return LogSource(node, self._refused.get(node, LogState.COMMAND))

    def _emit_sources(self) -> None:
        sources = tuple(map(self._source_of, self._targets))
        if sources != self._sources:
            self._sources = sources
            self._emit(LogSourcesChanged(sources, self._clock(), self._saves_lines))


def _trouble_text(trouble: CommandTrouble, command: str, name_of: NodeNames) -> str:
    """Leave out what the command printed, which may be a part of the log."""
    start = f"the log command for {name_of(trouble.node)}"
    if trouble.floods:
        return (
            f"{start} prints over {MAX_PARSED_LINES_PER_S:,} lines a second, so some are left out; "
            "have it print only new lines, or the node log less"
        )
    if trouble.start_error:
        what = f"can't be run ({trouble.start_error})"
    elif (code := trouble.exit_code or 0) < 0:
        what = f"was ended by signal {-code}"
    else:
        what = f"ended with code {code}"
    return f"{start} {what}, and is given up after {MAX_QUICK_FAILURES} quick failures; try it by hand: {command}"
