"""Takes one sample of an experiment: an ordinary headless run or drill, in a session with a new cluster.

An experiment compares two sides, A and B, by many samples of each. A sample runs each of the experiment's *loads* once:
its scenarios in turn, or one drill round. `FreshRun` starts the cluster and runs them. `SampleTaker` then tells the
experiment what to keep: the metrics of each load (`measurements`), and the failures and warnings (`reasons`).
"""

from collections.abc import Sequence
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from confman_tui.checks.data_location import full_disk_finding
from confman_tui.core import errors
from confman_tui.core.errors import ExitReason, Reason
from confman_tui.core.machine.file_systems import file_system_of
from confman_tui.faults.control import LocalClusterControl
from confman_tui.features.ab.log_mentions import line_that_names
from confman_tui.features.ab.model import Experiment, Measurement
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import round_metrics
from confman_tui.findings.finding import Finding
from confman_tui.findings.violation_count import ViolationCount
from confman_tui.results.comparison.disturbances import had_unplanned_incident
from confman_tui.results.comparison.metrics import MetricValues, latest_run_sample
from confman_tui.results.comparison.unanswered import understatements_of
from confman_tui.results.metrics import BY_NAME, lower_bounds_in
from confman_tui.results.model import ScenarioResult
from confman_tui.results.pauses import Disturbance
from confman_tui.results.reasons.own_findings import troubles_of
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


class _LoadRun(NamedTuple):
    """The run of one load in this sample."""

    load: str
    run_id: str
    values: MetricValues
    """Empty if the run was cut short, or a drill's round could not be checked."""

    @property
    def is_measured(self) -> bool:
        return bool(self.values) and self.values.get("rps") != 0


