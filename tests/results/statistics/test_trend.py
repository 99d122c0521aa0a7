"""Which runs are not steady."""

import random
from dataclasses import replace

import pytest

from confman_tui.results.model import Trend
from confman_tui.results.statistics.trend import TrendDetector, not_steady_text
from confman_tui.results.verdict import verdict_of
from confman_tui.storage.files.scenario_json import scenario_document
from confman_tui.wording.verdicts import reason_text
from tests.support import result_samples
from tests.support.result_samples import as_repeats, printed_result


def second(ok, length=1.0, **changes):
    return result_samples.sample(**{"start": 0.0, "end": length, "reads_ok": ok, "writes_ok": 0} | changes)


def trend_of(*seconds):
    detector = TrendDetector()
    for one in seconds:
        detector.add(second(one) if isinstance(one, int) else one)
    return detector.trend()


@pytest.mark.parametrize(
    ("rates", "ends"),
    [
        ([259, 300, 610, 640, 650, 1400, 1500, 1480, 2100, 2250, 2280, 2300], (259, 2300)),
        ([900] * 30 + [400] * 30, (900, 400)),
        ([1000, 900, 700, 600, 500], (1000, 500)),
    ],
)
def test_a_strong_trend_gives_the_first_and_last_rate(rates, ends):
    assert trend_of(*rates, second(9, 0.02)) == Trend(*ends)


@pytest.mark.parametrize(
    "seconds",
    [
        [1000] * 6 + [0, 0] + [1000] * 6,
        [300] + [1000] * 14,
        [1000] * 14 + [100],
        [3, 2, 3, 4, 5, 7, 8],
        [100, 500, 900],
        [*(second(100, warmup=True) for _ in range(10)), *[1000] * 10],
        [second(100 * users, users=users) for users in (1, 2, 3, 4, 5, 6, *[10] * 8)],
        [second(rate, rate=rate) for rate in [100] * 8 + [400] * 8],
        [0, 0, 0, 20, *[50] * 8],
        [*[second(30, stalled_count=7)] * 3, *[100] * 8],
        [second(ok, rate=50) for ok in [150] * 3 + [50] * 8],
        [*[100] * 6, *[second(0, start=7.0, end=8.0, stopped_at=6.0)] * 3],
    ],
    ids=[
        "dip",
        "slow start",
        "slow end",
        "few requests",
        "short",
        "warm-up",
        "ramp of users",
        "rate changed",
        "after an outage",
        "after a stall of some users",
        "catching up",
        "wait for the last response",
    ],
)
def test_what_is_no_trend(seconds):
    assert trend_of(*seconds) is None


def test_scatter_of_15_per_cent_is_hardly_ever_a_trend():
    chance = random.Random(1)
    runs = ([round(chance.gauss(1000, 150)) for _ in range(15)] for _ in range(500))
    assert sum(trend_of(*rates) is not None for rates in runs) <= 5


def test_the_verdict_warns_also_after_saving_and_after_a_steady_repeat():
    climbing = replace(result_samples.run(1394), trend=Trend(259, 2300))
    for result in (printed_result(scenario_document(climbing)), as_repeats(climbing, result_samples.run(2300))):
        verdict = verdict_of(result)
        assert (str(verdict), verdict.exit_code) == ("passed with warnings: not steady", 0)
        assert reason_text(verdict.reasons[0]).startswith("not steady: throughput climbed from 259")


@pytest.mark.parametrize(
    ("rates", "keys_before", "added_keys", "has_piled_up"),
    [
        ([1000, 900, 700, 600, 500], 100, 3700, True),
        ([1000, 900, 700, 600, 500], 100_000, 3700, False),
        ([1000, 900, 700, 600, 500], 100, 0, False),
        ([500, 600, 700, 900, 1000], 100, 3700, False),
    ],
)
def test_keys_that_piled_up_are_recorded_but_never_blamed(rates, keys_before, added_keys, has_piled_up):
    detector = TrendDetector()
    for rate in rates:
        detector.add(second(rate))
    trend = detector.trend(keys_before, added_keys)
    assert trend.piled_up_keys == (added_keys if has_piled_up else 0)
    assert "keys" not in not_steady_text(trend)
