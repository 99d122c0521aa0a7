"""Decides whether a run was generator-bound: limited by the load generator rather than by the cluster.

A second is over the limit when the load's thread, a worker or the master used more than 90 % of a core, or when the
load's event loop lagged by more than 20 ms. Time spent waiting for a core counts as CPU time, since on a busy machine a
saturated thread does not get 90 %. After 3 s of such seconds in a row, the run's metrics describe this program and not
the cluster. A closed loop without think time against a server that responds at once is generator-bound by design, and
is reported as such all the same.

One second is enough if a request could not be sent because this machine ran out of file descriptors, ports or the like:
that request says nothing about the cluster.

If the generator waited for a core, the reason names who had the cores: other programs, the nodes on this machine, or
nobody, if a container's limit throttles it.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from functools import partial

from confman_tui.core.lacking import Lack
from confman_tui.load.run_model import CAUSE_WORDS, OWN_CAUSES, Cause, RunPlan, SecondSample

CPU_LIMIT = 0.90
"""Share of one core above which a thread or a worker sets the pace itself."""
LAG_LIMIT_S = 0.020
"""Delay of the load's event loop above which latencies describe this program rather than the cluster."""
LASTS_S = 3.0
"""How long a limit must be exceeded without a break."""
FULL_MACHINE = 0.95
"""Share of busy cores at which another process would find no free core."""
HALF_IDLE = 0.60
"""Share of busy cores below which a thread that waits for one is probably held back by a limit of its own."""
MUCH_WAITING = 0.10
"""Share of time spent waiting for a core at which further processes would only wait as well."""
_SLACK_S = 0.05
"""Three samples on a grid of seconds may cover a moment less than 3 s."""


@dataclass(frozen=True, slots=True)
class GeneratorSample:
    """The CPU use and event-loop lag of this program and its machine in one second; complements `SecondSample`."""

    at: float
    """The end of the interval, which is ``seconds`` long."""
    seconds: float
    machine_cpu: float | None
    """Share of all cores that were busy, 0 to 1; None where the system does not say."""
    program_cpu: float | None
    """CPU of this process and its children (workers, graphs), in cores; the demo cluster's nodes are left out."""
    conductor_lag_s: float
    """The longest delay of a timer on the session's loop, which polls and probes."""
    screen_lag_s: float | None
    """The longest delay of a timer on the TUI's loop; None when headless."""
    engine_wait: float | None = None
    """The share of time in which the load's thread was ready to run but had no core; None outside Linux."""
    node_cpu: Mapping[str, float] = field(default_factory=dict)
    """CPU of each node's process (by base URL), in cores, where it runs on this machine and is known."""
    others_cpu: float | None = None
    """CPU of all other programs on this machine, in cores; None where it is not known."""


@dataclass(frozen=True, slots=True)
class GeneratorBound:
    """The finding that the load generator, and not the cluster, limited a run."""

    seconds: int
    """The total duration, without periods of less than 3 s."""
    reason: str
    """What was at its limit, without a full stop."""
    advice: str
    """What to do about it, without a full stop."""
    since: float | None = field(default=None, compare=False)
    """When that began, in seconds since the epoch; None in results of early versions."""


class Limit(StrEnum):
    """The resources that can be at their limit."""

    THREAD = "thread"
    MASTER = "master"
    WORKER = "worker"
    LAG = "lag"
    LACK = "lack"
    """A request could not be sent for lack of file descriptors, ports, memory or threads."""


_LACK_ADVICE = {
    Lack.FILES: "a higher limit of open files (ulimit -n)",
    Lack.PORTS: "nodes that keep connections open, or more local ports (net.ipv4.ip_local_port_range)",
    Lack.MEMORY: "more memory",
    Lack.THREADS: "a higher limit of threads and processes (ulimit -u, or the container's)",
}
_LACK_TEXTS = {
    CAUSE_WORDS[Cause.OUT_OF_FILES]: Lack.FILES,
    **{f"{CAUSE_WORDS[Cause.THIS_MACHINE]}: {lack}": lack for lack in Lack},
}


