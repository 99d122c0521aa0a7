"""Actions that open the run history and replay a saved run."""

from __future__ import annotations

from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.store.run_folder import EVENT_LOG_NAME
from confman_tui.results.store.run_store import RunStore, StoredRun
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.keys.availability import why_history_unavailable
from confman_tui.tui.run_history import replaying


class HistoryActions(BaseApp):
    def action_history(self) -> None:
        if self.screen is not self.dashboard:
            return
        # imported here, so that the program's start does not wait for it
        from confman_tui.tui.run_history.history_screen import HistoryCallbacks, HistoryScreen

        self.clear_notifications()  # toasts would cover its first rows
        host = HistoryCallbacks(self.toast, lambda: why_history_unavailable(self.state), self._replay)
        self.push_screen(HistoryScreen(RunStore(self.options.output_dir), self.renderer, host))

    def _replay(self, run: StoredRun) -> None:
        reason = why_history_unavailable(self.state)
        if reason is not None:
            self.toast(reason, "warning")
            return
        try:
            run.path(EVENT_LOG_NAME)
        except ResultsError as error:
            self.toast(f"No replay: {error}", "warning")
            return

        async def work() -> None:
            trouble = await replaying.replay(self, replaying.replay_command(run.id, self.options.output_dir))
            if trouble:
                self.toast(trouble, "error")

        self.run_worker(work(), group="replay", exclusive=True, exit_on_error=False)
