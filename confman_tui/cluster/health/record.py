"""Accumulates the health findings of a whole run or ``watch`` command, with bounded memory.

Each assessment of the cluster's health lists the findings of that moment. The record has one `SeenFinding` for each
problem (`HealthFinding.key`), however often that comes and goes. A finding is "active" while the latest assessment
has it. Its period begins with its first evidence (`HealthFinding.began_at`), and ends with the first assessment that
lacks it.
"""

from copy import copy
from dataclasses import dataclass, replace
from math import inf

from msgspec import structs

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.health.findings.of_members import MemberStalled
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role


@dataclass(frozen=True, slots=True)
class SeenFinding:
    """A health finding with its latest numbers, and how often (``times``) and how long (``seconds``) it occurred."""

    finding: HealthFinding
    first_at: float
    nodes: tuple[str, ...] = ()
    """The endpoints of its members."""
    times: int = 0
    seconds: float = 0.0
    active: bool = False
    cleared: bool = False
    """Whether the problem was seen to end. False if another finding replaced it, or if its member went down."""
    last_at: float = 0.0
    """The time of the latest assessment that had it."""
    without_timeout: HealthFinding | None = None
    """The latest form of the finding that was neither a timeout nor an error response. It replaces ``finding`` once
    the problem has ended. While a killed node starts again, its polls may time out or get errors, and those last
    moments should not describe the whole time in which it was down."""
    active_s: float = 0.0
    """For how long it has been active without a break; 0 if it is not."""
    ended_at: float | None = None
    """The time of the assessment with which it last ended; None while it is active."""
    is_by_address: bool = False
    """Whether it is about one endpoint, whose member is not known yet."""

    @property
    def statement(self) -> HealthFinding:
        """The finding with its nodes and period, in the present tense only while it lasts."""
        return structs.replace(
            self.finding,
            nodes=self.nodes,
            began_at=self.first_at,
            ended_at=self.ended_at,
            times=self.times,
            is_past=not self.active,
            is_cleared=self.cleared,
        )


def _first_seen(finding: HealthFinding, began_at: float, health: ClusterHealth) -> SeenFinding:
    is_by_address = any(
        member.name == finding.member and member.endpoint and not member.id for member in health.members
    )
    return SeenFinding(finding, began_at, health.endpoints_of(finding), is_by_address=is_by_address)


def _after_presence(seen: SeenFinding, finding: HealthFinding, at: float, added_s: float) -> SeenFinding:
    """Return ``seen`` after an assessment that has the problem, as ``finding``. ``added_s`` is the time since the
    previous assessment or, if that lacked the problem, since the problem began."""
    may_be_starting = finding.timed_out or finding.returns_errors
    return replace(
        seen,
        finding=finding,
        times=seen.times if seen.active else seen.times + 1,
        seconds=seen.seconds + added_s,
        active=True,
        active_s=seen.active_s + added_s,
        ended_at=None,
        cleared=False,
        last_at=at,
        without_timeout=seen.without_timeout if may_be_starting else finding,
    )


def _after_absence(seen: SeenFinding, health: ClusterHealth, elapsed_s: float) -> SeenFinding:
    """Return ``seen`` after an assessment that does not have the problem."""
    return replace(
        seen,
        finding=seen.without_timeout or seen.finding,
        seconds=seen.seconds + elapsed_s if seen.active else seen.seconds,
        active=False,
        active_s=0.0,
        ended_at=health.at if seen.active else seen.ended_at,
        cleared=seen.cleared or shows_end_of(seen.finding, health),
    )


def shows_end_of(finding: HealthFinding, health: ClusterHealth) -> bool:
    """Return whether this assessment, which lacks the finding, is evidence that the problem is gone.

    A finding also vanishes when it can't be observed: its member is down, nothing responds, or there is no leader to
    compare the member with. Example: n1 is stalled, and the leader n2 is killed. Until the election is over, no member
    is called stalled, but n1 is as stuck as before.
    """
    affected = [member for member in health.members if member.name in finding.members]
    no_member_observed = all(member.role in (Role.DOWN, Role.UNKNOWN) for member in health.members)
    is_unreachable = any(other.problem is Problem.UNREACHABLE for other in health.findings)
    if no_member_observed or is_unreachable or not all(_is_rid_of(finding, member) for member in affected):
        return False

    # The problem may go on as another finding: with another severity, or as "no quorum" after "no leader".
    continuing_kinds = [finding.problem]
    if finding.problem is Problem.NO_LEADER:
        continuing_kinds.append(Problem.NO_QUORUM)
    return not any(other.problem in continuing_kinds and other.about == finding.about for other in health.findings)


