"""The errors of writing one run's files."""

from collections.abc import Callable

from confman_tui.findings.finding import Finding
from confman_tui.results.reasons.own_findings import unsaved_file_finding


class WriteErrors:
    def __init__(self, report_finding: Callable[[Finding], None]) -> None:
        self.messages: list[str] = []
        self._report_finding = report_finding

    def report(self, message: str) -> None:
        """Report the message as a finding, unless it is empty or was already reported."""
        if message and message not in self.messages:
            self.messages.append(message)
            self._report_finding(unsaved_file_finding(message))
