"""What ``--launch`` takes and refuses, and what a launch file's placeholders become."""

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.core.errors import UsageError
from confman_tui.settings import resolve
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import ALL_FAULTS
from confman_tui.settings.local_cluster.launch_file import load_launch
from confman_tui.systems.placeholders import Placeholders, TemplateError
from tests.support.launches import confman_build, write_manual_files, write_program

MINIMAL = 'system = "consul"\ncommand = "server {port}"\n'
NODES = [{"name": f"node-{number}", "port": f"{number}000", "dir": f"/a b/{{port}}/{number}"} for number in (1, 2, 3)]
SECOND = Placeholders(NODES, 1, {"LEVEL": "debug"})


def launch_file(folder, text=MINIMAL):
    (path := folder / "store.toml").write_text(text)
    return str(path)


def settings_of(flags, command="bench", environ=None):
    return resolve(command, flags, environ or {}).settings


@pytest.mark.parametrize(
    ("template", "text"),
    [
        ("{name}:{port}", "node-2:2000"),
        ("{dir}", "/a b/{port}/2"),
        ("{all:{name}={port}}", "node-1=1000,node-2=2000,node-3=3000"),
        ('[{others:{"port": {port}}}]', '[{"port": 1000},{"port": 3000}]'),
        ("{first:{port}} {env:LEVEL}", "1000 debug"),
        ('{"a":{"b":{port}}} ${HOME} {{port}} {{ GetIP }} {}', '{"a":{"b":2000}} ${HOME} {port} {{ GetIP }} {}'),
    ],
)
def test_placeholders(template, text):
    assert SECOND.text(template) == text


def test_each_repeats_a_word_or_a_variable_and_a_value_stays_one_word():
    assert SECOND.words(["{each:-j={port}}", "{dir}"]) == ["-j=1000", "-j=2000", "-j=3000", "/a b/{port}/2"]
    variables = SECOND.environment({"{each:{name}}": "{port}", "OWN": "{port}"})
    assert variables == {"node-1": "1000", "node-2": "2000", "node-3": "3000", "OWN": "2000"}


@given(st.lists(st.sampled_from(["{", "}", "all:", "each:", "env:", "port", "$", " ", "x"]), max_size=12).map("".join))
def test_any_template_is_filled_in_or_refused(template):
    try:
        words = SECOND.words([template])
    except TemplateError:
        assert "{" in template
    else:
        assert words == [template] or "{" in template


def test_the_three_kinds_of_spec_and_their_warmups(tmp_path):
    write_manual_files(tmp_path)
    sources = (confman_build(tmp_path)[0], write_program(tmp_path / "etcd-new", ""), tmp_path / "consul.toml")
    found = [(spec.system, spec.warmup_s) for spec in (load_launch(str(source)) for source in sources)]
    assert found == [("confman", None), ("etcd", 2.0), ("consul", None)]
    store = load_launch(str(tmp_path / "store.toml"))
    assert (store.system, store.warmup_s) == (str(tmp_path / "store.py"), 2.0)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("", "system is missing"),
        ('system = "consul"', "command is missing"),
        ("system = consul", "is not TOML"),
        ('system = "consol"\ncommand = "x"', "system: .*consul.*FILE.py"),
        ('system = "consul"\ncommand = ""', "command: must name a program"),
        ('system = "consul"\ncommand = "x \'y"', "never closed"),
        ('system = "consul"\ncommand = "x > log"', "no shell runs it"),
        ('system = "consul"\ncommand = "x {prot}"', r"command: \{prot\} is not a placeholder; did you mean port"),
        ('system = "consul"\ncommand = "x {secret}"', "other users can see command lines"),
        ('system = "consul"\ncommand = "x {env:A}"\n[env]\nA = "{secret}"', "other users can see command lines"),
        ('system = "consul"\ncommand = "x {env:A}"', "needs A in"),
        ('system = "consul"\ncommand = "x {all:{port}"', "closing brace"),
        ('system = "consul"\ncommand = "x -j={each:{port}}"', "whole word"),
        ('system = "consul"\n[env]\ncommand = "x"', "move it above the first table"),
        (MINIMAL + "version = 2", "version must be 1"),
        (MINIMAL + "nodes = 10", "nodes: .*9"),
        (MINIMAL + "node = 3", "did you mean nodes"),
        (MINIMAL + 'ports = "raft"', "ports: must be an array"),
        (MINIMAL + 'ports = ["url"]', "already a placeholder"),
        (MINIMAL + 'ports = ["a-b"]', "letters, digits"),
        (MINIMAL + 'warmup = "soon"', "warmup: .*must be a time"),
        (MINIMAL + 'marks = ["("]', "not a regular expression"),
        (MINIMAL + 'marks = ["a|"]', "every line"),
        (MINIMAL + '[files]\n"../x" = ""', "within the node's folder"),
        (MINIMAL + '[files]\na.json = ""', "a name that has a dot in quotes"),
        (MINIMAL + '[files]\na = "{raft}"', r"\[files\] a: \{raft\} is not a placeholder"),
        (MINIMAL + '[env]\n"A=B" = ""', "contain ="),
    ],
)
def test_a_wrong_file_gets_one_sentence(tmp_path, text, words):
    with pytest.raises(UsageError, match=f"store.toml: .*{words}") as caught:
        load_launch(launch_file(tmp_path, text))
    assert "\n" not in str(caught.value)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (MINIMAL.replace("{port}", "{all:" * 40 + "}" * 40), "at most 8 levels"),
        (MINIMAL + f'[files]\na = "{"{first:" * 1000}{"}" * 1000}"', "at most 8 levels"),
        (MINIMAL + f'[env]\nA = "{"{all:" * 8}x{"}" * 8}"', "at most 4,000,000"),
        (MINIMAL + f'[env]\nA = "{"a" * 10_000}"\n[files]\na = "{"{env:A}" * 10_000}"', "at most 4,000,000"),
        (MINIMAL.replace("{port}", "a " * 60_000), "command: .*at most 100,000"),
        (MINIMAL + f'marks = ["{"a" * 20_000}"]', "marks: .*at most 10,000"),
        (MINIMAL + f'warmup = "{"1s" * 100_000}x"', "warmup: .*at most 100"),
    ],
    ids=lambda value: value[-20:],
)
def test_a_file_that_would_take_too_long_is_told_the_limit(tmp_path, text, words):
    with pytest.raises(UsageError, match=words):
        load_launch(launch_file(tmp_path, text))


