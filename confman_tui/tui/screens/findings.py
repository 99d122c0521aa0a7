"""The dialog of saved runs that were checked again."""

from collections.abc import Mapping, Sequence

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.remarks import finding_remarks
from confman_tui.tui.charts.rendering.renderer_client import ChartRenderer
from confman_tui.tui.screens.result_dialog import Block, ResultDialog, remarks_block, text_block


class CheckDialog(ResultDialog):
    """Shows the findings of checking saved runs again, as ``confman-tui check`` does."""

    PLACES = ("findings",)

    def __init__(
        self,
        findings_by_run_id: Mapping[str, Sequence[Finding]],
        names_by_run_id: Mapping[str, NodeNames],
        renderer: ChartRenderer,
    ) -> None:
        super().__init__(renderer, "checked again from the saved history")
        self._findings_by_run_id = findings_by_run_id
        self._names_by_run_id = names_by_run_id

    def update_content(self) -> None:
        blocks: list[Block] = []
        for run, findings in self._findings_by_run_id.items():
            names = self._names_by_run_id.get(run, NO_NAMES)
            blocks += [text_block((run, "plain")), remarks_block(finding_remarks(findings, names))]
        self.write("findings", *blocks)
