"""The build of real processes. Copies of ``sh`` stand in for a compiled server and for dotnet."""

import asyncio
import os
import shutil
import socket
import subprocess
import sys
import time
from contextlib import ExitStack

import psutil
import pytest

from confman_tui.core.child_process import start as child_process
from confman_tui.core.machine.processes import precise_start
from confman_tui.observer.builds import of_process
from confman_tui.observer.builds.files import FileDigests
from confman_tui.session.monitors.reader_client import ReaderClient

pytestmark = pytest.mark.linux  # macOS does not run copies of its own programs
WAITS = "import sys\nprint(flush=True)\nsys.stdin.read()\n"


class Node:
    """A process that has inherited a listening socket, prints a line, and ends with its input."""

    def __init__(self, stack, folder, words, env):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "pass_fds": [listener.fileno()]}
            self.process = stack.enter_context(subprocess.Popen(words, cwd=folder, env=os.environ | env, **pipes))
        self.process.stdout.readline()

    def build(self):
        return of_process.build_of(self.process.pid, self.port, FileDigests())

    def wait_until_files_are_newer(self):
        while time.time() < precise_start(psutil.Process(self.process.pid)) + 0.05:
            time.sleep(0.01)


@pytest.fixture
def start(tmp_path):
    with ExitStack() as stack:
        yield lambda *words, **env: Node(stack, tmp_path, words, env)


def program(path):
    path.parent.mkdir(exist_ok=True)
    shutil.copy("/bin/sh", path)
    (path.parent / "waits").write_text("echo; read line")
    return str(path), str(path.parent / "waits")


@pytest.fixture
def dotnet_build(tmp_path):
    launcher = program(tmp_path / "bin/Confman.Api")
    for name in ("Confman.Api.dll", "DotNext.dll"):
        (tmp_path / "bin" / name).write_text(name)
    return launcher


def test_a_dotnet_build_is_its_assemblies_however_it_is_started(start, tmp_path, dotnet_build):
    first = start(*dotnet_build).build()
    assert first.hash
    assert first.is_complete
    assert start(*program(tmp_path / "sdk/dotnet"), "bin/Confman.Api.dll").build().hash == first.hash
    (tmp_path / "bin/DotNext.dll").write_text("faster")
    assert start(*dotnet_build).build().hash not in ("", first.hash)


def test_data_logs_and_results_beside_a_build_are_no_part_of_it(start, tmp_path, dotnet_build):
    node = start(*dotnet_build)
    before = node.build()
    node.wait_until_files_are_newer()
    (tmp_path / "bin/data").mkdir()
    for name in ("data/wal", "node.log", "summary.json"):
        (tmp_path / "bin" / name).write_text("new")
    assert node.build().hash == before.hash != ""


def overwrite_keeping_time(folder):
    (folder / "DotNext.dll").write_text("faster")
    os.utime(folder / "DotNext.dll", (1, 1))


def swap_folders(folder):
    folder.rename(folder.with_name("old"))
    folder.with_name("next").rename(folder)


def turn_link(folder):
    folder.with_name("current").unlink()
    folder.with_name("current").symlink_to("next")


@pytest.mark.parametrize("rebuild", [overwrite_keeping_time, swap_folders, turn_link])
def test_files_that_changed_after_the_start_are_not_the_running_build(start, tmp_path, dotnet_build, rebuild):
    shutil.copytree(tmp_path / "bin", tmp_path / "next")
    (tmp_path / "current").symlink_to("bin")
    node = start(*program(tmp_path / "sdk/dotnet"), "current/Confman.Api.dll")
    assert not node.build().is_outdated
    node.wait_until_files_are_newer()
    rebuild(tmp_path / "bin")
    assert (node.build().hash, node.build().is_outdated) == ("", True)


def test_code_that_can_be_reloaded_is_never_complete(start, dotnet_build):
    assert not start(*dotnet_build, DOTNET_MODIFIABLE_ASSEMBLIES="debug").build().is_complete


def test_a_compiled_program_counts_with_its_own_libraries(start, tmp_path):
    server = program(tmp_path / "bin/server")
    alone = start(*server).build()
    assert alone.is_complete
    assert start(*program(tmp_path / "copy/renamed")).build().hash == alone.hash
    libm = next(part.path for part in psutil.Process().memory_maps() if "/libm.so" in part.path)
    library = shutil.copy(libm, tmp_path / "libraft.so")
    assert start(*server, LD_PRELOAD=str(library)).build().hash not in ("", alone.hash)


@pytest.mark.parametrize(("imported", "is_complete"), [("json", True), ("msgspec", False)])
def test_a_script_counts_and_not_its_interpreter(start, tmp_path, imported, is_complete):
    (tmp_path / "node.py").write_text(f"import store\n{WAITS}")
    builds = []
    for version in (1, 2):
        (tmp_path / "store.py").write_text(f"def load():\n    import {imported}\n    return {version}\n")
        builds.append(start(sys.executable, "-BS", "node.py").build())
    assert builds[0].hash != builds[1].hash
    assert builds[0].is_complete is is_complete


def test_an_interpreter_without_a_script_has_no_hash(start, tmp_path):
    (tmp_path / "node.py").write_text(WAITS)
    build = start(sys.executable, "-BS", "-m", "node", "node.py").build()
    assert (build.hash, build.is_complete) == ("", False)


def test_a_forwarder_or_a_process_on_another_port_is_not_the_node(start, tmp_path):
    assert start(*program(tmp_path / "socat")).build() is None
    node = start(*program(tmp_path / "server"))
    assert of_process.build_of(node.process.pid, 1, FileDigests()) is None


def test_the_node_behind_a_wrapper_counts(start, dotnet_build):
    node = start(*dotnet_build)
    assert of_process.build_of(os.getpid(), node.port, FileDigests()).pid == node.process.pid


@pytest.mark.parametrize("limit", ["MAX_FILES", "MAX_BYTES"])
def test_a_huge_build_is_not_read(start, dotnet_build, monkeypatch, limit):
    monkeypatch.setattr(of_process, limit, 1)
    assert start(*dotnet_build).build().hash == ""


@pytest.mark.heavy
async def test_the_reader_reports_the_build_of_each_new_process(start, tmp_path, dotnet_build):
    reader = ReaderClient(lambda event: None, time.time, child_process.start)
    reader.start({}, ())
    try:
        for version in ("first", "second"):
            (tmp_path / "bin/DotNext.dll").write_text(version)
            node = start(*dotnet_build)
            url = f"http://127.0.0.1:{node.port}"
            reader.update(pids={url: node.process.pid}, responding=(url,))
            while url not in reader.builds or reader.builds[url].pid != node.process.pid:
                await asyncio.sleep(0.05)
                await reader.read_now()
            assert reader.builds[url].hash == node.build().hash != ""
    finally:
        await reader.stop()
