"""Warns of write downtime, and of time without a leader, that neither our faults nor an ordinary election explain.

An election excuses only as much time as elections usually take on that system. Time that was not observed is left out,
because it has a warning of its own.
"""

from collections.abc import Iterable, Sequence
from math import inf

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.periods import Period
from confman_tui.core.text.numbers import in_brackets
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.results.disruptions import Outage
from confman_tui.results.timeline.node_times import seconds_outside
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.results.timeline.watch_summary import LeaderlessPeriod, WatchSummary

CHECK = "long outage"


class LongDowntime(Statement, frozen=True):
    """The longest of ``times`` periods of write downtime that each took longer than an election's ``usual_s``."""

    kind = "long_downtime"
    word = Reason("long write downtime")
    usual_advice = Advice("long write downtime", "read the nodes' logs")
    seconds: float
    usual_s: float
    times: int
    why: str
    is_between_runs: bool = False

    def short_sentence(self, names: NodeNames) -> str:
        when = " between runs" if self.is_between_runs else ""
        return f"no write was accepted for {self.seconds:.1f} s{when}{in_brackets(self.why)}{_times_text(self.times)}"

    def sentence(self, names: NodeNames) -> str:
        when = " between runs" if self.is_between_runs else ""
        what = f"no write was accepted for {self.seconds:.1f} s{when}{in_brackets(self.why)}"
        return f"{what}, outside any fault; {_usual_election_text(self.usual_s)}{_others_text(self.times)}"


class TimeWithoutLeader(Statement, frozen=True):
    """The longest of ``times`` periods without a leader that outlasted ``usual_s``, or ended with no election."""

    kind = "time_without_leader"
    word = Reason.NO_LEADER
    usual_advice = Advice(Reason.NO_LEADER, LongDowntime.usual_advice.text, is_general=False)
    seconds: float
    usual_s: float
    times: int
    ended_by_election: bool

    def short_sentence(self, names: NodeNames) -> str:
        return f"no leader for {self.seconds:.1f} s{_times_text(self.times)}"

    def sentence(self, names: NodeNames) -> str:
        why = _usual_election_text(self.usual_s) if self.ended_by_election else "no election was seen"
        return f"there was no leader for {self.seconds:.1f} s; {why}{_others_text(self.times)}"


def _usual_election_text(usual_s: float) -> str:
    return f"an election usually takes under {usual_s:g} s"


def _times_text(times: int) -> str:
    return f", the longest of {times:,}" if times > 1 else ""


def _others_text(times: int) -> str:
    return f" (the longest of {times:,} such periods)" if times > 1 else ""


def long_downtime(
    outages: Iterable[Outage],
    watched: WatchSummary,
    faults: Sequence[Period],
    usual_s: float,
    *,
    is_between_runs: bool = False,
) -> LongDowntime | None:
    """Return a statement if an outage certainly lasted longer than ``usual_s`` outside the periods of our faults."""
    explained = [*faults, *_unobserved_periods(watched)]
    long = [
        outage
        for outage in outages
        if outage.seconds > usual_s
        and seconds_outside((outage.start, outage.end), explained) - outage.uncertainty_s > usual_s
    ]
    if not long:
        return None
    longest = max(long, key=lambda outage: outage.seconds)
    return LongDowntime(
        longest.seconds, usual_s, len(long), longest.why, is_between_runs, began_at=longest.start, ended_at=longest.end
    )


def time_without_leader(watched: WatchSummary, usual_s: float, explained: Sequence[Period] = ()) -> Statement | None:
    """Return a statement on the past periods without a leader that no ordinary election explains, if there are any.
    Those that overlap an ``explained`` period or lie in a restart don't count."""
    periods = [
        period
        for period in watched.leaderless_periods
        if period.seconds > usual_s or not period.ended_by_election
        if not (_overlaps_any(period, explained) or watched.restart_covering(period.start, period.end))
    ]
    if not periods:
        return None
    longest = max(periods, key=lambda period: period.seconds)
    return TimeWithoutLeader(
        longest.seconds, usual_s, len(periods), longest.ended_by_election, began_at=longest.start, ended_at=longest.end
    )


def long_outage_finding(
    timeline: RunTimeline, outages: Sequence[Outage], faults: Sequence[Period], usual_s: float
) -> Finding | None:
    """Return the warning of a run, if any. Polls decide only if nothing was written, as in a read-only run."""
    statement: Statement | None = long_downtime(outages, timeline.watched, faults, usual_s)
    if statement is None and not timeline.has_acknowledgements:
        statement = time_without_leader(timeline.watched, usual_s, faults)
    return None if statement is None else Finding.of_check(CHECK, FindingStatus.WARNING, statement)


def _unobserved_periods(watched: WatchSummary) -> list[Period]:
    return [(gap.start, gap.end or inf) for gap in watched.unobserved.of_cluster()]


def _overlaps_any(period: LeaderlessPeriod, others: Iterable[Period]) -> bool:
    return any(start < period.end and period.start < end for start, end in others)
