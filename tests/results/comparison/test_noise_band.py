"""Without a test, only a change outside its noise band is better or worse."""

import csv
from dataclasses import replace
from functools import cache
from itertools import permutations
from pathlib import Path
from zlib import crc32

import pytest
from msgspec import structs

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.errors import Bottleneck
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.histogram import encode, histogram_of
from confman_tui.measurement.outcome import NodeOutcome
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.presentation.building.comparisons import overview_page
from confman_tui.presentation.tables.comparison_notes import brief_notes
from confman_tui.results.comparison.answer import change_text, changed_timings_text, overall_answer, row_answer
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.conditions import Flaw
from confman_tui.results.comparison.disturbances import ClusterIncident
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.comparison.model import WITHHELD_VERDICTS, NotComparableError, SidesFlaw
from confman_tui.results.comparison.row_change import row_change
from confman_tui.results.comparison.text import overall_verdict
from confman_tui.results.comparison.unjudged import CLAUSES
from confman_tui.results.disruptions import NodeTime, Outage, RunFault
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.statistics.repeats import repeated
from confman_tui.results.warmth import Warmth
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.compared_runs import in_turn, keep, keep_drill, result_of_seed, rounds_of
from tests.support.result_samples import NODES, START, election, node_metrics
from tests.support.suite_runs import compare_results, compared_with, failing, repeats, run

RECORDED = Path(__file__).parents[2] / "data/confman-suites.csv"
"""The figures of default suites on a real Confman, with the nodes and the load on two cores."""
UNCHANGED = ("same-1", "same-2", "same-3", "same-6", "kept-1", "warm-1", "busy-1")
UNCHANGED_AND_QUIET = ("quiet-cold-1", "quiet-cold-2", "quiet-warm-1", "quiet-warm-2")
WARMED = ("short-warmed-1", "short-warmed-2", "short-warmed-3", "short-warmed-4")
UNCHANGED_AND_SHORT = ("short-cold-1", "short-after-cold-1", *WARMED)


def limited_by(bottleneck):
    return {"generator_bound": GeneratorBound(9, "no core was free", "", bottleneck=bottleneck)}


def recorded_run(suite, scenario, read_role, seconds, others_cores, **counts):
    reads, writes, reads_p50_us, writes_p50_us, keys, served_s = map(int, counts.values())
    totals = {
        "ended": START + float(seconds),
        "window_s": float(seconds),
        "requests": reads + writes,
        "reads_ok": reads,
        "writes_ok": writes,
        "p50_us": reads_p50_us or writes_p50_us,
        "read_histogram": encode(histogram_of({reads_p50_us: reads})),
        "write_histogram": encode(histogram_of({writes_p50_us: writes})),
    }
    conditions = {"keys": keys, "others": float(others_cores), "read_role": read_role or None}
    users = 1 if scenario.endswith("-1u") else 10
    saved, measured = run(name=scenario, totals=totals, users=users, **conditions)
    # one earlier run stands for all the load that its nodes had served
    started = START + crc32(f"{suite} {scenario}".encode())
    saved = structs.replace(saved, started=started, cluster=ClusterInfo(nodes_started=started - 500))
    saved = structs.replace(saved, warmth=Warmth.WARM if suite in WARMED else Warmth.UNKNOWN)
    return saved, measured, structs.replace(saved, id="load", started=started - 400, duration_s=served_s)


@cache
def recorded_suite(name):
    return [recorded_run(**row) for row in csv.DictReader(RECORDED.read_text().splitlines()) if row["suite"] == name]


def compare_recorded(old, new):
    pairs = zip(recorded_suite(old), recorded_suite(new), strict=True)
    return [compare_results(before[:2], after[:2], [before[2], after[2]]) for before, after in pairs]


@pytest.mark.heavy
@pytest.mark.parametrize("suites", [UNCHANGED, UNCHANGED_AND_QUIET, UNCHANGED_AND_SHORT])
def test_no_pair_of_unchanged_suites_is_better_or_worse(suites):
    assert {overall_verdict(compare_recorded(*pair)) for pair in permutations(suites, 2)} == {"too few runs to say"}


