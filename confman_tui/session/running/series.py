"""Runs scenarios in turn, and series of runs.

- A *suite* is several scenarios that were requested together. They run in turn, and are saved as one.
- A *series* runs one scenario once for each of several user counts, rates or payload sizes. Each of these *steps* is an
  ordinary run. If the user stops a series, its finished steps are saved.

A run that starts *fresh* first has the keys of earlier runs removed, so that it finds only the seeded data.
The *tier* is the chosen size of that data, and also stands for the keys in its namespaces.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import groupby
from typing import Any, Self

from confman_tui.feature import feature_named
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries, SeriesPoint
from confman_tui.results.series_text import step_value_text
from confman_tui.session.cluster_access.existing_data import refuse_writes
from confman_tui.session.events import Phase, SeriesEnded, SeriesStepEnded
from confman_tui.session.running.fault_plan import step_duration_s
from confman_tui.session.running.planning import SeriesStep, effective_settings, plan_for
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import run_scenario
from confman_tui.session.running.seeding import (
    check_volume,
    count_commits_and_seed,
    reseed_if_payload_changed,
    reset_to_seeded,
)
from confman_tui.session.running.warming import warm_new_nodes
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.scenarios import Scenario
from confman_tui.settings.volume import SeedVolume
from confman_tui.storage.previous_run import PreviousRuns


def step_file_stem(kind: SeriesKind, scenario: str, value: int) -> str:
    """Return the base name of the files of one run in a series, without the prefix for the data set size."""
    return f"{scenario}-{kind}-{value}"


def step_label(number: int, total: int, value: str = "") -> str:
    label = f"step {number} of {total}"
    return f"{label}: {value}" if value else label


class SeriesSaver[Series: RunSeries]:
    """A context manager that collects a series' steps, and saves and reports the series on exit, even after an error. A
    step is identified by its ``value``: its user count, rate, payload size or key count."""

    def __init__(
        self,
        session: Session,
        series: Series,
        manifest: Mapping[str, Any] | None = None,
        *,
        saved_as: RunKind = RunKind.SERIES,
        name: str = "",
    ) -> None:
        """``manifest`` has further fields of its ``run.json``. Without a ``name``, its folder is named after its
        scenario and what it varies."""
        self._manifest = {"of_scenario": series.scenarios[0], **(manifest or {})}
        self._saved_as = saved_as
        self._name = name or f"{series.scenarios[0]}-{series.kind}"
        self._session = session
        self.series = series

    def __enter__(self) -> Self:
        settings = effective_settings(self._session)
        run_id = self._session.saver.begin_series(self._saved_as, self._name, settings, self._manifest)
        self.series = replace(self.series, run_id=run_id)
        return self

    def __exit__(self, *_: object) -> None:
        session = self._session
        measured = session.tree.with_amendments(self.series)
        if not measured.points:
            session.saver.discard_series()
            return
        lacks_steps = len(measured.points) < len(measured.wanted)
        ended = replace(measured, stopped_early=lacks_steps or session.stopping())
        ended = session.saver.end_series(ended, effective_settings(session))
        session.tree.add_part(ended)
        session.emit(SeriesEnded(ended))
        session.saver.close_series_recording()

    def skip_step(self, value: int) -> None:
        wanted = tuple(other for other in self.series.wanted if other != value)
        self.series = replace(self.series, wanted=wanted)

    def add_step(self, value: int, results: tuple[ScenarioResult, ...]) -> None:
        if results:
            self.series = replace(self.series, points=(*self.series.points, SeriesPoint(value, results)))
            self._session.emit(SeriesStepEnded(self._session.tree.with_amendments(self.series)))


async def measure_for_command(session: Session) -> None:
    """Make the runs of the command that the settings name: those of its feature, or else the selected scenarios."""
    measure = feature_named(session.settings.command).measurement()
    await (measure(session) if measure else run_scenarios_in_turn(session, session.settings.scenario_names))


async def run_scenarios_in_turn(
    session: Session, names: Sequence[str], fresh: Collection[str] = (), suite: Collection[str] | None = None
) -> tuple[ScenarioResult, ...]:
    """Run scenarios in turn. ``suite`` names those that were requested together, by default all. Of the scenarios that
    are named in ``fresh``, a writing one or the first of the suite starts from the seeded data.
    Raises UsageError if a pre-run check fails, ClusterError without leader or seed data."""
    refuse_writes(session.settings.read_only, names)
    session.stops.begin_activity()
    plans = _plans_of_all_runs(session, names)
    await preflight(session, plans * session.settings.repeat)
    await count_commits_and_seed(session)
    if not session.settings.payload_steps:  # now, so that a suite's readers find the keys of its writers
        await reseed_if_payload_changed(session, *(plan.workload for plan in plans))

    results: list[ScenarioResult] = []
    # The suite's scenarios follow one another, and are one group. Every other scenario is a group of its own.
    groups = groupby(names, lambda name: None if suite is None or name in suite else name)
    for position, (_, group) in enumerate(groups):
        if position > 0 and not session.stopping():
            await count_commits_and_seed(session)
        scenarios = [session.settings.scenario(name) for name in group]
        if len(scenarios) > 1 and not session.is_sample:
            results += await _run_suite(session, scenarios, fresh)
        else:
            writing_names = [scenario.name for scenario in scenarios if scenario.write_share > 0]
            fresh_writing_names = [name for name in fresh if name in writing_names]
            results += await _run_each(session, scenarios, fresh_writing_names)
    session.report_idle()
    return tuple(results)


def _plans_of_all_runs(session: Session, names: Sequence[str]) -> list[RunPlan]:
    """Return a plan for each scenario or, in a series, for each of its steps."""
    plans = []
    for name in names:
        scenario = session.settings.scenario(name)
        steps = _steps_by_value(session, scenario).values()
        if steps:
            plans += [plan_for(session, scenario, step) for step in steps]
        else:
            plans.append(plan_for(session, scenario, None))
    return plans


async def _run_suite(session: Session, scenarios: Sequence[Scenario], fresh: Collection[str]) -> list[ScenarioResult]:
    previous = await asyncio.to_thread(PreviousRuns, session.settings.output_dir)
    with session.saver.saving_as_suite():
        return await _run_each(session, scenarios, fresh, previous)


async def _run_each(
    session: Session, scenarios: Sequence[Scenario], fresh: Collection[str], previous: PreviousRuns | None = None
) -> list[ScenarioResult]:
    """Run each scenario and return the results. If the settings have steps, run each as a series instead, which
    reports its own results."""
    results = []
    for scenario in scenarios:
        if session.stopping():
            break
        _kind, step_values = _series_kind_and_values(session.settings)
        if step_values:
            await _run_steps(session, scenario)
            continue
        result = await run_scenario(session, scenario, fresh=scenario.name in fresh, previous=previous)
        if result is not None:
            results.append(result)
    return results


async def _run_steps(session: Session, scenario: Scenario) -> None:
    """Run one scenario at each user count, rate or payload. A writing scenario starts each run from the seeded data,
    because costs grow with the key count. Finished steps are saved even after a ClusterError."""
    settings = session.settings
    check_volume(session, scenario_names=(scenario.name,))
    await warm_new_nodes(session)
    kind, step_values = _series_kind_and_values(settings)
    step_s = step_duration_s(settings, settings.step_s) or 0.0
    tier = session.cluster.dataset.tier.name
    manifest = {"protocol": session.cluster.found.access_for(scenario.workload).protocol}
    series = RunSeries(kind, (scenario.name,), tier, step_s, step_values, points=())
    with SeriesSaver(session, series, manifest) as saver:
        for value, step in _steps_by_value(session, scenario).items():
            if session.stopping():
                break
            result = await run_scenario(session, scenario, step)
            if result is None:
                break
            saver.add_step(value, (result,))
            if result.aborted:
                break

    dataset = session.cluster.dataset
    has_changed_values = kind is SeriesKind.PAYLOAD and dataset.seeded_value_bytes != dataset.default_value_bytes
    if has_changed_values and not session.stopping():
        session.report_phase(Phase.SEEDING, f"{step_value_text(kind, dataset.default_value_bytes)} again")
        await dataset.reseed(dataset.default_value_bytes)


def _series_kind_and_values(settings: Settings) -> tuple[SeriesKind, tuple[int, ...]]:
    """Return what the settings vary, and its value in each step. There are no values if they ask for no series."""
    if settings.user_steps:
        return SeriesKind.USERS, settings.user_steps
    if settings.rate_steps:
        return SeriesKind.RATE, settings.rate_steps
    return SeriesKind.PAYLOAD, settings.payload_steps


def _steps_by_value(session: Session, scenario: Scenario) -> dict[int, SeriesStep]:
    """Return the steps of the scenario's series; none if the settings ask for no series."""
    settings = session.settings
    kind, step_values = _series_kind_and_values(settings)
    starts_fresh = scenario.write_share > 0 or settings.fresh
    steps = {}
    for number, value in enumerate(step_values, start=1):
        step = SeriesStep(
            label=step_label(number, len(step_values)),
            stem=step_file_stem(kind, scenario.name, value),
            duration_s=step_duration_s(settings, settings.step_s),
            users=settings.users,
            prepare=partial(reset_to_seeded, session) if starts_fresh else None,
            kind=kind,
            planned_steps=len(step_values),
            may_overload=number > 1 and kind in (SeriesKind.USERS, SeriesKind.RATE),
        )
        if kind is SeriesKind.USERS:
            step = replace(step, users=value)
        elif kind is SeriesKind.RATE:
            step = replace(step, rate=value)
        else:
            label = step_label(number, len(step_values), step_value_text(kind, value))
            reseed = _make_reseed_callback(session, scenario, value)
            step = replace(step, label=label, payload_bytes=value, prepare=reseed)
        steps[value] = step
    return steps


def _make_reseed_callback(session: Session, scenario: Scenario, payload_bytes: int) -> Callable[[], Awaitable[None]]:
    """Return an async function that seeds the data anew for a step with this payload size, if the step needs that."""
    # A scenario that only writes needs no seeded values of that size.
    size = payload_bytes if scenario.write_share < 1 else session.cluster.dataset.default_value_bytes

    async def prepare() -> None:
        if scenario.write_share == 0 and session.cluster.dataset.seeded_value_bytes == size:
            return
        session.report_phase(Phase.SEEDING, str(SeedVolume(session.cluster.dataset.tier.key_count, size)))
        await session.cluster.dataset.reseed(size)

    return prepare
