"""Defines when a rate counts as sustained in a capacity search, and classifies trials by that."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

import msgspec

from confman_tui.core.errors import Bottleneck, Reason, UsageError
from confman_tui.measurement.bottleneck import CPU_LIMIT, HIGH_CPU_WAIT, LOWER_RATE, REMEDIES, GeneratorStrain
from confman_tui.results.capacity import Trial, TrialOutcome
from confman_tui.results.model import ScenarioResult, ThresholdState, Unit
from confman_tui.results.thresholds.evaluation import check_against_result
from confman_tui.results.thresholds.grammar import Threshold, parse
from confman_tui.results.thresholds.metrics import MetricFamily, operation_kinds_of
from confman_tui.results.thresholds.observed import LOAD_STOOD_STILL
from confman_tui.results.thresholds.text import current_value_text, format_threshold_value, threshold_failure_text
from confman_tui.settings.scenarios import Scenario

DEFAULT_LATENCY_THRESHOLD = "requests.p(99)<50ms"
DEFAULT_FAILURE_THRESHOLD = "failures.rate<0.1%"
_NO_ELECTION_THRESHOLD = "elections.count==0 abort"
MAX_BACKLOG_SHARE = 0.03
"""A trial that ends with more than this share of its requests still queued did not keep up."""
_MAX_BUSY_CONNECTIONS_SHARE = 0.8
"""A trial has too few connections if its rate would keep more than this fraction of them busy without queueing."""


class CapacityObjective(msgspec.Struct, frozen=True):
    """The thresholds that a rate must pass in a capacity search."""

    thresholds: tuple[Threshold, ...]
    """Checked in each trial; the first is the latency threshold."""
    throughput_thresholds: tuple[Threshold, ...]
    """Thresholds such as ``write.rps>1000``, which are checked only once, at the highest sustained rate."""
    text: str
    """The requirements as shown to the user, such as ``p99 < 50 ms``."""

    @classmethod
    def of(cls, thresholds: Iterable[Threshold], scenario: Scenario, step_s: float) -> CapacityObjective:
        """Build the objective from the scenario's thresholds, with defaults for latency and failures. Raises UsageError
        if a threshold's sliding window applies to throughput or is longer than a trial (``step_s`` seconds)."""
        given = [replace(one, scenario=None) for one in thresholds if applies_to_trials(one, scenario)]
        for one in given:
            if one.window_s is not None and (one.window_s > step_s or _is_throughput(one)):
                why = "is not possible on throughput" if _is_throughput(one) else "must be no longer than --step"
                raise UsageError(f"--threshold '{one}': in a capacity search, a window {why}")
        each = sorted((one for one in given if not _is_throughput(one)), key=lambda one: not _is_latency(one))
        if not any(map(_is_latency, each)):
            each.insert(0, parse(DEFAULT_LATENCY_THRESHOLD))
        text = " and ".join(_requirement_text(one, scenario) for one in each)
        failures = (one for one in each if one.definition.family is MetricFamily.FAILURES)
        if not any(_covers_all_operations(one, scenario.workload.mix) for one in failures):
            each.append(parse(DEFAULT_FAILURE_THRESHOLD))
        return cls((*each, parse(_NO_ELECTION_THRESHOLD)), tuple(filter(_is_throughput, given)), text)

    @property
    def latency_limit_s(self) -> float:
        return self.thresholds[0].limit / 1e6

    def throughput_failures(self, best: ScenarioResult) -> tuple[str, ...]:
        """Return a message for each throughput threshold that the ``best`` trial fails."""
        return tuple(
            threshold_failure_text(result)
            for one in self.throughput_thresholds
            if (result := check_against_result(one, best)).failed
        )

    def classify_trial(self, result: ScenarioResult, step_s: float, idle_s: float, *, new_term: bool = False) -> Trial:
        """Classify a run of ``step_s`` planned seconds. ``idle_s`` is the median latency without queueing; ``new_term``
        means that the term rose, even if no election has been measured yet."""
        rate = round(result.rate or 0)
        if result.faults or result.rate_changes:
            return Trial(rate, TrialOutcome.VOID, "a fault was injected" if result.faults else "its rate was changed")
        if result.load_standstills and not _generator_was_busy(result):
            return Trial(rate, TrialOutcome.VOID, LOAD_STOOD_STILL)
        if new_term or any(not one.stalled for one in result.elections):
            return with_machine_of(result, Trial(rate, TrialOutcome.ELECTION, "election"))
        if result.outcome.invalid or (result.outcome.stopped_early and not result.aborted):
            return Trial(rate, TrialOutcome.VOID, result.note)
        return with_machine_of(result, self._classify_valid_trial(result, rate, step_s, idle_s))

    def _classify_valid_trial(self, result: ScenarioResult, rate: int, step_s: float, idle_s: float) -> Trial:
        if result.load_standstills:  # a generator that is overloaded would do so again
            return Trial(rate, TrialOutcome.GENERATOR)
        behind = fell_behind(result, step_s, idle_s)
        failed = [
            f"{parse(one.expression).aggregate_name} {current_value_text(one)}"
            for one in result.thresholds
            if one.failed
        ]
        if not (failed or behind):
            if any(threshold.state is ThresholdState.INCONCLUSIVE for threshold in result.thresholds):
                return Trial(rate, TrialOutcome.VOID, Reason.THRESHOLD_INCONCLUSIVE.value)
            return Trial(rate, TrialOutcome.SUSTAINED)
        if rate * idle_s > _MAX_BUSY_CONNECTIONS_SHARE * result.users and idle_s < self.latency_limit_s:
            return Trial(
                rate,
                TrialOutcome.GENERATOR,
                f"{result.users} connections were too few: try more --users",
                Bottleneck.GENERATOR,
            )
        if _generator_was_busy(result) or (not behind and self._event_loop_lag_explains_latency(result)):
            return Trial(rate, TrialOutcome.GENERATOR)
        return Trial(rate, TrialOutcome.OVERLOADED, failed[0] if failed else "requests piled up")

    def _event_loop_lag_explains_latency(self, result: ScenarioResult) -> bool:
        lag = result.generator.gauges.get("hub_lag_ms") if result.generator is not None else None
        if lag is None or lag.max / 1000 < self.latency_limit_s / 2:
            return False
        return all(
            one.unit is Unit.MICROSECONDS and one.value is not None and one.value - lag.max * 1000 < one.limit
            for one in result.thresholds
            if one.failed
        )


