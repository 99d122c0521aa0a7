"""The keys and clicks that select a node, shared by the node cards and the table of members."""

from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.message import Message
from textual.widget import Widget

from confman_tui.cluster.health.model import MemberHealth

SELECTION_MARK = "›"


def node_of(member: MemberHealth) -> str:
    """Return what identifies a member in a selection: its endpoint or, if it has none here, its name."""
    return member.endpoint or member.name


class NodeSelector(Widget, can_focus=True):
    """Base of panes that list nodes. One node is selected while the pane has the focus."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "move(-1)", "Previous node", show=False),
        Binding("right", "move(1)", "Next node", show=False),
        Binding("up", "move_row(-1)", "Node above", show=False),
        Binding("down", "move_row(1)", "Node below", show=False),
        Binding("escape", "leave", "Deselect", show=False),
    ]
    FOCUS_ON_CLICK = False
    """Textual would select a node before the click arrives, so that the first click would open it."""

    listed_nodes: tuple[str, ...] = ()
    _chosen_node: str | None = None

    class SelectionChanged(Message):
        """Posted so that the app redraws the pane and the key bar."""

    class Opened(Message):
        """Posted after a click on the selected node."""

    @property
    def selected_node(self) -> str | None:
        # `has_focus` is false below a dialog
        return self._chosen_node if self.is_attached and self.display and self.screen.focused is self else None

    def list_nodes(self, nodes: tuple[str, ...]) -> None:
        """Set the nodes. If the selected one has left, none is selected: a key must not act on another by surprise."""
        self.listed_nodes = nodes
        if self._chosen_node not in nodes:
            self.action_leave()

    def allow_focus(self) -> bool:
        return bool(self.listed_nodes)

    def select_node(self, node: str) -> None:
        self._chosen_node = node
        self.screen.set_focus(self, scroll_visible=False)
        self.post_message(self.SelectionChanged())

    def select_or_open(self, node: str) -> None:
        if node == self.selected_node:
            self.post_message(self.Opened())
        else:
            self.select_node(node)

    def action_move(self, step: int) -> None:
        nodes = self.listed_nodes
        if self._chosen_node in nodes:
            self.select_node(nodes[(nodes.index(self._chosen_node) + step) % len(nodes)])

    def action_move_row(self, rows: int) -> None:
        columns = self.styles.grid_size_columns
        self.action_move(rows * columns if columns < len(self.listed_nodes) else rows)

    def action_leave(self) -> None:
        if self.selected_node is not None:
            self.screen.set_focus(None)
        self._chosen_node = next(iter(self.listed_nodes), None)

    def watch_has_focus(self, focused: bool) -> None:
        super().watch_has_focus(focused)
        self.post_message(self.SelectionChanged())
