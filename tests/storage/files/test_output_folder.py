"""What a full disk, a read-only folder or a kill leaves behind."""

import errno
import os
import resource
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from confman_tui.core.errors import ResultsError
from confman_tui.history.write_verdict import Verification
from confman_tui.storage.files.output_folder import check_writable, os_error_text, path_of, publish, remove, replacing
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.files.timeline_csv import TimelineWriter
from tests.support import result_samples


def _dead_pid():
    process = subprocess.Popen([sys.executable, "-c", ""])
    process.wait()
    return process.pid


def _write(path, text):
    with replacing(path) as stream:
        stream.write(text)
    return path


def test_a_link_leads_on_to_the_file_that_is_written(tmp_path):
    real, link = tmp_path / "folder" / "report.html", tmp_path / "link.html"
    real.parent.mkdir()
    link.symlink_to(real)
    for text in ("new", "newer"):  # its target is missing at first
        _write(link, text)
        assert link.is_symlink()
        assert real.read_text() == text
    assert sorted(tmp_path.rglob("*")) == [real.parent, real, link]


def test_a_pipe_a_device_and_the_own_output_are_written_to(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    near, far = os.openpty()
    try:
        _write(pipe, "to the pipe")
        assert os.read(reader, 100) == b"to the pipe"
        _write(Path(os.ttyname(far)), "to the device")
        assert os.read(near, 100) == b"to the device"
    finally:
        for number in (reader, near, far):
            os.close(number)
    assert pipe.is_fifo()
    log = tmp_path / "log"
    write = "from pathlib import Path; from confman_tui.storage.files.output_folder import replacing\n"
    write += "with replacing(Path('/dev/stdout')) as stream: stream.write('report')\nprint(', said')"
    with log.open("a") as stream:
        stream.write("earlier, ")
        stream.flush()
        subprocess.run([sys.executable, "-c", write], stdout=stream, check=True)
    assert log.read_text() == "earlier, report, said\n"


def test_a_new_results_folder_has_only_its_gitignore(tmp_path):
    check_writable(tmp_path / "results")
    assert [path.name for path in (tmp_path / "results").iterdir()] == [".gitignore"]


def test_the_folder_is_made_and_left_empty(tmp_path):
    folder = tmp_path / "a" / "b"
    check_writable(folder)
    assert list(folder.iterdir()) == []


def test_a_file_in_the_folders_place(tmp_path):
    file = tmp_path / "results"
    file.write_text("kept")
    for folder in (file, file / "below"):
        with pytest.raises(ResultsError, match=f"{file}.*(is a file|not a directory)") as caught:
            check_writable(folder)
        assert caught.value.exit_code == 2
    assert file.read_text() == "kept"


@pytest.mark.linux
def test_a_folder_that_can_not_be_written(tmp_path):
    """/proc refuses files even to root, as a read-only mount does."""
    with pytest.raises(ResultsError, match="--output-dir: results can't be written to /proc/self"):
        check_writable(Path("/proc/self"))
    with pytest.raises(ResultsError, match="/proc/nothing"):
        check_writable(Path("/proc/nothing"))


@pytest.mark.skipif(os.geteuid() == 0, reason="permissions don't bind root")
def test_a_read_only_folder(tmp_path):
    tmp_path.chmod(0o500)
    try:
        with pytest.raises(ResultsError, match="permission denied"):
            check_writable(tmp_path)
    finally:
        tmp_path.chmod(0o700)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_a_read_only_folder_as_another_user():
    """The same where the tests run as root: a child process gives up root's rights."""
    code = (
        "import os, sys; from pathlib import Path\n"
        "from confman_tui.storage.files.output_folder import ResultsError, check_writable\n"
        "os.setgroups([]); os.setgid(65534); os.setuid(65534)\n"
        "try: check_writable(Path(sys.argv[1]))\n"
        "except ResultsError as error: print(error)"
    )
    with TemporaryDirectory() as folder:
        Path(folder).chmod(0o755)
        done = subprocess.run([sys.executable, "-c", code, folder], capture_output=True, text=True, check=True)
    assert done.stdout == f"--output-dir: results can't be written to {folder}: permission denied\n"


def test_full_disk_in_words():
    assert os_error_text(OSError(errno.ENOSPC, "No space left on device")) == "the disk is full"
    assert os_error_text(OSError(errno.EROFS, "Read-only file system")) == "the file system is read-only"
    assert os_error_text(OSError(errno.EIO, "Input/output error")) == "input/output error"


def test_a_disk_that_fills_up_keeps_the_earlier_file(tmp_path):
    """A real limit of the kernel on the size of files (EFBIG) stands for a full disk: the write fails half-way."""
    path = _write(tmp_path / "small-write-1u_summary.json", "earlier")
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    handler = signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, before[1]))
    try:
        with pytest.raises(ResultsError, match=r"summary.json can't be written: file too large"):
            _write(path, "x" * 1_000_000)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
        signal.signal(signal.SIGXFSZ, handler)
    assert path.read_text() == "earlier"
    assert [entry.name for entry in tmp_path.iterdir()] == [path.name]


