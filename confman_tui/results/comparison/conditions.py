"""What a comparison knows of a run besides its metrics and settings."""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from math import inf
from statistics import fmean, median
from typing import Literal

import msgspec

from confman_tui.clients.failure_causes import LOCAL_CAUSES, NOT_THE_CLUSTERS_CAUSES, Cause
from confman_tui.core.errors import Bottleneck
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results import lower_bounds
from confman_tui.results.comparison.disturbances import ClusterIncident, election_periods, fault_periods, incidents_in
from confman_tui.results.model import ReadRole, ScenarioResult
from confman_tui.results.node_timings import NodeTimings, node_timings_of
from confman_tui.results.pacing import pacer_of
from confman_tui.results.seconds_bucket import SecondsBucket

LARGE_FACTOR = 2.5
"""Single runs of an unchanged cluster differ by less, in throughput and p50."""
WARM_WRITES_FACTOR = 1.75
"""Replaces `LARGE_FACTOR` for runs that only write, on warm Confman nodes. Those differed by at most 1.3."""
COLD_FACTOR = 10.0
"""How much slower a side on cold nodes may be without any change. Confman's were up to 6.7 times slower."""
MIN_SUCCESSES = 50
_BUSIER_BY_SHARE = 0.15
_CLIENT_CAUSES = NOT_THE_CLUSTERS_CAUSES | LOCAL_CAUSES
_MIN_SUCCESSES_OF_NODE = 10
_MIN_SILENT_SHARE = 0.25
_MIN_SILENT_S = 2.0
"""A busy node misses polls for moments. One that is silent for this long, and for that share of a run, was absent."""
_HICCUP_S = 1.0
"""For how long an unchanged cluster may hold up its requests now and then, as for a slow fsync."""


class Flaw(StrEnum):
    """Why one run does not show the cluster's speed, if no `ClusterIncident` is the reason."""

    INVALID = "invalid results"
    FAULT = "a fault"
    SILENT_NODE = "a silent node"
    GENERATOR_BOUND = "generator limit"
    BUSY_MACHINE = "busy machine"
    NODES_FILL_MACHINE = "nodes fill machine"
    CPU_QUOTA = "CPU quota"
    MACHINE_LIMIT = "machine limit"
    CLIENT_FAILURES = "client errors"
    STOPPED = "an early stop"
    FEW_SUCCESSES = "few successes"
    MIXED_MEDIAN = "median of a mix"
    """Only of the p50 of reads and writes together, which can jump from one kind to the other."""


_FLAW_BY_BOTTLENECK = {
    Bottleneck.GENERATOR: Flaw.GENERATOR_BOUND,
    Bottleneck.OTHER_PROGRAMS: Flaw.BUSY_MACHINE,
    Bottleneck.NODES: Flaw.NODES_FILL_MACHINE,
    Bottleneck.CPU_QUOTA: Flaw.CPU_QUOTA,
    Bottleneck.UNKNOWN: Flaw.MACHINE_LIMIT,
    Bottleneck.NOT_RECORDED: Flaw.MACHINE_LIMIT,
}
MACHINE_FLAWS = frozenset(_FLAW_BY_BOTTLENECK.values())
_INCIDENTS_WITHOUT_PERIOD = frozenset((ClusterIncident.UNOBSERVED, ClusterIncident.MEMBERSHIP))


class RunConditions(msgspec.Struct, frozen=True):
    reads_ok: int
    writes_ok: int
    flaw: Flaw | ClusterIncident | None = None
    others_cpu_share: float | None = None
    """The share of the machine that other programs used."""
    read_role: ReadRole | None = None
    pacer: str = ""
    """What capped the throughput, such as think time."""
    node_timings: NodeTimings = msgspec.field(default_factory=dict)
    slowest_node_p50_us: int | None = None
    """None for a mix, in which the nodes get different kinds of requests."""
    requests: int = 0
    counted_failures: int = 0
    """The failed requests that are the cluster's, and are known to be outside any fault or election."""
    is_broken: bool = False
    """Whether it ran to its end without any success, which neither a fault nor the client explains."""
    counted_s: float | None = None
    """The window's length, if a count and not a duration has decided it."""
    has_rate: bool = False
    longest_downtime_s: float | None = None
    """0 if the run's writes saw none; None if it had neither."""
    is_downtime_lower_bound: bool = False
    largest_snapshot_bytes: int | None = None


