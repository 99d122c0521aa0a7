"""What the program's stages leave for its end: the summary and the exit code.

One start of the program can have several stages, such as a dashboard's session, a hunt, and another session. Nothing
can be printed while Textual has the terminal. So each stage returns a `StageOutcome`, and all are printed at the end.
"""

import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import EXIT_INTERRUPTED, FAILURES_OF_NODES
from confman_tui.core.streams import try_print
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.page import Badge
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.presentation.tables.terminal import PLAIN, terminal_of
from confman_tui.printing.event_printer import Printer
from confman_tui.results.command import CommandResult
from confman_tui.results.verdict import Verdict, verdict_of_reasons
from confman_tui.session.events import Event, Level, NoticeGiven
from confman_tui.tui.actions.shutdown_notices import is_in_summary
from confman_tui.tui.text import clean


@dataclass(frozen=True, slots=True)
class StageOutcome:
    """How one stage of the program has ended: a session of the dashboard, a hunt or an experiment."""

    title: str
    verdict: Verdict
    badge: Badge | None = None
    """The stage's result in a few words, such as ``passed``; None for a session in which nothing ran."""
    print_result: Callable[[], None] = lambda: None
    names: NodeNames = NO_NAMES
    ends_program: bool = True
    """Whether no further stage may follow, as when the user has quit."""
    is_abandoned: bool = False
    """Whether the stage's thread still runs, so that the program must exit without waiting for that thread."""
    has_summary: bool = False
    """Whether ``print_result`` names each kind of failure that the stage had."""


class DeferredPrinter(Printer):
    """Keeps a command's warnings, errors and result until the terminal is free."""

    def __init__(self) -> None:
        super().__init__(sys.stderr)
        self._bar = None  # the dashboard shows the progress
        self._notices: list[NoticeGiven] = []
        self._has_summary = False
        self._waiting: list[Callable[[], None]] = []

    def __call__(self, event: Event) -> None:
        if isinstance(event, NoticeGiven) and event.level is not Level.INFO:
            self._notices.append(event)

    def print_line(self, text: str) -> None:
        self._waiting.append(partial(super().print_line, text))

    def print_result(self, output: CommandOutput, *, as_json: bool) -> None:
        self._has_summary = not as_json
        self._waiting.append(partial(super().print_result, output, as_json=as_json))

    def flush(self, result: CommandResult) -> None:
        """Print the warnings that the summary of ``result`` lacks, and then all the rest."""
        # The base class prints a notice through `print_line`, which queues it. The notices must come first.
        rest = self._waiting
        self._waiting = []
        for notice in self._notices:
            if not (self._has_summary and result.parts and is_in_summary(notice, result)):
                super().__call__(notice)
        self._waiting += rest
        while self._waiting:
            self._waiting.pop(0)()


def overall_verdict(outcomes: Sequence[StageOutcome]) -> Verdict:
    """Return the worst verdict of all stages, which gives the program's exit code.

    An interruption usually comes first, since the result is incomplete. But it casts no doubt on another stage that has
    shown a failure of the nodes. If a hunt finds lost writes (5) and the next session is interrupted (130), the exit
    code is 5. If the hunt was only inconclusive (11), or was itself interrupted, the exit code is 130.
    """
    reasons = verdict_of_reasons(reason for outcome in outcomes for reason in outcome.verdict.reasons).reasons
    if any(outcome.verdict.exit_code in FAILURES_OF_NODES for outcome in outcomes):
        reasons = tuple(sorted(reasons, key=lambda reason: reason.code == EXIT_INTERRUPTED))
    return Verdict(reasons)


def print_results(outcomes: Sequence[StageOutcome]) -> None:
    """Print each stage's result.

    If several stages have a result, they are numbered, and an overview is printed before and after them: the overall
    failure, if any, and a line for each stage.
    """
    answers = [(outcome.title, outcome.badge) for outcome in outcomes if outcome.badge is not None]
    if len(answers) > 1:
        _print_overview(overall_verdict(outcomes), answers)
    number = 0
    for outcome in outcomes:
        if len(answers) > 1 and outcome.badge is not None:
            number += 1
            try_print(f"\n{number}. {outcome.title}")
        outcome.print_result()
    if len(answers) > 1:  # again, since the first lines may have scrolled away
        try_print("")
        _print_overview(overall_verdict(outcomes), answers)


def _print_overview(verdict: Verdict, answers: Sequence[tuple[str, Badge]]) -> None:
    # Without a failure there is no common verdict: "passed" would be untrue of an experiment whose B is worse.
    if verdict.exit_code:
        try_print(_badge_text(badge_of(verdict)))
    width = max(len(title) for title, _ in answers)
    for number, (title, badge) in enumerate(answers, 1):
        try_print(f"{number}. {title:<{width}}  {_badge_text(badge)}")


def _badge_text(badge: Badge) -> str:
    return (terminal_of(sys.stdout) or PLAIN).paint(clean(f"{badge.glyph} {badge.text}"), badge.tone)
