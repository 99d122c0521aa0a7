"""`RunSeries`: runs that differ in one setting."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import chain
from typing import Any, NamedTuple, Self, override

from confman_tui.core.errors import EXIT_OK
from confman_tui.findings.finding import Finding
from confman_tui.results.headline_metric import HeadlineMetric
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.parent import ParentResult, SavedEvidence
from confman_tui.results.reasons.of_runs import SeriesStoppedEarly
from confman_tui.results.tree import runs_in, with_run
from confman_tui.results.verdict import own_reasons, reasons_of_part
from confman_tui.results.verdict_reason import VerdictReason


@dataclass(frozen=True, slots=True)
class SeriesPoint:
    """One step of a series, with a result per scenario."""

    value: int
    """Users, bytes, rate, or the intended key count (`ScenarioResult.entries_before` has the actual one)."""
    results: tuple[ScenarioResult, ...]


class SeriesAnswer(NamedTuple):
    """What a search has found so far."""

    headline: HeadlineMetric
    step: ScenarioResult | None
    """The step whose rate and latency stand for the whole search; None if no rate has passed."""
    is_lower_bound: bool


@dataclass(frozen=True, slots=True)
class RunSeries(ParentResult):
    """Runs of ``step_s`` seconds each that differ in one setting. ``run_id`` is empty if the series was not saved."""

    kind: SeriesKind
    scenarios: tuple[str, ...]
    tier: str
    step_s: float
    """0 if only a count ended the runs."""
    wanted: tuple[int, ...]
    """The planned values of the varied setting, one per step, in order."""
    points: tuple[SeriesPoint, ...]
    stopped_early: bool = False
    files: tuple[str, ...] = ()
    run_id: str = ""
    own_findings: tuple[Finding, ...] = ()

    @property
    def results(self) -> list[ScenarioResult]:
        return [result for point in self.points for result in point.results]

    @property
    def title(self) -> str:
        varied = "key count" if self.kind is SeriesKind.ENTRIES else self.kind
        return f"{', '.join(self.scenarios)} against {varied}"

    # -- a search overrides these: it chooses each step from the earlier ones, to find one answer

    @property
    def answer(self) -> SeriesAnswer | None:
        return None

    @property
    def is_searching(self) -> bool:
        """Whether it has chosen a further step, so that its `answer` is not final."""
        return False

    def findings_on_steps(self) -> Iterator[Finding]:
        """Yield what follows from all steps together."""
        if self.stopped_early:
            yield Finding.of_statement(EXIT_OK, SeriesStoppedEarly(steps=len(self.points), of=len(self.wanted)))

    def json_fields(self) -> dict[str, Any]:
        """Return the fields that its JSON has beside those of every series."""
        return {}

    # -- ParentResult

    @property
    @override
    def runs(self) -> list[ScenarioResult]:
        return list(chain.from_iterable(map(runs_in, self.results)))

    @property
    @override
    def saved_id(self) -> str:
        return self.run_id

    @property
    @override
    def was_stopped(self) -> bool:
        return self.stopped_early

    @property
    @override
    def file_identity(self) -> object:
        return self.tier, self.kind, self.scenarios

    @override
    def with_run(self, run: ScenarioResult) -> Self:
        return self._with_each_step(lambda step: with_run(step, run))

    @override
    def with_own_findings(self, findings: Iterable[Finding]) -> Self:
        return replace(self, own_findings=(*self.own_findings, *findings))

    @override
    def completed(self, evidence: SavedEvidence) -> Self:
        return self._with_each_step(evidence.in_step)

    def _with_each_step(self, change: Callable[[ScenarioResult], ScenarioResult]) -> Self:
        points = (replace(point, results=tuple(map(change, point.results))) for point in self.points)
        return replace(self, points=tuple(points))

    @override
    def verdict_reasons(self) -> Iterator[VerdictReason]:
        for point in self.points:
            for step in point.results:
                yield from reasons_of_part(self, step, f"{step.name} at {point.value:,}")
        yield from own_reasons(self, (*self.own_findings, *self.findings_on_steps()))
