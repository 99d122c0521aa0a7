"""Keeps an experiment in the run history: one folder, which is the parent of its samples' runs."""

from __future__ import annotations

import contextlib

from confman_tui.core.secret import hide
from confman_tui.results.comparison.experiment import ExperimentResult
from confman_tui.results.manifest import ClusterInfo, Manifest, ManifestMetrics
from confman_tui.session.experiment.plan import ExperimentPlan
from confman_tui.settings.setting import AB
from confman_tui.storage.files.experiment_json import FILE_NAME
from confman_tui.storage.files.formats import write_json
from confman_tui.storage.files.output_folder import ResultsError
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.process_info import collect_environment
from confman_tui.storage.runs.run_folder import RunFolder, id_for
from confman_tui.storage.runs.run_store import RunStore, StoredRun, remove_runs


class ExperimentFolder:
    """The folder of a running experiment. Its methods raise ResultsError."""

    def __init__(self, plan: ExperimentPlan, started: float) -> None:
        settings, here, loads = plan.settings, collect_environment(), plan.experiment.loads
        name = f"{loads[0].name}-{AB}" if len(loads) == 1 else AB
        manifest = Manifest(
            id=id_for(started, name, settings.tier),
            kind="experiment",
            started=started,
            scenario=name,
            of_scenario=loads[0].name if len(loads) == 1 else "",
            tier=settings.tier,
            label=hide(settings.label or ""),
            warmup_s=plan.experiment.warmup_s,
            versions=here.versions,
            machine=here.machine,
            cluster=_common_cluster([]),
            git_commit=here.git_commit,
            git_branch=here.git_branch,
            writer_pid=here.pid,
            writer_started=here.started,
        )
        self._store = RunStore(settings.output_dir)
        self._folder = RunFolder(settings.output_dir, manifest)
        self.id, self.path = self._folder.id, self._folder.path

    def save(self, result: ExperimentResult, *, ended: float | None) -> None:
        """Save the samples so far, so that they outlast a kill, and with ``ended`` mark the experiment complete."""
        write_json(self._folder.path / FILE_NAME, result.document())
        experiment, runs = result.experiment, self._sample_manifests(result)
        cluster = _common_cluster([run.cluster for run in runs])
        if ended is None:
            self._folder.update(cluster=cluster)
            return
        self._folder.update(
            complete=True,
            ended=ended,
            duration_s=ended - self._folder.manifest.started,
            stopped_early=len(experiment.pairs) < experiment.planned_pairs,
            metrics=_listed_metrics(result, [run.metrics for run in runs]),
            cluster=cluster,
        )

    def discard(self) -> None:
        """Remove the folder, and that of a first sample that measured nothing."""
        own = StoredRun(self._folder.manifest, self._folder.path)
        remove_runs([*self._store.steps(own), own])

    def _sample_manifests(self, result: ExperimentResult) -> list[Manifest]:
        found = []
        for run_id in (one.run_id for sample in result.experiment.samples for one in sample.measurements):
            with contextlib.suppress(ResultsError):
                found.append(read_manifest(self._store.folder / run_id))
        return found


def _common_cluster(clusters: list[ClusterInfo]) -> ClusterInfo:
    """Describe the clusters of both sides; ports and settings are in the manifests of the samples."""
    systems, launches = ({getattr(one, name) for one in clusters} for name in ("system", "launch"))
    return ClusterInfo(demo=True, system=" and ".join(sorted(systems)), launch=" and ".join(sorted(launches)))


def _listed_metrics(result: ExperimentResult, runs: list[ManifestMetrics]) -> ManifestMetrics:
    """Return the totals over all samples, with the experiment's verdict."""
    fields = result.listed_verdict
    for name in ("requests", "failed", "elections", "lost"):
        known = [value for run in runs if (value := getattr(run, name)) is not None]
        fields[name] = sum(known) if known else None
    return ManifestMetrics(**fields)
