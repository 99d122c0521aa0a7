"""The warning of a run or watch on the nodes that kept logging the same error."""

from __future__ import annotations

from confman_tui.cluster.health.findings.of_members import ErrorRepeats
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement

CHECK = "node logs"


class ErrorRepeated(Statement, frozen=True):
    """A node kept logging one error. The ``subject`` is the node's name. For the fields, see `ErrorRepeats`."""

    kind = "repeated_error"
    level: str
    count: int
    seconds: float
    message: str = ""


def repeated_errors_finding(record: HealthRecord) -> Finding | None:
    members = record.latest.members if record.latest is not None else ()
    statements = [
        ErrorRepeated(
            found.level,
            found.count,
            found.seconds,
            found.message,
            nodes=tuple(member.endpoint for member in members if member.endpoint and member.name == found.member),
            subject=found.own_subject,
        )
        for seen in record.seen
        if isinstance(found := seen.finding, ErrorRepeats)
    ]
    return Finding.of_check(CHECK, FindingStatus.WARNING, *statements) if statements else None
