"""Defines all settings as fields of `Settings`, in one module for each heading of ``--help``. Flags, environment
variables, file keys, ``--help`` and ``--print-config`` are all derived from these fields."""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from confman_tui.core.text.command_lines import program_name
from confman_tui.core.text.secret_forms import shown_variable
from confman_tui.settings import scenarios
from confman_tui.settings.command_table import AB, COMMANDS, HUNT, CommandTraits
from confman_tui.settings.options.checks import CheckOptions
from confman_tui.settings.options.cluster import ClusterOptions
from confman_tui.settings.options.data import DataOptions
from confman_tui.settings.options.demo import DemoOptions
from confman_tui.settings.options.experiment import BORROWED_FLAGS as FLAGS_OF_AB
from confman_tui.settings.options.experiment import ExperimentOptions
from confman_tui.settings.options.faults import FaultOptions
from confman_tui.settings.options.general import GeneralOptions
from confman_tui.settings.options.hunt import BORROWED_FLAGS as FLAGS_OF_HUNT
from confman_tui.settings.options.hunt import HuntOptions
from confman_tui.settings.options.load import RunOptions, SeriesOptions
from confman_tui.settings.options.monitoring import WatchOptions
from confman_tui.settings.options.results import ResultOptions
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.options.tui import TuiOptions
from confman_tui.settings.options.workers import WorkerOptions
from confman_tui.settings.scenarios import Scenario
from confman_tui.settings.setting import Setting
from confman_tui.settings.setting_secrets import shown_setting
from confman_tui.settings.values import VerifyMode

_NOT_STORED = (
    "api_key",
    "worker_token",
    "password",
    "workload_scenario",
    "locustfile_scenarios",
    "locust_arguments",
    "payload_given",
    "warmup_given",
    "host_given",
    "typed_flags",
    "wait_given",
    "overridden",
    "launch_spec",
    "vary",
)


@dataclass(frozen=True, kw_only=True)
class Settings(
    ClusterOptions,
    RunOptions,
    NextRuns,
    SeriesOptions,
    ExperimentOptions,
    HuntOptions,
    DataOptions,
    CheckOptions,
    WorkerOptions,
    ResultOptions,
    TuiOptions,
    DemoOptions,
    FaultOptions,
    WatchOptions,
    GeneralOptions,
):
    """The values of all settings, checked and typed. Times are in seconds unless a field's name says otherwise."""

    command: str
    """``bench`` (no subcommand), or one of `confman_tui.settings.command_table.SUBCOMMANDS`."""
    words: tuple[str, ...] = ()
    """The command's positional arguments."""
    host_given: bool = False
    """Whether the user named ``--host``, even if with its default value."""
    wait_given: bool = False
    """Whether the user set ``--wait``, even if to its default value."""
    overridden: frozenset[str] = field(default=frozenset(), compare=False)
    """The names of the flags that replace a value from the environment or the settings file."""
    typed_flags: Mapping[str, str | bool | Sequence[str]] = field(default_factory=dict, compare=False, repr=False)
    """The command line's flags by name, as they were typed. That of a secret has no value."""

    @property
    def traits(self) -> CommandTraits:
        """What the command needs and allows."""
        return COMMANDS[self.command]

    def takes(self, name: str) -> bool:
        """Return whether the command takes the flag of this name."""
        return self.command in BY_NAME[name].commands

    @property
    def has_planned_load(self) -> bool:
        """Whether the settings say which load runs, unlike in the dashboard, where the user chooses."""
        return self.headless if self.traits.offers_every_run else self.traits.makes_load

    @property
    def election_wait_s(self) -> float:
        """How long an election may take beyond the system's own limits: ``--wait`` if the user set it, else 0."""
        return self.wait_s if self.wait_given else 0.0

    @property
    def custom_scenarios(self) -> tuple[Scenario, ...]:
        """The scenarios that the user defined with ``--workload`` and ``--locustfile``."""
        return tuple(filter(None, (self.workload_scenario, *self.locustfile_scenarios)))

    def scenario(self, name: str) -> Scenario:
        """Look up a custom or built-in scenario, or raise KeyError. A given ``--payload`` sets its value size."""
        found = next((one for one in self.custom_scenarios if one.name == name), None) or scenarios.by_name(name)
        return found.without_value_sizes() if self.payload_given else found

    @property
    def drill_scenario(self) -> Scenario:
        """The load during a drill: the first custom scenario, or else `scenarios.DRILL_LOAD`."""
        return self.scenario(self.custom_scenarios[0].name if self.custom_scenarios else scenarios.DRILL_LOAD)

    def load_of(self, run_name: str) -> Scenario:
        """Return the scenario that makes the load of a planned run, which a drill does not name its run after."""
        return self.drill_scenario if run_name == scenarios.DRILL_NAME else self.scenario(run_name)

    @property
    def redacted_launch_env(self) -> tuple[str, ...]:
        """The variables of ``--launch-env`` as ``NAME=VALUE``, without the values that may be credentials."""
        return tuple(f"{name}={shown_variable(name, value)}" for name, value in self.launch_env)

    def to_redacted_dict(self) -> dict[str, Any]:
        """Return the settings as plain JSON values, without secrets. Of a command, only the program is named."""
        document: dict[str, Any] = {}
        for item in fields(self):
            if item.name in _NOT_STORED:
                continue
            value = getattr(self, item.name)
            if isinstance(value, (Path, VerifyMode)):
                value = str(value)
            elif isinstance(value, tuple):
                value = list(value)
            elif isinstance(value, Mapping):
                value = dict(value)
            elif isinstance(value, str) and item.name.endswith("_cmd"):
                value = program_name(shlex.split(value))
            elif isinstance(value, str):
                value = shown_setting(item.name.replace("_", "-"), value)
            document[item.name] = value
        document["launch_env"] = list(self.redacted_launch_env)
        if not self.sets_raft_timing:
            document.update(demo_election_timeout_ms=None, demo_heartbeat_ms=None)
        return document


def _with_borrowers(setting: Setting) -> Setting:
    """Add the commands that take the setting for the runs that they start."""
    borrowers = {command for command, names in ((AB, FLAGS_OF_AB), (HUNT, FLAGS_OF_HUNT)) if setting.name in names}
    return replace(setting, commands=setting.commands | borrowers)


_DECLARED = [
    Setting(item.name, **item.metadata) for topic in Settings.__bases__ for item in fields(topic) if item.metadata
]
_DECLARED = list(map(_with_borrowers, _DECLARED))
_GROUPS = [setting.group for setting in _DECLARED]
SETTINGS: tuple[Setting, ...] = tuple(sorted(_DECLARED, key=lambda setting: _GROUPS.index(setting.group)))
"""All settings, in the order of ``--help``."""
BY_NAME: dict[str, Setting] = {setting.name: setting for setting in SETTINGS}
BY_FLAG: dict[str, Setting] = {flag: setting for setting in SETTINGS for flag in setting.spellings}
