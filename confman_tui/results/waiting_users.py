"""Finds a run that measured nothing, because all its users waited for a response throughout its second half.

A request that hangs is in no count until it ends, and a few timeouts are nothing beside the successes before them. So
the share of failed requests can't show such a run.
"""

from collections.abc import Iterable
from math import inf

from confman_tui.clients.failure_causes import TIMEOUT_CAUSES
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.periods import Period, covered_s
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.measurement.sample import SLICES_PER_S, SecondSample

CHECK = "responses"


class AllUsersWaited(Statement, frozen=True):
    kind = "all_users_waited"
    word = Reason.NO_RESPONSES
    usual_advice = Advice(Reason.NO_RESPONSES, "read the nodes' logs, or run for longer if responses take that long")
    seconds: float
    run_s: float

    def sentence(self, names: NodeNames) -> str:
        return f"all users waited for a response during the last {self.seconds:.1f} s of {self.run_s:.1f} s"


class WaitingUsers:
    """Follows since when all users have been waiting. It must be given all of a run's samples, in order."""

    def __init__(self) -> None:
        self._last_served_at = -inf
        """When a response last arrived, or not all users were seen to wait."""
        self._seen_waiting_at = -inf

    def record(self, sample: SecondSample, *, is_disturbed: bool) -> None:
        """``is_disturbed`` means that the load itself stood still, so that its waits say nothing about the cluster."""
        self._last_served_at = max(self._last_served_at, _last_response_at(sample))
        if sample.stopped_at is not None:  # the users are no longer as they were under load
            return
        waiting = max(sample.in_flight, sample.still_stalled)
        busy_users = sample.users if sample.rate is None else 1  # an open loop's other users are a reserve
        if waiting >= max(1, busy_users) and not is_disturbed:
            self._seen_waiting_at = sample.end
        else:
            self._last_served_at = sample.end

    def finding(self, load: Period, faults: Iterable[Period]) -> Finding | None:
        """Return the finding, unless the wait was too short, or one of our ``faults`` fell into it."""
        start, end = load
        since = max(start, self._last_served_at)
        is_long = end - since >= max((end - start) / 2, STALL_THRESHOLD_S)
        if not is_long or self._seen_waiting_at <= since or covered_s(faults, since, end):
            return None
        statement = AllUsersWaited(round(end - since, 3), round(end - start, 3), began_at=since)
        return Finding.of_check(CHECK, FindingStatus.INCONCLUSIVE, statement)


def _last_response_at(sample: SecondSample) -> float:
    """Return when the sample's last request ended under load, other than by a timeout; -inf if none did."""
    if not sample.slices:  # there was no request, or a process was blocked for so long that their times are unknown
        return sample.end if sample.ok or sample.failures else -inf
    for part in reversed(sample.slices):
        has_response = part.reads_ok or part.writes_ok or part.failed.keys() - TIMEOUT_CAUSES
        if has_response and part.number / SLICES_PER_S < (sample.stopped_at or inf):
            return (part.number + 1) / SLICES_PER_S
    return -inf