def applies_to_trials(threshold: Threshold, scenario: Scenario) -> bool:
    """Return whether a threshold can be checked in the scenario's trials; thresholds on election timings can't."""
    metric = threshold.definition
    has_requests = not operation_kinds_of(metric.selection).isdisjoint(scenario.workload.mix)
    of_election = metric.family is MetricFamily.ELECTIONS and bool(metric.field)
    return threshold.scenario in (None, scenario.name) and has_requests and not of_election


def fell_behind(result: ScenarioResult, step_s: float, idle_s: float) -> bool:
    """Return whether requests piled up in a trial of ``step_s`` planned seconds, so that a longer run would fail any
    latency limit. ``idle_s`` is the median latency without queueing."""
    outcome, slack_s = result.outcome, MAX_BACKLOG_SHARE * (result.warmup_s + step_s)
    queued_s = result.duration_s - step_s - idle_s + outcome.not_started / (result.rate or 1)
    # A growing queue delays the median by half its final length; a hiccup at the end does not.
    growing = (outcome.p50_us or 0) / 1e6 - idle_s > slack_s / 2
    return (queued_s > slack_s and growing) or outcome.unserved > MAX_BACKLOG_SHARE * outcome.requests


def _generator_was_busy(result: ScenarioResult) -> bool:
    """Detect a saturated generator, even in trials too short for `ScenarioResult.generator_bound`."""
    strains = result.generator.strains if result.generator is not None else []
    return result.generator_bound is not None or any(
        strain.wait > max(HIGH_CPU_WAIT, 2 * strain.cpu) or strain.cpu + strain.wait > CPU_LIMIT for strain in strains
    )


def with_machine_of(result: ScenarioResult, trial: Trial) -> Trial:
    """Return the trial with what its run measured of this machine: the bottleneck, and whether it was busy."""
    use = result.generator
    if trial.outcome is TrialOutcome.GENERATOR and not trial.bottleneck:
        strains = [GeneratorStrain(0.0, 0.0, None)] if use is None else use.strains
        strain = max(strains, key=lambda strain: strain.cpu + strain.wait)
        bound = result.generator_bound
        bottleneck = strain.bottleneck if bound is None else bound.bottleneck
        workers = 0 if use is None else len(use.worker_cpu)
        remedy = strain.remedy(workers) if bottleneck is strain.bottleneck else REMEDIES[bottleneck]
        if bound is not None and bound.fitting_advice:  # which knows the workers' machines, and what ran out
            remedy = bound.fitting_advice.removesuffix(f", or {LOWER_RATE}")
        trial = replace(trial, reason=f"{bottleneck.label}: try {remedy}", bottleneck=bottleneck)
    machine = result.machine
    starves_nodes = machine is not None and machine.filled_by is Bottleneck.OTHER_PROGRAMS and machine.nodes > 0
    return replace(trial, on_busy_machine=starves_nodes or trial.bottleneck is Bottleneck.OTHER_PROGRAMS)


def _is_latency(threshold: Threshold) -> bool:
    return threshold.definition.family is MetricFamily.LATENCY and threshold.measured_in is Unit.MICROSECONDS


def _is_throughput(threshold: Threshold) -> bool:
    return threshold.definition.family is MetricFamily.LATENCY and not _is_latency(threshold)


def _covers_all_operations(threshold: Threshold, operations: Iterable[str]) -> bool:
    return operation_kinds_of(threshold.definition.selection).issuperset(operations)


def requirement_name(threshold: Threshold, operations: Iterable[str]) -> str:
    """Return what a threshold limits, such as ``p99``, or ``write p99`` if it covers only some of the operations."""
    if not _is_latency(threshold):
        return threshold.aggregate_name
    name = threshold.aggregation if threshold.percent is None else f"p{threshold.percent:g}"
    return name if _covers_all_operations(threshold, operations) else f"{threshold.metric} {name}"


def _requirement_text(threshold: Threshold, scenario: Scenario) -> str:
    name = requirement_name(threshold, scenario.workload.mix)
    window = f" in every {threshold.window_s} s" if threshold.window_s else ""
    return f"{name} {threshold.operator} {format_threshold_value(threshold.limit, threshold.measured_in)}{window}"
