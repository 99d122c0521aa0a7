"""The TUI's options from the command line."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import MappingProxyType
from typing import TYPE_CHECKING

from confman_tui.core import clock
from confman_tui.session.events import Phase
from confman_tui.settings import Settings
from confman_tui.settings.command_table import CAPACITY_TRIAL_S
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.scenarios import Scenario

if TYPE_CHECKING:
    from confman_tui.session.experiment.plan import ExperimentPlan
    from confman_tui.session.hunt.plan import HuntPlan

QUIT_TIMEOUT_S = 5.0
PlanExperiment = Callable[[Mapping[str, str]], "ExperimentPlan"]
"""Takes the experiment form's texts by field name. Raises UsageError."""
PlanHunt = Callable[[Mapping[str, str]], "HuntPlan"]
"""The same for the hunt's form."""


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
    drill_fault: str = FaultKind.KILL
    drill_rounds: int = 5
    sweep_sizes: tuple[int, ...] = (100, 1_000, 5_000, 10_000)
    """The default key counts in the form for a sweep, which repeats runs with different numbers of seeded keys."""
    workload: Scenario | None = None
    """The user's own scenario, from ``--workload``."""
    locustfiles: tuple[Scenario, ...] = ()
    first_scenarios: tuple[str, ...] = ()
    """What the flag ``--scenario`` names, which the program's first dashboard starts."""
    thresholds: tuple[str, ...] = ()
    max_rate: float | None = None
    trial_s: float = CAPACITY_TRIAL_S
    """``thresholds``, ``max_rate`` (req/s) and ``trial_s`` (seconds per trial) are the capacity search's defaults."""
    verbose: bool = False
    """Whether usual states and this program's own diagnostics are shown too."""
    max_unavailable_s: float | None = None
    """The write downtime that a round of a drill may have."""
    checks_reads: bool = False
    """Whether runs check reads, and so need a lane for them."""
    read_only: bool = False
    """Whether the TUI only monitors the cluster, as in ``confman-tui watch``."""
    cluster_settings: Settings | None = None
    """The session's settings, if the user may replace their endpoints."""
    launches: bool = False
    """Whether the cluster is that of ``--launch``, so that the demo cluster is not offered in its place."""
    launch: str = ""
    """The value of ``--launch``, which the experiment form offers as side A."""
    plan_experiment: PlanExperiment | None = None
    plan_hunt: PlanHunt | None = None
    first_phase: Phase | None = None
    """What the session begins with, which is shown until it reports a phase."""
    ends_after_s: float | None = None
    """The TUI quits by itself after this many seconds; None for no limit."""
    command: str = ""
    """The command, such as ``drill``, with whose end the TUI closes; empty if the user starts the runs."""
    quit_timeout_s: float = QUIT_TIMEOUT_S
    """This long after quitting began, the TUI closes without waiting for the session."""
