"""What a comparison knows of a run besides its metrics and settings."""

from __future__ import annotations

from enum import StrEnum

import msgspec

from confman_tui.load.run_model.failure_causes import NOT_THE_CLUSTERS_CAUSES
from confman_tui.results.comparison.disturbances import ClusterIncident, incidents_in
from confman_tui.results.model import ReadRole, ScenarioResult
from confman_tui.results.node_timings import NodeTimings, node_timings_of
from confman_tui.results.pacing import pacer_of

MIN_SUCCESSES = 50
_MIN_SUCCESSES_OF_NODE = 10
_MIN_SILENT_SHARE = 0.25
_MIN_SILENT_S = 2.0
"""A busy node misses polls for moments. One that is silent for this long, and for that share of a run, was absent."""


class Flaw(StrEnum):
    """Why one run does not show the cluster's speed, if no `ClusterIncident` is the reason."""

    INVALID = "invalid results"
    FAULT = "a fault"
    SILENT_NODE = "a silent node"
    GENERATOR_BOUND = "generator limit"
    CLIENT_FAILURES = "client errors"
    STOPPED = "an early stop"
    FEW_SUCCESSES = "few successes"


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


def conditions_of(result: ScenarioResult) -> RunConditions:
    machine = result.machine
    return RunConditions(
        reads_ok=result.outcome.reads_ok,
        writes_ok=result.outcome.writes_ok,
        flaw=_flaw_of(result),
        others_cpu_share=machine.others / machine.cores if machine is not None and machine.cores else None,
        read_role=result.read_role,
        pacer=pacer_of(result),
        node_timings=node_timings_of(result),
        slowest_node_p50_us=_slowest_node_p50_us(result),
    )


def _slowest_node_p50_us(result: ScenarioResult) -> int | None:
    outcome = result.outcome
    if outcome.reads_ok and outcome.writes_ok:
        return None
    nodes = outcome.by_member or outcome.by_node
    return max((node.p50_us for node in nodes if node.p50_us and node.ok >= _MIN_SUCCESSES_OF_NODE), default=None)


def had_silent_node(result: ScenarioResult) -> bool:
    """This is all that shows of a fault on a follower that somebody else has caused."""
    limit_s = max(_MIN_SILENT_S, _MIN_SILENT_SHARE * result.duration_s)
    return any(time.down_s >= limit_s for time in result.node_times)


def _flaw_of(result: ScenarioResult) -> Flaw | ClusterIncident | None:
    outcome = result.outcome
    if outcome.invalid:
        return Flaw.INVALID
    if result.faults or result.fault_schedule:
        return Flaw.FAULT
    if incidents := incidents_in(result):
        return incidents[0]
    if had_silent_node(result):
        return Flaw.SILENT_NODE
    if result.generator_bound is not None:
        return Flaw.GENERATOR_BOUND
    if any(map(outcome.failures_by_cause.get, NOT_THE_CLUSTERS_CAUSES)):
        return Flaw.CLIENT_FAILURES
    if outcome.stopped_early:
        return Flaw.STOPPED
    return Flaw.FEW_SUCCESSES if outcome.requests - outcome.failures < MIN_SUCCESSES else None
