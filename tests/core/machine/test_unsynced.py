"""Finding and zeroing unsynced data, on the real file system."""

import os
from pathlib import Path

import pytest

from confman_tui.core.machine.file_systems import file_system_of
from confman_tui.core.machine.unsynced import unsynced_ranges, why_unsynced_data_is_unknown, zero_ranges
from tests.support.unsynced import ATTEMPTS, skip_unless_unsynced_data_is_known

BLOCK = 64 * 1024


@pytest.fixture
def fd(tmp_path):
    skip_unless_unsynced_data_is_known(tmp_path)
    with (tmp_path / "wal").open("w+b") as file:
        yield file.fileno()


def lost_of(fd, offsets):
    """Write a block at each offset, and lose what is unsynced; again further on, if somebody has synced it."""
    for attempt in range(ATTEMPTS):
        start = attempt * (max(offsets) + BLOCK)
        for offset in offsets:
            os.pwrite(fd, b"u" * BLOCK, start + offset)
        if (lost := zero_ranges(fd, unsynced_ranges(fd))) == BLOCK * len(offsets):
            assert all(os.pread(fd, BLOCK, start + offset) == bytes(BLOCK) for offset in offsets)
            break
    return lost


def test_an_append_is_lost_and_what_was_synced_stays(fd):
    os.pwrite(fd, b"s" * BLOCK, 0)
    os.fsync(fd)
    assert lost_of(fd, [BLOCK]) == BLOCK
    assert os.pread(fd, BLOCK, 0) == b"s" * BLOCK


def test_synced_data_is_never_lost_although_it_is_overwritten_and_extended(fd):
    os.pwrite(fd, b"s" * 100, 0)
    os.fsync(fd)
    os.pwrite(fd, b"t" * 3 * BLOCK, 50)
    zero_ranges(fd, unsynced_ranges(fd))
    assert os.pread(fd, 100, 0) == b"s" * 50 + b"t" * 50


def test_reserved_space_is_not_counted(fd):
    os.posix_fallocate(fd, 0, 64 * 1024**2)
    assert lost_of(fd, [0]) == BLOCK


def test_more_extents_than_one_call_returns(fd):
    offsets = range(0, 300 * 2 * BLOCK, 2 * BLOCK)
    assert lost_of(fd, offsets) == 300 * BLOCK


def test_the_probe_leaves_no_file(tmp_path):
    folder = tmp_path / "probed"
    folder.mkdir()
    why_unsynced_data_is_unknown(folder)
    assert not list(folder.iterdir())


@pytest.mark.linux
def test_memory_can_not_tell():
    folder = Path("/dev/shm")
    if not (file_system_of(folder).in_memory and os.access(folder, os.W_OK)):
        pytest.skip("/dev/shm is not a writable file system in memory")
    assert "(tmpfs) does not tell" in why_unsynced_data_is_unknown(folder)
