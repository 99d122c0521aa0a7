"""What disrupted a run, as plain frozen values: its faults, its write downtime, and its nodes' time out of service."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

import msgspec

from confman_tui.cluster.downtime.part_lists import main_reason, parts_text
from confman_tui.cluster.downtime.write_window import DowntimePart, DowntimeReason
from confman_tui.cluster.injected_fault import SAME_ONSET_S, Fault
from confman_tui.core.silence import LATE_ACK_S
from confman_tui.elections.diagnosis.causes import DiagnosedCause, ElectionDiagnosis
from confman_tui.settings.faults.kinds import FaultKind

OWN_STALL_CAUSE = "not caused by the cluster: this program was stalled"
"""The `Outage.cause` if this program stood still for most of the outage."""


class CommandRun(msgspec.Struct, frozen=True):
    """A run of the user's command that caused or ended a fault. Times in seconds from the run's first request."""

    line: str
    """The command line, with secrets redacted."""
    returned_s: float | None
    """When the command exited; None if it kept running, as when it is the node's own process."""
    seen_s: float | None
    """When the command's effect was first seen; None if it was not."""
    problem: str = ""
    """What went wrong, as a sentence without its subject "the command"; empty if nothing did."""


@dataclass(frozen=True, slots=True)
class RunFault:
    """The injection or undoing of a fault in a run, or a scheduled fault that could not be injected."""

    kind: FaultKind
    node: str
    offset_s: float
    """When the fault was injected. All times are seconds from the run's first request, including any warm-up."""
    by: str
    """Who injected the fault, such as ``you``, ``drill`` or ``schedule``."""
    amount: float | None = None
    """The delay in seconds of a ``slow`` fault, or the share of messages that ``lose`` drops."""
    step: str = ""
    """The step of the schedule (``--faults``) that injected or undid the fault; empty if none did."""
    planned_s: float | None = None
    """The time for which the fault was scheduled; None if it was not scheduled."""
    not_done: str = ""
    """Why the fault could not be injected; empty if it was."""
    command: CommandRun | None = None
    """The user's command that injected the fault; None if this program injected the fault itself."""
    effect_s: float | None = None
    """When the fault took effect; None if it never did, or if this record undoes a fault."""
    confirmed_by: str = ""
    """What confirmed the effect: ``polls`` (health polls), ``command`` (the user's) or ``program`` (this one)."""
    returned_early_s: float | None = None
    """When the node came back, if that happened before this program undid the fault."""
    recovered_s: float | None = None
    """When the node had caught up and voted again."""
    peer: str = ""
    """The node at the other end of a partition; empty for other faults."""


@dataclass(frozen=True, slots=True)
class Outage:
    """A period of write downtime from ``start`` (epoch seconds), measured to within ± ``uncertainty_s``."""

    start: float
    seconds: float
    """The duration, counted only up to the end of the run."""
    uncertainty_s: float
    fault: Fault | None = None
    cause: str = ""
    """A description of the cause if it was not the injected ``fault``."""
    lasting: bool = False
    """Whether the outage was still in progress when the run ended."""
    reason: DowntimeReason | None = None
    """None if it is not known."""
    start_uncertainty_s: float = 0.0
    end_uncertainty_s: float = 0.0
    """The error (±) of each edge, which add up to ``uncertainty_s``. Both are 0 if not recorded."""
    parts: tuple[DowntimePart, ...] = ()
    """The outage divided by cause, in order of time. The lengths add up to ``seconds``. Empty if not known."""
    diagnosis: ElectionDiagnosis | None = None
    """The diagnosis of the outage's election. An outage without an election has its own, if it was long enough."""
    had_election: bool = False
    unobserved_s: float = 0.0
    """This program's own stall, which ``seconds`` leaves out. The downtime may have been that much longer."""

    @property
    def is_lower_bound(self) -> bool:
        return self.lasting or self.unobserved_s > 0

    @property
    def own_diagnosis(self) -> ElectionDiagnosis | None:
        """The diagnosis, if it tells something that neither a fault nor an election tells."""
        is_told = self.had_election or self.fault is not None
        return None if is_told or self.diagnosis is None or not self.diagnosis.tells_something else self.diagnosis

    @property
    def why(self) -> str:
        return parts_text(self.parts, self.reason)

    @property
    def main_reason(self) -> DowntimeReason | None:
        return main_reason(self.parts, self.reason)

    def began_before(self, at: float) -> bool:
        """Return whether the outage began so long before ``at`` that an event at that time can't have caused it."""
        return self.start + (self.start_uncertainty_s or self.uncertainty_s) + SAME_ONSET_S < at

    def outlasts(self, load_ended: float) -> bool:
        return self.lasting or self.latest_end > load_ended + LATE_ACK_S

    @property
    def end(self) -> float:
        return self.start + self.seconds

    @property
    def latest_end(self) -> float:
        return self.end + self.end_uncertainty_s


