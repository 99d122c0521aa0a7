"""Of a command that the terminal has shown, a saved text keeps only the program's name."""

import json
import shlex

import pytest

from confman_tui.core.text.command_lines import json_without_commands, shown_command, without_commands


@pytest.mark.parametrize(
    "command",
    [
        "sshpass -p hunter2 ssh db1 pkill etcd",
        "/usr/bin/sshpass -phunter2 ssh db1",
        "PW=hunter2 sshpass -e ssh db1",
        """sshpass -p 'hunter2 "ü\\' ssh db1""",
    ],
)
@pytest.mark.parametrize("ensure_ascii", [True, False])
def test_only_the_program_stays(command, ensure_ascii):
    text = f"ran {shown_command(shlex.split(command))}, which failed"
    assert without_commands(text) == "ran sshpass, which failed"
    document = json.dumps({"text": text, "next": 1}, ensure_ascii=ensure_ascii)
    assert json.loads(json_without_commands(document)) == {"text": "ran sshpass, which failed", "next": 1}


def test_a_command_that_was_cut_takes_the_rest_of_its_text_with_it():
    line = shown_command(["ipmitool", "-P", "hunter2", "power", "off"])
    assert without_commands(f"ran {line[:-5]}…") == "ran ipmitool"


def test_other_text_stays():
    shown_command(["kill", "-STOP", "17"])
    assert without_commands("kill the leader") == "kill the leader"
