"""Defines when a rate counts as sustained in a capacity search, and classifies trials by that.

A capacity search runs short *trials* at different rates. Its *objective* is the thresholds that a trial must pass. A
trial that fails them counts against the cluster (`TrialOutcome.OVERLOADED`) only if the load generator can't be the
cause (`TrialOutcome.GENERATOR`). A trial that was disturbed says nothing either way (`TrialOutcome.VOID`).
"""

from collections.abc import Iterable
from dataclasses import replace
from math import ceil

import msgspec

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.errors import Bottleneck, Reason, UsageError
from confman_tui.features.capacity.trials import Trial, TrialOutcome
from confman_tui.measurement.bottleneck import CPU_LIMIT, HIGH_CPU_WAIT, LOWER_RATE, REMEDIES, GeneratorStrain
from confman_tui.results.model import ScenarioResult, ThresholdState, Unit
from confman_tui.results.thresholds.evaluation import check_against_result
from confman_tui.results.thresholds.fixed_rate import applies_to_trials, fell_behind
from confman_tui.results.thresholds.grammar import Threshold, parse
from confman_tui.results.thresholds.metrics import MetricFamily, operation_kinds_of
from confman_tui.results.thresholds.observed import LOAD_STOOD_STILL
from confman_tui.results.thresholds.text import current_value_text, format_threshold_value, threshold_failure_text
from confman_tui.settings.scenarios import Scenario

