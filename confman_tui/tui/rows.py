"""The rows of the scenario table: one per scenario, with live figures while it runs and the results afterwards."""

from __future__ import annotations

from collections import Counter, deque
from dataclasses import dataclass, field, replace
from enum import StrEnum

from confman_tui.load.run_model import Cause, SecondSample
from confman_tui.load.saturation import GeneratorBound, GeneratorSample
from confman_tui.results.model import ScenarioResult, ThresholdResult
from confman_tui.results.verdict import Verdict, verdict_of
from confman_tui.session.events import ScenarioStarted
from confman_tui.settings.scenarios import PRESETS, Scenario, Target, custom
from confman_tui.tui.charts.latency_classes import LatencyClasses
from confman_tui.tui.text import clean

DRILL = Scenario("e", "drill", 10, 0.0, Target.LEADER, 1.0, (0.05, 0.1))
"""The load of an election drill, shown as a row while the drill is running."""


LATEST_S = 15
"""Seconds of a run whose latencies the live histogram shows."""


class RowStatus(StrEnum):
    """The state of a scenario in this session."""

    NEVER = "never"
    QUEUED = "queued"
    RUNNING = "running"
    DONE = "done"
    STOPPED = "stopped"
    """Stopped before its planned end."""


@dataclass(slots=True)
class Row:
    """One scenario's row."""

    scenario: Scenario
    status: RowStatus = RowStatus.NEVER
    started: ScenarioStarted | None = None
    sample: SecondSample | None = None
    """The last second of the present run."""
    generator: GeneratorSample | None = None
    """What this program and its machine used in about the same second."""
    requests: int = 0
    """Requests that have ended in the present run."""
    failed: Counter[Cause] = field(default_factory=Counter)
    error_texts: Counter[str] = field(default_factory=Counter)
    per_node: Counter[str] = field(default_factory=Counter)
    max_us: int | None = None
    latest: deque[LatencyClasses] = field(default_factory=lambda: deque(maxlen=LATEST_S))
    """The latencies of the last seconds of the present run."""
    result: ScenarioResult | None = None
    """The result of the last finished run."""
    verdict: Verdict | None = None
    """The verdict on it."""
    rate: float | None = None
    """Open loop: requests per second asked for, now or at the last run's end. None: closed loop."""
    thresholds: tuple[ThresholdResult, ...] = ()
    """The thresholds' present state, or their final one after the run."""
    limit: GeneratorBound | None = None
    """Why the generator is or was the limit of the present or last run."""

    def start(self, event: ScenarioStarted) -> None:
        """A run of this scenario begins: clear the figures of an earlier one."""
        self.status = RowStatus.RUNNING
        self.started = event
        self.sample = None
        self.generator = None
        self.result = self.verdict = None
        self.requests = 0
        self.failed = Counter()
        self.error_texts = Counter()
        self.per_node = Counter()
        self.max_us = None
        self.latest.clear()
        self.rate = event.rate
        self.limit = None
        self.thresholds = ()

    def add(self, sample: SecondSample) -> None:
        """Take a second of the run."""
        self.sample = sample
        self.requests += sample.ok + sample.failures
        self.failed.update(sample.failed)
        self.error_texts.update(sample.error_texts)
        self.per_node.update(sample.per_node)
        self.latest.append(LatencyClasses(sample.latencies))
        if sample.max_us is not None:
            self.max_us = max(self.max_us or 0, sample.max_us)

    def end(self, result: ScenarioResult) -> None:
        """Take the final figures of the run."""
        self.status = RowStatus.STOPPED if result.outcome.stopped_early else RowStatus.DONE
        self.result = result
        self.sample = None
        self.latest.clear()
        self.limit = result.generator_bound
        self.thresholds = result.thresholds
        self.verdict = verdict_of(result)

    def copy(self) -> Row:
        """An independent copy, for a held view."""
        return replace(
            self,
            failed=Counter(self.failed),
            error_texts=Counter(self.error_texts),
            per_node=Counter(self.per_node),
            latest=deque(self.latest, maxlen=LATEST_S),
        )

    @property
    def failures(self) -> int:
        """Failed requests of the present or last run."""
        return self.result.outcome.failures if self.result else sum(self.failed.values())


def workload_row(started: ScenarioStarted, key: str) -> Row:
    """A row for a run that has none yet: a preset, or in a replay a workload file, of which only the name is known."""
    named = custom(replace(DRILL.workload, name=clean(started.name, 40)), started.users, started.duration_s or 0.0)
    return Row(replace(next((preset for preset in PRESETS if preset.name == started.name), named), key=key))
