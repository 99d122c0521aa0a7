import subprocess
import sys

import pytest

PROGRAM = """
import os, threading
from pathlib import Path
from confman_tui.core import forced_exit, signals
from confman_tui.storage.files import output_folder

def hang(*_):
    hanging.set()
    threading.Event().wait()

def publish():
    output_folder.publish({Path("source"): Path("target")})

def replace():
    with output_folder.replacing(Path("target")):
        pass

hanging = threading.Event()
os.fchmod = hang
signals.FORCED_EXIT_DELAY_S = 0
threading.Thread(target=%s).start()
hanging.wait()
%s
assert list(Path().glob(".*.part"))
signals.schedule_forced_exit()
hang()
"""


def exit_while_writing(folder, preparation, writer):
    (folder / "source").write_text("new")
    (folder / "target").write_text("old")
    return subprocess.run([sys.executable, "-c", PROGRAM % (writer, preparation)], cwd=folder, timeout=120).returncode


@pytest.mark.parametrize("writer", ["publish", "replace"])
def test_a_half_written_file_is_removed_and_the_earlier_one_stays(tmp_path, writer):
    assert exit_while_writing(tmp_path, "forced_exit.REMOVAL_TIMEOUT_S = 60", writer) == 130
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"source": "new", "target": "old"}


def test_a_hanging_disk_does_not_prevent_the_exit(tmp_path):
    assert exit_while_writing(tmp_path, "Path.unlink = hang", "publish") == 130
