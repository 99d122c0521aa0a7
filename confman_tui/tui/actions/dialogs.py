"""Actions that open a dialog: settings of the next runs, results, help, the command palette."""

from collections.abc import Iterator
from functools import partial
from typing import cast

from textual.command import CommandPalette, DiscoveryHit, Hit, Hits, Provider
from textual.content import Content
from textual.markup import escape
from textual.theme import ThemeProvider

from confman_tui.results.model import ScenarioResult
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.failures.dialog import FailuresDialog
from confman_tui.tui.keys.action import Action
from confman_tui.tui.keys.search import match_score
from confman_tui.tui.keys.table import RUN_ACTION_PREFIX
from confman_tui.tui.nodes.screen import NodeScreen
from confman_tui.tui.run_details.session_dialogs import SessionDetailsDialog, SessionSeriesDialog
from confman_tui.tui.screens.choice import TierDialog
from confman_tui.tui.screens.details import DetailsDialog
from confman_tui.tui.screens.forms import OverridesDialog
from confman_tui.tui.screens.help import HelpDialog, first_steps_of
from confman_tui.tui.screens.members import MembersDialog
from confman_tui.tui.screens.palette import Palette
from confman_tui.tui.screens.series_curves import SeriesDialog
from confman_tui.tui.state.rows import Row, row_of_result
from confman_tui.tui.state.steps import ListedStep


class DialogActions(BaseApp):
    def action_tier(self) -> None:
        """Let the user choose the tier: how much data is seeded before a run."""
        config = self.state.config
        current = config.tier if config is not None else ""

        def on_chosen(tier: str) -> None:
            if tier != current:
                self.session.choose_tier(tier)

        self.ask(TierDialog(current), on_chosen)

    def action_overrides(self) -> None:
        """Open the form for the next runs' settings (users, rate, duration and others)."""
        assert self.state.config is not None
        self.ask(OverridesDialog(self.state.config), self.session.configure)

    def action_series(self) -> None:
        """Open the results of the current or last series of runs (such as a sweep or a capacity search)."""
        if self.screen is self.dashboard and self.state.series is not None:
            dialog = SeriesDialog if self.state.is_replay else SessionSeriesDialog
            self.push_screen(dialog(self.state, self.renderer))

    def action_members(self) -> None:
        self.push_screen(MembersDialog(self.state, self.renderer, self.session.compare_data))

    def action_details(self) -> None:
        if (node := self.selected_node) is not None:
            self.push_screen(NodeScreen(node, self.renderer))
            return
        row = self.dashboard.selected_row(self.state)
        if isinstance(row, ListedStep):
            self.open_step(row)
        elif row is not None:
            self.open_row(row)

    def open_step(self, step: ListedStep) -> None:
        if isinstance(step.result, ScenarioResult):
            self.open_row(row_of_result(step.result), ": ".join(filter(None, (step.name, step.summary))))
        elif step.result is not None:
            self.state.feature_of_steps.open_step(step, self)
        elif step.is_running and (row := self.state.running_row) is not None:
            self.open_row(row, step.name if row is self.state.step_row else "")

    def open_row(self, row: Row, step_name: str = "") -> None:
        dialog = DetailsDialog if self.state.is_replay else SessionDetailsDialog
        self.push_screen(dialog(row, self.state.known_names, self.renderer, step_name))

    def action_failures(self) -> None:
        if (row := self.key_context().failures_row) is not None:
            self.push_screen(FailuresDialog(row, self.state.known_names))

    def action_help(self) -> None:
        unavailable = {action.id for action in self.key_table.actions if self.why_unavailable(action.id)}
        self.push_screen(
            HelpDialog(
                self.shown_key,
                self.key_table,
                unavailable=unavailable,
                unsupported=self.state.unsupported,
                first_steps=first_steps_of(self.state),
            )
        )

    def action_manual(self) -> None:
        """Replace the help dialog by the manual; refused while this process generates load, to save CPU."""
        if self.state.loads_in_process and not self.state.is_replay:
            self.toast("Not during a run: it would slow the load. Use confman-tui docs in another terminal.", "warning")
            self.drop_typed_ahead()
            return
        from confman_tui.tui.screens.manual import ManualScreen  # slow to import

        self.switch_screen(ManualScreen())

    def action_command_palette(self) -> None:
        if not isinstance(self.screen, CommandPalette):
            self.push_screen(Palette(placeholder="What do you want to do?", id="--command-palette"))

    def action_change_theme(self) -> None:
        self.push_screen(Palette(providers=[ThemeProvider], placeholder="Search for themes…"))


class CommandPaletteProvider(Provider):
    """Offers the actions by name. Those that are not possible now come last, greyed out and with the reason."""

    def _actions_and_obstacles(self) -> list[tuple[Action, str | None]]:
        app = cast(DialogActions, self.app)
        left_out = {"palette", *(f"{RUN_ACTION_PREFIX}{name}" for name in app.state.unsupported)}
        found = [
            (action, app.why_unavailable(action.id)) for action in app.key_table.actions if action.id not in left_out
        ]
        return sorted(found, key=lambda pair: pair[1] is not None)

    def _help_text(self, action: Action, obstacle: str | None) -> str:
        return escape(" · ".join(filter(None, (f"key {cast(BaseApp, self.app).shown_key(action.id)}", obstacle))))

    def _greyed_out(self, action: Action) -> Content:
        return Content.styled(action.help, f"not bold {ThemeStyles(self.app.current_theme.dark).disabled}")

    async def discover(self) -> Hits:
        with cast(BaseApp, self.app).containing_bugs(self.app.screen):  # Textual would only log them
            for action, obstacle in self._actions_and_obstacles():
                shown = self._greyed_out(action) if obstacle else action.help
                run = partial(self.app.run_action, action.command)
                yield DiscoveryHit(shown, run, text=action.help, help=self._help_text(action, obstacle))

    async def search(self, query: str) -> Hits:
        with cast(BaseApp, self.app).containing_bugs(self.app.screen):
            for hit in self._hits(query):
                yield hit

    def _hits(self, query: str) -> Iterator[Hit]:
        """Yield the actions that the query's words name or, if there are none, those that have its letters."""
        matcher = self.matcher(query)
        actions = self._actions_and_obstacles()
        scores = [match_score(query, action) for action, _ in actions]
        if not any(scores):
            scores = [matcher.match(action.help) for action, _ in actions]
        for place, ((action, obstacle), score) in enumerate(zip(actions, scores, strict=True)):
            if score > 0:
                shown = self._greyed_out(action) if obstacle else Content(action.help)
                run = partial(self.app.run_action, action.command)
                tie_break = place / 1000
                yield Hit(score - tie_break, shown, run, text=action.help, help=self._help_text(action, obstacle))
