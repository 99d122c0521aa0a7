"""What is a threshold and what is none; k6's expressions, from its documentation, on our metrics."""

from decimal import Decimal

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.results.model import Unit
from confman_tui.results.thresholds.grammar import OPERATORS, Threshold, ThresholdError, parse
from confman_tui.results.thresholds.metrics import METRICS, PERCENTILE, Metric
from confman_tui.settings.scenarios import DRILL_NAME, builtin_names

K6_VALID = [
    # aggregation, operator, value: as k6 documents them, with and without spaces
    ("requests", "p(99)<500", "p", 99.0, "<", "500"),
    ("requests", "p(95) < 400", "p", 95.0, "<", "400"),
    ("requests", "p(99.9)<2000", "p", 99.9, "<", "2000"),
    ("requests", "p(99.99) < 2000", "p", 99.99, "<", "2000"),
    ("requests", "p(0)>0", "p", 0.0, ">", "0"),
    ("requests", "p(100)<1", "p", 100.0, "<", "1"),
    ("requests", "avg<200", "avg", None, "<", "200"),
    ("requests", "min<=1.5", "min", None, "<=", "1.5"),
    ("requests", "med < 150", "med", None, "<", "150"),
    ("requests", "max>=2", "max", None, ">=", "2"),
    ("requests", "count>20", "count", None, ">", "20"),
    ("requests", "count>1000", "count", None, ">", "1000"),
    ("requests", "count==20", "count", None, "==", "20"),
    ("requests", "count===20", "count", None, "==", "20"),
    ("requests", "count!=20", "count", None, "!=", "20"),
    ("failures", "rate<0.01", "rate", None, "<", "0.01"),
    ("failures", "rate < 0.1", "rate", None, "<", "0.1"),
    ("failures", "rate >= 0.9", "rate", None, ">=", "0.9"),
    ("requests", "  count  <=  20  ", "count", None, "<=", "20"),
]


@pytest.mark.parametrize(("metric", "text", "aggregation", "percent", "sign", "amount"), K6_VALID)
def test_k6s_expressions_are_accepted_for_these_metrics(metric, text, aggregation, percent, sign, amount):
    assert parse(f"{metric}.{text.lstrip()}") == Threshold(metric, aggregation, sign, Decimal(amount), percent=percent)


@pytest.mark.parametrize(
    ("text", "column"),
    [
        ("count!20", 15),
        ("foo>20", 10),
        ("count>abc", 16),
        ("count>", 16),
        ("count", 15),
        ("p()<1", 12),
        ("p(99<1", 14),
        ("p(foo)<1", 12),
        ("p(-1)<1", 12),
        ("p(101)<1", 12),
        ("p(NaN)<1", 12),
        ("p(+Inf)<1", 12),
        ("p<1", 11),
        ("count=20", 15),
        ("count><20", 16),
        ("count>20 30", 19),
        ("", 10),
    ],
)
def test_expressions_that_k6_refuses_are_refused_at_their_column(text, column):
    with pytest.raises(ThresholdError, match=f"column {column} ") as caught:
        parse(f"requests.{text}")
    assert caught.value.column == column
    assert "\n" not in str(caught.value)


@pytest.mark.parametrize(
    ("text", "limit", "unit"),
    [
        ("write.p(99)<50ms", 50_000, Unit.MICROSECONDS),
        ("write.p(99)<50", 50_000, Unit.MICROSECONDS),
        ("write.p(99) < 0.5 s", 500_000, Unit.MICROSECONDS),
        ("read.max<800us", 800, Unit.MICROSECONDS),
        ("read.rps>1000", 1000, Unit.PER_SECOND),
        ("failures.rate<1%", 0.01, Unit.SHARE),
        ("failures.rate<0.01", 0.01, Unit.SHARE),
        ("unavailable.max<5s", 5, Unit.SECONDS),
        ("unavailable.max<250ms", 0.25, Unit.SECONDS),
        ("elections.count==0", 0, Unit.COUNT),
        ("lost.count==0", 0, Unit.COUNT),
        ("writes.stale.count==0", 0, Unit.COUNT),
        ("write.p(99)[10s]<80ms", 80_000, Unit.MICROSECONDS),
        ("elections.first_write.p(95)<3s", 3, Unit.SECONDS),
        ("memory.max<60mb", 60 * 2**20, Unit.BYTES),
    ],
)
def test_units(text, limit, unit):
    threshold = parse(text)
    assert (threshold.limit, threshold.measured_in) == (limit, unit)


def test_window_scenario_and_abort():
    threshold = parse(" write-10u : write . p( 99.9 ) [ 10 s ]".replace("[ 10 s ]", "[10 s]") + " <= 80 ms  abort ")
    assert (threshold.window_s, threshold.scenario, threshold.abort) == (10, "write-10u", True)
    assert str(threshold) == "write-10u: write.p(99.9)[10s]<=80ms abort"
    assert parse("all: lost.count==0").scenario is None
    assert parse("lost.count==0 abort").abort
    assert parse("read-50u: read.rps>1").scenario == "read-50u"
    assert parse("drill: unavailable.max<5s").scenario == "drill"
    assert parse("ycsb-a: read.rps>1").scenario == "ycsb-a"
    assert parse("mine-50u: read.rps>1", "mine-10u").scenario == "mine-50u"
    assert parse("Write-10u: WRITE.P(99,9)<0,5S Abort") == parse("write-10u: write.p(99.9)<0.5s abort")


