"""Collects the samples of one side of a comparison from its saved runs.

A side is either all old runs or all new ones. A scenario gives one `Sample` for each repeat, and a feature's result
what its `Sampling` says. Beside the samples, the pool gathers what the comparison's notes are made of, such as faults,
changes of the load and lost writes.

Each repeat of ``--repeat`` is saved as a run of its own, and their manifests share a ``group``. Without a group, a
result gives the samples of all its repeats.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from statistics import median
from typing import ClassVar, Literal, Protocol

import msgspec

from confman_tui.core.errors import SkippedFileError, UsageError
from confman_tui.core.text.numbers import counted
from confman_tui.feature import feature_of_saved
from confman_tui.history.write_verdict import Verification
from confman_tui.results.comparison.conditions import conditions_of
from confman_tui.results.comparison.disturbances import faults_by_key, load_changes
from confman_tui.results.comparison.metrics import Sample, latest_run_sample, repetition_samples
from confman_tui.results.comparison.model import ComparisonNote, NoteRank, Side
from confman_tui.results.comparison.notes import notes_on_run
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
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

    def parent_result(self) -> ParentResult | None: ...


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
    def is_of_rounds(self) -> bool:
        return sampling_of(self.manifests[0]).sample_kind == "round"

    def add(self, manifest: Manifest, samples: Sequence[Sample]) -> None:
        """Add a saved run's samples, each with what only the manifest knows: when the run started, which repeats
        belong together, and by which rules they were counted."""
        self.manifests.append(manifest)
        invocation = manifest.group or manifest.id
        rules = manifest.counting_rules
        for sample in samples:
            self.samples.append(replace(sample, started=manifest.started, invocation=invocation, counting_rules=rules))


class Sampling:
    """How a kind of saved run gives samples to a comparison. This is a scenario's way, which a feature overrides."""

    sample_kind: ClassVar[Literal["run", "round"]] = "run"

    def pool(self, pooled: PooledSamples, run: SavedRun) -> None:
        """Add the run's samples to the pool. Raises UsageError if it has none."""
        result = run.result()
        if result is None:
            why = "its summary is missing" if run.manifest.complete else "it was aborted"
            raise UsageError(f"{run.id} has no results: {why}")
        # the per-second counts are needed only to tell which failures happened outside any fault or election
        seconds = run.measured_seconds() if result.outcome.failures else ()
        pool_result(pooled, run.manifest, result, seconds)


def sampling_of(manifest: Manifest) -> Sampling:
    return feature_of_saved(manifest).sampling() or Sampling()


def pool_runs(runs: Sequence[SavedRun]) -> PooledSamples:
    """Pool one side's runs, oldest first. A run without results gets a note; raises UsageError if no run has any."""
    pooled = PooledSamples()
    left_out: list[str] = []
    for run in sorted(runs, key=lambda saved: saved.manifest.started):
        try:
            sampling_of(run.manifest).pool(pooled, run)
        except UsageError as error:
            if len(runs) == 1:
                raise
            left_out.append(_left_out_text(run, error))
    if not pooled.manifests:
        raise UsageError("; ".join(left_out))
    if left_out:
        pooled.notes += [ComparisonNote(text) for text in left_out]
        pooled.notes.append(ComparisonNote("", "runs without results are left out", NoteRank.FLAWED_RUN))

    # Samples that were stopped early are used only if there are no others. So are those whose load stood still, which
    # means that the load generator was paused or this machine slept.
    sound = [sample for sample in pooled.samples if sample.completed and not sample.load_stood_still]
    if sound:
        pooled.notes += [ComparisonNote(text, text) for text in _texts_on_flawed(pooled.samples)]
        pooled.samples = sound
    elif not any(sample.completed for sample in pooled.samples):
        pooled.notes.append(ComparisonNote(f"{runs[0].id}: stopped early", "stopped early", NoteRank.FLAWED_RUN))
    return pooled


