"""What surrounds a launched node's start: its limits, its output, its hooks, and the explanation of a failure."""

import os
import resource
import socket
import sys

import psutil
import pytest

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.secret import hide
from confman_tui.launch import ports, process_tree
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.launch.node_exit import last_error
from confman_tui.settings.local_cluster.launch_file import load_launch
from tests.support.launches import write_program
from tests.support.waiting import DEADLINE_S, wait_for

SERVER = """
import http.server, json, os, resource, sys

print("open files:", resource.getrlimit(resource.RLIMIT_NOFILE)[0], os.environ.get("GREETING"))
if os.path.exists("unsealed"):
    os.remove("unsealed")

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        ready = os.path.exists("unsealed") or "--sealed" not in sys.argv
        cluster = {"role": "leader" if ready else "follower", "leaderKnown": ready, "leader": None, "term": 1}
        self.send_response(200 if ready else 503)
        self.end_headers()
        self.wfile.write(json.dumps({"status": "ready" if ready else "not_ready", "cluster": cluster}).encode())

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
"""
USAGE = "  --data-dir\n    Path to the data.\n  --on-error string\n    What to do.\nCAUTIOUS with unsafe flag!\n"


def cluster_of(folder, command, more=""):
    write_program(folder / "server", SERVER)
    (folder / "one.toml").write_text(f"system = 'confman'\nnodes = 1\ncommand = '''{command}'''\n{more}")
    cluster = LaunchedCluster(load_launch(str(folder / "one.toml")))
    cluster.results_folder = folder / "results"
    return cluster


@pytest.mark.heavy
def test_a_node_gets_its_variable_and_more_open_files_and_its_buffered_line_is_logged_at_once(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    cluster, limits = (
        cluster_of(tmp_path, "GREETING=to-{name} ./server {port}"),
        resource.getrlimit(resource.RLIMIT_NOFILE),
    )
    resource.setrlimit(resource.RLIMIT_NOFILE, (256, limits[1]))
    try:
        cluster.start()
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    with cluster:
        log = cluster.data_folder / "node-1" / "node.log"
        limit, greeting = wait_for(lambda: log.read_text().partition("\n")[1] and log.read_text()).split()[2:4]
    assert (int(limit) > 256, greeting) == (True, "to-node-1")


@pytest.mark.heavy
def test_after_start_is_repeated_after_each_start_and_setup_hands_over_the_api_key(tmp_path):
    more = """setup = ["sh", "-c", "echo s3cret-key > {api_key_file}"]
after_start = ["sh", "-c", "cd {setup_dir}; echo >> tries; test $(wc -l < tries) != 1 && touch {dir}/unsealed"]"""
    with cluster_of(tmp_path, "./server {port} --sealed", more) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        assert (cluster.issued_api_key, hide("a s3cret-key")) == ("s3cret-key", "a (hidden)")
        tries, (node,) = cluster.data_folder / "setup" / "tries", cluster.urls
        assert tries.read_text() == "\n" * 2
        cluster.kill(node)
        cluster.restart(node)
        wait_for(lambda: cluster.take_ended() == () and tries.read_text() == "\n" * 3)
        assert cluster.wait_ready(DEADLINE_S)


@pytest.mark.heavy
def test_a_failed_start_keeps_the_logs_without_filled_in_secrets(tmp_path):
    more = '[env]\nDB_PASSWORD = "horse-{name}"\n[files]\nconf = "token = staple-{number}"'
    command = """sh -c 'echo first; echo "error: $DB_PASSWORD $(cat conf)"; exit 1' """
    with cluster_of(tmp_path, command, more) as cluster, pytest.raises(ClusterError) as caught:
        cluster.wait_ready(DEADLINE_S)
    (kept,) = (tmp_path / "results" / "node-logs").iterdir()
    assert str(caught.value).endswith(f"error: (hidden) token = (hidden) (exit code 1). The logs are in {kept}")
    assert (kept / "node-1.log").read_text() == "first\nerror: (hidden) token = (hidden)\n"


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("command", "script", "said"),
    [
        ("./node", b"#!/bin/sh\r\nexit 1\r\n", "has Windows line ends"),
        ("./node", b"#!/usr/bin/env python3\r\n", "has Windows line ends"),
        ("sh {here}/node", b"exit 1\r\n", "has Windows line ends"),
        ("./node", b"\xef\xbb\xbf#!/bin/sh\n", "byte order mark"),
        ("./node", b"#!/gone/sh\n", "names the interpreter /gone/sh"),
        ("./node", b"exit 1\n", "needs a first line such as #!/bin/sh"),
        (f"{sys.executable} node", b"", "write {here}/node"),
        ("'.\\node'", b"", "is a Windows path"),
        ("export A", b"", "no shell runs the command, so export"),
        ("./node ${HOME}", b"#!/bin/sh\nexit 1\n", "is not replaced"),
    ],
)
def test_a_habit_that_does_not_work_is_named(tmp_path, command, script, said):
    (tmp_path / "node").write_bytes(script)
    (tmp_path / "node").chmod(0o755)
    with pytest.raises((UsageError, ClusterError)) as caught, cluster_of(tmp_path, f" {command} ") as cluster:
        cluster.wait_ready(DEADLINE_S)
    assert said in str(caught.value)


