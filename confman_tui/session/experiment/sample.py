"""Takes one sample of an experiment in a session of its own: start, seed, warm up, measure, stop."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence

from confman_tui.clients.leader_requests import StoppedError
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_NOT_LINEARIZABLE, EXIT_OK, ExitReason, Reason
from confman_tui.results.comparison.disturbances import had_unplanned_incident
from confman_tui.results.comparison.experiment_model import Measurement
from confman_tui.results.comparison.metrics import MetricValues, latest_run_sample
from confman_tui.results.metrics import BY_NAME
from confman_tui.results.model import DrillEnded, ScenarioResult
from confman_tui.results.statistics.drill_rounds import round_metrics
from confman_tui.results.verdict import verdict_of
from confman_tui.session.running.drill import run_drill
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import SeriesStep, plan_for, run_scenario
from confman_tui.session.session import Session
from confman_tui.settings.scenarios import DRILL_NAME, Scenario

_VALID_AFTER_A_STOP = (EXIT_DATA_LOSS, EXIT_NOT_LINEARIZABLE)
"""The failures that stopping a sample can't have caused."""
_UNPLANNED_INCIDENT = ExitReason(EXIT_OK, "an election, downtime or a change of nodes", Reason.UNPLANNED_INCIDENT)


class SampleTaker:
    """Runs the scenarios in turn, or one drill round if there are none. What was measured stays after an error."""

    def __init__(self, session: Session, scenarios: Sequence[Scenario]) -> None:
        self._session = session
        self._scenarios = scenarios
        self._results: dict[str, ScenarioResult] = {}
        self.finished = False
        """Whether everything was measured and checked."""

    async def take(self) -> None:
        """Start the cluster, measure, and stop it. Raises UsageError or ClusterError."""
        session = self._session
        try:
            with contextlib.suppress(StoppedError):
                await session.open()
                await (self._run_scenarios() if self._scenarios else self._run_drill())
                await session.check_late_writes()
                self.finished = not session.stopping()
        finally:
            await session.close()

    async def _run_drill(self) -> None:
        if not self._session.stopping():
            await run_drill(self._session, self._session.settings.warmup_s)

    async def _run_scenarios(self) -> None:
        session = self._session
        if session.stopping():
            return
        # as steps, the runs don't replace the latest results in the output folder
        steps = [
            SeriesStep("", f"ab-{one.name}", session.settings.duration_s or one.duration_s) for one in self._scenarios
        ]
        await preflight(session, [plan_for(session, *one) for one in zip(self._scenarios, steps, strict=True)])
        await session.seed_if_needed()
        for scenario, step in zip(self._scenarios, steps, strict=True):
            if session.stopping() or (result := await run_scenario(session, scenario, step)) is None:
                return
            self._results[scenario.name] = result

    def measurements(self) -> tuple[Measurement, ...]:
        drill, load = self._session.drill, self._session.drill_load
        if drill is not None and load is not None:
            return (Measurement(DRILL_NAME, load.run_id, _compared_values(_worst_of_rounds(drill))),)
        return tuple(
            Measurement(name, result.run_id, _compared_values(_values_of_run(result)))
            for name, result in self._results.items()
        )

    def reasons(self) -> tuple[ExitReason, ...]:
        """Return the sample's failures and warnings."""
        session = self._session
        ended: Iterable[ScenarioResult | DrillEnded] = [session.drill] if session.drill else self._results.values()
        reasons = [reason for result in ended for reason in verdict_of(result).reasons]
        reasons += [reason for reason in session.exit_reasons if reason.code not in {one.code for one in reasons}]
        if any(map(had_unplanned_incident, self._results.values())):
            reasons.append(_UNPLANNED_INCIDENT)
        stopped = session.user_quit.is_set() and not self.finished
        return tuple(reason for reason in reasons if not stopped or reason.code in _VALID_AFTER_A_STOP)


def _values_of_run(result: ScenarioResult) -> MetricValues:
    return {} if result.outcome.stopped_early or result.outcome.invalid else latest_run_sample(result).values


def _worst_of_rounds(drill: DrillEnded) -> MetricValues:
    """Return the round's metrics or, of a rolling restart's rounds, the longest times; none if one was not checked."""
    if not (drill.rounds and all(round_.judged for round_ in drill.rounds)):
        return {}
    rounds = [round_metrics(round_) for round_ in drill.rounds]
    return {
        name: max((value for one in rounds if (value := one[name]) is not None), default=None) for name in rounds[0]
    }


def _compared_values(values: MetricValues) -> dict[str, float]:
    return {name: value for name, value in values.items() if value is not None and name in BY_NAME}
