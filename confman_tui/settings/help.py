"""Builds the output of ``--help`` and ``--help-all``, for the program and for each command."""

from itertools import groupby

import click

from confman_tui import docs
from confman_tui.core.errors import EXIT_CODES
from confman_tui.core.silence import STATUS_POLL_TIMEOUT_S
from confman_tui.settings.command_table import (
    AB,
    BENCH,
    CAPACITY,
    CHECK,
    CLEAN,
    COMMANDS,
    COMPARE,
    DEMO,
    DOCS,
    DRILL,
    EXPORT,
    HUNT,
    REPLAY,
    REPORT,
    RUNS,
    STATUS,
    SUBCOMMANDS,
    SWEEP,
    WATCH,
    WORKER,
)
from confman_tui.settings.options import BY_NAME, SETTINGS
from confman_tui.settings.setting import PROGRAM, Setting

HELP_OVERRIDES = {
    AB: {
        "demo": "use the demo cluster instead of a build or a launch file",
        "scenario": "scenario to measure (repeatable; default: write-stress-10u)",
        "users": "concurrent users (default: the scenario's)",
        "duration": "measured time of each scenario (default: the scenario's)",
        "warmup": "warm-up of each scenario (default: on Confman that of new nodes, else the sides' longer one)",
        "fault": "make each sample one drill round: kill, pause …",
        "headless": "print progress as lines instead of the live view",
        "report": "write a report of the experiment (repeatable): html, markdown, junit or a FILE so named",
    },
    HUNT: {
        "demo": "hunt on the demo cluster; --system etcd: real etcd",
        "for": "begin no trial after this long (default: each named pattern, and random ones until 5m)",
        "seed": "repeat the random patterns of an earlier hunt",
        "lose-unsynced": "with =no: leave out the patterns that test fsync",
        "check-reads": "strict: a stale read is a violation (default: if the system promises that there is none)",
        "wait": "time for the cluster to start, to elect a leader and to recover, at least 60s (default: 60s)",
        "request-timeout": "time after which a request fails (default: 15s)",
        "headless": "print progress as lines instead of the live view",
        "report": "write a report of the hunt (repeatable): html, markdown, junit or a FILE so named",
    },
    CLEAN: {
        "tier": "remove only this tier: small, large, xlarge or large-1mb (default: all)",
        "yes": "remove the data; without this flag, only list it",
    },
    DRILL: {"scenario": "scenario to use as the load (default: write-10u)"},
    CAPACITY: {
        "scenario": "request mix to send (default: write-10u)",
        "threshold": "such as 'write.p(99)<20ms' (default: p99 < 50 ms)",
        "step": "length of a trial; one at a low rate may be longer (default: 10s)",
        "rate": "rate of the first trial (default: 100)",
        "workload": "a TOML file, ycsb-a, ycsb-b or kubernetes",
        "users": "concurrent requests (default: as the rate needs, up to 256)",
        "warmup": "warm-up before each trial, at least 1s",
        "repeat": "number of searches, for compare (default: 1)",
    },
    STATUS: {
        "poll-timeout": "health check timeout; a slower member is shown as unresponsive "
        f"(default: {STATUS_POLL_TIMEOUT_S:g}s)"
    },
    WATCH: {
        "json": "print events as JSON Lines instead of opening the dashboard",
        "listen": "serve health and election metrics for Prometheus at this address, such as 127.0.0.1:9464",
        "headless": "print events as text instead of opening the dashboard",
        "threshold": "pass/fail criterion on elections, such as 'elections.count==0'; exit 9 if it fails (repeatable)",
    },
    WORKER: {"nodes": "endpoints that it may send to; it refuses a master that names others (default: the master's)"},
    RUNS: {
        "scenario": "only runs of this scenario, such as write-10u or drill (repeatable)",
        "label": "only runs with this label",
        "yes": "remove without asking",
    },
    EXPORT: {
        "format": "asciicast: a terminal recording in asciinema's format 3; history: JSON Lines (default: by the name "
        "of --output, else asciicast)",
        "output": "file to write, or - for stdout (default: replay.cast in the run's directory; a history to stdout)",
    },
}
"""Descriptions of settings whose meaning or default differs in a command."""
_CONNECTION_FLAGS = ("nodes", "api-key", "user", "ca-file", "cert", "key", "from-env", "context")
_COMMON_FLAGS = {
    BENCH: (
        *("demo", "launch", "nodes", "headless", "scenario", "locustfile"),
        *("users", "duration", "count", "rate", "faults", "threshold"),
    ),
    DRILL: ("demo", "nodes", "api-key", "allow-faults", "fault", "rounds", "max-unavailable", "label", "json"),
    CAPACITY: ("demo", "nodes", "scenario", "workload", "threshold", "step", "max-rate", "workers", "label", "json"),
    AB: (
        *("vary", "pairs", "scenario", "workload", "locustfile", "duration", "warmup", "fault"),
        *("fail-on", "label", "json"),
    ),
    HUNT: (
        *("launch", "demo", "for", "seed", "pattern", "skip", "keep-going", "lose-unsynced", "shrink-for"),
        *("headless", "report", "json"),
    ),
    SWEEP: ("demo", "nodes", "api-key", "entries", "payload", "duration", "repeat", "label", "json"),
    STATUS: (*_CONNECTION_FLAGS, "discover", "compare-data", "json"),
    WATCH: (*_CONNECTION_FLAGS, "discover", "for", "threshold", "listen", "headless", "json"),
    CLEAN: (*_CONNECTION_FLAGS, "tier", "yes", "force"),
    WORKER: ("master", "worker-token", "nodes", "api-key", "ca-file", "cert", "key", "wait"),
    DEMO: ("system", "launch", "demo-nodes", "demo-ports", "demo-election-timeout", "demo-rtt", "demo-data"),
}
"""For commands with many flags: the settings that the short ``--help`` shows, in this order."""
_SHORT_HELP = {
    "demo": "start a demo cluster; --system etcd: real etcd",
    "launch": "start your own build as a local cluster",
    "ca-file": "CA bundle (PEM) for https endpoints",
    "nodes": "your cluster's endpoints",
    "api-key": "API key or token; prefer CONFMAN_BENCH_API_KEY",
    "scenario": "such as write-10u; all: the default scenarios",
    "users": "concurrent users; a list (1,10,50) runs a series",
    "duration": "length of a run, such as 30s or 2m",
    "count": "number of requests of a run, such as 100",
    "payload": "size of a written value, such as 1KB",
    "rate": "requests per second (open loop)",
    "faults": "such as 'kill leader @10s for 8s'",
    "threshold": "such as 'write.p(99)<50ms'; exit 9 if it fails",
    "workload": "a TOML file, ycsb-a, ycsb-b or kubernetes",
    "locustfile": "your own locustfile as a scenario (repeatable)",
    "fault": "kill (default), pause, rolling-restart …",
    "pattern": "try only this pattern (repeatable), such as power-cuts",
    "entries": "key counts, such as 100,1000,5000",
}
_COMMAND_GROUPS = {
    "commands that measure": (DRILL, CAPACITY, AB, HUNT, SWEEP),
    "commands that observe": (STATUS, WATCH),
    "commands for saved runs": (RUNS, COMPARE, REPORT, REPLAY, CHECK, EXPORT),
}
"""By heading, the usual ones first."""
_OTHER_COMMANDS = {DOCS: "the manual", DEMO: "cluster only", CLEAN: "leftovers", WORKER: "load"}
"""The short help has only one line for these, and so only a word or two for each."""
_FLAG_WIDTH = 26


