"""Accumulates the health findings of a whole run or ``watch`` command, with bounded memory."""

from __future__ import annotations

from copy import copy
from dataclasses import dataclass, replace

from confman_tui.cluster.health.model import ClusterHealth, HealthFinding, Problem, Role


@dataclass(frozen=True, slots=True)
class SeenFinding:
    """A health finding with its latest numbers, and how often (``times``) and how long (``seconds``) it occurred."""

    finding: HealthFinding
    first_at: float
    times: int = 0
    seconds: float = 0.0
    active: bool = False
    cleared: bool = False
    """Whether the problem was seen to end. False if another finding replaced it, or if its member went down."""
    last_at: float = 0.0
    """The time of the latest assessment that had it."""
    without_timeout: HealthFinding | None = None
    """The latest form of the finding that was neither a timeout nor an error response. It describes a problem that
    has ended, because a killed node's polls may end so while it starts again."""

    @property
    def text(self) -> str:
        """The finding for people, in the present tense only while it lasts."""
        return self.finding.shown_text if self.active else self.finding.past_text

    @property
    def text_at_end(self) -> str:
        return self.text + (", since cleared" if self.cleared else "")


def _with_finding(seen: SeenFinding, present: HealthFinding | None) -> SeenFinding:
    if present is None:
        return replace(seen, finding=seen.without_timeout or seen.finding)
    may_be_starting = present.timed_out or present.returns_errors
    return replace(seen, finding=present, without_timeout=seen.without_timeout if may_be_starting else present)


def _shows_end_of(finding: HealthFinding, health: ClusterHealth) -> bool:
    """Return whether this assessment, which lacks the finding, is evidence that the problem is gone."""
    down = {member.name for member in health.members if member.role is Role.DOWN}
    unobserved = finding.member in down or all(member.role in (Role.DOWN, Role.UNKNOWN) for member in health.members)
    unobserved |= any(other.kind is Problem.UNREACHABLE for other in health.findings)
    kinds = (finding.kind, Problem.NO_QUORUM) if finding.kind is Problem.NO_LEADER else (finding.kind,)
    return not (unobserved or any(other.kind in kinds and other.about == finding.about for other in health.findings))


class HealthRecord:
    """The ``latest`` health assessment, and every finding ``seen`` so far, oldest first."""

    def __init__(self) -> None:
        self.latest: ClusterHealth | None = None
        self._seen: dict[tuple[object, ...], SeenFinding] = {}

    def add(self, health: ClusterHealth) -> None:
        elapsed = max(0.0, health.at - self.latest.at) if self.latest is not None else 0.0
        current = {finding.key: SeenFinding(finding, health.at) for finding in health.findings}
        self._seen = {
            key: replace(
                _with_finding(seen, current[key].finding if key in current else None),
                times=seen.times + 1 if key in current and not seen.active else seen.times,
                seconds=seen.seconds + elapsed if seen.active else seen.seconds,
                active=key in current,
                last_at=health.at if key in current else seen.last_at,
                cleared=key not in current and (seen.cleared or _shows_end_of(seen.finding, health)),
            )
            for key, seen in (current | self._seen).items()
        }
        self.latest = health

    def skip_to(self, at: float) -> None:
        """Leave the time until ``at`` out of the findings' durations, because it was not observed."""
        if self.latest is not None:
            self.latest = replace(self.latest, at=max(at, self.latest.at))

    @property
    def seen(self) -> list[SeenFinding]:
        return sorted(self._seen.values(), key=lambda seen: seen.first_at)

    def copy(self) -> HealthRecord:
        return copy(self)
