"""Kept runs made without a load, for tests."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec

from confman_tui import __version__
from confman_tui.core.paths import id_for
from confman_tui.results.manifest import (
    ClusterInfo,
    Machine,
    Manifest,
    ManifestMetrics,
    MonitoringInfo,
    scenario_run_metrics,
)
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.results.thresholds.evaluation import check_value
from confman_tui.results.thresholds.grammar import parse
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.run_folder import RunFolder
from tests.support import result_samples

MACHINE = Machine(cores=2, model="EPYC", memory_bytes=8 * 1024**3, kernel="Linux 6.1", python="3.12.1")
HOUR_S = 3600.0


def manifest(number: int = 0, **changes: Any) -> Manifest:
    """A whole run of write-10u, begun that many hours after the first."""
    at = result_samples.START + number * HOUR_S
    scenario, tier = changes.get("scenario", "write-10u"), changes.get("tier", "small")
    base = Manifest(
        id=id_for(at, scenario, tier),
        kind=RunKind.SCENARIO,
        started=at,
        scenario="write-10u",
        of_scenario="write-10u",
        tier="small",
        complete=True,
        ended=at + 15,
        users=10,
        duration_s=15.0,
        payload_bytes=1024,
        entries_before=1000,
        watch=MonitoringInfo(poll_s=0.25, alert_s=0.05, probe_s=None, polls=180, probe_writes=0),
        versions={"confman-tui": __version__},
        machine=MACHINE,
        cluster=ClusterInfo(nodes=result_samples.NODES, entry=result_samples.NODES[0]),
        metrics=ManifestMetrics(
            requests=1332, failed=12, rps=88.0, p50_us=34_120, p99_us=110_400, elections=1, lost=0, verdict="ok"
        ),
    )
    return msgspec.structs.replace(base, **changes)


def kept(output_dir: Path, number: int = 0, result: ScenarioResult | None = None, **changes: Any) -> RunFolder:
    """The folder of such a run, with the files of its result where there is one."""
    folder = RunFolder(output_dir, manifest(number, **changes))
    if result is not None:
        own = replace(result, run_id=folder.id)
        save_result(own, result_samples.settings_for(output_dir), result_samples.CLUSTER, folder.path)
    return folder


def kept_search(output_dir: Path) -> tuple[RunFolder, list[RunFolder]]:
    """A capacity search and its trials as 0.3.0 saved them: 100/s passed, and 200/s "failed"."""
    passed = ManifestMetrics(state="passed", exit_code=0)
    search = kept(
        output_dir, kind=RunKind.SERIES, scenario="write-10u-capacity", objective="p99 < 50 ms", metrics=passed
    )
    trials = []
    for number in (1, 2):
        thresholds = (check_value(parse("write.p(99)<50ms"), number * 40_000.0),)
        result = result_samples.result(rate=100.0 * number, elections=(), thresholds=thresholds)
        fields = {
            "kind": RunKind.STEP,
            "parent": search.id,
            "rate": result.rate,
            "schema_version": 2,
            "metrics": scenario_run_metrics(result),
        }
        trials.append(kept(output_dir, number, result, **fields))
        (summary,) = trials[-1].path.glob("*_summary.json")
        saved = json.loads(summary.read_text()) | {"version": "0.3.0"}
        del saved["is_trial"]
        summary.write_text(json.dumps(saved))
    return search, trials
