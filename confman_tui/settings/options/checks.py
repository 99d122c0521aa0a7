"""Settings for checking a run's writes, reads and thresholds."""
# ruff: noqa: RUF009 (the calls make dataclass fields, not defaults)

from dataclasses import dataclass
from functools import partial

from confman_tui.settings import values
from confman_tui.settings.command_table import LOAD_COMMANDS, LOAD_OR_WATCH
from confman_tui.settings.setting import setting
from confman_tui.settings.values import VerifyMode

_option = partial(setting, "checks")


@dataclass(frozen=True, kw_only=True)
class CheckOptions:
    """Settings of the checks. ``strict`` fails a run whose bottleneck was the load generator. ``check_reads`` looks for
    stale reads on test keys, with ``register_reads`` reads (per node) and ``register_writes`` writes per second."""

    thresholds: tuple[str, ...] = _option(
        "--threshold EXPR",
        LOAD_OR_WATCH,
        "pass/fail criterion, exit code 9 if it fails (repeatable): 'write.p(99)<50ms', 'write-10u: "
        "failures.rate<1%', 'downtime.max<5s abort'; off: none (--help-thresholds lists the metrics)",
        values.threshold,
        many=True,
        listed=True,
        by_scenario=True,
    )
    """The thresholds as written, without duplicates; `confman_tui.results.thresholds` parses them."""
    strict: bool = _option(
        "--strict", LOAD_COMMANDS, "exit with 6 if the load generator or this machine, not the cluster, was the limit"
    )
    verify: VerifyMode = _option(
        "--verify all|sample:N|off",
        LOAD_COMMANDS,
        "which acknowledged writes to read back after a run",
        values.parse_verify,
        "all",
    )
    late_s: float = _option(
        "--late TIME",
        LOAD_COMMANDS,
        "minimum wait after the last rejected write before the final check that none was applied",
        values.seconds(0.0, 3600.0, "0 to 1 h", allow_zero=True),
        "0s",
    )
    """Seconds to wait before checking that no rejected write was applied late. This may delay the program's exit."""
    check_values: str = _option(
        "--check-values sample|all",
        LOAD_COMMANDS,
        "which of the load's reads to check for a value that nobody wrote: as many as cost nothing measurable, or all",
        values.choice(("sample", "all")),
        "sample",
    )
    check_reads: str | None = _option(
        "--check-reads [off|on|strict]",
        LOAD_COMMANDS,
        "write and read test registers on every node during a run, and check for stale reads and linearizability "
        "(strict: a violation fails even if the system allows it); default: on in drills, else off",
        values.choice(("off", "on", "strict")),
        bare="on",
    )
    register_reads: float = _option(
        "--register-reads N",
        LOAD_COMMANDS,
        "with --check-reads: reads per second from each node, 0.1 to 200; four times as many during incidents",
        values.rate_parser(0.1, 200.0, "3"),
        "3",
    )
    register_writes: float = _option(
        "--register-writes N",
        LOAD_COMMANDS,
        "with --check-reads: writes per second, 0.1 to 200; four times as many during incidents",
        values.rate_parser(0.1, 200.0, "1.5"),
        "1.5",
    )
