"""The content of a report on one run. Texts have no control characters; each format does its own escaping."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from confman_tui.cluster.elections import Election
from confman_tui.history.finding import Finding
from confman_tui.presentation.graphs.chart_data import TimeChartData
from confman_tui.presentation.overview.tiles import SummaryTile as SummaryTile
from confman_tui.presentation.tables.model import Table, Tone
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.verdict import ABORTED, Verdict, verdict_of
from confman_tui.storage.files.timeline_rows import Timeline


@dataclass(frozen=True, slots=True)
class RunData:
    """The saved data of one run, as far as it could be read."""

    id: str
    kind: str = "scenario"
    """``scenario``, ``step``, ``series``, ``drill`` or ``sweep``."""
    label: str = ""
    complete: bool = True
    """False if the run was killed before its end."""
    result: ScenarioResult | None = None
    drill: DrillEnded | None = None
    series: RunSeries | None = None
    timeline: Timeline = field(default_factory=Timeline)
    """The per-second samples of throughput, latency and failures."""
    run_timeline: RunTimeline = field(default_factory=RunTimeline)
    """The run's elections, faults and node states, built from its recorded events; empty if they can't be read."""
    environment: Mapping[str, Any] = field(default_factory=dict)
    """How the run was measured: ``settings``, ``machine``, ``versions``, ``cluster``."""
    started: float | None = None
    """The start time in seconds since the epoch; used for runs without a result."""
    problems: tuple[str, ...] = ()
    """Warnings about the saved data, such as files that could not be read."""
    monitoring_headline: str = ""
    """The summary line of a ``confman-tui watch`` run; empty for other runs."""
    saved_verdict: Verdict = ABORTED
    """The verdict to show if the run has no result."""
    system: str = "Confman"
    """The name of the system under test, without its version."""

    @property
    def final_result(self) -> ScenarioResult | DrillEnded | RunSeries | None:
        """The series, drill or scenario result; None if the run was aborted."""
        return self.series or self.drill or self.result

    @property
    def results(self) -> list[ScenarioResult]:
        """The run's own scenario result or, for a series, the results of all steps."""
        return [self.result] if self.result is not None else self.series.results if self.series else []

    @property
    def verdict(self) -> Verdict:
        return self.saved_verdict if self.final_result is None else verdict_of(self.final_result)


@dataclass(frozen=True, slots=True)
class RunReport:
    name: str
    id: str
    label: str
    about: tuple[str, ...]
    """The start time, cluster and data tier, as short phrases for the line below the title."""
    verdict: str
    """The run's overall result, such as passed or failed, with the first reason for it."""
    tone: Tone
    headline: str
    """The verdict and main metrics in one line, such as ``passed: 116.6 req/s, p99 3.4 ms``."""
    facts: tuple[SummaryTile, ...]
    """The key metrics shown at the top of the report."""
    warnings: tuple[str, ...]
    findings: tuple[Finding, ...]
    """The results of the correctness checks, such as durability."""
    thresholds: Table
    series: RunSeries | None
    time_chart_data: TimeChartData | None
    """None if the run recorded no times."""
    result: ScenarioResult | None
    elections: tuple[Election, ...]
    """The elections of all repeats and drill rounds."""
    wide_tables: Sequence[Table]
    """The tables that need the full page width: series steps, drill rounds, elections and cluster health."""
    tables: Sequence[Table]
    """The tables of normal width: incidents, write verification and request metrics."""
    small_tables: Sequence[Table]
    """Tables that describe how the run was measured."""
    limits: tuple[str, ...]
    """Caveats about the results, one sentence each."""
