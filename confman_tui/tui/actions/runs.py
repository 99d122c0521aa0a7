"""Actions that start, change and stop load, reset the seeded data, and find a cluster or start the demo cluster.

An action passes a command to the session and returns at once; what comes of it arrives later, as events. Textual calls
an action only if `tui.keys.availability` allows it.

Before the first run, the session *seeds* the cluster: it writes a fixed set of keys, whose size is called the *tier*.
"""

from confman_tui.session.events import Phase
from confman_tui.settings import scenarios
from confman_tui.settings.volume import SeedVolume
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.keys.table import RUN_ACTION_PREFIX
from confman_tui.tui.screens.choice import ChoiceDialog
from confman_tui.tui.screens.confirm import ConfirmDialog
from confman_tui.tui.state import updates

RATE_STEP = 1.1
"""The factor by which one key press multiplies or divides the target request rate, or the users."""


class RunActions(BaseApp):
    def action_run(self, *scenario_names: str) -> None:
        if self.state.phase is Phase.IDLE:
            updates.queue_scenarios(self.state, scenario_names)
        self.session.run_scenarios(scenario_names)
        self.window.go_live()
        self.draw()

    def action_suite(self) -> None:
        names = [scenario.name for scenario in scenarios.default_scenarios()]
        self.action_run(*names)

    def action_workload(self) -> None:
        """Run the ``--workload`` scenario or, without one, let the user choose a preset."""
        if self.options.workload is not None:
            self.action_run(self.options.workload.name)
            return
        presets = [preset for preset in scenarios.PRESETS if preset.name not in self.state.unsupported]
        choices = tuple((f"{preset.name:<12}{preset.workload.mix_text}", preset.name) for preset in presets)
        dialog = ChoiceDialog("run a preset", "--workload FILE runs your own mix.", choices)
        self.ask(dialog, self.action_run)

    def action_stop(self) -> None:
        """Stop the run or, if the program is already quitting, skip the checks that it waits for."""
        if self.quit_started_at is None:
            self.session.stop()
            return
        self.state.are_checks_stopped = True
        self.session.skip_checks()
        self.draw()

    def action_skip_warming(self) -> None:
        self.session.skip_warming()

    def action_rate_up(self) -> None:
        self._change_load(RATE_STEP)

    def action_rate_down(self) -> None:
        self._change_load(1 / RATE_STEP)

    def _change_load(self, factor: float) -> None:
        if self.state.rate is None:  # the run has no fixed request rate
            self.session.change_users(factor)
        else:
            self.session.change_rate(factor)

    def confirm_seeding(self, volume: SeedVolume) -> None:
        """Ask the user whether to seed this much data, and tell the session if the user agrees."""
        if volume.quota_share:
            verb = "write"
            consequence = "No cleanup frees that space, and a full database rejects everybody's writes."
        elif volume.permanent_bytes:
            verb = "write"
            consequence = "No cleanup frees that disk space. --payload-kind same may avoid most of it."
        else:
            verb = "seed"
            consequence = "Each node keeps all of it in memory and on its disk."
        dialog = ConfirmDialog(f"{verb} this much data?", (f"This writes {volume}.", consequence), "", f"{verb} it")
        self.push_screen(dialog, lambda sure: self.session.confirm_seeding(volume) if sure else None)

    def action_put_back(self) -> None:
        """Reset the cluster's data to the seeded keys."""
        self.session.reset_data()

    def action_choose_run(self) -> None:
        """Let the user choose a scenario from a list; a click on the key bar's "run" entry calls this."""
        choices = []
        for action in self.key_table.actions:
            if not action.id.startswith(RUN_ACTION_PREFIX):
                continue
            scenario_name = action.id.removeprefix(RUN_ACTION_PREFIX)
            if scenario_name not in self.state.unsupported:
                choices.append((f"{self.shown_key(action.id)}  {action.help}", scenario_name))
        self.ask(ChoiceDialog("run", "", tuple(choices)), self.action_run)

    def action_leftovers(self) -> None:
        """Remove the data of an earlier run that did not clean up."""
        self.session.remove_leftovers()

    def action_retry(self) -> None:
        """Look for the cluster again."""
        self.session.retry()

    def action_demo(self) -> None:
        self.session.start_local_cluster()
