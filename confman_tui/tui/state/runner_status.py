"""What the dashboard says of a hunt or an experiment, beside the table of its steps.

- A *hunt* (``confman-tui hunt``) injects faults until a check fails. A *trial* is one attempt, with one pattern of
  faults.
- An *experiment* (``confman-tui ab``) compares two builds or settings, the *sides* A and B. A *sample* measures one
  side, and a *pair* is one sample of each side.

A *step* is a trial or a sample. Each step has a new cluster and a new session. The *runner* runs the steps one after
another; it is no Locust runner. `confman_tui.tui.runners` fills in the classes below.
"""

from dataclasses import dataclass

from confman_tui.clients.shown_names import NodeNames
from confman_tui.presentation.page import Headline
from confman_tui.results.command import CommandResult


@dataclass(frozen=True, slots=True)
class StepResult:
    """What a finished trial or sample tried, and what its session found."""

    aim: str
    """The `RunnerStatus.aim` that was shown while the step ran."""
    runs: CommandResult


@dataclass(frozen=True, slots=True)
class EarlierSessions:
    """Tells the results from before the last hunt or experiment apart from those of the present session.

    The user runs ``write-1u``, starts a hunt, and comes back to a dashboard with a new session. The earlier row and its
    elections are still shown, but the cluster may have been started anew. So they are labelled "before the hunt", and
    the names of their nodes are kept.
    """

    runner_name: str
    """``hunt`` or ``experiment``."""
    until: float
    """When the present session began, in epoch seconds. An election before this time is an earlier session's."""
    names: NodeNames
    """The display names of the earlier sessions' nodes."""

    @property
    def label(self) -> str:
        return f"before the {self.runner_name}"


@dataclass(frozen=True, slots=True)
class RunnerStatus:
    """The state of a hunt or an experiment, for the dashboard's header and verdict line."""

    name: str
    """``hunt`` or ``experiment``."""
    answer: Headline
    """The headline of the result so far: what the finished steps have shown, without the running step. Once
    ``has_ended`` is set, it is the final verdict."""
    step_title: str = ""
    """The running trial's pattern, or the running sample's pair and side, such as ``pair 2 of 8, B``."""
    aim: str = ""
    """The rule that the running trial aims at, or else its faults. For a sample, the title of its side."""
    is_stopping: bool = False
    """Whether the user has asked the runner to stop."""
    has_ended: bool = False
