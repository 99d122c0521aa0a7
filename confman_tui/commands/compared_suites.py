"""Compares a suite with the one before it: for ``C``, for ``compare`` without runs, and when the dashboard ends."""

from collections.abc import Collection, Sequence

import msgspec

from confman_tui.commands.paired_runs import compare_all
from confman_tui.core.errors import UsageError
from confman_tui.core.text.cell_width import one_line
from confman_tui.presentation.building.comparisons import overview_page
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.tables.comparison_notes import sides_title
from confman_tui.results.comparison.failed_baselines import noting_failed, why_failed
from confman_tui.results.comparison.model import ComparisonNote, NotComparableError, NoteRank, RunComparison
from confman_tui.results.suites import Suite, suites_among
from confman_tui.storage.previous_suite import MAX_SUITES_TRIED
from confman_tui.storage.runs.run_store import RunStore, StoredRun


class NoComparableRunError(UsageError):
    pass


class ComparedSuites(msgspec.Struct, frozen=True):
    comparisons: tuple[RunComparison, ...]
    problems: tuple[str, ...]
    """Why scenarios were left out."""
    runs: tuple[StoredRun, ...]
    """Those of both sides."""


def compare_suites(old: Sequence[StoredRun], new: Sequence[StoredRun], *, anyway: bool = False) -> ComparedSuites:
    comparisons, problems = compare_all(old, new, anyway=anyway)
    return ComparedSuites(tuple(comparisons), tuple(problems), (*old, *new))


def compare_with_previous_suite(store: RunStore, suite_id: str) -> ComparedSuites:
    return compare_with_earlier(store, suites_among(store.runs()), suite_id)


def compare_with_earlier(
    store: RunStore, suites: Sequence[Suite], suite_id: str, *, anyway: bool = False
) -> ComparedSuites:
    """Compare one of the suites with the latest earlier one that has a comparable scenario in common with it. A suite
    that failed is taken only if there is no other. Raises `NoComparableRunError`, which says what rules out the
    latest."""
    own, earlier = suite_and_candidates(suites, suite_id)
    obstacles = []
    for other in earlier:
        try:
            compared = compare_suites(store.stored(other.runs), store.stored(own.runs), anyway=anyway)
        except UsageError as error:
            obstacles.append(error)
        else:
            between = [suite for suite in suites if other.started < suite.started < own.started]
            return _with_notes_on_skipped(compared, [suite for suite in between if _is_like(suite, own)])
    if not obstacles:
        raise NoComparableRunError("Nothing to compare with: no earlier suite is saved. Run it again after a change.")
    raise NoComparableRunError(f"No earlier suite is comparable. {obstacle_text(obstacles[0])}.")


def _is_like(suite: Suite, own: Suite) -> bool:
    return _is_of_same_cluster(suite, own) and not suite.last_repeats.keys().isdisjoint(own.last_repeats)


def _with_notes_on_skipped(compared: ComparedSuites, skipped: Sequence[Suite]) -> ComparedSuites:
    failed = [suite for suite in skipped if why_failed(suite.runs)]
    unlike = [suite for suite in skipped if suite not in failed]
    comparisons = compared.comparisons
    if unlike:
        text = f"skipped, for lack of a comparable scenario: {one_line(', '.join(map(_name_of, unlike)), 120)}"
        note = ComparisonNote(text, text, NoteRank.SKIPPED_SUITE)
        comparisons = tuple(comparison.with_first_note(note) for comparison in comparisons)
    if failed:
        names = [_name_of(suite) for suite in failed]
        comparisons = tuple(noting_failed(comparison, names, why_failed(failed[0].runs)) for comparison in comparisons)
    return msgspec.structs.replace(compared, comparisons=comparisons)


def _name_of(suite: Suite) -> str:
    return suite.listed_as.label or suite.id


def overview_of_last_suite(store: RunStore, run_ids: Collection[str]) -> ResultPage | None:
    """Compare the last suite among these runs as ``C`` does. Since nobody asked for it, return None if that fails, or
    if the earlier suite measured another cluster."""
    try:
        suites = suites_among(store.runs())
        own = next((suite for suite in suites if _has_any_of(suite, run_ids)), None)
        if own is None:
            return None
        compared = compare_with_earlier(store, suites, own.id)
    except UsageError, OSError:
        return None
    if len({run.manifest.cluster.name for run in compared.runs}) > 1:
        return None
    sides = f"suites: {sides_title(compared.comparisons)}"
    return overview_page(compared.comparisons, compared.problems, last_line=sides)


def _has_any_of(suite: Suite, run_ids: Collection[str]) -> bool:
    return any(run.id in run_ids for run in suite.runs)


def suite_and_candidates(suites: Sequence[Suite], suite_id: str) -> tuple[Suite, list[Suite]]:
    """Return the suite, and the earlier ones in the order in which they are tried: those of its cluster first, of
    those the ones that ran any of its scenarios to the end, and of those the ones that did not fail."""
    own = next(suite for suite in suites if suite.id == suite_id)
    earlier = [suite for suite in suites if suite.started < own.started]
    earlier.sort(key=lambda suite: bool(why_failed(suite.runs)))
    earlier.sort(key=lambda suite: (not _is_of_same_cluster(suite, own), not _finished_any_of(suite, own)))
    return own, earlier[:MAX_SUITES_TRIED]


def _is_of_same_cluster(suite: Suite, other: Suite) -> bool:
    return suite.runs[0].cluster.name == other.runs[0].cluster.name


def _finished_any_of(suite: Suite, other: Suite) -> bool:
    scenarios = other.last_repeats
    return any(run.complete and not run.stopped_early and run.of_scenario in scenarios for run in suite.runs)


def obstacle_text(error: UsageError) -> str:
    if isinstance(error, NotComparableError):
        return f"The previous one differs in {'; '.join(error.reasons)}: {error.remedy}"
    return str(error)
