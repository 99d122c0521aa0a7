"""Runs of a suite with a given speed and conditions, each as its manifest and its result."""

from pathlib import Path

from msgspec import structs

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.measurement.generator_use import GeneratorUse
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.statistics.repeats import repeated
from confman_tui.storage.previous_run import EndedRun, with_change
from confman_tui.storage.runs.baseline import ComparedSides
from tests.support.compared_runs import manifest
from tests.support.result_samples import START, outcome, result


def run(p50_ms=10, *, name="write-10u", keys=1000, is_cold=False, others=0.0, totals=None, **changes):
    """Return the manifest and the result of a suite's run; ``others`` is in cores, of two."""
    counts = {"requests": 1000, "writes_ok": 1000, "failures": 0, "failures_by_cause": {}, "p50_us": p50_ms * 1000}
    generator = None if others is None else GeneratorUse({}, usable_cpu=CpuUse(0.0, 0.2, 1.8 - others, others))
    counts["window_s"] = 15.0
    fields = {"elections": (), "entries_before": keys, "generator": generator, **changes}
    cluster = ClusterInfo(nodes_started=START - 500 if is_cold else None)
    saved = manifest("2027-run", scenario=name, of_scenario=name, suite_entries_before=100, cluster=cluster)
    return saved, result(name, outcome=outcome(**counts | (totals or {})), **fields)


def repeats(*p50s_ms, **changes):
    """Return the manifest and the result of ``--repeat``."""
    runs = [run(p50_ms, **changes) for p50_ms in p50s_ms]
    return runs[0][0], repeated([measured for _, measured in runs])


def failing(failures, requests=1000, cause=Cause.TIMEOUT, **totals):
    counts = {"requests": requests, "failures": failures, "writes_ok": requests - failures}
    return {"totals": {**counts, "failures_by_cause": {cause: failures}, **totals}}


def _unsaved(side, saved, measured):
    return (EndedRun(structs.replace(saved, id=f"{saved.id}-{side}"), Path("nowhere"), measured),)


def compare_results(old, new, saved=()):
    """Compare two runs, each given as its manifest and its result."""
    return compare_runs(_unsaved("old", *old), _unsaved("new", *new), saved=saved)


def compared_with(old, new):
    """Return the new result with its note on the old one."""
    sides = ComparedSides((compare_results(old, new),), (), _unsaved("old", *old), _unsaved("new", *new))
    return with_change(new[1], sides)
