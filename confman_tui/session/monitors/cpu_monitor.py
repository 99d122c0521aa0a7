"""Measures once a second the CPU used by this program, its machine and the local nodes. To avoid slowing the load, a
helper thread reads only a few files in ``/proc``; the slow process search runs rarely, or after a process exits."""

import asyncio
import math
import os
import time
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field

import psutil

from confman_tui.core.clock import Clock, now
from confman_tui.core.event_loop import cancel_and_wait, sleep_or_until_set, start_task
from confman_tui.core.machine.core_load import CoreLoad, CoreMeter
from confman_tui.core.machine.cores import affinity
from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.core.machine.processes import PROCESS_ERRORS
from confman_tui.faults.local_nodes import NodeIdentifier, bridged_nodes, local_nodes, processes_of
from confman_tui.measurement.saturation import GeneratorSample
from confman_tui.session.events import CpuUseSampled, Sink

PERIOD_S = 1.0
"""Seconds between CPU readings."""
READ_AHEAD_S = 0.03
"""CPU use is read this long before each one-second load sample ends, so that the reading is ready for the sample."""
MIN_READING_INTERVAL_S = 0.25
CHILD_SEARCH_INTERVAL_S = 5.0
MIN_NODE_SEARCH_INTERVAL_S, MAX_NODE_SEARCH_INTERVAL_S = 3.0, 60.0
"""The interval doubles after each failed search for a node's process."""
SEARCH_TIMEOUT_S = 0.5
"""How long a run waits for a process search, which may hang on DNS."""
MAX_TUI_SILENCE_S = 1.5
"""The TUI reports its lag about once a second; a longer silence than this also counts as lag."""


@dataclass(frozen=True, slots=True)
class CpuReading:
    """The CPU use during the ``seconds`` since the previous reading."""

    seconds: float
    machine: float | None
    """CPU use of the whole machine, as a share of all cores."""
    program: float | None
    """CPU use of this program's processes without the nodes, in cores."""
    nodes: Mapping[str, float]
    """CPU use of each node on this machine, in cores."""
    node_starts: Mapping[str, float] = field(default_factory=dict)
    """When each running process started that is known to be a node itself, in epoch seconds."""
    node_pids: Mapping[str, int] = field(default_factory=dict)
    """The IDs of those processes."""
    usable: CpuUse | None = None

    @property
    def other_programs(self) -> float | None:
        """CPU use of all other programs on this machine, in cores."""
        if self.machine is None or self.program is None:
            return None
        return max(0.0, self.machine * (os.cpu_count() or 1) - self.program - sum(self.nodes.values()))


