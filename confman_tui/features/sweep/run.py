"""Runs a sweep: a series that seeds more keys before each step, and measures reads and writes."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.text.numbers import name_list
from confman_tui.features.sweep.events import SweepRefused
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries
from confman_tui.results.statistics.repeats import repetitions_of
from confman_tui.session.cluster_access.existing_data import refuse_writes
from confman_tui.session.events import Level, Phase
from confman_tui.session.run_purpose import RunPurpose
from confman_tui.session.running.fault_plan import step_duration_s
from confman_tui.session.running.planning import SeriesStep, plan_for
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import run_scenario
from confman_tui.session.running.seeding import check_volume, count_commits_and_seed, reseed_if_payload_changed
from confman_tui.session.running.series import SeriesSaver, step_label
from confman_tui.session.running.warming import warm_new_nodes
from confman_tui.session.session import Session
from confman_tui.settings.command_table import SWEEP
from confman_tui.settings.scenarios import SWEEP_SCENARIOS, Scenario
from confman_tui.settings.volume import SeedVolume

DEFAULT_SWEEP_RUN_S = 5.0
KEY_COUNT_TOLERANCE = 5
KEY_COUNT_TOLERANCE_SHARE = 0.01
"""A sweep step's result gets a note if the actual key count differs from the wanted one by more than both of these: a
number of keys, and a share of the wanted count. Smaller differences come from leftover probe and run keys."""
MAX_KEY_COUNT_RATIO = 1.1
"""A tier with more than this many times the wanted keys can't be measured at that size."""


class TooManyKeysError(UsageError):
    """The tier already has more keys than every key count requested for the sweep."""

    def __init__(self, keys: int, seeded_keys: int) -> None:
        super().__init__(
            f"--entries: the tier has {keys:,} keys already, more than every requested size; name a larger one"
        )
        self.keys = keys
        self.seeded_keys = seeded_keys


async def run_sweep(session: Session) -> None:
    """Measure reads and writes at several key counts. Raises UsageError if the sizes or the number of users are not
    possible here, and ClusterError without a leader or if writes fail."""
    refuse_writes(session.settings.read_only, SWEEP_SCENARIOS)
    session.stops.begin_activity()
    step = SeriesStep("", "", None if session.settings.count else DEFAULT_SWEEP_RUN_S)
    check_volume(session, command=SWEEP)
    dataset = session.cluster.dataset
    sizes = session.settings.entries
    present_keys = await session.cluster.count_keys() or 0
    await dataset.quota.check_seeding("the sweep", sizes[-1] - present_keys, dataset.default_value_bytes)
    plans_of_one_step = [plan_for(session, session.settings.scenario(name), step) for name in SWEEP_SCENARIOS]
    extra_keys = max(0, sizes[-1] - dataset.tier.key_count)
    await preflight(session, plans_of_one_step * len(sizes), scheduled=False, extra_keys=extra_keys)

    await count_commits_and_seed(session)
    workloads = [session.settings.scenario(name).workload for name in SWEEP_SCENARIOS]
    await reseed_if_payload_changed(session, *workloads)
    await warm_new_nodes(session)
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
    step_s = step_duration_s(settings, DEFAULT_SWEEP_RUN_S) or 0.0
    tier = session.cluster.dataset.tier.name
    series = RunSeries(SeriesKind.ENTRIES, SWEEP_SCENARIOS, tier, step_s, settings.entries, points=())
    with SeriesSaver(session, series, {"of_scenario": ""}, saved_as=RunKind.SWEEP, name=SWEEP) as saver:
        try:
            await _measure_at_each_size(session, settings.entries, saver)
        except ClusterError:
            raise  # the cluster accepts no writes, so it would not remove anything either
        except BaseException:
            await _remove_sweep_keys(session)
            raise
        await _remove_sweep_keys(session)


