"""The warning on time in which this program could not observe the cluster, for example because its polls stood still.

An election or an outage in that time may have been missed. So the result says how long it was, and is no plain pass.
"""

from collections.abc import Sequence
from math import inf
from typing import NamedTuple

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.core.errors import Reason
from confman_tui.core.periods import Period, covered_s
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement

CHECK = "observation"


class ClusterNotObserved(Statement, frozen=True):
    kind = "not_observed"
    usual_advice = Advice(Reason.NOT_OBSERVED, "run it again from a machine that stays awake and connected")
    if_starved = usual_advice.for_cause("run it again on a machine with a free core")
    if_silent = usual_advice.for_cause("read the nodes' logs: they show whether they worked meanwhile")
    if_refused = usual_advice.for_cause("check the credentials, and the nodes' rate limits")

    seconds: float
    total_s: float
    why: str
    was_starved: bool = False
    """Whether all of that time the polling process waited for a core."""
    cause: Blindness = Blindness.NOT_POLLED
    """The cause of the longest interval."""

    def sentence(self, names: NodeNames) -> str:
        return f"{self.seconds:.1f} s of {self.total_s:.1f} s were not observed: {self.why}"

    def advice_on(self, context: AdviceContext) -> Advice:
        if self.cause is not Blindness.NOT_POLLED:
            return self.if_silent if self.cause is Blindness.UNREACHABLE else self.if_refused
        return self.if_starved if self.was_starved else self.usual_advice


class PartNotObserved(Statement, frozen=True):
    """One of our child processes was dead or stood still. The ``subject`` is what that process measures."""

    kind = "part_not_observed"
    word = Reason.NOT_OBSERVED
    usual_advice = Advice(Reason.NOT_OBSERVED, "run it again with a free core and free memory", is_general=False)
    seconds: float
    total_s: float

    def short_sentence(self, names: NodeNames) -> str:
        return f"{self.subject} were not observed for {self.seconds:.1f} s of {self.total_s:.1f} s"

    def sentence(self, names: NodeNames) -> str:
        how_long = f"{self.seconds:.1f} s of {self.total_s:.1f} s"
        return f"{self.subject} were not observed for {how_long}: our process for them ended or stood still"


class ProcessGaps(NamedTuple):
    """When a child process was dead or stood still."""

    measured: str
    periods: Sequence[Period]


def unobserved_finding(
    intervals: Sequence[Unobserved], duration_s: float, of_processes: Sequence[ProcessGaps] = ()
) -> Finding | None:
    """Return a warning on the ended ``intervals`` of the whole cluster, and on what other processes have missed; None
    without any. ``duration_s`` is the time on the program's clock in which they lie."""
    parts = [
        PartNotObserved(
            subject=measured,
            seconds=sum(end - start for start, end in periods),
            total_s=duration_s,
            began_at=periods[0][0],
            ended_at=periods[-1][1],
        )
        for measured, periods in of_processes
        if periods
    ]
    if not (gaps := [interval for interval in intervals if not interval.node]):
        return Finding.of_check(CHECK, FindingStatus.WARNING, *parts) if parts else None
    # the polls and the load may have stood still together
    seconds = covered_s([(gap.start, gap.end or gap.start) for gap in gaps], -inf, inf)
    seconds += sum(gap.asleep_s for gap in gaps)
    total_s = duration_s + sum(gap.asleep_s for gap in gaps)
    causes = "; ".join(dict.fromkeys(gap.cause_text for gap in gaps))
    was_starved = all(gap.stalled_by for gap in gaps)
    longest = max(gaps, key=lambda gap: gap.seconds)
    statement = ClusterNotObserved(
        seconds,
        max(seconds, total_s),
        causes,
        was_starved,
        longest.cause,
        began_at=gaps[0].start,
        ended_at=gaps[-1].end,
    )
    return Finding.of_check(CHECK, FindingStatus.WARNING, statement, *parts, metrics={"unobserved_s": seconds})
