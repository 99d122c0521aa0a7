"""An ordinary headless run or drill, in a session with a new cluster: an experiment's sample, or a hunt's trial."""

import contextlib
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path

from confman_tui.clients.leader_requests import StoppedError
from confman_tui.cluster.node_logs import BoundedLog
from confman_tui.core.errors import Bottleneck, ConfmanTuiError
from confman_tui.core.event_loop import supervising, threadsafe
from confman_tui.core.machine.cpu_use import CpuUse, MeanCpuUse
from confman_tui.faults.control import CrashPhase, EndedNode, FullDisk, LocalClusterControl
from confman_tui.measurement.saturation import MIN_DURATION_S
from confman_tui.session.cluster_access.local_start import MakeLocalCluster, chosen_node_names
from confman_tui.session.events import CpuUseSampled, Event, NodesSampled, Sink
from confman_tui.session.opening import open_cluster
from confman_tui.session.running.series import measure_for_command
from confman_tui.session.session import Session
from confman_tui.settings import Settings

_MAX_LOG_CHARS = 1_000_000
MakeSession = Callable[[Settings, Sink, MakeLocalCluster], Session]


class StoppableRunner[Result](ABC):
    """Runs one `FreshRun` after another on an event loop. `stop` and `abandon` may be called from any thread."""

    result: Result
    """Of the runs so far."""

    def __init__(self) -> None:
        self.event_sink: Sink = lambda event: None
        """Gets the events of each run's session."""
        self._is_over = False
        """Whether no further run may begin: after `stop`, or because the subclass gives up."""
        self._was_stopped = False
        self._was_interrupted = False
        self._session: Session | None = None
        self._stop_on_loop: Callable[[], None] = lambda: None

    async def run(self) -> Result:
        """Run to the end. Raises UsageError or ClusterError if the first run's cluster can't be used."""
        self._stop_on_loop = threadsafe(self._interrupt_session)
        return await self._run_all()

    @abstractmethod
    async def _run_all(self) -> Result: ...

    def stop(self, *, interrupted: bool = False) -> None:
        """End the present run, and keep the results so far; ``interrupted`` says that a signal did so."""
        self._is_over = True
        self._was_stopped = True
        self._was_interrupted = self._was_interrupted or interrupted
        self._stop_on_loop()

    def abandon(self) -> None:
        """End the present run's cluster at once."""
        if (session := self._session) is not None:
            session.abandon()

    def _interrupt_session(self) -> None:
        if self._session is not None:
            self._session.interrupt()


class FreshRun:
    """Runs the scenarios in turn, or one drill round. What was measured stays after an error."""

    def __init__(
        self,
        settings: Settings,
        emit: Sink,
        make_local_cluster: MakeLocalCluster,
        folder: Path,
        make_session: MakeSession = Session,
    ) -> None:
        """The nodes' logs go below ``folder`` if one of them crashes. Those that a start error names go to the
        output folder, since ``folder`` is removed if the first cluster never starts."""
        self.session = make_session(settings, self._on_event, self._make_and_keep_cluster)
        self.session.is_sample = True
        self.finished = False
        """Whether it ran to its end, or to a crash."""
        self.error: ConfmanTuiError | None = None
        """What ended it, unless that was a stop or a crash."""
        self.start_error: ConfmanTuiError | None = None
        """Why the cluster never became ready, even if that was a crash."""
        self.crashes: tuple[EndedNode, ...] = ()
        """A crash in a shutdown is among them only in a trial; any other run warns of it."""
        self.node_log = BoundedLog(_MAX_LOG_CHARS)
        """Only errors and marked lines."""
        self._machine = MeanCpuUse()
        self._emit = emit
        self._make_local_cluster = make_local_cluster
        self._folder = folder
        self._nodes: LocalClusterControl | None = None

    @property
    def machine(self) -> CpuUse | None:
        """Who has used this machine's CPU since the cluster started; None in the first seconds."""
        return self._machine.mean if self._machine.seconds >= MIN_DURATION_S else None

    @property
    def is_on_busy_machine(self) -> bool:
        is_limited = any(
            run.generator_bound and run.generator_bound.bottleneck is Bottleneck.OTHER_PROGRAMS
            for run in self.session.result.runs
        )
        return is_limited or (self.machine is not None and self.machine.filled_by is Bottleneck.OTHER_PROGRAMS)

    @property
    def full_disk(self) -> FullDisk | None:
        return None if self._nodes is None else self._nodes.full_disk

    @property
    def node_names(self) -> dict[str, str]:
        """The names that this program gave the nodes, even if they never started."""
        return chosen_node_names(self.session.settings, self._nodes)

    async def take(self) -> None:
        """Start the cluster, measure, and stop it. Raises an internal error only then, to end the whole command."""
        with supervising(self.session.fail):
            await self._measure_and_close()
        if self.session.unexpected_error is not None:
            raise self.session.unexpected_error

    async def _measure_and_close(self) -> None:
        session = self.session
        try:
            with contextlib.suppress(StoppedError), session.naming_nodes_in_errors():
                await open_cluster(session)
                await self._measure()
                await session.check_late_writes()
                self.finished = not session.stopping()
        except ConfmanTuiError as error:
            self.error = error
            self.start_error = error if session.connection is None else None
        finally:
            await session.close()
        self.finished = self.finished or bool(self.crashes)
        if self.crashes or session.stops.user_quit.is_set():
            self.error = None

    async def _measure(self) -> None:
        session = self.session
        if not session.stopping():
            await measure_for_command(session)

    def _make_and_keep_cluster(self, settings: Settings) -> LocalClusterControl:
        nodes = self._nodes = self._make_local_cluster(settings)
        nodes.before_stop = lambda: self._inspect(nodes)
        return nodes

    def _on_event(self, event: Event) -> None:
        if isinstance(event, NodesSampled):
            self.node_log.extend(line for line in event.lines if line.is_error_or_marked)
        elif isinstance(event, CpuUseSampled):
            self._machine.add(event.sample.usable_cpu, event.sample.seconds)
        if self._nodes is not None:  # no event comes while they start
            self._nodes.results_folder = self._folder
        self._note_crashes()
        if self.crashes and self.session.run is None and not self.session.stopping():
            self.session.stop()  # seeding would wait for the node
        self._emit(event)

    def _note_crashes(self) -> None:
        # the signal that ends this program may reach its nodes too
        if self._nodes is not None and not self.session.stops.user_quit.is_set():
            as_trial = self.session.settings.as_trial
            self.crashes = tuple(
                crash for crash in self._nodes.crashes if as_trial or crash.phase is not CrashPhase.SHUTDOWN
            )

    def _inspect(self, nodes: LocalClusterControl) -> None:
        """Look at the nodes for the last time, on the thread that is about to stop them and remove their folders."""
        nodes.results_folder = self._folder
        nodes.take_ended()
        self._note_crashes()
