"""Kept runs against each other: what is pooled, what is comparable, what is said."""

from collections import Counter
from dataclasses import replace

import msgspec
import pytest

from confman_tui import __version__
from confman_tui.core.errors import UsageError
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.histogram import LatencyCounts, encode
from confman_tui.presentation.tables.comparison_overview import numbers_table
from confman_tui.results.comparison.comparability import same_settings
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.model import ComparisonVerdict, NotComparableError
from confman_tui.results.comparison.text import summary_line
from confman_tui.results.manifest import ClusterInfo, MonitoringInfo
from confman_tui.results.run_kind import RunKind
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.runs.run_store import StoredRun
from tests.support.compared_runs import MACHINE, in_turn, keep, keep_drill, result_of_seed, rounds_of
from tests.support.pages import comparison_text
from tests.support.result_samples import NODES, START, as_repeats, election, outcome


def runs(folder, name, seeds, manifest=None, **how):
    return [
        keep(folder, f"{name}-{seed}", result_of_seed(seed, **how), **{"started": in_turn(seed), **(manifest or {})})
        for seed in seeds
    ]


def verdicts(comparison):
    return {one.metric.name: str(one.verdict) for one in comparison.metrics}


def test_five_runs_a_side_with_a_longer_tail(tmp_path):
    found = compare_runs(runs(tmp_path, "old", range(5)), runs(tmp_path, "new", range(10, 15), tail=1.2))
    judged = verdicts(found)
    assert (judged["p50_us"], judged["rps"], judged["failed"]) == ("no difference shown",) * 3
    assert (judged["p99_us"], judged["p999_us"], judged["max_us"]) == ("worse",) * 3
    assert found.is_worse
    assert [one.metric.name for one in found.metrics][:8] == [
        *("rps", "p50_us", "p90_us", "p95_us", "p99_us", "p999_us", "max_us", "failed"),
    ]
    p99 = found.metric("p99_us")
    assert p99 is not None
    assert p99.change == pytest.approx(0.2, abs=0.05)
    assert p99.change is not None
    assert p99.change_low is not None
    assert p99.change_high is not None
    assert p99.change_low < p99.change < p99.change_high
    assert (len(p99.old_values), len(p99.new_values)) == (5, 5)
    assert (found.name, found.old.runs, found.old.ids[0]) == ("write-10u", 5, "old-0")
    assert found.notes == ("think time caps req/s, so go by p50",)
    assert "the median shows no difference, the tail does" in summary_line(found)


def test_a_p99_that_is_left_out_has_no_column(tmp_path):
    found = compare_runs(runs(tmp_path, "old", [0]), runs(tmp_path, "new", [1]))
    assert "p99 ms" in numbers_table([found]).heading
    without_p99 = replace(found, metrics=tuple(row for row in found.metrics if "p99" not in row.metric.name))
    assert "p99 ms" not in numbers_table([without_p99]).heading


def test_the_other_way_round_it_is_better(tmp_path):
    found = compare_runs(runs(tmp_path, "old", range(5), slower=1.3), runs(tmp_path, "new", range(10, 15)))
    assert {verdicts(found)[name] for name in ("rps", "p50_us", "p99_us")} == {"better"}
    assert not found.is_worse
    assert not any("go by p50" in note for note in found.notes), "throughput has a verdict"


def test_two_runs_say_by_how_much_and_that_they_are_too_few(tmp_path):
    found = compare_runs(runs(tmp_path, "old", range(1)), runs(tmp_path, "new", range(1, 2), slower=1.5))
    assert set(verdicts(found).values()) == {"too few runs to say"}
    assert "1 run against 1 run: most changes can't be distinguished from chance" in found.notes[-1]
    assert summary_line(found).startswith("write-10u: throughput ")
    assert "█│░" in comparison_text([found])


