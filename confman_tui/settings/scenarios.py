"""The built-in scenarios and preset workloads. The first six scenarios reproduce Confman's own benchmarks."""

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum

from confman_tui.settings.workload import Distribution, OperationKind, Workload


class Target(StrEnum):
    """Which nodes a scenario's requests go to."""

    LEADER = "leader"
    ANY = "any"
    """As `ReadRouting` determines: by default spread over the nodes that are ready."""


class ReadRouting(StrEnum):
    """Which nodes get the requests of scenarios that need no leader: reads, and mixed reads and writes."""

    ALL = "all"
    """Users are assigned to the nodes round-robin, starting at ``--host``. Each user reads and writes on its node."""
    ENTRY = "entry"
    """All requests go to the ``--host`` endpoint, writes too, as in Confman's own benchmarks."""
    LEADER = "leader"
    """All requests go to the current leader, writes too."""
    FOLLOWERS = "followers"
    """Reads are spread over the followers, and writes go directly to the leader."""


class Routing(StrEnum):
    """How users choose a node."""

    HEALTHY = "healthy"
    """Users avoid nodes that fail health checks, and follow `Target` and `ReadRouting`."""
    ROUND_ROBIN = "round-robin"
    PINNED = "pinned"
    """Each user stays on one node until its connection fails."""


KEEPALIVE_S = 40.0
"""Default of ``--keepalive``: the Kubernetes API server pings etcd after 30 s and waits for 10 s."""
_USERS_SUFFIX = re.compile(r"-[0-9]+u$")
REQUEST_TIMEOUT_S = 2.0
DRILL_NAME = "drill"
"""The name, in events and file names, of the load that runs during a drill (a series of injected faults)."""
DRILL_LOAD = "write-10u"
"""The scenario whose users write throughout a drill without ``--workload``."""
SWEEP_SCENARIOS = ("read-1u", "write-1u")
"""The scenarios that the ``sweep`` command measures at each key count. Reads come first, since they add no keys."""


@dataclass(frozen=True, slots=True)
class Scenario:
    """A named load to benchmark: how many users send which workload, to which nodes and for how long."""

    key: str
    """The hotkey that starts the scenario in the TUI. Empty: a click or the command palette starts it."""
    name: str
    users: int
    duration_s: float
    target: Target
    workload: Workload
    in_suite: bool = False
    """Whether it is one of the default scenarios, which ``all`` runs in turn."""
    rate: float | None = None
    """Requests per second of an open loop, unless ``--rate`` is given. None: closed loop."""

    @property
    def write_share(self) -> float:
        return self.workload.write_share

    @property
    def wait_s(self) -> tuple[float, float]:
        """The shortest and longest think time."""
        return self.workload.think_s

    def without_value_sizes(self) -> Scenario:
        """Return a copy whose workload has no value sizes of its own, so that ``--payload`` applies."""
        return replace(self, workload=replace(self.workload, value_sizes=()))


_PACED_PUTS = ({OperationKind.PUT: 1.0}, (0.05, 0.1))
_COUNTERS = Workload({OperationKind.CAS: 1.0}, (0.01, 0.05), keys=2)
CATALOGUE: tuple[Scenario, ...] = (
    Scenario("1", "write-1u", 1, 15.0, Target.LEADER, Workload.put_get(1.0, (0.05, 0.1)), in_suite=True),
    Scenario("2", "write-10u", 10, 15.0, Target.LEADER, Workload.put_get(1.0, (0.05, 0.1)), in_suite=True),
    Scenario("3", "read-1u", 1, 15.0, Target.ANY, Workload.put_get(0.0), in_suite=True),
    Scenario("4", "read-10u", 10, 15.0, Target.ANY, Workload.put_get(0.0), in_suite=True),
    Scenario("5", "mixed-10u", 10, 30.0, Target.ANY, Workload.put_get(0.2, (0.01, 0.05)), in_suite=True),
    Scenario("6", "write-stress-10u", 10, 15.0, Target.LEADER, Workload.put_get(1.0)),
    Scenario("7", "cas-10u", 10, 15.0, Target.LEADER, _COUNTERS),
    Scenario("8", "watch-10u", 10, 15.0, Target.LEADER, Workload(*_PACED_PUTS, watchers=10)),
    Scenario("9", "lease-10u", 10, 15.0, Target.LEADER, Workload(*_PACED_PUTS, leases=10)),
)
WATCHER_OR_LEASE_PER_USER = ("watch-10u", "lease-10u")
"""The scenarios that have as many watchers or leases as users."""
WORKLOAD_HOTKEY = "0"


