"""What a run is to do: the session's order to the load engine."""

from dataclasses import dataclass, field
from pathlib import Path

from confman_tui.clients.tls import DEFAULT_TLS_OPTIONS, TlsOptions
from confman_tui.core.secret import Secret
from confman_tui.measurement.window import MeasuredWindow
from confman_tui.settings.options.run_parameters import RunParameters
from confman_tui.settings.scenarios import REQUEST_TIMEOUT_S, ReadRouting, Routing, Target
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems import CONFMANS_ACCESS, SYSTEMS
from confman_tui.systems.interface import Access
from confman_tui.workloads.keyspace import KeySpace

LOCUST_ROWS = {kind: (kind.upper(), f"/config/[key] {kind.upper()}") for kind in OperationKind}
"""Type and name of each operation in Locust's events and statistics, the same on every system."""


@dataclass(frozen=True, kw_only=True)
class RunPlan(RunParameters):
    """Everything the engine needs to know about one run. ``keys`` are the seeded (namespace, key) pairs to read.
    A ``duration_s`` of None means until stopped. The warm-up counts in the samples, but not in the outcome."""

    scenario: str
    users: int
    target: Target
    """Whether the scenario's requests are meant for the leader or for any node."""
    workload: Workload
    namespaces: tuple[str, ...]
    keys: tuple[tuple[str, str], ...]
    api_key: Secret = field(repr=False)
    csv_prefix: Path | None = None
    """Prefix of Locust's four CSV files, or None to write none."""
    workers: int = 0
    """The number of worker processes; 0: the engine's thread generates the load."""
    request_timeout_s: float = REQUEST_TIMEOUT_S
    seeded_bytes: int = 0
    """The size of the seeded values under ``keys``; 0 if it is unknown, in which case a read accepts any value."""
    tls: TlsOptions = DEFAULT_TLS_OPTIONS
    access: Access = CONFMANS_ACCESS
    """The system, protocol, read consistency and account that requests use."""
    full_history: bool = False
    """Whether Locust's ``_stats_history.csv`` has rows for each kind of request (`CsvFiles`)."""
    key_space: KeySpace | None = None
    """The keys that overwrites, deletes, lists and compare-and-swaps work on; None until they are seeded."""
    warmup_keys: tuple[tuple[str, str], ...] = ()
    """The (namespace, key) pairs that the warm-up overwrites in place of its puts and deletes; none until seeded."""
    routing: Routing = Routing.HEALTHY
    check_values: str = "off"
    """``--check-values``, or ``off`` if the run does not know every write to the keys that it reads."""
    checks_missed_keys: bool = False
    """Whether a read that misses a key is logged: it is promised to be linearizable, and values are checked."""
    file_sets_users: bool = False
    """Whether a locustfile decides the number of users, by a load shape or by fixed counts."""

    def window_from(self, load_began: float) -> MeasuredWindow:
        return MeasuredWindow(load_began, self.warmup_s, self.duration_s)

    @property
    def write_share(self) -> float:
        return self.workload.write_share

    @property
    def wait_s(self) -> tuple[float, float]:
        """The minimum and maximum think time between a user's requests."""
        return self.workload.think_s

    @property
    def writes_to(self) -> ReadRouting:
        """The set of nodes that get the writes, given the routing, the target and the system."""
        if self.routing is not Routing.HEALTHY:
            return ReadRouting.ALL
        if self.writes is not None:
            return self.writes
        if self.target is Target.LEADER:
            return ReadRouting.ALL if SYSTEMS[self.access.system].facts.any_node_writes else ReadRouting.LEADER
        # a client that knows the followers also knows the leader
        return ReadRouting.LEADER if self.reads is ReadRouting.FOLLOWERS else self.reads

    @property
    def value_bytes(self) -> int:
        """The mean size of written values or, in a read-only run, of the values read; 0 if unknown."""
        return self.seeded_bytes if self.workload.read_only else self.workload.mean_value_bytes(self.payload_bytes)
