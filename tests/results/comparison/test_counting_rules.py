"""A metric that only some of the runs have counted by another rule gets no verdict."""

import pytest

from confman_tui.commands.compare import regression_reasons
from confman_tui.core.errors import EXIT_INCONCLUSIVE, EXIT_OK, EXIT_REGRESSION, exit_code_of
from confman_tui.presentation.tables.comparison_notes import brief_notes
from confman_tui.results.comparison.answer import overall_answer
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.counting_rules import measured_differently
from tests.support.compared_runs import in_turn, keep, manifest, result_of_seed
from tests.support.suite_runs import compare_results, compared_with

MARKED = {"queue": ("rps",)}


def side(folder, first_seed, rules, slower=1.0):
    return [
        keep(
            folder, f"run-{seed}", result_of_seed(seed % 10, slower=slower), started=in_turn(seed), counting_rules=rules
        )
        for seed in range(first_seed, first_seed + 4)
    ]


@pytest.mark.parametrize(
    ("rules", "names"),
    [
        ([MARKED, {}], {"rps"}),
        ([{}, MARKED, MARKED], {"rps"}),
        ([MARKED, {"no window": ()}], {"rps"}),
        pytest.param([MARKED, {"queue": ()}], set(), id="the same rule"),
        pytest.param([{"queue": ()}, {}], set(), id="the rule changed nothing"),
    ],
)
def test_a_rule_matters_unless_all_runs_followed_it(rules, names):
    assert measured_differently(rules) == names


@pytest.mark.parametrize(
    ("new_rules", "slower", "verdicts", "exit_code"),
    [
        ({}, 1.0, ("measured differently", "no difference shown"), EXIT_INCONCLUSIVE),
        ({}, 2.0, ("measured differently", "worse"), EXIT_REGRESSION),
        (MARKED, 1.0, ("no difference shown", "no difference shown"), EXIT_OK),
        (MARKED, 2.0, ("worse", "worse"), EXIT_REGRESSION),
    ],
)
def test_only_the_marked_metric_has_no_verdict_and_that_is_no_pass(tmp_path, new_rules, slower, verdicts, exit_code):
    compared = compare_runs(side(tmp_path, 0, MARKED), side(tmp_path, 10, new_rules, slower))
    assert (compared.metric("rps").verdict, compared.metric("p50_us").verdict) == verdicts
    assert exit_code_of(regression_reasons([compared])) == exit_code
    notes = [] if new_rules else ["no verdict on throughput: measured differently by another version"]
    assert [note for note in brief_notes([compared]) if "differently" in note] == notes


@pytest.mark.parametrize(("rules", "measures"), [(MARKED, ["p50_us", "p99_us"]), ({}, ["rps", "p50_us", "p99_us"])])
def test_the_change_from_the_previous_run_leaves_a_marked_metric_out(rules, measures):
    old = manifest("old", counting_rules=rules), result_of_seed(0)
    comparison = compared_with(old, (manifest("new"), result_of_seed(1))).comparison
    assert [change.measure for change in comparison.changes] == measures


@pytest.mark.parametrize(
    ("metric", "answer"), [("p50_us", "can't judge, the sides were measured differently"), ("rps", "no clear change")]
)
def test_a_marked_metric_of_single_runs_is_not_within_the_noise(metric, answer):
    old = manifest("old", counting_rules={"rule": (metric,)}), result_of_seed(0)
    compared = compare_results(old, (manifest("new"), result_of_seed(1)))
    row = compared.metric(metric)
    assert (row.verdict, row.band, row.ratio) == ("measured differently", None, None)
    assert overall_answer([compared]) == answer
