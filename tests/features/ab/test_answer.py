"""What an experiment answers, and what it says about its sides."""

import pytest

from confman_tui.core.errors import ExitReason
from confman_tui.features.ab.files import FILE_NAME, read_experiment
from confman_tui.features.ab.model import Difference, LogMention, RetakenPair, SideDifferenceKind
from confman_tui.features.ab.page import experiment_page
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.presentation.printed_summary import brief_text
from confman_tui.results.pauses import Disturbance
from confman_tui.storage.files.formats import write_json
from tests.support.experiments import drifting_pairs, experiment_of, text_of

CRASH = (ExitReason(4, "a node exited unexpectedly: fatal", "node crashed"),)
GOGC = {"fingerprints": ("aaaa", "bbbb"), "differences": (Difference(SideDifferenceKind.VARIABLE, "GOGC", None, "50"),)}


def result_of(pairs, **changes):
    return ExperimentResult(experiment_of(pairs, **changes))


def with_metric(pairs, name, a, b):
    for number, pair in enumerate(pairs):
        for side, value in zip(pair, (a, b * (1 + number / 500)), strict=True):
            side["write-stress-10u"][name] = value
    return pairs


def brief_of(result):
    return brief_text([experiment_page(result)], "--verbose", None)


def words_of(result):
    return " ".join(text_of(result).split())


def test_five_pairs_show_their_numbers_and_no_answer():
    result = result_of(drifting_pairs(5, 0.3))
    assert result.answer == "too few pairs to say, after 5 pairs"
    assert result.comparisons[0].metric("rps").change < -0.6
    assert text_of(result).startswith("too few pairs to say: throughput -72.1 %")
    assert "worse" not in text_of(result)


@pytest.mark.parametrize(("stall_s", "answer"), [(1.2, "B is worse than A in client stall"), (0.2, "no difference")])
def test_a_longer_client_stall_is_an_answer_unless_it_is_only_a_slow_request(stall_s, answer):
    assert result_of(with_metric(drifting_pairs(8), "client_stall_s", 0.05, stall_s)).answer.startswith(answer)


def test_a_slower_build_that_wrote_less_is_not_partly_better():
    result = result_of(with_metric(drifting_pairs(8, 0.3), "peak_memory_bytes", 9e7, 6e7))
    assert (result.overall, result.short_answer) == ("worse", "B is worse")
    assert result.beside == "also in B: peak memory -32.9 % (better)"


@pytest.mark.parametrize(("gate", "code", "ending"), [(False, 0, "pairs"), (True, 8, "; failed: peak memory worse")])
def test_more_memory_is_no_answer_but_fails_the_gate(gate, code, ending):
    result = result_of(with_metric(drifting_pairs(8), "peak_memory_bytes", 6e7, 9e7), fail_on_worse=gate)
    assert result.answer.startswith("no difference shown, after 8")
    assert result.answer.endswith(ending)
    assert (result.verdict.exit_code, result.document()["worse"]) == (code, True)
    assert "\n· also in B: peak memory +" in brief_of(result)


@pytest.mark.parametrize("pairs", [3, 8])
@pytest.mark.parametrize("gate", [False, True])
def test_the_failure_of_one_side_is_the_answer(pairs, gate):
    crashes = {f"A{number + 1}": CRASH for number in range(pairs)}
    result = result_of(drifting_pairs(pairs), reasons=crashes, fail_on_worse=gate)
    counts = f"{pairs} of {pairs} samples of A and 0 of {pairs} samples of B"
    assert result.answer == f"A failed: node crashed in {counts}, after {pairs} pairs"
    assert (result.overall, result.verdict.exit_code) == ("A failed", 4)


@pytest.mark.parametrize(("pairs", "start"), [(3, "both sides failed: node crashed"), (8, "no difference shown")])
def test_failures_on_both_sides_are_in_the_first_line(pairs, start):
    result = result_of(drifting_pairs(pairs), reasons={"A1": CRASH, "B2": CRASH}, fail_on_worse=True)
    assert result.answer.startswith(start)
    assert ("node crashed" in result.answer, result.verdict.exit_code) == (True, 4)


@pytest.mark.parametrize("code", [0, 6, 7, 11, 12])
def test_a_warning_or_this_programs_own_trouble_is_no_failure_of_a_side(code):
    assert result_of(drifting_pairs(8), reasons={"B1": (ExitReason(code, "x"),)}).overall == "no difference shown"


def test_the_gate_does_not_pass_on_one_scenario_while_another_was_not_measured():
    pairs = [({**a, "read-10u": {"rps": 5.0}}, {**b, "read-10u": {}}) for a, b in drifting_pairs(8, 2.0)]
    assert result_of(pairs, fail_on_worse=True).verdict.exit_code == 11


