"""Launched nodes: how they are started, signalled and ended, and how their crashes are explained."""

import json
import os
import signal
import subprocess
import sys
from contextlib import nullcontext

import psutil
import pytest

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.etcd import EtcdCluster
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.launch.node_exit import exit_reason
from confman_tui.settings import resolve
from confman_tui.settings.command_table import BENCH
from confman_tui.settings.local_cluster.launch_file import load_launch
from confman_tui.start_checks import check_settings
from tests.support.launches import CRASH_CAUSE, CRASH_LOG, confman_build, write_program
from tests.support.program import environment, runs
from tests.support.waiting import DEADLINE_S, wait_for

SERVER = """
import http.server, json, os, subprocess, sys

plain = subprocess.Popen(["sleep", "600"], env={"PATH": os.environ["PATH"]})
daemon = subprocess.Popen(["sleep", "600"], start_new_session=True)
with open("pids.tmp", "w") as file:
    json.dump([os.getpid(), plain.pid, daemon.pid], file)
os.rename("pids.tmp", "pids")

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        ready = os.path.exists("initialized") or "--needs-setup" not in sys.argv
        cluster = {"role": "leader" if ready else "follower", "leaderKnown": ready, "leader": None, "term": 1}
        self.send_response(200 if ready else 503)
        self.end_headers()
        self.wfile.write(json.dumps({"status": "ready" if ready else "not_ready", "cluster": cluster}).encode())

http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
"""
"""One node with two children: one has lost its environment, and one has left its process group."""


def launch_file(folder, command="./server {port}", more=""):
    write_program(folder / "server", SERVER)
    (path := folder / "one.toml").write_text(f'system = "confman"\nnodes = 1\ncommand = "{command}"\n{more}')
    return str(path)


def family_of(cluster):
    assert cluster.wait_ready(DEADLINE_S)
    return json.loads((cluster.data_folder / "node-1" / "pids").read_text())


@pytest.mark.heavy
def test_confman_is_started_as_its_manual_says(tmp_path, monkeypatch):
    build, path = confman_build(tmp_path)
    inherited = {"ASPNETCORE_ENVIRONMENT": "node1", "CONFMAN_NODE_ID": "1", "members__7": "x", "DOTNET_ROOT": "/opt"}
    of_other_nodes = {"DOTNET_ENVIRONMENT": "node1", "ASPNETCORE_members__8": "x", "Kestrel__Endpoints__A__Url": "x"}
    inherited |= of_other_nodes
    for name, value in {"PATH": path, "CONFMAN_BENCH_API_KEY": "ours", **inherited}.items():
        monkeypatch.setenv(name, value)
    with LaunchedCluster(load_launch(str(build), {"Raft__SnapshotInterval": "3000"})) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        started = {url: json.loads((one / "started.json").read_text()) for url, one in cluster.node_folders.items()}
        folders = {url: str(one.resolve()) for url, one in cluster.node_folders.items()}
    (token,) = {node["env"]["BlobStore__ClusterToken"] for node in started.values()}
    assert len(token) >= 32
    assert len(set(folders.values())) == 3
    for url, node in started.items():
        assert node["argv"] == [f"{build}/Confman.Api.dll", "--urls", url, "--contentRoot", str(build)]
        variables = node["env"]
        assert (
            node["cwd"] == os.path.realpath(variables["HOME"]) == os.path.realpath(variables["TMPDIR"]) == folders[url]
        )
        assert variables["publicEndPoint"] == f"{url}/"
        members = {name: value for name, value in variables.items() if name.startswith("members__")}
        assert members == {f"members__{index}": f"{one}/" for index, one in enumerate(started)}
        assert (variables["Raft__SnapshotInterval"], variables["DOTNET_ROOT"]) == ("3000", "/opt")
        assert not {"ASPNETCORE_ENVIRONMENT", "CONFMAN_NODE_ID", "CONFMAN_BENCH_API_KEY"} & variables.keys()
        assert not of_other_nodes.keys() & variables.keys()
        assert not os.path.lexists(node["cwd"])


