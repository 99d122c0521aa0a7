"""Loads, compares and reports on saved runs. These functions block on files, so call them on a worker thread.

A saved run is one run of one *scenario*, such as ``write-10u``. Its manifest can tie it to other runs in three ways:

- A *group* is the repeats of one scenario, as from ``--repeat 3``.
- A *suite* is the scenarios that were started together, as the default ones are.
- A *label* is a name that the user gives to runs, such as ``before``. Runs of one scenario with the same label count as
  repeats too.

Each side of a comparison is a run together with its repeats.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from threading import Event as Stop

from confman_tui.commands.compared_suites import (
    ComparedSuites,
    NoComparableRunError,
    compare_suites,
    compare_with_previous_suite,
    obstacle_text,
    suite_and_candidates,
)
from confman_tui.commands.report_files import HTML, render_comparison, report_text, save_report_text
from confman_tui.commands.saved_runners import OpenedHistoryRun, open_history_run
from confman_tui.core.errors import ResultsError, UsageError
from confman_tui.core.paths import EVENT_LOG_NAME
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.failed_baselines import noting_failed, why_failed, with_failed_repeats
from confman_tui.results.comparison.model import NotComparableError, RunComparison
from confman_tui.results.latencies import Latencies
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.suites import suites_among
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.session.event_log.event_codec import EventCodec
from confman_tui.session.events import SampleRecorded, ScenarioEnded
from confman_tui.storage.runs.event_overview import OverviewedLog
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress
from confman_tui.tui.saved_runs.listing import RunRow
from confman_tui.tui.time_series.samples import SampleStore
from confman_tui.tui.time_series.store import History

MAX_RUNS_TRIED = 100
"""How many earlier runs of a scenario are read to find a comparable one."""


@dataclass(frozen=True, slots=True)
class SavedRunList:
    """The table rows of all saved runs, and warnings about files that could not be read."""

    rows: tuple[RunRow, ...]
    problems: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ComparedRuns:
    """The comparison of old and new runs (each with its repeats), and the data of its graphs."""

    comparison: RunComparison
    old: tuple[OpenedRun, ...]
    new: tuple[OpenedRun, ...]
    chosen: tuple[StoredRun, StoredRun]
    """The two runs that the user selected, without their repeats."""


def list_runs(store: RunStore) -> SavedRunList:
    """Return all saved runs and suites. Raises `ResultsError` if their folder can't be read."""
    if not store.output_dir.exists():
        return SavedRunList(())  # no run was saved yet
    manifests = store.runs()
    rows = [RunRow(one.id, one, in_progress=not one.complete and is_in_progress(one)) for one in manifests]
    for suite in suites_among(manifests):
        rows.append(RunRow(suite.id, suite.listed_as, in_progress=is_in_progress(suite.listed_as), suite=suite))
    rows += [RunRow(id, None, problem) for id, problem in store.damaged.items()]
    return SavedRunList(
        tuple(rows), tuple(problem for problem in store.problems if problem not in store.damaged.values())
    )


def load_run(stored: StoredRun) -> OpenedHistoryRun:
    """Load a run's results. Unreadable files are listed as problems, and the rest is returned."""
    run = open_history_run(stored)
    outcome = run.result.outcome if run.result else None
    # A damaged histogram decodes to no buckets. "bar" only names a graph's style, and does not affect this check.
    if outcome and outcome.max_us and outcome.histogram and not Latencies.decode(outcome.histogram, "bar").buckets:
        run.problems += ("the histogram of its latencies is damaged, and left out",)
    return run


def load_comparison(store: RunStore, old: StoredRun, new: StoredRun) -> ComparedRuns:
    """Compare two runs and their repeats (same label or ``--repeat``), even if their settings differ. Raises
    `UsageError` for a drill against a scenario, the same run twice or no results; `ResultsError` for damaged files."""
    return _compared_runs(store, _with_repeats(store, old, new), old, new)


def _compared_runs(store: RunStore, before: Sequence[StoredRun], old: StoredRun, new: StoredRun) -> ComparedRuns:
    """Compare ``new`` and its repeats with the runs ``before``, for which ``old`` stands."""
    after = _with_repeats(store, new, old)
    saved = store.runs()
    try:
        comparison = compare_runs(before, after, saved=saved)
    except NotComparableError:
        comparison = compare_runs(before, after, anyway=True, saved=saved)
    earlier, later = (tuple(load_run(run) for run in side) for side in (before, after))
    return ComparedRuns(comparison, earlier, later, (old, new))


