"""Loads, compares and reports on saved runs. These functions block on files, so call them on a worker thread.

A saved run is one run of one *scenario*, such as ``write-10u``. Its manifest can tie it to other runs in three ways:

- A *group* is the repeats of one scenario, as from ``--repeat 3``.
- A *suite* is the scenarios that were started together, as the default ones are.
- A *label* is a name that the user gives to runs, such as ``before``. Runs of one scenario with the same label count as
  repeats too.

Each side of a comparison is a run together with its repeats. A label counts only for runs that the user has marked.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from threading import Event as Stop

from confman_tui.commands.report_files import HTML, render_comparison, report_text, save_report_text
from confman_tui.commands.saved_runners import OpenedHistoryRun, open_history_run
from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import EVENT_LOG_NAME
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.model import NotComparableError, RunComparison
from confman_tui.results.latencies import Latencies
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.suites import suites_among
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.session.event_log.event_codec import EventCodec
from confman_tui.session.events import SampleRecorded, ScenarioEnded
from confman_tui.storage.runs.baseline import ComparedSides, compare_with_baseline, with_its_group
from confman_tui.storage.runs.event_overview import OverviewedLog
from confman_tui.storage.runs.loader import OpenedRun
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress
from confman_tui.tui.saved_runs.listing import RunRow
from confman_tui.tui.time_series.samples import SampleStore
from confman_tui.tui.time_series.store import History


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
    before = _with_repeats(store, old, new)
    after = _with_repeats(store, new, old)
    saved = store.runs()
    try:
        comparison = compare_runs(before, after, saved=saved)
    except NotComparableError:
        comparison = compare_runs(before, after, anyway=True, saved=saved)
    earlier, later = (tuple(load_run(run) for run in side) for side in (before, after))
    return ComparedRuns(comparison, earlier, later, (old, new))


def load_suite_comparison(store: RunStore, old: Sequence[StoredRun], new: Sequence[StoredRun]) -> ComparedSides:
    """Compare two suites, each with the other runs of its label. Raises `UsageError` if no scenario is comparable."""
    before = [repeat for run in old for repeat in _with_repeats(store, run, new[0])]
    after = [repeat for run in new for repeat in _with_repeats(store, run, old[0])]
    comparisons, problems = compare_all(before, after)
    return ComparedSides(tuple(comparisons), tuple(problems), tuple(before), tuple(after))


def compare_with_previous(store: RunStore, run_id: str, *, with_its_suite: bool) -> ComparedSides:
    """Compare a run, or the whole suite that it is in, with its baseline. Raises `UsageError`."""
    saved = store.stored(store.runs())
    return compare_with_baseline(with_its_group(store.find(run_id), saved, whole_suite=with_its_suite), saved)


def load_comparison_with_previous(
    store: RunStore, run_id: str, *, with_its_suite: bool
) -> ComparedRuns | ComparedSides:
    """Like `compare_with_previous`, but load the data of the graphs too, if only one scenario is compared."""
    compared = compare_with_previous(store, run_id, with_its_suite=with_its_suite)
    comparison, *others = compared.comparisons
    first = compared.new[0].manifest
    if others or (with_its_suite and first.suite) or first.id not in comparison.new.ids:
        return compared
    old = [run for run in compared.old if run.id in comparison.old.ids]
    earlier, later = (tuple(map(load_run, side)) for side in (old, compared.new))
    return ComparedRuns(comparison, earlier, later, (old[-1], compared.new[-1]))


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
    comparison: RunComparison | ComparedSides | None = None,
    *,
    verbose: bool = False,
    on_earlier_kept: Callable[[Path], None] | None = None,
) -> Path:
    """Write a report of the runs, or of their comparison, and return its path. May raise `ResultsError`."""
    if comparison is None:
        text = report_text(store, runs, HTML, verbose=verbose)
    elif isinstance(comparison, ComparedSides):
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
