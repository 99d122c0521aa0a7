"""Data folders of earlier versions open whole, and an interrupted upgrade or a full disk loses nothing."""

import errno
import json
import shutil
from pathlib import Path

import pytest

from confman_tui.core.errors import UsageError
from confman_tui.core.machine import disk
from confman_tui.demo.storage import upgrade
from confman_tui.demo.storage.startup import open_storage
from confman_tui.demo.storage.store import Store
from confman_tui.demo.supervisor import DemoCluster
from confman_tui.launch.data_folder import DataFolder
from tests.support.demo_client import ask, wait_agreed

STORED = Path(__file__).parent.parent / "data" / "stored"
"""Folders as released versions wrote them, and all entries that they hold."""
ENTRIES = json.loads((STORED / "demo-data.json").read_text())


def copy_of(format, folder):
    return shutil.copytree(STORED / f"demo-data-{format}", folder)


def contents(folder):
    """What each node has stored: snapshot, log, term and vote."""
    found = []
    for node in sorted(folder.glob("node-*")):
        store = Store()
        journal, _ = open_storage(node, store, fsync=False)
        found.append((store.snapshot_rows(), journal[:], journal.getCurrentTerm(), journal.getVotedForNodeId()))
        journal._destroy()
    return found


def files(folder):
    return {str(path): path.read_bytes() for path in folder.rglob("*") if path.is_file() and path.name != "lock"}


@pytest.mark.parametrize("format", [1, 2])
def test_every_entry_comes_back(format, tmp_path):
    folder = copy_of(format, tmp_path / "data")
    with DemoCluster(ports="auto", election_timeout_ms=(200, 500), data_dir=folder) as cluster:
        wait_agreed(cluster)
        for url in cluster.urls:
            rows = ask(url, "GET", "/api/v1/namespaces/kept/config").json
            assert {row["key"]: [row["value"], row["version"]] for row in rows} == ENTRIES


class Killed(BaseException):
    """The program is gone: from here on it changes no file."""


def test_an_upgrade_that_is_killed_at_any_step_is_completed_later(tmp_path):
    whole = copy_of(1, tmp_path / "whole")
    DataFolder.persistent(whole, 3, upgrade=upgrade).close()
    expected = contents(whole)
    steps = 0
    while True:
        folder = copy_of(1, tmp_path / f"killed-{steps}")
        with pytest.MonkeyPatch.context() as patch:
            left = steps

            def until_killed(change):
                def changed(*args, **kwargs):
                    nonlocal left
                    if not left:
                        raise Killed
                    left -= 1
                    return change(*args, **kwargs)

                return changed

            for owner, name in ((disk, "write_all"), (disk, "create"), (Path, "replace"), (Path, "unlink")):
                patch.setattr(owner, name, until_killed(getattr(owner, name)))
            try:
                DataFolder.persistent(folder, 3, upgrade=upgrade).close()
            except Killed:
                pass
            else:
                break
        DataFolder.persistent(folder, 3, upgrade=upgrade).close()
        assert contents(folder) == expected
        steps += 1
    assert steps > 20


def test_a_full_disk_leaves_the_old_folder(monkeypatch, tmp_path):
    folder = copy_of(1, tmp_path / "data")
    before = files(folder)
    real = disk.write_all
    written = 0

    def write(fd, data):
        nonlocal written
        written += len(data)
        if written > 3_000:
            raise OSError(errno.ENOSPC, "No space left on device")
        real(fd, data)

    with monkeypatch.context() as patch:
        patch.setattr(disk, "write_all", write)
        with pytest.raises(UsageError, match=r"No space left on device\. Nothing was changed"):
            DataFolder.persistent(folder, 3, upgrade=upgrade)
    assert files(folder) == before
    DataFolder.persistent(folder, 3, upgrade=upgrade).close()
    assert len(contents(folder)) == 3


@pytest.mark.parametrize("file", ["journal", "snapshot", "meta.json"])
def test_a_damaged_node_is_named_and_the_others_go_on_without_it(file, tmp_path):
    folder = copy_of(1, tmp_path / "data")
    damaged = folder / "node-2" / file
    damaged.write_bytes(damaged.read_bytes()[:30] + b"c" + damaged.read_bytes()[31:])
    before = files(folder)
    with pytest.raises(UsageError, match=f"{damaged} is damaged.*remove the folder {damaged.parent}"):
        DataFolder.persistent(folder, 3, upgrade=upgrade)
    assert files(folder) == before
    shutil.rmtree(damaged.parent)
    DataFolder.persistent(folder, 3, upgrade=upgrade).close()
    assert len(contents(folder)) == 3


def test_a_pickle_that_would_run_code_runs_none(tmp_path):
    folder = copy_of(1, tmp_path / "data")
    trace = tmp_path / "trace"
    snapshot = folder / "node-1" / "snapshot"
    command = f"cos\nmkdir\n(V{trace}\ntR.".encode()
    snapshot.write_bytes(b"confman-demo-snapshot-1\n" + command)
    with pytest.raises(UsageError, match="is not a plain value"):
        DataFolder.persistent(folder, 3, upgrade=upgrade)
    assert not trace.exists()
