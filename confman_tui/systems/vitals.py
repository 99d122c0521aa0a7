"""The health data that a system reports about a member, and the limits for it. Every field is optional."""

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Alarm:
    """An active alarm, such as etcd's NOSPACE. ``raft_id`` is the member that raised it; empty if unknown."""

    name: str
    raft_id: str = ""
    blocks_writes: bool = True


@dataclass(frozen=True, slots=True)
class Vitals:
    """The health data in a status response. None: not reported."""

    version: str = ""
    commit_index: int | None = None
    applied_index: int | None = None
    db_bytes: int | None = None
    """Size of the database file, which is what counts against the quota."""
    db_in_use_bytes: int | None = None
    quota_bytes: int | None = None
    alarms: tuple[Alarm, ...] | None = None
    revision: int | None = None
    """The data's revision, which must be equal on members with the same applied index."""
    last_log_index: int | None = None

    @property
    def has_uncommitted_entries(self) -> bool:
        return self.commit_index is not None and (self.last_log_index or 0) > self.commit_index


@dataclass(frozen=True, slots=True)
class HealthSeries:
    """Names of the Prometheus series with health data; empty where the system has none."""

    quota: str = ""
    """The series of the storage quota in bytes."""
    commits: str = ""
    """A counter of committed entries, for a system whose status has no commit index."""
    peers: str = ""
    """The series that is 1 for each connected peer and has the peer's member ID in the label ``Remote``."""
    hints: Mapping[int, str] = field(default_factory=dict)
    """Advice on how to enable metrics, keyed by the HTTP status with which the node refuses them."""
    member: str = ""
    """The series that has the responding member's ID in the label ``server_id``."""
    applies: str = ""
    """A counter of applied entries, for a system whose status has no applied index."""
    appends: str = ""
    """A counter of the entries that were appended to the node's log."""
    pending: str = ""
    """A gauge of the writes that wait on the node."""
    failed_proposals: str = ""
    """A counter of the writes that have stopped waiting without a commit."""


@dataclass(frozen=True, slots=True)
class Limit:
    """Thresholds: above ``warning``, the ``advice`` is shown; above ``degraded``, the cluster counts as degraded."""

    warning: float
    degraded: float
    advice: str


@dataclass(frozen=True, slots=True)
class HealthLimits:
    """A system's documented limits. A value whose limit is None is shown but not checked."""

    fsync_p99_ms: Limit | None = None
    lag_entries: Limit | None = None
    quota_share: Limit | None = None
    """The limit on the used fraction of the storage quota."""
    alarm_advice: Mapping[str, str] = field(default_factory=dict)


def unsigned(value: object) -> int | None:
    """Parse a 64-bit count that JSON carries as a number or a string; None if it is anything else."""
    text = str(value)
    return int(text) if text.isascii() and text.isdigit() and len(text) <= 20 and int(text) < 2**63 else None