@pytest.mark.parametrize(
    ("log", "cause"),
    [
        (f"flag provided but not defined: -x\nUsage:\n{USAGE}", "flag provided but not defined: -x"),
        (f'Error: unknown flag: --x\nUsage:\n{USAGE}Use "s --help" for more.\n', "Error: unknown flag: --x"),
        ("usage: s [-h]\n   [--y]\ns: error: unrecognized arguments: --x\n", "s: error: unrecognized arguments: --x"),
        ("error: no '--x'\n\nUsage: s [OPTIONS]\n\nFor more information, try '--help'.\n", "error: no '--x'"),
        ("s: bad port\nTry 's --help' for more information.\n", "s: bad port"),
        (
            "thread 'main' panicked at a.rs:2:5:\nno disk\nnote: run with `RUST_BACKTRACE=1` to display a backtrace\n",
            "thread 'main' panicked at a.rs:2:5: no disk",
        ),
        (
            "==> Error parsing c: 1 error occurred:\n\t* invalid key x\n\n",
            "==> Error parsing c: 1 error occurred: * invalid key x",
        ),
        (
            "a.StartException: no\n\tat a.B(B.java:1)\nCaused by: a.BindException: in use\n",
            "Caused by: a.BindException: in use",
        ),
        ("Error: in use\n    at listen (net:1)\n}\n\nNode.js v20.1.0\n", "Error: in use"),
        ("ERRO[0000] no journal      file=a\nINFO[0001] stopped\n", "no journal file=a; its last line: stopped"),
        ("\x1b[31mFATA\x1b[0m[2026-01-01T00:00:00Z] no disk\nINFO[0001] stopped\n", "no disk"),
        ("PANI[0000] no disk\npanic: (*logrus.Entry) 0xc000\n\ngoroutine 1 [running]:\n", "no disk"),
        ("3:04PM PNC no disk\n3:04PM INF stopped\n", "no disk"),
        ("2026-01-01T00:00:00.000Z\tfatal\tno disk\n2026-01-01T00:00:00.000Z\tinfo\tstopped\n", "no disk"),
        ("Jan  2 15:04:05.000 ERR no disk\nJan  2 15:04:05.000 INF stopped\n", "no disk; its last line: stopped"),
        ("opening\nOSError(28, 'No space')\n", "OSError(28, 'No space')"),
        ("opening\nErr(NoSpace)\nstack backtrace:\n   0: rust_begin_unwind\n   1: main\n", "Err(NoSpace)"),
        (
            "Error: no start\n\nCaused by:\n    0: no log\n    1: full\n\nStack backtrace:\n   0: main\n",
            "Error: no start; its last line: 1: full",
        ),
        ("usage: 3 of 4 GB\nopening\nFATAL no space\n", "FATAL no space"),
    ],
)
def test_the_cause_is_quoted_not_the_usage_text_or_a_hint(tmp_path, log, cause):
    (tmp_path / "log").write_text(log)
    assert last_error(tmp_path / "log") == cause


def test_a_port_with_a_listener_is_taken_even_where_binding_it_succeeds(monkeypatch):
    class BsdSocket(socket.socket):
        def bind(self, address):
            """With SO_REUSEADDR, loopback can be bound beside a server on all addresses."""

    with socket.create_server((ports.HOST, 0)) as server:
        monkeypatch.setattr(socket, "socket", BsdSocket)
        with pytest.raises(UsageError, match="in use"):
            ports.check_free(server.getsockname()[1])


def test_a_process_whose_variables_cannot_be_read_is_still_found_by_its_group(tmp_path, monkeypatch):
    def environ(process):
        raise SystemError

    monkeypatch.setattr(psutil.Process, "environ", environ)
    assert os.getpid() in [process.pid for process in process_tree.processes_of(tmp_path, os.getpgrp())]