@pytest.mark.parametrize(
    ("text", "column", "named"),
    [
        ("wirte.p(99)<50ms", 1, ["'wirte'", "did you mean write?", "unavailable"]),
        ("writes.stalled.count==0", 1, ["did you mean writes.stale?"]),
        ("count<50", 1, ["a metric and a dot", "requests"]),
        ("write<50ms", 6, ["write needs an aggregation", "p(N)", "rps"]),
        ("write.pct<50ms", 7, ["write has no 'pct'", "p(N)"]),
        ("p999<50ms", 2, ["from 0 to 100", "p(99.9)"]),
        ("write.total<50ms", 7, ["write has no 'total'"]),
        ("write.p(99.99999)<50ms", 9, ["at most 4 decimals"]),
        ("write.p(99)<50mz", 15, ["'mz'", "us, ms, s"]),
        ("write.p(99)<50%", 15, ["'%'", "us, ms, s"]),
        ("write.rps>50ms", 13, ["'ms'", "none"]),
        ("failures.rate<5", 15, ["0 to 1"]),
        ("failures.rate<101%", 15, ["100 %"]),
        ("failures.rate<1", 15, ["1%", "100%"]),
        ("write.p(0.99)<5ms", 9, ["p(99)"]),
        ("write.p(99)<1,500ms", 13, ["1500 or 1.5"]),
        ("unavailable.max<5", 18, ["needs its unit"]),
        ("unavailable.max[10s]<5s", 16, ["no windows", "write.failures"]),
        ("write.p(99)[0s]<5ms", 12, ["from 1 to 600"]),
        ("write.p(99)[10]<5ms", 12, ["such as [10s]"]),
        ("write.p(99)[700s]<5ms", 12, ["from 1 to 600"]),
        ("write.p(99)<50ms abrot", 18, ["only abort"]),
        ("write.p(99)<50msabort", 15, ["'msabort'"]),
        ("write-10: write.p(99)<50ms", 1, ["no such scenario", "did you mean write-10u?", "drill"]),
        ("write-0u: write.p(99)<50ms", 1, ["no such scenario"]),
        (": write.p(99)<50ms", 1, ["no such scenario"]),
        ("write.p(99)<1e3", 14, ["'e'"]),
        ("write.p(99)<-1", 13, ["a number"]),
        ("write.p(99) 50ms", 13, ["<=", "!="]),
        ("write.p<50ms", 8, ["written p(99)"]),
        ("write.p()<50ms", 9, ["from 0 to 100"]),
        ("write.<50ms", 7, ["a metric is expected"]),
        ("lost.count==0abort", 14, ["'abort'"]),
        ("lost{name:x}.count<1", 5, ["requests{name:NAME}"]),
        ("requests{name: }.max<1", 17, ["requests{name:NAME}"]),
        ("requests{x}{name:x}.max<1", 9, ["requests{name:NAME}"]),
    ],
)
def test_an_error_points_at_its_column_and_lists_what_is_allowed(text, column, named):
    with pytest.raises(ThresholdError) as caught:
        parse(text)
    assert caught.value.column == column, str(caught.value)
    for word in (f"column {column}", *named):
        assert word in str(caught.value)


@st.composite
def thresholds(draw):
    """Any that can be written."""
    metric: Metric = draw(st.sampled_from(METRICS))
    aggregation = draw(st.sampled_from(sorted(metric.units)))
    measured_in = metric.units[aggregation]
    amount = draw(st.decimals(0, 999_999, allow_nan=False, places=draw(st.integers(0, 6))))
    unit = ""
    if measured_in in (Unit.MICROSECONDS, Unit.SECONDS):
        unit = draw(st.sampled_from(["us", "ms", "s", *([""] if measured_in is Unit.MICROSECONDS else [])]))
    elif measured_in is Unit.COUNT:
        amount = Decimal(draw(st.integers(0, 999_999)))
    elif measured_in is Unit.BYTES:
        unit = draw(st.sampled_from(["kb", "mb", "gb"]))
    elif measured_in is Unit.SHARE:
        unit = draw(st.sampled_from(["", "%"]))
        amount = draw(st.decimals(0, 100 if unit else Decimal("0.9999"), places=4))
    percent = draw(st.just(0) | st.integers(10_000, 1_000_000)) / 10_000 if aggregation == PERCENTILE else None
    window_s = draw(st.none() | st.integers(1, 600)) if metric.supports_windows else None
    scenario = draw(st.none() | st.sampled_from([*builtin_names(), DRILL_NAME, "read-77u"]))
    sign = draw(st.sampled_from(sorted(OPERATORS)))
    return Threshold(
        metric.name, aggregation, sign, amount.normalize(), unit, percent, window_s, scenario, draw(st.booleans())
    )


@given(thresholds())
def test_a_written_expression_is_read_back(threshold):
    assert parse(str(threshold)) == threshold
    assert str(parse(str(threshold))) == str(threshold)


@given(st.text(max_size=40) | st.from_regex(r"[a-z.()<>=\[\]0-9%: ]{0,30}", fullmatch=True))
def test_any_text_is_a_threshold_or_an_error_with_a_column_in_it(text):
    error: ThresholdError | None = None
    try:
        threshold = parse(text)
        assert parse(str(threshold)) == threshold
    except ThresholdError as caught:
        error = caught
    assert error is None or 1 <= error.column <= len(text) + 1
    assert "\n" not in str(error)


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("p99<50ms", "requests.p(99)<50ms"),
        ("P99.9 < 1s", "requests.p(99.9)<1s"),
        ("p(95)<200", "requests.p(95)<200"),
        ("rps>1000", "requests.rps>1000"),
        ("write-10u: write.p99[10s]<80ms abort", "write-10u: write.p(99)[10s]<80ms abort"),
        ("requests{name:p99}.p50<5ms", "requests{name:p99}.p(50)<5ms"),
    ],
)
def test_the_short_forms_that_people_type(typed, meant):
    assert str(parse(typed)) == meant