def conditions_of(result: ScenarioResult, seconds: Sequence[SecondsBucket] = ()) -> RunConditions:
    """Without the run's measured ``seconds``, a fault or an election excuses all its failures."""
    machine = result.machine
    flaw = _flaw_of(result)
    without_downtime_s = 0.0 if result.outcome.writes_ok else None
    snapshots = () if result.snapshots is None else result.snapshots.times
    return RunConditions(
        reads_ok=result.outcome.reads_ok,
        writes_ok=result.outcome.writes_ok,
        flaw=flaw,
        others_cpu_share=machine.others / machine.cores if machine is not None and machine.cores else None,
        read_role=result.read_role,
        pacer=pacer_of(result),
        node_timings=node_timings_of(result),
        slowest_node_p50_us=_slowest_node_p50_us(result),
        requests=result.outcome.requests,
        counted_failures=_counted_failures(result, flaw, seconds),
        is_broken=_is_broken(result, flaw),
        counted_s=result.outcome.measured_s if result.outcome.requests == result.count else None,
        has_rate=result.rate is not None,
        longest_downtime_s=max((outage.seconds for outage in result.outages), default=without_downtime_s),
        is_downtime_lower_bound=bool(lower_bounds.of_downtime(result)),
        largest_snapshot_bytes=max(filter(None, (snapshot.size_bytes for snapshot in snapshots)), default=None),
    )


def _counted_failures(
    result: ScenarioResult, flaw: Flaw | ClusterIncident | None, seconds: Sequence[SecondsBucket]
) -> int:
    if flaw is Flaw.INVALID or result.load_standstills or _was_disturbed_at_unknown_time(result):
        return 0
    if flaw not in (Flaw.FAULT, ClusterIncident.ELECTION):
        return _failures_of_cluster(result.outcome)
    periods = [*election_periods(result), *fault_periods(result)]
    count = 0
    for second in seconds:
        first_sent = second.start - result.request_timeout_s
        if not any(start <= second.end and first_sent <= end for start, end in periods):
            count += second.failures - _failures_of_client(second.failed)
    return count


def _was_disturbed_at_unknown_time(result: ScenarioResult) -> bool:
    """A node that was silent or came back, without a fault of ours, may have been down for any part of the run."""
    absent = {*silent_nodes(result), *(recovery.node for recovery in result.returns)}
    with_fault = {fault.node for fault in result.faults}
    return bool(absent - with_fault or _INCIDENTS_WITHOUT_PERIOD.intersection(incidents_in(result)))


def _failures_of_cluster(outcome: RunOutcome) -> int:
    return outcome.failures - _failures_of_client(outcome.failures_by_cause)


def _failures_of_client(by_cause: Mapping[Cause, int]) -> int:
    return sum(by_cause.get(cause, 0) for cause in _CLIENT_CAUSES)


def _is_broken(result: ScenarioResult, flaw: Flaw | ClusterIncident | None) -> bool:
    """An election explains that nothing succeeded only if it did not end."""
    outcome = result.outcome
    if outcome.stopped_early or flaw in (Flaw.INVALID, Flaw.FAULT, ClusterIncident.UNOBSERVED):
        return False
    if any(election.serving_s is None and not election.stalled for election in result.elections):
        return False
    return outcome.failures == outcome.requests and _failures_of_cluster(outcome) > outcome.failures / 2


