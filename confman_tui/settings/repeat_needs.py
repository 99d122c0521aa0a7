"""What must be added to the command that repeats a run: secrets, and what the user did in the dashboard."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from enum import StrEnum

from confman_tui.core.secret import HIDDEN
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import fault_kind_of_drill
from confman_tui.settings.faults.schedule import FaultStep, Schedule, parse
from confman_tui.settings.options import BY_NAME, Settings


class RepeatNeed(StrEnum):
    """The values are saved."""

    ALLOW_FAULTS = "allow_faults"
    RESTART_CMD = "restart_cmd"
    FAULT_CMD = "fault_cmd"
    KILL_CMD = "kill_cmd"
    STOP_CMD = "stop_cmd"
    PAUSE_CMD = "pause_cmd"
    RESUME_CMD = "resume_cmd"
    ISOLATE_CMD = "isolate_cmd"
    PARTITION_CMD = "partition_cmd"
    HEAL_CMD = "heal_cmd"
    LOG_CMD = "log_cmd"
    YES = "yes"
    LOCUST_ARGUMENTS = "locust_arguments"
    API_KEY = "api_key"
    PASSWORD = "password"
    HIDDEN_VALUES = "hidden_values"
    FAULTS_BY_KEY = "faults_by_key"
    """Keys have caused faults that the command's schedule can't express."""
    USERS_BY_KEY = "users_by_key"
    """Keys have changed the number of users during the run."""


typed_commands: dict[RepeatNeed, Sequence[str]] = {}
"""The flags and values that this process has left out of a command that repeats a run. Only the terminal gets them."""


def needs_of_command(
    settings: Settings, command: Sequence[str], own_commands: Mapping[str, Sequence[str]]
) -> tuple[RepeatNeed, ...]:
    """Return what the `repeat_command` of these settings lacks, and remember its ``own_commands``."""
    left_out = {RepeatNeed(name.replace("-", "_")): words for name, words in own_commands.items()}
    typed_commands.update(left_out)
    return (*left_out, *_missing_permissions(settings), *_missing_secrets(settings, command))


def with_permissions_for(steps: Schedule, settings: Settings) -> Settings:
    """Return the settings as they are once the user has added what these faults need."""
    methods = FaultInjectionMethods.from_settings(settings)
    if _lacks_signals(steps, methods):
        settings = replace(settings, allow_faults=True)
        methods = FaultInjectionMethods.from_settings(settings)
    if _lacks_restart(steps, methods):
        settings = replace(settings, restart_cmd="a command")
    return settings


def lacks_allow_faults(settings: Settings) -> bool:
    methods = FaultInjectionMethods.from_settings(settings)
    if settings.traits.runs_fault_rounds:
        kind = fault_kind_of_drill(settings.fault)
        return bool(kind.traits.signal and methods.why_unsupported(kind))
    return _lacks_signals(_steps_of(settings), methods)


def _missing_permissions(settings: Settings) -> Iterator[RepeatNeed]:
    methods = FaultInjectionMethods.from_settings(settings)
    steps = _steps_of(settings)
    if lacks_allow_faults(settings):
        yield RepeatNeed.ALLOW_FAULTS
        methods = replace(methods, signals=True)
    is_drill = settings.traits.runs_fault_rounds
    drill_lacks_restart = is_drill and methods.lacks_restart_command_after(fault_kind_of_drill(settings.fault))
    if drill_lacks_restart or _lacks_restart(steps, methods):
        yield RepeatNeed.RESTART_CMD
    if runs_fault_commands(settings) and not settings.yes:
        yield RepeatNeed.YES


def runs_fault_commands(settings: Settings) -> bool:
    """Return whether a schedule or drill injects faults by the user's commands, which takes ``--yes``."""
    has_faults = bool(settings.faults and settings.takes("faults")) or settings.traits.runs_fault_rounds
    return has_faults and FaultInjectionMethods.from_settings(settings).injects_by_command


def _steps_of(settings: Settings) -> Schedule:
    """Return the steps of ``--faults``. Random ones are only drawn from what the settings allow, and need nothing."""
    if settings.faults is None or not settings.takes("faults"):
        return ()
    faults = parse(settings.faults)
    return faults if isinstance(faults, tuple) else ()


def _lacks_signals(steps: Sequence[FaultStep], methods: FaultInjectionMethods) -> bool:
    return any(
        step.kind is not None and step.kind.traits.signal and methods.why_unsupported(step.kind) for step in steps
    )


def _lacks_restart(steps: Sequence[FaultStep], methods: FaultInjectionMethods) -> bool:
    return any(
        step.kind is not None and step.has_end and methods.lacks_restart_command_after(step.kind) for step in steps
    )


def _missing_secrets(settings: Settings, command: Sequence[str]) -> Iterator[RepeatNeed]:
    if settings.locust_arguments and "--locustfile" in command:
        yield RepeatNeed.LOCUST_ARGUMENTS
    is_builtin_demo = settings.demo and settings.launch_spec is None
    if settings.api_key != BY_NAME["api-key"].default and not is_builtin_demo:
        yield RepeatNeed.API_KEY
    if "--user" in command:
        yield RepeatNeed.PASSWORD
    if any(HIDDEN in word for word in command):
        yield RepeatNeed.HIDDEN_VALUES
