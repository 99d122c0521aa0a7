"""The result dialogs of this session's runs, with the keys that compare a run and write its report."""

from dataclasses import dataclass
from typing import ClassVar, cast

from textual.binding import Binding, BindingType
from textual.message import Message

from confman_tui.tui.keys.border import CLOSE, BorderKeys
from confman_tui.tui.screens.details import DetailsDialog
from confman_tui.tui.screens.dialog import Dialog, DialogHost
from confman_tui.tui.screens.series_curves import SeriesDialog


@dataclass
class ComparisonRequested(Message):
    run_id: str | None


@dataclass
class ReportRequested(Message):
    run_id: str | None


class SessionRunDialog(Dialog[None]):
    """Mixin that adds the keys. List it as the last base, since Textual styles by the first base."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("C", "compare", "Compare", show=False),
        Binding("o", "report", "Report", show=False),
    ]

    @property
    def run_id(self) -> str | None:
        """None until the run has ended; empty if it was not saved."""
        raise NotImplementedError

    @property
    def border_keys(self) -> BorderKeys:
        copy = cast(DialogHost, self.app).shown_key("copy")
        return ("C", "compare"), ("o", "report"), ("↑ ↓", ""), (copy, "copy"), CLOSE

    def action_compare(self) -> None:
        self.post_message(ComparisonRequested(self.run_id))

    def action_report(self) -> None:
        self.post_message(ReportRequested(self.run_id))


class SessionDetailsDialog(DetailsDialog, SessionRunDialog):
    @property
    def run_id(self) -> str | None:
        return None if self._row.result is None else self._row.result.run_id


class SessionSeriesDialog(SeriesDialog, SessionRunDialog):
    @property
    def run_id(self) -> str | None:
        series = self._state.series
        return None if series is None or self._state.has_open_steps else series.run_id
