"""The dialogs that label a saved run and confirm deleting runs."""

from collections.abc import Sequence

from textual.app import ComposeResult
from textual.widgets import Input, Static

from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.saved_runs.listing import RunRow
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import FormDialog
from confman_tui.tui.text import clean

MAX_LABEL_LENGTH = 80
_MAX_LISTED_RUNS = 6


class LabelDialog(FormDialog[str]):
    """Prompts for a run's label; an empty result removes the label."""

    SUBMIT_LABEL = "label it"

    def __init__(self, run_id: str, current_label: str) -> None:
        super().__init__()
        self._run = run_id
        self._current_label = current_label

    def compose(self) -> ComposeResult:
        with Box("label", ENTER_OR_ESCAPE):
            yield Static(clean(self._run, 200), markup=False)
            yield Static("Runs of one label are compared together. Without a text the run has none.", markup=False)
            yield from self.compose_field("label", clean(self._current_label, MAX_LABEL_LENGTH), "")
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        self.query_one(Input).max_length = MAX_LABEL_LENGTH

    def read_form(self) -> str:
        return clean(self.query_one(Input).value, MAX_LABEL_LENGTH)


def delete_confirmation(to_delete: Sequence[RunRow], all_rows: Sequence[RunRow]) -> ConfirmDialog:
    # A suite has no folder of its own, so its runs are listed. One of them may also be marked by itself.
    runs = (run for row in to_delete for run in (row.suite.runs if row.suite else [row]))
    ids = list(dict.fromkeys(run.id for run in runs))
    named = ids[:_MAX_LISTED_RUNS]
    if len(ids) > _MAX_LISTED_RUNS:
        named.append(f"and {len(ids) - _MAX_LISTED_RUNS} more")
    steps = sum(row.manifest is not None and row.manifest.parent in ids and row.id not in ids for row in all_rows)
    if steps:
        named.append(f"with {'its' if len(ids) == 1 else 'their'} {steps} {'step' if steps == 1 else 'steps'}")
    one = len(ids) == 1
    title = "delete this run?" if one else f"delete these {len(ids)} runs?"
    return ConfirmDialog(title, tuple(named), f"{'Its' if one else 'Their'} files will be deleted.", "delete")
