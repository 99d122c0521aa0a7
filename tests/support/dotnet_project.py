"""A folder like that of Confman's project, whose build is `dotnet_stand_in`, and nodes that run it."""

import json
import os
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

import psutil

from confman_tui.core.machine.processes import precise_start
from confman_tui.features.ab.copies.store import key_of
from confman_tui.observer.builds.files import FileDigests
from confman_tui.observer.builds.of_process import build_of
from confman_tui.session.saving.cluster_build import cluster_build
from tests.support.server_ports import server_port
from tests.support.waiting import wait_for

_STAND_IN = Path(__file__).with_name("dotnet_stand_in.py")
_PYTHON_PATH = os.pathsep.join([str(Path(__file__).parents[2]), *sys.path])
ASSEMBLY = "bin/Confman.Api.dll"


class ProjectNode:
    def __init__(self, process, port):
        self.process = process
        self.port = port
        self.url = f"http://127.0.0.1:{port}"

    def build(self):
        return build_of(self.process.pid, self.port, FileDigests())

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()


class DotnetProject:
    """Its nodes end with the ``with`` block."""

    def __init__(self, folder):
        self.folder = folder
        self.nodes = []
        self.write(ASSEMBLY, _STAND_IN.read_text())
        self.write("bin/DotNext.dll", "first")
        self.write("bin/Confman.Api.deps.json", {})
        self.write_runtime_properties({"System.GC.Server": True})
        self.write("sdk/dotnet", f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n').chmod(0o755)
        self.variables = {
            "PATH": f"{folder / 'sdk'}{os.pathsep}{os.environ['PATH']}",
            "PYTHONPATH": _PYTHON_PATH,
            "STAND_IN_STARTS": str(folder / "starts.jsonl"),
        }
        """What a program needs to launch the build."""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.stop()

    def write(self, name, content):
        """Write a text or JSON, at a time that is clearly after the start of each running node."""
        for node in self.nodes:
            if node.process.poll() is None:
                time.sleep(max(0.0, precise_start(psutil.Process(node.process.pid)) + 0.05 - time.time()))
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content), encoding="utf-8")
        return path

    def write_runtime_properties(self, properties):
        self.write("bin/Confman.Api.runtimeconfig.json", {"runtimeOptions": {"configProperties": properties}})

    def start(self, *arguments, port=0, serves=False, as_dotnet_run=False, **variables):
        """Start a node in the project's folder, as ``dotnet bin/Confman.Api.dll`` or, like ``dotnet run``, through the
        launcher beside that. The launcher is a copy of Python, which only Linux runs."""
        port = port or server_port()
        command = [str(self.folder / "sdk/dotnet")]
        if as_dotnet_run:
            command = [shutil.copy(Path(sys.executable).resolve(), self.folder / "bin/Confman.Api")]
            variables |= {"PYTHONHOME": sys.base_prefix, "LD_LIBRARY_PATH": f"{sys.base_prefix}/lib"}
        if not serves:
            variables["STAND_IN_IS_MUTE"] = "1"
        command += ["-BS", ASSEMBLY, "--urls", f"http://127.0.0.1:{port}", *arguments]
        variables["PYTHONPATH"] = _PYTHON_PATH
        node = ProjectNode(subprocess.Popen(command, cwd=self.folder, env=variables, stdout=subprocess.PIPE), port)
        self.nodes.append(node)
        assert node.process.stdout.readline() == b"listening\n"
        return node

    def launched_settings(self):
        """Return the settings of each node that a program has launched so far, and its ``code``."""
        path = Path(self.variables["STAND_IN_STARTS"])
        return [json.loads(line) for line in path.read_text().splitlines()] if path.exists() else []


def settings_that_name(port, folder):
    """Return settings that lead to the user's node on this port, and to the user's folder, in every way we know."""
    url = f"http://127.0.0.1:{port}"
    return {
        "members": [f"{url}/"] * 5,
        "publicEndPoint": url,
        "urls": url,
        "Kestrel": {"Endpoints": {"Http": {"Url": url}}},
        "Raft": {"Leader": port, "Join": f"localhost:{port}"},
        "Storage": {"DataPath": str(folder / "data"), "Database": f"Filename={folder}/confman.db"},
        "BlobStore": {"ClusterToken": "token-of-the-user"},
    }


def copy_of(node, copies):
    """Have the store copy the node's build, and return the copy."""
    build = node.build()
    copies.keep([build], [node.url])
    return wait_for(lambda: copies.use(key_of(cluster_build([build]))), "the copy")
