"""Failures and lower bounds are never shown as a change in speed."""

from dataclasses import replace

import msgspec
import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.measurement.histogram import LatencyCounts, encode
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.text import value_texts
from tests.support.compared_runs import in_turn, keep, manifest, result_of_seed
from tests.support.experiments import drifting_pairs, experiment_of, text_of
from tests.support.result_samples import as_repeats
from tests.support.suite_runs import compared_with


def run_of(seed, *, slower=1.0, tail=1.0, failures=0, **of_outcome):
    run = result_of_seed(seed, slower=slower, tail=tail)
    counts = {"requests": run.outcome.requests + failures, "failures": failures}
    return replace(run, outcome=replace(run.outcome, **counts, **of_outcome))


def side(folder, first_seed, count=6, **changes):
    seeds = range(first_seed, first_seed + count)
    return [keep(folder, f"run-{seed}", run_of(seed, **changes), started=in_turn(seed)) for seed in seeds]


@pytest.mark.parametrize("count", [3, 6])
def test_the_side_with_more_failures_is_not_the_faster_one(tmp_path, count):
    sound = side(tmp_path, 0, count)
    failing = side(tmp_path, 10, count, slower=0.5, failures=300)
    broken = compare_runs(sound, failing)
    assert broken.metric("rps").verdict == "failures differ"
    assert "better" not in {row.verdict for row in broken.metrics}
    assert overall_answer([broken]).startswith("failed requests rose from 0.00 to 10.")
    repaired = compare_runs(failing, sound)
    assert not repaired.is_worse
    assert overall_answer([repaired]).startswith("failed requests fell from 10.")


def test_a_failing_side_can_still_be_slower(tmp_path):
    compared = compare_runs(side(tmp_path, 0), side(tmp_path, 10, slower=2, failures=300))
    assert compared.metric("rps").verdict == "worse"


@pytest.mark.parametrize(("before", "after"), [(0, 1), (100, 200)])
def test_a_stray_failure_or_an_equal_share_takes_no_verdict(tmp_path, before, after):
    compared = compare_runs(side(tmp_path, 0, failures=before), side(tmp_path, 10, slower=0.5, failures=after))
    assert overall_answer([compared]) == "better: p50 -49.6 %"


def test_an_experiment_names_the_failures_first_and_calls_nothing_better():
    pairs = drifting_pairs(8, factor=2.0)
    for number, (_, of_b) in enumerate(pairs):
        of_b["write-stress-10u"]["failed"] = 0.1 + number / 1000
    result = ExperimentResult(experiment_of(pairs))
    assert (result.overall, result.decision.better) == ("worse", ())
    assert "failed requests rose from 0.00 to 10." in text_of(result).splitlines()[0]


def test_the_change_from_the_previous_run_has_no_verdict_if_more_requests_failed():
    before = as_repeats(*map(run_of, range(3)))
    after = as_repeats(*(run_of(seed, slower=0.3, failures=500) for seed in range(3)))
    comparison = compared_with((manifest("old"), before), (manifest("new"), after)).comparison
    assert comparison.more_failures == "new"
    assert not any(change.beyond_drift for change in comparison.changes)


@pytest.mark.parametrize(("stall_s", "verdict"), [(1.0, "only a lower bound"), (9.0, "worse")])
def test_a_lower_bound_can_be_worse_but_not_better(tmp_path, stall_s, verdict):
    old = side(tmp_path, 0, client_stall_s=4.0)
    new = side(tmp_path, 10, client_stall_s=stall_s, stall_unfinished=True)
    row = compare_runs(old, new).metric("client_stall_s")
    assert (row.verdict, value_texts(row)) == (verdict, ("4.00", f"≥ {stall_s:.2f}"))


def test_a_lower_bound_is_not_better_in_an_experiment():
    pairs = [({"load": {"client_stall_s": 4 + n / 10}}, {"load": {"client_stall_s": 1.0}}) for n in range(8)]
    experiment = experiment_of(pairs)
    assert ExperimentResult(experiment).comparisons[0].metrics[0].verdict == "better"
    *others, last = experiment.samples
    cut_off = msgspec.structs.replace(last.measurements[0], lower_bounds=("client_stall_s",))
    samples = (*others, msgspec.structs.replace(last, measurements=(cut_off,)))
    (comparison,) = ExperimentResult(msgspec.structs.replace(experiment, samples=samples)).comparisons
    assert comparison.metrics[0].verdict == "only a lower bound"


@pytest.mark.parametrize(("cause", "verdict"), [(Cause.TIMEOUT, "only a lower bound"), (Cause.ERROR_STATUS, "better")])
def test_a_side_is_not_faster_because_its_slowest_requests_timed_out(tmp_path, cause, verdict):
    def runs(first_seed, tail, cause):
        for seed in range(first_seed, first_seed + 6):
            run = run_of(seed, tail=tail, failures=100, failures_by_cause={cause: 100})
            counts = LatencyCounts()
            counts.add({run.outcome.p50_us: 2000, run.outcome.p99_us: 100})
            outcome = replace(run.outcome, histogram=encode(counts.histogram()))
            yield keep(
                tmp_path, f"run-{seed}", replace(run, outcome=outcome, longest_failure_s=2.0), started=in_turn(seed)
            )

    compared = compare_runs([*runs(0, 3.0, Cause.ERROR_STATUS)], [*runs(10, 1.0, cause)])
    assert compared.metric("p99_us").verdict == verdict