@pytest.mark.parametrize(
    ("changes", "code", "state"),
    [
        ({"fail_on_worse": True}, 11, "not judged"),
        ({}, 0, "marked"),
        ({"fail_on_worse": True, "same_spec": True}, 0, "passed"),
    ],
)
def test_equal_sides_are_an_aa_test_that_passes_no_gate_unless_it_was_asked_for(changes, code, state):
    result = result_of(drifting_pairs(8), fingerprints=("aaaa", "aaaa"), **changes)
    assert "this is an A/A test" in brief_of(result)
    assert (result.verdict.exit_code, result.verdict.state) == (code, state)


@pytest.mark.parametrize(("has_gate", "state"), [(True, "marked"), (False, "passed")])
def test_sides_without_a_known_difference_are_no_aa_test_and_a_gate_warns(has_gate, state):
    result = result_of(drifting_pairs(8), fingerprints=("aaaa", "bbbb"), fail_on_worse=has_gate)
    assert (result.verdict.state, result.document()["aa_test"]) == (state, False)
    assert "whether the sides differ is unknown" in text_of(result)


@pytest.mark.parametrize("changes", [GOGC, {}], ids=["different", "unknown"])
def test_other_sides_are_no_aa_test(changes):
    result = result_of(drifting_pairs(8), fail_on_worse=True, **changes)
    assert (result.verdict.exit_code, "A/A" in text_of(result)) == (0, False)


def test_the_answer_is_followed_by_the_numbers_the_notes_and_the_sides():
    answer, table, notes, sides = brief_of(result_of(drifting_pairs(8), **GOGC)).split("\n\n")
    assert answer.startswith("no difference shown")
    assert "\np50 ms" in table
    assert notes.startswith("· smallest detectable change")
    assert sides.splitlines() == [
        "A: old-build (fingerprint aaaa)",
        "B: new-build (fingerprint bbbb)",
        "what differs: variable GOGC: not set against 50",
    ]


def test_a_variable_without_effect_may_not_have_been_read():
    doubt = "whether the nodes read the variable GOGC can't be known"
    assert doubt in words_of(result_of(drifting_pairs(8), **GOGC))
    assert doubt not in words_of(result_of(drifting_pairs(8, 0.5), **GOGC))


@pytest.mark.parametrize(
    ("setting", "is_doubted", "is_misspelled"),
    [("", True, False), ("Audit__Enable", False, False), ("Audit__Enabled", True, True)],
)
def test_only_a_similar_setting_puts_a_variables_spelling_in_doubt(setting, is_doubted, is_misspelled):
    variable = Difference(SideDifferenceKind.VARIABLE, "Audit__Enable", "true", "false", setting)
    text = words_of(result_of(drifting_pairs(8), fingerprints=("aaaa", "bbbb"), differences=(variable,)))
    assert ("can't be known" in text, "spelling" in text) == (is_doubted, is_misspelled)
    assert ("check its spelling: the build's settings have Audit__Enabled" in text) == is_misspelled


def test_even_the_brief_result_of_a_saved_experiment_quotes_the_lines_that_reject_a_variable(tmp_path):
    line = "W | pkg/flags: unrecognized environment variable GOGC"
    mentions = LogMention("B", "GOGC", f"{line}=50"), LogMention("A", "GOGC", f"{line}=(hidden)")
    live = result_of(drifting_pairs(8), log_mentions=mentions, **GOGC)
    write_json(tmp_path / FILE_NAME, live.document())
    saved = ExperimentResult(read_experiment(tmp_path))
    for text in (words_of(live), brief_of(live), brief_of(saved)):
        assert f'their logs name it: A: "{line}=(hidden)"; B: "{line}=50"' in " ".join(text.split())


@pytest.mark.parametrize(("second_line", "is_known"), [("recognized and used", True), ("unrecognized", False)])
def test_a_variable_is_known_to_be_read_if_etcd_has_logged_nothing_else(second_line, is_known):
    lines = {"A": "recognized and used", "B": second_line}
    mentions = tuple(LogMention(side, "GOGC", f"{line} environment variable GOGC") for side, line in lines.items())
    text = " ".join(words_of(result_of(drifting_pairs(8), log_mentions=mentions, **GOGC)).split())
    assert ("can't be known" in text, "they recognized and used the variable GOGC" in text) == (not is_known, is_known)


def test_retaken_pairs_are_counted():
    retaken = RetakenPair(2, "A", Disturbance.SUSPENDED, 8.0), RetakenPair(5, "B", Disturbance.CLOCK_JUMPED, 60.0)
    assert (
        "2 pairs taken again (pair 2, A: the program was suspended for 8.0 s; pair 5, B: the clock jumped by 60.0 s)"
        in words_of(result_of(drifting_pairs(8), retaken=retaken))
    )
