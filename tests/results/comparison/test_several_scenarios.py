"""What a comparison of several scenarios begins with."""

import re

import pytest

from confman_tui.presentation.building.comparisons import comparison_page, noise_section
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.comparison.compare import compare_runs
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.comparison.model import ComparisonVerdict, NotComparableError
from tests.support.compared_runs import in_turn, keep, result_of_seed

NAMES = ("write-1u", "write-10u", "read-1u", "read-10u", "mixed-10u")


def brief_text(comparisons):
    return render_text([comparison_page(comparisons).brief("")], Terminal(80))


def compared(folder, name, slower, turns=1, old=None, new=None, anyway=False):
    """Compare a scenario's runs; ``old`` and ``new`` are (keys at the suite's start, keys at the run's)."""
    sides = []
    for side, first_seed, factor, keys in (("old", 0, 1.0, old), ("new", 10, slower, new)):
        suite_keys, run_keys = keys or (None, 1000)
        fields = {"scenario": name, "of_scenario": name, "label": side, "suite_entries_before": suite_keys}
        results = {
            seed: result_of_seed(seed, slower=factor, entries_before=run_keys)
            for seed in range(first_seed, first_seed + turns)
        }
        sides.append(
            [
                keep(folder, f"{name}-{seed}", result, started=in_turn(seed), **fields)
                for seed, result in results.items()
            ]
        )
    return compare_runs(*sides, anyway=anyway)


def test_the_first_line_names_no_change_within_the_noise_and_the_bars_follow(tmp_path):
    slower = dict(zip(NAMES, (1.2, 0.5, 0.6, 1.7, 1.0), strict=True))
    text = brief_text([compared(tmp_path, name, factor) for name, factor in slower.items()])
    headline, table, *_ = text.split("\n\n")
    assert headline.splitlines() == [
        "▲ no clear change",
        "the smallest change that these runs could show: 2.5×",
        "run `confman-tui ab` to measure smaller ones",
    ]
    heading, *rows, legend = table.splitlines()
    assert heading.split() == ["p50", "ms", "before", "after", "slower", "1×", "faster", "req/s"]
    assert [row.split()[0] for row in rows] == list(NAMES)
    assert re.fullmatch(r"read-10u( +[\d.]+){2} +░+█+│░+ +no clear change +[\d.]+→[\d.]+", rows[3])
    assert legend.startswith("░ noise ")
    assert len(text.splitlines()) < 17


def test_a_tested_scenario_has_its_verdict_in_its_row(tmp_path):
    comparisons = [compared(tmp_path, "write-1u", 1.0, turns=5), compared(tmp_path, "read-1u", 2.0, turns=5)]
    text = brief_text(comparisons)
    assert text.startswith("✗ worse: p50 +99.7 % in read-1u\n")
    assert re.search(r"(?m)^write-1u .* no clear change .*\nread-1u .*█│.* \+99.7 % ✗ ", text)
    assert noise_section(comparisons).table.notes[1].startswith("noise: read-1u: the test's 95 % interval, +")


def test_a_tested_verdict_stands_if_the_slower_side_had_fewer_keys(tmp_path):
    assert compared(tmp_path, "read-1u", 1.3, turns=5, old=(100, 900), new=(100, 540)).is_worse


def test_no_number_of_runs_gives_a_verdict_that_the_key_counts_can_explain(tmp_path):
    comparison = compared(tmp_path, "read-1u", 0.5, turns=5, old=(100, 900), new=(100, 540))
    assert {metric.verdict for metric in comparison.metrics} == {ComparisonVerdict.KEYS_DIFFER}
    assert comparison.metric("rps").change == pytest.approx(1.0, abs=0.1)
    assert "no verdict, key counts differ: 900→540" in brief_text([comparison])
    assert comparisons_document([comparison])["comparisons"][0]["better"] == []


def test_anyway_still_gives_that_verdict_with_its_warning(tmp_path):
    comparison = compared(tmp_path, "read-1u", 2.0, turns=5, old=(100, 900), new=(100, 540), anyway=True)
    assert comparison.is_worse
    assert comparison.not_comparable == ("keys at start: 900 against 540",)


@pytest.mark.parametrize("suite_keys", [None, 500])
def test_a_single_run_or_a_suite_on_other_data_is_refused(tmp_path, suite_keys):
    with pytest.raises(NotComparableError, match="900 against 540; start both from the seeded data"):
        compared(tmp_path, "read-1u", 1.0, old=(100, 900), new=(suite_keys, 540))
