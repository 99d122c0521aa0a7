"""Where nodes' data goes, given the machine's mounts."""

import tempfile
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest

from confman_tui.core.machine import file_systems
from confman_tui.core.machine.file_systems import file_system_of
from confman_tui.launch.data_folder import DataFolder


def mount(monkeypatch, *mounts):
    found = [SimpleNamespace(device=device, mountpoint=str(at), fstype=kind) for device, at, kind in mounts]
    monkeypatch.setattr(psutil, "disk_partitions", lambda all: found)


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/ram/new", ("tmpfs", True)),
        ("/ramp", ("ext4", False)),
        ("/ram/disk/a", ("xfs", False)),
        ("/zram", ("ext4", True)),
        ("/twice", ("tmpfs", True)),
    ],
)
def test_the_innermost_and_latest_mount_counts(monkeypatch, path, expected):
    mount(
        monkeypatch,
        *(("/dev/a", "/", "ext4"), ("", "/ram", "tmpfs"), ("/dev/b", "/ram/disk", "xfs")),
        *(("/dev/zram0", "/zram", "ext4"), ("/dev/c", "/twice", "xfs"), ("", "/twice", "tmpfs")),
    )
    assert file_system_of(Path(path)) == expected


def test_without_mounts_the_file_system_is_unknown(monkeypatch):
    mount(monkeypatch)
    assert file_system_of(Path("/")) == ("", False)


@pytest.mark.linux
@pytest.mark.parametrize(
    ("in_memory", "expected"),
    [([], "tmp"), (["tmp"], "var"), (["tmp", "var"], "cache/confman-tui"), (["tmp", "var", "cache"], "tmp")],
)
def test_temporary_data_goes_to_a_disk_if_there_is_one(tmp_path, monkeypatch, in_memory, expected):
    (tmp_path / "tmp").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "tmp"))
    monkeypatch.setattr(file_systems, "_LASTING_TEMPORARY_FOLDER", tmp_path / "var")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    mount(monkeypatch, ("/dev/a", "/", "ext4"), *(("", tmp_path / name, "tmpfs") for name in in_memory))
    folder = DataFolder.temporary(1)
    folder.close()
    assert (folder.path.parent, folder.path.exists()) == (tmp_path / expected, False)
