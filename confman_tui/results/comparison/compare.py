"""Compares two sets of saved runs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from statistics import median
from typing import Protocol

from confman_tui.core.errors import Bottleneck, SkippedFileError, UsageError
from confman_tui.core.text.numbers import plural_s
from confman_tui.load.run_model.failure_causes import CAUSE_TEXT, NOT_THE_CLUSTERS_CAUSES
from confman_tui.results.comparison import earlier_rule
from confman_tui.results.comparison.comparability import (
    began_with_same_keys,
    cluster_differences,
    differ_in_key_count,
    key_count_differences,
    minor_differences,
    setting_differences,
)
from confman_tui.results.comparison.disturbances import faults_by_key, had_unplanned_incident, load_changes
from confman_tui.results.comparison.drift import compare_samples, independent_samples
from confman_tui.results.comparison.metrics import (
    ELECTION_METRICS,
    OVERALL_LATENCIES,
    READ_LATENCIES,
    WRITE_LATENCIES,
    Sample,
    latest_run_sample,
    metrics_to_compare,
    repetition_samples,
    round_sample,
)
from confman_tui.results.comparison.model import (
    REPEAT_WITH_SAME_SETTINGS,
    ComparedMetric,
    ComparisonVerdict,
    MetricComparison,
    NotComparableError,
    RunComparison,
    Side,
)
from confman_tui.results.comparison.withheld import without_unproven_verdicts
from confman_tui.results.formatting import one_line
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import DrillEnded, DrillRound, RunSeries, ScenarioResult
from confman_tui.results.related_runs import EXPERIMENT, HUNT, SERIES_KINDS
from confman_tui.results.statistics.joint_test import has_enough_runs
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.results.timeline.incident_text import generator_bound_text
from confman_tui.results.verdict import State, label_of
from confman_tui.settings.setting import PROGRAM


class SavedRun(Protocol):
    """What a comparison reads of a saved run. Reading a damaged result raises UsageError; an absent one is None."""

    @property
    def manifest(self) -> Manifest: ...
    @property
    def folder(self) -> Path: ...
    @property
    def id(self) -> str: ...
    def result(self) -> ScenarioResult | None: ...
    def drill(self) -> DrillEnded | None: ...
    def series(self) -> RunSeries | None: ...


@dataclass(slots=True)
class _PooledSamples:
    """The samples collected from all old runs, or from all new runs, of a comparison."""

    manifests: list[Manifest] = field(default_factory=list)
    samples: list[Sample] = field(default_factory=list)
    faults: set[str] = field(default_factory=set)
    """The fault kinds that caused the elections; an empty string means no injected fault."""
    faults_by_key: set[str] = field(default_factory=set)
    """For each run, the faults that the user injected by key, such as ``kill``, or ``none``."""
    load_changes: set[str] = field(default_factory=set)
    latency_histograms: list[str] = field(default_factory=list)
    p99_by_run_us: list[int] = field(default_factory=list)
    lost: int = 0
    """The number of acknowledged writes that were lost or diverged."""
    notes: list[str] = field(default_factory=list)

    @property
    def lower_bounds(self) -> set[str]:
        return {name for sample in self.samples for name in sample.lower_bounds}

    def use_earlier_rule(self) -> None:
        self.samples = [earlier_rule.by_earlier_rule(sample, self.manifests[0]) for sample in self.samples]
        self.notes.append(earlier_rule.NOTE)

    def add(self, manifest: Manifest, samples: Sequence[Sample]) -> None:
        self.manifests.append(manifest)
        invocation = manifest.group or manifest.id
        self.samples += [replace(one, started=manifest.started, invocation=invocation) for one in samples]


def compare_runs(old: Sequence[SavedRun], new: Sequence[SavedRun], *, anyway: bool = False) -> RunComparison:
    """Compare two non-empty, disjoint sets of runs of one scenario, or of drills, metric by metric. Damaged or
    stopped runs are left out with a note, if their set has usable runs. Raises UsageError for
    an unusable set, and NotComparableError if the sets' load differs, unless ``anyway`` is set. Runs of suites that
    began with the same data may differ in their key counts, and then get no verdict."""
    _validate_sides(old, new)
    before = _pool_runs(old)
    after = _pool_runs(new)
    rules_differ = earlier_rule.rules_differ([*before.samples, *after.samples])
    if rules_differ:
        before.use_earlier_rule()
        after.use_earlier_rule()
    old_samples, new_samples = independent_samples(before.samples, after.samples)
    old_side = _summarize_side(before, len(old_samples))
    new_side = _summarize_side(after, len(new_samples))
    name = _comparison_name(before, after)
    obstacles = _obstacles(before, after, anyway=anyway)
    reasons = [reason for found in obstacles.values() for reason in found]
    if reasons and not anyway:
        raise NotComparableError(name, reasons, "; ".join(obstacles))
    metrics = metrics_to_compare([sample.values for sample in (*before.samples, *after.samples)])
    notes = [
        *before.notes,
        *after.notes,
        *minor_differences(before.manifests, after.manifests),
        *_lost_writes_note(before, after),
    ]
    if not _is_drill(before) and before.faults and after.faults and before.faults != after.faults:
        metrics = [metric for metric in metrics if metric not in ELECTION_METRICS]
        notes.append(
            f"the elections are of different faults ({_fault_kinds_text(before)} against "
            f"{_fault_kinds_text(after)}): not compared"
        )
    omitted = _omitted_percentiles_note(before, metrics)
    notes.append(omitted)
    compared = compare_samples(metrics, old_samples, new_samples)
    compared = without_unproven_verdicts(compared, before.lower_bounds, after.lower_bounds)
    if rules_differ:
        compared = tuple(earlier_rule.without_gain_by_rule(row, before.manifests, after.manifests) for row in compared)
    if differ_in_key_count(old_side, new_side) and not anyway:
        compared = tuple(map(_without_verdict, compared))
    notes += _too_few_samples_notes(compared, old_side, new_side)
    changed = tuple(
        difference for difference in cluster_differences(before.manifests, after.manifests) if difference not in reasons
    )
    failures = (*_failed_runs_note("old", old), *_failed_runs_note("new", new))
    remarked = tuple(dict.fromkeys(filter(None, notes)))
    return RunComparison(
        name, old_side, new_side, compared, tuple(reasons), remarked, changed, failures, omitted_metrics_note=omitted
    )


def are_comparable(old: tuple[Manifest, ScenarioResult], new: tuple[Manifest, ScenarioResult]) -> bool:
    """Return whether `compare_runs` accepts these two runs of a scenario, whose results need not be saved yet."""
    before = _PooledSamples()
    after = _PooledSamples()
    _pool_result(before, *old)
    _pool_result(after, *new)
    return not _obstacles(before, after)


def _obstacles(before: _PooledSamples, after: _PooledSamples, *, anyway: bool = False) -> dict[str, list[str]]:
    """Return the reasons why the sides are not comparable, grouped by their remedy. ``anyway`` asks for verdicts, to
    which key counts are an obstacle even in suites."""
    old_side, new_side = (_summarize_side(side, len(side.samples)) for side in (before, after))
    may_differ_in_keys = began_with_same_keys([*before.manifests, *after.manifests]) and not anyway
    reasons_by_remedy = {
        REPEAT_WITH_SAME_SETTINGS: setting_differences(before.manifests, after.manifests),
        "start both from the seeded data, with --fresh or the dashboard's reset": (
            [] if may_differ_in_keys else key_count_differences(old_side, new_side)
        ),
        "run both drills with the same --fault": _drill_fault_differences(before, after),
        "repeat the run without a fault, or schedule the same in both with --faults": _key_fault_differences(
            before, after
        ),
        "repeat the run, and set its users or rate before it starts": _changed_load_reasons(before, after),
    }
    return {remedy: reasons for remedy, reasons in reasons_by_remedy.items() if reasons}


def _without_verdict(compared: MetricComparison) -> MetricComparison:
    verdict = ComparisonVerdict.KEYS_DIFFER
    return replace(compared, shift_low=None, shift_high=None, p=None, adjusted_p=None, verdict=verdict)


def _failed_runs_note(side_name: str, runs: Sequence[SavedRun]) -> list[str]:
    failed = [run.manifest.metrics.verdict for run in runs if run.manifest.metrics.state == State.FAILED]
    why = one_line(", ".join(dict.fromkeys(map(label_of, failed))), 200)
    return [f"{len(failed)} of {len(runs)} {side_name} runs failed: {why}"] if failed else []


def _validate_sides(old: Sequence[SavedRun], new: Sequence[SavedRun]) -> None:
    if not old or not new:
        raise UsageError("a comparison needs a run on each side")
    earlier = {(run.id, run.manifest.copy_identity) for run in old}  # directories of different runs may have one name
    if twice := [run.id for run in new if (run.id, run.manifest.copy_identity) in earlier]:
        raise UsageError(f"{min(twice)} is on both sides; a run can't be compared with itself")
    for run in (*old, *new):
        if run.manifest.kind == EXPERIMENT:
            raise UsageError(f"{run.id} is an experiment, which compares its own sides: `{PROGRAM} runs show` shows it")
        if run.manifest.kind == HUNT:
            raise UsageError(f"{run.id} is a hunt, which measures no speed: `{PROGRAM} runs show` shows it")
        if run.manifest.kind in SERIES_KINDS and not run.manifest.objective:
            raise UsageError(f"{run.id} is a {run.manifest.kind}: its steps can be compared, each with another run")
    drills = [run for run in (*old, *new) if run.manifest.kind == "drill"]
    others = [run for run in (*old, *new) if run.manifest.kind != "drill"]
    if drills and others:
        raise UsageError(
            f"{drills[0].id} is a drill and {others[0].id} a run of a scenario: they have no metrics in common; "
            "name two drills, or two runs of one scenario"
        )


def _pool_runs(runs: Sequence[SavedRun]) -> _PooledSamples:
    pooled = _PooledSamples()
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
    pooled.notes += left_out
    whole = [sample for sample in pooled.samples if sample.completed]
    if 0 < len(whole) < len(pooled.samples):
        left = len(pooled.samples) - len(whole)
        pooled.notes.append(f"left out: {left} run{plural_s(left)} that {'were' if left != 1 else 'was'} stopped early")
        pooled.samples = whole
    elif not whole:
        pooled.notes.append(f"{runs[0].id}: stopped early")
    return pooled


def _pool_scenario(pooled: _PooledSamples, run: SavedRun) -> None:
    result = run.result()
    if result is None:
        why = "its summary is missing" if run.manifest.complete else "it was aborted"
        raise UsageError(f"{run.id} has no results: {why}")
    _pool_result(pooled, run.manifest, result)


def _pool_result(pooled: _PooledSamples, manifest: Manifest, result: ScenarioResult) -> None:
    # if each repeat has its own folder, its metrics are those of that run alone
    samples = (latest_run_sample(result),) if manifest.group else repetition_samples(result)
    pooled.add(manifest, samples)
    pooled.load_changes |= load_changes(result)
    pooled.faults_by_key.add(" + ".join(sorted(faults_by_key(result))) or "none")
    if result.outcome.p99_us is not None and not result.outcome.stopped_early:
        pooled.p99_by_run_us.append(result.outcome.p99_us)
    pooled.latency_histograms.append(result.outcome.histogram)
    pooled.faults |= {one.fault.name if one.fault else "" for one in result.elections if not one.stalled}
    pooled.notes += _unreliable_result_notes(manifest.id, result)
    if result.verification is not None:
        pooled.lost += result.verification.lost + result.verification.diverged


def _pool_capacity(pooled: _PooledSamples, run: SavedRun) -> None:
    series = run.series()
    if series is None or (found := series.capacity) is None or not series.points:
        raise UsageError(f"{run.id} has no results: it was aborted")
    results = [point.results[0] for point in series.points]
    values = {"capacity_rps": found.rps or 0}
    sample = Sample(values, run.manifest.started, results[0].entries_before, not series.stopped_early)
    pooled.add(run.manifest, [replace(sample, lower_bounds=tuple(values)) if found.is_lower_bound else sample])
    if found.is_lower_bound or found.is_unreliable or not found.confirmed:
        pooled.notes.append(f"{run.id}: {found.result_text}")
    pooled.lost += sum(check.lost + check.diverged for result in results if (check := result.verification))


def _pool_drill(pooled: _PooledSamples, run: SavedRun) -> None:
    ended = run.drill()
    rounds: list[DrillRound] = [] if ended is None else [round_ for round_ in ended.rounds if round_.judged]
    if ended is None or not rounds:
        raise UsageError(f"{run.id} has no round that could be checked")
    pooled.add(run.manifest, [round_sample(one, run.manifest.started, run.manifest.entries_before) for one in rounds])
    pooled.faults |= {one.fault.name if one.fault else "" for one in rounds}
    if ended.load is not None:
        pooled.load_changes |= load_changes(ended.load)
    if (verification := ended.measured.verification) is not None:
        pooled.lost += verification.lost + verification.diverged


def _unreliable_result_notes(run_id: str, result: ScenarioResult) -> list[str]:
    notes = []
    if result.generator_bound is not None:
        notes.append(f"{run_id}: {generator_bound_text(result.generator_bound)}")
    elif (machine := result.machine) is not None and machine.filled_by is Bottleneck.OTHER_PROGRAMS:
        notes.append(f"{run_id}: {machine.filled_by.label}: {machine.users_text}")
    for cause in sorted(NOT_THE_CLUSTERS_CAUSES):
        if count := result.outcome.failures_by_cause.get(cause):
            failed = f"{count:,} of {result.outcome.requests:,} requests failed ({CAUSE_TEXT[cause]})"
            notes.append(f"{run_id}: {failed}, so the run did not measure the cluster alone")
    if result.outcome.invalid:
        notes.append(f"{run_id}: the results are invalid: {result.outcome.invalid}")
    if result.trend is not None:
        notes.append(f"{run_id}: {not_steady_text(result.trend)}")
    injected = result.faults or any(one.fault for one in result.elections)
    if had_unplanned_incident(result) and not injected:
        notes.append(f"{run_id}: the cluster had an election, downtime or a change of nodes that nobody planned")
    return notes


def _is_drill(pooled: _PooledSamples) -> bool:
    return pooled.manifests[0].kind == "drill"


def _summarize_side(pooled: _PooledSamples, sample_count: int) -> Side:
    labels = {run.label for run in pooled.manifests}
    entries = [sample.entries_before for sample in pooled.samples if sample.entries_before is not None]
    return Side(
        ids=tuple(run.id for run in pooled.manifests),
        label=labels.pop() if len(labels) == 1 else "",
        runs=len(pooled.samples),
        started=pooled.manifests[0].started,
        entries_before=sum(entries) / len(entries) if entries else None,
        sample_kind="round" if _is_drill(pooled) else "run",
        manifests=tuple(pooled.manifests),
        histograms=tuple(pooled.latency_histograms),
        samples=sample_count,
        p99_us=median(pooled.p99_by_run_us) if pooled.p99_by_run_us else None,
    )


def _comparison_name(before: _PooledSamples, after: _PooledSamples) -> str:
    names = [side.manifests[0].scenario or side.manifests[0].kind for side in (before, after)]
    return " against ".join(dict.fromkeys(one_line(name, 60) for name in names))


def _drill_fault_differences(before: _PooledSamples, after: _PooledSamples) -> list[str]:
    if not _is_drill(before) or before.faults == after.faults:
        return []
    return [f"faults: {_fault_kinds_text(before)} against {_fault_kinds_text(after)}"]


def _key_fault_differences(before: _PooledSamples, after: _PooledSamples) -> list[str]:
    if len(before.faults_by_key | after.faults_by_key) <= 1:
        return []
    old, new = (" and ".join(sorted(side.faults_by_key)) for side in (before, after))
    return [f"faults injected by hand: {old} against {new}"]


def _changed_load_reasons(before: _PooledSamples, after: _PooledSamples) -> list[str]:
    """Refuse a load that was changed by key even if both sides have one: no two such runs are alike."""
    return [f"{change} during a run" for change in sorted(before.load_changes | after.load_changes)]


def _fault_kinds_text(pooled: _PooledSamples) -> str:
    return " and ".join(sorted(fault or "no injected fault" for fault in pooled.faults))


def _lost_writes_note(before: _PooledSamples, after: _PooledSamples) -> list[str]:
    """Report any lost write: unlike other metrics, lost writes have no noise."""
    if not (before.lost or after.lost):
        return []
    return [f"acknowledged writes that were lost, or diverged: {before.lost:,} before, {after.lost:,} now"]


def _omitted_percentiles_note(side: _PooledSamples, metrics: Sequence[ComparedMetric]) -> str:
    if _is_drill(side) or side.manifests[0].objective:
        return ""
    shown = {metric.name for metric in metrics}
    kinds = zip(OVERALL_LATENCIES, READ_LATENCIES, WRITE_LATENCIES, strict=True)
    missing = [same[0].label for same in kinds if shown.isdisjoint(metric.name for metric in same)]
    return f"left out: {', '.join(missing)}: with so few requests it equals the maximum" if missing else ""


def _too_few_samples_notes(compared: Sequence[MetricComparison], old: Side, new: Side) -> list[str]:
    runs = " against ".join(f"{side.runs} {side.sample_kind}{plural_s(side.runs)}" for side in (old, new))
    if has_enough_runs(old.samples, new.samples):
        lacking = any(one.verdict is ComparisonVerdict.TOO_FEW for one in compared)
        return ["too few runs have some of the metrics: four per side can show a difference"] if lacking else []
    if (old.runs, new.runs) == (old.samples, new.samples):
        return [f"{runs}: most changes can't be distinguished from chance; `{PROGRAM} ab` takes more"]
    return [
        f"{runs} count as {old.samples} against {new.samples}: {old.sample_kind}s that follow one another on one side "
        f"are one sample, because a machine's speed drifts. `{PROGRAM} ab` alternates the sides; by hand, take four "
        "turns each"
    ]
