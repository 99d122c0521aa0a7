"""What the dashboard says of a hunt or an experiment, beside the table of its steps."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.presentation.page import Headline
from confman_tui.results.command import CommandResult


@dataclass(frozen=True, slots=True)
class StepResult:
    """What a finished trial or sample tried, and what its session found."""

    aim: str
    runs: CommandResult


@dataclass(frozen=True, slots=True)
class RunnerStatus:
    name: str
    """``hunt`` or ``experiment``."""
    answer: Headline
    """Of the finished steps."""
    step_title: str = ""
    """The running trial's pattern, or the running sample's pair and side."""
    aim: str = ""
    """What that step tries."""
    is_stopping: bool = False
    has_ended: bool = False
