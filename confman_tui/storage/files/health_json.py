"""Serializes a cluster's health as JSON, for the ``status`` command and the events of the ``watch`` command."""

from typing import Any

from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.model import HEALTH_SIGNALS, ClusterHealth, MemberHealth
from confman_tui.results.formatting import iso, rounded
from confman_tui.storage.files.json_fields import copied_fields


def health_document(health: ClusterHealth) -> dict[str, Any]:
    """Serialize the health. Every field is present, as null if the system does not report it."""
    return {
        "health": str(health.state),
        "failure_tolerance": health.tolerates,
        "max_failure_tolerance": health.tolerates_at_most,
        "alarms": list(health.alarms),
        "members": [_member_document(member, health.has_vote(member)) for member in health.members],
        "findings": [health_finding_document(finding) for finding in health.findings],
        "not_checked": list(health.not_checked),
    }


def health_finding_document(finding: HealthFinding) -> dict[str, Any]:
    return {
        "kind": finding.problem,
        **copied_fields(finding, "severity", "text", "advice"),
        "subject": finding.own_subject or None,
        "command": finding.command or None,
        "began_at": None if finding.began_at is None else iso(finding.began_at),
    }


def _member_document(member: MemberHealth, has_vote: bool | None) -> dict[str, Any]:
    return {
        "name": member.own_name or member.name,
        **copied_fields(member, "endpoint", "role", "term", "lag_entries", "db_in_use_bytes"),
        "quota_bytes": member.quota_bytes,
        "voter": has_vote,
        "id": member.id or None,
        "version": member.version or None,
        "db_size_bytes": member.db_bytes,
        "fsync_p99_ms": rounded(member.fsync_p99_ms, 3),
        "latency_ms": rounded(member.latency_ms, 3),
        "alarms": None if member.alarms is None else list(member.alarms),
        "evidence": {sign: getattr(member.evidence, sign) for sign in HEALTH_SIGNALS},
        "catching_up": member.evidence.catching_up,
        "error": member.error or None,
    }
