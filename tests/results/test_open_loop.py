"""An open loop's figures in JSON, table and back; the cost of redirects."""

import json
import re
from dataclasses import replace

import pytest

from confman_tui.core.errors import ResultsError
from confman_tui.measurement.outcome import UncorrectedLatencies
from confman_tui.results.model import RateChange
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.result_files import read_summary
from tests.support import result_samples
from tests.support.pages import in_pipe, unwrapped

ACTUAL = UncorrectedLatencies(
    "SElTVB==", p50_us=1_010, p90_us=1_500, p95_us=2_140, p99_us=5_160, p999_us=13_000, p9999_us=23_000, max_us=27_800
)


def open_loop(**changes):
    """A run at 200/s, raised once, in which 45 requests never began."""
    outcome = result_samples.outcome(
        uncorrected=ACTUAL,
        not_started=45,
        schedule_lag_s=1.25,
        redirected=1_268,
        redirect_p50_us=452,
        redirect_max_us=95_300,
    )
    base = result_samples.result(outcome=outcome, rate=200.0, rate_changes=(RateChange(3.25, 220.0),))
    return replace(base, **changes)


def test_json_holds_the_corrected_metrics_and_the_others_apart():
    document = scenario_document(open_loop())
    assert (document["p50_us"], document["p99_us"], document["max_us"]) == (34_120, 110_400, 1_630_123)
    assert document["uncorrected"] == {
        "p50_us": 1_010,
        "p90_us": 1_500,
        "p95_us": 2_140,
        "p99_us": 5_160,
        "p999_us": 13_000,
        "p9999_us": 23_000,
        "max_us": 27_800,
    }
    assert (document["rate"], document["not_started"], document["schedule_lag_s"]) == (200.0, 45, 1.25)
    assert document["rate_changes"] == [{"after_s": 3.25, "rate": 220.0}]
    assert (document["redirected"], document["redirect_p50_us"], document["redirect_max_us"]) == (1_268, 452, 95_300)


def test_a_closed_loop_has_no_such_fields():
    document = scenario_document(result_samples.result())
    names = ("rate", "uncorrected", "not_started", "schedule_lag_s")
    assert [document[name] for name in names] == [None] * 4
    assert document["rate_changes"] == []


def test_a_run_without_any_success_is_still_an_open_loop():
    nothing = UncorrectedLatencies("", **UncorrectedLatencies.no_percentiles())
    result = open_loop(outcome=result_samples.outcome(uncorrected=nothing, p50_us=None))
    document = scenario_document(result)
    assert document["uncorrected"]["p99_us"] is None
    assert document["not_started"] == 0


@pytest.mark.parametrize("result", [open_loop(), result_samples.result(), open_loop(rate_changes=())])
def test_it_is_read_back(result, tmp_path):
    saved = save_result(result, result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    path = tmp_path / "small-write-10u_summary.json"
    assert read_summary(path)[0] == replace(saved, outcome=replace(saved.outcome, files=()))


def test_summaries_from_before_there_were_rates_are_read(tmp_path):
    save_result(result_samples.result(), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    path = tmp_path / "small-write-10u_summary.json"
    document = json.loads(path.read_text())
    names = ("rate", "rate_changes", "uncorrected", "not_started", "schedule_lag_s", "redirect_p50_us")
    for name in (*names, "redirect_max_us"):
        del document[name]
    path.write_text(json.dumps(document))
    read = read_summary(path)[0]
    assert (read.rate, read.rate_changes, read.outcome.uncorrected) == (None, (), None)
    assert (read.outcome.not_started, read.outcome.redirect_p50_us) == (0, None)
    document["uncorrected"] = {"p50_us": 1}
    path.write_text(json.dumps(document))
    with pytest.raises(ResultsError):
        read_summary(path)


def test_the_table_shows_both_and_what_never_began():
    lines = in_pipe(
        *[open_loop(), result_samples.result("read-10u", outcome=result_samples.outcome(redirected=0))]
    ).splitlines()
    row = next(place for place, line in enumerate(lines) if line.startswith("write-10u  "))
    assert lines[row].endswith("88.0    34.1    81.2     110   1,630  1,000")
    assert lines[row + 1].endswith("1.01    2.14    5.16    27.8")
    # under the percentiles they belong to
    assert lines[row + 1].index("5.16") + 4 == lines[row].index(" 110") + 4
    text = " ".join(line.strip() for line in lines)
    assert "write-10u: 200 requests/s target, changed once, to 220 at the end; max send delay" in text
    assert "45 of 1,377 requests were scheduled but never sent" in text
    assert "served after a redirect: 1,268 requests; redirects added 0.45 ms (median), max" in text
    assert "at a fixed rate, latency counts from the scheduled time" in text
    assert max(len(line) for line in lines) <= 100
    assert text.count("uncorrected") == 2
    assert not re.search(r"read-10u: [^:]*(target|never sent)", text), "a closed loop has no schedule"


def test_a_schedule_that_was_kept_needs_no_warning():
    kept = result_samples.outcome(uncorrected=ACTUAL, not_started=0, schedule_lag_s=0.004, redirected=1)
    text = in_pipe(open_loop(outcome=kept, rate_changes=()))
    assert "200 requests/s target; max send delay: 4.00 ms" in text
    assert "but never sent" not in unwrapped(text)
    assert "after a redirect: 1 request\n" in text