def help_text(command: str, *, all_flags: bool = False) -> str:
    """Return the command's help, which fits 40 lines of 80 columns unless ``all_flags`` is set."""
    traits = COMMANDS[command]
    short = () if all_flags else _COMMON_FLAGS.get(command, ())
    formatter = click.HelpFormatter(max_width=10_000)
    _write_introduction(formatter, command)
    if not traits.reads_settings:
        return formatter.getvalue().rstrip()
    groups = (
        [("most used", [short_flag_row(BY_NAME[name], command) for name in short])] if short else _flag_groups(command)
    )
    width = min(_FLAG_WIDTH, max(len(left) for _, rows in groups for left, _ in rows))
    for name, rows in groups:
        with formatter.section(name):
            formatter.write_dl([(f"{left:<{width}}", right) for left, right in rows], col_max=width)
    if not traits.words:
        _write_commands(formatter, is_short=bool(short))
        formatter.write("More: help COMMAND, --help-all, --help-keys, --help-thresholds, --version\n")
        formatter.write("" if short else _environment_and_exit_codes_text())
    elif short:
        formatter.write(f"\nEvery flag: {PROGRAM} {command} --help-all")
    else:
        formatter.write(f"\nEnvironment variables and exit codes: {PROGRAM} --help-all")
    return formatter.getvalue().rstrip()


