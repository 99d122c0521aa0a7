"""The warning of a run or watch on what will stop the cluster unless somebody acts: a database that is nearly full, and
a certificate that expires."""

from collections.abc import Sequence

from confman_tui.checks.alarms import is_blocking_alarm
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.cluster.health.findings.of_members import QuotaNearlyUsed
from confman_tui.cluster.health.findings.of_setup import CertificateExpires
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement

KINDS = (Problem.QUOTA, Problem.CERTIFICATE_EXPIRY)


def coming_outage_findings(health_findings: Sequence[HealthFinding]) -> list[Finding]:
    """Return a warning on the fullest database, unless an alarm says as much, and one on the first certificate to
    expire. The members of a cluster usually share both."""
    statements: list[Statement] = []
    databases = [found for found in health_findings if isinstance(found, QuotaNearlyUsed)]
    if databases and not any(map(is_blocking_alarm, health_findings)):
        statements.append(max(databases, key=lambda found: found.share).past)
    certificates = [found for found in health_findings if isinstance(found, CertificateExpires)]
    if certificates:
        statements.append(min(certificates, key=lambda found: found.valid_until).past)
    return [Finding.of_check(str(statement.word), FindingStatus.WARNING, statement) for statement in statements]
