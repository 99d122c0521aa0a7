"""Formats a cluster's health: a summary line, a table of the members, and tables of the problems found."""

from __future__ import annotations

from collections.abc import Callable

from confman_tui.cluster.health.causes import findings_by_cause
from confman_tui.cluster.health.model import (
    HEALTH_SIGNALS,
    ClusterHealth,
    Health,
    HealthFinding,
    MemberHealth,
    Problem,
    Role,
    Severity,
)
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import (
    UNKNOWN_TEXT,
    clock_time,
    plural_s,
    precise_milliseconds,
    short_seconds,
)
from confman_tui.presentation.tables.table import Table, Tone
from confman_tui.results.formatting import node_display_name

HEALTH_TONES: dict[Health, Tone] = {Health.HEALTHY: "good", Health.DEGRADED: "warn", Health.UNAVAILABLE: "bad"}
SEVERITY_TONES: dict[Severity, Tone] = {
    Severity.CRITICAL: "bad",
    Severity.DEGRADED: "warn",
    Severity.WARNING: "warn",
    Severity.INFO: "plain",
}
COMMAND_LABEL = "run"
"""The label of a row that is a command line."""
_FAILED_SIGNALS = {
    "responds": "no response",
    "serves": "reads fail",
    "progresses": "log stuck",
    "connected": "link down",
    "agrees": "disagrees",
}
_UNKNOWN_SIGNALS = {
    "responds": "whether members respond",
    "serves": "whether reads succeed",
    "progresses": "replication progress",
    "connected": "links between members",
    "agrees": "whether members agree",
}


def health_headline(health: ClusterHealth, *, with_cause: bool = False) -> str:
    """Return the state and the voters that are up; ``with_cause``, also what makes the cluster degraded."""
    if health.state is Health.UNAVAILABLE or health.why_unknown:
        return f"{health_word(health)}: {health.findings[0].shown_text}"
    works = [member.works for member in health.members if member.voter]
    voters = f"{works.count(True)} of {len(works)} voters up"
    if health.unidentified_non_voters:
        up = health.certain_voters([member for member in health.members if member.works])
        voters = f"{'at least ' if up < health.voter_count else ''}{up} of {health.voter_count} voters up"
    elif health.size_in_doubt:
        voters = f"{works.count(True)} up, cluster size unknown"
    undecided = [member for member in health.members if member.voter and member.works is None]
    catching_up = sum(member.evidence.catching_up for member in undecided)
    if catching_up:
        voters += f", {catching_up} catching up"
    if len(undecided) > catching_up:
        voters += f", {len(undecided) - catching_up} not observed"
    cause = f" ({text})" if with_cause and (text := _degradation_text(health)) else ""
    return f"{health_word(health)}{cause}: {voters}, {failure_tolerance_text(health)}"


def _degradation_text(health: ClusterHealth) -> str:
    """Return a text such as ``member down: n2, n3``, without what was not observed: the voters' count has that."""
    subjects_by_kind: dict[str, list[str]] = {}
    for finding in health.findings:
        if finding.severity is Severity.DEGRADED and finding.kind is not Problem.NOT_OBSERVED:
            subjects_by_kind.setdefault(finding.label, []).append(finding.subject)
    return "; ".join(
        ": ".join(filter(None, (kind, ", ".join(filter(None, subjects)))))
        for kind, subjects in subjects_by_kind.items()
    )


def health_word(health: ClusterHealth) -> str:
    """Return the cluster's state, with a caveat if nodes count as up without having answered a read."""
    if health.why_unknown:
        return "unknown"
    unchecked = health.serving_not_checked and health.state is not Health.UNAVAILABLE
    return f"{health.state} (serving not checked)" if unchecked else str(health.state)


def health_tone(health: ClusterHealth) -> Tone:
    return "warn" if health.why_unknown else HEALTH_TONES[health.state]


def failure_tolerance_text(health: ClusterHealth) -> str:
    if health.size_in_doubt:
        return "failure tolerance unknown"
    count = health.tolerates_at_most
    is_upper_bound = count > health.tolerates or (count > 0 and health.progress_not_checked)
    return f"tolerates {'at most ' if is_upper_bound else ''}{count} more failure{plural_s(count)}"


def database_size_text(member: MemberHealth) -> str:
    if member.db_bytes is None:
        return ""
    quota = f" / {format_size(member.quota_bytes)} ({member.quota_share:.0%})" if member.quota_bytes else ""
    return format_size(member.db_bytes) + quota