def test_repeats_in_one_file_are_one_sample(tmp_path):
    def repeated(seeds, **how):
        whole = None
        for number, seed in enumerate(seeds):
            one = result_of_seed(seed, **how)
            moved = replace(one.outcome, started=START + 100 * number, ended=START + 100 * number + 15)
            one = replace(one, outcome=moved)
            whole = one if whole is None else as_repeats(whole, one)
        return whole

    found = compare_runs(
        [keep(tmp_path, "old", repeated(range(5)))], [keep(tmp_path, "new", repeated(range(10, 15), slower=1.3))]
    )
    assert (found.old.runs, found.new.runs) == (5, 5)
    assert (found.old.samples, found.new.samples) == (1, 1)
    assert set(verdicts(found).values()) == {"not separated from drift"}


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({"tier": "large"}, "tier: small against large"),
        ({"users": 50}, "users: 10 against 50"),
        ({"rate": 200.0}, "rate: none against 200 requests/s"),
        ({"payload_bytes": 10_240}, "payload: 1,024 bytes against 10,240 bytes"),
        ({"reads": "leader"}, "--reads: all against leader"),
        ({"of_scenario": "read-10u"}, "scenario: write-10u against read-10u"),
        ({"watch": MonitoringInfo(poll_s=0.25, alert_s=0.05, probe_s=0.1)}, "probe as needed against polls"),
        ({"machine": msgspec.structs.replace(MACHINE, cores=8)}, "machine's cores: 4 against 8"),
        ({"machine": msgspec.structs.replace(MACHINE, model="Another")}, "machine's processor: A processor against"),
        ({"machine": msgspec.structs.replace(MACHINE, kernel="Linux 6.13")}, "machine's kernel"),
        ({"machine": msgspec.structs.replace(MACHINE, memory_bytes=2**33)}, "machine's memory: 16.0 against 8.0 GiB"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_runs_that_are_not_comparable(tmp_path, changes, said):
    here = {"reads": "all", "cluster": ClusterInfo(nodes=NODES, demo=True, server_version="1")}
    old = keep(tmp_path, "old", result_of_seed(1), **here)
    new = keep(tmp_path, "new", result_of_seed(2), **{**here, **changes})
    with pytest.raises(NotComparableError, match="not comparable") as refused:
        compare_runs([old], [new])
    assert said in str(refused.value)
    assert "--anyway" in str(refused.value)
    assert len(refused.value.reasons) == 1
    anyway = compare_runs([old], [new], anyway=True)
    assert said in anyway.not_comparable[0]


@pytest.mark.parametrize(
    ("changes", "said", "shown"),
    [
        ({"fsync": True}, "fsync: off against on", "fsync off → on"),
        (
            {"election_timeout_ms": (150, 300)},
            "election timeout: 1000-3000 ms against 150-300 ms",
            "election timeout 1000-3000 → 150-300 ms",
        ),
        ({"server_version": "2"}, "server version: 1 against 2", "server version 1 → 2"),
        ({"system": "etcd"}, "system: Confman against etcd", "system Confman → etcd"),
    ],
)
def test_a_difference_in_the_cluster_is_named_and_compared(tmp_path, changes, said, shown):
    before = ClusterInfo(nodes=NODES, demo=True, fsync=False, server_version="1", election_timeout_ms=(1000, 3000))
    old = keep(tmp_path, "old", cluster=before)
    new = keep(tmp_path, "new", cluster=msgspec.structs.replace(before, **changes))
    found = compare_runs([old], [new])
    assert (found.cluster_differences, found.not_comparable) == ((said,), ())
    assert comparison_text([found]).splitlines()[1] == f"what differed: {shown}"


def test_one_side_may_not_mix_clusters(tmp_path):
    synced = keep(tmp_path, "synced", cluster=ClusterInfo(nodes=NODES, demo=True, fsync=True))
    with pytest.raises(NotComparableError, match="fsync: off against "):
        compare_runs([keep(tmp_path, "old")], [keep(tmp_path, "new"), synced])


@pytest.mark.parametrize(("entries", "comparable"), [(1199, True), (1201, False), (840, True), (830, False)])
def test_entries_may_differ_by_20_per_cent(tmp_path, entries, comparable):
    old = keep(tmp_path, "old", result_of_seed(1))
    new = keep(tmp_path, "new", result_of_seed(2, entries_before=entries))
    found = compare_runs([old], [new], anyway=True)
    assert found.not_comparable == (() if comparable else (f"keys at start: 1,000 against {entries:,}",))


def test_the_runs_of_one_side_must_agree_too(tmp_path):
    old = runs(tmp_path, "old", range(2))
    new = [*runs(tmp_path, "new", range(3, 4)), *runs(tmp_path, "odd", range(4, 5), {"users": 20})]
    with pytest.raises(NotComparableError, match="users: 10 against 10 and 20"):
        compare_runs(old, new)


def test_unknown_properties_count_as_equal_and_lesser_differences_are_notes(tmp_path):
    old = keep(tmp_path, "old", result_of_seed(1), poll_timeout_s=0.39)
    new = keep(
        *(tmp_path, "new", result_of_seed(2)),
        machine=msgspec.structs.replace(MACHINE, model=""),
        watch=None,
        poll_timeout_s=2.0,
        warmup_s=2.0,
        duration_s=30.0,
        versions={"confman-tui": "0.3.0"},
    )
    notes = compare_runs([old], [new]).notes
    assert "they differ in --poll-timeout: 0.39 s against 2 s" in notes
    assert "they differ in warm-up: 0 s against 2 s" in notes
    assert f"they differ in confman-tui: {__version__} against 0.3.0" in notes
    assert any("15.0 against 30.0 s" in note for note in notes)


def test_unreliable_results_get_a_note(tmp_path):
    lost = Verification(acknowledged=10, checked=10, lost=2, nodes=3, nodes_read=3)
    old = runs(tmp_path, "old", range(5))
    cut = result_of_seed(20, verification=lost)
    cut = replace(cut, outcome=replace(cut.outcome, stopped_early=True, invalid="a worker died"))
    new = [*runs(tmp_path, "new", range(10, 15)), keep(tmp_path, "cut", cut)]
    found = compare_runs(old, new)
    assert found.new.runs == 5
    assert "left out: 1 run that was stopped early" in found.notes
    assert "cut: the results are invalid: a worker died" in found.notes
    assert "acknowledged writes that were lost, or diverged: 0 before, 2 now" in found.notes


@pytest.mark.heavy
def test_reads_and_writes_apart_where_there_are_both(tmp_path):
    def mixed(seed, slower):
        reads, writes = LatencyCounts(), LatencyCounts()
        reads.add(Counter({1000 + 10 * seed + i: 1 for i in range(1200)}))
        writes.add(Counter({slower * (9000 + 10 * seed + i): 1 for i in range(300)}))
        totals = outcome(
            reads_ok=1200,
            writes_ok=300,
            read_histogram=encode(reads.histogram()),
            write_histogram=encode(writes.histogram()),
        )
        return replace(result_of_seed(seed), outcome=totals)

    old = [keep(tmp_path, f"old-{seed}", mixed(seed, 1), started=in_turn(seed)) for seed in range(4)]
    new = [keep(tmp_path, f"new-{seed}", mixed(seed, 2), started=in_turn(10 + seed)) for seed in range(4)]
    judged = verdicts(compare_runs(old, new))
    assert "p99_us" not in judged
    assert judged["reads_p99_us"] == judged["reads_p999_us"] == "no difference shown"
    assert judged["writes_p50_us"] == judged["writes_p99_us"] == judged["writes_max_us"] == "worse"
    # of 300 writes it is the maximum
    assert "writes_p999_us" not in judged


def test_a_percentile_that_is_the_maximum_is_left_out(tmp_path):
    few = [result_of_seed(seed) for seed in range(2)]
    few = [replace(one, outcome=replace(one.outcome, requests=90, writes_ok=90)) for one in few]
    found = compare_runs([keep(tmp_path, "old", few[0])], [keep(tmp_path, "new", few[1])])
    assert [one.metric.name for one in found.metrics] == ["rps", "p50_us", "p90_us", "p95_us", "max_us", "failed"]
    assert "left out: p99, p99.9: with so few requests it equals the maximum" in found.notes


def test_elections_of_runs(tmp_path):
    def with_election(seed, by, kind=FaultKind.KILL):
        one = election(without_writes_s=by + seed / 100, first_write_s=by + seed / 90)
        assert one.fault is not None
        return result_of_seed(seed, elections=(replace(one, fault=replace(one.fault, kind=kind)),))

    old = [keep(tmp_path, f"old-{seed}", with_election(seed, 1.6), started=in_turn(seed)) for seed in range(5)]
    new = [keep(tmp_path, f"new-{seed}", with_election(seed, 2.4), started=in_turn(10 + seed)) for seed in range(5)]
    odd = [keep(tmp_path, f"odd-{seed}", with_election(seed, 2.4, FaultKind.PAUSE)) for seed in range(5)]
    judged = verdicts(compare_runs(old, new))
    assert judged["without_writes_s"] == judged["first_write_s"] == "worse"
    assert judged["elect_s"] == "no difference shown"
    paused = compare_runs(old, odd)
    assert "without_writes_s" not in verdicts(paused)
    assert "the elections are of different faults (kill against pause): not compared" in paused.notes


def test_the_rounds_of_two_drills_show_only_a_large_change(tmp_path):
    old = keep_drill(tmp_path, "old", rounds_of(1))
    new = keep_drill(tmp_path, "new", rounds_of(2, slower=1.8))
    found = compare_runs([old], [new])
    judged = verdicts(found)
    assert (found.name, found.old.runs) == ("drill", 6)
    assert {judged[name] for name in ("elect_s", "agree_s", "first_write_s", "without_writes_s", "return_s")} == {
        "worse"
    }
    assert judged["detect_s"] == "not separated from drift"
    paused = keep_drill(tmp_path, "paused", rounds_of(3, kind=FaultKind.PAUSE))
    with pytest.raises(NotComparableError, match="faults: kill against pause"):
        compare_runs([old], [paused])


def test_runs_that_can_not_be_compared(tmp_path):
    run, drill = keep(tmp_path, "run", result_of_seed(1)), keep_drill(tmp_path, "drill", rounds_of(1))
    series = StoredRun(msgspec.structs.replace(run.manifest, id="series", kind=RunKind.SERIES), tmp_path)
    for old, new, said in (
        ([run], [drill], "drill is a drill and run a run of a scenario: they have no metrics in common"),
        ([run], [run], "run is on both sides"),
        ([run], [], "a run on each side"),
        ([run], [series], "series is a series"),
    ):
        with pytest.raises(UsageError, match=said):
            compare_runs(old, new, anyway=True)
    (run.folder / "small-write-10u_summary.json").unlink()
    with pytest.raises(UsageError, match="run has no results: its summary is missing"):
        compare_runs([run], [keep(tmp_path, "other")])


def test_each_metric_has_a_verdict(tmp_path):
    found = compare_runs(runs(tmp_path, "old", range(5)), runs(tmp_path, "new", range(10, 15)))
    assert found.metrics_with_verdict(ComparisonVerdict.NO_DIFFERENCE) == found.metrics
    assert all(one.old is not None and one.new is not None and one.p is not None for one in found.metrics)


def test_either_spelling_of_downtime_is_the_same_objective(tmp_path):
    def manifest(metric):
        return keep(tmp_path, metric, result_of_seed(1), objective=f"{metric}.max < 1 s").manifest

    downtime = manifest("downtime")
    assert same_settings(downtime, manifest("unavailable"))
    assert not same_settings(downtime, manifest("stall"))
