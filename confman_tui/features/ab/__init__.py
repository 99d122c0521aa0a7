"""``confman-tui ab``: measures two builds or settings in pairs, each sample on a new cluster."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING, Any, override

from confman_tui.feature import Feature

if TYPE_CHECKING:
    from pathlib import Path

    from confman_tui.commands.saved_runners import SavedRunners
    from confman_tui.features.ab.copies.store import BuildCopies
    from confman_tui.results.manifest import Manifest
    from confman_tui.runner_command import RunnerCommand
    from confman_tui.session.events import Sink
    from confman_tui.session.session import Session
    from confman_tui.settings import Settings
    from confman_tui.tui.dashboard_feature import DashboardFeature


class AbFeature(Feature):
    name = "ab"
    run_kind = "experiment"

    def __init__(self) -> None:
        self.copies: BuildCopies | None = None
        """Set while the dashboard runs, across all its sessions."""

    @override
    @contextmanager
    def serving(self, settings: Settings) -> Iterator[None]:
        if not _is_of_dashboard(settings):
            yield
            return
        from confman_tui.features.ab.copies.store import BuildCopies

        with closing(BuildCopies()) as self.copies:
            try:
                yield
            finally:
                self.copies = None

    @override
    def sink_for(self, session: Session) -> Sink | None:
        if self.copies is None or not _is_of_dashboard(session.settings):
            return None
        from confman_tui.features.ab.copies.measured import MeasuredBuilds

        return MeasuredBuilds(session, self.copies).take

    @override
    def runner_command(self) -> RunnerCommand[Any]:
        from confman_tui.features.ab.command import AbCommand

        return AbCommand()

    @override
    def saved_runners(self) -> SavedRunners[Any]:
        from confman_tui.features.ab.saved import SavedExperiments

        return SavedExperiments()

    @override
    def with_verdict(self, manifest: Manifest, folder: Path) -> Manifest:
        from confman_tui.features.ab.files import with_answer

        return with_answer(manifest, folder)

    @override
    def dashboard(self) -> type[DashboardFeature]:
        from confman_tui.features.ab.dashboard import AbDashboard

        return AbDashboard


def _is_of_dashboard(settings: Settings) -> bool:
    return settings.traits.offers_every_run and not (settings.headless or settings.results_only)