def test_a_kill_while_writing_keeps_the_earlier_file_and_the_next_start_sweeps(tmp_path):
    path = _write(tmp_path / "small-write-1u_summary.json", "earlier")
    code = (
        "import os, signal, sys; from pathlib import Path\n"
        "from confman_tui.storage.files.output_folder import replacing, scratch_folder\n"
        "scratch_folder(Path(sys.argv[1]).parent).mkdir()\n"
        "with replacing(Path(sys.argv[1])) as stream:\n"
        "    stream.write('half'); stream.flush(); os.kill(os.getpid(), signal.SIGKILL)"
    )
    done = subprocess.run([sys.executable, "-c", code, str(path)], check=False)
    assert done.returncode == -signal.SIGKILL
    assert path.read_text() == "earlier"
    assert len(list(tmp_path.iterdir())) == 3
    check_writable(tmp_path)
    assert [entry.name for entry in tmp_path.iterdir()] == [path.name]


def test_cleanup_spares_live_processes_and_foreign_files(tmp_path):
    mine, dead = os.getpid(), _dead_pid()
    for name in (f".a.json.{mine}.part", ".a.json.x.part", ".part", "a.part", f".a.json.{dead}.part"):
        (tmp_path / name).write_text("")
    for name in (f".confman-tui-{mine}", ".confman-tui-other", f".confman-tui-{dead}"):
        (tmp_path / name).mkdir()
    check_writable(tmp_path)
    assert {entry.name for entry in tmp_path.iterdir()} == {
        f".a.json.{mine}.part",
        ".a.json.x.part",
        ".part",
        "a.part",
        f".confman-tui-{mine}",
        ".confman-tui-other",
    }


def test_results_can_be_read_by_others(tmp_path):
    mask = os.umask(0o022)
    try:
        path = _write(tmp_path / "a.json", "{}")
    finally:
        os.umask(mask)
    assert path.stat().st_mode & 0o777 == 0o644


def test_a_reader_of_the_earlier_file_never_sees_half_of_both(tmp_path):
    path = _write(tmp_path / "a.json", "earlier")
    with path.open() as reading:
        _write(path, "new")
        assert reading.read() == "earlier"
    assert path.read_text() == "new"


def test_a_missing_file_is_removed_already(tmp_path):
    remove(tmp_path / "nothing")
    with pytest.raises(ResultsError, match="can't be removed"):
        remove(tmp_path)


def test_an_error_of_another_kind_keeps_the_earlier_file(tmp_path):
    def interrupted(path):
        with replacing(path) as stream:
            stream.write("half")
            raise KeyError("defect")

    path = _write(tmp_path / "a.json", "earlier")
    with pytest.raises(KeyError):
        interrupted(path)
    assert path.read_text() == "earlier"
    assert [entry.name for entry in tmp_path.iterdir()] == ["a.json"]


def test_every_file_of_a_scenario_without_the_key(tmp_path):
    """No API key in any file, wherever a text held it: settings, notes, error texts, marks."""
    secret = result_samples.SECRET
    hostile: dict[str, Any] = {
        "note": f"key {secret} refused",
        "outcome": result_samples.outcome(error_texts={f"401 for {secret}": 1}),
        "verification": Verification(acknowledged=1, checked=1, note=secret),
    }
    settings = result_samples.settings_for(tmp_path, allow_faults="true", restart_cmd=f"run {secret} {{port}}")
    timeline = TimelineWriter(path_of(tmp_path, "small", "write-10u", "timeline.csv"), result_samples.NODES)
    timeline.append_row(result_samples.sample(), result_samples.view())
    timeline.close()
    saved = save_result(result_samples.result(**hostile), settings, result_samples.CLUSTER)
    assert len([file for file in saved.files if Path(file).parent == tmp_path]) == 3
    contents = {file.name: file.read_bytes() for file in tmp_path.iterdir()}
    assert len(contents) == 4
    assert all(secret.encode() not in content for content in contents.values())
    assert b"(hidden)" in contents["small-write-10u_summary.json"]
    # a key of one letter is a part of many names
    save_result(result_samples.result(), replace(settings, api_key="x"), result_samples.CLUSTER)
    assert b'"max_us"' in (tmp_path / "small-write-10u_summary.json").read_bytes()


@pytest.mark.parametrize("mode", [0o600, 0o664])
def test_a_replaced_file_keeps_its_readers(tmp_path, mode):
    path, owner = tmp_path / "report.html", os.geteuid() or 1234
    path.touch()
    path.chmod(mode)
    os.chown(path, owner, -1)
    _write(path, "new")
    assert (path.read_text(), path.stat().st_mode & 0o777, path.stat().st_uid) == ("new", mode, owner)


@pytest.mark.heavy
@pytest.mark.parametrize("folder", ["rw", "ro"])
def test_a_file_that_is_mounted_into_a_container_is_written(tmp_path, folder):
    if subprocess.run("unshare -rm true", shell=True, capture_output=True).returncode:
        pytest.skip("needs namespaces")
    write = "from confman_tui.storage.files.output_folder import *\nwith replacing(Path('in/f')) as f: f.write('new')"
    mounts = f"mkdir in && touch in/f outside && mount -o bind,{folder} in in && mount --bind outside in/f"
    inside = ["unshare", "-rm", "sh", "-c", f'{mounts} && "$@"', "sh"]
    subprocess.run([*inside, sys.executable, "-c", write], cwd=tmp_path, check=True)
    assert (tmp_path / "outside").read_text() == "new"


@pytest.mark.parametrize("mode", [0o600, 0o664])
def test_a_published_file_keeps_the_permissions_of_the_one_that_it_replaces(tmp_path, mode):
    saved = _write(tmp_path / "saved.csv", "new")
    saved.chmod(0o644)
    target = _write(tmp_path / "latest.csv", "old")
    target.chmod(mode)
    publish({saved: target})
    assert (target.read_text(), target.stat().st_mode & 0o777) == ("new", mode)
