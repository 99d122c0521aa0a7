"""The form of an experiment whose sides are the copies of two compared builds."""

from contextlib import suppress

from textual.app import ComposeResult
from textual.widgets import Static

from confman_tui.core.errors import UsageError
from confman_tui.core.text.numbers import counted, estimated_time
from confman_tui.features.ab.copies.sides import SCENARIOS, CopiedSides
from confman_tui.features.ab.plan import ExperimentPlan
from confman_tui.observer.builds.node_settings import dotted
from confman_tui.settings.options.experiment import DEFAULT_PAIRS
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.forms import KEYS_OF_FIELDS, FormDialog
from confman_tui.tui.text import clean

_MAX_NAMED = 3


class CopiesForm(FormDialog[ExperimentPlan]):
    SUBMIT_LABEL = "start the experiment"

    def __init__(self, sides: CopiedSides) -> None:
        super().__init__()
        self._sides = sides

    def compose(self) -> ComposeResult:
        with Box("did my change help?", KEYS_OF_FIELDS):
            yield Static("", id="about", markup=False)
            yield Static("\n".join(self._side_lines()), id="sides", markup=False)
            yield from self.compose_field("scenario", SCENARIOS, "", SCENARIOS)
            yield from self.compose_field("duration", "", "of each sample", "per scenario")
            yield from self.compose_field("pairs", "", "3 to 500", str(DEFAULT_PAIRS))
            yield from self.compose_buttons()

    def on_input_changed(self) -> None:
        """Textual also calls this once for the field that begins with a text."""
        text = f"Cleans up, measures A and B in turn on new clusters of {counted(self._sides.new.nodes, 'node')}"
        with suppress(UsageError):  # it is shown when the form is submitted
            text += f" for {estimated_time(self._sides.estimated_s(self.field_texts()))}"
        self.query_one("#about", Static).update(f"{text}, and returns here.")

    def _side_lines(self) -> list[str]:
        sides = self._sides
        old, new = sides.variants
        differing = sides.differing_values()
        old_values = [f"{dotted(name)} {value or 'not set'}" for name, value, _ in differing]
        new_values = [f"{dotted(name)} {value or 'not set'}" for name, _, value in differing]
        lines = [
            " · ".join((f"A: {old.title}", *_first_few(old_values))),
            " · ".join((f"B: {new.title}", *_first_few(new_values))),
        ]
        left_out = list(dict.fromkeys(map(dotted, (*sides.old.left_out, *sides.new.left_out))))
        lines.append("Each has the settings that it was measured with, but its own addresses and folders.")
        if left_out:
            lines.append(f"Left out: {', '.join(_first_few(left_out))}")
        return [clean(line, 300) for line in lines]

    def read_form(self) -> ExperimentPlan:
        return self._sides.plan(self.field_texts())


def _first_few(texts: list[str]) -> list[str]:
    if len(texts) <= _MAX_NAMED:
        return texts
    return [*texts[:_MAX_NAMED], f"{len(texts) - _MAX_NAMED} more"]
