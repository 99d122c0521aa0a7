"""Crashes during a shutdown or a start, and a full disk."""

import sys
from contextlib import contextmanager

import pytest

from confman_tui.checks.crashes import crashes_finding
from confman_tui.checks.data_location import full_disk_finding
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.faults.control import CrashAtStartError, CrashPhase, EndedNode, FullDisk
from confman_tui.launch.failures.disk_monitor import DiskMonitor
from confman_tui.launch.failures.shutdown import fatal_line
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.settings.local_cluster.launch_file import load_launch
from tests.support.waiting import DEADLINE_S, wait_for

MB = 2**20
SERVER = """
import os, resource, signal, time

def shut_down(*_):
    {action}

resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
signal.signal(signal.SIGTERM, shut_down)
print("FATAL before the signal", flush=True)
while True:
    time.sleep(0.05)
"""
SEGFAULT = "os.kill(os.getpid(), signal.SIGSEGV)"
AFTER_SHELL = "while os.getppid() == os.getpgrp(): time.sleep(0.01)\n    "


def cluster_of(folder, script):
    (folder / "node.sh").write_text(script)
    (folder / "one.toml").write_text("system = 'confman'\nnodes = 1\ncommand = 'sh {here}/node.sh'")
    cluster = LaunchedCluster(load_launch(str(folder / "one.toml")))
    cluster.results_folder = folder / "results"
    return cluster


@contextmanager
def running_node(folder, action, script="exec {}"):
    (folder / "server.py").write_text(SERVER.format(action=action))
    with cluster_of(folder, script.format(f"'{sys.executable}' '{folder}/server.py'")) as cluster:
        wait_for(lambda: "signal\n" in (cluster.data_folder / "node-1" / "node.log").read_text())
        yield cluster, cluster.urls[0]


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("script", "action", "causes"),
    [
        ("exec {}", SEGFAULT, ["killed by SIGSEGV"]),
        ("exec {}", "print('panic: closed twice', flush=True); os._exit(0)", ["panic: closed twice"]),
        ("exec {}", "print('ERROR peer is gone', flush=True); os._exit(1)", []),
        pytest.param("{}; true", AFTER_SHELL + SEGFAULT, ["killed by SIGSEGV"], marks=pytest.mark.linux),
        ("{} | cat", "os._exit(1)", []),
    ],
)
def test_a_signal_or_fatal_line_after_sigterm_is_a_crash_even_if_the_node_restarts_at_once(
    tmp_path, script, action, causes
):
    with running_node(tmp_path, action, script) as (cluster, node):
        shutdown = cluster.terminate(node)
        wait_for(lambda: shutdown.returned)
        cluster.restart(node)
        crashes = cluster.take_ended()
    assert [crash.cause for crash in crashes] == causes
    assert all(crash.phase is CrashPhase.SHUTDOWN and crash.kept_logs.is_dir() for crash in crashes)


@pytest.mark.heavy
def test_our_kill_after_a_slow_stop_is_not_a_crash(tmp_path):
    with running_node(tmp_path, "pass") as (cluster, node):
        cluster.terminate(node)
        cluster.kill(node)
        assert cluster.take_ended() == ()


@pytest.mark.parametrize(
    ("line", "is_fatal"),
    [
        ("fatal error: concurrent map writes", True),
        ('{"level":"panic","msg":"bad index"}', True),
        ("2026/01/02 10:00:00 panic: nil map", True),
        ("thread 'main' panicked at src/log.rs:3:5:", True),
        ("node.sh: line 3:  4711 Segmentation fault      (core dumped) ./server", True),
        ("Aborted (core dumped)", True),
        ("Aborted 3 requests", False),
        ("critical section left", False),
        ("[INFO] check is now CRITICAL", False),
        ("[ERROR] non-fatal: connection closed", False),
        ("no fatal error: all is saved", False),
        ("Terminated", False),
    ],
)
def test_only_a_panic_or_fatal_line_counts(line, is_fatal):
    assert bool(fatal_line(["stopping", line])) is is_fatal


@pytest.mark.parametrize(("as_trial", "codes"), [(False, (0, 0)), (True, (4, 11))])
def test_a_crash_in_a_shutdown_and_a_full_disk_change_only_the_exit_code_of_a_trial(as_trial, codes):
    ended = EndedNode("http://a:1", "", "", cause="panic", phase=CrashPhase.SHUTDOWN)
    crash = crashes_finding([ended], 3, launched=True, as_trial=as_trial)
    full = full_disk_finding(FullDisk(1.0, "/data", 0, False), as_trial=as_trial)
    assert (crash.exit_code, full.exit_code) == codes
    assert crash.affects_verdict
    assert full.affects_verdict


@pytest.mark.heavy
@pytest.mark.parametrize(("line", "is_crash"), [("panic: two votes", True), ("bind: address already in use", False)])
def test_a_failed_start_is_a_crash_unless_a_port_was_taken(tmp_path, line, is_crash):
    with cluster_of(tmp_path, f"echo {line}; exit 1") as cluster, pytest.raises(ClusterError, match=line) as raised:
        cluster.wait_ready(DEADLINE_S)
    assert isinstance(raised.value, CrashAtStartError) is is_crash


@pytest.mark.parametrize(
    ("free_bytes", "free_inodes", "logged", "is_full"),
    [
        (0, 1000, "", True),
        (5000 * MB, 0, "", True),
        (40 * MB, 1000, "fallocate: No space left on device", True),
        (40 * MB, None, "", False),
        (5000 * MB, 1000, "No space left on device", False),
    ],
)
def test_a_full_disk_is_remembered_and_a_log_alone_does_not_prove_one(
    tmp_path, free_bytes, free_inodes, logged, is_full
):
    log = tmp_path / "node.log"
    watch = DiskMonitor(tmp_path, [log])
    log.write_text(logged)
    watch.record(free_bytes, free_inodes)
    watch.record(5000 * MB, 1000)
    assert (watch.latest is not None) is is_full


@pytest.mark.parametrize("name", ["consul", "vault"])
def test_the_name_of_a_system_points_to_its_launch_file(name):
    with pytest.raises(UsageError, match=f"needs a launch file; save {name}.toml"):
        load_launch(name)
