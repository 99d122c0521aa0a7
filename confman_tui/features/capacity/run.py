"""Runs a capacity search: one fixed-rate trial after another, each starting from the seeded data once the cluster has
worked off the previous trial's requests (drained)."""

import asyncio
import contextlib
from collections.abc import Sequence
from dataclasses import replace
from math import ceil, inf
from statistics import median

from confman_tui.clients.errors import RETRYABLE, ThrottledError
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_WORKER_FAILED, Bottleneck, ConfmanTuiError, Reason
from confman_tui.features.capacity.next_rate import next_rate
from confman_tui.features.capacity.objective import CapacityObjective, was_denied
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.features.capacity.trials import (
    MAX_TRIALS,
    MAX_TRIALS_WITH_ELECTION,
    RESOLUTION,
    Capacity,
    TrialOutcome,
)
from confman_tui.measurement.bottleneck import busy_machine_warning
from confman_tui.results.model import ScenarioResult, SeriesKind, ThresholdState
from confman_tui.results.series import SeriesPoint
from confman_tui.results.thresholds.selection import thresholds_for_search
from confman_tui.results.thresholds.text import threshold_failure_text
from confman_tui.results.verdict import verdict_of
from confman_tui.session.cluster_access.existing_data import refuse_writes
from confman_tui.session.events import Level, SeriesStepEnded
from confman_tui.session.running.planning import SeriesStep, plan_for, planned_writes
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import run_scenario
from confman_tui.session.running.seeding import count_commits_and_seed, reseed_if_payload_changed, reset_to_seeded
from confman_tui.session.running.series import SeriesSaver, step_file_stem
from confman_tui.session.running.warming import warm_new_nodes
from confman_tui.session.saving.run_saver import manifest_fields_of_plan
from confman_tui.session.session import Session
from confman_tui.settings import Settings
from confman_tui.settings.command_table import CAPACITY
from confman_tui.settings.scenarios import Scenario
from confman_tui.settings.values import MAX_RATE
from confman_tui.wording.finding_text import finding_text
from confman_tui.workloads.data.seeded_values import seeded_value
from confman_tui.workloads.data.space import stored_bytes

START_RATE = 100
"""The first trial's default rate, in requests per second."""
MAX_FREE_QUOTA_SHARE = 0.5
"""The search may fill at most this share of the storage quota that a run could use when the search began."""
MIN_WARMUP_S = 1.0
"""The shortest warm-up of a trial, during which connections are opened."""
MIN_SUSTAINABLE_LATENCY_S = 0.25
"""A trial gets enough users to sustain its rate at this latency, or at 4 times the latency threshold if higher."""
DRAIN_CHECK_REQUESTS, DRAIN_CHECK_INTERVAL_S = 3, 0.05


async def run_search_of_command(session: Session) -> None:
    settings = session.settings
    await run_capacity_search(session, settings.scenario_names[0], settings.thresholds, settings.step_s)


async def run_capacity_search(
    session: Session, scenario_name: str, thresholds: Sequence[str], step_s: float, max_rate: float | None = None
) -> None:
    """Search ``--repeat`` times for the highest rate that meets the thresholds, with trials of ``step_s`` seconds.
    ``max_rate`` replaces ``--max-rate``. Raises UsageError if no trial is possible, and ClusterError without a leader
    (finished trials are saved)."""
    refuse_writes(session.settings.read_only, (scenario_name,))
    scenario = session.settings.scenario(scenario_name)
    chosen = replace(
        session.settings,
        command=CAPACITY,
        scenario_names=(scenario_name,),
        thresholds=tuple(thresholds),
        step_s=step_s,
        max_rate=max_rate or session.settings.max_rate,
    )
    configured = thresholds_for_search(chosen, scenario)
    search = _Searcher(session, scenario, CapacityObjective.of(configured, scenario, step_s), chosen)
    session.stops.begin_activity()
    await search.prepare()
    for number in range(1, session.settings.repeat + 1):
        if session.stopping() or not await search.run(number):
            break
    if session.interactive and scenario.write_share > 0 and not session.stopping():
        await reset_to_seeded(session)
    session.report_idle()