def load_suite_comparison(store: RunStore, old: Sequence[StoredRun], new: Sequence[StoredRun]) -> ComparedSuites:
    """Compare two suites, each with the other runs of its label. Raises `UsageError` if no scenario is comparable."""
    before = [repeat for run in old for repeat in _with_repeats(store, run, new[0])]
    after = [repeat for run in new for repeat in _with_repeats(store, run, old[0])]
    return compare_suites(before, after)


def load_comparison_with_previous(
    store: RunStore, run_id: str, *, with_its_suite: bool
) -> ComparedRuns | ComparedSuites:
    """Compare a run, or the suite that it is in, with the previous one. Raises `UsageError`."""
    run = store.find(run_id)
    if with_its_suite and run.manifest.suite:
        return compare_with_previous_suite(store, run.manifest.suite)
    old = previous_comparable_run(store, run)
    before = _baseline_of(store, old, run)
    compared = _compared_runs(store, before, old, run)
    return replace(compared, comparison=_noting_failed_runs(store, compared.comparison, old, run))


def _baseline_of(store: RunStore, old: StoredRun, new: StoredRun) -> tuple[StoredRun, ...]:
    """Return ``old`` and the other runs of its label or group, without those that failed unless ``old`` is one."""
    side = _with_repeats(store, old, new)
    failed = {run.id for run in with_failed_repeats([run.manifest for run in side])}
    return side if old.id in failed else tuple(run for run in side if run.id not in failed)


def _noting_failed_runs(store: RunStore, comparison: RunComparison, old: StoredRun, new: StoredRun) -> RunComparison:
    """Name the failed runs that were passed over: those after ``old`` on its cluster, and those of its label."""
    of_label = {run.id for run in _with_repeats(store, old, new)}
    compared = {*comparison.old.ids, *comparison.new.ids}
    skipped = [
        run
        for run in _earlier_runs(store, new.manifest)
        if run.id in of_label or (run.started > old.manifest.started and run.cluster.name == old.manifest.cluster.name)
    ]
    failed = [run for run in skipped if run.id not in compared and why_failed([run])]
    return noting_failed(comparison, [run.id for run in failed], why_failed(failed))


def _earlier_runs(store: RunStore, own: Manifest) -> list[Manifest]:
    return [
        other
        for other in store.runs(own.of_scenario or own.scenario)
        if other.kind == own.kind and other.started < own.started and not (own.group and other.group == own.group)
    ]


def previous_comparable_run(store: RunStore, run: StoredRun) -> StoredRun:
    """Return the latest earlier run that ``compare`` accepts without ``--anyway``.

    The candidates are the earlier runs of the same scenario and kind, newest first, with three exceptions:

    - The run's own group is left out: run 3 of ``--repeat 3`` is not compared with run 2, which measured the same
      thing.
    - If the run is in a suite, the previous suite's runs come first. So ``write-10u`` of today's suite is compared with
      ``write-10u`` of yesterday's suite, even if that scenario ran by itself in between.
    - Runs that failed by their requests or a check come last, with their repeats.

    Raises `NoComparableRunError` if there is no such run. Its text says what rules out the first run that was tried.
    """
    own = run.manifest
    earlier = _earlier_runs(store, own)
    if own.suite:
        _, suites = suite_and_candidates(suites_among(store.runs()), own.suite)
        # suites[0] is the previous suite. The sort is stable, so the other runs stay newest first.
        earlier.sort(key=lambda other: not (suites and other.suite == suites[0].id))
    failed = {other.id for other in with_failed_repeats(earlier)}
    earlier.sort(key=lambda other: other.id in failed)
    obstacles = []
    for other in run.siblings(earlier[:MAX_RUNS_TRIED]):
        try:
            compare_runs(_baseline_of(store, other, run), _with_repeats(store, run, other))
        except UsageError as error:
            obstacles.append(_short_obstacle_text(error))
        else:
            return other
    if not obstacles:
        raise NoComparableRunError(
            "Nothing to compare with: no earlier run of this kind is saved. Run it again after a change."
        )
    which = "No earlier run" if len(earlier) <= MAX_RUNS_TRIED else f"None of the last {MAX_RUNS_TRIED} runs"
    raise NoComparableRunError(f"{which} is comparable. {obstacles[0]}.")


