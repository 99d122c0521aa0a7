"""Migrates results of version 0.1.0, which saved only the latest run of each scenario, into run folders."""

from __future__ import annotations

import glob
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.results.formatting import iso
from confman_tui.results.manifest import (
    ClusterInfo,
    Manifest,
    MonitoringInfo,
    manifest_fields_of,
    series_run_metrics,
    with_verdict_of,
)
from confman_tui.results.model import DrillResult, RunSeries, ScenarioResult, SeriesKind
from confman_tui.results.run_kind import RunKind
from confman_tui.results.statistics.repeats import repetitions_of
from confman_tui.settings.scenarios import DRILL_NAME
from confman_tui.storage.files.drill_files import read_drill
from confman_tui.storage.files.election_files import election_document
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, read_json, write_json
from confman_tui.storage.files.output_folder import ResultsError, os_error_text
from confman_tui.storage.files.series_files import read_series
from confman_tui.storage.files.summary import read_summary
from confman_tui.storage.runs.manifest_file import write_manifest
from confman_tui.storage.runs.process_info import machine_of, without_python_and_platform
from confman_tui.storage.runs.run_folder import RUNS_FOLDER, id_for

_SERIES_FILE_SUFFIXES = ("_users.json", "_payload.json", "-sweep.json")
_RUN_ID_FIELD = "run_id"
"""The JSON field that names a result's run folder. Results without it have not been migrated yet."""


def migrate_early_results(output_dir: Path) -> Iterator[str]:
    """Copy each 0.1.0 result into ``runs/``, yielding a sentence per failure. The original file stays and gets the
    run's ID, so that it is not migrated again, even if the user deletes the run."""
    for path in sorted(output_dir.glob("[!.]*.json")):
        if not path.name.endswith(("_summary.json", *_SERIES_FILE_SUFFIXES)):
            continue
        try:
            if f'"{_RUN_ID_FIELD}"'.encode() not in path.read_bytes():
                _migrate_file(path)
        except OSError as error:
            yield f"{path} is not among the runs: {os_error_text(error)}"
        except ResultsError as error:
            yield str(error)
        except INVALID_DOCUMENT_ERRORS:
            yield f"{path} is not among the runs: it contains invalid values"


def _migrate_file(path: Path) -> None:
    document = read_json(path, "result")
    if path.name.endswith(_SERIES_FILE_SUFFIXES):
        series, result = read_series(path), None
        manifest, stem = _series_manifest(series), path.name.removesuffix(".json").removesuffix(f"_{series.kind}")
    else:
        result, _ = read_summary(path)
        manifest, stem = _run_manifest(result), f"{result.tier}-{result.name}"
    manifest = msgspec.structs.replace(manifest, **_environment_fields(document))
    folder = path.parent / RUNS_FOLDER / manifest.id
    partial = folder.with_name(f".{folder.name}")
    if not folder.exists():
        shutil.rmtree(partial, ignore_errors=True)
        partial.mkdir(parents=True)
        try:
            for file in path.parent.glob(f"{glob.escape(stem)}[-_.]*"):
                shutil.copy2(file, partial)
            if result is not None and manifest.kind is RunKind.DRILL:
                ended = _migrate_drill(partial / f"{stem}.json", result)
                manifest = msgspec.structs.replace(manifest, metrics=with_verdict_of(manifest.metrics, ended))
            write_manifest(partial, manifest)
            partial.rename(folder)
        finally:
            shutil.rmtree(partial, ignore_errors=True)
    write_json(path, {**document, _RUN_ID_FIELD: folder.name})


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
    runs = [run for result in series.results for run in repetitions_of(result)]
    started, ended = min(run.started for run in runs), max(run.started + run.duration_s for run in runs)
    sweep = series.kind is SeriesKind.ENTRIES
    name = "sweep" if sweep else f"{series.scenarios[0]}-{series.kind}"
    return Manifest(
        id=id_for(started, name, series.tier),
        kind=RunKind.SWEEP if sweep else RunKind.SERIES,
        started=started,
        scenario=name,
        of_scenario="" if sweep else series.scenarios[0],
        tier=series.tier,
        complete=True,
        ended=ended,
        duration_s=ended - started,
        stopped_early=series.stopped_early,
        metrics=series_run_metrics(series),
    )


def _migrate_drill(path: Path, load_result: ScenarioResult) -> DrillResult:
    document = read_json(path, "drill")
    for row in document["rounds"]:
        found = [
            one for one in load_result.elections if one.fault is not None and one.term_before == row["term_before"]
        ]
        at = found[0].origin if found else load_result.outcome.started
        row |= {"total": len(document["rounds"]), "fault_at": iso(at, "microseconds"), "fault_by": DRILL_NAME}
        row["election"] = election_document(found[0]) if found else None
    code = document["exit_code"]
    document["reasons"] = [{"exit_code": code, "text": document["verdict"]}] if code else []
    write_json(path, document)
    return read_drill(path)


def _environment_fields(document: dict[str, Any]) -> dict[str, Any]:
    settings, versions = document["settings"], document["versions"]
    demo, poll_s = settings["demo"], settings["poll_s"]
    return {
        "workers": settings["workers"] + settings["expect_workers"],
        "watch": MonitoringInfo(poll_s=poll_s, alert_s=poll_s, probe_s=settings["probe_s"]),
        "versions": without_python_and_platform(versions),
        "machine": machine_of(document["machine"], versions),
        "cluster": ClusterInfo(
            nodes=tuple(document["cluster"]["nodes"]), entry=settings["host"], demo=demo, fsync=False if demo else None
        ),
    }
