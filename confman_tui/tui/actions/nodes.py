"""Actions on the selected node."""

from confman_tui.tui.base_app import BaseApp, Panes


class NodeActions(BaseApp):
    def on_node_selector_selection_changed(self) -> None:
        self.draw()

    async def on_node_selector_opened(self) -> None:
        await self.run_action("details")

    def action_step_node(self, step: int) -> None:
        """Turn the node view to the next or previous node, and select that one on the dashboard too."""
        view = self.node_view
        pane = self.dashboard.node_pane
        nodes = pane.listed_nodes
        if view is None or not nodes:
            return
        index = nodes.index(view.node) + step if view.node in nodes else 0
        view.turn_to(nodes[index % len(nodes)])
        pane.select_node(view.node)
        self.draw(Panes.ALL)
