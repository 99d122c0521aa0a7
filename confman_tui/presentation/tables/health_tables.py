"""Formats a cluster's health: a summary line, a table of the members, and tables of the problems found.

A member is checked for five *signals* (`HEALTH_SIGNALS`), such as whether it responds and whether it serves reads. Each
is true, false, or None if it was not observed. ``member.works`` sums them up, and can be None too.
"""

from collections.abc import Callable, Set

from confman_tui.clients.node_names import node_display_name
from confman_tui.cluster.health.causes import findings_by_cause
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity
from confman_tui.cluster.health.model import HEALTH_SIGNALS, ClusterHealth, Health, MemberHealth, Role
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import (
    UNKNOWN_TEXT,
    clock_time,
    counted,
    name_list,
    plural_s,
    precise_milliseconds,
    short_seconds,
)
from confman_tui.presentation.tables.table import Table, Tone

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
    """Return the state and how many voters are up. ``with_cause`` adds what makes the cluster degraded."""
    state = health_word(health)
    if health.state is Health.UNAVAILABLE or health.why_unknown:
        return f"{state}: {health.findings[0].shown_text}"
    cause = _degradation_text(health) if with_cause else ""
    if cause:
        state += f" ({cause})"

    if health.all_checks_refused:  # the members may well be up
        responding = sum(bool(member.evidence.responds) for member in health.members)
        return f"{state}: {counted(responding, 'node')} responding, {failure_tolerance_text(health)}"

    parts = [_voters_up_text(health)]
    undecided = [member for member in health.members if member.voter and member.works is None]
    catching_up = sum(member.evidence.catching_up for member in undecided)
    if catching_up and not is_only_catching_up(health):
        parts.append(f"{catching_up} catching up")
    if len(undecided) > catching_up:
        parts.append(f"{len(undecided) - catching_up} not observed")
    parts.append(failure_tolerance_text(health))
    return f"{state}: {', '.join(parts)}"


def _voters_up_text(health: ClusterHealth) -> str:
    working = [member for member in health.members if member.works]
    if health.unidentified_non_voters:
        # some members don't vote, and we don't know which
        certainly_up = health.certain_voters(working)
        text = f"{certainly_up} of {health.voter_count} voters up"
        return f"at least {text}" if certainly_up < health.voter_count else text
    voters_up = sum(1 for member in working if member.voter)
    if health.size_in_doubt:
        return f"{voters_up} up, cluster size unknown"
    voters = sum(1 for member in health.members if member.voter)
    return f"{voters_up} of {voters} voters up"


def _degradation_text(health: ClusterHealth) -> str:
    """Return a text such as ``member down: n2, n3``. Unobserved members are left out, since the headline counts them
    after the voters that are up."""
    subjects_by_label: dict[str, list[str]] = {}
    for finding in health.findings:
        if finding.severity is Severity.DEGRADED and finding.problem is not Problem.NOT_OBSERVED:
            subjects = subjects_by_label.setdefault(finding.label, [])
            if finding.subject_text:
                subjects.append(finding.subject_text)
    parts = []
    for label, subjects in subjects_by_label.items():
        parts.append(f"{label}: {', '.join(subjects)}" if subjects else label)
    return "; ".join(parts)


def health_word(health: ClusterHealth) -> str:
    """Return the cluster's state, with a caveat if nodes count as up without having answered a read. A member that is
    catching up may as well be stuck, so it is named in place of "healthy"."""
    if health.why_unknown:
        return "unknown"
    if is_only_catching_up(health):
        return f"{name_list(health.catching_up)} catching up"
    unchecked = health.serving_not_checked and health.state is not Health.UNAVAILABLE
    return f"{health.state} (serving not checked)" if unchecked else str(health.state)


def health_tone(health: ClusterHealth) -> Tone:
    return "warn" if health.why_unknown or is_only_catching_up(health) else HEALTH_TONES[health.state]


def is_only_catching_up(health: ClusterHealth) -> bool:
    return health.state is Health.HEALTHY and bool(health.catching_up)


