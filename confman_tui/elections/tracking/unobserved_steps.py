"""Takes from an election what lies in time that was not observed."""

from dataclasses import replace
from math import inf

from confman_tui.cluster.unobserved import Blindness, UnobservedTime, own_stalls_among
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.tracking.cause import CauseDiagnosis

_CAUSE_LOOK_BACK_S = 3.0
"""An election's cause lies within this time before its leader was lost."""
_ELECTION_STEPS = ("lost_s", "detected_s", "term_s", "claim_s", "serving_s", "agree_s")


def without_unobserved_steps(
    election: Election, unobserved: UnobservedTime, first_failure: CauseDiagnosis | None
) -> Election:
    """Return the election without the durations, and the cause, that lie in time that was not observed. An injected
    fault explains the election, and also nodes that don't respond. So does a ``first_failure``, which was observed."""
    election = _without_unobserved_recovery(_without_unobserved_downtime(election, unobserved), unobserved)
    steps: dict[str, float | None] = {step: getattr(election, step) for step in _ELECTION_STEPS}
    end = election.origin + max(filter(None, steps.values()), default=0.0)
    gaps = unobserved.of_cluster(election.origin - _CAUSE_LOOK_BACK_S, end)
    if election.fault is not None:
        gaps = tuple(gap for gap in gaps if gap.cause is Blindness.NOT_POLLED)
    if not gaps:
        return election
    blind_from = min((gap.start for gap in gaps if (gap.end or inf) > election.origin), default=inf)
    seen = {step: s if s is not None and election.origin + s <= blind_from else None for step, s in steps.items()}
    election = replace(election, **seen)  # type: ignore[arg-type]
    if election.cause is None or election.fault is not None:
        return election
    found = first_failure or CauseDiagnosis(ElectionCause.UNKNOWN, gaps[-1].cause_text)
    return replace(election, cause=found.cause, evidence=found.evidence, transfer=False)


def _without_unobserved_downtime(election: Election, unobserved: UnobservedTime) -> Election:
    """While this program stalls, its writes don't find the new leader."""
    if not own_stalls_among(unobserved.of_cluster(election.origin, election.origin + (election.first_write_s or 0.0))):
        return election
    return replace(election, first_write_s=None, without_writes_s=None, write_uncertainty_s=0.0)


def _without_unobserved_recovery(election: Election, unobserved: UnobservedTime) -> Election:
    """Keep only a lower bound of the time until throughput was back, if this program stalled before that."""
    seconds = election.recover90_at_least_s if election.recover90_s is None else election.recover90_s
    if seconds is None:
        return election
    until = election.origin + seconds
    if not own_stalls_among(unobserved.of_cluster(election.origin, until)):
        return election
    return replace(election, recover90_s=None, recover90_at_least_s=election.first_write_s or 0.0, writes_missed=None)
