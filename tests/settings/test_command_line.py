"""The command line: one sentence for each wrong use, and never a value repeated that may be a key."""

import os
import re
import subprocess
import sys

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui import __version__
from confman_tui.core.errors import EXIT_CODES, UsageError
from confman_tui.settings import resolve
from confman_tui.settings.command_line import ParsedCommandLine, parse
from confman_tui.settings.command_table import SUBCOMMANDS
from confman_tui.settings.options import BY_NAME, SETTINGS

_SECRET = "S3cret-of-the-test"


def test_no_arguments_open_the_tui():
    assert parse([]) == ParsedCommandLine("bench", {})


def test_flags_before_and_after_the_command():
    assert parse(["--demo", "drill", "--rounds", "3"]) == ParsedCommandLine("drill", {"demo": True, "rounds": "3"})
    assert parse(["drill", "--demo", "--json"]) == ParsedCommandLine("drill", {"demo": True, "json": True})
    assert parse(["clean", "--yes", "--tier=large"]) == ParsedCommandLine("clean", {"yes": True, "tier": "large"})


def test_a_switch_may_be_turned_off():
    assert parse(["--demo=no", "--json=YES"]) == ParsedCommandLine("bench", {"demo": False, "json": True})
    assert not resolve("bench", {"demo": False}, {"CONFMAN_BENCH_DEMO": "1"}).settings.demo


def test_some_commands_take_words():
    assert parse(["runs", "label", "2026-11", "before the fix"]) == ParsedCommandLine(
        "runs", {}, words=("label", "2026-11", "before the fix")
    )
    assert parse(["runs", "rm", "a", "--yes", "b"]) == ParsedCommandLine("runs", {"yes": True}, words=("rm", "a", "b"))
    assert parse(["compare", "a..b", "--json"]).words == ("a..b",)
    assert parse(["runs"]).words == ()


def test_scenarios_are_collected():
    assert parse(["--scenario", "read-1u", "--scenario=all"]).flags == {"scenario": ["read-1u", "all"]}


def test_a_flag_with_a_usual_value_may_stand_alone():
    assert parse(["drill", "--check-reads"]).flags == {"check-reads": "on"}
    assert parse(["--check-reads", "--json"]).flags == {"check-reads": "on", "json": True}
    assert parse(["--check-reads", "strict"]).flags == {"check-reads": "strict"}


@pytest.mark.parametrize(
    ("argv", "message"),
    [
        (["--api-kee", _SECRET], "unknown flag --api-kee; did you mean --api-key?"),
        ([f"--apikey={_SECRET}"], "unknown flag --apikey; did you mean --api-key?"),
        (["--head"], "unknown flag --head; did you mean --headless?"),
        (["--dur", "5"], "did you mean --duration?"),
        (["--scen=all"], "did you mean --scenario?"),
        (["--Users", "5"], "did you mean --users?"),
        (["-x"], "unknown flag -x; confman-tui --help lists the flags"),
        (["-demo"], "unknown flag -demo; did you mean --demo?"),
        (["-users", "5"], "unknown flag -users; did you mean --users?"),
        (["-rate=5"], "unknown flag -rate; did you mean --rate?"),
        ([f"-token={_SECRET}"], "unknown flag -token"),
        (["report", "-format", "junit"], "did you mean --format?"),
        (["-r", _SECRET], "-r is Locust's spawn rate, and needs a number"),
        (["-r"], "-r is Locust's spawn rate, and needs a number"),
        (["status", "-r", "5"], "-r can't be used with confman-tui status"),
        (["-u"], "-u needs a value: N"),
        (["status", _SECRET], "an endpoint is written HOST:PORT"),
        (["demo", "a:1"], "neither a flag's value nor a command"),
        (["dril"], "did you mean drill?"),
        (
            ["benchmark"],
            "'benchmark' is neither a flag's value nor a command here; the commands are demo, clean, drill",
        ),
        ([_SECRET], "the commands are demo, clean, drill"),
        (["drill", _SECRET], "the commands are demo, clean, drill"),
        (["--api-key"], "--api-key needs a value: KEY"),
        (["--users", "--headless"], "--users needs a value: N"),
        (["--tier", "--rate", "50"], "--tier needs a value: TIER"),
        (["--scenario", "all", "--scenario", "--headless"], "--scenario needs a value: NAME"),
        (["--tier", f"--apikey={_SECRET}"], "--tier needs a value: TIER"),
        (["--json=maybe"], "--json takes no value but yes or no"),
        (
            ["demo", "--rounds", "3"],
            "--rounds can't be used with confman-tui demo; it belongs to confman-tui and confman-tui drill",
        ),
        (["clean", "--scenario", "all"], "--scenario can't be used with confman-tui clean; it belongs to confman-tui"),
        (["demo", "--users", "3"], "--users can't be used with confman-tui demo"),
        (
            ["clean", "--demo"],
            "--demo can't be used with confman-tui clean; it belongs to confman-tui and its commands drill, ",
        ),
    ],
)
def test_wrong_use_in_one_sentence(argv, message):
    with pytest.raises(UsageError) as caught:
        parse(argv)
    assert message in str(caught.value)
    assert "\n" not in str(caught.value)
    assert _SECRET not in str(caught.value)


def test_a_negative_value_is_a_value():
    assert parse(["--duration", "-5s"]).flags == {"duration": "-5s"}
    assert parse(["--users", "-1"]).flags == {"users": "-1"}


