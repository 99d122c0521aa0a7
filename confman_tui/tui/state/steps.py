"""The steps of a long command, as the dashboard's table lists them: rounds, trials, samples or the runs of a series."""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property

from rich.cells import cell_len

from confman_tui.core.text.numbers import counted
from confman_tui.presentation.page import Tone
from confman_tui.tui.time_series.store import History

SECONDS_ROUNDED_TO = 5
MAX_SHOWN_SECONDS = 90
MAX_SHOWN_MINUTES = 120


@dataclass(frozen=True, slots=True)
class StepColumn:
    """A column after the steps' names. A narrow table drops the highest ``rank`` first, and cuts texts of rank 0."""

    title: str
    rank: int = 0
    left_aligned: bool = False


@dataclass(frozen=True, slots=True)
class ListedStep:
    name: str
    """Such as ``round 2``: the row's first cell, and the title of its graphs."""
    cells: Mapping[str, str]
    """The formatted values by column title; unknown ones may be missing."""
    start: float
    end: float | None = None
    """Epoch seconds, like ``start``; None while the step runs."""
    tone: Tone = "plain"
    summary: str = ""
    """What the verdict line says after the name while the finished step is selected."""
    result: object = None
    """What the app's ``open_step`` shows; None if there is nothing to open."""
    history: History | None = field(default=None, compare=False)
    """The data of its lanes and graphs, if the step had a cluster of its own."""
    local_limit: str = ""
    """See `Verdict.only_local_limit`. The table's border names it once, in place of the rows."""

    @property
    def is_running(self) -> bool:
        return self.end is None

    @property
    def span(self) -> tuple[float, float] | None:
        return None if self.end is None else (self.start, self.end)


@dataclass(frozen=True)
class Steps:
    """The steps so far, of which only the last may be running. Immutable, so that snapshots can share it."""

    title: str
    """Such as ``drill``."""
    noun: str
    """What one step is called, such as ``round``."""
    columns: tuple[StepColumn, ...]
    started_at: float
    """When the preparation of the first step began."""
    entries: tuple[ListedStep, ...] = ()
    planned: int | None = None
    """The number of all steps; None if unknown."""
    may_end_sooner: bool = False
    """Whether ``planned`` is only the maximum."""
    expected: int | None = None
    """The likely number of all steps, if ``planned`` is only the maximum, or unplanned steps follow."""
    step_s: float | None = None
    """The planned length of a step, for the estimate until the first has ended."""
    deadline: float | None = None
    """The time after which no step begins."""
    has_ended: bool = False
    answer_index: int | None = None
    """The step whose numbers are the command's answer, if that is not the last."""
    are_of_session: bool = False
    """Whether they follow from one session's events, and not from a command that opens a session for each step."""
    feature_name: str = ""
    """The feature that follows the session's events for them; empty if the core does that alone."""

    @property
    def running(self) -> ListedStep | None:
        return self.entries[-1] if self.entries and self.entries[-1].is_running else None

    @property
    def finished(self) -> tuple[ListedStep, ...]:
        return self.entries if self.running is None else self.entries[:-1]

    def with_step(self, step: ListedStep) -> Steps:
        """Return the steps with ``step`` in place of the running one, or else as a further one."""
        return replace(self, entries=(*self.finished, step))

    def ended(self) -> Steps:
        """Return the steps of a command that has ended, without a step that it did not finish."""
        return replace(self, entries=self.finished, has_ended=True)

    @cached_property
    def cell_widths(self) -> dict[str, int]:
        """The width of each column's longest value, by title."""
        return {
            column.title: max((cell_len(step.cells.get(column.title, "")) for step in self.entries), default=0)
            for column in self.columns
        }


@dataclass(frozen=True, slots=True)
class TimeLeft:
    seconds: float
    is_maximum: bool = False


def time_left(steps: Steps, now: float) -> TimeLeft | None:
    """Estimate the time until the last step ends; return None if nothing supports an estimate.

    Each open step is taken to last as long as the finished ones did on average, with the pauses between them. A step
    that is late does not shorten those after it, and one that takes twice the average makes the estimate void.

    Example: 2 of 5 steps took 20 s, and the third began 4 s ago. That leaves 6 s of it and 20 s for the others.
    """
    if steps.has_ended:
        return None
    last_end = steps.started_at
    step_s = steps.step_s
    if finished := steps.finished:
        last_end = finished[-1].end or last_end
        step_s = (last_end - steps.started_at) / len(finished)
    spent_s = max(now - last_end, 0.0)
    if not step_s or spent_s > 2 * step_s:
        return None
    estimates = []
    if (total := steps.expected or steps.planned) is not None:
        seconds = max(step_s - spent_s, 0.0) + (total - len(finished) - 1) * step_s
        estimates.append(TimeLeft(seconds, steps.may_end_sooner and steps.expected is None))
    if steps.deadline is not None:
        estimates.append(TimeLeft(steps.deadline + step_s - now, is_maximum=True))
    soonest = min(estimates, key=lambda estimate: estimate.seconds, default=None)
    return soonest if soonest is not None and soonest.seconds > 0 else None


def time_left_text(steps: Steps, now: float) -> str:
    """Return ``about 25 s left`` or ``at most 4 min left``, rounded up; empty if unknown."""
    left = time_left(steps, now)
    if left is None:
        return ""
    minutes = math.ceil(left.seconds / 60)
    if left.seconds <= MAX_SHOWN_SECONDS:
        length = f"{math.ceil(left.seconds / SECONDS_ROUNDED_TO) * SECONDS_ROUNDED_TO} s"
    elif minutes <= MAX_SHOWN_MINUTES:
        length = f"{minutes} min"
    else:
        length = f"{math.ceil(minutes / 60)} h"
    return f"{'at most' if left.is_maximum else 'about'} {length} left"


def progress_text(steps: Steps) -> str:
    """Return ``round 2 of 5`` while that round runs, and ``2 of 5 rounds`` after it.

    The total is left out if it is unknown or has been exceeded, and after a command that ended as planned
    (``5 rounds``). A drill that was stopped early keeps it (``2 of 5 rounds``). If the plan is only a maximum, ending
    sooner is normal: the text says ``of at most`` or ``of about`` during the command, and has no total after it.
    """
    count = len(steps.entries)
    planned = steps.planned
    if planned is None or count > planned or (steps.has_ended and (steps.may_end_sooner or count == planned)):
        return counted(count, steps.noun, grouped=False) if steps.running is None else f"{steps.noun} {count}"
    of = "of at most" if steps.may_end_sooner else "of"
    if steps.may_end_sooner and steps.expected is not None:
        of = "of about"
        planned = max(steps.expected, count)
    if steps.running is None:
        return f"{count} {of} {counted(planned, steps.noun, grouped=False)}"
    return f"{steps.noun} {count} {of} {planned}"
