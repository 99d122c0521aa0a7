"""Kept runs in a folder of results, without a cluster."""

import random
from dataclasses import replace
from pathlib import Path
from typing import Any
from zlib import crc32

from confman_tui import __version__
from confman_tui.features.drill.files import save_drill
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.result import DrillResult
from confman_tui.history.write_verdict import Verification
from confman_tui.results.manifest import ClusterInfo, Machine, Manifest, MonitoringInfo
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.previous_run import PreviousRuns
from confman_tui.storage.runs.manifest_file import read_manifest, write_manifest
from confman_tui.storage.runs.run_store import StoredRun
from tests.support.result_samples import CLUSTER, NODES, START, election, outcome, result, settings_for

MACHINE = Machine(cores=4, model="A processor", memory_bytes=16 * 2**30, kernel="Linux 6.12")


def manifest(id: str, **changes: Any) -> Manifest:
    """Of a run of write-10u on the demo cluster."""
    fields: dict[str, Any] = {
        "id": id,
        "kind": RunKind.SCENARIO,
        "started": START + crc32(id.encode()) / 2**40,  # no two runs begin at the same moment
        "scenario": "write-10u",
        "of_scenario": "write-10u",
        "tier": "small",
        "complete": True,
        "users": 10,
        "duration_s": 15.0,
        "payload_bytes": 1024,
        "entries_before": 1000,
        "request_timeout_s": 2.0,
        "watch": MonitoringInfo(poll_s=0.25, alert_s=0.05, probe_s=None),
        "versions": {"confman-tui": __version__, "locust": "2.47.0"},
        "machine": MACHINE,
        "cluster": ClusterInfo(nodes=NODES, entry=NODES[0], demo=True, fsync=False),
    }
    return Manifest(**{**fields, **changes})


def in_turn(seed: int) -> float:
    """A start time at which the runs with the seeds 0 to 9 alternate with those with the seeds 10 to 19."""
    return START + seed % 10 * 100 + seed // 10 * 50


def keep(output_dir: Path, id: str, figures: ScenarioResult | None = None, **changes: Any) -> StoredRun:
    """Keep a run of a scenario with these figures; ``changes`` are those of its manifest."""
    folder = output_dir / "runs" / id
    folder.mkdir(parents=True)
    kept = manifest(id, **changes)
    save_result(figures or result_of_seed(1), settings_for(folder), CLUSTER)
    write_manifest(folder, kept)
    return StoredRun(kept, folder)


def keep_drill(output_dir: Path, id: str, rounds: tuple[DrillRound, ...], **changes: Any) -> StoredRun:
    """Keep a drill."""
    folder = output_dir / "runs" / id
    folder.mkdir(parents=True)
    kept = manifest(id, **{"kind": RunKind.DRILL, "scenario": "drill", "of_scenario": "drill", **changes})
    save_drill(DrillResult(rounds, None, "passed"), folder, "small", CLUSTER)
    write_manifest(folder, kept)
    return StoredRun(kept, folder)


def result_of_seed(seed: int, *, slower: float = 1.0, tail: float = 1.0, **changes: Any) -> ScenarioResult:
    """A run of 15 s that spreads by 2 % from seed to seed.

    Args:
        seed: another one, another run of the same.
        slower: how much longer everything takes.
        tail: how much longer still the tail from p99 on is.
        changes: other fields of the result.
    """
    chance = random.Random(seed)

    def about(value: float) -> int:
        return round(value * slower * chance.gauss(1, 0.02))

    requests = round(1320 / slower * chance.gauss(1, 0.02))
    totals = outcome(
        requests=requests,
        failures=0,
        failures_by_cause={},
        error_texts={},
        writes_ok=requests,
        p50_us=about(34_000),
        p90_us=about(61_000),
        p95_us=about(81_000),
        p99_us=about(110_000 * tail),
        p999_us=about(250_000 * tail),
        max_us=about(400_000 * tail),
    )
    base = result(outcome=totals, elections=(), verification=Verification(acknowledged=requests, checked=requests))
    return replace(base, **changes)


def rounds_of(seed: int, count: int = 6, *, slower: float = 1.0, **changes: Any) -> tuple[DrillRound, ...]:
    """Rounds of a drill that kill the leader; ``slower``: how much longer all steps take, ``changes``: of the fault."""
    chance = random.Random(seed)
    rounds = []
    for number in range(1, count + 1):
        by = slower * chance.gauss(1, 0.05)
        one = election(
            claim_s=1.21 * by, serving_s=1.43 * by, agree_s=1.5 * by, first_write_s=1.6 * by, without_writes_s=1.62 * by
        )
        fault = replace(one.fault, **changes) if one.fault else None
        rounds.append(DrillRound(number, count, fault, True, "", replace(one, fault=fault), return_s=2.0 * by))
    return tuple(rounds)


def with_note(output_dir: Path, measured: ScenarioResult) -> ScenarioResult:
    """Return the result of a run that has a folder, with its note on the previous run."""
    path = output_dir / "runs" / measured.run_id
    return PreviousRuns(output_dir).with_comparison(read_manifest(path), measured)
