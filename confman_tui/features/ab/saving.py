"""Keeps an experiment in the run history: one folder, which is the parent of its samples' runs."""

from confman_tui.features.ab.files import FILE_NAME
from confman_tui.features.ab.plan import ExperimentPlan
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.results.run_kind import RunKind
from confman_tui.session.fresh_cluster.parent_folder import ParentFolder
from confman_tui.settings.command_table import AB
from confman_tui.storage.files.formats import write_json


class ExperimentFolder(ParentFolder):
    """The folder of a running experiment. Its methods raise ResultsError."""

    def __init__(self, plan: ExperimentPlan, started: float) -> None:
        loads = plan.experiment.loads
        scenario = loads[0].name if len(loads) == 1 else ""
        name = f"{scenario}-{AB}" if scenario else AB
        fields = {"of_scenario": scenario, "tier": plan.settings.tier, "warmup_s": plan.experiment.warmup_s}
        super().__init__(plan.settings, RunKind.EXPERIMENT, name, started, **fields)

    def save(self, result: ExperimentResult, *, ended: float | None) -> None:
        """Save the samples so far, so that they outlast a kill, and with ``ended`` mark the experiment complete."""
        write_json(self.path / FILE_NAME, result.document())
        experiment = result.experiment
        run_ids = [measurement.run_id for sample in experiment.samples for measurement in sample.measurements]
        is_short = len(experiment.pairs) < experiment.planned_pairs
        self.update(run_ids, result.listed_verdict, ended=ended, stopped_early=is_short)
