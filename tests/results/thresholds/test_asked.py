"""Where thresholds come from, which run each is for, and what is refused."""

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.results.thresholds.metrics import METRICS
from confman_tui.results.thresholds.selection import (
    configured_thresholds,
    planned_scenarios,
    runnable_scenario_names,
    thresholds_for_run,
    validate_thresholds,
)
from confman_tui.results.thresholds.syntax_help import help_text
from confman_tui.settings import resolve
from confman_tui.settings.resolution import Flags
from confman_tui.settings.scenarios import by_name
from confman_tui.settings.workload import Workload


def resolved(
    flags = None, environ = None, file = "", command = "bench",
    folder = None,
):  # fmt: skip
    path = None
    if folder is not None:
        path = folder / "config.toml"
        path.write_text(file, encoding="utf-8")
    return resolve(command, flags or {}, environ or {}, path)


def test_flag_beats_environment_beats_file(tmp_path):
    file = 'threshold = ["lost.count==0", "failures.rate<1%"]'
    environ = {"CONFMAN_BENCH_THRESHOLD": "write.p(99)<50ms, read.rps>1000"}
    flags: Flags = {"threshold": ["write.max<1s", "write.max<1s", "elections.count==0"]}
    assert resolved(file=file, folder=tmp_path).settings.thresholds == ("lost.count==0", "failures.rate<1%")
    assert resolved(None, environ, file, folder=tmp_path).settings.thresholds == ("write.p(99)<50ms", "read.rps>1000")
    assert resolved(flags, environ, file, folder=tmp_path).settings.thresholds == ("write.max<1s", "elections.count==0")
    assert resolved({"threshold": ["off"]}, environ, file, folder=tmp_path).settings.thresholds == ()


def test_a_table_by_scenario_in_the_settings_file(tmp_path):
    file = """
    [threshold]
    all = "lost.count==0"
    write-10u = ["write.p(99)<50ms", "write.p(99)[10s]<80ms abort"]
    drill = "unavailable.max<5s, elections.serving.max<3s"
    """
    found = resolved(file=file, folder=tmp_path)
    validate_thresholds(found)
    assert [str(one) for one in configured_thresholds(found.settings)] == [
        "lost.count==0",
        "write-10u: write.p(99)<50ms",
        "write-10u: write.p(99)[10s]<80ms abort",
        "drill: unavailable.max<5s",
        "drill: elections.serving.max<3s",
    ]


@pytest.mark.parametrize(
    ("file", "named"),
    [
        ("threshold = 3", ["threshold: '3'", "column 1"]),
        ("threshold = true", ["threshold: must be a string"]),
        ("[threshold]\nwrite-10u = 3", ["[threshold] write-10u", "an array of strings"]),
        ("[threshold]\nwrite-10 = 'lost.count==0'", ["did you mean write-10u?"]),
        ("threshold = 'write.p(99)<50mz'", ["column 15", "us, ms, s"]),
        ("threshold = ''", ["is empty"]),
        ("threshold = '''a\nb'''", ["is not a threshold"]),
    ],
)
def test_a_wrong_file_names_itself_and_what_is_allowed(tmp_path, file, named):
    with pytest.raises(UsageError) as caught:
        validate_thresholds(resolved(file=file, folder=tmp_path))
    for word in (str(tmp_path / "config.toml"), *named):
        assert word in str(caught.value)
    assert "\n" not in str(caught.value)


@pytest.mark.parametrize(
    ("flags", "environ", "named"),
    [
        ({"threshold": ["wirte.p(99)<1"]}, {}, ["--threshold: ", "column 1", "did you mean write?"]),
        ({}, {"CONFMAN_BENCH_THRESHOLD": "x"}, ["CONFMAN_BENCH_THRESHOLD: ", "column 1"]),
        (
            {"threshold": ["read-1u: write.p(99)<1"]},
            {},
            ["can never be checked", "read-1u only reads", "write has no results"],
        ),
        ({"threshold": ["drill: read.p(99)<1"]}, {}, ["drill only writes"]),
        (
            {"headless": True, "scenario": ["read-1u"], "threshold": ["write-1u: write.p(99)<1"]},
            {},
            ["does not run here", "these do: read-1u"],
        ),
    ],
)
def test_an_impossible_threshold_gives_a_one_sentence_error(flags, environ, named):
    with pytest.raises(UsageError) as caught:
        validate_thresholds(resolved(flags, environ))
    for word in named:
        assert word in str(caught.value)
    assert caught.value.exit_code == 2


def test_thresholds_for_other_scenarios_in_the_file_are_ignored(tmp_path):
    flags: Flags = {"headless": True, "scenario": ["read-1u"]}
    validate_thresholds(resolved(flags, file='threshold = "write-1u: write.p(99)<1"', folder=tmp_path))
    validate_thresholds(resolved({"threshold": ["write-1u: write.p(99)<1", "read-7u: read.rps>1"]}))


def test_each_run_has_those_that_are_its_own():
    texts = ["write.p(99)<50ms", "read.p(99)<5ms", "write-10u: write.max<1s", "read-50u: read.max<1s", "lost.count==0"]
    asked = configured_thresholds(resolved({"threshold": texts}).settings)

    every = runnable_scenario_names(resolved().settings)

    def of(scenario, users, share, chosen=every):
        return [
            str(one)
            for one in thresholds_for_run(
                asked,
                scenario,
                users,
                Workload.put_get(share),
                [by_name(name.replace("drill", "write-10u")).workload for name in chosen],
            )
        ]

    assert of("write-10u", 10, 1.0) == [texts[0], texts[2], texts[4]]
    assert of("write-1u", 1, 1.0) == [texts[0], texts[4]]
    assert of("read-10u", 50, 0.0) == [texts[1], texts[3]]
    assert of("read-10u", 10, 0.0) == [texts[1]]
    assert of("mixed-10u", 10, 0.2) == [texts[0], texts[1], texts[4]]
    assert of("drill", 10, 1.0, ("drill",)) == [texts[0], texts[1], texts[4]]
    # where nothing that is to run has such figures, each run says so
    assert of("read-1u", 1, 0.0, ("read-1u", "read-10u")) == [texts[0], texts[1], texts[4]]


def test_the_scenarios_to_run():
    assert planned_scenarios(resolved().settings) == runnable_scenario_names(resolved().settings)
    assert planned_scenarios(resolved({"headless": True, "scenario": ["read-1u"]}).settings) == ("read-1u",)
    assert planned_scenarios(resolved({"demo": True}, command="drill").settings) == ("drill",)
    assert planned_scenarios(resolved({"demo": True}, command="sweep").settings) == ("read-1u", "write-1u")


def test_the_list_names_every_metric_in_100_columns():
    lines = help_text().splitlines()
    assert max(map(len, lines)) <= 100
    for metric in METRICS:
        assert any(line.startswith(f"{metric.name} ") for line in lines), metric.name
