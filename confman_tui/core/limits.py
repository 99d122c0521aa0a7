"""How large the files may be that the program reads. The manual has these in one table, with those of responses
(`confman_tui.clients.bounds`) and of nesting (`confman_tui.core.nesting`)."""

import errno
import os
from pathlib import Path
from typing import Final, NamedTuple

from confman_tui.core.sizes import GB, KB, MB, format_size


class SizeLimit(NamedTuple):
    subject: str
    """What it is for, such as ``a plug-in``."""
    max_bytes: int

    @property
    def refusal(self) -> str:
        """Completes a sentence that begins with the file's name."""
        return f"is larger than {format_size(self.max_bytes)}, the limit for {self.subject}"


SETTINGS_FILE: Final = SizeLimit("a settings file", MB)
WORKLOAD_FILE: Final = SizeLimit("a workload file", MB)
LAUNCH_FILE: Final = SizeLimit("a launch file", MB)
TOKEN_FILE: Final = SizeLimit("a token file", MB)
SCHEDULE_FILE: Final = SizeLimit("a fault schedule", 256 * KB)
PEM_FILE: Final = SizeLimit("a file of certificates or a key", 16 * MB)
LOCUSTFILE: Final = SizeLimit("a locustfile", 16 * MB)
PLUGIN_FILE: Final = SizeLimit("a plug-in", 16 * MB)
KEY_REGISTRY: Final = SizeLimit("a key registry", 64 * MB)

SAVED_JSON: Final = SizeLimit("a saved JSON file", 128 * MB)
LOCUST_STATS: Final = SizeLimit("Locust's statistics", 4 * MB)
TIMELINE: Final = SizeLimit("a timeline", 512 * MB)
EVENT_LOG: Final = SizeLimit("an event log", 8 * GB)
UNPACKED_EVENTS: Final = SizeLimit("the events that are unpacked in one go", 2 * GB)
EVENT_LINE: Final = SizeLimit("one event", 8 * MB)
MAX_EXPANSION: Final = 250
"""How many times its own size an event log may unpack to. A run's has about 6, and a quiet watch's 30."""


class FileTooLargeError(OSError):
    """Its ``strerror`` says why the file can't be read, as that of any other `OSError`."""

    def __init__(self, limit: SizeLimit) -> None:
        super().__init__(errno.EFBIG, f"it {limit.refusal}")


def read_within(limit: SizeLimit, path: Path) -> bytes:
    """Return the content of a file or a pipe. Raises OSError, also for one that is beyond the limit."""
    with path.open("rb") as file:
        known_size = os.fstat(file.fileno()).st_size
        if known_size > limit.max_bytes:
            raise FileTooLargeError(limit)
        data = file.read(known_size or limit.max_bytes + 1)
    if len(data) > limit.max_bytes:
        raise FileTooLargeError(limit)
    return data
