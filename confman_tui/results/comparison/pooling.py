"""Collects the samples of one side of a comparison from its saved runs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from statistics import median
from typing import Protocol

import msgspec

from confman_tui.core.errors import SkippedFileError, UsageError
from confman_tui.core.text.numbers import counted
from confman_tui.results.comparison import earlier_rule
from confman_tui.results.comparison.conditions import conditions_of
from confman_tui.results.comparison.disturbances import faults_by_key, load_changes
from confman_tui.results.comparison.metrics import (
    Sample,
    latest_run_sample,
    repetition_samples,
    round_sample,
)
from confman_tui.results.comparison.model import (
    ComparisonNote,
    NoteRank,
    Side,
)
from confman_tui.results.comparison.notes import notes_on_run
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import DrillResult, DrillRound, RunSeries, ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.seconds_bucket import SecondsBucket


class SavedRun(Protocol):
    """What a comparison reads of a saved run. Reading a damaged result raises UsageError; an absent one is None."""

    @property
    def manifest(self) -> Manifest: ...
    @property
    def folder(self) -> Path: ...
    @property
    def id(self) -> str: ...
    def result(self) -> ScenarioResult | None: ...
    def measured_seconds(self) -> Sequence[SecondsBucket]: ...
    def drill(self) -> DrillResult | None: ...
    def series(self) -> RunSeries | None: ...


class PooledSamples(msgspec.Struct):
    """The samples collected from all old runs, or from all new runs, of a comparison."""

    manifests: list[Manifest] = msgspec.field(default_factory=list)
    samples: list[Sample] = msgspec.field(default_factory=list)
    faults: set[str] = msgspec.field(default_factory=set)
    """The fault kinds that caused the elections; an empty string means no injected fault."""
    faults_by_key: set[str] = msgspec.field(default_factory=set)
    """For each run, the faults that the user injected by key, such as ``kill``, or ``none``."""
    load_changes: set[str] = msgspec.field(default_factory=set)
    latency_histograms: list[str] = msgspec.field(default_factory=list)
    p50_by_run_us: list[int] = msgspec.field(default_factory=list)
    p99_by_run_us: list[int] = msgspec.field(default_factory=list)
    lost: int = 0
    """The number of acknowledged writes that were lost or diverged."""
    notes: list[ComparisonNote] = msgspec.field(default_factory=list)

    @property
    def is_drill(self) -> bool:
        return self.manifests[0].kind is RunKind.DRILL

    @property
    def lower_bounds(self) -> set[str]:
        return {name for sample in self.samples for name in sample.lower_bounds}

    def use_oldest_rule(self, all_samples: Sequence[Sample]) -> None:
        self.samples = earlier_rule.by_oldest_rule(self.samples, all_samples, self.manifests[0])

    def add(self, manifest: Manifest, samples: Sequence[Sample]) -> None:
        self.manifests.append(manifest)
        invocation = manifest.group or manifest.id
        may_count_queue = manifest.may_count_queue_and_probe
        for sample in samples:
            sample = replace(sample, started=manifest.started, invocation=invocation, may_count_queue=may_count_queue)
            self.samples.append(sample)


def pool_runs(runs: Sequence[SavedRun]) -> PooledSamples:
    pooled = PooledSamples()
    left_out = list[str]()
    for run in sorted(runs, key=lambda stored: stored.manifest.started):
        try:
            {"drill": _pool_drill, "series": _pool_capacity}.get(run.manifest.kind, _pool_scenario)(pooled, run)
        except UsageError as error:
            if len(runs) == 1:
                raise
            why = error.problem if isinstance(error, SkippedFileError) else str(error)
            left_out.append(f"left out: {why.replace(f'{run.folder}/', f'{run.id}: ')}")
    if not pooled.manifests:
        raise UsageError("; ".join(left_out))
    pooled.notes += map(ComparisonNote, left_out)
    if left_out:
        pooled.notes.append(ComparisonNote("", "runs without results are left out", NoteRank.FLAWED_RUN))
    if whole := [sample for sample in pooled.samples if sample.completed and not sample.load_stood_still]:
        pooled.notes += (ComparisonNote(text, text) for text in _texts_on_incomplete(pooled.samples))
        pooled.samples = whole
    elif not any(sample.completed for sample in pooled.samples):
        pooled.notes.append(ComparisonNote(f"{runs[0].id}: stopped early", "stopped early", NoteRank.FLAWED_RUN))
    return pooled


def _texts_on_incomplete(samples: Sequence[Sample]) -> Iterator[str]:
    if stopped := sum(not sample.completed for sample in samples):
        yield f"left out: {counted(stopped, 'run')} that {'were' if stopped != 1 else 'was'} stopped early"
    if still := sum(sample.completed and sample.load_stood_still for sample in samples):
        yield f"left out: {counted(still, 'run')} in which the load stood still"


def _pool_scenario(pooled: PooledSamples, run: SavedRun) -> None:
    result = run.result()
    if result is None:
        why = "its summary is missing" if run.manifest.complete else "it was aborted"
        raise UsageError(f"{run.id} has no results: {why}")
    pool_result(pooled, run.manifest, result, run.measured_seconds() if result.outcome.failures else ())


def pool_result(
    pooled: PooledSamples, manifest: Manifest, result: ScenarioResult, seconds: Sequence[SecondsBucket] = ()
) -> None:
    """The ``seconds`` are those of the last repeat."""
    # if each repeat has its own folder, its metrics are those of that run alone
    samples = (latest_run_sample(result),) if manifest.group else repetition_samples(result)
    runs = result.parts[-len(samples) :] or [result] * len(samples)
    conditions = [*map(conditions_of, runs[:-1]), conditions_of(runs[-1], seconds)]
    pooled.add(manifest, [replace(sample, conditions=own) for sample, own in zip(samples, conditions, strict=False)])
    pooled.load_changes |= load_changes(result)
    pooled.faults_by_key.add(" + ".join(sorted(faults_by_key(result))) or "none")
    if result.outcome.p50_us is not None and result.outcome.p99_us is not None and not result.outcome.stopped_early:
        pooled.p50_by_run_us.append(result.outcome.p50_us)
        pooled.p99_by_run_us.append(result.outcome.p99_us)
    pooled.latency_histograms.append(result.outcome.histogram)
    elections = (election for election in result.elections if not election.stalled)
    pooled.faults |= {election.fault.name if election.fault else "" for election in elections}
    pooled.notes += notes_on_run(manifest.id, result)
    if result.verification is not None:
        pooled.lost += result.verification.lost + result.verification.diverged


def _pool_capacity(pooled: PooledSamples, run: SavedRun) -> None:
    series = run.series()
    if series is None or (found := series.capacity) is None or not series.points:
        raise UsageError(f"{run.id} has no results: it was aborted")
    results = [point.results[0] for point in series.points]
    values = {"capacity_rps": found.rps or 0}
    sample = Sample(values, run.manifest.started, results[0].entries_before, not series.stopped_early)
    pooled.add(run.manifest, [replace(sample, lower_bounds=tuple(values)) if found.is_lower_bound else sample])
    if found.is_lower_bound or found.is_unreliable or not found.confirmed:
        pooled.notes.append(ComparisonNote(f"{run.id}: {found.result_text}", found.result_text, NoteRank.FLAWED_RUN))
    pooled.lost += sum(check.lost + check.diverged for result in results if (check := result.verification))


def _pool_drill(pooled: PooledSamples, run: SavedRun) -> None:
    ended = run.drill()
    rounds: list[DrillRound] = [] if ended is None else [round_ for round_ in ended.rounds if round_.judged]
    if ended is None or not rounds:
        raise UsageError(f"{run.id} has no round that could be checked")
    manifest = run.manifest
    pooled.add(manifest, [round_sample(round_, manifest.started, manifest.entries_before) for round_ in rounds])
    pooled.faults |= {round_.fault.name if round_.fault else "" for round_ in rounds}
    if ended.load is not None:
        pooled.load_changes |= load_changes(ended.load)
    if (verification := ended.measured.verification) is not None:
        pooled.lost += verification.lost + verification.diverged


def summarize_side(pooled: PooledSamples, sample_count: int) -> Side:
    labels = {run.label for run in pooled.manifests}
    entries = [sample.entries_before for sample in pooled.samples if sample.entries_before is not None]
    return Side(
        ids=tuple(run.id for run in pooled.manifests),
        label=labels.pop() if len(labels) == 1 else "",
        runs=len(pooled.samples),
        started=pooled.manifests[0].started,
        entries_before=sum(entries) / len(entries) if entries else None,
        sample_kind="round" if pooled.is_drill else "run",
        manifests=tuple(pooled.manifests),
        histograms=tuple(pooled.latency_histograms),
        samples=sample_count,
        p99_us=median(pooled.p99_by_run_us) if pooled.p99_by_run_us else None,
        p50_us=median(pooled.p50_by_run_us) if pooled.p50_by_run_us else None,
        lost=pooled.lost,
        conditions=tuple(sample.conditions for sample in pooled.samples if sample.conditions),
    )
