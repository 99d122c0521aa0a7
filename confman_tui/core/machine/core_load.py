"""Measures how busy the usable cores are, and divides their use between this program, the nodes and other programs."""

from collections.abc import Mapping

import msgspec
import psutil

from confman_tui.core.machine.cores import affinity, cpu_quota
from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.core.machine.processes import PROCESS_ERRORS


class CoreLoad(msgspec.Struct, frozen=True):
    """The CPU use of all processes between two readings."""

    busy_by_core: Mapping[int, float]
    """The busy share of each core of the machine."""
    own_cores: frozenset[int]
    """This program's CPU affinity."""
    quota: float | None = None
    cgroup: float = 0.0
    """The quota of this program's cgroup, and what all its processes used, in cores."""

    @property
    def busy_share(self) -> float:
        return sum(self.busy_by_core.values()) / len(self.busy_by_core)

    def divided(self, program: float, nodes: Mapping[frozenset[int], float], *, hides_nodes: bool) -> CpuUse:
        """Divide the use of the usable cores between this program, the nodes and other programs. All values are in
        cores.

        ``program`` is this program's CPU use. ``nodes`` is that of the known local nodes, by their affinity.
        ``hides_nodes`` says that there are further local nodes, whose use is not known.

        The system tells how much a process used, but not on which cores. So the nodes and the other programs each get
        only what they must have used on our cores, and the rest is `CpuUse.nodes_or_others`. Example: this program may
        use only core 0, and uses 0.4 of it. Cores 0 to 2 are full, core 3 is idle, and the nodes use 2.0.

        - If the nodes may not run on core 0, other programs used its remaining 0.6.
        - If the nodes may run anywhere, their 2.0 may or may not lie on cores 1 and 2. So the 0.6 is not attributed.
        """
        own = [busy for core, busy in self.busy_by_core.items() if core in self.own_cores] or [self.busy_share]
        used = sum(own)
        free = len(own) - used
        max_nodes = sum(cpu for cores, cpu in nodes.items() if cores & self.own_cores)
        elsewhere = sum(self.busy_by_core.values()) - used
        min_nodes = max(
            sum(cpu for cores, cpu in nodes.items() if cores <= self.own_cores), sum(nodes.values()) - elsewhere
        )
        under_quota = 0.0
        # If the cgroup's quota leaves less room than the cores do, the quota is divided instead.
        if self.quota is not None and self.quota < len(own) and self.quota - self.cgroup < free:
            used = self.cgroup
            free = max(0.0, self.quota - used)
            under_quota = 1.0
        program = min(program, used)
        rest = used - program
        of_nodes = min(rest, min_nodes)
        others = 0.0 if hides_nodes else max(0.0, rest - max(max_nodes, of_nodes))
        return CpuUse(free, program, of_nodes, others, max(0.0, rest - of_nodes - others), under_quota)


class CoreMeter:
    """Reads the CPU times of the cores and of this program's cgroup. Not thread-safe."""

    def __init__(self) -> None:
        self._quota = cpu_quota()
        self._last_times: list[tuple[float, float]] = []
        self._last_cgroup_s: float | None = None

    def read(self, seconds: float) -> CoreLoad | None:
        """Return the load in the ``seconds`` since the last call; None at first, and where the system does not say."""
        before = self._last_times
        cgroup_before_s = self._last_cgroup_s
        self._last_times = _total_and_busy_s_of_cores()
        self._last_cgroup_s = None if self._quota is None else self._quota.used_s()
        busy_by_core = {
            core: min(1.0, max(0.0, (busy - old_busy) / (total - old_total)))
            for core, ((total, busy), (old_total, old_busy)) in enumerate(zip(self._last_times, before, strict=False))
            if total > old_total
        }
        if not busy_by_core or seconds <= 0:
            return None
        if self._quota is None or self._last_cgroup_s is None or cgroup_before_s is None:
            return CoreLoad(busy_by_core, affinity())
        return CoreLoad(busy_by_core, affinity(), self._quota.cores, (self._last_cgroup_s - cgroup_before_s) / seconds)


def _total_and_busy_s_of_cores() -> list[tuple[float, float]]:
    try:
        cores = psutil.cpu_times(percpu=True)
    except PROCESS_ERRORS:
        return []
    found = []
    for times in cores:
        # As in psutil's cpu_percent: a guest's time is also included in the user's.
        total = sum(times) - getattr(times, "guest", 0.0) - getattr(times, "guest_nice", 0.0)
        found.append((total, total - times.idle - getattr(times, "iowait", 0.0)))
    return found