class _Searcher:
    def __init__(self, session: Session, scenario: Scenario, objective: CapacityObjective, chosen: Settings) -> None:
        self._session = session
        self._scenario = scenario
        self._objective = objective
        self._chosen = chosen
        self._step_s = chosen.step_s
        self._max_rate = int(chosen.max_rate or MAX_RATE)
        self._start_rate = min(ceil(session.settings.rate or START_RATE), self._max_rate)
        self._quota_left_to_others_bytes = 0.0
        self._idle_latency_s = inf

    async def prepare(self) -> None:
        """Check that the trials can run, seed the data, and measure the free quota and the idle cluster's latency."""
        session = self._session
        first, last = (
            plan_for(session, self._scenario, self._trial_step(rate)) for rate in (self._start_rate, self._max_rate)
        )
        trials = [replace(first, users=last.users)] * ceil(2 / MAX_FREE_QUOTA_SHARE)
        await preflight(session, trials, scheduled=False, heaviest=last)
        await count_commits_and_seed(session)
        await reseed_if_payload_changed(session, self._scenario.workload)
        await warm_new_nodes(session)
        if not session.stopping():
            quota = session.cluster.dataset.quota
            space = await quota.fetch()
            if space.free_bytes is not None:
                self._quota_left_to_others_bytes = space.free_bytes - MAX_FREE_QUOTA_SHARE * quota.allowed_bytes(space)
            self._idle_latency_s = median(await self._measure_single_latencies())

    async def run(self, repeat_number: int) -> bool:
        """Run one whole search, and return whether another repeat may follow."""
        session, scenario = self._session, self._scenario
        unit = {0.0: "reads/s", 1.0: "writes/s"}.get(scenario.write_share, "requests/s")
        found = Capacity(self._objective.text, unit)
        tier = session.cluster.dataset.tier.name
        series = CapacitySearch(SeriesKind.CAPACITY, (scenario.name,), tier, self._step_s, (), (), capacity=found)
        manifest = manifest_fields_of_plan(plan_for(session, scenario, self._trial_step(self._start_rate)), 0)
        manifest |= {"users": session.settings.users, "rate": None, "entries_before": None, "duration_s": None}
        manifest |= {"objective": found.objective, "repeat": repeat_number, "repeats": session.settings.repeat}
        with SeriesSaver(session, series, manifest) as saver:
            cut_short = "the search was stopped"
            try:
                cut_short = await self._run_trials(saver)
            except StoppedError:
                pass
            except ConfmanTuiError as error:
                cut_short = str(error)
                raise
            finally:
                found = replace(saver.series.capacity, next_rate=None, cut_short=cut_short)
                if (best := found.best_trial_index) is not None:
                    best_result = saver.series.points[best].results[0]
                    found = replace(found, unmet=self._objective.throughput_failures(best_result))
                saver.series = replace(saver.series, capacity=found)
                if not found.trials:
                    session.emit(SeriesStepEnded(saver.series))
        return found.confirmed and found.max_allowed_rate == inf

    async def _run_trials(self, saver: SeriesSaver[CapacitySearch]) -> str:
        """Run trials until the search ends. Returns why it ended early, or "". Raises StoppedError.

        Each trial is classified from its result, and from two facts that the result lacks:

        - The latency without queueing, to which the trial's latency is compared. This is the lowest median so far, of
          the idle cluster or of any trial.
        - Whether the term rose during the trial. That counts as an election, even if none has been measured yet.
        """
        session = self._session
        while True:
            series, found = saver.series, saver.series.capacity
            rate, why = await self._next_rate(found)
            if rate is None:
                return why
            session.emit(SeriesStepEnded(replace(series, capacity=replace(found, next_rate=rate))))
            if not await self._wait_until_drained():
                return f"the cluster did not drain within {session.settings.wait_s:g} s"
            term = session.cluster.monitor.view.term
            length_s = self._objective.trial_length_s(rate, self._start_rate, self._step_s)
            step = replace(self._trial_step(rate, len(found.trials) + 1), duration_s=length_s)
            result = await run_scenario(session, self._scenario, step)
            if result is None:
                raise StoppedError
            points = (*series.points, SeriesPoint(rate, (result,)))
            idle_s = min(self._idle_latency_s, *((one.results[0].outcome.p50_us or inf) / 1e6 for one in points))
            new_term = term is not None and (session.cluster.monitor.view.term or 0) > term
            latest = self._objective.classify_trial(result, length_s, idle_s, new_term=new_term)
            found = replace(found, trials=(*found.trials, latest))
            saver.series = replace(series, wanted=(*series.wanted, rate), points=points, capacity=found)
            if latest.on_busy_machine and not any(trial.on_busy_machine for trial in found.trials[:-1]):
                title = Bottleneck.OTHER_PROGRAMS.label
                session.notice(busy_machine_warning(result.machine), Level.WARNING, title=title)
            if session.stopping():
                raise StoppedError
            if why := _reason_to_end_search(result, found):
                return why

    async def _next_rate(self, capacity: Capacity) -> tuple[int | None, str]:
        """Return (next rate in requests/s, ""), or (None, why the search ends early; "" if it is complete)."""
        affordable = await self._max_rate_within_quota()
        # A new rate may take two trials, so it gets half of the room. If that allows no rate clearly above the best
        # rate so far, the ceiling is 0, and the room is left for confirming the best rate.
        ceiling = affordable / 2 if affordable / 2 > (capacity.rps or 0) * RESOLUTION else 0
        wanted = next_rate(capacity, self._start_rate, self._max_rate)
        rate = next_rate(capacity, self._start_rate, int(min(self._max_rate, ceiling)))
        if wanted is None:
            return None, "--max-rate allows no more" if capacity.lowest_failed_trial is None else ""
        if capacity.is_bisecting_noise:
            return None, "the search ended early"
        if rate is None or rate > affordable:
            return None, "more trials would use over half of the free quota"
        if len(capacity.trials) >= MAX_TRIALS:
            return None, f"results still varied after {MAX_TRIALS} trials: try a longer --step"
        return rate, ""

    async def _max_rate_within_quota(self) -> float:
        """Return the highest rate at which one more trial fits into the search's share of the storage quota. It is
        infinite if the scenario does not write or the free space is unknown."""
        dataset, plan = self._session.cluster.dataset, plan_for(self._session, self._scenario, self._trial_step(1))
        left = (await dataset.quota.fetch()).free_bytes if plan.write_share else None
        if left is None:
            return inf
        room = left - self._quota_left_to_others_bytes - stored_bytes(len(dataset.keys), dataset.seeded_value_bytes)
        room -= stored_bytes(plan.workload.seeded_key_count, plan.value_bytes)
        return room / max(1, stored_bytes(planned_writes(plan), plan.value_bytes))

    def _trial_step(self, rate: int, number: int = 1) -> SeriesStep:
        """Return the settings of trial ``number`` at this rate, including its warm-up and number of users."""
        settings, scenario = self._session.settings, self._scenario
        step = SeriesStep(
            f"trial {number}",
            step_file_stem(SeriesKind.CAPACITY, scenario.name, rate),
            self._step_s,
            faults=False,
            rate=rate,
            warmup_s=max(settings.warmup_s, MIN_WARMUP_S),
            objective=self._objective.thresholds,
            kind=SeriesKind.CAPACITY,
            search=self._chosen,
        )
        needed = max(
            scenario.users, ceil(rate * max(MIN_SUSTAINABLE_LATENCY_S, 4 * self._objective.latency_limit_s)) + 1
        )
        return replace(step, users=settings.users or min(needed, plan_for(self._session, scenario, step).users))

    async def _wait_until_drained(self) -> bool:
        """Wait until single requests are fast again; False if they are not within ``--wait``. Raises StoppedError."""
        session = self._session
        await session.cluster.wait_for_leader()
        if self._scenario.write_share > 0:
            await reset_to_seeded(session)
        deadline = session.clock() + session.settings.wait_s
        drained_latency_s = 3 * self._idle_latency_s + self._objective.latency_limit_s / 2
        while max(await self._measure_single_latencies()) > drained_latency_s:
            if session.stopping():
                raise StoppedError
            if session.clock() > deadline:
                return False
        return True

    async def _measure_single_latencies(self) -> list[float]:
        """Return the latencies of a few sequential requests, in seconds; infinite if one failed or was stopped."""
        session, latencies = self._session, list[float]()
        cluster, dataset = session.cluster, session.cluster.dataset
        key = dataset.keys[0]
        for turn in range(DRAIN_CHECK_REQUESTS):
            await asyncio.sleep(DRAIN_CHECK_INTERVAL_S)
            view, began = cluster.monitor.view, session.clock()
            latencies.append(inf)
            if view.write_endpoint is None or not view.ready:
                continue
            request = (
                cluster.client.put_entry(view.write_endpoint, *key, seeded_value(*key, dataset.seeded_value_bytes))
                if self._scenario.write_share > 0
                else cluster.client.get_entry(view.ready[turn % len(view.ready)], *key)
            )
            with contextlib.suppress(*RETRYABLE, ThrottledError, StoppedError):
                await unless_stopped(request, session.stops.activity)
                latencies[-1] = session.clock() - began
        return latencies