def _short_obstacle_text(error: UsageError) -> str:
    """Return why two runs can't be compared. A toast has room for the remedy of one difference, but not of several."""
    if isinstance(error, NotComparableError) and len(error.reasons) > 1:
        return f"The previous one differs in {'; '.join(error.reasons)}"
    return obstacle_text(error)


def _with_repeats(store: RunStore, run: StoredRun, other: StoredRun) -> tuple[StoredRun, ...]:
    """Return one side of a comparison: ``run`` and the runs of its label or, failing that, of its group.

    A label or group that ``other`` has too is not used, since the same runs would then be on both sides.
    """
    mine = run.manifest
    theirs = other.manifest
    if mine.label and mine.label != theirs.label:
        alike = (mine.kind, mine.scenario, mine.tier)
        same = [
            saved
            for saved in reversed(store.runs_with_label(mine.label))
            if (saved.manifest.kind, saved.manifest.scenario, saved.manifest.tier) == alike and saved.manifest.complete
        ]
    elif mine.group and mine.group != theirs.group:
        same = list(store.repeats(run))
    else:
        same = []
    return tuple(same) if any(saved.id == run.id for saved in same) else (run,)


def save_report(
    store: RunStore,
    runs: Sequence[StoredRun],
    comparison: RunComparison | ComparedSuites | None = None,
    *,
    verbose: bool = False,
    on_earlier_kept: Callable[[Path], None] | None = None,
) -> Path:
    """Write a report of the runs, or of their comparison, and return its path. May raise `ResultsError`."""
    if comparison is None:
        text = report_text(store, runs, HTML, verbose=verbose)
    elif isinstance(comparison, ComparedSuites):
        text = render_comparison(comparison.comparisons, comparison.problems)
    else:
        text = render_comparison([comparison])
    return save_report_text(text, store, runs, HTML, None, on_earlier_kept)


@dataclass(frozen=True, slots=True)
class GraphData:
    """What the graphs of a saved run are drawn from."""

    history: History = field(default_factory=History)
    span: tuple[float, float] | None = None
    """The run's (start, end) in epoch seconds, including the warm-up; None if unknown."""
    problem: str = ""
    """A sentence that says why data is missing; empty if the data is complete."""


def load_graph_data(stored: StoredRun, result: ScenarioResult | None, stop: Stop) -> GraphData:
    """Read the run's events, until ``stop`` is set. Call this on a thread: 100,000 events take seconds.

    The span of the graphs' time axis comes from the best source that the run has:

    - A run with a result spans from its first request to its end.
    - A watch (``confman-tui watch``) has no result. It spans from the first view of the cluster to the end in its
      manifest or, if the program was killed, to the last view.
    - Any other run, such as one that was killed before its result was saved, spans the samples in its event log.
    """
    try:
        saved = OverviewedLog(stored.path(EVENT_LOG_NAME), EventCodec())
        history, span = _build_history(saved, stop)
    except ResultsError as error:
        return GraphData(problem=f"no graphs: {error}")
    manifest = stored.manifest
    if manifest.kind is RunKind.WATCH and (view := history.timeline.watched.view) is not None:
        span = (history.timeline.watched.started_at or manifest.started, max(manifest.ended or 0.0, view.at))
        history.timeline.extend_to(span[1])  # only changes are recorded, so the last states hold until the end
    if result is not None:
        span = (first_request_at(result), result.outcome.ended)
    return GraphData(history, span, saved.log.skipped_parts_warning)


def _build_history(saved: OverviewedLog, stop: Stop) -> tuple[History, tuple[float, float] | None]:
    """Replay the events into a `History`; also return the run's (start, end) in epoch seconds, or None if unknown.
    The overview is enough for those seconds that a history merges anyway."""
    history = History()
    thinned_until = saved.part_end_before(saved.part_ends[-1].at - SampleStore.MAX_ONE_SECOND_BUCKETS)
    start: float | None = None
    end: float | None = None
    for _, event in saved.events(thinned_until):
        if stop.is_set():
            break
        history.apply(event)
        match event:
            case SampleRecorded(sample=sample):
                start = start or sample.start
                end = sample.end
            case ScenarioEnded(result=result):
                end = result.outcome.ended
    history.note_thinning(thinned_until.at)
    return history, None if start is None or end is None or end <= start else (start, end)
