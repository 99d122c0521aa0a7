"""Chooses the client stall that people are shown for a result, and tells whether it is the result's worst number."""

from collections.abc import Sequence
from itertools import chain

from confman_tui.checks.client_stall import ClientStall, longest_stall, own_stall_of, with_users_of_its_election
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.tree import AnyResult, runs_in


def shown_stall(results: Sequence[AnyResult]) -> ClientStall | None:
    """Return the longest stall of these results; None if no user sent a request."""
    runs = _runs_of(results)
    parents = [result for result in results if isinstance(result, ParentResult)]
    of_parents = (checked.stall for parent in parents for checked in parent.checked_runs)
    stall = longest_stall([*(run.stall for run in runs), *of_parents])
    if stall is None:
        return None
    return with_users_of_its_election(stall, chain.from_iterable(run.elections for run in runs))


def leading_stall(results: Sequence[AnyResult]) -> ClientStall | None:
    """Return the stall if it outlasts the results' longest write downtime, and so comes first.

    That of an election in the warm-up counts, as its downtime does, although the run's own metrics leave it out. A
    result that overloads the cluster on purpose does not count.
    """
    results = [result for result in results if not (isinstance(result, ParentResult) and result.overloads_on_purpose)]
    downtimes_s = [0.0]
    for run in _runs_of(results):
        downtimes_s += [outage.seconds for outage in run.outages]
    for result in results:
        if isinstance(result, ParentResult):
            downtimes_s += result.own_downtimes_s
    stall = shown_stall(results)
    for run in _runs_of(results):
        for own in filter(None, map(own_stall_of, run.elections)):
            if stall is None or own.outlasts(stall.seconds):
                stall = own
    return stall if stall is not None and stall.outlasts(max(downtimes_s)) else None


def _runs_of(results: Sequence[AnyResult]) -> list[ScenarioResult]:
    return list(chain.from_iterable(map(runs_in, results)))
