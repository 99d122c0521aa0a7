"""What 0.13.0 changed."""

from __future__ import annotations

from confman_tui.core.errors import ExitReason
from confman_tui.history.finding import Finding
from confman_tui.results.formatting import to_json
from confman_tui.storage.files.formats import from_json
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.results_in_events import results_in
from confman_tui.storage.migrations.saved_reasons import fix_reason_word


def upgrade_result(result: Document) -> None:
    result["recorded_findings"] = _with_troubles(result["recorded_findings"], result)


def upgrade_results_in_event(event: Document) -> None:
    for result in results_in(event):
        result["findings"] = _with_troubles(result.get("findings", []), result)


def _with_troubles(findings: list[Document], result: Document) -> list[Document]:
    """Return the findings with the result's ``troubles``, such as an interruption, which could be saved only as text.
    As findings, they belong to no check. Those of repeats are in the ``parts``."""
    if result.get("parts") or any(not finding["check"] for finding in findings):
        return findings
    troubles = []
    for reason in result.get("troubles", ()):
        fix_reason_word(reason)
        troubles.append(to_json(Finding.of_saved_reason(from_json(reason, ExitReason))))
    return [*findings, *troubles]
