"""A value that only an inherited variable's name points to is hidden in others' text and in commands, not in ours."""

import json
from dataclasses import replace

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.core.secret import hide, hide_in_output, remember
from confman_tui.core.text.secret_forms import remember_inherited
from confman_tui.settings import resolve
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.repeat_command import repeat_command
from confman_tui.settings.repeat_needs import RepeatNeed
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import described
from confman_tui.systems.refusals import outcome_of
from tests.support.saved_texts import saved_texts
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

TOKEN = "pl4nted-0123456789"
INHERITED = {"SONAR_PROJECT_KEY": "raft-store", "AUTH_SERVER": "http://127.0.0.1", "SERVICE_TOKEN": TOKEN}


def shown_settings(flags, variables=INHERITED):
    """Return the settings as ``--print-config``, the JSON and ``reproduce`` have them."""
    resolved = resolve("bench", flags, variables)
    settings = resolved.settings
    texts = (resolved.explain(), json.dumps(settings.to_redacted_dict()), " ".join(repeat_command(settings)))
    return [hide_in_output(text) for text in texts]


def test_labels_endpoints_and_paths_are_kept():
    flags = {
        "label": "raft-store-main",
        "nodes": "http://127.0.0.1:1,raft-store-2:1",
        "ca-file": "raft-store/ca.pem",
        "system-option": ["mount=raft-store"],
    }
    for text in shown_settings(flags):
        assert "(hidden)" not in text
        assert "http://127.0.0.1:1" in text


@pytest.mark.parametrize("flags", [{"kill-cmd": f"kill-node {TOKEN} {{port}}"}, {"system-option": [f"token={TOKEN}"]}])
def test_commands_and_secret_options_hide_it(flags):
    printed, *saved = shown_settings(flags)
    assert "(hidden)" in printed
    assert not any(TOKEN in text for text in (printed, *saved))


@pytest.mark.parametrize("flag", [name for name in BY_NAME if name.endswith("-cmd")])
def test_of_a_command_only_the_program_is_saved(flag):
    settings = resolve("bench", {}, {}).settings
    settings = replace(settings, **{flag.replace("-", "_"): "A=hunter2 /usr/bin/sshpass -p hunter2 ssh {host}"})
    assert settings.to_redacted_dict()[flag.replace("-", "_")] == "sshpass"
    assert "hunter2" not in " ".join(repeat_command(settings))
    assert flag.replace("-", "_") in list(RepeatNeed)


def test_an_error_that_quotes_a_launch_variable_hides_it():
    with pytest.raises(UsageError) as refused:
        resolve("bench", {"launch-env": [TOKEN]}, INHERITED)
    assert TOKEN not in str(refused.value)


@pytest.mark.parametrize(
    ("flags", "variables"),
    [
        ({"api-key": TOKEN}, {}),
        ({"kill-cmd": f"kill-node --password {TOKEN} {{port}}"}, {}),
        ({}, {"VAULT_TOKEN": TOKEN}),
        ({}, {"AUTH_URL": f"postgres://app:{TOKEN}@db"}),
    ],
)
def test_a_second_reason_makes_it_a_secret_everywhere(flags, variables):
    shown_settings(flags, INHERITED | variables)
    assert hide_in_output(TOKEN) == hide(TOKEN) == "(hidden)"


@pytest.mark.parametrize("system", ["confman", "etcd", "consul", "vault"])
@pytest.mark.parametrize("status", [400, 403, 429, 500, 503])
def test_a_servers_message_hides_it_wherever_the_message_is_cut(system, status):
    remember_inherited(INHERITED)
    for padding in range(0, 120, 5):
        message = f"{'x' * padding} {TOKEN}"
        for body in (message, json.dumps({"title": message, "message": message})):
            text = outcome_of(SYSTEMS[system], status, body.encode()).text
            assert "pl4" not in text + described(status, body.encode())


def test_a_secret_that_is_a_word_does_not_change_what_a_response_means():
    body = b'{"message": "etcdserver: no leader", "code": 14}'
    expected = SYSTEMS["etcd"].outcome(503, body)
    remember(["leader"])
    assert SYSTEMS["etcd"].outcome(503, body) == expected


@pytest.mark.heavy
@pytest.mark.usefixtures("simulation")
async def test_nothing_is_hidden_in_a_run_its_files_or_its_reports(tmp_path, monkeypatch):
    for name, value in {**INHERITED, "BUILDKITE_STEP_KEY": "write-1u"}.items():
        monkeypatch.setenv(name, value)
    folder = tmp_path / "raft-store"
    line = (
        f"--scenario write-1u --duration 3 --faults 'kill leader @1s for 1s' --label raft-store --output-dir {folder}"
    )
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{line} --json --report html --report junit --report markdown", cluster)
    saved = saved_texts(folder)
    assert {"run.json", "events.ndjson.gz"} <= {path.name for path in saved}
    assert [path for path, text in saved.items() if "(hidden)" in text] == []
    assert "(hidden)" not in ended.stdout + ended.stderr