def _write_commands(formatter: click.HelpFormatter, *, is_short: bool) -> None:
    groups = dict(_COMMAND_GROUPS)
    if not is_short:
        groups["other commands"] = tuple(_OTHER_COMMANDS)
    width = max(map(len, SUBCOMMANDS))
    for heading, commands in groups.items():
        with formatter.section(heading):
            formatter.write_dl([(f"{command:<{width}}", SUBCOMMANDS[command]) for command in commands])
    formatter.write("\n")
    if is_short:
        others = ", ".join(f"{command} ({topic})" for command, topic in _OTHER_COMMANDS.items())
        formatter.write(f"Also: {others}\n")


def _write_introduction(formatter: click.HelpFormatter, command: str) -> None:
    traits = COMMANDS[command]
    if not traits.words:
        formatter.write_usage(PROGRAM, "[flags] [COMMAND]", prefix="usage: ")
        formatter.write(
            "Benchmark Confman, etcd, Consul or Vault, and watch its elections under load.\n"
            f"Try the dashboard on a demo cluster:  {PROGRAM} --demo\n"
            f"Check your own cluster, read-only:    {PROGRAM} {STATUS} HOST:PORT\n"
        )
        return
    arguments = "[HOST:PORT…]" if traits.needs_cluster else traits.arguments
    formatter.write_usage(f"{PROGRAM} {command}", f"[flags] {arguments}".rstrip(), prefix="usage: ")
    summary = traits.summary
    formatter.write(f"\n{summary[0].upper()}{summary[1:]}.\n")
    if not traits.manual_topic:
        formatter.write_text(f"The topics are {', '.join(docs.topics())}.")
    else:
        formatter.write(f"Manual: {PROGRAM} {DOCS} {traits.manual_topic}\n")


def _flag_groups(command: str) -> list[tuple[str, list[tuple[str, str]]]]:
    shown = [setting for setting in SETTINGS if command in setting.commands]
    return [
        (name, [flag_row(setting, command) for setting in settings])
        for name, settings in groupby(shown, key=lambda setting: setting.group)
    ]


def short_flag_row(setting: Setting, command: str) -> tuple[str, str]:
    usage, text = flag_row(setting, command)
    return usage, text if setting.name in HELP_OVERRIDES.get(command, {}) else _SHORT_HELP.get(setting.name, text)


def flag_row(setting: Setting, command: str) -> tuple[str, str]:
    """Return a setting's row in the help: (flag with its metavar, description)."""
    text = setting.help
    if setting.env_only:
        return str(setting.env_variable), text
    if own := HELP_OVERRIDES.get(command, {}).get(setting.name):
        text = own
    elif setting.default is not None and not setting.switch and not setting.secret:
        text += f" (default: {setting.default})"
    short = f"{setting.short}, " if setting.short else ""
    text += f"; alias {setting.alias}" if setting.alias else ""
    return f"{short}{setting.flag} {setting.metavar}".rstrip(), text


def _environment_and_exit_codes_text() -> str:
    variables = [
        (setting.env_variable, setting.flag) for setting in SETTINGS if setting.env_variable and not setting.env_only
    ]
    width = max(len(name) for name, _ in variables)
    lines = ["", "environment variables (precedence: flags, environment, settings file):"]
    lines += [f"  {name:<{width}}  {flag}" for name, flag in variables]
    lines += [
        f"  {'NO_COLOR':<{width}}  turns colours off",
        "",
        "settings file (TOML with the flags' names as keys; --print-config shows its path):",
        "  Linux  ~/.config/confman-tui/config.toml",
        "  macOS  ~/Library/Application Support/confman-tui/config.toml",
        "  $XDG_CONFIG_HOME/confman-tui/config.toml if that variable is set",
        "",
        f"completion for bash, zsh and fish: {PROGRAM} {DOCS} completion",
        "",
        "exit codes:",
    ]
    lines += [f"  {code:>3}  {meaning}" for code, meaning in EXIT_CODES.items()]
    return "\n".join(lines)