@pytest.mark.parametrize(
    "text",
    [
        MINIMAL + "\n" * 300_000,
        f'system = "etcd"\ncommand = """server{" #" * 45_000}"""',
        MINIMAL.replace("{port}", "{first:" * 5 + "{all:{others:{all:{port}}}}" + "}" * 5),
    ],
    ids=["blank lines", "comments", "eight levels"],
)
def test_a_file_within_the_limits_is_read(tmp_path, text):
    assert load_launch(launch_file(tmp_path, text)).command[0] == "server"


@pytest.mark.parametrize(
    ("name", "words"), [(".", "has no Confman.Api.dll"), ("gone", "does not exist"), ("notes", "is not executable")]
)
def test_a_wrong_path_is_told_what_is_allowed(tmp_path, name, words):
    (tmp_path / "notes").touch()
    with pytest.raises(UsageError, match=f"{words}.*an etcd program, or a launch file"):
        load_launch(str(tmp_path / name))


def test_a_launch_sets_the_cluster_whatever_the_environment_names(tmp_path):
    flags = {"launch": launch_file(tmp_path, MINIMAL + "nodes = 5"), "launch-env": ["A=1,B=2", "MY_TOKEN=hunter22"]}
    environ = {"CONFMAN_BENCH_NODES": "127.0.0.1:1", "CONFMAN_BENCH_SYSTEM": "etcd", "CONFMAN_BENCH_DEMO_DATA": "kept"}
    settings = settings_of(flags, environ=environ)
    assert (settings.demo, settings.system, settings.demo_nodes) == (True, "consul", 5)
    assert (settings.nodes, settings.demo_data, settings.demo_ports) == (None, None, ())
    assert settings.launch_spec.variables == {"A": "1,B=2", "MY_TOKEN": "hunter22"}
    assert settings.to_redacted_dict()["launch_env"] == ["A=1,B=2", "MY_TOKEN=(hidden)"]
    assert "hunter22" not in repr(settings) + json.dumps(settings.to_redacted_dict())
    assert settings_of({**flags, "demo-nodes": "1"}).demo_nodes == 1


def test_only_the_flag_selects_a_launch(tmp_path):
    path = launch_file(tmp_path)
    assert settings_of({}, environ={"CONFMAN_BENCH_LAUNCH": path}).launch_spec is None
    (config := tmp_path / "config.toml").write_text(f'launch = "{path}"')
    with pytest.raises(UsageError, match="launch"):
        resolve("bench", {}, {}, config)


@pytest.mark.parametrize(
    ("flags", "words"),
    [
        ({"demo": True}, "each choose a cluster"),
        ({"nodes": "127.0.0.1:1"}, "--launch starts its own cluster"),
        ({"system": "etcd"}, "leave --system out"),
        ({"demo-data": "kept"}, "--demo-data is for the demo cluster"),
        ({"demo-rtt": "50"}, "--demo-rtt needs a relay"),
        ({"launch-env": ["GOGC"]}, "must be NAME=VALUE"),
        ({"pause-cmd": "x {port}"}, "need no command"),
        ({"fault": "isolate"}, "isolate needs a relay"),
    ],
)
def test_flags_that_contradict_a_launch(tmp_path, flags, words):
    with pytest.raises(UsageError, match=words):
        settings_of({"launch": launch_file(tmp_path), **flags}, "drill")


def test_variables_need_a_launch():
    with pytest.raises(UsageError, match="--launch-env needs --launch"):
        settings_of({"demo": True, "launch-env": ["A=1"]})


def test_link_faults_need_a_way_through_the_relay(tmp_path):
    def possible(source):
        methods = FaultInjectionMethods.from_settings(settings_of({"launch": str(source)}))
        return {str(kind) for kind in ALL_FAULTS if not methods.why_unsupported(kind)}

    by_signal = {"kill", "stop", "pause"}
    relayed = by_signal | {"isolate", "partition", "slow"}
    assert possible(confman_build(tmp_path)[0]) == relayed
    assert possible(launch_file(tmp_path, MINIMAL.replace("{port}", "{relay:port}"))) == relayed
    assert possible(launch_file(tmp_path, MINIMAL.replace("{port}", "{{relay:port}}"))) == by_signal
    assert possible(launch_file(tmp_path, MINIMAL.replace("{port}", "{proxy}") + 'ports = ["proxy"]')) == by_signal
    assert possible(launch_file(tmp_path, MINIMAL.replace("consul", "etcd"))) == by_signal
    assert possible(write_program(tmp_path / "etcd", "")) == relayed
