"""One run on each side: only a change that unchanged clusters don't show is better or worse."""

import csv
from dataclasses import replace
from functools import cache
from itertools import permutations
from pathlib import Path

import pytest
from msgspec import structs

from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.history.write_verdict import Verification
from confman_tui.load.metrics.generator_use import GeneratorUse
from confman_tui.load.metrics.histogram import encode, histogram_of
from confman_tui.load.metrics.saturation import GeneratorBound
from confman_tui.load.run_model.outcome import NodeOutcome
from confman_tui.presentation.building.comparisons import overview_page
from confman_tui.presentation.tables.comparison_notes import brief_notes
from confman_tui.presentation.tables.comparison_overview import overview_table
from confman_tui.results.comparison.answer import changed_timings_text, overall_answer, row_verdict_texts
from confman_tui.results.comparison.compare import compare_results, compare_runs
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.comparison.text import overall_verdict
from confman_tui.results.disruptions import NodeTime, Outage, RunFault
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.statistics.repeats import repeated
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.previous_run import compared_with
from tests.support.compared_runs import in_turn, keep, manifest, result_of_seed
from tests.support.result_samples import NODES, START, election, node_metrics, outcome, result

RECORDED = Path(__file__).parents[2] / "data/confman-suites.csv"
"""The figures of twelve default suites on a real Confman, with the nodes and the load on two cores."""
UNCHANGED = ("same-1", "same-2", "same-3", "same-6", "kept-1", "warm-1", "busy-1")


def run(p50_ms=10, *, name="write-10u", keys=1000, age_s=500, others=0.0, totals=None, **changes):
    """Return the manifest and the result of a suite's run; ``others`` is in cores, of two."""
    counts = {"requests": 1000, "writes_ok": 1000, "failures": 0, "failures_by_cause": {}, "p50_us": p50_ms * 1000}
    generator = None if others is None else GeneratorUse({}, usable_cpu=CpuUse(0.0, 0.2, 1.8 - others, others))
    fields = {"elections": (), "entries_before": keys, "generator": generator, **changes}
    cluster = ClusterInfo(nodes_started=None if age_s is None else START - age_s)
    saved = manifest("2027-run", scenario=name, of_scenario=name, suite_entries_before=100, cluster=cluster)
    return saved, result(name, outcome=outcome(**counts | (totals or {})), **fields)


def recorded_run(suite, scenario, read_role, seconds, others_cores, **counts):
    reads, writes, reads_p50_us, writes_p50_us, keys, age_s = map(int, counts.values())
    totals = {
        "ended": START + float(seconds),
        "requests": reads + writes,
        "reads_ok": reads,
        "writes_ok": writes,
        "p50_us": reads_p50_us or writes_p50_us,
        "read_histogram": encode(histogram_of({reads_p50_us: reads})),
        "write_histogram": encode(histogram_of({writes_p50_us: writes})),
    }
    conditions = {"keys": keys, "age_s": age_s, "others": float(others_cores), "read_role": read_role or None}
    return run(name=scenario, totals=totals, users=1 if scenario.endswith("-1u") else 10, **conditions)


@cache
def recorded_suite(name):
    return [recorded_run(**row) for row in csv.DictReader(RECORDED.read_text().splitlines()) if row["suite"] == name]


def compare_recorded(old, new):
    return list(map(compare_results, recorded_suite(old), recorded_suite(new)))


@pytest.mark.heavy
def test_no_pair_of_unchanged_suites_is_better_or_worse():
    assert {overall_verdict(compare_recorded(*pair)) for pair in permutations(UNCHANGED, 2)} == {"too few runs to say"}


@pytest.mark.parametrize(
    ("suite", "answer"),
    [
        ("index-1", "better: reads are 3.2× as fast in read-1u"),
        ("wait-2", "worse: writes are 8.3× slower in write-1u"),
        ("apply-2", "worse: writes are 3.3× slower in write-1u"),
        ("often-2", "worse: writes are 3.9× slower in write-10u"),
    ],
)
def test_a_real_change_is_found_and_never_in_the_wrong_direction(suite, answer):
    assert overall_answer(compare_recorded("same-2", suite)) == answer
    verdicts = {overall_verdict(compare_recorded(old, suite)) for old in UNCHANGED}
    assert verdicts <= {answer.partition(":")[0], "too few runs to say"}


