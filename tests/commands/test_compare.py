"""``confman-tui compare``: which runs it takes, what it prints, its exit codes."""

import json
import re
import shutil

import pytest

from confman_tui.cli import main
from confman_tui.results.run_kind import RunKind
from tests.support.compared_runs import in_turn, keep, keep_drill, result_of_seed, rounds_of
from tests.support.result_samples import START


def compare(folder, *words):
    return main(["compare", *words, "--output-dir", str(folder)])


def kept(folder, name, seeds, label="", **how):
    return [
        keep(
            folder,
            f"2026-11-24T13.30.{seed:02}-{name}",
            result_of_seed(seed, **how),
            label=label,
            started=in_turn(seed),
        )
        for seed in seeds
    ]


@pytest.fixture
def labelled(tmp_path):
    """Five runs before and five after, whose tail is longer."""
    kept(tmp_path, "write-10u-small", range(5), "before the fix")
    kept(tmp_path, "write-10u-small", range(10, 15), "after", tail=1.3)
    return tmp_path


def test_by_label_as_text(labelled, capsys):
    assert compare(labelled, "before the fix..after") == 0
    out, err = capsys.readouterr()
    assert err == ""
    assert "\nold: before the fix, 5 runs from " in out
    row = next(line for line in out.splitlines() if line.startswith("p99 ms"))
    assert row.endswith("worse")
    assert re.match(
        r"(?s)worse: p99 (\+[\d.]+ %)\n\np50 ms .*\nwrite-10u p99 ms .* \1 ✗\n.*\nwrite-10u: worse: p99", out
    )
    assert max(map(len, out.splitlines())) <= 100
    assert compare(labelled, "before the fix", "after") == 0
    assert capsys.readouterr().out == out


def test_fail_on_worse(labelled, capsys):
    assert compare(labelled, "before the fix..after", "--fail-on", "worse") == 8
    assert "worse: write-10u: p99" in capsys.readouterr().err
    assert compare(labelled, "after..before the fix", "--fail-on", "worse") == 0
    assert capsys.readouterr().err == ""
    assert compare(labelled, "13.30.00", "13.30.10", "--fail-on", "worse") == 0
    assert "too few runs to check every metric" in capsys.readouterr().err
    assert compare(labelled, "before the fix..after", "--fail-on", "better") == 2


def test_as_json(labelled, capsys):
    assert compare(labelled, "before the fix..after", "--json") == 0
    document = json.loads(capsys.readouterr().out)
    (found,) = document["comparisons"]
    assert document["worse"] is True
    assert "p99_us" in found["worse"]
    assert found["old"]["label"] == "before the fix"
    p99 = next(one for one in found["metrics"] if one["metric"] == "p99_us")
    assert p99["verdict"] == "worse"
    assert p99["change"] == pytest.approx(0.3, abs=0.06)
    assert p99["change_low"] < p99["change"] < p99["change_high"]
    assert p99["method"] == "Mann-Whitney"
    assert p99["p_together"] <= 0.05
    assert len(p99["old_values"]) == 5


def test_as_markdown_in_which_labels_are_no_markup(tmp_path, capsys):
    kept(tmp_path, "a", range(2), "<script>|*x*")
    kept(tmp_path, "b", range(3, 5), "after")
    assert compare(tmp_path, "<script>|*x*..after", "--markdown") == 0
    out = capsys.readouterr().out
    assert "### write-10u" in out
    assert "| metric | old | new |" in out
    assert "<script>" not in out
    assert "&#60;script&#62;&#124;&#42;x&#42;" in out
    assert compare(tmp_path, "<script>|*x*..after", "--markdown", "--json") == 2


def test_not_comparable_and_anyway(tmp_path, capsys):
    keep(tmp_path, "one", result_of_seed(1))
    keep(tmp_path, "two", result_of_seed(2), users=50)
    assert compare(tmp_path, "one", "two") == 2
    out, err = capsys.readouterr()
    assert (out, err.count("\n")) == ("", 1)
    assert "not comparable: users: 10 against 50" in err
    for output in ((), ("--json",), ("--markdown",)):
        assert compare(tmp_path, "one", "two", "--anyway", *output) == 0
        assert "users: 10 against 50" in capsys.readouterr().out