@dataclass(slots=True)
class _Stretch:
    """Accumulates the seconds in which the generator was over a limit, of one period or of several."""

    sums: defaultdict[str, float] = field(default_factory=partial(defaultdict, float))
    """Seconds per `GeneratorLimit`, and time-weighted sums: the thread's ``cpu``, its or the busiest worker's ``wait``
    for a core and, for the ``known`` seconds, the CPU of the ``machine``, of ``others`` and of ``nodes``."""
    worst_worker: tuple[float, float] = (0.0, 0.0)
    """CPU and wait of the busiest worker."""
    busy_workers: set[str] = field(default_factory=set)
    workers: int = 0
    worst_lag_s: float = 0.0
    lacked: Counter[Lack] = field(default_factory=Counter)
    screen: bool = False

    def add(self, sample: SecondSample, watched: GeneratorSample | None) -> None:
        what = over_limit(sample, watched)
        assert what is not None
        used: dict[str, float] = {what: 1.0, "wait": waited(watched)}
        if what in (Limit.THREAD, Limit.MASTER):
            used["cpu"] = sample.engine_cpu
        if what is Limit.WORKER:
            workers = {name: (cpu, sample.worker_wait.get(name, 0.0)) for name, cpu in sample.worker_cpu.items()}
            self.busy_workers |= {name for name, each in workers.items() if sum(each) > CPU_LIMIT}
            worst = max(workers.values(), key=sum)
            self.worst_worker = max(self.worst_worker, worst, key=sum)
            used["wait"] = worst[1]
        if watched is not None and watched.machine_cpu is not None:
            used |= {"known": 1.0, "machine": watched.machine_cpu, "others": watched.others_cpu or 0.0}
            used["nodes"] = sum(watched.node_cpu.values())
        self._sum_up(used, sample.end - sample.start)
        self.lacked.update({_LACK_TEXTS[text]: n for text, n in sample.error_texts.items() if text in _LACK_TEXTS})
        self.worst_lag_s = max(self.worst_lag_s, sample.hub_lag_s)
        self.workers = max(self.workers, len(sample.worker_cpu))
        self.screen = self.screen or (watched is not None and watched.screen_lag_s is not None)

    def join(self, other: _Stretch) -> None:
        self._sum_up(other.sums, 1.0)
        self.worst_worker = max(self.worst_worker, other.worst_worker, key=sum)
        self.busy_workers |= other.busy_workers
        self.workers = max(self.workers, other.workers)
        self.worst_lag_s = max(self.worst_lag_s, other.worst_lag_s)
        self.lacked.update(other.lacked)
        self.screen = self.screen or other.screen

    def _sum_up(self, used: Mapping[str, float], times: float) -> None:
        for name, value in used.items():
            self.sums[name] += value * times

    @property
    def seconds(self) -> float:
        return sum(self.sums[what] for what in Limit)

    @property
    def counts(self) -> bool:
        return bool(self.lacked) or self.seconds >= LASTS_S - _SLACK_S

    def bound(self, plan: RunPlan, cores: int) -> GeneratorBound:
        what = Limit.LACK if self.lacked else max(Limit, key=lambda one: self.sums[one])
        reason = self._reason(what)
        by, instead = self._held_back(what)
        machine = self._mean("machine")
        if by:
            reason = f"{by}: {reason}"
        elif machine >= FULL_MACHINE:
            reason += f", all cores {_per_cent(machine)} busy"
        full = machine >= FULL_MACHINE or self._waited
        if self._lack is not None:
            instead = _LACK_ADVICE.get(self._lack, "")
        advice = _advice(what, plan, max(self.workers, plan.workers), cores, full, self.screen, instead)
        return GeneratorBound(max(round(self.seconds), 1), reason, advice)

    def _mean(self, name: str) -> float:
        """Return a machine-wide gauge's mean over the seconds in which it was known."""
        return self.sums[name] / self.sums["known"] if self.sums["known"] else 0.0

    @property
    def _waited(self) -> bool:
        return self.sums["wait"] > MUCH_WAITING * self.seconds

    def _held_back(self, what: Limit) -> tuple[str, str]:
        """Return why the generator did not get the cores it needed, and advice; both empty if it did or that is
        unknown."""
        if what is Limit.LACK or not self.sums["known"] or not (what is Limit.LAG or self._waited):
            return "", ""
        machine, others = self._mean("machine"), self._mean("others")
        if others > max(self._mean("nodes"), MUCH_WAITING) and machine > HALF_IDLE:
            return f"other programs used {others:.1f} cores", "an idle machine"
        if self._waited and machine <= HALF_IDLE:
            return "cores were free, but not for this program", "a higher CPU limit, if its container has one"
        return "", ""

    @property
    def _lack(self) -> Lack | None:
        return max(self.lacked, key=lambda lack: self.lacked[lack], default=None)

    def _reason(self, what: Limit) -> str:
        if what is Limit.LACK:
            count = self.lacked.total()
            some = "1 request" if count == 1 else f"{count:,} requests"
            return f"{self._lack}: {some} could not open a connection"
        if what is Limit.LAG:
            return f"event-loop lag up to {self.worst_lag_s * 1000:.0f} ms"
        if what is Limit.WORKER:
            busy = sorted(self.busy_workers)
            who = busy[0] if len(busy) == 1 else f"{len(busy)} of {self.workers} workers"
            return _used(f"{who} used up to", *self.worst_worker)
        who = "the load thread" if what is Limit.THREAD else "the master thread"
        return _used(f"{who} used", self.sums["cpu"] / self.sums[what], self.sums["wait"] / self.seconds)


