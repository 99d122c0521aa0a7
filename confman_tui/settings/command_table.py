"""The table of commands: what each one needs and allows.

Code asks a command's row, `Settings.traits`, and compares its name only to choose the function that runs it. Each flag
in `confman_tui.settings.options` names the commands that take it, mostly by the groups that follow from the table."""

from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field
from enum import Enum, auto
from typing import NamedTuple

from confman_tui.core.silence import STATUS_POLL_TIMEOUT_S
from confman_tui.settings.scenarios import DRILL_NAME, SWEEP_SCENARIOS

BENCH = "bench"
"""The program without a subcommand."""
DEMO = "demo"
CLEAN = "clean"
DRILL = "drill"
CAPACITY = "capacity"
SWEEP = "sweep"
AB = "ab"
HUNT = "hunt"
STATUS = "status"
WATCH = "watch"
WORKER = "worker"
RUNS = "runs"
COMPARE = "compare"
REPORT = "report"
REPLAY = "replay"
EXPORT = "export"
CHECK = "check"
DOCS = "docs"

CAPACITY_TRIAL_S = 10.0
REPORT_FORMATS = ("html", "markdown", "junit")
EXPORT_FORMATS = ("asciicast", "history")
RUNS_ACTIONS = {
    "list": ("scenario", "since", "label"),
    "show": (),
    "label": (),
    "rm": ("yes",),
    "prune": ("keep", "yes"),
}
"""The subcommands of ``runs``, each with those of its flags that not all of them take."""


class ClusterUse(Enum):
    """What a command does with a cluster."""

    NONE = auto()
    MONITOR = auto()
    """It only reads, so it needs no leader, and reports what would stop a benchmark."""
    LOAD = auto()
    CLEAN = auto()
    """It removes the data of other runs."""
    SERVE = auto()
    """It runs a local cluster for other programs."""
    ONE_PER_RUN = auto()
    """It starts a local cluster for each of its runs, whose settings are resolved separately."""
    THROUGH_MASTER = auto()
    """It sends requests to the nodes that ``--master`` names."""


class FrontEnd(Enum):
    """How a command shows its work."""

    TEXT = auto()
    """It prints text, and has no session."""
    HEADLESS = auto()
    LIVE_VIEW = auto()
    """The TUI shows it on a terminal, and closes at its end; elsewhere it is headless."""
    DASHBOARD = auto()
    """It needs a terminal, unless the user asks for headless."""


class OwnDefault(NamedTuple):
    """A command's own default for a setting, and the source that ``--print-config`` names for it."""

    text: str
    source: str


@dataclass(frozen=True, slots=True)
class CommandTraits:
    """One row of the table. Settings are named by their flags, without dashes."""

    name: str
    summary: str
    _: KW_ONLY
    arguments: str = ""
    """The usage of its positional arguments; empty if it takes none, or only endpoints."""
    manual_topic: str = "commands"
    """The page that its help points to; empty: its help lists all pages."""
    cluster_use: ClusterUse = ClusterUse.NONE
    front_end: FrontEnd = FrontEnd.TEXT

    # -- what its arguments are, for completion
    actions: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """Its subcommands, as in `RUNS_ACTIONS`."""
    max_runs: int | None = 0
    """How many saved runs they may name; None: any number."""
    takes_two_sides: bool = False
    """Whether one may be ``A..B``."""
    takes_history_file: bool = False
    searches_manual: bool = False

    # -- what it runs
    offers_every_run: bool = False
    """Whether its dashboard can start any scenario, drill, sweep, search or fault, so that it takes the flags of all.
    Headless, it runs only scenarios."""
    runs_fault_rounds: bool = False
    """Whether it injects ``--fault`` in rounds, under the load of one scenario."""
    searches_rate: bool = False
    """Whether it runs trials of one scenario, with the thresholds as its goal."""
    steps_key_count: bool = False
    """Whether it seeds more keys at each step, up to the last of ``--entries``."""
    streams_events: bool = False
    """Whether it reports events until ``--for`` or a signal ends it. ``--json`` then replaces its dashboard."""
    fixed_scenarios: tuple[str, ...] = ()
    """The names of its runs, if ``--scenario`` does not name them."""
    reads_saved_runs: bool = False

    # -- how it reads the settings, of which the environment and the file may have some for other commands
    reads_settings: bool = True
    defaults: Mapping[str, OwnDefault] = field(default_factory=dict)
    only_as_flags: Mapping[str, str] = field(default_factory=dict)
    """The settings that it takes from no other source, each with the reason for ``--print-config``."""
    ignores: tuple[str, ...] = ()
    """The settings that it has no flag for, but that would otherwise change what it does."""
    refuses_series_as: str = ""
    """What its error calls it if a flag lists several users, rates or payloads; empty if there is no such error."""
    filters_by_scenario: bool = False
    """Whether ``--scenario`` selects saved runs, and so may be any name."""
    launches_arguments: bool = False
    """Whether its arguments take the place of ``--launch``."""
    needs_seed: bool = False
    """Whether it makes random choices even without ``--faults random:N``."""
    formats: tuple[str, ...] = ()
    """The values of ``--format``."""
    default_format_text: str = ""
    """What it writes without ``--format``, for a sentence."""

    @property
    def words(self) -> tuple[str, ...]:
        """What names the command on a command line, after the program."""
        return () if self.name == BENCH else (self.name,)

    @property
    def makes_load(self) -> bool:
        return self.cluster_use is ClusterUse.LOAD

    @property
    def only_monitors(self) -> bool:
        return self.cluster_use is ClusterUse.MONITOR

    @property
    def removes_leftovers(self) -> bool:
        return self.cluster_use is ClusterUse.CLEAN

    @property
    def polls_nodes(self) -> bool:
        return self.makes_load or self.only_monitors

    @property
    def needs_cluster(self) -> bool:
        """Whether it connects to one cluster, whose endpoints may be its arguments."""
        return self.polls_nodes or self.removes_leftovers

    @property
    def checks_thresholds(self) -> bool:
        return self.makes_load or self.streams_events

    @property
    def injects_faults(self) -> bool:
        return self.offers_every_run or self.runs_fault_rounds


