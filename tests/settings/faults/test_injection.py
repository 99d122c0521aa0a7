"""Commands for faults: what they must say, and that nothing in them becomes more than a part of a word."""

import shlex
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.settings import resolve
from confman_tui.settings.faults.injection import (
    CommandTarget,
    FaultInjectionMethods,
    parse_fault_command,
    parse_node_command,
)
from confman_tui.settings.faults.kinds import FaultKind

KILL, PAUSE, RESTART, ISOLATE = FaultKind.KILL, FaultKind.PAUSE, FaultKind.RESTART, FaultKind.ISOLATE
NODE = CommandTarget("10.0.0.7", 2379, 2, "etcd-1")


def of(**fields):
    return FaultInjectionMethods.from_settings(replace(resolve("bench", {}, {}).settings, **fields))


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("ssh {host} kill -s {signal} etcd", ["ssh", "10.0.0.7", "kill", "-s", "STOP", "etcd"]),
        ("run --at={host}:{port} 'a b' ';' $HOME", ["run", "--at=10.0.0.7:2379", "a b", ";", "$HOME"]),
        ("docker {fault} {name} {number} {index}", ["docker", "pause", "etcd-1", "2", "1"]),
        ("sh -c 'name={port}; echo ${name} | awk {print}'", ["sh", "-c", "name=2379; echo ${name} | awk {print}"]),
    ],
)
def test_placeholders_stand_for_the_node_and_the_fault(command, words):
    assert list(of(pause_cmd=parse_node_command(command)).command_line(PAUSE, NODE)) == words


@pytest.mark.parametrize(
    ("check", "text", "said"),
    [
        (parse_node_command, "", "is empty"),
        (parse_node_command, "run '{port}", "quote"),
        (parse_node_command, "systemctl restart x", "{port}"),
        (parse_fault_command, "ssh {host} reboot", "{signal}"),
    ],
)
def test_a_command_that_says_too_little_is_refused(check, text, said):
    with pytest.raises(ValueError, match=said):
        check(text)  # type: ignore[operator]


@given(st.text(max_size=20))
def test_a_nodes_own_name_is_one_plain_word_or_refused(name):
    means = of(kill_cmd="ssh gateway docker kill {name}")
    try:
        words = means.command_line(KILL, CommandTarget("h", 1, 1, name))
    except ValueError:
        return
    assert shlex.split(" ".join(words)) == ["ssh", "gateway", "docker", "kill", name]
    assert not name.startswith("-")


def test_what_is_possible_by_which_means():
    signals = of(fault_cmd="ssh {host} kill -s {signal} etcd")
    assert [kind for kind in FaultKind if not signals.why_unsupported(kind)] == [
        KILL,
        PAUSE,
        FaultKind.STOP,
        FaultKind.RESUME,
    ]
    every = of(fault_cmd="fault {fault} {host}", kill_cmd="own {host}")
    assert every.command_line(KILL, NODE) == ("own", "10.0.0.7")
    assert not every.why_unsupported(ISOLATE)
    assert "local clusters only" in every.why_unsupported(FaultKind.SLOW)
    local = of(allow_faults=True, restart_cmd="run {port}")
    assert [local.injects_by_command, local.why_unsupported(PAUSE), local.why_unsupported(RESTART)] == [False, "", ""]
    assert "--isolate-cmd" in local.why_unsupported(ISOLATE)
    assert "--allow-faults" in of(restart_cmd="run {port}").why_unsupported(KILL)
    assert not any(map(FaultInjectionMethods(is_local_cluster=True).why_unsupported, FaultKind))


def test_the_demo_of_etcd_refuses_by_name_what_a_byte_stream_cannot_imitate():
    means = of(demo=True, system="etcd")
    assert not means.why_unsupported(FaultKind.PAUSE)
    refused = {kind: why for kind in FaultKind if (why := means.why_unsupported(kind))}
    assert set(refused) == {"mute", "deafen", "lose"}
    assert all(why.startswith(f"{kind} drops") and "--demo" not in why for kind, why in refused.items())
