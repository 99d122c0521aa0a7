"""Runs scenarios in turn, series over user counts, rates or payload sizes, and the sweep over key counts. Each step is
an ordinary run on the same data. If the user stops a series, its finished steps are saved."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from itertools import groupby
from typing import Any

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.text.numbers import name_list
from confman_tui.results.model import RunSeries, ScenarioResult, SeriesKind, SeriesPoint
from confman_tui.results.series_text import step_value_text
from confman_tui.results.statistics.repeats import repetitions_of
from confman_tui.session.cluster_access.existing_data import refuse_writes
from confman_tui.session.events import Level, Phase, SeriesEnded, SeriesStepEnded, SweepRefused
from confman_tui.session.running.fault_plan import step_duration_s
from confman_tui.session.running.planning import SeriesStep, effective_settings, plan_for
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import run_scenario
from confman_tui.session.running.seeding import check_volume, reseed_if_payload_changed, reset_to_seeded, seed_if_needed
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.command_table import SWEEP
from confman_tui.settings.scenarios import SWEEP_SCENARIOS, Scenario
from confman_tui.settings.volume import SeedVolume
from confman_tui.storage.previous_suite import PreviousSuite

DEFAULT_SWEEP_RUN_S = 5.0
KEY_COUNT_TOLERANCE = 5
KEY_COUNT_TOLERANCE_SHARE = 0.01
"""A sweep step's result gets a note if the actual key count differs from the wanted one by more than both of these: a
number of keys, and a share of the wanted count. Smaller differences come from leftover probe and run keys."""
MAX_KEY_COUNT_RATIO = 1.1
"""A tier with more than this many times the wanted keys can't be measured at that size."""


def step_file_stem(kind: SeriesKind, scenario: str, value: int) -> str:
    """Return the base name of the files of one run in a series, without the prefix for the data set size."""
    return f"sweep-{scenario}-{value}" if kind is SeriesKind.ENTRIES else f"{scenario}-{kind}-{value}"


def _step_label(number: int, total: int, value: str = "") -> str:
    return f"step {number} of {total}" + (f": {value}" if value else "")


class TooManyKeysError(UsageError):
    """The tier already has more keys than every key count requested for the sweep."""

    def __init__(self, keys: int, seeded_keys: int) -> None:
        super().__init__(
            f"--entries: the tier has {keys:,} keys already, more than every requested size; name a larger one"
        )
        self.keys = keys
        self.seeded_keys = seeded_keys


class SeriesSaver:
    """A context manager that collects a series' steps, and saves and reports the series on exit, even after an error. A
    step is identified by its ``value``: its user count, rate, payload size or key count."""

    def __init__(self, session: Session, series: RunSeries, manifest: Mapping[str, Any] | None = None) -> None:
        self._manifest = manifest
        self._session = session
        self.series = series

    def __enter__(self) -> SeriesSaver:
        run_id = self._session.saver.begin_series(self.series, effective_settings(self._session), self._manifest)
        self.series = replace(self.series, run_id=run_id)
        return self

    def __exit__(self, *_: object) -> None:
        session = self._session
        measured = session.tree.with_amendments(self.series)
        if not measured.points:
            session.saver.discard_series()
            return
        short = len(measured.points) < len(measured.wanted)
        ended = replace(measured, stopped_early=short or session.stopping())
        ended = session.saver.end_series(ended, effective_settings(session))
        session.tree.add_part(ended)
        session.emit(SeriesEnded(ended))
        session.saver.close_series_recording()

    def skip_step(self, value: int) -> None:
        wanted = tuple(held for held in self.series.wanted if held != value)
        self.series = replace(self.series, wanted=wanted)

    def add_step(self, value: int, results: tuple[ScenarioResult, ...]) -> None:
        if results:
            self.series = replace(self.series, points=(*self.series.points, SeriesPoint(value, results)))
            self._session.emit(SeriesStepEnded(self._session.tree.with_amendments(self.series)))


async def run_scenarios_in_turn(
    session: Session, names: Sequence[str], fresh: Collection[str] = (), suite: Collection[str] | None = None
) -> tuple[ScenarioResult, ...]:
    """Run scenarios in turn. ``suite`` names those that were requested together, by default all. Of the scenarios that
    are named in ``fresh``, a writing one or the first of the suite starts from the seeded data.
    Raises UsageError if a pre-run check fails, ClusterError without leader or seed data."""
    refuse_writes(session.settings.read_only, names)
    session.stops.begin_activity()
    plans = [
        plan_for(session, scenario, step)
        for scenario in map(session.settings.scenario, names)
        for step in _steps_by_value(session, scenario).values() or [None]
    ]
    await preflight(session, plans * session.settings.repeat)
    await seed_if_needed(session)
    if not session.settings.payload_steps:  # now, so that a suite's readers find the keys of its writers
        await reseed_if_payload_changed(session, *(plan.workload for plan in plans))
    done: list[ScenarioResult] = []
    for is_in_suite, group in groupby(names, lambda name: suite is None or name in suite):
        scenarios = [session.settings.scenario(name) for name in group]
        if is_in_suite and len(scenarios) > 1 and not session.is_sample:
            done += await _run_suite(session, scenarios, fresh)
        else:
            writing = [scenario.name for scenario in scenarios if scenario.write_share > 0]
            done += await _run_each(session, scenarios, [name for name in fresh if name in writing])
    session.report_idle()
    return tuple(done)


