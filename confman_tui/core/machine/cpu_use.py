"""Who uses the CPU that this program may use, and whether they fill it. No I/O."""

from collections import defaultdict
from dataclasses import dataclass, fields

from confman_tui.core.errors import Bottleneck

FULL_SHARE = 0.90
"""The busy share of the cores from which the machine is full."""
MIN_FREE_CORES = 0.70
"""With this much unused CPU, another process would find a core."""
_LARGE_SHARE = 0.25
"""Other programs that use this share of a full machine are its cause, even if the nodes use more."""
_MIN_NAMED_CORES = 0.05


@dataclass(frozen=True, slots=True)
class CpuUse:
    """The division of the usable cores: those of this program's CPU affinity, or its cgroup's quota if that leaves less
    room. The values are in cores, and add up to `cores`."""

    free: float
    program: float
    nodes: float
    others: float
    nodes_or_others: float = 0.0
    """What can't be attributed, as when a local node's process is hidden behind a container's port."""
    under_quota: float = 0.0
    """The share of the time in which the quota left less room than the machine."""

    @classmethod
    def of_all_cores(
        cls, busy: float | None, program: float | None, nodes: float, others: float | None
    ) -> CpuUse | None:
        """Estimate it from ``busy``, a share of all cores and not of the usable ones. None if a value is unknown."""
        if not busy or program is None or others is None:
            return None
        return cls((program + nodes + others) * (1 / busy - 1), program, nodes, others)

    @property
    def cores(self) -> float:
        return self.free + self.program + self.nodes + self.others + self.nodes_or_others

    @property
    def busy_share(self) -> float:
        return 1 - self.free / self.cores if self.cores else 0.0

    @property
    def main_user(self) -> Bottleneck:
        """Who is the cause if a thread finds no core."""
        large = min(_LARGE_SHARE * self.cores, max(self.program, self.nodes))
        if self.others > large:
            return Bottleneck.OTHER_PROGRAMS
        if self.under_quota > 0.5:
            return Bottleneck.CPU_QUOTA
        if self.others + self.nodes_or_others > large:
            return Bottleneck.UNKNOWN
        return Bottleneck.NODES if self.nodes > self.program else Bottleneck.GENERATOR

    @property
    def filled_by(self) -> Bottleneck | None:
        """The nodes, other programs or the quota, if nearly no CPU was left because of them; else None."""
        is_known = self.main_user not in (Bottleneck.GENERATOR, Bottleneck.UNKNOWN)
        return self.main_user if is_known and self.busy_share >= FULL_SHARE else None

    @property
    def users_text(self) -> str:
        """Such as ``other programs used 1.3 of 2 cores, the nodes 0.4, this program 0.3``, the `main_user` first."""
        users = [
            (Bottleneck.OTHER_PROGRAMS, "other programs", self.others),
            (Bottleneck.UNKNOWN, "the nodes or other programs", self.nodes_or_others),
            (Bottleneck.NODES, "the nodes", self.nodes),
            (Bottleneck.GENERATOR, "this program", self.program),
        ]
        users.sort(key=lambda user: (user[0] is not self.main_user, -user[2]))
        (_, first, used), *rest = users
        total = f"{round(self.cores, 1):g}"
        of_rest = (f"{name} {cores:.1f}" for _, name, cores in rest if cores >= _MIN_NAMED_CORES)
        return ", ".join((f"{first} used {used:.1f} of {total} core{'' if total == '1' else 's'}", *of_rest))


class MeanCpuUse:
    """The time-weighted mean of the readings that are known."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self._sums: defaultdict[str, float] = defaultdict(float)

    def add(self, use: CpuUse | None, seconds: float) -> None:
        if use is None:
            return
        self.seconds += seconds
        for part in fields(use):
            self._sums[part.name] += getattr(use, part.name) * seconds

    @property
    def mean(self) -> CpuUse | None:
        return CpuUse(**{name: total / self.seconds for name, total in self._sums.items()}) if self.seconds else None
