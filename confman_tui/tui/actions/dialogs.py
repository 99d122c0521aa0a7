"""Actions that open a dialog: settings of the next runs, results, help, the command palette."""

from __future__ import annotations

from functools import partial
from typing import cast

from textual.command import CommandPalette, DiscoveryHit, Hit, Hits, Provider

from confman_tui.settings import Settings
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.keys.table import Action
from confman_tui.tui.screens.choice import TierDialog
from confman_tui.tui.screens.details import DetailsDialog
from confman_tui.tui.screens.forms import OverridesDialog
from confman_tui.tui.screens.help import HelpDialog
from confman_tui.tui.screens.members import MembersDialog
from confman_tui.tui.screens.rounds import RoundsDialog
from confman_tui.tui.screens.series_curves import SeriesDialog


class DialogActions(BaseApp):
    def action_tier(self) -> None:
        """Let the user choose the tier: how much data is seeded before a run."""
        config = self.state.config
        current = config.tier if config is not None else ""

        def on_chosen(tier: str | None) -> None:
            if tier is not None and tier != current:
                self.session.choose_tier(tier)

        self.push_screen(TierDialog(current), on_chosen)

    def action_overrides(self) -> None:
        """Open the form for the next runs' settings (users, rate, duration and others)."""
        assert self.state.config is not None

        def on_chosen(chosen: Settings | None) -> None:
            if chosen is not None:
                self.session.configure(chosen)

        self.push_screen(OverridesDialog(self.state.config), on_chosen)

    def action_series(self) -> None:
        """Open the results of the current or last series of runs (such as a sweep or a capacity search)."""
        if self.screen is self.dashboard and self.state.series is not None:
            self.push_screen(SeriesDialog(self.state, self.renderer))

    def action_rounds(self) -> None:
        """Open the results of the election drill's rounds."""
        if self.screen is self.dashboard:
            self.push_screen(RoundsDialog(self.state, self.renderer))

    def action_members(self) -> None:
        self.push_screen(MembersDialog(self.state, self.renderer, self.session.compare_data))

    def action_details(self) -> None:
        row = self.dashboard.selected_row(self.state)
        if row is not None:
            self.show_details(row.scenario.name)

    def show_details(self, scenario: str) -> None:
        row = self.state.row(scenario)
        if row is None:
            return
        if row.start_event is None:
            self.toast(f"{scenario} has not run yet; {row.scenario.key} starts it.")
            return
        self.push_screen(DetailsDialog(row, self.state.names, self.renderer))

    def action_help(self) -> None:
        self.push_screen(HelpDialog(self.shown_key, self.KEY_TABLE))

    def action_manual(self) -> None:
        """Replace the help dialog by the manual; refused while this process generates load, to save CPU."""
        if self.state.loads_in_process and not self.state.is_replay:
            self.toast("Not during a run: it would slow the load. Use confman-tui docs in another terminal.", "warning")
            return
        from confman_tui.tui.screens.manual import ManualScreen  # slow to import

        self.switch_screen(ManualScreen())

    def action_command_palette(self) -> None:
        if not isinstance(self.screen, CommandPalette):
            self.push_screen(CommandPalette(placeholder="What do you want to do?", id="--command-palette"))


class CommandPaletteProvider(Provider):
    def _key_text(self, action: str) -> str:
        return f"key {cast(BaseApp, self.app).shown_key(action)}"

    @property
    def _palette_actions(self) -> tuple[Action, ...]:
        return tuple(action for action in cast(BaseApp, self.app).KEY_TABLE.actions if action.id != "palette")

    async def discover(self) -> Hits:
        for action in self._palette_actions:
            run = partial(self.app.run_action, action.command)
            yield DiscoveryHit(action.help, run, help=self._key_text(action.id))

    async def search(self, query: str) -> Hits:
        matcher = self.matcher(query)
        for action in self._palette_actions:
            if (score := matcher.match(action.help)) > 0:
                run = partial(self.app.run_action, action.command)
                yield Hit(score, matcher.highlight(action.help), run, help=self._key_text(action.id))
