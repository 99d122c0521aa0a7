"""Workload files: what they mean, and how wrong ones are refused."""

import tomllib
from contextlib import suppress
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.core.errors import UsageError
from confman_tui.results.thresholds.selection import validate_thresholds
from confman_tui.settings import resolve
from confman_tui.settings.workload_file import PARSER_BY_FIELD, load_workload, parse_workload
from tests.support.workloads import SAMPLE

GETS = "\n[operations]\nget = 1"


def test_the_sample_of_the_manual():
    scenario = load_workload(str(SAMPLE))
    assert (scenario.key, scenario.name, scenario.users, scenario.duration_s) == ("0", "config-store", 10, 30)
    assert scenario.workload.description == (
        "70 % get, 2 % put, 20 % overwrite, 3 % delete, 5 % list; 2,000 keys, zipfian; "
        "values 90 % 256 B, 10 % 4,096 B; lists of 50; think time 10 to 50 ms"
    )
    page = (Path(__file__).parents[2] / "confman_tui/docs/workloads.md").read_text(encoding="utf-8")
    assert SAMPLE.read_text() in page
    assert all(f"| `{field}` |" in page for field in PARSER_BY_FIELD.keys() - {"operations"})


def test_a_file_as_windows_saves_it(tmp_path):
    path = tmp_path / "w.toml"
    path.write_bytes(SAMPLE.read_text().replace("\n", "\r\n").replace("think_time", "Think-Time").encode("utf-8-sig"))
    assert load_workload(str(path)) == load_workload(str(SAMPLE))


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("", "[operations] is missing"),
        ("users = ", "is not TOML"),
        ("kyes = 5" + GETS, "unknown field 'kyes' (did you mean keys?)"),
        (GETS + "\nscan = 1", "unknown operation 'scan'"),
        (GETS + "\nusers = 1", "move it above"),
        (GETS + "\nGET = 1", "get is set twice"),
        ("get = 1", "belongs in the table [operations]"),
        ("[operations]\nget = 0", "greater than 0"),
        *((f"[operations]\nget = {weight}", "operations: get:") for weight in ("-1", "nan", "inf", "true", "'x'")),
        ("keys = 100001" + GETS, "keys: 100001 is outside 1 to 100000"),
        ("keys = 2.000" + GETS, "without a point"),
        ("watchers = 1001" + GETS, "watchers:"),
        ("leases = 10001" + GETS, "leases:"),
        ("keys = 5\nlist_size = 6" + GETS, "only 5 keys"),
        ("think_time = 10" + GETS, "needs a unit"),
        ("think_time = ['2s', '1s']" + GETS, "a minimum and a maximum"),
        ("rate = 5\nthink_time = '1s'" + GETS, "both set the pace"),
        ("name = '../x'" + GETS, "name:"),
        ("name = 'write-50u'" + GETS, "built-in"),
        ("routing = 'nearest'" + GETS, "round-robin"),
    ],
)
def test_a_wrong_file_is_refused_by_name(tmp_path, text, words):
    path = tmp_path / "w.toml"
    path.write_text(text)
    with pytest.raises(UsageError) as caught:
        load_workload(str(path))
    assert str(caught.value).startswith(str(path))
    assert words in str(caught.value)


@pytest.mark.parametrize(
    ("stem", "name"), [("My App_v2", "my-app-v2"), ("drill", "workload-drill"), ("負荷", "workload")]
)
def test_any_file_name_gives_a_valid_name(stem, name):
    assert parse_workload(tomllib.loads(GETS), stem).name == name


SCALARS = (
    st.booleans() | st.integers() | st.floats() | st.text(max_size=6) | st.dates() | st.sampled_from(["1s", "1KB"])
)
VALUES = SCALARS | st.lists(SCALARS, max_size=3) | st.dictionaries(st.sampled_from(["put", "1KB", ""]), SCALARS)


@given(st.sampled_from(list(PARSER_BY_FIELD)), VALUES)
def test_any_value_is_accepted_or_refused(field, value):
    with suppress(ValueError):
        workload = parse_workload({"operations": {"get": 1}, field: value}, "w").workload
        assert 0 <= workload.write_share <= 1 <= workload.mean_value_bytes(1)
        assert workload.description.isprintable()


def test_what_runs_and_what_overrides_the_file():
    def settings(environ, **flags):
        return resolve("bench", {"headless": True, **flags}, environ).settings

    assert settings({}, workload="ycsb-a").scenario_names == ("ycsb-a",)
    assert settings({}, workload=str(SAMPLE), scenario=["read-1u"]).scenario_names == ("read-1u", "config-store")
    assert settings({"CONFMAN_BENCH_WORKLOAD": "ycsb-a"}, scenario=["read-1u"]).scenario_names == ("read-1u",)
    assert settings({}, workload=str(SAMPLE), payload="1KB").drill_scenario.workload.size_weights(1024) == {1024: 1}
    with pytest.raises(UsageError, match="neither a file nor a preset"):
        settings({}, workload="ycsb-z")


def test_a_threshold_on_an_operation_that_is_not_sent_is_refused():
    flags = {"workload": str(SAMPLE), "threshold": ["config-store: cas.p(99)<1s"]}
    with pytest.raises(UsageError, match="sends no cas request"):
        validate_thresholds(resolve("bench", flags, {}))
