"""Compares two sets of saved runs, the old ones (``before``) and the new ones (``after``).

1. `pooling` reads each side's runs into samples.
2. `_obstacles` refuses sides whose load differs, unless the user asks to compare them ``anyway``.
3. `samples` groups the runs into independent samples, and gives each metric a verdict.
4. Verdicts that something other than the change can explain are withheld, and notes say what casts doubt on the rest.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from itertools import chain

from confman_tui.core.errors import UsageError
from confman_tui.core.text.cell_width import one_line
from confman_tui.results.comparison.audit_trail import with_regard_to_trails
from confman_tui.results.comparison.comparability import (
    began_with_same_keys,
    cluster_differences,
    differ_in_key_count,
    key_count_differences,
    setting_differences,
)
from confman_tui.results.comparison.counting_rules import measured_differently, notes_on_rules, without_verdicts_on
from confman_tui.results.comparison.metrics import ELECTION_METRICS, THROUGHPUT, metrics_to_compare
from confman_tui.results.comparison.model import (
    REPEAT_WITH_SAME_SETTINGS,
    ComparisonNote,
    MetricComparison,
    NotComparableError,
    NoteRank,
    OldOrNew,
    RunComparison,
    Side,
)
from confman_tui.results.comparison.new_nodes import cold_sides
from confman_tui.results.comparison.notes import (
    notes_on_cold_sides,
    notes_on_sides,
    omitted_percentiles_text,
    too_few_samples_text,
)
from confman_tui.results.comparison.pooling import (
    PooledSamples,
    SavedRun,
    pool_runs,
    sampling_of,
    summarize_side,
)
from confman_tui.results.comparison.samples import compare_samples, independent_samples
from confman_tui.results.comparison.warm_sides import are_known_warm
from confman_tui.results.comparison.withheld import without_unproven_verdicts
from confman_tui.results.manifest import Manifest
from confman_tui.results.verdict import State
from confman_tui.settings.setting import PROGRAM


def compare_runs(
    old: Sequence[SavedRun], new: Sequence[SavedRun], *, anyway: bool = False, saved: Collection[Manifest] = ()
) -> RunComparison:
    """Compare two non-empty, disjoint sets of runs of one scenario, or of drills, metric by metric.

    Damaged or stopped runs are left out with a note, if their set has usable runs. ``saved`` are the other saved runs,
    whose load may have warmed the nodes up.

    Raises UsageError for an unusable set, and NotComparableError if the sets' load or key count differs, unless
    ``anyway`` is set. The key counts may differ if the runs are of suites (scenarios that were started together) that
    began with the same data.
    """
    _validate_sides(old, new)
    comparison = _compare_pooled(pool_runs(old), pool_runs(new), saved, anyway=anyway)
    return replace(comparison, failures=(*_failed_runs_note("old", old), *_failed_runs_note("new", new)))


def _compare_pooled(
    before: PooledSamples, after: PooledSamples, saved: Collection[Manifest], *, anyway: bool
) -> RunComparison:
    """Compare two sides whose runs are pooled. Raises NotComparableError, unless ``anyway`` is set.

    ``anyway`` alone takes no verdict away: a single run that is 9 times slower is still worse. But if the new run also
    had another number of users, the noise band decides nothing, and the result lists the difference as a warning.
    """
    name = _comparison_name(before, after)
    obstacles = _obstacles(before, after, anyway=anyway)
    reasons = list(chain.from_iterable(obstacles.values()))
    if reasons and not anyway:
        raise NotComparableError(name, reasons, "; ".join(obstacles))

    notes = [replace(note, side="old") for note in before.notes] + [replace(note, side="new") for note in after.notes]
    old_samples, new_samples = independent_samples(before.samples, after.samples)
    old = summarize_side(before, len(old_samples))
    new = summarize_side(after, len(new_samples))
    why_cold = cold_sides(old.manifests, new.manifests, saved)
    notes += notes_on_cold_sides(why_cold)
    notes += notes_on_sides(old, new)

    metrics = metrics_to_compare([sample.values for sample in (*before.samples, *after.samples)])
    # An election after a kill can't be compared with one after a pause. A scenario has other metrics, so only those of
    # its elections are dropped. For drills, such a difference is one of the obstacles.
    if not before.is_of_rounds and before.faults and after.faults and before.faults != after.faults:
        metrics = [metric for metric in metrics if metric not in ELECTION_METRICS]
        faults = f"{_fault_kinds_text(before)} against {_fault_kinds_text(after)}"
        notes.append(ComparisonNote(f"the elections are of different faults ({faults}): not compared"))
    rows = compare_samples(
        metrics,
        old_samples,
        new_samples,
        cold_sides=why_cold,
        with_more_keys=None if anyway else _side_with_more_keys(old, new),
        are_comparable=not (anyway and _obstacles(before, after)),
        are_warm=are_known_warm([*old.manifests, *new.manifests], saved),
    )
    rows = _without_explained_verdicts(rows, before, after)
    rows, on_trails = with_regard_to_trails(rows, old, new, saved)
    notes = [*_without_overruled_notes(notes, rows), *notes_on_rules(rows), *on_trails]

    omitted = omitted_percentiles_text(old, metrics)
    texts = [*(note.text for note in notes), omitted, too_few_samples_text(rows, old, new)]
    differences = cluster_differences(before.manifests, after.manifests)
    return RunComparison(
        name,
        old,
        new,
        rows,
        not_comparable=tuple(reasons),
        notes=tuple(dict.fromkeys(filter(None, texts))),
        cluster_differences=tuple(difference for difference in differences if difference not in reasons),
        omitted_metrics_note=omitted,
        ranked_notes=tuple(notes),
        on_new_nodes=next(iter(why_cold), None),
    )


def _without_overruled_notes(notes: list[ComparisonNote], rows: Sequence[MetricComparison]) -> list[ComparisonNote]:
    """Drop the advice to ignore a throughput that think time or a rate caps, if the throughput has a verdict. On one
    side, the cluster was then the limit, and not the cap."""
    if any(row.metric == THROUGHPUT and row.better_side for row in rows):
        return [note for note in notes if note.rank is not NoteRank.PACE]
    return notes


def _without_explained_verdicts(
    rows: Sequence[MetricComparison], before: PooledSamples, after: PooledSamples
) -> tuple[MetricComparison, ...]:
    """Withhold the verdicts that failed requests, a lower bound or another rule of counting can explain."""
    rows = without_unproven_verdicts(rows, before.samples, after.samples)
    names = measured_differently([sample.counting_rules for sample in (*before.samples, *after.samples)])
    return without_verdicts_on(names, rows)


def _obstacles(before: PooledSamples, after: PooledSamples, *, anyway: bool = False) -> dict[str, list[str]]:
    """Return the reasons why the sides are not comparable, grouped by their remedy.

    Suites that began with the same data may differ in their key counts. Their comparison then withholds the verdicts
    that the keys can explain. With ``anyway`` it does not withhold them, so the key counts are listed as a reason.
    """
    old = summarize_side(before, len(before.samples))
    new = summarize_side(after, len(after.samples))
    may_differ_in_keys = began_with_same_keys([*before.manifests, *after.manifests]) and not anyway
    key_counts = [] if may_differ_in_keys else key_count_differences(old, new)
    faults_by_key = _key_fault_differences(before, after)
    reasons_by_remedy = {
        REPEAT_WITH_SAME_SETTINGS: setting_differences(before.manifests, after.manifests),
        "start both from the seeded data, with --fresh or the dashboard's reset": key_counts,
        "run both drills with the same --fault": _round_fault_differences(before, after),
        "repeat the run without a fault, or schedule the same in both with --faults": faults_by_key,
        "repeat the run, and set its users or rate before it starts": _changed_load_reasons(before, after),
    }
    return {remedy: reasons for remedy, reasons in reasons_by_remedy.items() if reasons}


def _side_with_more_keys(old: Side, new: Side) -> OldOrNew | None:
    if not differ_in_key_count(old, new):
        return None
    return "new" if (new.entries_before or 0) > (old.entries_before or 0) else "old"


def _failed_runs_note(side_name: str, runs: Sequence[SavedRun]) -> list[str]:
    failed = [run.manifest.metrics for run in runs if run.manifest.metrics.state == State.FAILED]
    why = one_line(", ".join(dict.fromkeys(metrics.label(metrics.verdict) for metrics in failed)), 200)
    return [f"{len(failed)} of {len(runs)} {side_name} runs failed: {why}"] if failed else []


def _validate_sides(old: Sequence[SavedRun], new: Sequence[SavedRun]) -> None:
    if not old or not new:
        raise UsageError("a comparison needs a run on each side")
    # An ID alone does not identify a run: it is a folder's name, which different runs may share.
    old_identities = {(run.id, run.manifest.copy_identity) for run in old}
    on_both_sides = [run.id for run in new if (run.id, run.manifest.copy_identity) in old_identities]
    if on_both_sides:
        raise UsageError(f"{min(on_both_sides)} is on both sides; a run can't be compared with itself")
    for run in (*old, *new):
        kind = run.manifest.kind
        if kind.starts_own_clusters:
            raise UsageError(f"{run.id} is {kind.noun}, {kind.why_not_compared}: `{PROGRAM} runs show` shows it")
        if kind.has_steps and not run.manifest.objective:
            raise UsageError(f"{run.id} is {kind.noun}: its steps can be compared, each with another run")
    of_rounds = [run for run in (*old, *new) if sampling_of(run.manifest).sample_kind == "round"]
    others = [run for run in (*old, *new) if sampling_of(run.manifest).sample_kind != "round"]
    if of_rounds and others:
        kind = of_rounds[0].manifest.kind
        raise UsageError(
            f"{of_rounds[0].id} is {kind.noun} and {others[0].id} a run of a scenario: they have no metrics in common; "
            f"name two {kind}s, or two runs of one scenario"
        )


def _comparison_name(before: PooledSamples, after: PooledSamples) -> str:
    names = [side.manifests[0].scenario or side.manifests[0].kind for side in (before, after)]
    return " against ".join(dict.fromkeys(one_line(name, 60) for name in names))


def _round_fault_differences(before: PooledSamples, after: PooledSamples) -> list[str]:
    if not before.is_of_rounds or before.faults == after.faults:
        return []
    return [f"faults: {_fault_kinds_text(before)} against {_fault_kinds_text(after)}"]


def _key_fault_differences(before: PooledSamples, after: PooledSamples) -> list[str]:
    """Refuse runs that differ in the faults that the user injected with the dashboard's keys."""
    if len(before.faults_by_key | after.faults_by_key) <= 1:
        return []
    old = " and ".join(sorted(before.faults_by_key))
    new = " and ".join(sorted(after.faults_by_key))
    return [f"faults injected by hand: {old} against {new}"]


def _changed_load_reasons(before: PooledSamples, after: PooledSamples) -> list[str]:
    """Refuse runs whose users or rate were changed while they ran, even on both sides: no two such runs are alike."""
    return [f"{change} during a run" for change in sorted(before.load_changes | after.load_changes)]


def _fault_kinds_text(pooled: PooledSamples) -> str:
    return " and ".join(sorted(fault or "no injected fault" for fault in pooled.faults))
