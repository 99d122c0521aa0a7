"""Copies the results of 0.1.0 that have no run folder into one, since the next run of a scenario overwrites them.

They lie directly in the output folder, in files whose names begin alike, such as ``small-write-10u_summary.json``. We
derive a `Manifest` from the result's JSON, and copy the files into a new folder under ``runs/``.
"""

import glob
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import chain
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.limits import SAVED_JSON
from confman_tui.core.paths import MANIFEST_NAME, RUNS_FOLDER, id_for
from confman_tui.feature import feature_of_saved
from confman_tui.results.formatting import iso, to_json
from confman_tui.results.manifest import (
    ClusterInfo,
    Manifest,
    MonitoringInfo,
    manifest_fields_of,
    series_run_metrics,
    with_verdict_of,
)
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.run_kind import RunKind
from confman_tui.results.series import RunSeries
from confman_tui.results.statistics.repeats import repetitions_of
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.storage.files.election_files import election_document
from confman_tui.storage.files.environment import machine_of, without_python_and_platform
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, read_file, read_json, write_json
from confman_tui.storage.files.output_folder import os_error_text
from confman_tui.storage.files.scenario_json import result_from
from confman_tui.storage.files.series_files import series_from
from confman_tui.storage.migrations.results import upgraded_series, upgraded_summary

_SERIES_FILE_SUFFIXES = ("_users.json", "_payload.json", "-sweep.json")
_RUN_ID_FIELD = b'"run_id"'
"""The JSON field that names a result's run folder."""
_FORMAT = 1


def copy_loose_results(output_dir: Path) -> Iterator[str]:
    """Copy each such result into ``runs/``, yielding a sentence per failure. The original files stay as they are. A
    hidden file beside the copy says that it was made, so that a run which the user has removed does not come back."""
    for path in sorted(output_dir.glob("[!.]*.json")):
        if not path.name.endswith(("_summary.json", *_SERIES_FILE_SUFFIXES)):
            continue
        try:
            if _RUN_ID_FIELD not in read_file(path, SAVED_JSON):
                _copy_result(path)
        except OSError as error:
            yield f"{path} is not among the runs: {os_error_text(error)}"
        except ResultsError as error:
            yield str(error)
        except INVALID_DOCUMENT_ERRORS:
            yield f"{path} is not among the runs: it contains invalid values"


def _copy_result(path: Path) -> None:
    document = read_json(path)
    result = None
    if path.name.endswith(_SERIES_FILE_SUFFIXES):
        series = series_from(upgraded_series(document))
        manifest = _series_manifest(series)
        stem = path.name.removesuffix(".json").removesuffix(f"_{series.kind}")
    else:
        result = result_from(upgraded_summary(document))
        manifest = _run_manifest(result)
        stem = f"{result.tier}-{result.name}"
    manifest = msgspec.structs.replace(manifest, schema_version=_FORMAT, **_environment_fields(document))

    folder = path.parent / RUNS_FOLDER / manifest.id
    mark = folder.with_name(f".{folder.name}.copied")
    if mark.exists():
        return
    if not folder.exists():
        with _new_folder(folder) as partial:
            for file in path.parent.glob(f"{glob.escape(stem)}[-_.]*"):
                shutil.copy2(file, partial)
            if result is not None and (files := feature_of_saved(manifest).files()) is not None:
                _complete_drill(partial / f"{stem}.json", result)
                drill = files.read(partial / f"{stem}.json", None)
                manifest = msgspec.structs.replace(manifest, metrics=with_verdict_of(manifest.metrics, drill))
            write_json(partial / MANIFEST_NAME, to_json(manifest))
    mark.touch()


@contextmanager
def _new_folder(folder: Path) -> Iterator[Path]:
    """Yield a hidden folder to fill, and then rename it to ``folder``. After an error, nothing is left of it."""
    partial = folder.with_name(f".{folder.name}")
    shutil.rmtree(partial, ignore_errors=True)
    partial.mkdir(parents=True)
    try:
        yield partial
        partial.rename(folder)
    finally:
        shutil.rmtree(partial, ignore_errors=True)


def _run_manifest(result: ScenarioResult) -> Manifest:
    started = result.repeats[0].started if result.repeats else result.outcome.started
    return Manifest(
        id=id_for(started, result.name, result.tier),
        kind=RunKind.DRILL if result.name == DRILL_NAME else RunKind.SCENARIO,
        started=started,
        scenario=result.name,
        of_scenario=result.catalogue_name,
        tier=result.tier,
        complete=True,
        users=result.users,
        payload_bytes=result.payload_bytes,
        request_timeout_s=result.request_timeout_s,
        **result.used_parameters(),
        **manifest_fields_of(result),
    )


def _series_manifest(series: RunSeries) -> Manifest:
    runs = list(chain.from_iterable(map(repetitions_of, series.results)))
    started = min(run.started for run in runs)
    ended = max(run.started + run.duration_s for run in runs)
    if series.kind is SeriesKind.ENTRIES:
        kind = RunKind.SWEEP
        of_scenario = ""
        name = "sweep"
    else:
        kind = RunKind.SERIES
        of_scenario = series.scenarios[0]
        name = f"{of_scenario}-{series.kind}"
    return Manifest(
        id=id_for(started, name, series.tier),
        kind=kind,
        started=started,
        scenario=name,
        of_scenario=of_scenario,
        tier=series.tier,
        complete=True,
        ended=ended,
        duration_s=ended - started,
        stopped_early=series.stopped_early,
        metrics=series_run_metrics(series),
    )


def _complete_drill(path: Path, load_result: ScenarioResult) -> None:
    """Add to the copy of a drill's file what its rounds lack. Their elections are in the load's result."""
    document = read_json(path)
    after_faults = [election for election in load_result.elections if election.fault is not None]
    for row in document["rounds"]:
        election = next((election for election in after_faults if election.term_before == row["term_before"]), None)
        fault_at = load_result.outcome.started if election is None else election.origin
        row["total"] = len(document["rounds"])
        row["fault_at"] = iso(fault_at, "microseconds")
        row["fault_by"] = DRILL_NAME
        row["election"] = None if election is None else election_document(election)
    code = document["exit_code"]
    document["reasons"] = [{"exit_code": code, "text": document["verdict"]}] if code else []
    write_json(path, document)


def _environment_fields(document: dict[str, Any]) -> dict[str, Any]:
    """Return the manifest's fields on the settings, the machine and the cluster."""
    settings = document["settings"]
    versions = document["versions"]
    demo = settings["demo"]
    poll_s = settings["poll_s"]
    return {
        "workers": settings["workers"] + settings["expect_workers"],
        "watch": MonitoringInfo(poll_s=poll_s, alert_s=poll_s, probe_s=settings["probe_s"]),
        "versions": without_python_and_platform(versions),
        "machine": machine_of(document["machine"], versions),
        "cluster": ClusterInfo(
            nodes=tuple(document["cluster"]["nodes"]), entry=settings["host"], demo=demo, fsync=False if demo else None
        ),
    }
