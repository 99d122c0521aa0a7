"""Link faults on a Confman build, whose stand-in calls its peers with curl: an ordinary client of ``http_proxy``."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.launch.ports import free_ports
from confman_tui.settings.local_cluster.launch_file import load_launch
from tests.support.launches import confman_build, write_program
from tests.support.needed_programs import missing
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.heavy
DOTNET = """
import http.server, json, os, subprocess, sys, threading, time

own = os.environ["publicEndPoint"]

def call(peer):
    while True:
        done = subprocess.run(["curl", "-sf", "-m", "1", peer], capture_output=True)
        with open("calls", "a") as file:
            print(json.dumps([peer.rstrip("/"), done.returncode == 0]), file=file)
        time.sleep(0.3)

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        role = "leader" if own == os.environ["members__0"] else "follower"
        self.send_response(200)
        self.end_headers()
        cluster = {"role": role, "leaderKnown": True, "leader": None, "term": 1}
        self.wfile.write(json.dumps({"status": "ready", "cluster": cluster}).encode())

for name, peer in os.environ.items():
    if name.startswith("members__") and peer != own:
        threading.Thread(target=call, args=(peer,), daemon=True).start()
http.server.ThreadingHTTPServer(("127.0.0.1", int(own.rstrip("/").rpartition(":")[2])), Handler).serve_forever()
"""


@pytest.fixture
def build(tmp_path, monkeypatch):
    """The build, for a user whose own proxy is dead, and is not meant for loopback."""
    if shutil.which("curl") is None:
        missing("no curl on the PATH")
    build, path = confman_build(tmp_path, DOTNET)
    dead = f"http://127.0.0.1:{free_ports(1)[0]}"
    for name, value in {"PATH": path, "http_proxy": dead, "ALL_PROXY": dead, "NO_PROXY": "127.0.0.1"}.items():
        monkeypatch.setenv(name, value)
    return str(build)


def wait_for_links(cluster, working):
    """Wait until the latest calls between the nodes, by their indexes, have succeeded exactly for these pairs."""

    def latest():
        found = {}
        for index, folder in enumerate(cluster.node_folders.values()):
            lines = (folder / "calls").read_text().split("\n")[:-1] if (folder / "calls").exists() else []
            found |= {(index, cluster.urls.index(peer)): ok for peer, ok in map(json.loads, lines)}
        return found

    wanted = {(a, b): {a, b} in working for a in range(3) for b in range(3) if a != b}
    wait_for(lambda: latest() == wanted, f"only the links {working}")


ALL_LINKS = [{0, 1}, {0, 2}, {1, 2}]


def test_links_are_cut_through_the_proxy_while_clients_are_served(build):
    with LaunchedCluster(load_launch(build), relay=True) as cluster:
        first, second, third = cluster.urls
        wait_for_links(cluster, ALL_LINKS)
        cluster.isolate(first)
        wait_for_links(cluster, [{1, 2}])
        assert cluster.wait_ready(DEADLINE_S)
        cluster.heal(first)
        cluster.partition(second, third)
        wait_for_links(cluster, [{0, 1}, {0, 2}])
        cluster.kill(second)
        cluster.restart(second)
        wait_for_links(cluster, ALL_LINKS)


def test_without_the_relay_peers_connect_directly_and_not_through_the_users_proxy(build, monkeypatch):
    monkeypatch.delenv("NO_PROXY")
    with LaunchedCluster(load_launch(build)) as cluster:
        wait_for_links(cluster, ALL_LINKS)
        with pytest.raises(FaultRefusedError, match="started without one"):
            cluster.isolate(cluster.urls[0])


def test_faults_and_latency_are_refused_if_the_traffic_bypasses_the_relay(build):
    with LaunchedCluster(load_launch(build, {"no_proxy": "127.0.0.1"}), rtt_ms=10) as cluster:
        wait_for_links(cluster, ALL_LINKS)
        with pytest.raises(UsageError, match=r"--demo-rtt: no traffic .* has passed the relay"):
            cluster.wait_ready(DEADLINE_S)
        with pytest.raises(FaultRefusedError, match=r"no traffic .* has passed the relay"):
            cluster.isolate(cluster.urls[0])


HIDDEN_NODE = """
import ctypes, pathlib, time

PR_SET_DUMPABLE = 4
ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, 0, 0, 0, 0)  # as the kernel does for a program with a file capability
pathlib.Path("hidden").touch()
time.sleep(600)
"""
CHECK_LINKS = """
import sys
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.settings.local_cluster.launch_file import load_launch
from tests.support.waiting import wait_for

with LaunchedCluster(load_launch(sys.argv[1]), nodes=2, relay=True) as cluster:
    wait_for(lambda: all((folder / "hidden").exists() for folder in cluster.node_folders.values()), "hidden nodes")
    cluster.check_links(cluster.urls[0])
"""


@pytest.mark.linux
def test_sockets_that_are_hidden_from_the_relay_are_named_as_the_cause(tmp_path):
    write_program(tmp_path / "store", HIDDEN_NODE)
    (tmp_path / "s.toml").write_text('system = "etcd"\ncommand = "./store {relay:port}"')
    unprivileged = ["setpriv", "--bounding-set", "-sys_ptrace", "--inh-caps", "-all"] if os.geteuid() == 0 else []
    if unprivileged and shutil.which("setpriv") is None:
        missing("no setpriv on the PATH")
    command = [*unprivileged, sys.executable, "-c", CHECK_LINKS, str(tmp_path / "s.toml")]
    repository = Path(__file__).parents[3]
    done = subprocess.run(command, cwd=repository, capture_output=True, text=True, timeout=2 * DEADLINE_S, check=False)
    assert re.search(r"sockets of store, .*file capability.*plain copy", done.stderr), done.stderr
