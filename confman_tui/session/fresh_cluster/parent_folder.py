"""The saved run of an experiment or a hunt, whose parts are runs on new clusters."""

import contextlib
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import id_for
from confman_tui.core.secret import hide_in_own_text
from confman_tui.results.manifest import ClusterInfo, Manifest, ManifestMetrics
from confman_tui.results.run_kind import RunKind
from confman_tui.settings import Settings
from confman_tui.storage.runs.manifest_file import read_manifest
from confman_tui.storage.runs.process_info import collect_environment
from confman_tui.storage.runs.run_folder import RunFolder
from confman_tui.storage.runs.run_store import RunStore, StoredRun, remove_runs


class ParentFolder:
    """Its methods raise ResultsError."""

    def __init__(self, settings: Settings, kind: RunKind, name: str, started: float, **fields: Any) -> None:
        """``fields`` are further ones of `Manifest`."""
        here = collect_environment()
        manifest = Manifest(
            id=id_for(started, name, fields.get("tier", "")),
            kind=kind,
            started=started,
            scenario=name,
            label=hide_in_own_text(settings.label or ""),
            versions=here.versions,
            machine=here.machine,
            cluster=_common_cluster([]),
            writer_pid=here.pid,
            writer_started=here.started,
            writer_identity=here.identity,
            **fields,
        )
        self._store = RunStore(settings.output_dir)
        self._folder = RunFolder(settings.output_dir, manifest)
        self.id = self._folder.id

    @property
    def path(self) -> Path:
        """The folder, which is made again if somebody has removed it."""
        return self._folder.restore()

    def update(
        self, run_ids: Sequence[str], verdict: Mapping[str, Any], *, ended: float | None, stopped_early: bool
    ) -> None:
        """Save the parts' cluster and commit and, with ``ended``, their totals, which the verdict's fields override."""
        runs = self.manifests(run_ids)
        cluster = _common_cluster([run.cluster for run in runs])
        if first := next((run for run in runs if run.git_commit), None):
            self._folder.amend(git_commit=first.git_commit, git_branch=first.git_branch, git_edited=first.git_edited)
        if ended is None:
            self._folder.update(cluster=cluster)
            return
        self._folder.update(
            complete=True,
            ended=ended,
            duration_s=ended - self._folder.manifest.started,
            stopped_early=stopped_early,
            metrics=ManifestMetrics(**{**_totals([run.metrics for run in runs]), **verdict}),
            cluster=cluster,
        )

    def discard(self) -> None:
        """Remove the folder, and that of a first part that measured nothing, as far as possible."""
        own = StoredRun(self._folder.manifest, self._folder.path)
        with contextlib.suppress(ResultsError):
            remove_runs([*self._store.steps(own), own])

    def manifests(self, run_ids: Sequence[str]) -> list[Manifest]:
        found = []
        for run_id in run_ids:
            with contextlib.suppress(ResultsError):
                found.append(read_manifest(self._store.folder / run_id))
        return found


def _common_cluster(clusters: list[ClusterInfo]) -> ClusterInfo:
    """Describe the clusters of all parts; ports and settings are in their own manifests."""
    systems = sorted({cluster.system for cluster in clusters})
    launches = sorted({cluster.launch for cluster in clusters})
    return ClusterInfo(demo=True, system=" and ".join(systems), launch=" and ".join(launches))


def _totals(runs: list[ManifestMetrics]) -> dict[str, Any]:
    totals = {}
    for name in ("requests", "failed", "elections", "lost"):
        known = [value for run in runs if (value := getattr(run, name)) is not None]
        totals[name] = sum(known) if known else None
    return totals