def test_confman_without_dotnet(tmp_path, monkeypatch):
    build, _ = confman_build(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    cluster = LaunchedCluster(load_launch(str(build)))
    with pytest.raises(UsageError, match="no dotnet on the PATH"):
        cluster.start()
    assert cluster.data_folder is None


def test_a_program_that_is_not_etcd_is_pointed_to_launch_files(tmp_path):
    spec = load_launch(str(write_program(tmp_path / "server", "raise SystemExit('unknown flag')")))
    with (
        EtcdCluster(1, spec=spec) as cluster,
        pytest.raises(ClusterError, match=r"unknown flag .* needs a launch file"),
    ):
        cluster.wait_ready(DEADLINE_S)


def test_a_crash_at_the_start_is_told_with_its_cause_although_the_exit_code_is_0(tmp_path, monkeypatch):
    build, path = confman_build(tmp_path)
    monkeypatch.setenv("PATH", path)
    with (
        LaunchedCluster(load_launch(str(build), {"CRASH": "start"}), 1) as cluster,
        pytest.raises(ClusterError) as caught,
    ):
        cluster.wait_ready(DEADLINE_S)
    assert str(caught.value).endswith(f"ended at once: {CRASH_CAUSE} (exit code 0).")


@pytest.mark.parametrize(
    ("log", "code", "reason"),
    [
        (CRASH_LOG, 0, f"{CRASH_CAUSE} (exit code 0)"),
        (CRASH_LOG, -signal.SIGKILL, "killed by SIGKILL"),
        ("", 3, "it left no message (exit code 3)"),
        ("starting\nusage: server PORT\n", 2, "usage: server PORT (exit code 2)"),
        (
            "Unhandled exception. System.OutOfMemoryException: no\n   at Main()\n",
            -signal.SIGABRT,
            "Unhandled exception. System.OutOfMemoryException: no (killed by SIGABRT)",
        ),
        (
            "panic: runtime error: index out of range\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:5 +0x1d\n",
            2,
            "panic: runtime error: index out of range (exit code 2)",
        ),
        (
            '{"level":"fatal","msg":"discovery failed","error":"no peer"}\n{"level":"info","msg":"closed"}\n',
            1,
            "discovery failed: no peer (exit code 1)",
        ),
        (
            "Traceback (most recent call last):\n  File \"a.py\", line 1, in <module>\n    b()\nKeyError: 'term'\n",
            1,
            "KeyError: 'term' (exit code 1)",
        ),
        (
            "    2026-01-01T10:00:00.000Z [ERROR] agent: \x1b[31mport in use\x1b[0m\n"
            "    2026-01-01T10:00:00.001Z [INFO]  agent: Exit code: code=1\n",
            1,
            "port in use; its last line: Exit code: code=1 (exit code 1)",
        ),
    ],
)
def test_an_exit_is_explained_by_the_last_error_not_by_the_stack_trace(tmp_path, log, code, reason):
    earlier = "[2026-01-01T09:00:00.000Z FTL] of the process before\n"
    (tmp_path / "node.log").write_text(earlier + log)
    assert exit_reason(tmp_path, code, len(earlier)) == reason


@pytest.mark.heavy
def test_faults_and_the_end_reach_all_processes_of_a_node(tmp_path):
    def all_stopped(pids, stopped):
        return all((psutil.Process(pid).status() == psutil.STATUS_STOPPED) == stopped for pid in pids)

    with LaunchedCluster(load_launch(launch_file(tmp_path))) as cluster:
        (node,), first = cluster.urls, family_of(cluster)
        cluster.pause(node)
        wait_for(lambda: all_stopped(first, True))
        cluster.resume(node)
        wait_for(lambda: all_stopped(first, False))
        with pytest.raises(FaultRefusedError, match="is the only node"):
            cluster.isolate(node)
        cluster.kill(node)
        assert not any(map(runs, first))
        cluster.restart(node)
        second = family_of(cluster)
        shutdown = cluster.terminate(node)
        wait_for(lambda: shutdown.returned)
        assert not any(map(runs, second))
        assert cluster.take_ended() == ()

        cluster.restart(node)
        third = family_of(cluster)
        os.kill(third[0], signal.SIGKILL)
        (crash,) = wait_for(cluster.take_ended)
        assert crash.reason == f"node-{cluster.urls.index(node) + 1} exited unexpectedly: killed by SIGKILL"
        assert not any(map(runs, third))
        cluster.restart(node)
        last = family_of(cluster)
    assert not any(map(runs, last))


PROGRAM = """
import signal, sys
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.settings.local_cluster.launch_file import load_launch
cluster = LaunchedCluster(load_launch(sys.argv[1]))
cluster.start()
cluster.wait_ready(60)
cluster.pause(cluster.urls[0])
print((cluster.data_folder / "node-1" / "pids").read_text(), flush=True)
signal.pause()
"""


@pytest.mark.heavy
def test_after_sigkill_of_the_program_no_child_of_a_node_and_no_folder_is_left(tmp_path):
    (temporary := tmp_path / "temporary").mkdir()
    command = [sys.executable, "-c", PROGRAM, launch_file(tmp_path)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, env=environment(tmp_path, TMPDIR=str(temporary))) as program:
        pids = json.loads(program.stdout.readline())
        assert list(map(runs, pids)) == [True, True, True]
        program.kill()
    wait_for(lambda: not any(map(runs, pids)), "all processes ended")
    wait_for(lambda: not list(temporary.iterdir()), "the folder removed")


@pytest.mark.heavy
def test_files_are_written_and_the_setup_runs_once_without_the_address_of_another_cluster(tmp_path, monkeypatch):
    monkeypatch.setenv("CONSUL_HTTP_ADDR", "127.0.0.1:1")
    more = 'setup = ["sh", "-c", "echo $WHO$CONSUL_HTTP_ADDR >> {dir}/initialized"]\n'
    more += '[env]\nWHO = "{name}"\n[files]\n"etc/a" = "{port}"'
    with LaunchedCluster(load_launch(launch_file(tmp_path, "./server {port} --needs-setup", more))) as cluster:
        assert cluster.wait_ready(DEADLINE_S)
        assert cluster.wait_ready(DEADLINE_S)
        ((url, folder),) = cluster.node_folders.items()
        assert (folder / "initialized").read_text() == "node-1\n"
        assert url.endswith(":" + (folder / "etc" / "a").read_text())


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("command", "more", "error", "words"),
    [
        ("server", "", UsageError, r"no server on the PATH; for one beside it, write \./server"),
        ("./gone", "", UsageError, "gone is not an executable file"),
        ("sh -c 'echo error: $A; exit 65'", '[env]\nA = "{secret}"', ClusterError, r"error: \(hidden\) \(exit code 65"),
        ("./server {port}", "setup = \"sh -c 'echo no; exit 1'\"", ClusterError, r"setup .* failed: no \(exit code 1"),
        ("sleep 600", "start_timeout = 1", ClusterError, r"not ready within 1 s .* does not respond"),
    ],
)
def test_a_cluster_that_does_not_start_says_why(tmp_path, command, more, error, words):
    cluster = LaunchedCluster(load_launch(launch_file(tmp_path, command, more)))
    with pytest.raises(error, match=words), cluster:
        cluster.wait_ready(DEADLINE_S)
    assert (cluster.pids, cluster.data_folder) == ({}, None)


@pytest.mark.parametrize(("nodes", "is_refused"), [(1, True), (3, False), (5, False)])
def test_a_build_whose_own_members_would_outlast_ours_is_refused(tmp_path, nodes, is_refused):
    build, _ = confman_build(tmp_path)
    (build / "appsettings.json").write_text(json.dumps({"Members": ["http://127.0.0.1:1/"] * 3}))
    resolved = resolve(BENCH, {"launch": str(build), "demo-nodes": str(nodes)}, {}, tmp_path / "no-settings.toml")
    with pytest.raises(UsageError, match="has 3 members, so 1 node would contact") if is_refused else nullcontext():
        check_settings(resolved)
