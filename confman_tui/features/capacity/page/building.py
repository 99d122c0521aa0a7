"""Builds the page of a capacity search."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import ceil
from typing import override

from confman_tui.core.errors import Bottleneck, Reason
from confman_tui.core.text.numbers import name_list, plural_s
from confman_tui.features.capacity.page.graphs import capacity_graphs
from confman_tui.features.capacity.page.headline import capacity_headline
from confman_tui.features.capacity.page.tables import capacity_trials_table
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.features.capacity.trials import Capacity
from confman_tui.measurement.bottleneck import REMEDIES
from confman_tui.presentation.building.ci_cases import failed_case
from confman_tui.presentation.building.remarks import RemarkContext, of_run, remarks_of
from confman_tui.presentation.building.result_kinds import ResultPages, RowOfResult
from confman_tui.presentation.building.run_pages import names_of, repeat_fields
from confman_tui.presentation.building.series_page import (
    named_steps,
    own_remarks,
    page_of_steps,
    remarks_on_all_steps,
    step_length_caveats,
)
from confman_tui.presentation.building.tiles import impact_tiles
from confman_tui.presentation.page import Headline, Remark, ResultPage, Section, TestCase
from confman_tui.results.verdict import reasons_of_part, verdict_of
from confman_tui.wording.verdicts import reason_text


class CapacityPages(ResultPages[CapacitySearch]):
    @override
    def page(self, result: CapacitySearch) -> ResultPage:
        return search_page(result)

    @override
    def headline(self, result: CapacitySearch) -> Headline:
        return capacity_headline(result)

    @override
    def test_cases(self, result: CapacitySearch) -> list[TestCase]:
        """Return only one, since some of the trials are meant to fail."""
        failures = verdict_of(result).failures
        group = result.scenarios[0]
        if not failures:
            return [TestCase(group, "capacity", message=result.capacity.result_text)]
        worst = failures[0]
        return [failed_case(group, "capacity", worst.finding, reason_text(worst, names_of(result.runs)))]

    @override
    def row(self, result: CapacitySearch) -> RowOfResult:
        """Return the sustained rate, and the latency of its trial."""
        impact = impact_tiles(result.results)
        if result.best_trial is None:
            return RowOfResult(impact)
        at_least = "≥ " if result.capacity.is_lower_bound else ""
        return RowOfResult(impact, result.best_trial, f"{at_least}{result.capacity.rps:,}")


def search_page(search: CapacitySearch) -> ResultPage:
    names = names_of(search.results)
    capacity = search.capacity
    remarks = list(_with_bottlenecks(own_remarks(search), capacity))
    for where, trial in named_steps(search):
        # a search is meant to overload the cluster, so what follows from that is left out
        reasons = list(reasons_of_part(search, trial, ""))
        remarks += of_run(where, remarks_of(reasons, (), RemarkContext(names, [trial], [trial])))
    remarks += remarks_on_all_steps(search)

    # a trial's row says whether it kept the limit, so the thresholds get no table
    trials = Section.main(capacity_trials_table(search, capacity))
    page = page_of_steps(search, capacity_headline(search), remarks, [trials], _trial_length_caveats(search))
    return replace(page, **repeat_fields([search]), graphs=tuple(capacity_graphs(search, capacity)))


def _trial_length_caveats(search: CapacitySearch) -> list[str]:
    """Trials at a low rate are longer than the others, to have enough requests."""
    longest_s = max((round(trial.outcome.window_s or 0) for trial in search.results), default=0)
    if longest_s > ceil(search.step_s) and search.results[0].count is None:
        return [f"each step lasted {search.step_s:g} to {longest_s} s"]
    return step_length_caveats(search)


def _with_bottlenecks(remarks: Sequence[Remark], capacity: Capacity) -> Iterator[Remark]:
    """Yield a search's own remarks, and name each limit of this machine once, with the trials that it has affected."""
    unmentioned = _affected_trials_texts(capacity)
    limit = capacity.bottleneck
    for remark in remarks:
        if limit and remark.kind == limit.label:
            advice = "remove that limit, and search again"
            if capacity.is_unreliable:
                advice = f"search again on {REMEDIES[limit]}"
            # the reason's own text starts with the rate that was sustained, which the first line has
            cause = capacity.limit_text + unmentioned.pop(limit, "")
            yield replace(remark, cause=cause, short_cause="", advice=advice)
        elif remark.kind == Reason.NO_RATE_SUSTAINED:
            yield replace(remark, cause=remark.cause + unmentioned.pop(limit, ""))
        else:
            yield remark
    for bottleneck, trials in unmentioned.items():
        yield Remark(bottleneck.label, "note", bottleneck.label + trials)


def _affected_trials_texts(capacity: Capacity) -> dict[Bottleneck, str]:
    """Return a text such as `` (affects trials 2 and 3)`` for each limit of this machine."""
    numbers: dict[Bottleneck, list[str]] = {}
    for number, trial in enumerate(capacity.trials, 1):
        for bottleneck in trial.local_limits:
            numbers.setdefault(bottleneck, []).append(str(number))
    return {
        bottleneck: f" (affects trial{plural_s(len(trials))} {name_list(trials)})"
        for bottleneck, trials in numbers.items()
    }
