"""A node's term, vote and commit index on disk (``meta.json``), with a checksum, since a vote must never change."""

import zlib
from pathlib import Path
from typing import Annotated

import msgspec

from confman_tui.core.machine import disk
from confman_tui.core.machine.disk import DamagedError

_MAX_FILE_BYTES = 64 * 1024


class Meta(msgspec.Struct):
    """What a node must store in addition to its log (Raft, figure 2)."""

    term: Annotated[int, msgspec.Meta(ge=0)] = 0
    vote: str | None = None
    """The candidate that this node voted for in this term."""
    commit: Annotated[int, msgspec.Meta(ge=1)] = 1
    """The index of the last entry known to be committed; may lag behind the real commit index."""


class _MetaWithChecksum(Meta, forbid_unknown_fields=True, kw_only=True):
    """The file's content; `check` is the CRC-32 of the other fields."""

    check: int


def _checksum(meta: Meta) -> int:
    return zlib.crc32(msgspec.json.encode((meta.term, meta.vote, meta.commit)))


_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(_MetaWithChecksum).decode


def load(path: Path) -> Meta:
    """Read the file, or return a new node's values if it is missing. Raises DamagedError or OSError."""
    if not path.exists() and not path.is_symlink():
        return Meta()
    try:
        stored = _decode(disk.read_regular_file(path, _MAX_FILE_BYTES))
    except (msgspec.DecodeError, RecursionError, UnicodeDecodeError) as error:
        raise DamagedError(path, f"it does not contain a valid term and vote ({error})") from None
    if stored.check != _checksum(stored):
        raise DamagedError(path, "its checksum does not match")
    return Meta(stored.term, stored.vote, stored.commit)


def save(path: Path, meta: Meta, *, fsync: bool) -> None:
    """Replace the file atomically. Raises OSError."""
    stored = _MetaWithChecksum(term=meta.term, vote=meta.vote, commit=meta.commit, check=_checksum(meta))
    disk.save_file(path, _encode(stored), fsync=fsync)
