"""Decides whether a run was generator-bound: limited by the load generator rather than by the cluster.

A second is over the limit when the load's thread, a worker or the master used more than 90 % of a core, or when the
load's event loop lagged by more than 20 ms. Time spent waiting for a core counts as CPU time, since on a busy machine a
saturated thread does not get 90 %. After 3 s of such seconds in a row, the run's metrics describe this program and not
the cluster. A closed loop without think time against a server that responds at once is generator-bound by design, and
is reported as such all the same.

One second is enough if a request could not be sent because this machine ran out of file descriptors, ports or the like:
that request says nothing about the cluster.

If the generator waited for a core, `GeneratorBound.reason` says whether nodes, other programs or a quota caused that.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from functools import partial

from confman_tui.core.machine.local_limits import LocalLimit
from confman_tui.load.metrics.full_machine import MORE_CPU_FOR_NODES, FullMachine, filled_by_nodes
from confman_tui.load.run_model import LOCAL_CAUSES, RunPlan, SecondSample

CPU_LIMIT = 0.90
"""The share of one core above which a thread or a worker, rather than the cluster, limits the load."""
LAG_LIMIT_S = 0.020
"""Delay of the load's event loop above which latencies describe this program rather than the cluster."""
MIN_DURATION_S = 3.0
"""How long a limit must be exceeded without a break."""
FULL_MACHINE_CPU = 0.95
"""Share of busy cores at which another process would find no free core."""
HALF_IDLE_MACHINE_CPU = 0.60
"""Share of busy cores below which a thread that waits for a core is probably throttled by a CPU quota."""
HIGH_CPU_WAIT = 0.10
"""Share of time spent waiting for a core at which further processes would only wait as well."""
_DURATION_TOLERANCE_S = 0.05
"""The tolerance for `MIN_DURATION_S`: three one-second samples may cover slightly less than 3 s."""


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

    @property
    def full_machine(self) -> FullMachine | None:
        return filled_by_nodes(self.machine_cpu, sum(self.node_cpu.values()), self.program_cpu, self.others_cpu)


@dataclass(frozen=True, slots=True)
class GeneratorBound:
    """The finding that the load generator, and not the cluster, limited a run."""

    seconds: int
    """How long the generator was at its limit, not counting periods under 3 s."""
    reason: str
    """What was at its limit, without a full stop."""
    advice: str
    """How to relieve the generator, without a full stop."""
    since: float | None = field(default=None, compare=False)
    """When the generator reached its limit, in seconds since the epoch; None in results of early versions."""


class GeneratorLimit(StrEnum):
    """What can saturate: the CPU of the load thread, the master or a worker, the event loop, or a local resource."""

    THREAD = "thread"
    MASTER = "master"
    WORKER = "worker"
    LAG = "lag"
    LOCAL_RESOURCE = "lack"
    """A request could not be sent for lack of file descriptors, ports, memory or threads."""


_LOCAL_LIMIT_ADVICE = {
    LocalLimit.FILES: "a higher limit of open files (ulimit -n)",
    LocalLimit.PORTS: "nodes that keep connections open, or more local ports (net.ipv4.ip_local_port_range)",
    LocalLimit.MEMORY: "more memory",
    LocalLimit.THREADS: "a higher limit of threads and processes (ulimit -u, or the container's)",
}


