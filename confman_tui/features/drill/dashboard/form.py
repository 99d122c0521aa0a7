"""The form of a drill, and the question before its first fault."""

from functools import partial

from textual.app import ComposeResult
from textual.content import Content
from textual.widgets import OptionList, Static
from textual.widgets.option_list import Option

from confman_tui.core.text.numbers import counted
from confman_tui.faults.injector import FaultPlan
from confman_tui.features.drill.dashboard import DrillDashboard
from confman_tui.features.drill.question import drill_warning
from confman_tui.features.drill.request import DrillRequest
from confman_tui.settings import from_fields
from confman_tui.settings.faults.kinds import POWER_CUT, ROLLING_RESTART, FaultKind
from confman_tui.tui.app import ConfmanApp
from confman_tui.tui.keys.border import ENTER_OR_ESCAPE
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.screens.dialog import Box
from confman_tui.tui.screens.fault import FAULT_DESCRIPTIONS
from confman_tui.tui.screens.forms import FormDialog
from confman_tui.tui.text import clean

_ELECTION_DRILL_DESCRIPTION = (
    "Each round injects this fault on the leader under write load, waits for a new leader and undoes it."
)
_DRILL_DESCRIPTIONS = {
    ROLLING_RESTART: "Each round restarts one member under write load, and waits until it has caught up and votes.",
    POWER_CUT: "Each round kills all nodes under write load, restarts them, and waits until all have caught up.",
}


class DrillDialog(FormDialog[tuple[str, int]]):
    """The form that starts an election drill; its result is (fault kind, number of rounds)."""

    SUBMIT_LABEL = "start the drill"

    def __init__(self, fault_kinds: tuple[str, ...], initial_kind: str, rounds: int, warning: str = "") -> None:
        super().__init__()
        self._warning = warning
        self._kinds = fault_kinds
        self._initial_kind = initial_kind
        self._rounds = rounds

    def compose(self) -> ComposeResult:
        with Box("drill", (("↑ ↓", "fault"), ("tab", "rounds"), *ENTER_OR_ESCAPE)):
            yield Static(id="about", markup=False)
            if self._warning:
                yield Static(Content.styled(f"▲ {clean(self._warning)}", f"bold {self.theme_styles.warn}"))
            width = max(map(len, self._kinds), default=0)
            yield OptionList(*(Option(Content(f"{kind:<{width}}  {FAULT_DESCRIPTIONS[kind]}")) for kind in self._kinds))
            yield from self.compose_field("rounds", str(self._rounds), "1 to 1000")
            yield from self.compose_buttons()

    def on_mount(self) -> None:
        chosen = self._kinds.index(self._initial_kind) if self._initial_kind in self._kinds else 0
        self.query_one(OptionList).highlighted = chosen

    def on_option_list_option_highlighted(self, event: OptionList.OptionHighlighted) -> None:
        kind = self._kinds[event.option_index]
        self.query_one("#about", Static).update(_DRILL_DESCRIPTIONS.get(kind, _ELECTION_DRILL_DESCRIPTION))
        self.query_one(".field").visible = kind != ROLLING_RESTART

    def read_form(self) -> tuple[str, int]:
        kind = self._kinds[self.query_one(OptionList).highlighted or 0]
        if kind == ROLLING_RESTART:
            return kind, self._rounds
        return kind, from_fields(self.field_texts()).rounds


def ask_for_drill(drill: DrillDashboard, app: ConfmanApp) -> None:
    config = app.state.config
    assert config is not None
    settings = app.options.settings
    fault, rounds = drill.last_choice or (settings.fault, settings.rounds)
    # the usual faults, and the one given with --fault
    kinds: list[str] = [kind for kind in config.faults if kind.is_common or kind == fault]
    if FaultKind.STOP in kinds:
        kinds.append(ROLLING_RESTART)
    if config.demo:
        kinds.append(POWER_CUT)

    def on_chosen(choice: tuple[str, int]) -> None:
        drill.last_choice = choice
        _confirm_and_begin(app, *choice)

    app.ask(DrillDialog(tuple(kinds), fault, rounds, drill_warning(app.state.health)), on_chosen)


def _confirm_and_begin(app: ConfmanApp, kind: str, rounds: int) -> None:
    times = counted(rounds, "round", grouped=False)
    what = f"{times} under write load: {kind} the leader, wait for the next, bring the node back"
    if kind == ROLLING_RESTART:
        what = "Under write load: stop and restart every member, one at a time, the leader last"
    if kind == POWER_CUT:
        what = f"{times} under write load: kill all nodes at once and restart them; then read every write back"

    def confirm(plan: FaultPlan) -> None:
        begin = partial(app.session.begin, DrillRequest(kind, rounds, plan.permit))
        if not plan.needs_confirmation:
            begin()
            return
        warning = f"{drill_warning(app.state.health)} {plan.warning}".strip()
        dialog = ConfirmDialog("Start the drill?", (what, *plan.commands), warning, "start the drill")
        app.push_screen(dialog, lambda sure: begin() if sure else None)

    app.preview_faults(partial(app.session.preview, DrillRequest(kind, rounds).preview), confirm)
