"""Those of the `cluster_events` that polls and probe writes give directly. `status` needs no others."""

from dataclasses import dataclass

import msgspec

from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.cluster.health.model import ClusterHealth
from confman_tui.cluster.states import ClusterView, Fact
from confman_tui.cluster.unobserved import Unobserved


@dataclass(frozen=True, slots=True)
class ClusterChanged:
    """The state of the cluster after a poll. Each such event supersedes the previous one."""

    view: ClusterView
    loop_lag_s: float
    """How late the latest timer on the session's event loop fired, in seconds."""
    news: bool = True
    """Whether the leader, a term or a state has changed since the previous event, and not only latencies."""


@dataclass(frozen=True, slots=True)
class HealthChanged:
    """The cluster's health was assessed; problems were ``raised`` (new) or ``cleared`` since the previous event."""

    health: ClusterHealth
    news: bool = True
    """Whether a finding or a role has changed since the previous event, and not only numbers."""
    raised: tuple[HealthFinding, ...] = ()
    cleared: tuple[HealthFinding, ...] = ()
    recurring: tuple[HealthFinding, ...] = ()
    """The ``raised`` findings that this session has had before."""


class FactObserved(msgspec.Struct, frozen=True):
    """A poll observed a change in the cluster. Each change is reported once."""

    fact: Fact


class WritesAcknowledged(msgspec.Struct, frozen=True):
    """The load and probe writes acknowledged since the previous such event; emitted about 5 times a second."""

    counts: tuple[tuple[float, int], ...]
    """(start time, acknowledged writes) for each 50 ms slot, in order; empty slots are left out."""
    at: float
    open_window: WriteWindow | None = None
    """The write downtime that is in progress, if any."""
    retracted: bool = False
    """Whether the downtime that was in progress before was none, because its write was throttled or denied."""
    nodes: tuple[str, ...] = ()
    """The nodes that acknowledged these writes."""


@dataclass(frozen=True, slots=True)
class WindowClosed:
    """A period of write downtime has ended."""

    window: WriteWindow
    outlasted_load: bool = False
    """Whether it began under a run's load, and ended after that load."""


@dataclass(frozen=True, slots=True)
class WindowRevised:
    """More is known about a period of write downtime. It replaces the one with the same end."""

    window: WriteWindow
    is_downtime: bool = True
    """False if reports that came late show that it was none."""


class TimeNotObserved(msgspec.Struct, frozen=True):
    """An interval without evidence has begun, or has ended. Its end replaces its beginning."""

    interval: Unobserved
