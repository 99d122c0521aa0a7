"""Dialogs for choosing from a short list: a generic dialog, and one for the tier (the size of the seeded data)."""

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from confman_tui.core.text import numbers
from confman_tui.core.tiers import TIERS, Tier
from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.screens.dialog import Box, Dialog
from confman_tui.tui.text import clean


class ChoiceDialog[Choice](Dialog[Choice]):
    """Offers (label, value) choices, and returns the chosen value or None."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("q", "dismiss_dialog", "Close", show=False)]

    def __init__(
        self, title: str, description: str, choices: tuple[tuple[str, Choice], ...], initial_index: int = 0
    ) -> None:
        super().__init__()
        self._title = title
        self._description = description
        self._choices = choices
        self._initial_index = initial_index

    def compose(self) -> ComposeResult:
        with Box(self._title, (("↑ ↓", ""), *ENTER_OR_ESCAPE)):
            if self._description:
                yield Static(Content(clean(self._description, 400)), markup=False)
            yield OptionList(*(Option(Content(label)) for label, _ in self._choices))

    def on_mount(self) -> None:
        options = self.query_one(OptionList)
        options.highlighted = self._initial_index
        options.focus()

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        self.dismiss(self._choices[event.option_index][1])


class TierDialog(ChoiceDialog[str]):
    def __init__(self, current_tier: str) -> None:
        names = list(TIERS)
        super().__init__(
            "tier",
            "Another tier's data is seeded after the present one's has been removed.",
            tuple((_tier_label(tier, current_tier), tier.name) for tier in TIERS.values()),
            names.index(current_tier) if current_tier in names else 0,
        )


def _tier_label(tier: Tier, current_tier: str) -> str:
    keys = numbers.count(tier.key_count)
    mark = " · in use" if tier.name == current_tier else ""
    return f"{tier.name:<8}{tier.namespaces:>3} namespaces × {tier.keys_per_namespace:>3} keys = {keys:>6} keys{mark}"