@dataclass(slots=True)
class _SaturatedPeriod:
    """Accumulates the seconds in which the generator was over a limit, of one period or of several."""

    sums: defaultdict[str, float] = field(default_factory=partial(defaultdict, float))
    """Running sums by name. Each `GeneratorLimit` maps to the seconds spent over it, and ``known`` to the seconds in
    which the machine's CPU use was known. The others are weighted by time: ``cpu`` is the load thread's CPU use,
    ``wait`` the wait for a core, and ``machine``, ``program``, ``others`` and ``nodes`` are the CPU use of the machine,
    this program, other programs and local nodes."""
    worst_worker: tuple[float, float] = (0.0, 0.0)
    """The busiest worker's CPU use in cores, and the share of time that it waited for a core."""
    busy_workers: set[str] = field(default_factory=set)
    workers: int = 0
    worst_lag_s: float = 0.0
    unsent_requests: Counter[LocalLimit] = field(default_factory=Counter)
    shares_process_with_tui: bool = False

    def add(self, sample: SecondSample, generator: GeneratorSample | None) -> None:
        limit = exceeded_limit(sample, generator)
        assert limit is not None
        used: dict[str, float] = {limit: 1.0, "wait": engine_cpu_wait(generator)}
        if limit in (GeneratorLimit.THREAD, GeneratorLimit.MASTER):
            used["cpu"] = sample.engine_cpu
        if limit is GeneratorLimit.WORKER:
            workers = {name: (cpu, sample.worker_wait.get(name, 0.0)) for name, cpu in sample.worker_cpu.items()}
            self.busy_workers |= {name for name, each in workers.items() if sum(each) > CPU_LIMIT}
            worst = max(workers.values(), key=sum)
            self.worst_worker = max(self.worst_worker, worst, key=sum)
            used["wait"] = worst[1]
        if generator is not None and generator.machine_cpu is not None:
            used |= {"known": 1.0, "machine": generator.machine_cpu, "others": generator.others_cpu or 0.0}
            used["nodes"] = sum(generator.node_cpu.values())
            used["program"] = generator.program_cpu or 0.0
        self._add_weighted(used, sample.end - sample.start)
        self.unsent_requests.update(sample.unsent)
        self.worst_lag_s = max(self.worst_lag_s, sample.hub_lag_s)
        self.workers = max(self.workers, len(sample.worker_cpu))
        self.shares_process_with_tui = self.shares_process_with_tui or (
            generator is not None and generator.screen_lag_s is not None
        )

    def merge(self, other: _SaturatedPeriod) -> None:
        self._add_weighted(other.sums, 1.0)
        self.worst_worker = max(self.worst_worker, other.worst_worker, key=sum)
        self.busy_workers |= other.busy_workers
        self.workers = max(self.workers, other.workers)
        self.worst_lag_s = max(self.worst_lag_s, other.worst_lag_s)
        self.unsent_requests.update(other.unsent_requests)
        self.shares_process_with_tui = self.shares_process_with_tui or other.shares_process_with_tui

    def _add_weighted(self, values: Mapping[str, float], weight: float) -> None:
        for name, value in values.items():
            self.sums[name] += value * weight

    @property
    def seconds(self) -> float:
        return sum(self.sums[limit] for limit in GeneratorLimit)

    @property
    def is_significant(self) -> bool:
        """Whether the period lasted long enough, or a request could not be sent in it."""
        return bool(self.unsent_requests) or self.seconds >= MIN_DURATION_S - _DURATION_TOLERANCE_S

    def to_generator_bound(self, plan: RunPlan, cores: int) -> GeneratorBound:
        limit = (
            GeneratorLimit.LOCAL_RESOURCE
            if self.unsent_requests
            else max(GeneratorLimit, key=lambda one: self.sums[one])
        )
        reason = self._format_reason(limit)
        by, instead = self._explain_cpu_wait(limit)
        machine = self._mean_cpu_use_of("machine")
        if by:
            reason = f"{by}: {reason}"
        elif machine >= FULL_MACHINE_CPU:
            reason += f", all cores {_format_percent(machine)} busy"
        machine_is_full = machine >= FULL_MACHINE_CPU or self._often_waited_for_core
        if self._most_often_exhausted_resource is not None:
            instead = _LOCAL_LIMIT_ADVICE.get(self._most_often_exhausted_resource, "")
        advice = _format_advice(
            limit, plan, max(self.workers, plan.workers), cores, machine_is_full, self.shares_process_with_tui, instead
        )
        return GeneratorBound(max(round(self.seconds), 1), reason, advice)

    def _mean_cpu_use_of(self, name: str) -> float:
        return self.sums[name] / self.sums["known"] if self.sums["known"] else 0.0

    @property
    def _often_waited_for_core(self) -> bool:
        return self.sums["wait"] > HIGH_CPU_WAIT * self.seconds

    def _explain_cpu_wait(self, limit: GeneratorLimit) -> tuple[str, str]:
        """Return (why the generator got too little CPU, advice); both empty if there is no known shortage."""
        if (
            limit is GeneratorLimit.LOCAL_RESOURCE
            or not self.sums["known"]
            or not (limit is GeneratorLimit.LAG or self._often_waited_for_core)
        ):
            return "", ""
        machine, others = self._mean_cpu_use_of("machine"), self._mean_cpu_use_of("others")
        if full := filled_by_nodes(machine, self._mean_cpu_use_of("nodes"), self._mean_cpu_use_of("program"), others):
            return f"the nodes filled the machine with {full.nodes:.1f} cores", MORE_CPU_FOR_NODES
        if others > max(self._mean_cpu_use_of("nodes"), HIGH_CPU_WAIT) and machine > HALF_IDLE_MACHINE_CPU:
            return f"other programs used {others:.1f} cores", "an idle machine"
        if self._often_waited_for_core and machine <= HALF_IDLE_MACHINE_CPU:
            return "cores were free, but not for this program", "a higher CPU limit, if its container has one"
        return "", ""

    @property
    def _most_often_exhausted_resource(self) -> LocalLimit | None:
        return max(self.unsent_requests, key=lambda local: self.unsent_requests[local], default=None)

    def _format_reason(self, limit: GeneratorLimit) -> str:
        if limit is GeneratorLimit.LOCAL_RESOURCE:
            count = self.unsent_requests.total()
            some = "1 request" if count == 1 else f"{count:,} requests"
            return f"{self._most_often_exhausted_resource}: {some} could not open a connection"
        if limit is GeneratorLimit.LAG:
            return f"event-loop lag up to {self.worst_lag_s * 1000:.0f} ms"
        if limit is GeneratorLimit.WORKER:
            busy = sorted(self.busy_workers)
            who = busy[0] if len(busy) == 1 else f"{len(busy)} of {self.workers} workers"
            return _format_cpu_use(f"{who} used up to", *self.worst_worker)
        who = "the load thread" if limit is GeneratorLimit.THREAD else "the master thread"
        return _format_cpu_use(f"{who} used", self.sums["cpu"] / self.sums[limit], self.sums["wait"] / self.seconds)