@pytest.mark.parametrize(
    ("faster", "slower", "needed"),
    [
        ({}, {}, 2.5),
        ({}, {"age_s": 10}, 5),
        ({}, {"others": 0.32}, 5),
        ({}, {"others": 0.28}, 2.5),
        ({"read_role": "leader"}, {"read_role": "follower"}, 5),
        ({"read_role": "follower"}, {"read_role": "leader"}, 5),
        ({}, {"keys": 1100}, 2.75),
        ({}, {"age_s": 10, "others": 1.0, "keys": 1500}, 7.5),
        ({"read_role": "leader"}, {"others": 1.0, "read_role": "follower"}, 10),
        pytest.param({"age_s": 10, "others": 1.0, "keys": 3000}, {}, 2.5, id="only the faster side's handicaps"),
        pytest.param({"age_s": 10, "others": 1.0}, {"age_s": 10, "others": 1.0}, 2.5, id="shared handicaps"),
        pytest.param({"read_role": "leader"}, {"age_s": None, "others": None, "keys": -1}, 2.5, id="unknown"),
    ],
)
def test_what_could_have_slowed_the_slower_side_raises_the_factor(faster, slower, needed):
    fast = run(10, **faster)
    for share, verdicts in ((1.01, ["old", "new"]), (0.99, [None, None])):
        slow = run(10 * needed * share, **slower)
        assert [
            compare_results(*pair).metric("p50_us").better_side for pair in ((fast, slow), (slow, fast))
        ] == verdicts


@pytest.mark.parametrize(
    ("slower", "text", "verdict"),
    [
        (run(22, age_s=10), "2.2× slower; new nodes need 5×", "too few runs to say"),
        (run(24.9), "2.49× slower; needs 2.5×", "too few runs to say"),
        (run(30, keys=2000), "3× slower; more keys need 5×", "key counts differ"),
    ],
)
def test_a_smaller_change_keeps_its_json_value_and_says_what_it_needed(slower, text, verdict):
    compared = compare_results(run(), slower)
    document = comparisons_document([compared])
    assert (document["verdict"], document["answer"]) == (verdict, f"{verdict}: writes {text}")
    assert overview_table([compared]).rows[0][-1] == text


def test_a_tail_or_the_median_of_a_mix_gets_no_verdict():
    assert not compare_results(run(), run(totals={"p99_us": 9_000_000})).is_worse
    mix = {"reads_ok": 500, "writes_ok": 500}
    assert not compare_results(run(totals=mix), run(100, totals=mix)).is_worse


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"elections": (election(fault=None),)}, "an election"),
        ({"faults": (RunFault(FaultKind.KILL, NODES[0], 3.0, "schedule", step="kill follower @3s"),)}, "a fault"),
        ({"node_times": (NodeTime(NODES[1], down_s=9.0),)}, "a silent node"),
        ({"generator_bound": GeneratorBound(9, "no core was free", "")}, "generator limit"),
        ({"totals": {"invalid": "a worker was lost"}}, "invalid results"),
        ({"totals": {"stopped_early": True}}, "an early stop"),
        ({"totals": {"requests": 49, "writes_ok": 49}}, "few successes"),
    ],
)
def test_a_run_that_does_not_show_the_clusters_speed_is_left_out(changes, reason):
    for pair in permutations((run(), run(100, **changes))):
        assert row_verdict_texts(compare_results(*pair))[0] == f"no verdict: {reason}"


def test_downtime_alone_takes_no_verdict_away_and_is_called_downtime():
    compared = compare_results(
        run(), run(30, outages=(Outage(START, 0.3, 0.05),), node_times=(NodeTime(NODES[0], down_s=0.4),))
    )
    assert compared.is_worse
    assert compared.notes[0] == "2027-run: write downtime of 0.30 s without an election"


