"""Moves the focus between the dashboard's panes, and keeps which of them is maximised."""

from collections.abc import Mapping
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.widget import Widget

from confman_tui.tui.layout import Pane
from confman_tui.tui.textual_hacks import ScreenUnderDialogs


class ScreenWithPanes(ScreenUnderDialogs[None]):
    """Tab reaches every pane: one that the screen has no room for is maximised."""

    AUTO_FOCUS = ""
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "restore_panes", "All panes", show=False, priority=True),
        Binding("escape", "go_back", "Back to live", show=False),
        Binding("tab", "next_pane(1)", "Next pane", show=False),
        Binding("shift+tab", "next_pane(-1)", "Previous pane", show=False),
    ]
    maximised: Pane | None = None

    @property
    def panes(self) -> Mapping[Pane, Widget]:
        """The panes in the order in which tab reaches them."""
        raise NotImplementedError

    def update_layout(self, *, force: bool = False) -> None:
        raise NotImplementedError

    @property
    def focused_pane(self) -> Pane | None:
        return next((pane for pane, widget in self.panes.items() if widget is self.focused), self.maximised)

    def adjacent_pane(self, step: int) -> Pane | None:
        """Return the pane that tab reaches, or with a ``step`` of -1 shift+tab."""
        order = list(self.panes)[::step]
        current = self.focused_pane
        if current is None or current not in order:
            return next(iter(order), None)
        return order[(order.index(current) + 1) % len(order)]

    def action_next_pane(self, step: int) -> None:
        pane = self.adjacent_pane(step)
        if pane is None:
            return
        if self.panes[pane].display:
            self.set_focus(self.panes[pane], scroll_visible=False)
        else:
            self.maximise(pane)

    def maximise(self, pane: Pane) -> None:
        self.maximised = pane
        self.update_layout(force=True)
        self.set_focus(self.panes[pane], scroll_visible=False)

    def action_restore_panes(self) -> None:
        self.maximised = None
        self.update_layout(force=True)

    async def action_go_back(self) -> None:
        self.set_focus(None)
        await self.app.run_action("present")

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        return action != "restore_panes" or self.maximised is not None
