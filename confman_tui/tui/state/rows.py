"""The rows of the scenario table: one per scenario, with live metrics or the last run's results."""

from collections import Counter, deque
from dataclasses import dataclass, field, replace
from enum import StrEnum
from statistics import fmean

import msgspec

from confman_tui.clients.failure_causes import Cause
from confman_tui.measurement.failure_groups import FailureGroup, FailureTally
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorBound, GeneratorSample
from confman_tui.results.comparison.model import ComparisonVerdict
from confman_tui.results.model import ScenarioResult, ThresholdOutcome
from confman_tui.results.pacing import THINK_TIME, pacer_of
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.results.verdict import Verdict, verdict_of
from confman_tui.session.events import ScenarioStarted
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.scenarios import PRESETS, Scenario, Target, scenario_from_workload, shown_run_name
from confman_tui.settings.workload import Workload
from confman_tui.tui.state.latency_buckets import LatencyBuckets
from confman_tui.tui.text import clean
from confman_tui.tui.time_series.samples import has_a_rate
from confman_tui.tui.time_series.store import History

STAND_IN_SCENARIO = Scenario("", "", 10, 0.0, Target.LEADER, Workload.put_get(1.0, (0.05, 0.1)))
"""What a row assumes of a run that is of no known scenario."""
LIVE_HISTOGRAM_WINDOW_S = 15


class RowStatus(StrEnum):
    NOT_RUN = "never"
    QUEUED = "queued"
    RUNNING = "running"
    DONE = "done"
    STOPPED = "stopped"


class ComparisonMark(msgspec.Struct, frozen=True):
    """The verdict that ``C`` has on a row's run: better or worse."""

    verdict: ComparisonVerdict
    is_partial: bool
    """Whether another metric has the opposite verdict."""
    earlier_at: float
    """When the run that it is compared with began, in seconds since the epoch."""