async def _measure_at_each_size(session: Session, sizes: Sequence[int], saver: SeriesSaver[RunSeries]) -> None:
    """Skip the sizes that the tier already exceeds, and raise TooManyKeysError if that leaves none."""
    # Entries of earlier runs in these namespaces would be counted here, but removed before the first writes.
    session.report_phase(Phase.CLEANING, "what earlier runs left")
    await session.cluster.dataset.reset()
    key_count = 0
    skipped_sizes: list[str] = []
    skip_reason = ""
    for number, size in enumerate(sizes, start=1):
        key_count = await _seed_up_to(session, size)
        if session.stopping():
            break
        if key_count > MAX_KEY_COUNT_RATIO * size:
            saver.skip_step(size)
            skipped_sizes.append(f"{size:,}")
            skip_reason = f"the tier has {key_count:,} already"
            continue
        if skipped_sizes:  # one warning for all of them
            session.notice(f"{name_list(skipped_sizes)} keys are skipped: {skip_reason}", Level.WARNING)
            skipped_sizes.clear()
        results = await _measure_sweep_step(session, step_label(number, len(sizes)), size, saver.series)
        saver.add_step(size, results)
        if any(result.aborted for result in results):
            break
    if not saver.series.points and not session.stopping():
        raise TooManyKeysError(key_count, len(session.cluster.dataset.keys))


async def _remove_sweep_keys(session: Session) -> None:
    """Remove the sweep's keys, even if the user stopped it. Do nothing at shutdown, which removes all data anyway."""
    if not session.stops.exiting.is_set():
        session.report_phase(Phase.CLEANING, "the sweep's keys")
        await session.cluster.dataset.remove_extra_keys()


async def _seed_up_to(session: Session, size: int) -> int:
    """Seed keys until the tier has ``size`` of them; returns the actual number."""
    present_keys = await session.cluster.count_keys()
    if present_keys is None or present_keys >= size or session.stopping():
        return present_keys or 0
    session.report_phase(Phase.SEEDING, f"up to {SeedVolume(size, session.cluster.dataset.default_value_bytes)}")
    await session.cluster.dataset.seed_extra_keys(size - present_keys)
    return size


def _with_key_count_note(result: ScenarioResult, wanted_keys: int) -> ScenarioResult:
    """Add a note if the step, or one of its repetitions, began with noticeably more or fewer keys than wanted."""
    key_counts = [run.entries_before for run in repetitions_of(result)]
    furthest_count = max(key_counts, key=lambda count: abs(count - wanted_keys))
    tolerance = max(KEY_COUNT_TOLERANCE, KEY_COUNT_TOLERANCE_SHARE * wanted_keys)
    if abs(furthest_count - wanted_keys) <= tolerance:
        return result
    why = "others wrote" if furthest_count > wanted_keys else "others removed some"
    caveat = f"ran with {furthest_count:,} keys, not {wanted_keys:,}: {why} meanwhile"
    note = f"{result.note}; {caveat}" if result.note else caveat
    return replace(result, note=note, caveat=caveat)


async def _measure_sweep_step(
    session: Session, label: str, key_count: int, sweep: RunSeries
) -> tuple[ScenarioResult, ...]:
    """Run each of the sweep's scenarios at this key count, and then remove what they wrote."""
    results: list[ScenarioResult] = []
    for name in SWEEP_SCENARIOS:
        scenario = session.settings.scenario(name)
        step = SeriesStep(
            label=label,
            stem=f"sweep-{name}-{key_count}",
            duration_s=sweep.step_s or None,
            prepare=partial(_restore_key_count, session, scenario),
            faults=False,
            kind=sweep.kind,
            planned_steps=len(sweep.wanted) * len(sweep.scenarios),
            purpose=RunPurpose(repeated_by=SWEEP),
        )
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


async def _restore_key_count(session: Session, scenario: Scenario) -> None:
    """Remove what was written since the step's keys were seeded, before each run of the scenario."""
    session.report_phase(Phase.CLEANING, "what was written meanwhile")
    if scenario.write_share > 0:
        await session.cluster.dataset.reset()
    else:  # only the probe has written: the small writes that detect downtime while there is no other load
        await session.cluster.dataset.remove_spent_probe_keys()
