"""The event log's lines on health findings that begin or end."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.model import ClusterHealth, Role
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.session.events import HealthChanged, Level

_MIN_AGE_S = 1.0
_PROBLEMS_LOGGED_BY_OTHER_EVENTS = (
    Problem.NO_QUORUM,
    Problem.NO_LEADER,
    Problem.LEADER_NOT_LISTED,
    Problem.MEMBER_DOWN,
    Problem.MEMBER_NOT_READY,
    Problem.DATA_DIFFERS,
    Problem.MIXED_VERSIONS,
    Problem.EVEN_VOTERS,
    Problem.NOT_OBSERVED,
    Problem.MEMBERSHIP_UNKNOWN,
)


def logged_health_changes(event: HealthChanged) -> tuple[list[HealthFinding], list[HealthFinding]]:
    """Return the findings that the event's line tells of, as (raised, cleared)."""
    unlisted = {member.name for member in event.health.members if member.endpoint is None}

    def logged(finding: HealthFinding) -> bool:
        return finding.problem not in _PROBLEMS_LOGGED_BY_OTHER_EVENTS or finding.member in unlisted

    def is_repeated_warning(finding: HealthFinding) -> bool:
        """Return whether the finding is a repeated warning. A slow fsync comes and goes, so a session says it once."""
        return finding.severity is Severity.WARNING and finding in event.recurring

    raised = [finding for finding in event.raised if logged(finding) and not is_repeated_warning(finding)]
    # What a member reported ends when it goes down, but is not thereby fixed.
    down = {member.name for member in event.health.members if member.role is Role.DOWN}
    cleared = [
        finding
        for finding in event.cleared
        if logged(finding) and finding.member not in down and finding.severity is not Severity.WARNING
    ]
    return raised, cleared


def responding_again_text(health: ClusterHealth) -> str:
    """Say that the cluster is no longer unreachable, for which one node is enough."""
    polled = [member for member in health.members if member.endpoint is not None]
    responding = sum(bool(member.evidence.responds) for member in polled)
    if responding == len(polled):
        return "the nodes respond again"
    return f"{responding} of {len(polled)} nodes {'responds' if responding == 1 else 'respond'} again"


def _age_text(finding: HealthFinding, now: float) -> str:
    """Say when a finding began, if that was noticeably before its line."""
    age_s = 0.0 if finding.began_at is None else now - finding.began_at
    return f", since {age_s:.1f} s ago" if age_s >= _MIN_AGE_S else ""


def health_line(event: HealthChanged, names: NodeNames, *, with_advice: bool = True) -> EventLine | None:
    raised, cleared = logged_health_changes(event)
    sentences = "; ".join(finding.sentence(names) + _age_text(finding, event.health.at) for finding in raised)
    texts = [f"{sentences}."] if raised else []
    if raised and with_advice:
        texts.append(names.in_quoted_text(raised[0].advice))
    for finding in cleared:
        if finding.problem is Problem.UNREACHABLE:
            texts.append(f"{responding_again_text(event.health).capitalize()}.")
        else:
            texts.append(f"Cleared: {finding.sentence(names)}.")
    # The findings are sorted by severity, so the first that was raised is the worst, and sets the line's level.
    if not raised or raised[0].severity is Severity.INFO:
        return EventLine(event.health.at, "·", " ".join(texts), Topic.CLUSTER) if texts else None
    glyph, level = ("✗", Level.ERROR) if raised[0].severity is Severity.CRITICAL else ("▲", Level.WARNING)
    return EventLine(event.health.at, glyph, " ".join(texts), Topic.PROBLEMS, level)