def _reason_to_end_search(result: ScenarioResult, capacity: Capacity) -> str:
    """Return why no trial should follow the one with this ``result``, or "" to go on.

    A failed threshold is how the search finds the limit, so it ends nothing, even if it has aborted the trial. The
    search ends in these cases:

    - The trial's requests were denied.
    - Data was lost, a worker failed, or something other than a threshold cut the trial short.
    - `MAX_TRIALS_WITH_ELECTION` trials have had an election.
    - A threshold is inconclusive or has no data, so that the trial can't be checked against it.

    The last case has two exceptions. A *standstill* (a process of the load did not run for a second or more) spoils
    only this trial. And failed requests explain missing data: if all writes time out at 800 per second, there is no
    p99, but that rate has simply failed.
    """
    if was_denied(result):
        return "the search ended, because its requests were denied"
    for reason in verdict_of(result).reasons:
        is_undecided = reason.code and reason.word == Reason.THRESHOLD_INCONCLUSIVE and not result.load_standstills
        if is_undecided or reason.code in (EXIT_DATA_LOSS, EXIT_WORKER_FAILED):
            return finding_text(reason.finding, NodeNames(result.node_names))
    if sum(one.outcome is TrialOutcome.ELECTION for one in capacity.trials) >= MAX_TRIALS_WITH_ELECTION:
        return f"the search ended after {MAX_TRIALS_WITH_ELECTION} elections"
    if result.outcome.stopped_early:
        return "" if result.aborted else result.note
    unknown = [one for one in result.thresholds if one.state is ThresholdState.UNKNOWN]
    is_explained = result.outcome.failures or result.load_standstills
    return threshold_failure_text(unknown[0]) if unknown and not is_explained else ""
