"""What makes a run generator-bound: the generator, rather than the cluster, was its limit. Pure rules, no clock.

A second is over the limit when the thread that makes the load, or with workers any of them or their master, used more
than 90 % of a core, or when the load's loop was more than 20 ms late. (On a busy machine a thread that always has work
does not get 90 %: time in which it was ready to run but had no core counts as if it had run.) Such seconds that follow
one another for 3 s make a run "generator-bound": its figures then describe this program and not the cluster. A closed
loop without a pause against a server that answers at once is generator-bound by design, and marked all the same.

One second in which a request could not be sent, because this machine lacked a file descriptor, a port or the like, is
enough: that request says nothing of the cluster.

Where the generator waited for a core, the reason names who had the cores: other programs, the nodes on this machine, or
nobody, if a container's limit holds it back.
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
    """What this program and its machine used in one second, beside what a `SecondSample` holds of the load itself."""

    at: float
    """The end of the ``seconds`` that this covers."""
    seconds: float
    machine_cpu: float | None
    """Share of all cores that were busy, 0 to 1; None where the system does not say."""
    program_cpu: float | None
    """CPU of this process and its children (workers, graphs), in cores; the demo cluster's nodes are left out."""
    conductor_lag_s: float
    """The longest delay of a timer on the session's loop, which polls and probes."""
    screen_lag_s: float | None
    """The longest delay of a timer on the screen's loop; None without a screen."""
    engine_wait: float | None = None
    """Share of the time in which the load's thread was ready to run but had no core; None where the system does not
    say (Linux does)."""
    node_cpu: Mapping[str, float] = field(default_factory=dict)
    """CPU of each node's process (by base URL), in cores, where it runs on this machine and is known."""
    others_cpu: float | None = None
    """CPU of all other programs on this machine, in cores; None where it is not known."""


@dataclass(frozen=True, slots=True)
class GeneratorBound:
    """The generator was the limit."""

    seconds: int
    """Total duration in seconds, without stretches of less than 3 s."""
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
    """A request could not be sent."""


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
"""What a failure's text says that this machine lacked."""


@dataclass(slots=True)
class _Stretch:
    """Seconds over a limit, of one stretch or of several."""

    sums: defaultdict[str, float] = field(default_factory=partial(defaultdict, float))
    """Seconds by the `Limit` that they were over (the first one), and what was used in them times their length:
    ``cpu`` of the thread, ``wait`` for a core by the thread or the busiest worker, and where the ``machine`` is known
    its share of busy cores and the cores of ``others`` and of ``nodes`` on it."""
    worst_worker: tuple[float, float] = (0.0, 0.0)
    """CPU and wait of the busiest worker."""
    busy_workers: set[str] = field(default_factory=set)
    workers: int = 0
    worst_lag_s: float = 0.0
    lacked: Counter[Lack] = field(default_factory=Counter)
    """Requests that could not be sent, by what was lacking."""
    screen: bool = False
    """Whether the process whose thread makes the load also draws the screen."""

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
        """The mean of what is only known for some seconds."""
        return self.sums[name] / self.sums["known"] if self.sums["known"] else 0.0

    @property
    def _waited(self) -> bool:
        """Whether it often waited for a core."""
        return self.sums["wait"] > MUCH_WAITING * self.seconds

    def _held_back(self, what: Limit) -> tuple[str, str]:
        """What kept the generator from the cores that it needed, and the advice; empty if it had them, or that is not
        known."""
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
        """What was lacking most often."""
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
    """Share of the time in which the load's thread waited for a core; 0 where it is not known."""
    return watched.engine_wait or 0.0 if watched is not None else 0.0


def over_limit(sample: SecondSample, watched: GeneratorSample | None = None) -> Limit | None:
    """Which limit a second is over, None for none: the first of what was lacking, a worker's CPU, the thread's CPU and
    the lag."""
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
        # one interpreter for both: while the screen is drawn no request moves, however many cores are free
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
    """Takes a run's seconds in order and says whether the generator was the limit. Those of the warm-up, which the
    run's figures leave out, do not count."""

    def __init__(self, plan: RunPlan, cores: int) -> None:
        """
        Args:
            plan: what runs; the advice depends on its users, rate and workers.
            cores: how many cores this program may use.
        """
        self._plan = plan
        self._cores = cores
        self._now = _Stretch()
        self._all = _Stretch()
        """The stretches that are over and were long enough."""

    def add(self, sample: SecondSample, watched: GeneratorSample | None = None) -> bool:
        """Take the next second. True when a stretch has just become long enough: once per stretch."""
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
        """The stretch that lasts now, once it is long enough."""
        return self._now.bound(self._plan, self._cores) if self._now.counts else None

    @property
    def verdict(self) -> GeneratorBound | None:
        """Of all seconds so far; None when the generator was not the limit."""
        whole = _Stretch()
        whole.join(self._all)
        if self._now.counts:
            whole.join(self._now)
        return whole.bound(self._plan, self._cores) if whole.seconds else None