def test_only_the_writes_of_warmed_suites_have_the_narrow_band():
    bases = [compared.metric("rps").band.base for compared in compare_recorded(*WARMED[:2])]
    assert bases == [1.75, 1.75, 2.5, 2.5, 2.5]


def test_two_first_suites_are_alike_and_a_second_one_may_be_faster():
    assert overall_verdict(compare_recorded("quiet-cold-2", "quiet-index-cold-1")) == "better"
    band = compare_recorded("quiet-cold-1", "quiet-warm-1")[0].metric("p50_us").band
    assert (band.slower, band.faster, band.old_handicaps) == (2.5, 10, ("new_nodes",))


@pytest.mark.parametrize(
    ("suite", "answer"),
    [
        ("index-1", "better: reads are up to 3.3× as fast"),
        ("wait-2", "worse: writes are up to 8.3× slower"),
        ("apply-2", "worse: writes are up to 3.3× slower"),
        ("often-2", "worse: write-10u is 3.9× slower"),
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
        ({}, {"is_cold": True}, 10),
        ({}, {"others": 0.32}, 5),
        ({}, {"others": 0.28}, 2.5),
        ({"read_role": "leader"}, {"read_role": "follower"}, 5),
        ({"read_role": "follower"}, {"read_role": "leader"}, 5),
        ({}, {"keys": 1100}, 2.75),
        ({}, {"is_cold": True, "others": 1.0, "keys": 1500}, 15),
        ({"read_role": "leader"}, {"others": 1.0, "read_role": "follower"}, 10),
        pytest.param({"is_cold": True, "others": 1.0, "keys": 3000}, {}, 2.5, id="only the faster side's handicaps"),
        pytest.param({"is_cold": True, "others": 1.0}, {"is_cold": True, "others": 1.0}, 2.5, id="shared handicaps"),
        pytest.param({"read_role": "leader"}, {"others": None, "keys": -1}, 2.5, id="unknown"),
    ],
)
@pytest.mark.parametrize(("count", "base"), [(1, 2.5), (3, 1.5)])
def test_what_could_have_slowed_a_side_widens_the_band(faster, slower, needed, count, base):
    fast = repeats(*[10] * count, **faster)
    if "is_cold" in slower and not faster:
        base = 2.5  # all repeats may be cold
    for share, verdicts in ((1.01, ["old", "new"]), (0.99, [None, None])):
        slow = repeats(*[10 * needed * base / 2.5 * share] * count, **slower)
        assert [
            compare_results(*pair).metric("p50_us").better_side for pair in ((fast, slow), (slow, fast))
        ] == verdicts


@pytest.mark.parametrize(
    ("slower", "text", "verdict"),
    [
        (run(22, is_cold=True), "2.2× slower", "too few runs to say"),
        (run(24.9), "2.49× slower", "too few runs to say"),
        (run(30, keys=2000), "3× slower", "key counts differ"),
    ],
)
def test_a_smaller_change_keeps_its_json_value_and_is_no_clear_change(slower, text, verdict):
    compared = compare_results(run(), slower)
    document = comparisons_document([compared])
    assert document["verdict"] == verdict
    looks_much_worse = text == "3× slower"
    assert document["answer"] == "no clear change" + (f": write-10u looks {text}" if looks_much_worse else "")
    assert change_text(row_change(compared)) == text
    assert document["answer"] == row_answer(compared)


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
        (limited_by(Bottleneck.GENERATOR), "generator limit"),
        (limited_by(Bottleneck.OTHER_PROGRAMS), "busy machine"),
        ({"totals": {"invalid": "a worker was lost"}}, "invalid results"),
        ({"totals": {"stopped_early": True}}, "an early stop"),
        ({"totals": {"requests": 49, "writes_ok": 49}}, "small sample"),
    ],
)
@pytest.mark.parametrize("count", [1, 3])
def test_a_run_that_does_not_show_the_clusters_speed_is_left_out(changes, reason, count):
    for pair in permutations((repeats(*[10] * count), repeats(*[100] * count, **changes))):
        compared = compare_results(*pair)
        assert not any(row.better_side for row in compared.metrics)
        assert row_answer(compared).startswith("can't judge, ")
        assert row_change(compared).left_out == reason
        assert row_change(compared).factor >= 10