def _failed_checks_or_ok_text(member: MemberHealth) -> str:
    if member.returns_errors:
        return "status fails"
    if member.evidence.connect_error:
        return "no new connections"
    if member.evidence.leader_contact_error:
        return "out of reach"
    if failed := [_FAILED_SIGNALS[sign] for sign in HEALTH_SIGNALS if getattr(member.evidence, sign) is False]:
        return ", ".join(failed)
    if member.evidence.catching_up:
        return "catching up"
    return "ok" if member.works and "serves" not in member.evidence.unobservable else ""


_NON_NUMERIC_COLUMNS: dict[str, Callable[[MemberHealth], str]] = {
    "member": lambda member: member.name,
    "endpoint": lambda member: node_display_name(member.endpoint),
    "role": lambda member: member.role_text,
    "checks": _failed_checks_or_ok_text,
    "version": lambda member: member.version,
}
_COLUMNS: dict[str, Callable[[MemberHealth], str]] = {
    **_NON_NUMERIC_COLUMNS,
    "term": lambda member: "" if member.term is None else str(member.term),
    "lag": lambda member: "" if member.lag_entries is None else f"{member.lag_entries:,}",
    "db size / quota": database_size_text,
    "fsync p99": lambda member: precise_milliseconds(member.fsync_p99_ms),
    "latency": lambda member: precise_milliseconds(member.latency_ms),
    "alarms": lambda member: "" if member.alarms is None else ",".join(member.alarms) or "none",
}


def members_table(health: ClusterHealth, title: str = "") -> Table:
    cells = {heading: [cell(member) for member in health.members] for heading, cell in _COLUMNS.items()}
    shown = {heading: column for heading, column in cells.items() if any(column)}
    return Table(
        title,
        tuple(shown),
        [[cell or UNKNOWN_TEXT for cell in row] for row in zip(*shown.values(), strict=True)],
        texts=len(shown.keys() & _NON_NUMERIC_COLUMNS.keys()),
        tones=[_member_row_tone(member, health) for member in health.members],
        optional_columns=("version", "endpoint", "latency", "term", "fsync p99", "lag", "db size / quota"),
    )


def _member_row_tone(member: MemberHealth, health: ClusterHealth) -> Tone:
    if member.role is Role.DOWN or member.alarms or member.evidence.conflict:
        return "bad"
    if member.role is Role.NOT_READY or any(finding.member == member.name for finding in health.findings):
        return "warn"
    return "good" if member.role is Role.LEADER else "plain"


def _severity_text(finding: HealthFinding) -> str:
    return "unknown" if finding.kind is Problem.LEADER_NOT_LISTED else finding.severity


def _tone_of(finding: HealthFinding) -> Tone:
    return "warn" if finding.kind is Problem.LEADER_NOT_LISTED else SEVERITY_TONES[finding.severity]


def health_findings_table(health: ClusterHealth) -> Table:
    pairs: list[tuple[str, str, Tone]] = []
    for worst, text in findings_by_cause(health.findings):
        pairs.append((_severity_text(worst), f"{text}. {worst.advice}", _tone_of(worst)))
        if worst.command:
            pairs.append((COMMAND_LABEL, worst.command, "plain"))
    if health.not_checked:
        pairs.append((Severity.INFO, f"not checked: {'; '.join(health.unknown_labels(_UNKNOWN_SIGNALS))}.", "plain"))
    return Table.of_pairs("", *pairs)


def findings_history_table(record: HealthRecord) -> Table:
    seen = record.seen
    lasting = [sighting.finding for sighting in seen if not sighting.cleared]
    causes = findings_by_cause(lasting, ended=[sighting.finding for sighting in seen if not sighting.active])
    rows = [
        (
            clock_time(sighting.first_at, "%Y-%m-%d %H:%M:%S"),
            _severity_text(sighting.finding),
            sighting.text,
            "active" if sighting.active else "cleared" if sighting.cleared else "not seen to clear",
            str(sighting.times),
            short_seconds(sighting.seconds),
        )
        for sighting in seen
    ]
    return Table(
        "Health findings",
        ("first seen", "severity", "finding", "at the end", "times", "total duration"),
        rows,
        notes=[f"{cause.text}: {cause.worst.advice_with_command}" for cause in causes],
        texts=4,
        tones=[_tone_of(sighting.finding) for sighting in seen],
        optional_columns=("times", "first seen", "total duration"),
        long_columns=("finding",),
    )