def _used(who: str, cpu: float, wait: float) -> str:
    used = f"{who} {_per_cent(cpu)} of a core"
    return used if cpu > CPU_LIMIT else f"{used} and waited for one {_per_cent(wait)} of the time"


def waited(watched: GeneratorSample | None) -> float:
    """Return the share of time in which the load's thread waited for a core, or 0 if unknown."""
    return watched.engine_wait or 0.0 if watched is not None else 0.0


def over_limit(sample: SecondSample, watched: GeneratorSample | None = None) -> Limit | None:
    """Return the first limit that a second exceeds (local limit, worker CPU, thread CPU, lag), or None."""
    if any(cause in OWN_CAUSES for cause in sample.failed):
        return Limit.LACK
    if any(cpu + sample.worker_wait.get(name, 0.0) > CPU_LIMIT for name, cpu in sample.worker_cpu.items()):
        return Limit.WORKER
    if sample.engine_cpu + waited(watched) > CPU_LIMIT:
        return Limit.MASTER if sample.worker_cpu else Limit.THREAD
    return Limit.LAG if sample.hub_lag_s > LAG_LIMIT_S else None


def _per_cent(share: float) -> str:
    return f"{share * 100:.0f} %"


def _advice(what: Limit, plan: RunPlan, workers: int, cores: int, full: bool, screen: bool, first: str) -> str:
    less = "a lower --rate" if plan.rate is not None else "fewer users" if plan.users > 1 else ""
    elsewhere = "workers on other machines (confman-tui worker)"
    if first:
        pass
    elif screen and not workers and cores >= 2 and (what is Limit.LAG or not full):
        # one interpreter for both: while the TUI is drawn no request moves, however many cores are free
        first = "--workers 1 (a process separate from the TUI)"
    elif full or cores < 2:
        first = "a dedicated machine for the generator"
    elif not workers:
        first = "--workers 1 or more"
    elif what is Limit.WORKER:
        first = f"--workers {workers + 1}" if workers < cores else elsewhere
    else:
        first = "" if less else elsewhere
    return ", or ".join(part for part in (first, less) if part)


class BoundRule:
    """Decides from a run's samples, in order and without the warm-up, whether the run is generator-bound.

    Its advice depends on the plan's users, rate and workers, and on the ``cores`` that this program may use.
    """

    def __init__(self, plan: RunPlan, cores: int) -> None:
        self._plan = plan
        self._cores = cores
        self._now = _Stretch()
        self._all = _Stretch()

    def add(self, sample: SecondSample, watched: GeneratorSample | None = None) -> bool:
        """Add the next second. Return True once per saturated period, when it has just become long enough."""
        if sample.warmup:
            return False
        if over_limit(sample, watched) is None:
            self._close()
            return False
        counted = self._now.counts
        self._now.add(sample, watched)
        return self._now.counts and not counted

    def _close(self) -> None:
        if self._now.counts:
            self._all.join(self._now)
        if self._now.seconds:
            self._now = _Stretch()

    @property
    def lasting(self) -> GeneratorBound | None:
        """The finding for the current saturated period; None until that is long enough."""
        return self._now.bound(self._plan, self._cores) if self._now.counts else None

    @property
    def verdict(self) -> GeneratorBound | None:
        """The finding for the whole run so far; None if the generator was not the limit."""
        whole = _Stretch()
        whole.join(self._all)
        if self._now.counts:
            whole.join(self._now)
        return whole.bound(self._plan, self._cores) if whole.seconds else None
