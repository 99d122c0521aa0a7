"""Corrects a session's saved results when rejected writes turn out to have been applied late (late phantoms)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from confman_tui.history.write_verdict import BrokenKey
from confman_tui.results.late_phantoms import drill_with_phantoms, result_with_phantoms, series_with_phantoms
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.saving.run_saver import RunSaver
from confman_tui.settings.scenarios import DRILL_NAME


class SessionResults(Protocol):
    """What this module needs from `confman_tui.session.session.Session`."""

    results: tuple[ScenarioResult, ...]
    series: tuple[RunSeries, ...]
    drill: DrillEnded | None
    drill_load: ScenarioResult | None
    """The result of the load that ran during the drill."""
    saver: RunSaver

    def store_result(self, result: ScenarioResult) -> None: ...


def add_late_phantoms(session: SessionResults, run: ScenarioRun, keys: Sequence[BrokenKey]) -> None:
    """Add the late phantoms ``keys`` to the results and files of the run and of its series or drill. With ``--repeat``,
    ``run`` is the last repeat, and the phantoms of all repeats are saved in its folder."""
    own = result_with_phantoms(run.own_result, keys) if run.own_result is not None else None
    for result in session.results:
        if result.name == run.stem:
            session.store_result(run.save(result_with_phantoms(result, keys), own, already_saved=True))
    if session.drill_load is not None and run.stem == DRILL_NAME:
        session.drill_load = run.save(result_with_phantoms(session.drill_load, keys), own, already_saved=True)
    if session.drill is not None and run.stem == DRILL_NAME:
        session.drill = drill_with_phantoms(session.drill, keys)
        run.writer.write_drill(session.drill)
    if run.is_step and own is not None:
        run.save_own_result(own)
    amended = ((series, series_with_phantoms(series, run.stem, keys)) for series in session.series)
    session.series = tuple(old if new == old else session.saver.save_series(new, run.settings) for old, new in amended)