async def _run_suite(session: Session, scenarios: Sequence[Scenario], fresh: Collection[str]) -> list[ScenarioResult]:
    baseline = None
    if session.interactive:  # headless, `comparison` in JSON is with each scenario's previous result
        names = [scenario.name for scenario in scenarios]
        baseline = await asyncio.to_thread(PreviousSuite, session.settings.output_dir, names)
    with session.saver.saving_as_suite():
        return await _run_each(session, scenarios, fresh, baseline)


async def _run_each(
    session: Session, scenarios: Sequence[Scenario], fresh: Collection[str], baseline: PreviousSuite | None = None
) -> list[ScenarioResult]:
    """Run each scenario, or its series if the settings have steps. Return the results of the former."""
    done = []
    for scenario in scenarios:
        if session.stopping():
            break
        _kind, step_values = _series_kind_and_values(session.settings)
        if step_values:
            await _run_steps(session, scenario)
        elif result := await run_scenario(session, scenario, fresh=scenario.name in fresh, baseline=baseline):
            done.append(result)
    return done


async def _run_steps(session: Session, scenario: Scenario) -> None:
    """Run one scenario at each user count, rate or payload. A writing scenario starts each run from the seeded data,
    because costs grow with the key count. Finished steps are saved even after a ClusterError."""
    settings = session.settings
    check_volume(session, scenario_names=(scenario.name,))
    kind, wanted = _series_kind_and_values(settings)
    of_payloads = kind is SeriesKind.PAYLOAD
    length = step_duration_s(settings, settings.step_s) or 0.0
    tier = session.cluster.dataset.tier.name
    manifest = {"protocol": session.cluster.found.access_for(scenario.workload).protocol}
    with SeriesSaver(session, RunSeries(kind, (scenario.name,), tier, length, wanted, ()), manifest) as saver:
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
    if of_payloads and dataset.seeded_value_bytes != dataset.default_value_bytes and not session.stopping():
        session.report_phase(Phase.SEEDING, f"{step_value_text(kind, dataset.default_value_bytes)} again")
        await dataset.reseed(dataset.default_value_bytes)


def _series_kind_and_values(settings: Settings) -> tuple[SeriesKind, tuple[int, ...]]:
    if settings.user_steps:
        return SeriesKind.USERS, settings.user_steps
    if settings.rate_steps:
        return SeriesKind.RATE, settings.rate_steps
    return SeriesKind.PAYLOAD, settings.payload_steps


def _steps_by_value(session: Session, scenario: Scenario) -> dict[int, SeriesStep]:
    settings = session.settings
    kind, wanted = _series_kind_and_values(settings)
    of_payloads = kind is SeriesKind.PAYLOAD
    reset = partial(reset_to_seeded, session) if scenario.write_share > 0 or settings.fresh else None
    return {
        value: SeriesStep(
            label=_step_label(number, len(wanted), step_value_text(kind, value) if of_payloads else ""),
            stem=step_file_stem(kind, scenario.name, value),
            duration_s=step_duration_s(settings, settings.step_s),
            users=value if kind is SeriesKind.USERS else settings.users,
            rate=value if kind is SeriesKind.RATE else None,
            payload_bytes=value if of_payloads else None,
            prepare=_make_reseed_callback(session, scenario, value) if of_payloads else reset,
            kind=kind,
            planned_steps=len(wanted),
        )
        for number, value in enumerate(wanted, start=1)
    }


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


async def run_sweep(session: Session) -> None:
    """Measure reads and writes at several key counts. Raises UsageError if the sizes or the number of users are not
    possible here, and ClusterError without a leader or if writes fail."""
    refuse_writes(session.settings.read_only, SWEEP_SCENARIOS)
    session.stops.begin_activity()
    step = SeriesStep("", "", None if session.settings.count else DEFAULT_SWEEP_RUN_S)
    check_volume(session, command=SWEEP)
    dataset, sizes = session.cluster.dataset, session.settings.entries
    held = await session.cluster.count_keys() or 0
    (await dataset.quota.fetch()).check("the sweep", sizes[-1] - held, dataset.default_value_bytes)
    await preflight(
        session,
        [plan_for(session, session.settings.scenario(name), step) for name in SWEEP_SCENARIOS] * len(sizes),
        scheduled=False,
        extra_keys=max(0, sizes[-1] - dataset.tier.key_count),
    )
    await seed_if_needed(session)
    await reseed_if_payload_changed(session, *(session.settings.scenario(name).workload for name in SWEEP_SCENARIOS))
    if not session.stopping():
        try:
            await _run_sweep_steps(session)
        except TooManyKeysError as error:
            if not session.interactive:
                raise
            # the TUI has a key that resets the data
            session.emit(SweepRefused(error.keys, error.seeded_keys, session.settings.entries[-1], session.clock()))
    session.report_idle()