def _slowest_node_p50_us(result: ScenarioResult) -> int | None:
    outcome = result.outcome
    if outcome.reads_ok and outcome.writes_ok:
        return None
    nodes = outcome.by_member or outcome.by_node
    return max((node.p50_us for node in nodes if node.p50_us and node.ok >= _MIN_SUCCESSES_OF_NODE), default=None)


def silent_nodes(result: ScenarioResult) -> list[str]:
    """This is all that shows of a fault on a follower that somebody else has caused."""
    limit_s = max(_MIN_SILENT_S, _MIN_SILENT_SHARE * result.duration_s)
    return [time.node for time in result.node_times if time.down_s >= limit_s]


def had_silent_node(result: ScenarioResult) -> bool:
    return bool(silent_nodes(result))


def _flaw_of(result: ScenarioResult) -> Flaw | ClusterIncident | None:
    outcome = result.outcome
    if outcome.invalid:
        return Flaw.INVALID
    if result.load_standstills:  # which no fault or election explains
        return ClusterIncident.UNOBSERVED
    if result.faults or result.fault_schedule:
        return Flaw.FAULT
    if incidents := incidents_in(result):
        return incidents[0]
    if had_silent_node(result):
        return Flaw.SILENT_NODE
    if result.generator_bound is not None:
        return _FLAW_BY_BOTTLENECK[result.generator_bound.bottleneck]
    if _failures_of_client(outcome.failures_by_cause):
        return Flaw.CLIENT_FAILURES
    if outcome.stopped_early:
        return Flaw.STOPPED
    return Flaw.FEW_SUCCESSES if outcome.requests - outcome.failures < MIN_SUCCESSES else None


def side_with_slow_node(old: Sequence[RunConditions], new: Sequence[RunConditions]) -> Literal["old", "new"] | None:
    """Return the side whose slowest node was far slower than the other side's. That side can still look faster: while
    the users of slow followers wait, those of the leader have the machine to themselves, and send most requests."""
    before = [run.slowest_node_p50_us for run in old if run.slowest_node_p50_us]
    after = [run.slowest_node_p50_us for run in new if run.slowest_node_p50_us]
    if not (before and after):
        return None
    if fmean(after) >= LARGE_FACTOR * fmean(before):
        return "new"
    return "old" if fmean(before) >= LARGE_FACTOR * fmean(after) else None


def are_too_short(old: Sequence[RunConditions], new: Sequence[RunConditions]) -> bool:
    """Return whether one hiccup can explain any difference in the speed of runs with a count.

    Example: 100 requests take 0.1 s, or 0.6 s if the server halts once. But no halt explains 0.1 s against 1.5 s. A
    rate sets the length whatever happens, so such runs are only too short if a hiccup can cover all of one."""
    lengths_s = []
    for runs in (old, new):
        counted_s = [run.counted_s for run in runs if run.counted_s is not None]
        lengths_s.append(median(counted_s) if counted_s else inf)
    short_s = _HICCUP_S if any(run.has_rate for run in (*old, *new)) else 2 * _HICCUP_S
    return min(lengths_s) < short_s and max(lengths_s) - min(lengths_s) < _HICCUP_S


def was_busier(runs: Sequence[RunConditions], others: Sequence[RunConditions]) -> bool:
    """Return whether other programs are known to have taken clearly more of the machine during ``runs``."""
    own_shares = [run.others_cpu_share for run in runs if run.others_cpu_share is not None]
    other_shares = [run.others_cpu_share for run in others if run.others_cpu_share is not None]
    return bool(own_shares and other_shares) and fmean(own_shares) - fmean(other_shares) >= _BUSIER_BY_SHARE


def read_roles_differ(runs: Sequence[RunConditions], others: Sequence[RunConditions]) -> bool:
    own_roles = {run.read_role for run in runs if run.read_role}
    other_roles = {run.read_role for run in others if run.read_role}
    return bool(own_roles and other_roles) and len(own_roles | other_roles) > 1
