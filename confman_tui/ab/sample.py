"""Takes one sample of an experiment: an ordinary headless run or drill, in a session with a new cluster."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from confman_tui.ab.log_mentions import line_that_names
from confman_tui.ab.model import Experiment, Measurement
from confman_tui.checks.data_location import full_disk_finding
from confman_tui.core import errors
from confman_tui.core.errors import ExitReason, Reason
from confman_tui.core.machine.file_systems import file_system_of
from confman_tui.faults.control import LocalClusterControl
from confman_tui.history.finding import Finding
from confman_tui.results.comparison.disturbances import had_unplanned_incident
from confman_tui.results.comparison.metrics import MetricValues, latest_run_sample
from confman_tui.results.metrics import BY_NAME, lower_bounds_in
from confman_tui.results.model import DrillResult, ScenarioResult
from confman_tui.results.pauses import Disturbance
from confman_tui.results.reasons.own_findings import troubles_of
from confman_tui.results.statistics.drill_rounds import round_metrics
from confman_tui.results.tree import saved_id_of
from confman_tui.results.verdict import verdict_of
from confman_tui.session.cluster_access.local_start import MakeLocalCluster
from confman_tui.session.events import Sink
from confman_tui.session.fresh_cluster.fresh_run import FreshRun
from confman_tui.session.fresh_cluster.pause_detector import Pause
from confman_tui.settings import Settings
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.wording.finding_text import worded
from confman_tui.wording.verdicts import saved_reason_of

_ALWAYS_VALID = (errors.EXIT_DATA_LOSS, errors.EXIT_NOT_LINEARIZABLE, errors.EXIT_SAVE_FAILED)
"""The failures that a stop, a pause or a crash does not explain away."""
_UNPLANNED_INCIDENT = ExitReason(
    errors.EXIT_OK, "an election, downtime or a change of nodes", Reason.UNPLANNED_INCIDENT
)


class SampleTaker(FreshRun):
    def __init__(
        self, experiment: Experiment, settings: Settings, emit: Sink, make_local_cluster: MakeLocalCluster, folder: Path
    ) -> None:
        """The nodes' logs go below ``folder`` if one of them crashes."""
        super().__init__(settings, emit, make_local_cluster, folder)
        self.log_mentions: dict[str, str] = {}
        """A line of the nodes' logs for each variable that differs between the sides and is named there."""
        self.file_system = ""
        self._experiment = experiment

    def _inspect(self, nodes: LocalClusterControl) -> None:
        super()._inspect(nodes)
        folders = list(nodes.node_folders.values())
        self.file_system = file_system_of(folders[0]).name if folders else ""
        lines = {name: line_that_names(name, folders) for name in self._experiment.varied_variables}
        self.log_mentions = {name: line for name, line in lines.items() if line}

    def _values_by_run(self) -> list[tuple[str, str, MetricValues]]:
        """Return (load, run's ID, metrics) for each load that ran."""
        command = self.session.result
        if command.drill is not None:
            return [(DRILL_NAME, saved_id_of(command.drill), _worst_of_rounds(command.drill))]
        return [
            (load.name, result.run_id, {} if self._was_cut_short(result) else latest_run_sample(result).values)
            for load, result in zip(self._experiment.loads, command.scenarios, strict=False)
        ]

    def _was_cut_short(self, result: ScenarioResult) -> bool:
        return bool(result.outcome.invalid) or (result.outcome.stopped_early and not self._ended_by_itself(result))

    def _ended_by_itself(self, result: ScenarioResult) -> bool:
        """Return whether the run was of a locustfile that has done all its work."""
        is_locustfile = self.session.settings.scenario(result.catalogue_name).workload.locustfile
        return bool(is_locustfile) and not (result.aborted or troubles_of(result))

    @property
    def standstill_of_load(self) -> Pause | None:
        """How long the load stood still, if it did. A worker can do so while this process runs."""
        seconds = sum(gap.seconds for run in self.session.result.runs for gap in run.load_standstills)
        return Pause(Disturbance.SUSPENDED, seconds, errors.Bottleneck.UNKNOWN) if seconds else None

    @property
    def is_measured(self) -> bool:
        """Whether each load has metrics, and some request that succeeded."""
        runs = self._values_by_run()
        return len(runs) == len(self._experiment.loads) and all(one and one.get("rps") != 0 for _, _, one in runs)

    @property
    def run_to_repeat(self) -> ScenarioResult | None:
        """The first run that failed or, if only the sample did, its last run."""
        runs = self.session.result.runs
        failed = [run for run in runs if verdict_of(run).exit_code]
        return next(iter((*failed, *reversed(runs))), None)

    def findings_with_example(self, reasons: Sequence[ExitReason]) -> tuple[Finding, ...]:
        words = {reason.word for reason in reasons}
        findings = (reason.finding for reason in self.session.result.verdict.reasons if reason.word in words)
        return tuple(worded(finding) for finding in findings if finding.example is not None)

    def measurements(self, *, is_valid: bool = True) -> tuple[Measurement, ...]:
        """Return each load's run; without values after a crash, or if the caller knows that they are not valid."""
        lower_bounds = {run.run_id: lower_bounds_in(run) for run in self.session.result.runs}
        return tuple(
            Measurement(
                load,
                run_id,
                _compared_values(values) if is_valid and not self.crashes else {},
                lower_bounds.get(run_id, ()),
            )
            for load, run_id, values in self._values_by_run()
        )

    def reasons(self, *, is_valid: bool = True) -> tuple[ExitReason, ...]:
        """Return the sample's failures and warnings, without those that a stop, crash or disturbance may explain."""
        session = self.session
        command = session.result
        complete = [result.name for result in command.scenarios if not self._was_cut_short(result)]
        reasons = [
            saved_reason_of(reason.finding, session.chosen_names)
            for reason in command.verdict.reasons
            if not (reason.word is Reason.STOPPED_EARLY and reason.part in complete)
        ]
        if any(map(had_unplanned_incident, command.scenarios)):
            reasons.append(_UNPLANNED_INCIDENT)
        if self.crashes or not is_valid or (session.stops.user_quit.is_set() and not self.finished):
            reasons = [reason for reason in reasons if reason.code in _ALWAYS_VALID]
        if self.crashes:
            reasons.append(ExitReason(errors.EXIT_UNAVAILABLE, self.crashes[0].reason, Reason.NODE_CRASHED))
        full_disk = full_disk_finding(self.full_disk)
        if full_disk is not None and all(reason.word != full_disk.word for reason in reasons):
            reasons.append(saved_reason_of(full_disk, session.chosen_names))
        return tuple(reasons)


def _worst_of_rounds(drill: DrillResult) -> MetricValues:
    """Return the round's metrics or, of a rolling restart's rounds, the longest times; none if one was not checked."""
    if not (drill.rounds and all(round_.judged for round_ in drill.rounds)):
        return {}
    rounds = [round_metrics(round_) for round_ in drill.rounds]
    return {
        name: max((value for one in rounds if (value := one[name]) is not None), default=None) for name in rounds[0]
    }


def _compared_values(values: MetricValues) -> dict[str, float]:
    return {name: value for name, value in values.items() if value is not None and name in BY_NAME}
