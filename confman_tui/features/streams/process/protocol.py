"""The messages between the program and its "stream process", which runs the key watchers and lease holders."""

from dataclasses import dataclass, field

import msgspec

from confman_tui.clients.tls import TlsOptions
from confman_tui.core.secret import Secret
from confman_tui.history.operation import Operation
from confman_tui.history.stream_records import StreamSample
from confman_tui.systems.interface import Access

STREAM_PROCESS_MODULE = "confman_tui.features.streams.process.entry"
REPORT_EVERY_S = 0.25


@dataclass(frozen=True, slots=True)
class StreamOptions:
    """The settings of the stream process: the first message to it."""

    members: tuple[str, ...]
    api_key: Secret = field(repr=False)
    access: Access
    tls: TlsOptions
    namespace: str
    watched_key: str
    watchers: int
    leases: int
    ttl_s: int
    clock_offset: float
    """Seconds from the machine's monotonic clock to the program's clock."""


class UseMembers(msgspec.Struct, frozen=True, tag=True):
    """Gives the stream process the endpoints of the members that are ready now."""

    members: tuple[str, ...]


class Finish(msgspec.Struct, frozen=True, tag=True):
    """The load has ended: let the watchers catch up, renew each lease once more, and exit."""


class StreamReport(msgspec.Struct, frozen=True):
    """The stream process's operations and metrics since its last report."""

    operations: list[Operation]
    sample: StreamSample | None = None
    ready: bool = False
    """Whether all watches were opened and all leases granted."""
    error: str = ""
    """The error that ends the process; empty while it works."""
    at: float | None = None
