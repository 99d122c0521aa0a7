"""The TUI's options from the command line."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from types import MappingProxyType

from confman_tui.core import clock
from confman_tui.session.events import Phase
from confman_tui.settings import ResolvedSettings, Settings, from_fields, themes
from confman_tui.settings.command_table import FrontEnd
from confman_tui.settings.resolution import Flags
from confman_tui.settings.scenarios import Scenario
from confman_tui.settings.sources.origins import Rank

QUIT_TIMEOUT_S = 5.0
COMMAND_QUIT_TIMEOUT_S = 30.0
"""Longest wait for a stopped drill or capacity search, which checks and saves what it has."""


def runs_check_reads(settings: Settings) -> bool:
    if settings.check_reads:
        return settings.check_reads != "off"
    return settings.traits.runs_fault_rounds


@dataclass(frozen=True, slots=True)
class UiOptions:
    output_dir: Path
    theme: str | None = None
    """The name of a Textual theme; the default dark theme if None or unknown."""
    keymap: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}))
    """The keyboard keys (comma separated) for each Textual binding ID, from the settings file."""
    remember_theme: Callable[[str], object] | None = None
    """Saves the name of a theme that the user chose, for the next start."""
    clock: clock.Clock = clock.now
    settings: Settings = field(default_factory=lambda: from_fields({}))
    """Those that the program was started with, which are the defaults of the features' forms."""
    given_settings: frozenset[str] = frozenset()
    """The names of the settings that are not left to their defaults."""
    flags: Flags | None = None
    """The command line, to which a runner's form adds its own flags; None if no runner can be started."""
    workload: Scenario | None = None
    """The user's own scenario, from ``--workload``."""
    own_scenarios: tuple[Scenario, ...] = ()
    """The user's further scenarios, each with a key of its own."""
    first_scenarios: tuple[str, ...] = ()
    """What the flag ``--scenario`` names, which the program's first dashboard starts."""
    thresholds: tuple[str, ...] = ()
    verbose: bool = False
    """Whether usual states and this program's own diagnostics are shown too."""
    checks_reads: bool = False
    """Whether runs check reads, so that the timeline needs a row (a "lane") for the results."""
    read_only: bool = False
    """Whether the TUI only monitors the cluster, as in ``confman-tui watch``."""
    cluster_settings: Settings | None = None
    """The session's settings, if the user may replace their endpoints."""
    needs_cluster: bool = True
    """False after a hunt or an experiment, which starts its own: finding no cluster is then no failure."""
    launches: bool = False
    """Whether the cluster is that of ``--launch``, so that the demo cluster is not offered in its place."""
    first_phase: Phase | None = None
    """What the session begins with, which is shown until it reports a phase."""
    ends_after_s: float | None = None
    """The TUI quits by itself after this many seconds; None for no limit."""
    command: str = ""
    """The command, such as ``drill``, with whose end the TUI closes; empty if the user starts the runs."""
    quit_timeout_s: float = QUIT_TIMEOUT_S
    """This long after quitting began, the TUI closes without waiting for the session."""


def common_options(settings: Settings) -> UiOptions:
    """Return the options that a session, a hunt, an experiment and a replay all have."""
    return UiOptions(
        output_dir=settings.output_dir,
        theme=settings.theme,
        keymap=settings.keys,
        remember_theme=themes.save_chosen_theme,
        settings=settings,
        verbose=settings.verbose,
    )


def dashboard_options(resolved: ResolvedSettings) -> UiOptions:
    settings = resolved.settings
    command = settings.command if settings.traits.front_end is FrontEnd.LIVE_VIEW else ""
    return replace(
        common_options(settings),
        given_settings=frozenset(name for name, origin in resolved.origins.items() if origin.rank is not Rank.DEFAULT),
        workload=settings.workload_scenario,
        own_scenarios=settings.locustfile_scenarios,
        first_scenarios=settings.scenario_names if resolved.origins["scenario"].rank is Rank.FLAG else (),
        thresholds=settings.thresholds,
        cluster_settings=None if settings.demo or command else settings,
        launches=settings.launch_spec is not None,
        checks_reads=runs_check_reads(settings),
        read_only=settings.traits.only_monitors,
        first_phase=Phase.STARTING if settings.demo else Phase.FINDING,
        ends_after_s=settings.watch_s,
        command=command,
        quit_timeout_s=COMMAND_QUIT_TIMEOUT_S if command else QUIT_TIMEOUT_S,
    )
