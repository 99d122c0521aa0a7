"""What the dashboard says of a hunt or an experiment, beside the table of its steps."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.clients.shown_names import NodeNames
from confman_tui.presentation.page import Headline
from confman_tui.results.command import CommandResult


@dataclass(frozen=True, slots=True)
class StepResult:
    """What a finished trial or sample tried, and what its session found."""

    aim: str
    runs: CommandResult


@dataclass(frozen=True, slots=True)
class EarlierSessions:
    """The sessions before the last hunt or experiment, whose results and elections the dashboard still has."""

    runner_name: str
    until: float
    """When the present session began, in epoch seconds."""
    names: NodeNames
    """Their nodes' display names."""

    @property
    def label(self) -> str:
        return f"before the {self.runner_name}"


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
