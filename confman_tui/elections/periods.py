"""The times in which a cluster was electing."""

from collections.abc import Iterable
from math import inf

from confman_tui.core.periods import Period
from confman_tui.elections.election import Election


def last_step_at(election: Election) -> float:
    """Return when the new leader served, all nodes followed it and a write had succeeded, as far as each was seen.
    That is never, if none was."""
    steps = (election.serving_s, election.agree_s, election.first_write_s)
    return election.origin + max((step for step in steps if step is not None), default=inf)


def election_periods(elections: Iterable[Election]) -> list[Period]:
    """Return the period of each election. A leader that only stalled and then went on has had none."""
    return [(election.origin, last_step_at(election)) for election in elections if not election.leader_stayed]