_LISTEN_AS_FLAG = {"listen": "only a watch reads it from a variable or the file"}
"""A watch may be using that port while a benchmark runs beside it."""

_ROWS = (
    CommandTraits(
        BENCH,
        "run scenarios, in the dashboard or headless",
        cluster_use=ClusterUse.LOAD,
        front_end=FrontEnd.DASHBOARD,
        offers_every_run=True,
        only_as_flags=_LISTEN_AS_FLAG,
    ),
    CommandTraits(
        DEMO,
        "run only the demo cluster, until ^C",
        cluster_use=ClusterUse.SERVE,
    ),
    CommandTraits(
        CLEAN,
        "remove leftover benchmark data from a cluster",
        cluster_use=ClusterUse.CLEAN,
        front_end=FrontEnd.HEADLESS,
    ),
    CommandTraits(
        DRILL,
        "measure leader failover or a rolling restart under load",
        manual_topic="faults",
        cluster_use=ClusterUse.LOAD,
        front_end=FrontEnd.LIVE_VIEW,
        runs_fault_rounds=True,
        fixed_scenarios=(DRILL_NAME,),
        refuses_series_as="a drill",
        only_as_flags=_LISTEN_AS_FLAG,
    ),
    CommandTraits(
        CAPACITY,
        "find the highest request rate that meets a latency threshold",
        manual_topic="load",
        cluster_use=ClusterUse.LOAD,
        front_end=FrontEnd.LIVE_VIEW,
        searches_rate=True,
        refuses_series_as="a capacity",
        only_as_flags=dict.fromkeys(("users", "rate", "faults"), "default of capacity") | _LISTEN_AS_FLAG,
        defaults={"step": OwnDefault(f"{CAPACITY_TRIAL_S:g}s", "default of capacity")},
    ),
    CommandTraits(
        SWEEP,
        "measure reads and writes at increasing key counts",
        manual_topic="load",
        cluster_use=ClusterUse.LOAD,
        front_end=FrontEnd.HEADLESS,
        steps_key_count=True,
        fixed_scenarios=SWEEP_SCENARIOS,
        refuses_series_as="a sweep",
        ignores=("users", "rate"),
        only_as_flags=_LISTEN_AS_FLAG,
    ),
    CommandTraits(
        AB,
        "find out whether a change helped: alternate two builds or settings",
        arguments="A B | A --vary NAME=V1,V2",
        manual_topic="ab",
        cluster_use=ClusterUse.ONE_PER_RUN,
        front_end=FrontEnd.LIVE_VIEW,
        refuses_series_as="an experiment",
        launches_arguments=True,
        only_as_flags=_LISTEN_AS_FLAG,
    ),
    CommandTraits(
        HUNT,
        "find a Raft store's bugs with faults, and shrink them to a command",
        manual_topic="hunt",
        cluster_use=ClusterUse.ONE_PER_RUN,
        front_end=FrontEnd.LIVE_VIEW,
        needs_seed=True,
        only_as_flags=_LISTEN_AS_FLAG,
    ),
    CommandTraits(
        STATUS,
        "print a cluster's health and members once; read-only",
        manual_topic="health",
        cluster_use=ClusterUse.MONITOR,
        front_end=FrontEnd.HEADLESS,
        refuses_series_as="a status",
        ignores=("report",),
        defaults={
            "poll-timeout": OwnDefault(f"{STATUS_POLL_TIMEOUT_S:g}s", "default of status, which times no election")
        },
    ),
    CommandTraits(
        WATCH,
        "monitor a cluster's health and elections (read-only)",
        manual_topic="health",
        cluster_use=ClusterUse.MONITOR,
        front_end=FrontEnd.DASHBOARD,
        streams_events=True,
        refuses_series_as="a watch",
    ),
    CommandTraits(
        WORKER,
        "generate load for a benchmark on another machine",
        manual_topic="load",
        cluster_use=ClusterUse.THROUGH_MASTER,
    ),
    CommandTraits(
        RUNS,
        "list, show, label or remove saved runs",
        arguments="[list | show ID | label ID TEXT | rm ID… | prune --keep N]",
        actions=RUNS_ACTIONS,
        manual_topic="runs",
        reads_saved_runs=True,
        filters_by_scenario=True,
        only_as_flags=dict.fromkeys(("scenario", "label"), "it is for new runs"),
    ),
    CommandTraits(
        COMPARE,
        "compare the last two suites, or two runs, suites or labels",
        arguments="[A B | A..B]",
        max_runs=2,
        takes_two_sides=True,
        manual_topic="runs",
        reads_saved_runs=True,
    ),
    CommandTraits(
        REPORT,
        "write an HTML, Markdown or JUnit report of runs or two labels",
        arguments="ID… | A..B",
        max_runs=None,
        takes_two_sides=True,
        manual_topic="runs",
        reads_saved_runs=True,
        formats=REPORT_FORMATS,
        default_format_text="HTML",
    ),
    CommandTraits(
        REPLAY,
        "replay a saved run in the dashboard",
        arguments="ID",
        max_runs=1,
        manual_topic="runs",
        front_end=FrontEnd.DASHBOARD,
        reads_saved_runs=True,
    ),
    CommandTraits(
        EXPORT,
        "export a run's terminal recording or operation history",
        arguments="ID",
        max_runs=1,
        manual_topic="runs",
        reads_saved_runs=True,
        formats=EXPORT_FORMATS,
        default_format_text="an asciicast",
    ),
    CommandTraits(
        CHECK,
        "check a saved run again, or a history file for linearizability",
        arguments="ID | FILE",
        max_runs=1,
        takes_history_file=True,
        manual_topic="checks",
        reads_saved_runs=True,
    ),
    CommandTraits(
        DOCS,
        "show the manual, or its section on a command, flag or word",
        arguments="[WORD ...]",
        searches_manual=True,
        manual_topic="",
        reads_settings=False,
    ),
)
COMMANDS = {row.name: row for row in _ROWS}
"""The rows by name. `confman_tui.settings.help` groups them for ``--help``."""

SUBCOMMANDS = {row.name: row.summary for row in _ROWS if row.words}
ARGUMENT_USAGE = {row.name: row.arguments for row in _ROWS if row.arguments}

BENCH_ONLY = frozenset({BENCH})
BENCH_OR_DRILL = frozenset({BENCH, DRILL})
BENCH_OR_SWEEP = frozenset({BENCH, SWEEP})
LOAD_COMMANDS = frozenset(row.name for row in _ROWS if row.makes_load)
LOAD_OR_WATCH = frozenset(row.name for row in _ROWS if row.checks_thresholds)
POLLING_COMMANDS = frozenset(row.name for row in _ROWS if row.polls_nodes)
NEEDS_CLUSTER = frozenset(row.name for row in _ROWS if row.needs_cluster)
SAVED_RUN_COMMANDS = frozenset(row.name for row in _ROWS if row.reads_saved_runs)
EVERY_COMMAND = frozenset(row.name for row in _ROWS if row.reads_settings)
