"""Decides why the load generator could not keep up, and what would help.

A thread that is short of CPU looks the same whoever is the cause, so the decision rests on two measurements: how much
of a core the thread got, and who used the other cores. Only a thread that got its core and still needed more is helped
by ``--workers``, and only if there is a free core for them. What the measurements don't show is unknown.
"""

import msgspec

from confman_tui.core.errors import Bottleneck
from confman_tui.core.machine.cpu_use import FULL_SHARE, MIN_FREE_CORES, CpuUse

CPU_LIMIT = 0.90
"""The share of one core above which a thread or a worker, rather than the cluster, limits the load."""
HIGH_CPU_WAIT = 0.10
"""Share of time spent waiting for a core at which further processes would only wait as well."""
HALF_IDLE_MACHINE_CPU = 0.60
"""Share of busy cores below which their users don't explain a wait for a core."""
_NOTABLE_CPU_WAIT = 0.02
"""Share of time spent waiting for a core that is enough to make the event loop lag."""
_HIGH_CPU = 0.50
"""Share of a core from which a thread's own bursts of work make its event loop lag."""

REMEDIES = {
    Bottleneck.GENERATOR: "a machine with a free core",
    Bottleneck.NODES: "more cores or other machines for the nodes",
    Bottleneck.OTHER_PROGRAMS: "an idle machine",
    Bottleneck.CPU_QUOTA: "a higher CPU limit for the container",
    Bottleneck.UNKNOWN: "a dedicated machine for the load generator",
}
"""What helps if ``--workers`` does not."""
LOWER_RATE = "a lower --rate"
WORKERS_ELSEWHERE = "workers on other machines (confman-tui worker)"


class GeneratorStrain(msgspec.Struct, frozen=True):
    """What the busiest load thread or worker got, and who else used the machine, as means over a period."""

    cpu: float
    """In cores."""
    wait: float
    """The share of time in which the thread was ready to run but had no core; 0 if unknown."""
    machine: CpuUse | None
    lags_behind_dashboard: bool = False
    """Whether the thread shares its interpreter with the dashboard, and this program was computing for as long as the
    thread lagged."""

    @property
    def bottleneck(self) -> Bottleneck:
        """Who is the cause, given that the load generator could not keep up. The first case that fits decides:

        - The thread needed a whole core and nearly got it, as with ``cpu`` 0.85 and ``wait`` 0.08: the generator. Only
          up to `HIGH_CPU_WAIT` of the wait counts here, since a thread with 0.45 and 0.50 did not get its core.
        - The machine is full, or the thread had to wait on a machine that is more than 60 % busy: whoever used the
          cores (`CpuUse.main_user`).
        - The thread hardly waited, and it used at least half a core or was held up by the dashboard: the generator,
          whose own bursts of work make its event loop lag.
        - Otherwise the cause is unknown, as when the thread waited for a core on a half idle machine.
        """
        machine = self.machine
        if self.cpu + min(self.wait, HIGH_CPU_WAIT) > CPU_LIMIT:
            return Bottleneck.GENERATOR
        if machine is None:
            return Bottleneck.UNKNOWN
        has_competed = self.wait > _NOTABLE_CPU_WAIT and machine.busy_share > HALF_IDLE_MACHINE_CPU
        if machine.busy_share >= FULL_SHARE or has_competed:
            return machine.main_user
        is_own_work = self.cpu >= _HIGH_CPU or self.lags_behind_dashboard
        return Bottleneck.GENERATOR if is_own_work and self.wait <= HIGH_CPU_WAIT else Bottleneck.UNKNOWN

    def remedy(self, workers: int) -> str:
        """Return what to try, for a load that has this many ``workers``."""
        has_free_core = self.machine is not None and self.machine.free >= MIN_FREE_CORES and self.wait <= HIGH_CPU_WAIT
        if self.bottleneck is not Bottleneck.GENERATOR or not has_free_core:
            return REMEDIES[self.bottleneck]
        if self.lags_behind_dashboard:
            # one interpreter for both: while the TUI is drawn no request moves, however many cores are free
            return "--workers 1 (a process separate from the dashboard)"
        return f"--workers {max(2, workers + 1)}"


def busy_machine_warning(machine: CpuUse | None, consequence: str = "trials may not count") -> str:
    """Return what a search, a hunt or an experiment says as soon as other programs have filled the machine."""
    users = "" if machine is None else f" ({machine.users_text})"
    return f"{Bottleneck.OTHER_PROGRAMS.label}, so {consequence}{users}"