def test_a_label_with_several_scenarios_is_compared_scenario_by_scenario(tmp_path, capsys):
    read = {"scenario": "read-10u", "of_scenario": "read-10u"}
    for label, tail in (("old", 1.0), ("new", 1.5)):
        kept(tmp_path, f"{label}-write", range(5) if label == "old" else range(10, 15), label, tail=tail)
        keep(tmp_path, f"{label}-read", result_of_seed(1), label=label, **read)
    keep(tmp_path, "alone", result_of_seed(1), label="new", scenario="mixed-10u", of_scenario="mixed-10u")
    assert compare(tmp_path, "old..new", "--json") == 2
    out, err = capsys.readouterr()
    document = json.loads(out)
    assert {one["name"] for one in document["comparisons"]} == {"write-10u", "read-10u"}
    assert document["problems"] == ["only on the new side, so not compared: mixed-10u; run that on both sides"]
    assert "mixed-10u" in err


def test_a_run_id_includes_its_repeats_and_steps(tmp_path, capsys):
    for name, seed in (("old", 0), ("new", 20)):
        for number in range(1, 5):
            group = {"group": f"{name}-1", "repeat": number, "repeats": 4, "started": START + seed + number}
            keep(tmp_path, f"{name}-{number}", result_of_seed(seed + number), **group)
        keep(tmp_path, f"series-{name}", result_of_seed(seed), kind=RunKind.SERIES, scenario="write-10u_users")
        for users in (10, 50):
            step = {"kind": RunKind.STEP, "parent": f"series-{name}", "scenario": f"write-{users}u", "users": users}
            keep(tmp_path, f"step-{name}-{users}", result_of_seed(seed + users), **step)
    assert compare(tmp_path, "old-2", "new-1", "--json") == 0
    (found,) = json.loads(capsys.readouterr().out)["comparisons"]
    assert (found["old"]["runs"], found["new"]["runs"]) == (4, 4)
    assert compare(tmp_path, "series-old", "series-new", "--json") == 0
    document = json.loads(capsys.readouterr().out)
    assert {one["name"] for one in document["comparisons"]} == {"write-10u", "write-50u"}


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (("one",), "takes two runs, suites or labels"),
        (("one", "two", "three"), "takes two runs, suites or labels"),
        (("one..",), "takes two runs, suites or labels"),
        (("one", "nothing"), "'nothing'; `confman-tui runs` lists them; no run has such a label either"),
        (("one..nothing",), "'nothing'"),
        (("t", "one"), "'t' matches 2 runs: "),
        (("one", "one"), "one is on both sides"),
        (("one", "the-drill"), "the-drill is a drill and one a run of a scenario"),
        (("one", "the-drill", "--anyway"), "the-drill is a drill and one a run of a scenario"),
        (("one", "two", "--rounds", "3"), "--rounds can't be used with confman-tui compare"),
    ],
    ids=lambda value: " ".join(value) if isinstance(value, tuple) else "",
)
def test_wrong_input(tmp_path, words, said, capsys):
    keep(tmp_path, "one", result_of_seed(1))
    keep(tmp_path, "two", result_of_seed(2))
    keep_drill(tmp_path, "the-drill", rounds_of(1))
    assert compare(tmp_path, *words) == 2
    out, err = capsys.readouterr()
    assert (out, err.count("\n")) == ("", 1)
    assert err.startswith("confman-tui: ")
    assert said in err


def test_copied_and_broken_runs_are_left_out_and_named(labelled, capsys):
    runs = sorted((labelled / "runs").iterdir())
    for run in runs:
        shutil.copytree(run, f"{run} (copy)")
    (runs[0] / "small-write-10u_summary.json").write_text('{"name": "write-10u"')
    (runs[1] / "small-write-10u_summary.json").unlink()
    (runs[9] / "run.json").unlink()
    shutil.rmtree(f"{runs[9]} (copy)")
    assert compare(labelled, "before the fix..after") == 0
    out, err = capsys.readouterr()
    text = " ".join(out.split())
    assert "old: before the fix, 3 runs" in text
    assert "new: after, 4 runs" in text
    assert f"left out: {runs[0].name}: small-write-10u_summary.json is broken" in text
    assert "so it is left out" not in " ".join(text.split())
    assert f"left out: {runs[1].name} has no results: its summary is missing" in text
    assert f"{runs[9]} holds no run.json, so the run is left out" in err
    assert f"{runs[2].name} (copy) is a copy of another run" in err


def test_a_damaged_file_is_named(tmp_path, capsys):
    run = keep(tmp_path, "one", result_of_seed(1))
    keep(tmp_path, "two", result_of_seed(2))
    run.path("summary.json").write_text("{")
    assert compare(tmp_path, "one", "two") == 2
    assert "small-write-10u_summary.json is broken" in capsys.readouterr().err