def _is_rid_of(finding: HealthFinding, member: MemberHealth) -> bool:
    """Return whether the member was observed to be without the finding's problem."""
    evidence = member.evidence
    if member.role is Role.DOWN:
        return False
    if isinstance(finding, MemberStalled) and finding.is_log_stuck:
        return evidence.progresses is True
    if finding.problem is Problem.MEMBER_STALLED:
        return member.works is True
    if finding.problem is Problem.LINK_DOWN:
        doubted_peers = {*evidence.cut_from, *evidence.unconfirmed_links}
        return member.role is not Role.NOT_READY and doubted_peers.isdisjoint(finding.members)
    if finding.problem is Problem.MEMBER_NOT_READY:
        return member.role is not Role.NOT_READY
    return True


class HealthRecord:
    """The ``latest`` health assessment, and every finding ``seen`` so far, oldest first."""

    def __init__(self) -> None:
        self.latest: ClusterHealth | None = None
        self._seen: dict[tuple[object, ...], SeenFinding] = {}
        self._observed_since: float | None = None
        """No new finding counts from earlier than this: the record's start, or the end of a gap in the polls."""

    def start_at(self, at: float) -> None:
        """Note that the polls have begun, which is some time before the first assessment."""
        if self._observed_since is None:
            self._observed_since = at

    def add(self, health: ClusterHealth) -> None:
        """Record an assessment. The time since the previous one counts for the findings that were active then."""
        self.start_at(health.at)
        elapsed_s = 0.0
        if self.latest is not None:
            elapsed_s = max(0.0, health.at - self.latest.at)

        updated = {}  # a new dict, because a `copy` of this record shares the old one
        current = {finding.key: finding for finding in health.findings}
        before = self._under_present_names(health)
        for key, finding in current.items():
            seen = before.get(key)
            began_at = self._beginning_of(finding, health.at, seen)
            seen = seen or _first_seen(finding, began_at, health)
            added_s = elapsed_s if seen.active else health.at - began_at
            updated[key] = _after_presence(seen, finding, health.at, added_s)
        for key, seen in before.items():
            if key not in current:
                updated[key] = _after_absence(seen, health, elapsed_s)
        self._seen = updated
        self.latest = health

    def _beginning_of(self, finding: HealthFinding, now: float, seen: SeenFinding | None) -> float:
        """Return from when a finding that has just been raised counts. No time counts twice, or unobserved."""
        if finding.began_at is None:
            return now
        last_ended_at = None if seen is None else seen.ended_at
        return min(now, max(finding.began_at, self._observed_since or -inf, last_ended_at or -inf))

    def _under_present_names(self, health: ClusterHealth) -> dict[tuple[object, ...], SeenFinding]:
        """Return the findings seen so far, by their keys. A node that was known only by its address may have got its
        member's name since. Its findings then get that name too, so that one which lasts goes on."""
        renamed = dict(self._seen)
        for key, seen in self._seen.items():
            member = health.member(seen.nodes[0]) if seen.is_by_address else None
            if member is None or not member.id:
                continue
            finding = structs.replace(seen.without_timeout or seen.finding, members=(member.name,))
            if finding.key not in renamed:
                del renamed[key]
                renamed[finding.key] = replace(seen, finding=finding, without_timeout=None, is_by_address=False)
        return renamed

    def skip_to(self, at: float) -> None:
        """Leave the time until ``at`` out of the findings' durations, because it was not observed."""
        self._observed_since = max(at, self._observed_since or at)
        if self.latest is not None:
            self.latest = replace(self.latest, at=max(at, self.latest.at))

    @property
    def seen(self) -> list[SeenFinding]:
        return sorted(self._seen.values(), key=lambda seen: seen.first_at)

    def troubled_since(self, node: str, *problems: Problem) -> float | None:
        """Return since when the node has had one of these problems without a break; None if it has none now."""
        lasting = (seen for seen in self._seen.values() if seen.active and seen.finding.problem in problems)
        return min((seen.last_at - seen.active_s for seen in lasting if node in seen.nodes), default=None)

    def copy(self) -> HealthRecord:
        return copy(self)
