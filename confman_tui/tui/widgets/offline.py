"""The panel shown while there is no cluster: connection attempts, their errors, and what the user can do."""

from collections.abc import Iterator, Sequence

from textual.content import Content
from textual.events import Click

from confman_tui.clients.node_names import node_display_name
from confman_tui.cluster.start_advice import system_to_start
from confman_tui.cluster.states import STATE_TEXT, ClusterView, NodeState
from confman_tui.core.text import numbers
from confman_tui.session.events import Phase
from confman_tui.tui.charts.palette import STATE_GLYPHS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.keymap import name_of_shown_key
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import clean, fit, wrap
from confman_tui.tui.widgets.header_parts import unlisted_leader_text
from confman_tui.tui.widgets.lines import FrameLines


def is_offline(state: UiState) -> bool:
    return state.is_offline


_HINT = "To use your own cluster, give --nodes URL,URL,URL (or --from-env, for etcdctl's or Consul's variables)."
_HINT_WITH_FORM = (
    "To use your own cluster, change the endpoints here, or give --nodes URL,URL,URL (or --from-env, for etcdctl's or "
    "Consul's variables)."
)


class OfflinePanel(FrameLines):
    """Says what is wrong and what to do. Nodes that fail in the same way share one entry."""

    keys_and_labels: tuple[tuple[str, str], ...] = ()
    _first_key_row = 0

    def on_click(self, event: Click) -> None:
        spot = event.get_content_offset(self)
        if spot is not None and 0 <= (index := spot.y - self._first_key_row) < len(self.keys_and_labels):
            key, _ = self.keys_and_labels[index]
            self.app.simulate_key(name_of_shown_key(key))

    def build_frame_lines(self, frame: Frame, width: int, height: int, theme: ThemeStyles) -> Sequence[Content]:
        state = frame.state
        color = theme.alarm if state.phase is Phase.OFFLINE else theme.accent
        heading = Content.assemble((fit(_heading(frame), width), f"bold {color}"))
        keys = [
            Content.assemble((f"{key:>6}", f"bold {theme.accent}"), (f"  {fit(label, width - 8)}", theme.text))
            for key, label in self.keys_and_labels
        ]
        middle: list[Content] = []
        for text, style in _paragraphs(state, theme):
            middle += [Content(""), *(Content.assemble((line, style)) for line in wrap(text, width, 5))]
        room = max(0, height - len(keys) - 2)
        if len(middle) > room:
            middle = [line for line in middle if line.plain][:room]
        above = [heading, *middle, Content("")]
        self._first_key_row = len(above)
        return [*above, *keys]


def _heading(frame: Frame) -> str:
    state = frame.state
    if state.phase is Phase.OFFLINE:
        # If there is a leader, the detail says why: a refused API key, say, or that the user has stopped the search.
        return "This cluster is not in use" if state.view is not None and state.view.leader else "No cluster connected"
    doing = "Starting the nodes" if state.phase is Phase.STARTING else "Looking for the cluster and its leader"
    return f"{doing} · {numbers.minutes_and_seconds(frame.now - state.phase_since)}"


def _nothing_listens_texts(view: ClusterView) -> Iterator[str]:
    addresses = ", ".join(node_display_name(node.node) for node in view.nodes)
    yield clean(f"Nothing listens at {addresses} (connection refused).")
    if system := system_to_start(view):
        yield f"Start {system}."


def _paragraphs(state: UiState, theme: ThemeStyles) -> Iterator[tuple[str, str]]:
    """Yield (text, style) of what is known about the nodes, the most important first.

    If every node refuses connections, one sentence says that nothing listens, and the advice follows. Otherwise the
    phase's detail comes first, and then an entry for each group of nodes with the same state and error. An error that
    the detail has already is not repeated.
    """
    view = state.view
    hint = _HINT_WITH_FORM if state.can_change_endpoints else _HINT
    if view is not None and view.nodes and all(node.state is NodeState.REFUSED for node in view.nodes):
        yield from ((text, theme.text) for text in (*_nothing_listens_texts(view), hint))
        return
    if state.phase_detail:
        yield clean(state.phase_detail), theme.text
    if view is not None and view.unconfigured_leader is not None and state.phase is not Phase.OFFLINE:
        yield unlisted_leader_text(view.unconfigured_leader, state), f"bold {theme.warn}"
        if state.health is not None and (finding := state.health.why_unknown) is not None:
            yield clean(finding.advice_with_command), theme.text
    alike: dict[tuple[NodeState, str], list[str]] = {}
    for node in view.nodes if view is not None else ():
        alike.setdefault((node.state, clean(node.detail, 200)), []).append(state.names(node.node))
    for (node_state, detail), names in alike.items():
        note = f" · {detail}" if detail and detail not in state.phase_detail else ""
        yield f"{STATE_GLYPHS[node_state]} {', '.join(names)}  {STATE_TEXT[node_state]}{note}", theme.state(node_state)
    if view is None and state.phase is Phase.OFFLINE:
        yield hint, theme.dim
