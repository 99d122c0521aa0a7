"""Quitting: after a confirmation, for an experiment or a hunt, on a signal, at once, or if the session is slow."""

from __future__ import annotations

import sys
from dataclasses import dataclass
from typing import TYPE_CHECKING

from confman_tui.core.errors import EXIT_NO_CLUSTER, Reason
from confman_tui.findings.finding import Finding
from confman_tui.presentation.building.command_pages import command_pages, led_by_verdict
from confman_tui.presentation.building.next_steps import command_line
from confman_tui.presentation.building.saved import ended_watch_page
from confman_tui.presentation.building.session_page import session_page
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.printed_summary import brief_text, session_text
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import PLAIN, terminal_of
from confman_tui.results.command import CommandResult
from confman_tui.results.monitoring_text import monitoring_headline_text
from confman_tui.results.reasons.own_findings import INTERRUPTION
from confman_tui.results.watch_outcome import WatchOutcome
from confman_tui.session.commands import SessionCommands
from confman_tui.session.events import NoticeGiven, Phase, ProgressMade
from confman_tui.settings import Settings
from confman_tui.settings.command_table import RUNS
from confman_tui.storage.runs.run_store import RunStore
from confman_tui.tui.actions.shutdown_notices import is_in_summary
from confman_tui.tui.base_app import BaseApp
from confman_tui.tui.lag import LagMeter
from confman_tui.tui.screens.dialog import Dialog
from confman_tui.tui.screens.endpoints import EndpointsForm
from confman_tui.tui.screens.quit import QuitDialog
from confman_tui.tui.start_options import UiOptions
from confman_tui.tui.text import clean

if TYPE_CHECKING:
    from confman_tui.runner_command import RunnerPlan


@dataclass(frozen=True, slots=True)
class OtherEndpoints:
    """The user's request for a new session, with these settings."""

    settings: Settings


