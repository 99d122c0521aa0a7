"""The headline of a drill, and its tiles."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from statistics import median

from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.cluster.downtime.measured import NO_DOWNTIME, MeasuredDowntime
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import downtimes, drill_headline_metrics, measured_downtimes
from confman_tui.findings.finding import FindingStatus
from confman_tui.presentation.building.headline import (
    badge_of,
    failed_checks,
    led_by_stop,
    not_a_fact,
    phrases_of,
    speed_texts,
    stall_first,
    stall_lead,
    subject_of,
    with_topic,
)
from confman_tui.presentation.building.tiles import (
    downtime_tile,
    failed_tile,
    lost_tile,
    outages_of,
    outages_tile,
    speed_tiles,
    stall_tile,
)
from confman_tui.presentation.first_line import first_line
from confman_tui.presentation.page import Headline, Tile, Tone
from confman_tui.results import lower_bounds
from confman_tui.results.disruptions import Outage
from confman_tui.results.findings import findings_of
from confman_tui.results.headline_metric import HeadlineMetric as Phrase
from confman_tui.results.headline_metric import HeadlineTopic as Topic
from confman_tui.results.number import NOT_MEASURED, Number, duration, format_number
from confman_tui.results.shown_stall import shown_stall
from confman_tui.results.tree import runs_in
from confman_tui.results.verdict import verdict_of


def drill_headline(drill: DrillResult) -> Headline:
    verdict = verdict_of(drill)
    progress = drill_headline_metrics(drill.rounds)[0]
    tiles = drill_tiles(drill)
    # a drill is about its faults, so a narrow line drops its speed first
    phrases = with_topic(Topic.OTHER, phrases_of(tiles), in_place_of=(Topic.THROUGHPUT, Topic.P99))
    if drill.load is not None:
        *impact, throughput, latency = tiles
        speed = ", ".join(filter(None, speed_texts([throughput, latency], drill.load)))
        tiles = [*impact, replace(throughput, fact=speed), not_a_fact(latency)]
    of_stall = stall_lead([drill])
    of_rounds = tuple(_downtime_of_rounds(drill))
    head = Headline(
        badge_of(verdict, tiles),
        subject_of(verdict, ""),
        tuple(tiles),
        stall_first([progress, *phrases, *failed_checks(verdict, [drill])], tiles, of_stall),
        lead=(*of_stall, *of_rounds),
    )
    with_progress = replace(head, subject=subject_of(verdict, progress.text))
    # the table of the rounds shows the progress too, so the lead may take its room
    if drill.stopped or not of_rounds or not first_line(with_progress).below:
        head = with_progress
    elif drill.is_rolling_restart:
        head = replace(head, circumstances=(progress.text,))
    return led_by_stop(head, "stopped") if drill.stopped else head


def _downtime_of_rounds(drill: DrillResult) -> Iterator[Phrase]:
    """Yield the median write downtime of the checked rounds or, for a rolling restart, their total.

    If no round had any downtime, the load may still have met an outage outside the rounds. The downtime tile knows of
    that, so we yield its phrase instead of claiming "no write downtime".
    """
    downtimes_s = downtimes(drill.rounds)
    if not downtimes_s:
        return
    if not any(downtimes_s):
        tile, *_ = drill_tiles(drill)
        if tile.phrase is not None:
            yield tile.phrase
        return
    if drill.is_rolling_restart:
        statistic = "total "
        seconds = sum(downtimes_s)
    else:
        statistic = "median " if len(downtimes_s) > 1 else ""
        seconds = median(downtimes_s)
    is_lower_bound = any(map(lower_bounds.of_downtime, runs_in(drill)))
    length = format_number(duration(seconds, unfinished=is_lower_bound))
    yield Phrase(Topic.DOWNTIME, f"{statistic}write downtime {length}", f"{statistic}downtime {length}")


def drill_tiles(drill: DrillResult) -> list[Tile]:
    """Return the tiles of a drill, whose throughput and latency are those of its load."""
    loads = runs_in(drill)
    counts = drill.load_totals
    return [
        _drill_downtime_tile(drill, outages_of(loads)),
        stall_tile(shown_stall([drill]), loads),
        failed_tile(counts.failures, counts.requests),
        lost_tile(drill.measured.verification, loads),
        *speed_tiles(loads),
    ]


def _drill_downtime_tile(drill: DrillResult, outages: Sequence[Outage]) -> Tile:
    """Return the tile with the checked rounds' longest write downtime or, for a rolling restart, their total.

    ``outages`` are all that the drill's load met, also between the rounds. If one is longer than the rounds' number
    beyond both margins of error, the tile shows the longest outage instead.

    The tile says that there was no downtime only if that is proven: every round was checked, the downtime check did not
    fail, and the downtime is no lower bound. If one round of three is inconclusive and two had none, it is not
    measured.
    """
    round_downtimes = measured_downtimes(drill.rounds)
    failed = any(finding.check == DOWNTIME and finding.status is FindingStatus.FAILED for finding in findings_of(drill))
    tone: Tone = "bad" if failed else "warn"
    shown = _total_of(round_downtimes) if drill.is_rolling_restart else max(round_downtimes, default=NO_DOWNTIME)
    unfinished = any(map(lower_bounds.of_downtime, runs_in(drill)))
    if any(outage.seconds - outage.uncertainty_s > shown.seconds + shown.margin for outage in outages):
        return replace(outages_tile(runs_in(drill)), tone=tone)
    if shown.seconds:
        return _rounds_tile(drill, round_downtimes, duration(shown.seconds, shown.margin, unfinished=unfinished), tone)
    were_all_rounds_checked = 0 < len(round_downtimes) == len(drill.rounds)
    if failed or unfinished or not were_all_rounds_checked:
        return downtime_tile(NOT_MEASURED, tone)
    return downtime_tile(duration(0.0), "good")


def _total_of(downtimes: Sequence[MeasuredDowntime]) -> MeasuredDowntime:
    seconds = sum(downtime.seconds for downtime in downtimes)
    margin = sum(downtime.margin for downtime in downtimes)
    return MeasuredDowntime(seconds, margin)


def _rounds_tile(drill: DrillResult, downtimes: Sequence[MeasuredDowntime], number: Number, tone: Tone) -> Tile:
    if drill.is_rolling_restart:
        detail = "in total"
        words = "total write downtime"
    elif len(downtimes) > 1:
        detail = f"max of {len(downtimes):,}"
        median_s = median(downtime.seconds for downtime in downtimes)
        words = f"write downtime median {format_number(duration(median_s))}, max"
    else:
        detail = "1 round"
        words = "write downtime"
    text = f"{words} {format_number(number)}"
    short = f"{words} {format_number(number, with_margin=False)}"
    return downtime_tile(number, tone, detail, Phrase(Topic.DOWNTIME, text, short))