def _left_out_text(run: SavedRun, error: UsageError) -> str:
    """Say why a run is left out, with the run's ID in place of its folder's path."""
    why = error.problem if isinstance(error, SkippedFileError) else str(error)
    why = why.replace(f"{run.folder}/", f"{run.id}: ")
    return f"left out: {why}"


def _texts_on_flawed(samples: Sequence[Sample]) -> Iterator[str]:
    stopped_early = sum(not sample.completed for sample in samples)
    if stopped_early:
        were = "was" if stopped_early == 1 else "were"
        yield f"left out: {counted(stopped_early, 'run')} that {were} stopped early"
    stood_still = sum(sample.completed and sample.load_stood_still for sample in samples)
    if stood_still:
        yield f"left out: {counted(stood_still, 'run')} in which the load stood still"


def pool_result(
    pooled: PooledSamples, manifest: Manifest, result: ScenarioResult, seconds: Sequence[SecondsBucket] = ()
) -> None:
    """Add a scenario's result to the pool. ``seconds`` are the per-second counts of its last repeat."""
    pooled.add(manifest, _scenario_samples(manifest, result, seconds))
    pooled.load_changes |= load_changes(result)
    pooled.faults_by_key.add(" + ".join(sorted(faults_by_key(result))) or "none")

    outcome = result.outcome
    if outcome.p50_us is not None and outcome.p99_us is not None and not outcome.stopped_early:
        pooled.p50_by_run_us.append(outcome.p50_us)
        pooled.p99_by_run_us.append(outcome.p99_us)
    pooled.latency_histograms.append(outcome.histogram)

    for election in result.elections:
        if not election.stalled:  # in a stall, the old leader carried on and nobody was elected
            pooled.faults.add(election.fault.name if election.fault else "")
    pooled.notes += notes_on_run(manifest.id, result)
    pooled.lost += lost_or_diverged(result.verification)


def _scenario_samples(manifest: Manifest, result: ScenarioResult, seconds: Sequence[SecondsBucket]) -> list[Sample]:
    """Return a sample for each repeat that the saved run stands for, with the conditions under which it ran."""
    # in a group, the earlier repeats are saved runs of their own, so only the latest counts here
    samples = (latest_run_sample(result),) if manifest.group else repetition_samples(result)
    # The samples are those of the last repeat, or of all. A result without parts stands in for each of its repeats.
    sampled_runs = result.parts[-len(samples) :] or [result] * len(samples)
    *earlier_runs, last_run = sampled_runs
    conditions = [conditions_of(run) for run in earlier_runs]
    conditions.append(conditions_of(last_run, seconds))
    return [replace(sample, conditions=own) for sample, own in zip(samples, conditions, strict=False)]


def lost_or_diverged(verification: Verification | None) -> int:
    if verification is None:
        return 0
    return verification.lost + verification.diverged


def summarize_side(pooled: PooledSamples, sample_count: int) -> Side:
    """Describe the pooled runs. ``sample_count`` is the number of independent samples that they make."""
    labels = {run.label for run in pooled.manifests}
    entries = [sample.entries_before for sample in pooled.samples if sample.entries_before is not None]
    return Side(
        ids=tuple(run.id for run in pooled.manifests),
        label=labels.pop() if len(labels) == 1 else "",
        runs=len(pooled.samples),
        started=pooled.manifests[0].started,
        entries_before=sum(entries) / len(entries) if entries else None,
        sample_kind=sampling_of(pooled.manifests[0]).sample_kind,
        manifests=tuple(pooled.manifests),
        histograms=tuple(pooled.latency_histograms),
        samples=sample_count,
        p99_us=median(pooled.p99_by_run_us) if pooled.p99_by_run_us else None,
        p50_us=median(pooled.p50_by_run_us) if pooled.p50_by_run_us else None,
        lost=pooled.lost,
        conditions=tuple(sample.conditions for sample in pooled.samples if sample.conditions),
    )