class QuitActions(BaseApp):
    """Actions for quitting. The TUI closes once the session has ended, or after a timeout."""

    quit_without_waiting = False
    """Whether `quit_now` was used, so that the program does not wait for the session's cleanup."""
    skipped_cleanup = ""
    """Describes the cleanup that `quit_now` left undone; empty if there is none."""
    signal_exit_code: int | None = None
    requested_stage: OtherEndpoints | RunnerPlan | None = None
    """What the user has quit this session for; None if the program is to end."""
    _last_progress_event: ProgressMade | None = None
    _last_progress_at = float("-inf")

    def __init__(self, session: SessionCommands, options: UiOptions, *, lag: LagMeter | None = None) -> None:
        super().__init__(session, options, lag=lag)
        self.shutdown_problems: list[NoticeGiven] = []

    def summary(self, result: CommandResult, watch_outcome: WatchOutcome | None = None) -> str:
        """Return a row for each run; of a single run, what it would print headless; or the verdict of a watch."""
        terminal = terminal_of(sys.stdout) or PLAIN
        if watch_outcome is not None:
            pages = led_by_verdict(result, [ended_watch_page(watch_outcome)])
            return render_text([page.brief("") for page in pages], terminal)
        if not (result.results or any(finding.check for finding in result.own_findings)):
            return ""
        run_id = result.id_to_show
        details_in = command_line(RUNS, "show", run_id, output_dir=self.options.output_dir) if run_id else ""
        if len(result.parts) > 1:
            page = session_page(result, self.options.output_dir, self.state.health)
            return session_text(page, details_in, terminal, self._comparison_page(result))
        return brief_text(command_pages(result), details_in, terminal)

    def _comparison_page(self, result: CommandResult) -> ResultPage | None:
        """Compare the suite with which the session ended, if it did, with the one before."""
        from confman_tui.commands.compare import overview_of_suite  # not needed at the start

        return overview_of_suite(RunStore(self.options.output_dir), result.runs[-1].run_id) if result.runs else None

    def exit_message(self, summarized: CommandResult, *, has_verdict: bool = False) -> str:
        """Return a line to print after the summary: where a watch's files are, what it saw unless its verdict has said
        that, and the shutdown problems that the summary of ``summarized`` lacks."""
        parts = []
        if (watched := self.state.watch_summary) is not None:
            if not (has_verdict or watched.node_ever_responded):
                parts.append("no verdict: no node has responded")
            elif not has_verdict:
                parts.append(f"no verdict: {monitoring_headline_text(watched, self.options.clock())}")
            parts.append(f"files in {self.options.output_dir}")
        parts += (notice.text for notice in self.shutdown_problems if not is_in_summary(notice, summarized))
        return clean("; ".join(dict.fromkeys(parts)), 2000)

    async def action_quit(self) -> None:
        """Quit, after a confirmation if something is running. The second time, quit immediately."""
        if self.quit_started_at is not None:
            self.quit_now()
        elif self.state.busy:
            self.push_screen(QuitDialog(self.state), lambda sure: self.begin_quit() if sure else None)
        else:
            self.begin_quit()

    def update_quit_dialog(self) -> None:
        for screen in self.screen_stack:
            if isinstance(screen, QuitDialog):
                screen.show(self.state)

    async def action_interrupt(self) -> None:
        """Handle ^C: close the open dialog, confirm the quit dialog, or quit as ``q`` does."""
        if self.quit_started_at is not None or self.screen is self.dashboard:
            await self.action_quit()
        elif isinstance(self.screen, Dialog):
            self.screen.interrupt()
        else:
            self.pop_screen()

    def make_way_for(self, plan: RunnerPlan) -> None:
        """End the session, so that no other cluster or poll disturbs the plan's runs."""
        self.requested_stage = plan
        self.state.ends_only_session = True
        self.begin_quit()

    def ask_for_endpoints(self) -> None:
        """Open the form. Other endpoints get a new session, so that nothing of the old ones carries over."""

        def on_chosen(settings: Settings) -> None:
            self.requested_stage = OtherEndpoints(settings)
            self.begin_quit()

        if self.options.cluster_settings is not None:
            self.ask(EndpointsForm(self.options.cluster_settings), on_chosen)

    def begin_quit(self) -> None:
        """Ask the session to finish its checks, clean up and end, and return to the dashboard meanwhile."""
        if self.quit_started_at is not None:
            return
        self.quit_started_at = self.options.clock()
        self.frozen_frame = None  # a held view would hide the progress
        self.session.quit(finish_checks=not self.state.are_checks_stopped)
        while self.screen is not self.dashboard and len(self.screen_stack) > 1:
            self.pop_screen()
        self.draw()

    def enforce_quit_timeout(self) -> None:
        """Quit now if shutdown has timed out. Progress of the checks or the cleanup restarts the timeout, except
        after a signal. The cleanup's wait for an election always does."""
        if self.quit_started_at is None:
            return
        now = self.options.clock()
        if self.session.is_finishing_checks() or self.session.is_awaiting_election():
            self._last_progress_at = now
        if self.state.progress is not self._last_progress_event:
            self._last_progress_event = self.state.progress
            if self.state.phase is Phase.CLEANING and self.signal_exit_code is None:
                self._last_progress_at = now
        if now - max(self.quit_started_at, self._last_progress_at) >= self.options.quit_timeout_s:
            self.quit_now()

    def quit_now(self) -> None:
        """Close the TUI without waiting for the session's cleanup."""
        self.quit_without_waiting = True
        self.skipped_cleanup = self.session.leftover_data_text()
        self.exit()

    def findings(self) -> list[Finding]:
        """Return what only the TUI knows of the command: that it had a bug, got a signal, or found no cluster."""
        findings = self.bug_findings()
        if self.signal_exit_code is not None:
            findings.append(INTERRUPTION)
        if self.state.misses_cluster and self.options.needs_cluster and not self._leaves_for_another_cluster():
            findings.append(Finding.of_reason(EXIT_NO_CLUSTER, Reason.ABORTED, "no cluster was found"))
        return findings

    def _leaves_for_another_cluster(self) -> bool:
        if isinstance(self.requested_stage, OtherEndpoints):
            return self.signal_exit_code is None and not self.quit_without_waiting
        return self.requested_stage is not None  # a hunt or an experiment starts its own
