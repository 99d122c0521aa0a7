"""Credentials reach neither child processes nor an unencrypted connection."""

import shlex
import socket
import subprocess
import sys
from contextlib import suppress

import psutil
import pytest

from confman_tui.core.environment import SECRET_VARIABLES
from confman_tui.settings.options import SETTINGS
from tests.support.lying_servers import LyingCluster
from tests.support.program import HEADLESS_DEMO, StartedProgram, environment, run
from tests.support.waiting import DEADLINE_S, wait_for

SECRET = "example-secret"
SECRETS = dict.fromkeys(("CONSUL_HTTP_TOKEN", "ETCDCTL_PASSWORD", "ETCDCTL_USER", "VAULT_TOKEN"), SECRET)


def test_every_secret_setting_is_a_secret_variable():
    assert {setting.env_variable for setting in SETTINGS if setting.secret} <= {*SECRET_VARIABLES}


@pytest.mark.heavy
@pytest.mark.linux
def test_no_child_of_a_run_has_them(tmp_path):
    arguments = [*HEADLESS_DEMO, "--demo-nodes", "1", "--scenario", "write-1u", "--duration", "60"]
    arguments += ["--rate", "10", "--workers", "1"]
    program = StartedProgram(arguments, tmp_path, **SECRETS)
    try:
        program.wait_said(" started")
        children = [child for child in program.family() if child.pid != program.process.pid]
        assert len(children) >= 4  # the node, the observer, the reader and the worker
        for child in children:
            with suppress(psutil.NoSuchProcess):
                assert SECRET not in child.environ().values(), child.cmdline()
    finally:
        program.process.terminate()
        program.wait_end()


@pytest.mark.heavy
def test_what_a_library_starts_does_not_have_them(tmp_path):
    script = (
        "import subprocess, confman_tui.cli as cli, confman_tui.__main__ as program\n"
        "cli.main = lambda: subprocess.run(['env']).returncode\n"
        "program.main()"
    )
    seen = subprocess.check_output([sys.executable, "-c", script], env=environment(tmp_path, **SECRETS), text=True)
    assert "HOME=" in seen
    assert SECRET not in seen


@pytest.mark.heavy
def test_a_fault_command_has_the_other_variables_only(tmp_path):
    seen = tmp_path / "seen"
    command = shlex.join(["sh", "-c", f"env > {seen}", "{port}"])
    with LyingCluster(lambda *_: None) as cluster:
        arguments = ["--headless", "--nodes", cluster.nodes, "--scenario", "write-1u", "--duration", "60"]
        arguments += [
            "--rate",
            "10",
            "--yes",
            "--faults",
            "pause follower @1s for 5s",
            "--pause-cmd",
            command,
            "--resume-cmd",
            "true {port}",
        ]
        program = StartedProgram(arguments, tmp_path, CONSUL_HTTP_ADDR="c.test:8500", **SECRETS)
        try:
            program.wait_said(" started")
            wait_for(lambda: seen.exists() and "CONSUL_HTTP_ADDR" in seen.read_text(), program.said)
        finally:
            program.process.terminate()
            program.wait_end()
    assert SECRET not in seen.read_text()


@pytest.mark.heavy
def test_consuls_token_is_not_sent_in_clear_text(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as server:
        variables = {"CONSUL_HTTP_ADDR": f"http://127.0.0.1:{server.getsockname()[1]}", "CONSUL_HTTP_SSL": "true"}
        run(["status", "--from-env"], tmp_path, CONSUL_HTTP_TOKEN=SECRET, **variables)
        server.setblocking(False)
        received = []
        with suppress(BlockingIOError):
            while True:
                with server.accept()[0] as peer, suppress(ConnectionResetError):
                    peer.settimeout(DEADLINE_S)
                    received.append(peer.recv(9999))
    assert {data[:2] for data in received if data} == {b"\x16\x03"}  # TLS handshakes