def cause_in_place_of_advice(outages: Sequence[Outage]) -> str:
    """Return the label of the longest outage's diagnosed cause, to show instead of the advice to raise the request
    timeout. It is empty if there is no such cause, or if the cluster may only have been slow."""
    diagnosis = max(outages, key=lambda outage: outage.seconds).own_diagnosis if outages else None
    return "" if diagnosis is None or diagnosis.may_be_only_slow else diagnosis.label


class _OwnStall(DowntimePart):
    """An outage that only this program saw, because it did not run."""

    @property
    def text(self) -> str:
        return "this program was stalled"


class _UnknownCause(DowntimePart):
    """An outage of which neither its parts nor a fault, an election or a diagnosis tell anything."""

    @property
    def text(self) -> str:
        return DiagnosedCause.UNKNOWN.label


def parts_of_all(outages: Sequence[Outage]) -> list[DowntimePart]:
    """Return parts that add up to the total of these outages, so that a text can divide that total by cause.

    A total may have a single cause only if all its outages have that cause. So an outage without parts gets one too.
    Beside 1.5 s without a leader, an outage of 0.5 s gives:

    - "no leader for 1.50 s, cause unknown for 0.50 s", if nothing explains it;
    - "no leader for 1.50 s", if a fault, an election or a diagnosis explains it: its part has no kind, and is not
      named.

    The list is empty if no outage has parts or is this program's own stall. It is also empty if an outage has a reason
    but no parts. The text then counts the reasons instead: "no leader (1 of the 2)".
    """
    parts: list[DowntimePart] = []
    for outage in outages:
        if outage.cause == OWN_STALL_CAUSE:
            parts.append(_OwnStall(None, outage.seconds))
        elif outage.reason is not None and not outage.parts:
            return []
        elif outage.parts:
            parts += outage.parts
        elif outage.fault is not None or outage.had_election or outage.own_diagnosis is not None:
            parts.append(DowntimePart(None, outage.seconds))
        else:
            parts.append(_UnknownCause(None, outage.seconds))
    return parts if any(outage.parts or outage.cause == OWN_STALL_CAUSE for outage in outages) else []


def downtime_events(outages: Iterable[Outage]) -> list[list[Outage]]:
    """Group outages into events: a run of slow acknowledgements is one event, with an outage between each two."""
    events: list[list[Outage]] = []
    for outage in outages:
        if events and outage.reason is not None and outage.reason.continues:
            events[-1].append(outage)
        else:
            events.append([outage])
    return events


class NodeTime(msgspec.Struct, frozen=True):
    """For how many seconds a node was out of service in a run, until its writes were read back."""

    node: str
    down_s: float = 0.0
    not_ready_s: float = 0.0
    behind_s: float = 0.0


class StuckNode(msgspec.Struct, frozen=True):
    """A node that responded at the end of a run, but did not apply the log or serve."""

    node: str
    state: str
    """The words that follow the node's name in a sentence, such as ``was not applying the log``."""
    since: float | None = None
    """When it was found to be stuck; None if not recorded."""