def test_repeats_whose_ranges_overlap_have_the_band_of_single_runs_and_no_verdict():
    change = row_change(compare_results(repeats(10, 10, 50), repeats(40, 40, 40)))
    assert (change.band.slower, change.left_out, change.row.better_side) == (2.5, "the runs overlap", None)


def test_the_change_from_the_previous_run_has_the_same_band():
    def is_marked(role):
        old = repeats(10, 10, 10, read_role="leader")
        comparison = compared_with(old, repeats(20, 20, 20, read_role=role)).comparison
        return any(change.beyond_drift for change in comparison.changes)

    assert is_marked("leader")
    assert not is_marked("follower")


@pytest.mark.parametrize(
    ("old", "new", "is_worse"),
    [
        ({}, failing(50), True),
        ({}, failing(49), False),
        (failing(100), failing(149), False),
        ({}, failing(20, 100), True),
        ({}, failing(9, 50), False),
        ({}, failing(5, 5), True),
        (failing(5, 5), failing(5, 5), False),
        ({}, failing(5, 5, stopped_early=True), False),
        ({}, {**failing(499), "is_cold": True}, False),
        ({}, {**failing(500), "is_cold": True}, True),
        ({}, {**failing(499), "others": 1.0}, False),
        ({}, {**failing(499), **limited_by(Bottleneck.OTHER_PROGRAMS)}, False),
        ({}, {**failing(1000), **limited_by(Bottleneck.OTHER_PROGRAMS)}, True),
        ({}, {**failing(900), "elections": (election(fault=None),)}, False),
        ({}, {**failing(1000), "elections": (election(fault=None),)}, True),
        ({}, {**failing(1000), "elections": (election(fault=None, serving_s=None),)}, False),
        ({}, {**failing(1000), "fault_schedule": "kill leader @1s"}, False),
        ({}, failing(1000, cause=Cause.DENIED), False),
        ({}, failing(900, cause=Cause.THROTTLED), False),
        ({}, failing(900, cause=Cause.OUT_OF_FILES), False),
    ],
)
@pytest.mark.parametrize("count", [1, 2])
def test_more_failures_are_worse_unless_something_else_can_explain_them(old, new, is_worse, count):
    sides = repeats(*[10] * count, **old), repeats(*[10] * count, **new)
    assert compare_results(*sides).is_worse == is_worse
    assert not compare_results(*reversed(sides)).is_worse


@pytest.mark.parametrize(
    ("reads", "answer"),
    [
        ((180, 49), "partly better: writes are 9× as fast, but read-1u looks 18× slower"),
        ((20, 1000), "better: writes are 9× as fast"),
    ],
)
def test_a_row_without_a_verdict_that_looks_much_worse_is_in_the_answer(reads, answer):
    def reader(p50_ms, count):
        return run(p50_ms, name="read-1u", totals={"requests": count, "reads_ok": count, "writes_ok": 0})

    compared = [compare_results(run(90), run(10)), compare_results(reader(10, 1000), reader(*reads))]
    assert (overall_verdict(compared), overall_answer(compared)) == ("better", answer)
    assert overview_page(compared).head.badge.tone == ("warn" if "but" in answer else "good")


def test_a_worse_answer_names_no_unchanged_row_but_one_that_looks_much_worse():
    broken = compare_results(run(), run(**failing(1000)))
    unchanged = compare_results(run(name="write-1u"), run(11, name="write-1u"))
    stopped = compare_results(run(name="write-1u"), run(180, name="write-1u", totals={"stopped_early": True}))
    assert overall_answer([broken, unchanged]).endswith("100 % in write-10u; overall: worse")
    assert overall_answer([broken, stopped]).endswith("overall: worse: write-1u looks 18× slower")