DEFAULT_LATENCY_THRESHOLD = "requests.p(99)<50ms"
DEFAULT_FAILURE_THRESHOLD = "failures.rate<0.1%"
_NO_ELECTION_THRESHOLD = "elections.count==0 abort"
MIN_TRIAL_REQUESTS = 100
"""A trial below the search's first rate has at least this many requests."""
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
        """Build the objective from the user's thresholds that apply to the scenario.

        - A threshold on throughput, such as ``write.rps>1000``, is set aside for the end of the search. Each trial at
          a lower rate would fail it.
        - Any latency threshold replaces the default for latency.
        - The default for failures is replaced only by a threshold that covers all of the scenario's operations. In
          ``mixed-10u``, ``read.failures.rate<1%`` alone would let a rate pass at which every write fails.
        - An election always ends a trial.

        Raises UsageError if a threshold's sliding window applies to throughput or is longer than a trial (``step_s``
        seconds).
        """
        given = []
        for threshold in thresholds:
            if applies_to_trials(threshold, scenario):
                given.append(replace(threshold, scenario=None))
        for threshold in given:
            _refuse_unfit_window(threshold, step_s)
        on_throughput = tuple(threshold for threshold in given if _is_throughput(threshold))
        on_latency = [threshold for threshold in given if _is_latency(threshold)] or [parse(DEFAULT_LATENCY_THRESHOLD)]
        others = [threshold for threshold in given if not _is_latency(threshold) and not _is_throughput(threshold)]

        for_each_trial = on_latency + others
        text = " and ".join(_requirement_text(threshold, scenario) for threshold in for_each_trial)
        on_failures = [threshold for threshold in others if threshold.definition.family is MetricFamily.FAILURES]
        if not any(_covers_all_operations(threshold, scenario.workload.mix) for threshold in on_failures):
            for_each_trial.append(parse(DEFAULT_FAILURE_THRESHOLD))
        for_each_trial.append(parse(_NO_ELECTION_THRESHOLD))
        return cls(tuple(for_each_trial), on_throughput, text)

    @property
    def latency_limit_s(self) -> float:
        return self.thresholds[0].limit / 1e6

    def trial_length_s(self, rate: int, first_rate: int, step_s: float) -> float:
        """Return how long a trial at this rate lasts: ``step_s``, or longer if the search has had to go below its
        ``first_rate``. Otherwise it would go on down until a trial had so few requests that it passed by luck.

        Such a trial has `MIN_TRIAL_REQUESTS`. A higher percentile gets more, such as 1,000 for a p99.9, but no more
        than the first trial had.
        """
        if rate >= first_rate:
            return step_s
        percents = [threshold.percent for threshold in self.thresholds if threshold.percent is not None]
        for_percentile = max((round(100 / (100 - percent)) for percent in percents if percent < 100), default=0)
        requests = max(MIN_TRIAL_REQUESTS, min(for_percentile, first_rate * step_s))
        return max(step_s, float(ceil(requests / rate)))

    def throughput_failures(self, best: ScenarioResult) -> tuple[str, ...]:
        """Return a message for each throughput threshold that the ``best`` trial fails."""
        outcomes = [check_against_result(threshold, best) for threshold in self.throughput_thresholds]
        return tuple(threshold_failure_text(outcome) for outcome in outcomes if outcome.failed)

    def classify_trial(self, result: ScenarioResult, step_s: float, idle_s: float, *, new_term: bool = False) -> Trial:
        """Classify a run of ``step_s`` planned seconds. ``idle_s`` is the median latency without queueing; ``new_term``
        means that the term rose, even if no election has been measured yet.

        The thresholds decide only if none of these happened, and the first that did gives the outcome:

        - A fault was injected, or the rate was changed. The trial is void, even with an election: if the user kills
          the leader at 400 writes/s, that rate has not caused the election.
        - The load stood still although the generator was not busy, as after ^Z. The trial is void.
        - Its requests were denied. The trial is void.
        - There was an election. The load is taken as its cause, and the search stays below this rate. A stall after
          which the same leader continued is no election.
        - The run was cut short, or did not make its load (a worker died, for example). The trial is void, unless a
          threshold with ``abort`` ended it: that is an ordinary failure.
        """
        rate = round(result.rate or 0)
        if result.faults or result.rate_changes:
            return Trial(rate, TrialOutcome.VOID, "a fault was injected" if result.faults else "its rate was changed")
        if result.load_standstills and not _generator_was_busy(result):
            return Trial(rate, TrialOutcome.VOID, LOAD_STOOD_STILL)
        if was_denied(result):
            return Trial(rate, TrialOutcome.VOID, "its requests were denied")
        if new_term or any(not election.stalled for election in result.elections):
            return with_machine_of(result, Trial(rate, TrialOutcome.ELECTION, "election"))
        if result.outcome.invalid or (result.outcome.stopped_early and not result.aborted):
            return Trial(rate, TrialOutcome.VOID, result.note)
        return with_machine_of(result, self._classify_valid_trial(result, rate, step_s, idle_s))

    def _classify_valid_trial(self, result: ScenarioResult, rate: int, step_s: float, idle_s: float) -> Trial:
        """Classify an undisturbed trial as sustained, or else decide whether the cluster or our side was the limit."""
        # Here the load stood still because the generator was busy, which would happen again if the trial were repeated.
        if result.load_standstills:
            return Trial(rate, TrialOutcome.GENERATOR)
        piled_up = fell_behind(result, step_s, idle_s)
        failure_texts = [
            f"{parse(threshold.expression).aggregate_name} {current_value_text(threshold)}"
            for threshold in result.thresholds
            # A rate is not sustained either if so many requests time out that the latency is unknown.
            if threshold.failed or threshold.unanswered
        ]
        if not failure_texts and not piled_up:
            if any(threshold.state is ThresholdState.INCONCLUSIVE for threshold in result.thresholds):
                return Trial(rate, TrialOutcome.VOID, Reason.THRESHOLD_INCONCLUSIVE.value)
            return Trial(rate, TrialOutcome.SUSTAINED)

        # The rate was not sustained. Blame the cluster only if nothing on our side explains that.
        # By Little's law, 88 writes/s of 30 ms each keep 2.6 connections busy, so 2 users can't send them. But more
        # users don't help if even the idle cluster is slower than the latency limit.
        busy_connections = rate * idle_s
        if busy_connections > _MAX_BUSY_CONNECTIONS_SHARE * result.users and idle_s < self.latency_limit_s:
            advice = f"{result.users} connections were too few: try more --users"
            return Trial(rate, TrialOutcome.GENERATOR, advice, Bottleneck.GENERATOR)
        if _generator_was_busy(result) or (not piled_up and self._event_loop_lag_explains_latency(result)):
            return Trial(rate, TrialOutcome.GENERATOR)
        return Trial(rate, TrialOutcome.OVERLOADED, failure_texts[0] if failure_texts else "requests piled up")

    def _event_loop_lag_explains_latency(self, result: ScenarioResult) -> bool:
        """Return whether only latencies failed, and would have passed without the generator's own worst delay.

        With a limit of 50 ms, an event-loop lag of 30 ms explains a p99 of 70 ms, but not one of 90 ms. A lag below
        half the limit is never taken as the cause.
        """
        lag_ms = result.generator.gauges.get("hub_lag_ms") if result.generator is not None else None
        if lag_ms is None or lag_ms.max / 1000 < self.latency_limit_s / 2:
            return False
        lag_us = lag_ms.max * 1000
        return all(
            threshold.unit is Unit.MICROSECONDS
            and threshold.value is not None
            and threshold.value - lag_us < threshold.limit
            and not threshold.unanswered
            for threshold in result.thresholds
            if threshold.failed or threshold.unanswered
        )


