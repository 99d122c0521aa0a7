"""Adds late phantoms (rejected writes that appeared after verification) to a session's results and files."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from confman_tui.history.write_verdict import BrokenKey
from confman_tui.results.late_phantoms import drill_with_late, result_with_late, series_with_late
from confman_tui.results.model import DrillEnded, ScenarioResult, Series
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

    def keep_result(self, result: ScenarioResult) -> None: ...


def amend(session: HoldsResults, run: ScenarioRun, keys: Sequence[BrokenKey]) -> None:
    """Add late phantoms to the results and files of the run and of its series or drill.

    With ``--repeat``, ``run`` is the last run, and its folder gets the phantoms of all.
    """
    own = result_with_late(run.own, keys) if run.own is not None else None
    for result in session.results:
        if result.name == run.stem:
            session.keep_result(run.save(result_with_late(result, keys), own, again=True))
    if session.drill_load is not None and run.stem == DRILL_NAME:
        session.drill_load = run.save(result_with_late(session.drill_load, keys), own, again=True)
    if session.drill is not None and run.stem == DRILL_NAME:
        session.drill = drill_with_late(session.drill, keys)
        run.writer.drill(session.drill)
    if run.is_step and own is not None:
        run.keep(own)
    amended = ((series, series_with_late(series, run.stem, keys)) for series in session.series)
    session.series = tuple(
        old if new == old else session.keeping.amend_series(new, run.settings) for old, new in amended
    )
