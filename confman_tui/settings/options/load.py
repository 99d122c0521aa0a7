"""Settings that choose the load: scenarios, workloads and locustfiles, and the limits of a series."""

import shlex
from dataclasses import dataclass
from functools import partial

from confman_tui.settings import scenarios, values
from confman_tui.settings.command_table import BENCH_ONLY, BENCH_OR_DRILL, CAPACITY, RUNS
from confman_tui.settings.options.run_parameters import parse_run_length
from confman_tui.settings.scenarios import Scenario
from confman_tui.settings.setting import setting

CAPACITY_SCENARIO = "write-10u"
"""The default of ``--scenario`` in a capacity search."""

_option = partial(setting, "runs")


def _parse_words(text: str) -> tuple[str, ...]:
    try:
        return tuple(shlex.split(text))
    except ValueError:
        raise ValueError("must be words as a shell reads them, with each quote closed") from None


@dataclass(frozen=True, kw_only=True)
class RunOptions:
    scenario_names: tuple[str, ...] = _option(
        "--scenario NAME",
        BENCH_OR_DRILL | {CAPACITY, RUNS},
        f"scenario to run (repeatable): {', '.join(scenarios.builtin_names())}, all (default: the default scenarios) "
        "or suite6 (those and write-stress-10u); the dashboard starts it once; with drill: the drill's load",
        values.text,
        many=True,
        listed=True,
    )
    """The scenarios to run, unique and in order. For the ``runs`` command, an optional filter of saved runs."""
    workload: str | None = _option(
        "--workload FILE",
        BENCH_OR_DRILL | {CAPACITY},
        f"your own mix of operations: a TOML file, or a preset ({', '.join(one.name for one in scenarios.PRESETS)}); "
        f"key {scenarios.WORKLOAD_HOTKEY} starts it in the dashboard, and drills use it as their load",
        values.text,
    )
    workload_scenario: Scenario | None
    locustfiles: tuple[str, ...] = _option(
        "--locustfile FILE",
        BENCH_OR_DRILL,
        "run your own locustfile as a scenario named after it (repeatable); a.py,b.py is one scenario, as in Locust; "
        "keys A, B, … start them in the dashboard, and drills use it as their load",
        lambda text: ",".join(str(values.parse_file_path(path)) for path in text.split(",")),
        short="-f",
        many=True,
        keeps_commas=True,
    )
    locustfile_scenarios: tuple[Scenario, ...]
    locust_arguments: tuple[str, ...] | None = _option(
        "--locust-args TEXT",
        BENCH_OR_DRILL,
        "Locust's own options and user classes for a locustfile, as after -- on the command line: --tags read Shopper",
        _parse_words,
        secret=True,
        env_only=True,
        repr=False,
    )
    """Never saved, because a locustfile's own arguments may be credentials."""


@dataclass(frozen=True, kw_only=True)
class SeriesOptions:
    max_rate: float | None = _option(
        "--max-rate N",
        BENCH_ONLY | {CAPACITY},
        "highest rate that a capacity search may try",
        values.rate_parser(1, values.MAX_RATE, "2000"),
    )
    step_s: float = _option(
        "--step TIME",
        BENCH_ONLY | {CAPACITY},
        "length of each step in a series of --users, --rate or --payload",
        parse_run_length,
        "15s",
    )
