"""The whole path, from answers with planned delays to table, JSON and files: the figures are those of the plan, and
agree with one another to the digit."""

import csv
import json
from collections import Counter
from itertools import chain, repeat
from math import ceil

import pytest

from confman_tui.core.percentiles import histogram_percentiles
from confman_tui.core.text.numbers import milliseconds
from confman_tui.measurement.histogram import decode
from tests.support.confman_server import Server
from tests.support.program import run

PLAN_MS = {20: 140, 120: 30, 250: 24, 500: 6}
"""Delay → how many of 200 answers: so p50 is 20 ms, p71 to p85 120, to p97 250, above 500."""
PERCENTS = {"p50_us": 50.0, "p90_us": 90.0, "p95_us": 95.0, "p99_us": 99.0, "p999_us": 99.9}
EARLY_US = 1_500
"""The server's timers count whole milliseconds, and may end one early."""
LOCUST = {"p50_us": "50%", "p90_us": "90%", "p95_us": "95%", "p99_us": "99%"}
"""Columns of Locust's own file, which counts the same requests by itself: what a busy machine adds, both have."""


def planned():
    """The delays in ms, well mixed: neighbours are 77 apart in order of size."""
    ordered = list(chain.from_iterable(repeat(delay, times) for delay, times in PLAN_MS.items()))
    return [ordered[index * 77 % len(ordered)] for index in range(len(ordered))]


def figures(ended_stdout):
    """The one scenario of a JSON document."""
    [scenario] = json.loads(ended_stdout)["scenarios"]
    assert isinstance(scenario, dict)
    return scenario


def _agree_with_the_saved_table(outcome, run_here, rate):
    table = run_here(["--results-only"])
    assert table.returncode == 0, table.stderr
    lines = {line.split()[0]: line.split() for line in table.stdout.splitlines() if line.strip()}
    shown = [milliseconds(outcome[name]) for name in ("p50_us", "p95_us", "p99_us", "max_us")]
    assert lines["read-10u"][4:8] == shown
    if rate:
        actual = outcome["uncorrected"]
        assert lines["uncorrected"][1:] == [milliseconds(actual[f"{name}_us"]) for name in ("p50", "p95", "p99", "max")]


@pytest.mark.heavy
@pytest.mark.parametrize("rate", [pytest.param(None, marks=pytest.mark.slow), "50"])
def test_planned_delays_come_out_everywhere_as_planned(rate, tmp_path, run_here):
    with Server() as server:
        server.control(delays_s=[delay / 1000 for delay in planned()])
        flags = ["--headless", "--json", "--nodes", server.url, "--scenario", "read-10u", "--probe", "0"]
        ended = run([*flags, "--duration", "4s", *(["--rate", rate] if rate else [])], tmp_path)
    assert ended.returncode == 0, ended.stderr
    outcome = figures(ended.stdout)
    assert outcome["failures"] == 0
    assert outcome["requests"] > 100
    delays_us = Counter(delay * 1000 for delay in planned())
    for name, meant in zip(PERCENTS, histogram_percentiles(delays_us, PERCENTS.values()), strict=True):
        assert meant - EARLY_US <= outcome[name], name
        if rate:
            assert meant - EARLY_US <= outcome["uncorrected"][name] <= outcome[name], name
    if rate:
        assert outcome["requests"] + outcome["not_started"] == 200

    results = tmp_path / "results"
    summary = json.loads((results / "small-read-10u_summary.json").read_text())
    assert {name: summary[name] for name in outcome} == outcome
    _agree_with_the_histogram(outcome, summary["histograms"])
    [of_node] = outcome["by_node"]
    assert [of_node[name] for name in ("requests", "p50_us", "p99_us")] == [
        outcome[name] for name in ("requests", "p50_us", "p99_us")
    ]
    _agree_with_the_timeline(outcome, results / "small-read-10u_timeline.csv")
    with (results / "small-read-10u_stats.csv").open(newline="") as stream:
        rows = {row["Name"]: row for row in csv.DictReader(stream)}
    assert int(rows["Aggregated"]["Request Count"]) == outcome["requests"]
    _agree_with_locust(summary["histograms"]["uncorrected" if rate else "all"], rows["Aggregated"])

    _agree_with_the_saved_table(outcome, run_here, rate)


def _agree_with_the_histogram(outcome, histograms):
    for figures_, histogram in ((outcome, histograms["all"]), (outcome["uncorrected"], histograms.get("uncorrected"))):
        if figures_ is None or histogram is None:
            continue
        counted = decode(histogram)
        assert counted.get_total_count() == outcome["requests"]
        # the greatest value of each slot, so that ranks come out as the program's do
        held = {item.value_iterated_to: item.count_at_value_iterated_to for item in counted.get_recorded_iterator()}
        for name, exact in zip(PERCENTS, histogram_percentiles(held, PERCENTS.values()), strict=True):
            assert figures_[name] == min(exact, figures_["max_us"]), name


def _agree_with_locust(histogram, row):
    """To its two digits, and to one place in the order: its rank of a percentile is another."""
    counted = decode(histogram)
    ordered = sorted(
        value
        for item in counted.get_recorded_iterator()
        for value in [item.value_iterated_to] * item.count_at_value_iterated_to
    )
    for name, column in LOCUST.items():
        rank = ceil(PERCENTS[name] / 100 * len(ordered))
        least, most = ordered[rank - 2] / 1000, ordered[min(rank, len(ordered) - 1)] / 1000
        assert 0.95 * least - 1 <= float(row[column]) <= 1.05 * most + 1, name


def _agree_with_the_timeline(outcome, path):
    with path.open(newline="") as stream:
        rows = list(csv.DictReader(stream))
    assert sum(int(row["ok"]) for row in rows) == outcome["requests"]
    # the last sample may cover only the moment after the last response
    measured = [row for row in rows if int(row["ok"])]
    assert [row for row in rows if row["max_us"]] == measured
    assert max(int(row["max_us"]) for row in measured) == outcome["max_us"]
    # the run's percentile lies between those of its seconds
    for name in ("p50_us", "p95_us", "p99_us"):
        seconds = [int(row[name]) for row in measured]
        assert min(seconds) * 0.999 <= outcome[name] <= max(seconds) * 1.001
    if outcome["uncorrected"] is not None:
        assert max(int(row["uncorrected_max_us"]) for row in measured) == outcome["uncorrected"]["max_us"]
        assert rows[-1]["not_started"] == str(outcome["not_started"])
