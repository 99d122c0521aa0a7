"""The headline of a capacity search, and its tile."""

from confman_tui.core.text.numbers import counted
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.features.capacity.trials import Capacity, TrialOutcome
from confman_tui.presentation.building.headline import (
    badge_of,
    failed_checks,
    led_by_stop,
    not_a_fact,
    phrases_of,
    subject_of,
)
from confman_tui.presentation.building.tiles import lost_tile
from confman_tui.presentation.page import Headline, Tile
from confman_tui.results.headline_metric import HeadlineMetric as Phrase
from confman_tui.results.headline_metric import HeadlineTopic as Topic
from confman_tui.results.number import NOT_MEASURED, Certainty, Number
from confman_tui.results.statistics.repeats import merge_verifications
from confman_tui.results.verdict import verdict_of


def capacity_headline(series: CapacitySearch) -> Headline:
    capacity = series.capacity
    verdict = verdict_of(series)
    rate = capacity_tile(capacity)
    lost = lost_tile(merge_verifications(result.verification for result in series.results), series.results)
    search = f"{series.title} at {capacity.objective}, {counted(len(capacity.trials), 'trial')}"
    head = Headline(
        badge_of(verdict),
        subject_of(verdict, ""),
        (not_a_fact(rate), lost),
        (*phrases_of([rate, lost]), *failed_checks(verdict, [series])),
        circumstances=(search,),
        lead=(_sustained_rate(capacity, rate.value),),
    )
    return led_by_stop(head, "search stopped") if series.was_stopped else head


def _sustained_rate(capacity: Capacity, rate: str) -> Phrase:
    if all(trial.outcome is TrialOutcome.VOID for trial in capacity.trials):
        return Phrase(Topic.CAPACITY, "no rate was measured")
    if capacity.rps is None:
        return Phrase(Topic.CAPACITY, "no rate was sustained")
    if capacity.is_unreliable:
        return Phrase(Topic.CAPACITY, f"{rate} (unreliable)")
    if capacity.confirmed:
        return Phrase(Topic.CAPACITY, f"sustains {rate}", rate)
    # after a comma, the line can break and still have the rate
    return Phrase(Topic.CAPACITY, f"sustains {rate} (not confirmed)", f"{rate}, not confirmed")


def capacity_tile(found: Capacity) -> Tile:
    phrase = Phrase(Topic.CAPACITY, found.text_after_verdict, found.short_result_text)
    if found.rps is None:
        return Tile("Capacity", "capacity", NOT_MEASURED, "bad", ("no rate sustained", f"at {found.objective}"), phrase)
    certainty = Certainty.AT_LEAST if found.is_lower_bound else Certainty.EXACT
    number = Number(found.rps, found.unit, certainty, counts=f"at {found.objective}")
    if found.is_unreliable:
        return Tile("Capacity", "capacity", number, "warn", ("unreliable",), phrase)
    details = () if found.confirmed else ("not confirmed",)
    return Tile("Capacity", "capacity", number, "plain", details, phrase)