@settings(deadline=None)
@given(
    st.lists(
        st.sampled_from([*(s.flag for s in SETTINGS), "drill", "demo", "clean", "x", "-1", "--", "=", ""]), max_size=5
    )
)
def test_any_words_are_a_command_line_or_one_sentence(argv):
    message = ""
    try:
        parse(argv)
    except UsageError as error:
        message = str(error)
    assert "\n" not in message


def test_version(capsys):
    with pytest.raises(SystemExit) as caught:
        parse(["--version"])
    assert caught.value.code == 0
    assert capsys.readouterr().out == f"confman-tui {__version__}\n"


def test_help_names_every_flag_variable_and_exit_code(capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "90")
    with pytest.raises(SystemExit) as caught:
        parse(["--help-all"])
    assert caught.value.code == 0
    text = capsys.readouterr().out
    for setting in SETTINGS:
        if "bench" in setting.commands:
            assert (setting.flag in text) is not setting.env_only
        if setting.env_variable is not None:
            assert setting.env_variable in text
    assert "\n  --keep " not in text
    for code in EXIT_CODES:
        assert f"\n  {code:>3}  " in text
    assert "confman_dev_abc123" not in text
    assert max(map(len, text.splitlines())) <= 90


def help_of(argv, capsys):
    with pytest.raises(SystemExit) as caught:
        parse(argv)
    assert caught.value.code == 0
    return capsys.readouterr().out


@pytest.mark.parametrize("command", [[], *([name] for name in SUBCOMMANDS)])
def test_help_fits_40_lines_and_points_to_help_all(command, capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    text = help_of([*command, "--help"], capsys)
    assert len(text.splitlines()) <= 40
    assert max(map(len, text.splitlines())) <= 80
    assert "--help-all" in text or command == ["docs"]
    for flag in re.findall(r"^  (?:-\w, )?(--[a-z-]+)", text, re.MULTILINE):
        assert (command or ["bench"])[0] in BY_NAME[flag.removeprefix("--")].commands


def test_help_groups_the_commands_and_leaves_none_out(capsys):
    short = help_of(["--help"], capsys)
    assert re.findall(r"^commands (.*):\n  (\w+)", short, re.MULTILINE) == [
        ("that measure", "drill"),
        ("that observe", "status"),
        ("for saved runs", "runs"),
    ]
    everything = help_of(["--help-all"], capsys)
    for command, summary in SUBCOMMANDS.items():
        assert summary in short or f" {command} (" in short
        assert everything.count(f"  {command:<8}  {summary}\n") == 1


@pytest.mark.parametrize(
    ("typed", "meant"),
    [("help", ""), ("help help", ""), ("help drill", "drill"), ("HELP Runs rm", "runs"), ("status help", "status")],
)
def test_help_is_also_a_word(typed, meant, capsys):
    assert help_of(typed.split(), capsys) == help_of([*meant.split(), "--help"], capsys)


def test_help_on_another_word_looks_in_the_manual():
    assert parse(["help", "exit", "codes"]) == ParsedCommandLine("docs", {}, words=("exit", "codes"))


@pytest.mark.parametrize(
    ("typed", "command", "nodes"),
    [
        ("status etcd-1:2379", "status", "etcd-1:2379"),
        ("watch a:1,b:2 [::1]:3 https://c.example", "watch", "a:1,b:2,[::1]:3,https://c.example"),
        ("clean --nodes a:1, b:2, c:3", "clean", "a:1,b:2,c:3"),
        ("127.0.0.1:6100", "bench", "127.0.0.1:6100"),
    ],
)
def test_endpoints_need_no_flag(typed, command, nodes):
    assert parse(typed.split()) == ParsedCommandLine(command, {"nodes": nodes})


def test_locusts_letters_are_taken_and_its_spawn_rate_is_no_request_rate(capsys):
    parsed = parse(["-u", "10", "-r", "2", "-t1m30s", "-H", "http://a:1"])
    settings = resolve(parsed.command, parsed.flags, {}).settings
    assert (settings.users, settings.duration_s, settings.host, settings.rate) == (10, 90, "http://a:1", None)
    assert "spawn rate (-r) has no effect" in capsys.readouterr().err


def test_a_value_may_look_like_a_flag_with_one_dash():
    assert parse(["--label", "-users"]).flags == {"label": "-users"}


@pytest.mark.parametrize("command", ["demo", "clean", "drill", "worker"])
def test_help_of_a_command_names_its_flags_only(command, capsys):
    with pytest.raises(SystemExit):
        parse([command, "--help-all"])
    text = capsys.readouterr().out
    for setting in SETTINGS:
        written = setting.env_variable if setting.env_only else setting.flag
        listed = re.search(rf"^  (-\w, )?{written}( |$)", text, re.MULTILINE) is not None
        assert listed == (command in setting.commands), setting.flag


@pytest.mark.heavy
def test_settings_need_neither_locust_nor_textual():
    """``--help`` and ``--print-config`` answer at once, because nothing heavy is imported for them."""
    code = (
        "import sys; import confman_tui.settings.command_line, confman_tui.settings.themes; "
        "print([name for name in ('locust', 'gevent', 'textual', 'httpx') if name in sys.modules])"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, env=dict(os.environ), check=True
    )
    assert done.stdout.strip() == "[]"


def test_the_help_of_clean_says_that_all_tiers_are_removed(capsys):
    with pytest.raises(SystemExit):
        parse(["clean", "--help"])
    text = " ".join(capsys.readouterr().out.split())
    assert "remove only this tier: small, large, xlarge or large-1mb (default: all)" in text
