"""Adds to an election when the load's throughput was back, or for how long it was not. No I/O."""

from dataclasses import replace

from confman_tui.cluster.downtime.ack_history import AckHistory
from confman_tui.cluster.recovery import measuring_span_s, rate_before, recovered_at
from confman_tui.elections.election import Election


def earlier_rate(election: Election, history: AckHistory, steady_since: float) -> float | None:
    """Return the load's writes per second before the election and its downtime; None without enough steady load."""
    downtime_start_s = (election.first_write_s or 0.0) - (election.without_writes_s or 0.0)
    return rate_before(history, election.origin + min(0.0, downtime_start_s), steady_since)


def with_throughput_back(election: Election, history: AckHistory, rate: float, known_until: float) -> Election:
    """Return the election with the time until ``rate`` was reached again or, if that has not happened by
    ``known_until``, with a lower bound. The bound ends where the last measurement that has failed began."""
    first_write_s = election.first_write_s or 0.0
    known_until = min(known_until, history.known_until)
    at = recovered_at(history, election.origin + first_write_s, rate, known_until)
    if at is None:
        not_back_s = known_until - 2 * measuring_span_s(rate) - election.origin
        return replace(election, recover90_at_least_s=max(first_write_s, not_back_s))
    seconds = at - election.origin
    missed = rate * seconds - history.count_between(election.origin, at)
    return replace(election, recover90_s=seconds, recover90_at_least_s=None, writes_missed=max(0.0, missed))
