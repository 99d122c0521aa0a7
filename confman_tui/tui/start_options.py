"""The screen's options from the command line."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import MappingProxyType

from confman_tui.cluster.elections import FaultKind
from confman_tui.core import clock
from confman_tui.settings.options.load import TRIAL_S
from confman_tui.settings.scenarios import Scenario


@dataclass(frozen=True, slots=True)
class UiOptions:
    """Options that don't change while the screen runs."""

    output_dir: Path
    """The folder for results and pictures."""
    theme: str | None = None
    """Name of a Textual theme; None or an unknown one: the default dark one."""
    keymap: Mapping[str, str] = field(default_factory=lambda: MappingProxyType({}))
    """Binding id to keys (comma separated), from the settings file."""
    remember_theme: Callable[[str], object] | None = None
    """Called with the name of the theme that the user has chosen."""
    clock: clock.Clock = clock.now
    """The program's clock."""
    drill_fault: str = FaultKind.KILL
    """The fault that the drill's dialog suggests."""
    drill_rounds: int = 5
    """The number of rounds that it suggests."""
    sweep_sizes: tuple[int, ...] = (100, 1_000, 5_000, 10_000)
    """The numbers of entries that the sweep's dialog suggests."""
    workload: Scenario | None = None
    """What ``--workload`` describes."""
    locustfiles: tuple[Scenario, ...] = ()
    thresholds: tuple[str, ...] = ()
    max_rate: float | None = None
    trial_s: float = TRIAL_S
    """What the dialog of a capacity search suggests."""
    watches: bool = False
    """Whether the cluster is only watched: nothing can be run or done to it."""
    ends_after_s: float | None = None
    """After this many seconds the program ends by itself; None: it does not."""
    quit_limit_s: float = 5.0
    """After this many seconds of leaving, the screen closes without waiting for the session."""