@dataclass(slots=True)
class Row:
    scenario: Scenario
    status: RowStatus = RowStatus.NOT_RUN
    start_event: ScenarioStarted | None = None
    started_at: float | None = None
    """The zero of the run's time axis: the start of its first second, or of the run until that is known."""
    has_stale_reads: bool = False
    last_sample: SecondSample | None = None
    generator_sample: GeneratorSample | None = None
    """The load generator's CPU use and event-loop lag in the run's latest second."""
    requests: int = 0
    counted: int = 0
    """In a run with a count, how many of these requests have ended."""
    failures_by_cause: Counter[Cause] = field(default_factory=Counter)
    failures_so_far: FailureTally = field(default_factory=FailureTally)
    requests_per_node: Counter[str] = field(default_factory=Counter)
    requests_per_member: Counter[str] = field(default_factory=Counter)
    max_latency_us: int | None = None
    recent_latencies: deque[LatencyBuckets] = field(default_factory=lambda: deque(maxlen=LIVE_HISTOGRAM_WINDOW_S))
    result: ScenarioResult | None = None
    verdict: Verdict | None = None
    next_runs: NextRuns = field(default_factory=NextRuns)
    mark: ComparisonMark | None = None
    pacer: str = ""
    """What set the finished run's throughput; see `pacer_of`."""
    rate: float | None = None
    """The target requests per second of an open-loop run (its final value once ended); None for a closed loop."""
    changed_users: int | None = None
    """The running load's number of users, if it was changed since the start."""
    thresholds: tuple[ThresholdOutcome, ...] = ()
    generator_bound: GeneratorBound | None = None
    """Why the load generator was the bottleneck of the current or last run; None if it was not."""
    history: History | None = field(default=None, compare=False)
    """The data of its lanes and graphs, if the run is of a session before a hunt or an experiment."""
    saved: Row | None = None
    """The scenario's last run on this cluster from an earlier start of the program, until the scenario runs again."""

    def start(self, event: ScenarioStarted) -> None:
        self.status = RowStatus.RUNNING
        self.start_event = event
        self.started_at = event.at
        self.has_stale_reads = False
        self.last_sample = None
        self.generator_sample = None
        self.result = self.verdict = None
        self.mark = None
        self.requests = 0
        self.counted = 0
        self.failures_by_cause = Counter()
        self.failures_so_far = FailureTally()
        self.requests_per_node = Counter()
        self.requests_per_member = Counter()
        self.max_latency_us = None
        self.recent_latencies.clear()
        self.rate = event.rate
        self.changed_users = None
        self.generator_bound = None
        self.thresholds = ()
        self.history = None
        self.saved = None

    def add(self, sample: SecondSample) -> None:
        if self.last_sample is None and self.result is None:
            self.started_at = sample.start
        if self.last_sample is None or has_a_rate(sample):
            self.last_sample = sample
        self.requests += sample.ok + sample.failures
        self.counted = sample.counted or 0
        self.failures_by_cause.update(sample.failed)
        self.failures_so_far = self.failures_so_far.with_sample(sample)
        self.requests_per_node.update(sample.per_node)
        self.requests_per_member.update(sample.per_member)
        self.recent_latencies.append(LatencyBuckets(sample.latencies))
        if sample.max_us is not None:
            self.max_latency_us = max(self.max_latency_us or 0, sample.max_us)

    def end(self, result: ScenarioResult) -> None:
        self.status = RowStatus.STOPPED if result.outcome.stopped_early else RowStatus.DONE
        self.result = result
        self.last_sample = None
        self.recent_latencies.clear()
        self.generator_bound = result.generator_bound
        self.thresholds = result.thresholds
        self.verdict = verdict_of(result)
        self.mark = None
        self.pacer = pacer_of(result)

    def elapsed_s(self, now: float) -> float:
        """Return the time on the running load's clock. Only the first sample tells when the load began."""
        if self.started_at is None or self.last_sample is None:
            return 0.0
        return max(now - self.started_at, 0.0)

    def copy(self) -> Row:
        return replace(
            self,
            failures_by_cause=Counter(self.failures_by_cause),
            requests_per_node=Counter(self.requests_per_node),
            requests_per_member=Counter(self.requests_per_member),
            recent_latencies=deque(self.recent_latencies, maxlen=LIVE_HISTOGRAM_WINDOW_S),
        )

    @property
    def shown_saved(self) -> Row | None:
        """The `saved` run while the row shows it, which a queued row does not."""
        return self.saved if self.status is RowStatus.NOT_RUN else None

    @property
    def name(self) -> str:
        """The name of the row's run, or of its scenario until that runs."""
        run = self.result or self.start_event
        if self.status is RowStatus.QUEUED:
            return self.next_name
        if run is None:
            return self.scenario.name if self.saved is None else self.saved.name
        if self.changed_users is not None:
            return clean(shown_run_name(run.name, run.users, run.rate, users_changed=True), 60)
        return clean(run.shown_name, 60)

    @property
    def next_name(self) -> str:
        """The name that the scenario's next run gets with the present settings."""
        return shown_run_name(self.scenario.name, self.next_runs.users or 0, self.next_runs.rate)

    @property
    def span(self) -> tuple[float, float] | None:
        """The finished run's (start, end) times, warm-up included."""
        if self.result is None or self.status is RowStatus.QUEUED:
            return None
        began = first_request_at(self.result)
        if self.start_event is not None:
            began = max(began, self.start_event.at)  # a replayed run may lack `left_out_s`
        return began, self.result.outcome.ended

    @property
    def is_paced_by_think_time(self) -> bool:
        """Whether the users spend most of their time in think time, and the cluster has not held them up."""
        if self.status is RowStatus.QUEUED:
            return False
        if self.result is not None:
            return self.pacer == THINK_TIME
        sample = self.last_sample
        if sample is None or self.rate is not None or self.generator_bound is not None:
            return False
        thinking_users = sample.rps * fmean(self.scenario.wait_s)  # Little's law
        return thinking_users > sample.users / 2 and not sample.still_stalled

    @property
    def failure_groups(self) -> tuple[FailureGroup, ...]:
        """The `failures` by cause, node and reply."""
        if self.result is not None:
            return FailureTally.of_outcome(self.result.outcome).groups
        return self.failures_so_far.groups

    @property
    def failures(self) -> int:
        return self.result.outcome.failures if self.result else sum(self.failures_by_cause.values())


def row_of_result(result: ScenarioResult) -> Row:
    """Return a row for a finished run that has none in the table, such as a trial."""
    row = Row(replace(STAND_IN_SCENARIO, name=result.catalogue_name), rate=result.rate)
    row.end(result)
    return row


def workload_row(started: ScenarioStarted, key: str) -> Row:
    """Return a row with hotkey ``key`` for a started workload: a preset or, in a replay, a workload file."""
    named = scenario_from_workload(
        replace(STAND_IN_SCENARIO.workload, name=clean(started.name, 40), think_s=(0.0, 0.0)),  # it is not recorded
        started.users,
        started.duration_s or 0.0,
    )
    return Row(replace(next((preset for preset in PRESETS if preset.name == started.name), named), key=key))
