"""Thresholds while a run goes on: what stands, what is not yet, what a window broke, and what ends the run."""

from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.core.percentiles import percentile
from confman_tui.history.write_verdict import Verification
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ThresholdState
from confman_tui.results.thresholds.grammar import parse
from confman_tui.results.thresholds.live import LiveThresholds, downtime_durations
from tests.support import result_samples
from tests.support.live_thresholds import Run, second

OPEN, HELD, BROKEN, UNKNOWN = (
    ThresholdState.PENDING,
    ThresholdState.PASSED,
    ThresholdState.FAILED,
    ThresholdState.UNKNOWN,
)
KEPT = Verification(acknowledged=1320, checked=1320, nodes_read=3, nodes=3)


def test_downtime_does_not_pass_while_nothing_writes():
    live = LiveThresholds([parse("downtime.max<1s"), replace(parse("downtime.max<2s"), is_optional=True)])
    live.add_sample(second(0, (), [100], 0), (), (), lacks_writes=True)
    assert [result.state for result in live.current_results] == [OPEN]
    live.add_sample(second(1, (), [100], 0), [2.5], (), lacks_writes=True)
    assert [result.state for result in live.current_results] == [BROKEN, BROKEN]


def test_the_example_in_the_packages_docstring():
    run = Run("write.avg<50ms", "write.avg[2s]<50ms")
    states = [run.second([latency_ms * 1000]) for latency_ms in (10, 10, 150, 10, 10)]
    assert states == [[OPEN, OPEN], [HELD, HELD], [BROKEN, BROKEN], [HELD, BROKEN], [HELD, BROKEN]]
    whole_run, windowed = run.live.current_results
    assert (whole_run.value, windowed.value) == (38_000, 80_000)
    assert "in 2 of 4 windows" in windowed.why


def test_nothing_is_checked_before_there_is_data():
    run = Run("write.p(99)<50ms", "lost.count==0", "read.rps>1", "failures.rate<1%", "elections.count==0")
    assert [one.state for one in run.live.current_results] == [OPEN] * 5
    assert run.second() == [OPEN, OPEN, OPEN, OPEN, HELD]
    assert run.second([10_000]) == [HELD, OPEN, OPEN, HELD, HELD]
    assert run.second([10_000], reads=[1] * 9) == [HELD, OPEN, HELD, HELD, HELD]


def test_the_first_seconds_do_not_break_what_can_recover():
    run = Run("write.p(99)<50ms abort", "write.max<50ms")
    assert run.second([90_000]) == [OPEN, BROKEN]
    assert run.live.current_results[0].value == 90_000
    assert run.live.take_aborting_result() is None
    assert run.second([10_000] * 99) == [HELD, BROKEN]


def test_counts_that_are_to_be_reached_are_not_yet_broken():
    run = Run("write.count>=3", "write.count==3", "write.count<=3")
    assert run.second([1, 1]) == [OPEN, OPEN, HELD]
    assert run.second([1]) == [HELD, HELD, HELD]
    assert run.second([1]) == [HELD, BROKEN, BROKEN]
    ended = run.live.final_results(result_samples.result(outcome=result_samples.outcome(writes_ok=2)))
    assert [one.state for one in ended] == [BROKEN, BROKEN, HELD], "the result decides"


def test_the_warm_up_counts_for_nothing():
    run = Run("write.max<50ms", "write.p(99)[1s]<50ms")
    assert run.second([90_000], warmup=True) == [OPEN, OPEN]
    assert run.second([10_000]) == [HELD, HELD]


def test_a_window_is_checked_when_it_is_full_and_each_second_anew():
    run = Run("write.p(99)[3s]<50ms")
    assert run.second([90_000]) == [OPEN]
    assert run.second([10_000] * 9) == [OPEN]
    assert run.second([10_000] * 9) == [BROKEN]
    assert run.news[0].value == 90_000
    assert run.second([10_000] * 9) == [BROKEN], "one full window broke it"
    [standing] = run.live.current_results
    assert standing.value == 90_000
    assert standing.why == "now 10 ms, in 1 of 2 windows, first after 3 s"
    [ended] = run.live.final_results(result_samples.result())
    assert (ended.state, ended.value, ended.why) == (BROKEN, 90_000, "in 1 of 2 windows, first after 3 s")
    assert len(run.news) == 1, "reported once"


def test_the_worst_window_is_the_value_that_it_ends_with():
    run = Run("write.rps[2s]>1", "write.p(50)[2s]<1s")
    for writes in ([1] * 9, [1] * 3, [500] * 5, [1] * 9):
        run.second(writes)
    ended = run.live.final_results(result_samples.result())
    assert [one.state for one in ended] == [HELD, HELD]
    assert ended[0].value == pytest.approx(4.0)
    assert ended[1].value == 500


