"""The command that repeats a run gives the same settings, wherever those came from."""

import shlex
from dataclasses import replace
from itertools import chain

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.session.running.fault_plan import check_faults
from confman_tui.settings import resolve
from confman_tui.settings.command_line import parse
from confman_tui.settings.options import SETTINGS
from confman_tui.settings.repeat_command import own_commands, repeat_command
from confman_tui.settings.repeat_needs import needs_of_command
from tests.support.launches import write_program


def settings_of(words, environ=None, file=None):
    parsed = parse(shlex.split(words) if isinstance(words, str) else words)
    return resolve(parsed.command, parsed.flags, environ or {}, file).settings


def line_of(settings):
    return shlex.join(shown_words(settings)[1:])


def shown_words(settings):
    """Return the command as the terminal shows it, with the user's own commands."""
    return [*repeat_command(settings), *chain.from_iterable(own_commands(settings).values())]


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


_OWN = "--nodes http://127.0.0.1:1,http://127.0.0.1:2,http://127.0.0.1:3 --scenario write-1u"
_ADDED = {"allow_faults": ["--allow-faults"], "restart_cmd": ["--restart-cmd", "run {port}"], "yes": ["--yes"]}


def needs_of(settings):
    """Return what must be added to the `shown_words`."""
    return " ".join(needs_of_command(settings, shown_words(settings), {}))


def test_a_saved_command_names_the_commands_that_it_leaves_out():
    settings = settings_of(f"drill {_OWN} --pause-cmd 'sshpass -p x {{host}}' --resume-cmd 'go {{host}}' --fault pause")
    command = repeat_command(settings)
    assert not any(word.endswith("-cmd") for word in command)
    assert needs_of_command(settings, command, own_commands(settings)) == ("pause_cmd", "resume_cmd", "yes")


@pytest.mark.parametrize(
    ("flags", "faults_by_key", "needs"),
    [
        ("", "kill leader @1s for 2s", "allow_faults"),
        ("", "kill leader @1s", "allow_faults"),
        ("", "pause follower @1s for 2s", "allow_faults"),
        ("--restart-cmd 'run {port}'", "kill leader @1s for 2s", "allow_faults"),
        ("--allow-faults", "stop leader @1s for 2s", ""),
        ("--allow-faults --restart-cmd 'run {port}'", "kill leader @1s for 2s", ""),
        ("--kill-cmd 'kill {port}'", "kill leader @1s for 2s", "restart_cmd yes"),
        ("--kill-cmd 'kill {port}' --yes", "kill leader @1s", ""),
        ("--kill-cmd 'kill {port}'", None, ""),
    ],
)
def test_faults_by_key_on_the_users_nodes_are_accepted_with_what_is_said_to_add(flags, faults_by_key, needs):
    dashboard = replace(settings_of(f"{_OWN} {flags}"), faults=faults_by_key)
    assert needs_of(dashboard) == needs
    added = [word for need in needs.split() for word in _ADDED[need]]
    again = settings_of([*shown_words(dashboard)[1:], *added])
    check_faults(again)
    assert (again.faults, needs_of(again)) == (faults_by_key, "")


@pytest.mark.parametrize(
    ("flags", "needs"),
    [
        ("--fault kill", "allow_faults"),
        ("--fault rolling-restart", "allow_faults"),
        ("--fault pause", "allow_faults"),
        ("--fault kill --restart-cmd 'run {port}'", "allow_faults"),
    ],
)
def test_a_drill_that_was_confirmed_in_the_dashboard_is_accepted_with_what_is_said_to_add(flags, needs):
    drill = replace(settings_of(f"{_OWN} {flags}"), command="drill")
    assert needs_of(drill) == needs
    added = [word for need in needs.split() for word in _ADDED[need]]
    assert needs_of(settings_of([*shown_words(drill)[1:], *added])) == ""


@pytest.mark.parametrize("command", ["bench", "drill", "sweep", "capacity"])
@pytest.mark.parametrize(
    "flags",
    [
        "--demo --faults 'kill leader @1s for 1s' --no-quorum-guard --rounds 2 --max-rate 50 --entries 10,20 --step 2",
        "--launch store.toml --workload mix.toml --fault pause --repeat 2 --workers 2 --threshold p99<1s",
        f"{_OWN} --allow-faults --restart-cmd 'run {{port}}' --fault rolling-restart --log-cmd 'log {{port}}'",
    ],
)
def test_each_kind_of_run_in_the_dashboard_has_a_command_that_is_accepted_and_the_same(flags, command):
    dashboard = settings_of(flags)
    words = shown_words(replace(dashboard, command=command, scenario_names=dashboard.scenario_names[-1:]))
    again = settings_of(words[1:])
    check_faults(again)
    assert (again.command, shown_words(again), needs_of(again)) == (command, words, "")


@pytest.mark.parametrize(
    ("words", "environ", "needs"),
    [
        ("--headless --demo -f shop.py -- --tags read", {}, "locust_arguments"),
        ("drill --demo -f shop.py -- Shopper", {}, "locust_arguments"),
        ("--headless --demo --scenario write-1u", {"CONFMAN_BENCH_LOCUST_ARGS": "--tags read"}, ""),
        ("drill --kill-cmd 'kill {port}'", {}, "restart_cmd yes"),
        (f"--headless {_OWN} --api-key k3y-0f-0urs", {}, "api_key"),
        (f"--headless {_OWN} --user me", {"CONFMAN_BENCH_PASSWORD": "pa55-0f-me"}, "password"),
        ("--headless --launch store.toml --launch-env DB_PASSWORD=abc", {}, "hidden_values"),
    ],
)
def test_what_a_command_leaves_out_is_known(words, environ, needs):
    assert needs_of(settings_of(words, environ)) == needs
