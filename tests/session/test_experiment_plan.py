"""From the command line of ``ab`` to the settings of its two sides."""

from random import Random

import pytest

from confman_tui.cli import make_demo
from confman_tui.core.errors import UsageError
from confman_tui.session.experiment.plan import plan_experiment
from confman_tui.session.experiment.runner import ExperimentRunner
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse


@pytest.fixture(autouse=True)
def launch_files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, seconds in (("old.toml", 3), ("new.toml", 7)):
        (tmp_path / name).write_text(f'system = "etcd"\ncommand = "sleep {{port}}"\nwarmup = "{seconds}s"\n')


def plan(line, **environ):
    parsed = parse(["ab", *line.split()])
    return plan_experiment(
        resolve(parsed.command, parsed.flags, environ, arguments=parsed.words), parsed.flags, environ
    )


def sides(made):
    return [side.settings for side in made.sides.values()]


def test_two_specs_share_the_load_and_the_longer_warm_up():
    made = plan("old.toml new.toml")
    assert [(one.launch_name, one.warmup_s) for one in sides(made)] == [("old.toml", 7), ("new.toml", 7)]
    assert made.announcement == "8 pairs of write-stress-10u, with 7 s of warm-up on each new cluster: about 8 min"
    assert [one.warmup_s for one in sides(plan("old.toml new.toml --warmup 0"))] == [0, 0]


def test_a_varied_value_outweighs_a_shared_one_and_a_secret_is_no_title():
    made = plan("old.toml --vary MY_TOKEN=one,two --launch-env MY_TOKEN=both --launch-env GOGC=50")
    assert [dict(one.launch_spec.variables) for one in sides(made)] == [
        {"MY_TOKEN": "one", "GOGC": "50"},
        {"MY_TOKEN": "two", "GOGC": "50"},
    ]
    assert made.experiment.a == "old.toml with MY_TOKEN=(hidden)"
    assert "two" not in repr(made.settings.vary) + str(made.settings.to_redacted_dict())


@pytest.mark.parametrize(
    ("flags", "loads"),
    [
        ("--scenario read-10u --scenario write-10u", [("read-10u", "rps"), ("write-10u", "p50_us")]),
        ("--rate 100", [("write-stress-10u", "p50_us")]),
        ("--workload ycsb-a", [("ycsb-a", "rps")]),
        ("--fault kill", [("drill", "without_writes_s")]),
    ],
)
def test_loads_and_their_main_metrics(flags, loads):
    assert [(one.name, one.main_metric) for one in plan(f"--demo {flags}").experiment.loads] == loads


def test_settings_for_other_runs_do_not_reach_the_samples():
    variables = {
        "NODES": "10.0.0.1:1",
        "REPEAT": "5",
        "USERS": "1,2",
        "DEMO_DATA": "kept",
        "FAULT": "pause",
        "WARMUP": "1",
    }
    for one in sides(plan("old.toml new.toml", **{f"CONFMAN_BENCH_{name}": text for name, text in variables.items()})):
        assert (one.command, one.demo, one.nodes, one.repeat, one.user_steps) == ("bench", True, None, 1, ())
        assert (one.demo_data, one.warmup_s) == (None, 7)


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("", "takes two SPECs"),
        ("old.toml", "takes two SPECs"),
        ("old.toml new.toml --vary A=1,2", "takes two SPECs"),
        ("old.toml --demo", "takes two SPECs"),
        ("old.toml missing.toml", "missing.toml"),
        ("old.toml --vary A=1", "two values"),
        ("old.toml --vary A=1,2,3", "two values"),
        ("old.toml --vary =1,2", "NAME must be"),
        ("--demo --vary GOGC=1,2", "variables need a SPEC"),
        ("--demo --vary demo-rtt=0,soon", "--demo-rtt"),
        ("--demo --vary demo-rtt=0,5 --demo-rtt 3", "leave --demo-rtt out"),
        ("--demo --pairs 2", "--pairs"),
        ("--demo --users 1,10", "an experiment takes one value"),
        ("--demo --fault kill --duration 5", "--duration does not apply with --fault"),
        ("--demo --max-unavailable 5", "needs --fault"),
        ("--demo --nodes 127.0.0.1:1", "can't be used with confman-tui ab"),
    ],
)
def test_bad_input(line, said):
    with pytest.raises(UsageError, match=said):
        plan(line)


def test_each_pair_has_both_sides_in_an_order_of_its_own():
    order = list(ExperimentRunner(plan("--demo --pairs 200"), make_demo, print, Random(1))._order())
    assert sorted(order) == [(pair, side) for pair in range(1, 201) for side in "AB"]
    first = "".join(side for _, side in order[::2])
    assert 80 <= first.count("A") <= 120
    assert "AAA" in first