async def _run_sweep_steps(session: Session) -> None:
    """Measure at each key count, removing a run's writes before the next, then reset the data. Raises UsageError if the
    tier has too many keys or a step needs too much memory. Finished steps are saved even after a ClusterError."""
    settings = session.settings
    sizes = settings.entries
    length = step_duration_s(settings, DEFAULT_SWEEP_RUN_S) or 0.0
    tier = session.cluster.dataset.tier.name
    with SeriesSaver(session, RunSeries(SeriesKind.ENTRIES, SWEEP_SCENARIOS, tier, length, sizes, ())) as saver:
        try:
            held, left_out, too_many = 0, list[str](), ""
            # Entries of earlier runs in these namespaces would be counted here, but removed before the first writes.
            session.report_phase(Phase.CLEANING, "what earlier runs left")
            await session.cluster.dataset.reset()
            for number, size in enumerate(sizes, start=1):
                held = await _seed_up_to(session, size)
                if session.stopping():
                    break
                if held > MAX_KEY_COUNT_RATIO * size:
                    saver.skip_step(size)
                    left_out.append(f"{size:,}")
                    too_many = f"keys are skipped: the tier has {held:,} already"
                    continue
                if left_out:
                    session.notice(f"{name_list(left_out)} {too_many}", Level.WARNING)
                    left_out.clear()
                results = await _measure_sweep_step(session, _step_label(number, len(sizes)), size, saver.series)
                saver.add_step(size, results)
                if any(result.aborted for result in results):
                    break
            if not saver.series.points and not session.stopping():
                raise TooManyKeysError(held, len(session.cluster.dataset.keys))
        except ClusterError:
            raise  # the cluster accepts no writes, so it would not remove anything either
        except BaseException:
            await _remove_sweep_keys(session)
            raise
        await _remove_sweep_keys(session)


async def _remove_sweep_keys(session: Session) -> None:
    """Remove the sweep's keys, even if the user stopped it. Do nothing at shutdown, which removes all data anyway."""
    if not session.stops.exiting.is_set():
        session.report_phase(Phase.CLEANING, "the sweep's keys")
        await session.cluster.dataset.remove_extra_keys()


async def _seed_up_to(session: Session, size: int) -> int:
    """Seed keys until the tier has ``size`` of them; returns the actual number."""
    held = await session.cluster.count_keys()
    if held is None or held >= size or session.stopping():
        return held or 0
    session.report_phase(Phase.SEEDING, f"up to {SeedVolume(size, session.cluster.dataset.default_value_bytes)}")
    await session.cluster.dataset.seed_extra_keys(size - held)
    return size


def _with_key_count_note(result: ScenarioResult, wanted_keys: int) -> ScenarioResult:
    found = [run.entries_before for run in repetitions_of(result)]
    off = max(found, key=lambda entries: abs(entries - wanted_keys))
    if abs(off - wanted_keys) <= max(KEY_COUNT_TOLERANCE, KEY_COUNT_TOLERANCE_SHARE * wanted_keys):
        return result
    why = "others wrote" if off > wanted_keys else "others removed some"
    note = f"ran with {off:,} keys, not {wanted_keys:,}: {why} meanwhile"
    return replace(result, note="; ".join(filter(None, [result.note, note])), caveat=note)


async def _measure_sweep_step(
    session: Session, label: str, key_count: int, sweep: RunSeries
) -> tuple[ScenarioResult, ...]:
    results: list[ScenarioResult] = []
    for name in SWEEP_SCENARIOS:
        scenario = session.settings.scenario(name)

        async def prepare(writes: bool = scenario.write_share > 0) -> None:
            session.report_phase(Phase.CLEANING, "what was written meanwhile")
            # the probe writes while there is no other load
            await (session.cluster.dataset.reset() if writes else session.cluster.dataset.remove_spent_probe_keys())

        stem = step_file_stem(SeriesKind.ENTRIES, name, key_count)
        runs = len(sweep.wanted) * len(sweep.scenarios)
        length_s = sweep.step_s or None
        step = SeriesStep(label, stem, length_s, prepare=prepare, faults=False, kind=sweep.kind, planned_steps=runs)
        result = await run_scenario(session, scenario, step)
        if result is None:
            return tuple(results)
        results.append(_with_key_count_note(result, key_count))
        session.tree.add_part(results[-1])
        if result.aborted:
            break
    if not session.stopping():
        session.report_phase(Phase.CLEANING, "what was written")
        await session.cluster.dataset.reset()
    return tuple(results)
