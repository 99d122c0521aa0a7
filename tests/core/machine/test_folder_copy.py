"""Which files belong to a node's folder, and their copy."""

import os
import stat

import pytest

from confman_tui.core.machine.folder_copy import CopyStoppedError, FolderCopy
from confman_tui.core.machine.folder_files import files_in


def never():
    return False


@pytest.fixture
def source(tmp_path):
    folder = tmp_path / "node"
    (folder / "data").mkdir(parents=True)
    (folder / "data" / "wal").write_bytes(b"entries")
    return folder


def test_nothing_outside_the_folder_belongs_to_it(source, tmp_path):
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "file").write_text("the user's")
    (source / "link").symlink_to(outside / "file")
    (source / "linked folder").symlink_to(outside)
    (source / "hard link").hardlink_to(outside / "file")
    (source / "twin").hardlink_to(source / "data" / "wal")
    (source / "ours").write_text("secret")
    (source / "ours again").hardlink_to(source / "ours")
    os.mkfifo(source / "pipe")
    assert [file.name for file in files_in(source, ["./ours"])] == ["data/wal", "twin"]
    assert files_in(source / "linked folder") == []


def test_a_file_that_was_replaced_is_not_opened(source, tmp_path):
    (file,) = files_in(source)
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "wal").write_text("the user's")
    (source / "data").rename(source / "moved")
    (source / "data").symlink_to(tmp_path / "other")
    with pytest.raises(FileNotFoundError), file.opened(os.O_RDWR):
        pass


def test_the_copy_follows_every_change(source, tmp_path):
    target = tmp_path / "copy"
    copy = FolderCopy(source, target, ())
    assert [copy.update(never), copy.update(never)] == [True, False]
    for content in (b"ENTRIES", b"EN\0\0\0\0\0", b"E", bytes(3), b"longer than before"):
        (source / "data" / "wal").write_bytes(content)
        assert [copy.update(never), copy.update(never)] == [True, False]
        assert (target / "data" / "wal").read_bytes() == content
    (source / "data" / "wal").rename(source / "snapshot")
    assert copy.update(never)
    assert [file.name for file in files_in(target)] == ["snapshot"]


def test_only_the_owner_can_read_the_copy(source, tmp_path):
    target = tmp_path / "copy"
    FolderCopy(source, target, ()).update(never)
    modes = [stat.S_IMODE(path.stat().st_mode) for path in (target, target / "data", target / "data" / "wal")]
    assert modes == [0o700, 0o700, 0o600]


@pytest.mark.linux
def test_holes_take_no_room(source, tmp_path):
    os.truncate(source / "data" / "wal", 1024**3)
    copy = FolderCopy(source, tmp_path / "copy", ())
    assert copy.needed_bytes() < 4 * 1024**2
    copy.update(never)
    status = (tmp_path / "copy" / "data" / "wal").stat()
    assert status.st_size == 1024**3
    assert status.st_blocks * 512 < 4 * 1024**2


def test_a_copy_can_be_stopped(source, tmp_path):
    with pytest.raises(CopyStoppedError):
        FolderCopy(source, tmp_path / "copy", ()).update(lambda: True)