def test_a_window_that_was_never_full_or_had_nothing_to_judge_is_unknown():
    run = Run("write.p(99)[3s]<50ms", "write.p(99)[1s]<50ms", "write.rps[1s]>=0", "failures.rate[2s]<1%")
    run.second([1])
    run.second([])
    run.second([], end=result_samples.START + 2.2)  # what is cut off at the end is no second
    ended = run.live.final_results(result_samples.result())
    assert [one.state for one in ended] == [UNKNOWN, UNKNOWN, HELD, HELD]
    assert ended[0].why == "no window was full, the run lasted 2.2 s"
    assert ended[1].why == "nothing to check in 1 of 2 windows"


def test_a_throughput_of_none_breaks_a_window():
    run = Run("write.rps[1s]>5")
    assert run.second([1] * 9) == [HELD]
    assert run.second() == [BROKEN]


@settings(max_examples=30)
@given(
    st.lists(
        st.tuples(st.lists(st.integers(1, 5000), max_size=30), st.lists(st.integers(1, 5000), max_size=30)), max_size=12
    ),
    st.integers(1, 5),
    st.sampled_from([50.0, 90.0, 99.0, 99.9]),
)
def test_a_windows_metrics_are_exact(seconds, window_s, percent):
    figures = (f"p({percent:g})", "max", "min", "avg")
    run = Run(*(f"{kind}.{what}[{window_s}s]>0us" for kind in ("write", "read", "requests") for what in figures))
    for number, (writes, reads) in enumerate(seconds, start=1):
        run.second(writes, reads)
        if number < window_s:
            continue
        window = seconds[number - window_s : number]
        all_writes, all_reads = ([one for pair in window for one in pair[kind]] for kind in (0, 1))
        values = [one.value for one in run.live.current_results]
        for at, held in enumerate((all_writes, all_reads, [*all_writes, *all_reads])):
            exact = [percentile(held, percent), max(held), min(held), sum(held) / len(held)] if held else [None] * 4
            assert values[4 * at : 4 * at + 4] == [None if one is None else pytest.approx(one) for one in exact]


def test_over_the_run_reads_and_writes_stand_apart():
    run = Run("write.p(99)>0", "read.p(99)>0", "read.avg>0", "requests.min>0")
    for _ in range(3):
        run.second([1000, 1000], [100, 200])
    assert [one.value for one in run.live.current_results] == [1000, 200, 150, 100]


def test_abort_ends_the_run_once_and_stays_broken():
    run = Run("failures.rate<10%", "write.p(99)<50ms abort")
    run.second([10_000])
    run.second([10_000])
    assert run.live.take_aborting_result() is None
    run.second([90_000] * 9)
    ends = run.live.take_aborting_result()
    assert ends is not None
    assert (ends.expression, ends.aborted) == ("write.p(99)<50ms abort", True)
    assert run.live.take_aborting_result() is None
    # the requests in flight made the whole run's figure good again
    better = result_samples.result(outcome=replace(result_samples.outcome(), p99_us=40_000))
    ended = run.live.final_results(better)
    assert [(one.state, one.aborted) for one in ended] == [(HELD, False), (BROKEN, True)]


def test_elections_and_outages_as_they_come():
    run = Run("elections.count==0", "unavailable.max<1s", "unavailable.total<3s", "elections.serving.max<1s")
    assert run.second([1]) == [HELD, HELD, HELD, OPEN]
    stalled = result_samples.election(term_after=6)
    assert run.second([1], outages=[0.9], elections=[stalled]) == [HELD, HELD, HELD, OPEN]
    found = run.second([1], outages=[0.9, 1.62], elections=[stalled, result_samples.election()])
    assert found == [BROKEN, BROKEN, HELD, BROKEN]
    assert run.live.current_results[2].value == pytest.approx(2.52)
    outages = tuple(Outage(result_samples.START + 5, length, 0.1) for length in (0.9, 1.62))
    ended = run.live.final_results(result_samples.result(verification=KEPT, outages=outages))
    assert [one.value for one in ended] == [1, pytest.approx(1.62), pytest.approx(2.52), pytest.approx(1.43)]


def test_downtime_durations_of_a_run():
    began, ended = 100.0, 115.0
    windows = [
        WriteWindow(90.0, 99.0, 0.1),
        WriteWindow(99.0, 101.0, 0.1, likely_s=1.8),
        WriteWindow(105.0, 106.5, 0.1),
        WriteWindow(116.0, 118.0, 0.1),
    ]
    assert downtime_durations(windows, None, began, ended, 120.0) == [1.8, 1.5]
    lasts = WriteWindow(114.0, None, 0.25)
    assert downtime_durations(windows[:1], lasts, began, ended, 116.0) == [pytest.approx(1.6)]
    assert downtime_durations([], replace(lasts, start=116.0), began, ended, 120.0) == []