class CpuMeter:
    """Reads CPU times. Not thread-safe; `read` blocks for about a millisecond, or longer if it searches processes."""

    def __init__(
        self,
        nodes: Collection[str],
        *,
        local_cluster_pids: Callable[[], Mapping[str, int]] | None,
        responding: Callable[[], Collection[str]],
        monotonic: Callable[[], float] = time.monotonic,
    ) -> None:
        """``local_cluster_pids`` returns the pids of a local cluster's nodes; if it is None, the processes behind
        the ports of the responding nodes are looked up."""
        self._nodes = tuple(nodes)
        self._get_local_cluster_pids = local_cluster_pids
        self._responding = responding
        self._monotonic = monotonic
        self._local_nodes: tuple[str, ...] | None = None
        self._bridged_nodes: tuple[str, ...] = ()
        self._pid = os.getpid()
        self._children: dict[int, psutil.Process] = {}
        self._last_child_search_at = -math.inf
        self._node_processes: dict[str, psutil.Process] = {}
        self._identifier = NodeIdentifier()
        self._children_of_nodes: dict[tuple[str, int], psutil.Process] = {}
        """The processes that launched nodes have started, by node and pid."""
        self._last_node_search_at = -math.inf
        self._node_search_interval_s = MIN_NODE_SEARCH_INTERVAL_S
        self._last_read_at: float | None = None
        self._cores = CoreMeter()
        self._cpu_s_by_pid: dict[int, float] = {}

    def read(self) -> CpuReading:
        """Return the CPU use since the last call; the first call only takes the starting values."""
        at = self._monotonic()
        self._find_node_processes(at)
        if at - self._last_child_search_at >= CHILD_SEARCH_INTERVAL_S:
            self._last_child_search_at = at
            self._find_child_processes()
        seconds = at - self._last_read_at if self._last_read_at is not None else 0.0
        self._last_read_at = at
        load = self._cores.read(seconds)
        spent: dict[int, float] = {self._pid: time.process_time()}
        _collect_cpu_times(self._children, spent)
        _collect_cpu_times(self._node_processes, spent)
        _collect_cpu_times(self._children_of_nodes, spent)
        before, self._cpu_s_by_pid = self._cpu_s_by_pid, spent
        if self._get_local_cluster_pids is not None:  # a node that is new here has started since the last reading
            before = {process.pid: 0.0 for process in self._node_processes.values()} | before
        used = {pid: max(0.0, cpu - before[pid]) for pid, cpu in spent.items() if pid in before}
        identified = self._identified_nodes(at)
        starts = _start_times(identified)
        pids = {node: process.pid for node, process in identified.items() if process.pid != self._pid}
        if seconds <= 0:
            return CpuReading(0.0, None, None, {}, node_starts=starts, node_pids=pids)
        of_nodes = {node: used[p.pid] / seconds for node, p in self._node_processes.items() if p.pid in used}
        for node, pid in self._children_of_nodes:
            if node in of_nodes:
                of_nodes[node] += used.get(pid, 0.0) / seconds
        ours = sum(used[pid] for pid in (self._pid, *self._children) if pid in used)
        machine = None if load is None else load.busy_share
        usable = None if load is None else self._divide(load, ours / seconds, of_nodes)
        return CpuReading(seconds, machine, ours / seconds, of_nodes, starts, pids, usable)

    def _divide(self, load: CoreLoad, program: float, of_nodes: Mapping[str, float]) -> CpuUse:
        by_affinity: defaultdict[frozenset[int], float] = defaultdict(float)
        for pid, cpu in {self._node_processes[node].pid: cpu for node, cpu in of_nodes.items()}.items():
            by_affinity[affinity(pid)] += cpu
        hidden = {*(self._local_nodes or ()), *self._bridged_nodes}.intersection(self._responding()) - of_nodes.keys()
        return load.divided(program, by_affinity, hides_nodes=bool(hidden))

    def _identified_nodes(self, at: float) -> Mapping[str, psutil.Process]:
        if self._get_local_cluster_pids is None:
            return self._identifier.nodes_among(self._node_processes, at)
        return self._node_processes

    def rescan_children(self) -> None:
        """Search for this program's child processes, and for missing nodes, at the next reading. Thread-safe."""
        self._last_child_search_at = -math.inf
        self._last_node_search_at = -math.inf

    def _find_child_processes(self) -> None:
        """Search once for this program's processes and the launched nodes' own, which descend from it too."""
        with suppress(*PROCESS_ERRORS):
            found = {child.pid: child for child in psutil.Process(self._pid).children(recursive=True)}
            launched = self._node_processes if self._get_local_cluster_pids is not None else {}
            self._children_of_nodes = _descendants_by_node(launched, found.values())
            for process in (*self._node_processes.values(), *self._children_of_nodes.values()):
                found.pop(process.pid, None)
            self._children = {pid: self._children.get(pid, child) for pid, child in found.items()}

    def _find_node_processes(self, at: float) -> None:
        """Update the process of each node that runs on this machine.

        If this program runs the nodes, it knows their pids, and follows each restart or exit at once. The nodes are
        removed from ``_children``, so that their CPU use does not count as this program's.

        Otherwise a node's process is found by its port, which is slow. So only nodes that respond and have no known
        process are searched for. While one stays missing, the pause between searches doubles: 6 s, 12 s, and so on up
        to 60 s.
        """
        if self._get_local_cluster_pids is not None:
            pids = self._get_local_cluster_pids()
            for node, pid in pids.items():
                if node not in self._node_processes or self._node_processes[node].pid != pid:
                    self._node_processes.pop(node, None)
                    with suppress(*PROCESS_ERRORS):
                        self._node_processes[node] = psutil.Process(pid)
            for node in set(self._node_processes) - set(pids):
                del self._node_processes[node]
            for pid in pids.values():
                self._children.pop(pid, None)
            return
        if self._local_nodes is None:
            self._local_nodes = local_nodes(self._nodes)
            self._bridged_nodes = bridged_nodes(self._nodes)
        responding = self._responding()
        missing = [node for node in self._local_nodes if node in responding and node not in self._node_processes]
        if not missing:
            self._node_search_interval_s = MIN_NODE_SEARCH_INTERVAL_S
        elif at - self._last_node_search_at >= self._node_search_interval_s:
            self._last_node_search_at = at
            self._node_search_interval_s = min(MAX_NODE_SEARCH_INTERVAL_S, 2 * self._node_search_interval_s)
            self._node_processes.update(processes_of(missing))


def _descendants_by_node(
    nodes: Mapping[str, psutil.Process], candidates: Iterable[psutil.Process]
) -> dict[tuple[str, int], psutil.Process]:
    """Return the candidates that descend from a node, by (node, pid). Each must come after its parent."""
    node_by_pid = {process.pid: node for node, process in nodes.items()}
    found = {}
    for process in candidates:
        with suppress(*PROCESS_ERRORS):
            if (node := node_by_pid.get(process.ppid())) is not None:
                node_by_pid[process.pid] = node
                found[node, process.pid] = process
    return found


