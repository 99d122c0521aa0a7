"""Offers the app's actions, with their keys, in Textual's command palette."""

from __future__ import annotations

from functools import partial
from typing import cast

from textual.command import DiscoveryHit, Hit, Hits, Provider

from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.keys.table import Action


class ActionProvider(Provider):
    def _key_text(self, action: str) -> str:
        return f"key {cast(BaseApp, self.app).shown_key(action)}"

    @property
    def _actions(self) -> tuple[Action, ...]:
        return tuple(action for action in cast(BaseApp, self.app).KEY_TABLE.actions if action.id != "palette")

    async def discover(self) -> Hits:
        for action in self._actions:
            yield DiscoveryHit(
                action.help, partial(self.app.run_action, action.command), help=self._key_text(action.id)
            )

    async def search(self, query: str) -> Hits:
        matcher = self.matcher(query)
        for action in self._actions:
            if (score := matcher.match(action.help)) > 0:
                do = partial(self.app.run_action, action.command)
                yield Hit(score, matcher.highlight(action.help), do, help=self._key_text(action.id))