def _format_cpu_use(prefix: str, cpu: float, wait_share: float) -> str:
    used = f"{prefix} {_format_percent(cpu)} of a core"
    return used if cpu > CPU_LIMIT else f"{used} and waited for one {_format_percent(wait_share)} of the time"


def engine_cpu_wait(generator: GeneratorSample | None) -> float:
    """Return the share of time that the load thread waited for a core; 0 if unknown."""
    return generator.engine_wait or 0.0 if generator is not None else 0.0


def exceeded_limit(sample: SecondSample, generator: GeneratorSample | None = None) -> GeneratorLimit | None:
    """Return the first limit that a second exceeds (local limit, worker CPU, thread CPU, lag), or None."""
    if any(cause in LOCAL_CAUSES for cause in sample.failed):
        return GeneratorLimit.LOCAL_RESOURCE
    if any(cpu + sample.worker_wait.get(name, 0.0) > CPU_LIMIT for name, cpu in sample.worker_cpu.items()):
        return GeneratorLimit.WORKER
    if sample.engine_cpu + engine_cpu_wait(generator) > CPU_LIMIT:
        return GeneratorLimit.MASTER if sample.worker_cpu else GeneratorLimit.THREAD
    return GeneratorLimit.LAG if sample.hub_lag_s > LAG_LIMIT_S else None


def _format_percent(share: float) -> str:
    return f"{share * 100:.0f} %"


def _format_advice(
    limit: GeneratorLimit, plan: RunPlan, workers: int, cores: int, machine_is_full: bool, has_tui: bool, remedy: str
) -> str:
    """Return advice on relieving the generator. A non-empty ``remedy`` replaces the advice about workers."""
    less_load = "a lower --rate" if plan.rate is not None else "fewer users" if plan.users > 1 else ""
    elsewhere = "workers on other machines (confman-tui worker)"
    if remedy:
        pass
    elif has_tui and not workers and cores >= 2 and (limit is GeneratorLimit.LAG or not machine_is_full):
        # one interpreter for both: while the TUI is drawn no request moves, however many cores are free
        remedy = "--workers 1 (a process separate from the dashboard)"
    elif machine_is_full or cores < 2:
        remedy = "a dedicated machine for the generator"
    elif not workers:
        remedy = "--workers 1 or more"
    elif limit is GeneratorLimit.WORKER:
        remedy = f"--workers {workers + 1}" if workers < cores else elsewhere
    else:
        remedy = "" if less_load else elsewhere
    return ", or ".join(part for part in (remedy, less_load) if part)


class GeneratorBoundDetector:
    """Decides from a run's samples, in order and without the warm-up, whether the run is generator-bound. Its advice
    depends on the plan's users, rate and workers, and on the ``cores`` that this program may use."""

    def __init__(self, plan: RunPlan, cores: int) -> None:
        self._plan = plan
        self._cores = cores
        self._current_period = _SaturatedPeriod()
        self._past_periods = _SaturatedPeriod()

    def add(self, sample: SecondSample, generator: GeneratorSample | None = None) -> bool:
        """Add the next second. Return True once per saturated period, when it has just become long enough."""
        if sample.warmup:
            return False
        if exceeded_limit(sample, generator) is None:
            self._end_period()
            return False
        counted = self._current_period.is_significant
        self._current_period.add(sample, generator)
        return self._current_period.is_significant and not counted

    def _end_period(self) -> None:
        if self._current_period.is_significant:
            self._past_periods.merge(self._current_period)
        if self._current_period.seconds:
            self._current_period = _SaturatedPeriod()

    @property
    def ongoing(self) -> GeneratorBound | None:
        """The finding for the current saturated period; None until that is long enough."""
        return (
            self._current_period.to_generator_bound(self._plan, self._cores)
            if self._current_period.is_significant
            else None
        )

    @property
    def verdict(self) -> GeneratorBound | None:
        """The finding for the whole run so far; None if the generator was not the limit."""
        whole = _SaturatedPeriod()
        whole.merge(self._past_periods)
        if self._current_period.is_significant:
            whole.merge(self._current_period)
        return whole.to_generator_bound(self._plan, self._cores) if whole.seconds else None
