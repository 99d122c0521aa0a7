"""Actions on the selected node."""

from __future__ import annotations

from confman_tui.tui.base_app import BaseApp


class NodeActions(BaseApp):
    def on_node_selector_selection_changed(self) -> None:
        self.draw()