def _start_times(processes: Mapping[str, psutil.Process]) -> dict[str, float]:
    starts = {}
    for node, process in processes.items():
        with suppress(*PROCESS_ERRORS):
            starts[node] = process.create_time()
    return starts


def _collect_cpu_times[Key: (tuple[str, int], int, str)](
    processes: dict[Key, psutil.Process], cpu_s_by_pid: dict[int, float]
) -> None:
    """Add each process's CPU seconds to ``cpu_s_by_pid``, and remove exited processes from ``processes``."""
    for key, process in list(processes.items()):
        cpu = _cpu_s(process)
        if cpu is None:
            del processes[key]
        else:
            cpu_s_by_pid[process.pid] = cpu


def _cpu_s(process: psutil.Process) -> float | None:
    """Return the CPU seconds that a process has used; None if it is gone or a zombie."""
    try:
        with process.oneshot():
            if process.status() == psutil.STATUS_ZOMBIE:
                return None
            times = process.cpu_times()
    except PROCESS_ERRORS:
        return None
    return float(times.user + times.system)


class GeneratorMonitor:
    """Emits the load generator's CPU use and event-loop lag every second. Used on the session's loop."""

    def __init__(self, meter: CpuMeter, loop_lag: Callable[[], float], emit: Sink, *, clock: Clock = now) -> None:
        """``loop_lag`` returns the session loop's max lag since its last call, in seconds."""
        self.latest: GeneratorSample | None = None
        self.on_node_starts: Callable[[Mapping[str, float], float], None] = lambda starts, at: None
        """Gets the `CpuReading.node_starts` and the time of each reading."""
        self.on_node_pids: Callable[[Mapping[str, int]], None] = lambda pids: None
        self._meter = meter
        self._loop_lag = loop_lag
        self._emit = emit
        self._clock = clock
        self._reading_schedule_start = 0.0
        self._last_tui_report: tuple[float, float] | None = None
        self._wake = asyncio.Event()
        self._has_read = asyncio.Event()
        self._task: asyncio.Task[None] | None = None

    def start(self) -> None:
        self._reading_schedule_start = self._clock()
        self._task = start_task(self._sample_forever(), name="CPU sampling")

    async def stop(self) -> None:
        await cancel_and_wait([self._task])

    def machine(self) -> CpuUse | None:
        return None if self.latest is None else self.latest.usable_cpu

    def report_tui_lag(self, seconds: float) -> None:
        """Record the TUI's event-loop lag. Thread-safe; called about once a second."""
        self._last_tui_report = (self._clock(), seconds)

    def search_processes(self) -> None:
        """Take a reading now, with a search for new processes."""
        self._meter.rescan_children()
        self._has_read.clear()
        self._wake.set()

    async def prepare_run(self) -> None:
        """Search for new processes before the run, because a search during its first requests would delay them."""
        self.search_processes()
        await sleep_or_until_set(SEARCH_TIMEOUT_S, self._has_read)

    def begin_run(self) -> None:
        """Take a reading now, so that the run's first second does not include earlier CPU use."""
        self.align_with_samples(self._clock())
        self._wake.set()

    def align_with_samples(self, sample_end: float) -> None:
        """Schedule further readings just before the ends of the run's one-second samples."""
        self._reading_schedule_start = sample_end - READ_AHEAD_S

    async def _sample_forever(self) -> None:
        await asyncio.to_thread(self._meter.read)
        while True:
            wait = PERIOD_S - (self._clock() - self._reading_schedule_start) % PERIOD_S
            # a timer may fire slightly early, and shares of such a short time would be meaningless
            await sleep_or_until_set(wait if wait >= MIN_READING_INTERVAL_S else wait + PERIOD_S, self._wake)
            self._wake.clear()
            reading = await asyncio.to_thread(self._meter.read)
            self.on_node_starts(reading.node_starts, self._clock())
            self.on_node_pids(reading.node_pids)
            if not self._wake.is_set():
                self._has_read.set()
            loop_lag, at = self._loop_lag(), self._clock()
            if reading.seconds < MIN_READING_INTERVAL_S:
                continue
            self.latest = GeneratorSample(
                at=at,
                seconds=reading.seconds,
                machine_cpu=reading.machine,
                program_cpu=reading.program,
                conductor_lag_s=loop_lag,
                screen_lag_s=self._tui_lag_s(at),
                node_cpu=reading.nodes,
                others_cpu=reading.other_programs,
                usable_cpu=reading.usable,
            )
            self._emit(CpuUseSampled(self.latest))

    def _tui_lag_s(self, at: float) -> float | None:
        if self._last_tui_report is None:
            return None
        noted_at, seconds = self._last_tui_report
        silent = at - noted_at - MAX_TUI_SILENCE_S
        return max(seconds, silent, 0.0)
