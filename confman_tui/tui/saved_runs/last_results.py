"""Finds the last saved result of each scenario on a cluster, for the dashboard's table. This blocks on files."""

import contextlib
import os
from collections.abc import Callable, Collection
from dataclasses import replace
from pathlib import Path

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import MANIFEST_NAME, RUNS_FOLDER
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.session.events import ConfigurationChanged
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, read_json
from confman_tui.storage.runs.run_store import StoredRun, read_manifest_with_verdict


class _RunHead(msgspec.Struct, frozen=True):
    """The few fields of a `Manifest` that choose a run. Checking all fields of thousands of runs takes seconds."""

    kind: RunKind
    started: float
    of_scenario: str = ""
    complete: bool = False
    parent: str = ""
    cluster: ClusterInfo = ClusterInfo()


def find_last_results(
    output_dir: Path, config: ConfigurationChanged, scenarios: Collection[str], is_wanted: Callable[[], bool]
) -> dict[str, ScenarioResult]:
    """Return the latest result of each of these scenarios, by its name.

    Steps of a series, an experiment or a hunt don't count, since they get no row when they run either. A damaged run is
    passed over; the run history reports it. The search ends early when it is no longer wanted.
    """
    candidates = []
    for folder in _run_folders(output_dir):
        if not is_wanted():
            return {}
        with contextlib.suppress(ResultsError, *INVALID_DOCUMENT_ERRORS):
            head = msgspec.convert(read_json(folder / MANIFEST_NAME), _RunHead)
            has_row = head.kind is RunKind.SCENARIO and head.of_scenario in scenarios and not head.parent
            if has_row and head.complete and _is_same_cluster(head.cluster, config):
                candidates.append((head.started, folder, head.of_scenario))

    found: dict[str, ScenarioResult] = {}
    for _, folder, scenario in sorted(candidates, reverse=True):
        if scenario in found or not is_wanted():
            continue
        with contextlib.suppress(ResultsError):
            if (result := StoredRun(read_manifest_with_verdict(folder), folder).result()) is not None:
                found[scenario] = replace(result, run_id=folder.name)
    return found


def _run_folders(output_dir: Path) -> list[Path]:
    try:
        return [Path(entry.path) for entry in os.scandir(output_dir / RUNS_FOLDER)]
    except OSError:
        return []


def _is_same_cluster(saved: ClusterInfo, config: ConfigurationChanged) -> bool:
    """The user's own cluster is known by its nodes. A demo or launched one may get other ports each time, and is known
    by how it was started. The server's version may differ: the user may have built a new one."""
    if saved.demo != config.demo or not f"{config.system} ".startswith(f"{saved.system} "):
        return False
    if not config.demo:
        return set(saved.nodes) == set(config.nodes)
    saved_setup = (saved.launch, len(saved.nodes), saved.rtt_ms, bool(saved.fsync))
    return saved_setup == (config.launch, len(config.nodes), config.rtt_ms, config.fsync)
