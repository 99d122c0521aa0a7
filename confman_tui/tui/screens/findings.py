"""Renders the findings of consistency checks with their evidence. Has the dialog for rechecked saved runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import Static

from confman_tui.history.finding import Finding
from confman_tui.presentation.tables.findings import evidence_chart_lines, findings_table
from confman_tui.tui.charts.renderer_client import ChartRenderer
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.result_dialog import Block, ResultDialog, table_lines, text_block


def finding_blocks(findings: Sequence[Finding], title: str = "Checks") -> list[Block]:
    """Return the findings as dialog content: a table of all findings, then each finding's evidence."""
    return [replace(findings_table(findings), title=title), *evidence_blocks(findings)]


def evidence_blocks(findings: Sequence[Finding]) -> list[Block]:
    return [partial(_evidence_lines, one) for one in findings]


def _evidence_lines(finding: Finding, width: int, look: ThemeStyles) -> list[Content]:
    notes = text_block(*((note, "plain") for note in finding.evidence.notes), title=f"Evidence: {finding.check}")
    axis = evidence_chart_lines(finding.evidence, width)
    return [
        *table_lines(notes, width, look),
        *(Content.assemble((text, look.alarm if bad else look.text)) for text, bad in axis),
    ]


class CheckDialog(ResultDialog):
    """Shows the findings of checking saved runs again, as ``confman-tui check`` does."""

    def __init__(self, findings_by_run_id: Mapping[str, Sequence[Finding]], renderer: ChartRenderer) -> None:
        super().__init__(renderer)
        self._findings_by_run_id = findings_by_run_id

    def compose(self) -> ComposeResult:
        with Box("checked again from the saved history", self.border_keys, wide=True, id="check-text"):
            yield Static(id="findings", markup=False)

    def update_content(self) -> None:
        self.write(
            "findings",
            *(block for run, found in self._findings_by_run_id.items() for block in finding_blocks(found, run)),
        )
