"""A folder for the data of real servers that a test starts."""

import shutil
import tempfile
from pathlib import Path

_MEMORY = Path("/dev/shm")
_NEEDED_BYTES = 2**31


def server_folder(prefix: str) -> tempfile.TemporaryDirectory[str]:
    """In memory, if there is room. On a busy disk a write takes half a second, which makes a healthy cluster look
    degraded, and is too coarse for a drill to measure downtime."""
    has_room = _MEMORY.is_dir() and shutil.disk_usage(_MEMORY).free > _NEEDED_BYTES
    return tempfile.TemporaryDirectory(prefix=prefix, dir=_MEMORY if has_room else None)