def test_the_headline_says_why_it_cannot_judge_with_the_largest_change_each_way():
    busy = limited_by(Bottleneck.OTHER_PROGRAMS)
    reads = {"reads_ok": 1000, "writes_ok": 0}
    compared = [
        compare_results(run(10, name="write-1u", **busy), run(11, name="write-1u")),
        compare_results(run(10, **busy), run(36)),
        compare_results(run(110, name="read-1u", totals=reads, **busy), run(10, name="read-1u", totals=reads)),
    ]
    badge = overview_page(compared).head.badge
    assert (badge.glyph, badge.text) == (
        "?",
        "can't judge, this machine was busy: writes look up to 3.6× slower, reads 11× as fast",
    )
    quiet = compare_results(run(name="write-5u"), run(12, name="write-5u"))
    assert overall_answer([quiet]) == "no clear change"
    assert overall_answer([compared[0], quiet]) == (
        "can't judge 1 of 2 rows, this machine was busy: write-1u looks 1.1× slower"
    )


def test_every_reason_to_leave_a_row_out_has_its_clause():
    assert set(CLAUSES) == {*Flaw, *ClusterIncident, *SidesFlaw, *WITHHELD_VERDICTS}


def test_single_rounds_have_no_band_and_so_are_not_within_it(tmp_path):
    old = keep_drill(tmp_path, "old", rounds_of(1, count=1))
    new = keep_drill(tmp_path, "new", rounds_of(1, count=1, slower=2))
    assert overall_answer([compare_runs([old], [new])]) == (
        "can't judge, the runs are too few: write downtime looks 2× as long"
    )


def test_downtime_alone_takes_no_verdict_away_and_is_called_downtime():
    compared = compare_results(
        run(), run(30, outages=(Outage(START, 0.3, 0.05),), node_times=(NodeTime(NODES[0], down_s=0.4),))
    )
    assert compared.is_worse
    assert compared.notes[0] == "2027-run-new: write downtime of 0.30 s without an election"


def test_failures_and_lost_writes_come_first():
    broken = compare_results(run(), run(1, **failing(200)))
    assert overall_answer([broken]) == "failed requests rose from 0.00 to 20.0 %; overall: worse"
    losing = compare_results(run(), run(1, verification=Verification(acknowledged=1000, checked=1000, lost=3)))
    badge = overview_page([losing]).head.badge
    assert (badge.text.partition(";")[0], badge.tone) == ("3 writes lost or diverged, 0 before", "bad")


@pytest.mark.parametrize(
    ("follower_us", "text"),
    [
        (51_000, "can't judge, the nodes differ in speed: read-10u has a much slower node"),
        (500, "better: reads are 5× as fast"),
    ],
)
def test_a_fast_leader_does_not_hide_slow_followers(follower_us, text):
    def readers(leader_us, follower_us):
        leader = NodeOutcome(NODES[0], 980, 0, 0, 0, p50_us=leader_us, p99_us=None)
        follower = NodeOutcome(NODES[1], 20, 0, 0, 0, p50_us=follower_us, p99_us=None)
        totals = {"reads_ok": 1000, "writes_ok": 0, "by_node": (leader, follower)}
        return run(leader_us / 1000, name="read-10u", totals=totals)

    compared = compare_results(readers(2000, 2000), readers(400, follower_us))
    assert (compared.metric("p50_us").verdict == "better") == text.startswith("better")
    assert row_answer(compared).startswith(text)


def test_opposite_changes_are_both_named():
    reads = {"name": "read-10u", "totals": {"reads_ok": 1000, "writes_ok": 0}}
    compared = [compare_results(run(**reads), run(1, **reads)), compare_results(run(), run(30))]
    assert overall_answer(compared) == "partly worse, partly better: writes are 3× slower, but reads are 10× as fast"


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
    saved = structs.replace(run()[0], suite_entries_before=None)
    old, new = (repeated([run(keys=keys)[1], run(keys=1000)[1]]) for keys in (100, 900))
    with pytest.raises(NotComparableError, match="keys at start"):
        compare_results((saved, old), (saved, new))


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
