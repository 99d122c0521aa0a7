"""Which scenarios give a suite's p50 of writes and of reads."""

from confman_tui.results.manifest import ManifestMetrics
from confman_tui.results.suite_latency import SuiteLatency, latencies_of_results, latencies_of_saved_runs
from tests.support.kept_runs import manifest
from tests.support.result_samples import outcome, result


def saved(name, users, p50_us, **changes):
    return manifest(scenario=name, of_scenario=name, users=users, metrics=ManifestMetrics(p50_us=p50_us), **changes)


def test_a_suite_has_the_p50_of_its_first_writing_and_reading_scenario_in_any_order():
    measured = [("mixed-10u", 10, 100), ("read-10u", 10, 200), ("write-10u", 10, 300), ("write-1u", 1, 400)]
    expected = [SuiteLatency("writes", "write-1u", 400), SuiteLatency("reads", "read-10u", 200)]
    results = [result(name, users=users, outcome=outcome(p50_us=p50_us)) for name, users, p50_us in measured]
    assert latencies_of_results(results) == expected
    assert latencies_of_saved_runs([saved(*run) for run in measured]) == expected


def test_a_mixed_scenario_stands_for_neither_writes_nor_reads():
    assert latencies_of_saved_runs([saved("mixed-10u", 10, 100), saved("ycsb-a", 10, 100)]) == []


def test_repeats_give_their_median_and_an_unfinished_run_gives_nothing():
    runs = [saved("write-1u", 1, p50_us) for p50_us in (100, 900, 200, None)] + [saved("read-1u", 1, None)]
    assert [latency.p50_us for latency in latencies_of_saved_runs(runs)] == [200, None]


def test_other_users_or_a_fixed_rate_show_in_the_name():
    runs = [saved("write-1u", 50, 100), saved("read-1u", 200, 100, rate=100.0)]
    assert [latency.scenario for latency in latencies_of_saved_runs(runs)] == ["write-50u", "read at 100/s"]
