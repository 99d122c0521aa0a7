"""Adds late phantoms to the results of a session, and to their files."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from confman_tui.core.errors import EXIT_UNWRITTEN
from confman_tui.history.write_verdict import BrokenKey
from confman_tui.results.files.drill_files import save_drill
from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.files.series_files import save_series
from confman_tui.results.late_phantoms import drill_with_late, result_with_late, series_with_late
from confman_tui.results.model import DrillEnded, ScenarioResult, Series
from confman_tui.session.events import Level
from confman_tui.session.saving.run_keeping import RunKeeping
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.settings.scenarios import DRILL_NAME


class HoldsResults(Protocol):
    """What this module needs from `confman_tui.session.session.Session`."""

    results: tuple[ScenarioResult, ...]
    series: tuple[Series, ...]
    drill: DrillEnded | None
    drill_load: ScenarioResult | None
    keeping: RunKeeping

    def keep_result(self, result: ScenarioResult) -> None:
        """Replace the result with the same name."""

    def notice(self, text: str, level: Level, *, calls_for: int) -> None:
        """Show a notice."""

    def cluster_summary(self) -> dict[str, object]:
        """The cluster's state for the JSON files."""


def amend(session: HoldsResults, run: ScenarioRun, keys: Sequence[BrokenKey]) -> None:
    """Add late phantoms to the run's result, to that of its series or drill, and to their files.

    Of repeated runs it is the last one, and its folder gets the phantoms of all.
    """
    settings, summary = run.settings, session.cluster_summary()
    own = result_with_late(run.own, keys) if run.own is not None else None
    for result in session.results:
        if result.name == run.stem:
            session.keep_result(run.save(result_with_late(result, keys), own, again=True))
    if session.drill_load is not None and run.stem == DRILL_NAME:
        session.drill_load = run.save(result_with_late(session.drill_load, keys), own, again=True)
    if run.is_step and own is not None:
        run.keep(own)
    kept: list[Series] = []
    try:
        for series in session.series:
            amended = series_with_late(series, run.stem, keys)
            if amended != series:
                amended = save_series(amended, settings, summary)
                session.keeping.amend_series(amended, settings)
            kept.append(amended)
        session.series = tuple(kept)
        if session.drill is not None and run.stem == DRILL_NAME:
            session.drill = drill_with_late(session.drill, keys)
            save_drill(session.drill, settings.output_dir, settings.tier, summary)
            if run.folder is not None and not run.folder.removed:
                save_drill(session.drill, run.folder.path, settings.tier, summary)
    except ResultsError as error:
        session.notice(str(error), Level.ERROR, calls_for=EXIT_UNWRITTEN)
