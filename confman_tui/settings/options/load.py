"""Settings of the load: scenarios, users, rate, duration and series (runs at rising users, rates or payloads)."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial

from confman_tui.settings import scenarios, values
from confman_tui.settings.scenarios import KEEPALIVE_S, ReadRouting, Routing, Scenario
from confman_tui.settings.setting import (
    BENCH_ONLY,
    BENCH_OR_DRILL,
    BENCH_OR_SWEEP,
    CAPACITY,
    LOAD_COMMANDS,
    RUNS,
    setting,
)

_parse_run_length = values.seconds(0.0, 86_400.0, "more than 0 and at most 24 h")

CAPACITY_SCENARIO, CAPACITY_TRIAL_S = "write-10u", 10.0
"""Defaults of ``--scenario`` and ``--step`` in a capacity search."""

_option = partial(setting, "runs")


@dataclass(frozen=True, kw_only=True)
class RunOptions:
    scenario_names: tuple[str, ...] = _option(
        "--scenario NAME",
        BENCH_OR_DRILL | {CAPACITY, RUNS},
        f"with --headless: scenario to run (repeatable): {', '.join(scenarios.builtin_names())}, all (default: the "
        "default scenarios) or suite6 (those and write-stress-10u); with drill: the drill's load",
        values.text,
        many=True,
        listed=True,
    )
    """The scenarios to run, unique and in order. For the ``runs`` command, an optional filter of saved runs."""
    workload: str | None = _option(
        "--workload FILE",
        BENCH_OR_DRILL | {CAPACITY},
        f"your own mix of operations: a TOML file, or a preset ({', '.join(one.name for one in scenarios.PRESETS)}); "
        f"key {scenarios.WORKLOAD_HOTKEY} starts it in the TUI, and drills use it as their load",
        values.text,
    )
    workload_scenario: Scenario | None
    locustfiles: tuple[str, ...] = _option(
        "--locustfile FILE",
        BENCH_OR_DRILL,
        "run your own locustfile as a scenario named after it (repeatable); keys A, B, … start them in the TUI, and "
        "drills use it as their load",
        lambda text: str(values.parse_file_path(text)),
        short="-f",
        many=True,
    )
    locustfile_scenarios: tuple[Scenario, ...]
    users: int | None = _option(
        "--users N[,N…]",
        BENCH_OR_DRILL | {CAPACITY},
        f"concurrent users, 1 to {values.MAX_USERS} (default: the scenario's; with --rate, enough for 2 s of "
        "requests or for a longer --request-timeout, up to 256); a list such as 1,10,50 runs a series",
        values.ascending_list_parser(values.integer_parser(1, values.MAX_USERS), "1,10,50,100"),
        listed=True,
    )
    """The number of concurrent users; None if the scenario's default or ``user_steps`` applies."""
    user_steps: tuple[int, ...]
    """The number of users at each step of a series, ascending, at least two; empty: no such series."""
    rate: float | None = _option(
        "--rate N[,N…]",
        BENCH_OR_DRILL | {CAPACITY},
        f"total requests per second, {values.MIN_RATE:g} to {values.MAX_RATE:g}, as an open loop; "
        "latency counts from each request's scheduled time (default: closed loop)"
        "; a list such as 100,200,400 runs a series",
        values.parse_rates,
        listed=True,
    )
    rate_steps: tuple[int, ...]
    """Requests per second at each step of a series, ascending, at least two; empty: no such series."""
    max_rate: float | None = _option(
        "--max-rate N",
        BENCH_ONLY | {CAPACITY},
        "highest rate that a capacity search may try",
        values.rate_parser(1, values.MAX_RATE, "2000"),
    )
    reads: str = _option(
        "--reads WHERE",
        BENCH_OR_SWEEP | {CAPACITY},
        "nodes that receive reads and the writes of mixed runs: all, entry (the --host endpoint), leader, or "
        "followers, with writes to the leader",
        values.choice(tuple(ReadRouting)),
        "all",
    )
    """Which nodes receive reads: a value of `ReadRouting`."""
    writes: str | None = _option(
        "--writes WHERE",
        LOAD_COMMANDS,
        "nodes that receive writes, with the values of --reads (default: the leader on Confman, all elsewhere; in "
        "mixed runs as --reads)",
        values.choice(tuple(ReadRouting)),
    )
    """Which nodes receive writes; None: the default for the system and the scenario."""
    routing: str | None = _option(
        "--routing MODE",
        LOAD_COMMANDS,
        "how users choose a node: healthy (the default) avoids nodes that fail health checks; round-robin and pinned "
        "ignore the checks, as real clients do",
        values.choice(tuple(Routing)),
    )
    """How users choose a node; None: as the workload specifies, or else only healthy nodes."""
    keepalive_s: float = _option(
        "--keepalive TIME",
        LOAD_COMMANDS,
        "with --routing round-robin or pinned: how long a silent node stays in use",
        values.seconds(0.1, 3600.0, "100 ms to 1 h"),
        f"{KEEPALIVE_S:g}s",
    )
    """With round-robin or pinned routing: how long users keep using a node that does not respond."""
    duration_s: float | None = _option(
        "--duration TIME",
        BENCH_OR_SWEEP,
        "length of a run, such as 30s, 2m or 1h (default: the scenario's; 5s in a sweep)",
        _parse_run_length,
    )
    """The length of a run in seconds; None: the scenario's duration or, in a series of runs, ``step_s``."""
    step_s: float = _option(
        "--step TIME",
        BENCH_ONLY | {CAPACITY},
        "length of each step in a series of --users, --rate or --payload",
        _parse_run_length,
        "15s",
    )
    warmup_s: float = _option(
        "--warmup TIME",
        BENCH_OR_SWEEP | {CAPACITY},
        "warm-up before each run, excluded from its results",
        values.whole_seconds(3600.0, "0 to 1 h"),
        "0s",
    )
    repeat: int = _option(
        "--repeat N",
        BENCH_OR_SWEEP | {CAPACITY},
        "runs per scenario or step, 1 to 100; reports median, spread and confidence interval",
        values.integer_parser(1, 100),
        "1",
    )
