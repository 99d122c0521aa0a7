"""Finds the marks of the dashboard's rows, in the comparisons that ``C`` shows for them. This blocks on files."""

from collections.abc import Callable, Sequence

from confman_tui.core.errors import UsageError
from confman_tui.results.comparison.answer import KindOfAnswer, answer_kind
from confman_tui.results.comparison.failed_baselines import why_failed
from confman_tui.results.comparison.model import ComparisonVerdict, RunComparison
from confman_tui.results.comparison.row_change import row_change
from confman_tui.results.comparison.text import MIXED_ANSWER, overall_verdict
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.saved_runs.reading import compare_with_previous
from confman_tui.tui.state.rows import ComparisonMark


def find_marks(store: RunStore, run_ids: Sequence[str], is_wanted: Callable[[], bool]) -> dict[str, ComparisonMark]:
    """Return the marks by run ID. A run that can't be compared has none; ``C`` says why. The search ends early when it
    is no longer wanted, so that it takes no CPU from a load."""
    comparisons: dict[str, RunComparison] = {}
    tried_suites: set[str] = set()
    for run_id in run_ids:
        if not is_wanted():
            break
        try:
            suite = store.find(run_id).manifest.suite
            if suite and suite in tried_suites:  # all its runs get the same comparison
                continue
            tried_suites.add(suite)
            compared = compare_with_previous(store, run_id, with_its_suite=True)
        except UsageError, OSError:
            continue
        for comparison in compared.comparisons:
            comparisons |= dict.fromkeys(comparison.new.ids, comparison)
    return {run_id: mark for run_id, comparison in comparisons.items() if (mark := mark_of(comparison))}


def mark_of(comparison: RunComparison) -> ComparisonMark | None:
    """Return the verdict of the change that stands for the scenario, if it has one.

    So a scenario is not better while another of its metrics looks much worse. Nor is it if it has lost writes,
    or if its only baseline has failed. Unchanged nodes are neither better nor worse.
    """
    change = row_change(comparison)
    if change is None or not change.row.better_side or answer_kind([comparison]) is not KindOfAnswer.CHANGE:
        return None
    is_better = change.verdict is ComparisonVerdict.BETTER
    if is_better and (comparison.new.lost or why_failed(comparison.old.manifests)):
        return None
    is_mixed = overall_verdict([comparison]) == MIXED_ANSWER
    return ComparisonMark(change.verdict, is_mixed, comparison.old.started)