def test_failures_and_lost_writes_come_first():
    failing = compare_results(run(), run(1, totals={"failures": 200, "writes_ok": 800}))
    assert overall_answer([failing]) == "failed requests rose from 0.00 to 20.0 %; overall: too few runs to say"
    assert overview_table([failing]).rows[0][-2:] == ("0.00→20.0", "more failures")
    losing = compare_results(run(), run(1, verification=Verification(acknowledged=1000, checked=1000, lost=3)))
    badge = overview_page([losing]).head.badge
    assert (badge.text.partition(";")[0], badge.tone) == ("3 writes lost or diverged, 0 before", "bad")


@pytest.mark.parametrize(
    ("follower_us", "text"), [(51_000, "no verdict: a node is slower"), (500, "better: 5× as fast")]
)
def test_a_fast_leader_does_not_hide_slow_followers(follower_us, text):
    def readers(leader_us, follower_us):
        leader = NodeOutcome(NODES[0], 980, 0, 0, 0, p50_us=leader_us, p99_us=None)
        follower = NodeOutcome(NODES[1], 20, 0, 0, 0, p50_us=follower_us, p99_us=None)
        totals = {"reads_ok": 1000, "writes_ok": 0, "by_node": (leader, follower)}
        return run(leader_us / 1000, name="read-10u", totals=totals)

    compared = compare_results(readers(2000, 2000), readers(400, follower_us))
    assert (compared.metric("p50_us").verdict == "better") == text.startswith("better")
    assert row_verdict_texts(compared)[0] == text


def test_opposite_changes_are_both_named():
    reads = {"name": "read-10u", "totals": {"reads_ok": 1000, "writes_ok": 0}}
    compared = [compare_results(run(**reads), run(1, **reads)), compare_results(run(), run(30))]
    assert overall_answer(compared) == "partly worse, partly better: writes are 3× slower, reads 10× as fast"


def test_one_outlier_among_a_few_runs_or_another_load_gives_no_verdict(tmp_path):
    def saved(seed, slower, **changes):
        return keep(tmp_path, f"run-{seed}", result_of_seed(seed, slower=slower), started=in_turn(seed), **changes)

    old = [saved(0, 1.0)]
    slow = saved(10, 9.0)
    assert compare_runs(old, [slow]).is_worse
    assert compare_runs(old, [slow], anyway=True).is_worse
    assert not compare_runs(old, [slow, saved(11, 0.8)]).is_worse
    assert not compare_runs(old, [saved(12, 9.0, users=50)], anyway=True).is_worse


def test_a_busy_machine_is_one_note_without_run_ids():
    rows = [replace(compare_results(run(), run(others=1 + step / 10)), step=str(step)) for step in range(5)]
    assert [note for note in brief_notes(rows) if "machine" in note] == [
        "new side: other programs kept this machine busy"
    ]


def test_repeats_whose_key_counts_agree_only_in_the_last_are_not_comparable():
    saved = structs.replace(run()[0], group="first", suite_entries_before=None)
    old, new = (repeated([run(keys=keys)[1], run(keys=1000)[1]]) for keys in (100, 900))
    assert compared_with((saved, old), (saved, new)).comparison.comparable is False


def test_a_changed_role_is_said():
    compared = compare_results(run(read_role="leader"), run(read_role="follower"))
    assert brief_notes([compared])[0] == "old reads went to the leader, new ones to a follower"


@pytest.mark.parametrize(
    ("p50_ms", "named"), [(30, "apply per write 4.00→9.00 ms"), (3, "fsync 6.00→2.00 ms"), (15, "")]
)
def test_only_a_timing_that_moved_with_the_verdict_is_named(p50_ms, named):
    old = run(node_metrics=(node_metrics(NODES[0], 4000, fsync_ms=6, append_ms=5),))
    new = run(p50_ms, node_metrics=(node_metrics(NODES[0], 9000, fsync_ms=2, append_ms=9),))
    assert changed_timings_text([compare_results(old, new)]).removeprefix("the nodes measured ") == named
