"""Settings for the data that is seeded, read, written and left in the cluster."""

from dataclasses import dataclass
from functools import partial

from confman_tui.core.tiers import DEFAULT_TIER, TIERS
from confman_tui.settings import values
from confman_tui.settings.command_table import BENCH_ONLY, BENCH_OR_SWEEP, CAPACITY, CLEAN, LOAD_COMMANDS
from confman_tui.settings.setting import setting

_option = partial(setting, "data")


@dataclass(frozen=True, kw_only=True)
class DataOptions:
    tier: str = _option(
        "--tier TIER",
        LOAD_COMMANDS | {CLEAN},
        "data to seed: small has 100 keys, large 1,000, xlarge 10,000, and large-1mb 500 of 1 MB",
        values.choice(tuple(TIERS)),
        DEFAULT_TIER,
    )
    entries: tuple[int, ...] = _option(
        "--entries N,N…",
        BENCH_OR_SWEEP,
        f"number of keys at each step of a sweep, 1 to {values.MAX_SWEEP_KEYS}",
        values.ascending_list_parser(values.integer_parser(1, values.MAX_SWEEP_KEYS), "100,1000,5000"),
        "100,1000,5000,10000",
        listed=True,
    )
    """The key count at each step of a sweep: ascending, at least one."""
    fresh: bool = _option("--fresh", BENCH_ONLY, "reset the data to the seeded state before each scenario")
    no_cleanup: bool = _option("--no-cleanup", LOAD_COMMANDS, "keep the benchmark's data in the cluster")
    force: bool = _option(
        "--force",
        frozenset({CLEAN}),
        "also remove the data of benchmarks that still run, which then end as inconclusive",
        flag_only=True,
        initial=False,
    )
    namespaces: tuple[str, ...] = _option(
        "--namespace NAME",
        BENCH_ONLY | {CAPACITY},
        "with --read-only: read the existing keys in this namespace or under this prefix (repeatable)",
        values.namespace,
        many=True,
        listed=True,
    )
    """The existing namespaces that read-only runs read. If empty, runs use the namespaces that the program seeds."""
    read_only: bool = _option(
        "--read-only",
        BENCH_ONLY | {CAPACITY},
        "write nothing: run only the read scenarios, on the existing keys of --namespace",
    )