def scenario_from_workload(
    workload: Workload, users: int = 10, duration_s: float = 30.0, rate: float | None = None
) -> Scenario:
    target = Target.LEADER if workload.write_share == 1 else Target.ANY
    return Scenario(WORKLOAD_HOTKEY, workload.name, users, duration_s, target, workload, rate=rate)


def _ycsb(name: str, read_weight: float, update_weight: float) -> Scenario:
    """Build a YCSB core workload. Its record of ten 100-byte fields is one value here."""
    mix = {OperationKind.GET: read_weight, OperationKind.OVERWRITE: update_weight}
    return scenario_from_workload(
        Workload(mix, keys=1000, distribution=Distribution.ZIPFIAN, value_sizes=((1000, 1),), name=name)
    )


_KUBERNETES = Workload(
    {OperationKind.GET: 45, OperationKind.CAS: 410},
    keys=100,
    value_sizes=((336, 1.5), (367, 10), (1285, 1.5)),
    watchers=56,
    routing="round-robin",
    name="kubernetes",
)
"""Modelled on 30 s of Kubernetes 1.34's etcd requests; the value sizes are those of events, leases and ConfigMaps."""
PRESETS: tuple[Scenario, ...] = (
    _ycsb("ycsb-a", 50, 50),
    _ycsb("ycsb-b", 95, 5),
    scenario_from_workload(_KUBERNETES, rate=15.0),
)


def builtin_names() -> tuple[str, ...]:
    return tuple(scenario.name for scenario in CATALOGUE)


def by_name(name: str) -> Scenario:
    for scenario in (*CATALOGUE, *PRESETS):
        if scenario.name == name:
            return scenario
    raise KeyError(name)


def name_with_users(name: str, users: int) -> str:
    """Replace the user count in a scenario's name: ``read-50u`` for ``read-10u`` and 50."""
    return _USERS_SUFFIX.sub(f"-{users}u", name)


def shown_run_name(name: str, users: int, rate: float | None, *, users_changed: bool = False) -> str:
    """Return a name that claims no other users than the run's: ``write-30u`` for ``write-10u`` with 30 users, and
    ``write`` if their number changed or only follows from a fixed rate. 0 users are unknown."""
    with_users = name_with_users(name, users) if users else name
    if users_changed or (rate is not None and with_users != name):
        return _USERS_SUFFIX.sub("", name)
    return with_users


def distinct_run_names(names: Sequence[str], scenarios: Sequence[str]) -> list[str]:
    """Return the runs' ``names``, each with the scenario that it is a run of if another scenario got that name too.

    With 4 users, two scenarios are ``write-4u (write-1u)`` and ``write-4u (write-10u)``. With 10 users, they are
    ``write-10u (write-1u)`` and ``write-10u``.
    """
    runs = list(zip(names, scenarios, strict=True))
    scenarios_by_name = Counter(name for name, _ in set(runs))
    distinct = []
    for name, scenario in runs:
        is_ambiguous = scenarios_by_name[name] > 1 and name != scenario
        distinct.append(f"{name} ({scenario})" if is_ambiguous else name)
    return distinct


GROUPS: dict[str, tuple[str, ...]] = {
    "all": tuple(scenario.name for scenario in CATALOGUE if scenario.in_suite),
    "suite6": ("write-1u", "write-10u", "write-stress-10u", "read-1u", "read-10u", "mixed-10u"),
}
"""Group names for ``--scenario``: ``all`` is the default scenarios, ``suite6`` the six of Confman's own benchmark."""


def default_scenarios() -> tuple[Scenario, ...]:
    return tuple(scenario for scenario in CATALOGUE if scenario.in_suite)