def _refuse_unfit_window(threshold: Threshold, step_s: float) -> None:
    if threshold.window_s is None:
        return
    if _is_throughput(threshold):
        raise UsageError(f"--threshold '{threshold}': in a capacity search, a window is not possible on throughput")
    if threshold.window_s > step_s:
        raise UsageError(f"--threshold '{threshold}': in a capacity search, a window must be no longer than --step")


def was_denied(trial: ScenarioResult) -> bool:
    """Return whether the trial had more failed requests than its thresholds allow, and most of them were denied. No
    rate helps against that."""
    failed = (parse(threshold.expression) for threshold in trial.thresholds if threshold.failed)
    has_too_many_failures = any(threshold.definition.family is MetricFamily.FAILURES for threshold in failed)
    return has_too_many_failures and 2 * trial.outcome.failures_by_cause.get(Cause.DENIED, 0) > trial.outcome.failures


def _generator_was_busy(result: ScenarioResult) -> bool:
    """Detect a saturated generator, even in trials too short for `ScenarioResult.generator_bound`. A strain has the CPU
    that a load process used (``cpu``), and the share of time in which it waited for a core (``wait``)."""
    strains = result.generator.strains if result.generator is not None else []
    return result.generator_bound is not None or any(
        strain.wait > max(HIGH_CPU_WAIT, 2 * strain.cpu) or strain.cpu + strain.wait > CPU_LIMIT for strain in strains
    )


def with_machine_of(result: ScenarioResult, trial: Trial) -> Trial:
    """Return the trial with two facts added: what limited the generator, if that was the limit, and whether other
    programs took CPU that the generator or local nodes needed."""
    if trial.outcome is TrialOutcome.GENERATOR and not trial.bottleneck:
        bottleneck, remedy = _bottleneck_and_remedy(result)
        trial = replace(trial, reason=f"{bottleneck.label}: try {remedy}", bottleneck=bottleneck)
    machine = result.machine
    starves_nodes = machine is not None and machine.filled_by is Bottleneck.OTHER_PROGRAMS and machine.nodes > 0
    return replace(trial, on_busy_machine=starves_nodes or trial.bottleneck is Bottleneck.OTHER_PROGRAMS)


def _bottleneck_and_remedy(result: ScenarioResult) -> tuple[Bottleneck, str]:
    """Return what limited the generator: as the run's own analysis says, or else its most strained process."""
    strains = [GeneratorStrain(0.0, 0.0, None)]
    workers = 0
    if result.generator is not None:
        strains = list(result.generator.strains)
        workers = len(result.generator.worker_cpu)
    worst = max(strains, key=lambda strain: strain.cpu + strain.wait)

    bound = result.generator_bound
    # The run's own advice comes first, because it takes into account the workers' machines and what ran out.
    if bound is not None and bound.advice:
        return bound.bottleneck, bound.advice.removesuffix(f", or {LOWER_RATE}")
    if bound is not None and bound.bottleneck is not worst.bottleneck:
        return bound.bottleneck, REMEDIES[bound.bottleneck]
    return worst.bottleneck, worst.remedy(workers)


def _is_latency(threshold: Threshold) -> bool:
    return threshold.definition.family is MetricFamily.LATENCY and threshold.measured_in is Unit.MICROSECONDS


def _is_throughput(threshold: Threshold) -> bool:
    # The metrics of this family, such as ``write``, also have aggregations that are no times: ``rps`` and ``count``.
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
