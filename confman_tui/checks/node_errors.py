"""The warning of a run or watch on the nodes that kept logging the same error."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.of_members import ErrorRepeats, repeated_error_text
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import NodeCondition

CHECK = "node logs"


class ErrorRepeated(NodeCondition, frozen=True):
    """A node kept logging one error. The ``subject`` is the node's name. For the fields, see `ErrorRepeats`."""

    kind = "repeated_error"
    usual_advice = Advice("repeated error", "read its log from the first such line")
    level: str
    count: int
    seconds: float
    message: str = ""

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} {repeated_error_text(self.level, self.count, self.seconds, self.message)}"

    def as_consequence(self) -> str:
        return f"it {repeated_error_text(self.level, self.count, self.seconds, self.message)}"


def repeated_errors_finding(record: HealthRecord) -> Finding | None:
    statements = [
        ErrorRepeated(
            found.level,
            found.count,
            found.seconds,
            found.message,
            nodes=seen.nodes,
            began_at=seen.first_at,
            ended_at=seen.statement.ended_at,
            subject=found.own_subject,
        )
        for seen in record.seen
        if isinstance(found := seen.finding, ErrorRepeats)
    ]
    return Finding.of_check(CHECK, FindingStatus.WARNING, *statements) if statements else None
