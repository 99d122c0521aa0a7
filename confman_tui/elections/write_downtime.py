"""Gives an election its share of the write downtime."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from confman_tui.cluster.downtime.measured import NO_DOWNTIME, MeasuredDowntime
from confman_tui.elections.election import Election

if TYPE_CHECKING:
    from confman_tui.cluster.downtime.gaps import Gap
    from confman_tui.cluster.downtime.write_stream import WriteStream


def with_write_gap(election: Election, gap: Gap | None) -> Election:
    """Return the election with the first write and the downtime that follow from its longest gap, if it has one."""
    if gap is None:
        return election
    window = gap.window
    return replace(
        election,
        first_write_s=max(0.0, gap.next_ack_at - election.origin),
        without_writes_s=window.seconds if gap.is_downtime else None,
        write_uncertainty_s=window.uncertainty_s,
        writes_from_poll=window.from_poll,
        intended_writes=window.intended if gap.is_downtime else 0,
        longest_wait_s=window.longest_wait_s,
    )


def with_current_downtime(election: Election, writes: WriteStream) -> Election:
    """Return an election that is over with its write downtime as the record has it now."""
    if election.first_write_s is None:
        return election
    until = election.origin + max(election.first_write_s, election.serving_s or 0.0)
    return with_write_gap(election, writes.longest_gap(election.origin, until))


def unproven_downtime(election: Election | None) -> MeasuredDowntime:
    """Return the interval, from zero up, of a downtime that the election's few writes neither show nor rule out."""
    if election is None or election.without_writes_s is not None:
        return NO_DOWNTIME
    possible = MeasuredDowntime(election.write_uncertainty_s, election.write_uncertainty_s)
    return possible if possible.is_imprecise else NO_DOWNTIME
