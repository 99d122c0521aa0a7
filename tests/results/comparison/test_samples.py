"""Runs that were not interleaved: how many samples they are, and what may be said of them."""

import json
import random

import pytest

from confman_tui.cli import main
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.metrics import METRICS, THROUGHPUT, Sample, compare_metrics
from confman_tui.results.comparison.model import NotComparableError
from confman_tui.results.comparison.samples import compare_samples, independent_samples
from confman_tui.results.disruptions import RunFault
from confman_tui.results.model import RateChange
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.compared_runs import keep, result_of_seed
from tests.support.experiments import DRIFT
from tests.support.pages import comparison_text
from tests.support.result_samples import NODES, START


def sides(order, values):
    runs = [Sample({"rps": value}, at, None, invocation=str(at)) for at, value in enumerate(values)]
    return independent_samples(*([run for run, one in zip(runs, order, strict=True) if one == side] for side in "AB"))


@pytest.mark.parametrize(
    ("order", "counts"),
    [
        ("AAAAABBBBB", (1, 1)),
        ("ABABABAB", (4, 4)),
        ("ABBAABBA", (4, 4)),
        ("AAAABBBBBBBBAAAA", (2, 2)),
        ("BAAAAAAB", (2, 2)),
    ],
)
def test_only_taking_turns_makes_samples(order, counts):
    assert tuple(map(len, sides(order, DRIFT[: len(order)]))) == counts


@pytest.mark.heavy
@pytest.mark.parametrize(
    "order",
    [
        "AAAAABBBBB",
        "A" * 8 + "B" * 8,
        "ABABAB",
        "AB" * 5,
        pytest.param("ABBA" * 4, marks=pytest.mark.heavy),
        "AAABBB" * 4,
    ],
)
def test_real_drift_is_called_a_difference_in_at_most_5_per_cent(order):
    windows = [DRIFT[at : at + len(order)] for at in range(len(DRIFT) - len(order) + 1)]
    found = [compare_samples([THROUGHPUT], *sides(order, window))[0].verdict for window in windows]
    assert sum(verdict in ("better", "worse") for verdict in found) <= 0.05 * len(windows)


def repeated_labels(folder, **how):
    for label, first, changes in (("before", 0, {}), ("after", 10, how)):
        for seed in range(first, first + 5):
            keep(
                folder,
                f"run-{seed:02}",
                result_of_seed(seed, **changes),
                label=label,
                group=label,
                started=START + seed,
            )
    return ["compare", "before..after", "--fail-on", "worse", "--output-dir", str(folder)]


@pytest.mark.parametrize("how", [{"slower": 1.3}, {"tail": 2.0}], ids=str)
def test_two_invocations_show_their_numbers_and_only_warn(tmp_path, capsys, how):
    command = repeated_labels(tmp_path, **how)
    assert main(command) == 0
    out, err = capsys.readouterr()
    assert out.startswith("no clear change")
    assert "old: before, 5 runs (1 sample) from" in out
    assert "`confman-tui ab` alternates the sides" in " ".join(out.split())
    assert "\nthroughput req/s " in out
    assert "are not separated from drift" in err
    assert main([*command, "--json"]) == 0
    document = json.loads(capsys.readouterr().out)
    assert (document["verdict"], document["worse"]) == ("not separated from drift", False)
    assert {len(one["old_values"]) for one in document["comparisons"][0]["metrics"]} == {5}


@pytest.mark.parametrize(("how", "metric"), [({"slower": 1.7}, "throughput"), ({"tail": 4.0}, "p99")], ids=str)
def test_a_change_beyond_the_margin_fails(tmp_path, capsys, how, metric):
    command = repeated_labels(tmp_path, **how)
    assert main(command) == 8
    out, err = capsys.readouterr()
    assert out.startswith("worse: ")
    assert f"worse: write-10u: {metric}" in err
    assert "noise: " not in out
    assert main([*command, "--verbose"]) == 8
    why_so_wide = "noise: write-10u p99 ms: 3× for repeats" if metric == "p99" else "noise: 1.5× for repeats"
    assert why_so_wide in capsys.readouterr().out


def test_overlapping_ranges_give_no_verdict_however_far_the_means_are_apart():
    (found,) = compare_samples([THROUGHPUT], *sides("AAAABBBB", [1000, 1000, 1000, 300, 310, 300, 290, 400]))
    assert found.verdict == "not separated from drift"


@pytest.mark.parametrize("seed", range(20))
def test_a_change_follows_from_its_two_numbers_and_lies_in_its_interval(seed):
    chance, metrics = random.Random(seed), METRICS[1:4]
    old, new = ([{one.name: chance.lognormvariate(8, 0.5) for one in metrics} for _ in range(5)] for _ in "AB")
    for one in compare_metrics(metrics, old, new):
        assert one.change == pytest.approx(one.new / one.old - 1)
        assert one.change_low <= one.change <= one.change_high


@pytest.mark.parametrize(
    ("changes", "said", "if_on_both_sides"),
    [
        (
            {"faults": (RunFault(FaultKind.KILL, NODES[0], 3.0, "you"),)},
            "none against kill; repeat the run without a fault",
            (),
        ),
        (
            {"rate_changes": (RateChange(2.0, 50.0),)},
            "rate change during a run; repeat the run, and set",
            ("rate change during a run",),
        ),
    ],
)
def test_a_quiet_run_is_no_baseline_for_one_with_a_key_pressed(tmp_path, changes, said, if_on_both_sides):
    quiet, hit = keep(tmp_path, "quiet"), keep(tmp_path, "hit", result_of_seed(2, **changes))
    with pytest.raises(NotComparableError, match=said):
        compare_runs([quiet], [hit])
    assert "not comparable" in comparison_text([compare_runs([quiet], [hit], anyway=True)]).splitlines()[0]
    hit_too = keep(tmp_path, "hit too", result_of_seed(3, **changes))
    assert compare_runs([hit_too], [hit], anyway=True).not_comparable == if_on_both_sides