def failure_tolerance_text(health: ClusterHealth) -> str:
    if health.size_in_doubt:
        return "failure tolerance unknown"
    count = health.tolerates_at_most
    is_upper_bound = count > health.tolerates or (count > 0 and health.progress_not_checked)
    failures = f"{count} more failure{plural_s(count)}"
    return f"tolerates at most {failures}" if is_upper_bound else f"tolerates {failures}"


def database_size_text(member: MemberHealth) -> str:
    if member.db_bytes is None:
        return ""
    quota = f" / {format_size(member.quota_bytes)} ({member.quota_share:.0%})" if member.quota_bytes else ""
    return format_size(member.db_bytes) + quota


def _failed_checks_or_ok_text(member: MemberHealth) -> str:
    """Return a member's cell in the "checks" column: what fails, or "ok"; empty if that is unknown.

    A member whose reads can't be observed counts as up by its role alone. That is not enough for "ok".
    """
    if member.returns_errors:
        return "status fails"
    if member.evidence.connect_error:
        return "no new connections"
    if member.evidence.leader_contact_error:
        return "out of reach"
    failed = [_FAILED_SIGNALS[signal] for signal in HEALTH_SIGNALS if getattr(member.evidence, signal) is False]
    if failed:
        return ", ".join(failed)
    if member.evidence.catching_up:
        return "catching up"
    return "ok" if member.works and "serves" not in member.evidence.unobservable else ""


def _alarms_text(member: MemberHealth) -> str:
    if member.alarms is None:
        return ""
    return ",".join(member.alarms) or "none"


# For each heading, the function that gives a member's cell. An empty cell means that the value is unknown.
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
    "alarms": _alarms_text,
}


def members_table(health: ClusterHealth, title: str = "") -> Table:
    """Tabulate the members, without the columns that are unknown for all of them."""
    columns: dict[str, list[str]] = {}
    for heading, cell_of in _COLUMNS.items():
        cells = [cell_of(member) for member in health.members]
        if any(cells):
            columns[heading] = [cell or UNKNOWN_TEXT for cell in cells]
    return Table(
        title,
        heading=tuple(columns),
        rows=list(zip(*columns.values(), strict=True)),
        texts=len(columns.keys() & _NON_NUMERIC_COLUMNS.keys()),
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
    """Return the severity to show. If the leader may be a member whose address was not given, the cluster may well be
    healthy, so that finding is shown as unknown."""
    return "unknown" if finding.problem is Problem.LEADER_NOT_LISTED else finding.severity


def _tone_of(finding: HealthFinding) -> Tone:
    return "warn" if finding.problem is Problem.LEADER_NOT_LISTED else SEVERITY_TONES[finding.severity]


def health_findings_table(health: ClusterHealth) -> Table:
    pairs: list[tuple[str, str, Tone]] = []
    for worst, text in findings_by_cause(health.findings):
        pairs.append((_severity_text(worst), f"{text}. {worst.advice}", _tone_of(worst)))
        if worst.command:
            pairs.append((COMMAND_LABEL, worst.command, "plain"))
    if health.not_checked:
        pairs.append((Severity.INFO, f"not checked: {'; '.join(health.unknown_labels(_UNKNOWN_SIGNALS))}.", "plain"))
    return Table.of_pairs("", *pairs)


def _end_state_text(*, is_active: bool, has_cleared: bool) -> str:
    if is_active:
        return "active"
    return "cleared" if has_cleared else "not seen to clear"


def findings_history_table(record: HealthRecord, advised: Set[str] = frozenset()) -> Table:
    """Tabulate each finding that was seen while monitoring, with advice on those that were not seen to clear. The page
    has advice on the ``advised`` nodes already, so only a command for them is added."""
    seen = record.seen
    not_cleared = [
        sighting.finding
        for sighting in seen
        if not sighting.cleared
        if sighting.finding.command or not (sighting.nodes and advised >= set(sighting.nodes))
    ]
    not_active = [sighting.finding for sighting in seen if not sighting.active]
    causes = findings_by_cause(not_cleared, ended=not_active)
    rows = [
        (
            clock_time(sighting.first_at, "%Y-%m-%d %H:%M:%S"),
            _severity_text(sighting.finding),
            sighting.statement.shown_text,
            _end_state_text(is_active=sighting.active, has_cleared=sighting.cleared),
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