class SampleTaker(FreshRun):
    def __init__(
        self, experiment: Experiment, settings: Settings, emit: Sink, make_local_cluster: MakeLocalCluster, folder: Path
    ) -> None:
        """The nodes' logs go below ``folder`` if one of them crashes."""
        super().__init__(settings, emit, make_local_cluster, folder)
        self.log_mentions: dict[str, str] = {}
        """A line of the nodes' logs for each variable that differs between the sides and is named there."""
        self.file_system = ""
        """The type of the file system that holds the nodes' data; empty if unknown."""
        self._experiment = experiment

    def _inspect(self, nodes: LocalClusterControl) -> None:
        """Read from the nodes' folders what the experiment needs, while they still exist."""
        super()._inspect(nodes)
        folders = list(nodes.node_folders.values())
        self.file_system = file_system_of(folders[0]).name if folders else ""
        self.log_mentions = {}
        for variable in self._experiment.varied_variables:
            line = line_that_names(variable.name, folders)
            if line:
                self.log_mentions[variable.name] = line

    def _load_runs(self) -> list[_LoadRun]:
        """Return the run of each load; fewer if the sample ended before its last load."""
        command = self.session.result
        if (drill := command.latest(DrillResult)) is not None:
            return [_LoadRun(DRILL_NAME, drill.saved_id, _worst_of_rounds(drill))]
        runs = []
        for load, result in zip(self._experiment.loads, command.scenarios, strict=False):
            values = {} if self._was_cut_short(result) else latest_run_sample(result).values
            runs.append(_LoadRun(load.name, result.run_id, values))
        return runs

    def _was_cut_short(self, result: ScenarioResult) -> bool:
        if result.outcome.invalid:
            return True
        return result.outcome.stopped_early and not self._ended_by_itself(result)

    def _ended_by_itself(self, result: ScenarioResult) -> bool:
        """Return whether the run was of a locustfile that has done all its work."""
        is_locustfile = self.session.settings.scenario(result.catalogue_name).workload.locustfile
        return bool(is_locustfile) and not (result.aborted or troubles_of(result))

    @property
    def standstill_of_load(self) -> Pause | None:
        """How long the load stood still; None if it never did. A worker process can stand still while this one runs."""
        standstills = chain.from_iterable(run.load_standstills for run in self.session.result.runs)
        seconds = sum(standstill.seconds for standstill in standstills)
        if not seconds:
            return None
        return Pause(Disturbance.SUSPENDED, seconds, errors.Bottleneck.UNKNOWN)

    @property
    def is_measured(self) -> bool:
        """Whether each load has metrics, and some request that succeeded."""
        runs = self._load_runs()
        return len(runs) == len(self._experiment.loads) and all(run.is_measured for run in runs)

    @property
    def run_to_repeat(self) -> ScenarioResult | None:
        """The run that reproduces a failed sample: the first run that failed or, if none did, the last run."""
        runs = self.session.result.runs
        for run in runs:
            if verdict_of(run).exit_code:
                return run
        return runs[-1] if runs else None

    def findings_with_example(self, reasons: Sequence[ExitReason]) -> tuple[Finding, ...]:
        """Return the findings behind these reasons that have an example, with their sentences."""
        words = {reason.word for reason in reasons}
        findings = (reason.finding for reason in self.session.result.verdict.reasons if reason.word in words)
        return tuple(worded(finding) for finding in findings if finding.example is not None)

    def violation_counts(self, reasons: Sequence[ExitReason]) -> tuple[ViolationCount, ...]:
        words = {reason.word for reason in reasons}
        return tuple(count for count in self.session.result.verdict.violation_counts if count.word in words)

    def measurements(self, *, is_valid: bool = True) -> tuple[Measurement, ...]:
        """Return each load's run; without values after a crash, or if the caller knows that they are not valid."""
        lower_bounds_by_id = {run.run_id: lower_bounds_in(run) for run in self.session.result.runs}
        understatements_by_id = {run.run_id: understatements_of(run) for run in self.session.result.runs}
        has_usable_values = is_valid and not self.crashes
        measurements = []
        for run in self._load_runs():
            values = _compared_values(run.values) if has_usable_values else {}
            lower_bounds = lower_bounds_by_id.get(run.run_id, ())
            understatements = understatements_by_id.get(run.run_id, {})
            measurements.append(Measurement(run.load, run.run_id, values, lower_bounds, understatements))
        return tuple(measurements)

    def reasons(self, *, is_valid: bool = True) -> tuple[ExitReason, ...]:
        """Return the sample's failures and warnings, without those that a stop, crash or disturbance may explain.

        If the machine slept during the sample (``is_valid`` is false), or the user quit before its end, a failed
        threshold says nothing about the build. After a crash, it may only follow from the crash, which is reported in
        its place. Lost data, reads that are not linearizable and a failure to save count in every case
        (`_ALWAYS_VALID`). A full disk is always reported, but only once.
        """
        reasons = self._reasons_of_runs()
        was_stopped = self.session.stops.user_quit.is_set() and not self.finished
        if self.crashes or not is_valid or was_stopped:
            reasons = [reason for reason in reasons if reason.code in _ALWAYS_VALID]
        if self.crashes:
            reasons.append(ExitReason(errors.EXIT_UNAVAILABLE, self.crashes[0].reason, Reason.NODE_CRASHED))
        full_disk = full_disk_finding(self.full_disk)
        if full_disk is not None and all(reason.word != full_disk.word for reason in reasons):
            reasons.append(saved_reason_of(full_disk, self.session.chosen_names))
        return tuple(reasons)

    def _reasons_of_runs(self) -> list[ExitReason]:
        command = self.session.result
        complete_runs = [result.name for result in command.scenarios if not self._was_cut_short(result)]
        reasons = []
        for reason in command.verdict.reasons:
            # a locustfile that has done all its work stops early, but its run is complete
            if reason.word is Reason.STOPPED_EARLY and reason.part in complete_runs:
                continue
            reasons.append(saved_reason_of(reason.finding, self.session.chosen_names))
        if any(had_unplanned_incident(result) for result in command.scenarios):
            reasons.append(_UNPLANNED_INCIDENT)
        return reasons


def _worst_of_rounds(drill: DrillResult) -> MetricValues:
    """Return each metric's highest value in the drill's rounds; no metrics if a round could not be checked.

    A sample has one round, except in a rolling restart, which has one for each node.
    """
    if not drill.rounds or not all(round_.judged for round_ in drill.rounds):
        return {}
    metrics_by_round = [round_metrics(round_) for round_ in drill.rounds]
    worst = {}
    for name in metrics_by_round[0]:
        values = [metrics[name] for metrics in metrics_by_round]
        worst[name] = max((value for value in values if value is not None), default=None)
    return worst


def _compared_values(values: MetricValues) -> dict[str, float]:
    return {name: value for name, value in values.items() if value is not None and name in BY_NAME}
