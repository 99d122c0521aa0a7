"""The command that repeats a run gives the same settings, wherever those came from."""

import shlex
from dataclasses import replace

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.repeat_command import repeat_command
from tests.support.launches import write_program


def settings_of(words, environ=None, file=None):
    parsed = parse(shlex.split(words) if isinstance(words, str) else words)
    return resolve(parsed.command, parsed.flags, environ or {}, file).settings


def line_of(settings):
    return shlex.join(repeat_command(settings)).removeprefix("confman-tui ")


@pytest.fixture(autouse=True)
def _files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_program(tmp_path / "server", "")
    (tmp_path / "store.toml").write_text('system = "confman"\nnodes = 5\ncommand = "./server {port}"\n')
    (tmp_path / "mix.toml").write_text("[operations]\nput = 1\n")
    (tmp_path / "shop.py").write_text("")


@pytest.mark.parametrize(
    "line",
    [
        "--headless --demo --scenario write-1u",
        "--headless --demo --scenario write-1u --system etcd",
        "--headless --demo --demo-election-timeout 150-300 --demo-heartbeat 20 --demo-rtt 5 --demo-fsync "
        "--lose-unsynced --scenario write-1u --faults random:3+links --seed 0",
        "--headless --launch store.toml --launch-env 'A=x, y' --launch-env B= --workload mix.toml",
        "--headless --launch store.toml --demo-nodes 3 --scenario ycsb-a --faults 'kill all @1s for 100ms'",
        "--headless --demo --scenario read-1u --users '1, 100' --step 2s --payload 1KB",
        "--headless --demo --scenario write-1u --wait 30s --probe 0s --verify sample:10 --check-reads on",
        "--headless --scenario read-1u --nodes http://127.0.0.1:1 --namespace prod --read-only",
        "--headless --scenario write-1u --workers 2 --master-bind '[::1]:5557'",
        "drill --headless --demo --scenario mixed-10u --fault rolling-restart --max-unavailable 1.5s",
        "drill --headless --demo --workload mix.toml --rounds 2",
        "drill --headless --host http://127.0.0.1:6100 --kill-cmd 'kill {port}' --restart-cmd 'run {port}'",
        "sweep --demo --entries '100, 200'",
    ],
)
def test_a_command_is_repeated_as_it_was_typed(line):
    assert line_of(settings_of(line)) == line


_EXAMPLES = {"TIME": "7s", "N": "4", "MS": "50"}


@pytest.mark.parametrize(
    "setting",
    [
        setting
        for setting in SETTINGS
        if "bench" in setting.commands
        and setting.group not in ("results", "dashboard", "general")
        and (setting.switch or setting.metavar in _EXAMPLES)
    ],
    ids=lambda setting: setting.name,
)
def test_every_switch_number_and_time_is_repeated(setting):
    value = [] if setting.switch else [_EXAMPLES[setting.metavar]]
    found = []
    for cluster in ([], ["--demo"]):
        try:
            found.append(settings_of(["--headless", "--scenario", "write-1u", *cluster, setting.flag, *value]))
        except UsageError:
            continue  # it needs other flags
    for settings in found[-1:]:
        if not (settings.demo and setting.name in ("discover", "insecure", "allow-faults")):
            assert settings_of(repeat_command(settings)[1:]) == settings


def test_settings_from_variables_and_the_file_become_flags(tmp_path):
    file = tmp_path / "config.toml"
    file.write_text('demo-fsync = true\nthreshold = ["p99<1s"]\nlabel = "x"\nrounds = 9\nkill-cmd = "k {port}"\n')
    environ = {"CONFMAN_BENCH_USERS": "7", "CONFMAN_BENCH_OUTPUT_DIR": "there", "CONFMAN_BENCH_DEMO_DATA": "mine"}
    settings = settings_of("--headless --demo --scenario write-1u --json", environ, file)
    assert line_of(settings) == "--headless --demo --demo-fsync --scenario write-1u --users 7 --threshold 'p99<1s'"


def test_a_default_that_overrides_the_file_is_repeated(tmp_path):
    file = tmp_path / "config.toml"
    file.write_text('demo-fsync = true\ntier = "large"\n')
    line = "--headless --demo --demo-fsync=no --scenario write-1u --tier small"
    assert line_of(settings_of(line, file=file)) == line


def test_a_seed_that_was_drawn_is_repeated():
    settings = settings_of("--headless --demo --scenario write-1u --faults random:2")
    assert repeat_command(settings)[-2:] == ("--seed", str(settings.seed))


def test_a_drill_of_the_dashboard_has_no_flags_of_scenarios():
    dashboard = settings_of("--demo --users 1,10 --duration 3 --repeat 2 --faults 'kill leader @1s for 1s' --rounds 2")
    assert line_of(replace(dashboard, command="drill")) == "drill --headless --demo --rounds 2"


def test_a_locustfile_is_named_without_its_arguments(tmp_path):
    words = repeat_command(settings_of("--headless --demo -f shop.py -- --token abc"))
    assert words[1:] == ("--headless", "--demo", "--locustfile", str(tmp_path / "shop.py"))


def test_secrets_are_left_out():
    own = settings_of(
        "--headless --scenario write-1u --api-key k3y-0f-0urs --user me --system-option token=s3cr3t-0pt "
        "--kill-cmd 'curl -u me:pw-in-cmd {host}'",
        {"CONFMAN_BENCH_PASSWORD": "pa55-0f-me"},
    )
    launched = settings_of("--headless --launch store.toml --launch-env DB_PASSWORD=abc")
    assert not any(text in line_of(own) for text in ("k3y-0f-0urs", "s3cr3t-0pt", "pw-in-cmd", "pa55-0f-me"))
    assert "DB_PASSWORD=(hidden)" in repeat_command(launched)
