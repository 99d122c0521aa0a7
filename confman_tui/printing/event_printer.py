"""Prints a headless session's events on stderr and its result on stdout. A terminal gets one progress bar and colour; a
pipe gets plain lines, so that a CI log stays readable."""

import asyncio
from typing import TextIO

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.health.member_names import names_in
from confman_tui.cluster.states import FactKind
from confman_tui.core.clock import now
from confman_tui.core.text.numbers import clock_time, minutes_and_seconds
from confman_tui.presentation.building.headline import badge_of
from confman_tui.presentation.printed_summary import CommandOutput
from confman_tui.presentation.tables.terminal import terminal_of
from confman_tui.printing.brief_log import BriefLog, is_news
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.printing.event_text import log_line_of
from confman_tui.printing.health_lines import health_line, logged_health_changes
from confman_tui.printing.line_printer import WarningsOnlyPrinter
from confman_tui.printing.progress_bar import ProgressBar
from confman_tui.printing.run_lines import short_ending_line
from confman_tui.results.parent import ParentResult
from confman_tui.results.verdict import Verdict, verdict_of
from confman_tui.session.events import (
    ElectionMeasured,
    Event,
    FactObserved,
    GeneratorLimitReached,
    HealthChanged,
    LeftoversFound,
    NoticeGiven,
    Phase,
    PhaseChanged,
    ProgressMade,
    SampleRecorded,
    ScenarioEnded,
    ScenarioStarted,
)

PLAIN_PROGRESS_INTERVAL_S = 5.0
"""Seconds between two progress lines of the same phase or scenario when stderr is not a terminal."""
_BRIEF_PROGRESS_INTERVAL_S = 30.0
"""The same without the log, and also the time before the first line: only a long run needs a sign of life."""
QUIET_PHASES = {Phase.IDLE, Phase.RUNNING, Phase.CLOSED}
"""Phases whose start is not printed, since the surrounding lines are enough."""
TOPIC_PREFIXES = {Topic.CLUSTER: "cluster: ", Topic.FAULTS: "fault: ", Topic.RUNS: ""}
"""Prefixes of log lines by topic; a problem is prefixed with its level instead."""
PROGRESS_UNITS = {
    Phase.GATHERING: " workers",
    Phase.SEEDING: " keys",
    Phase.WARMING: " requests",
    Phase.VERIFYING: " writes",
    Phase.FINDING: " s",
    Phase.WAITING: " s",
}
"""The unit shown after a phase's progress count. Cleaning has none: it counts steps."""

WARMUP_LABEL = "warming up"
_ERASE_LINE = "\r\x1b[K"


def _count_text(event: ProgressMade) -> str:
    text = f"{event.done}/{event.total}{PROGRESS_UNITS.get(event.activity, '')}"
    text += f", {event.rate:.0f}/s" if event.rate else ""
    return text + (f", {event.left_s:.0f} s left" if event.left_s is not None else "")


class Printer(WarningsOnlyPrinter):
    """Turns all events into lines, or into a progress bar."""

    def __init__(
        self,
        stream: TextIO,
        bar: ProgressBar | None = None,
        *,
        with_log: bool = True,
        verbose: bool = True,
        has_one_scenario: bool = False,
        with_times: bool = False,
    ) -> None:
        """``with_log`` keeps the lines that the summary otherwise stands in for. ``with_times`` begins each of them
        with its time of day."""
        super().__init__(stream, verbose=verbose)
        self._bar = (bar or ProgressBar()) if terminal_of(stream) else None
        self._with_log = with_log
        self._with_times = with_times
        self._brief_log = BriefLog(has_one_scenario=has_one_scenario)
        self._said_limits: set[str] = set()
        """The labels of this machine's limits that a line has named."""
        self._given_advice: set[str] = set()
        self._names = NO_NAMES
        self._bar_shown = False
        self._printed_at: dict[str, float] = {}
        self._current_scenario: ScenarioStarted | None = None
        self._printed_election_start_times: set[float] = set()

    def print_line(self, text: str) -> None:
        self.end_progress_bar()
        super().print_line(text)

    def print_last_line(self, text: str) -> None:
        super().print_last_line(f"{_ERASE_LINE}{text}" if self._bar_shown else text)

    def print_result(self, output: CommandOutput, *, as_json: bool) -> None:
        self.end_progress_bar()
        super().print_result(output, as_json=as_json)

    def end_progress_bar(self) -> None:
        """Erase the progress bar, so that the next output takes its line."""
        if self._bar_shown:
            self._write(_ERASE_LINE)
            self._bar_shown = False

    def __call__(self, event: Event) -> None:
        if isinstance(event, PhaseChanged) and event.chosen_names:
            self._names = NodeNames(dict(event.chosen_names))
        if isinstance(event, HealthChanged):
            self._names |= names_in(event.health)
        self._print_phase_or_progress(event)
        line = None if isinstance(event, PhaseChanged) else self._log_line_for(event)
        self._brief_log.follow(event)
        if line is not None and self._is_printed(event, line):
            self._print_log_line(event, line)
        if self._bar is not None:
            self._update_bar(self._bar, event, line)

    def _is_printed(self, event: Event, line: EventLine) -> bool:
        if self._with_log:
            return True
        return self._brief_log.shows(event, line) if self._bar is None else is_news(event, line)

    def _is_phase_printed(self, phase: Phase) -> bool:
        if phase in QUIET_PHASES:
            return False
        return self._with_log or phase is Phase.WARMING or (self._bar is None and phase is not Phase.VERIFYING)

    def _print_phase_or_progress(self, event: Event) -> None:
        match event:
            case PhaseChanged(phase=phase, detail=detail):
                self._printed_at.pop(str(phase), None)
                if self._is_phase_printed(phase):
                    self.print_line(f"{phase}{': ' + detail if detail else ''}")
            case ProgressMade() if self._bar is None and event.activity is not Phase.WARMING:
                now_s = asyncio.get_running_loop().time()
                self._print_progress(str(event.activity), event.done, event.total, _count_text(event), now_s)
            case SampleRecorded() if self._bar is None and self._current_scenario is not None:
                self._print_sample(event, self._current_scenario)
            case ScenarioStarted():
                self._current_scenario = event
                self._printed_at.pop(event.name, None)
                self._printed_at.pop(WARMUP_LABEL, None)
            case ScenarioEnded():
                self._current_scenario = None

    def _print_log_line(self, event: Event, line: EventLine) -> None:
        is_problem = isinstance(event, NoticeGiven) or line.topic is Topic.PROBLEMS
        text = (f"{line.level}: " if is_problem else TOPIC_PREFIXES[line.topic]) + line.text
        self._print_in_colour(f"{clock_time(line.at)} {text}" if self._with_times else text, line.level)

    def _update_bar(self, bar: ProgressBar, event: Event, line: EventLine | None) -> None:
        bar.follow(event, line, _count_text(event) if isinstance(event, ProgressMade) else "")
        moves = isinstance(event, ProgressMade | SampleRecorded)
        # without the log, the bar is the only sign of life
        moves |= not self._with_log and (line is not None or isinstance(event, PhaseChanged))
        if isinstance(event, PhaseChanged) and event.phase is Phase.CLOSED:
            self.end_progress_bar()
        elif moves and (terminal := terminal_of(self._stream)) is not None:
            self._write(_ERASE_LINE + terminal.render([bar.line(terminal.width)]))
            self._bar_shown = True

    def _log_line_for(self, event: Event) -> EventLine | None:
        match event:
            case ParentResult():
                return None  # the table or JSON on stdout shows it
            case FactObserved(fact=fact) if fact.kind is FactKind.ALL_AGREE:
                return None  # the lines around it already say the same
            case GeneratorLimitReached(bound=bound) if not self._is_limit_to_be_said(bound.bottleneck.label):
                return None
            case ScenarioEnded(result) if not (self._verbose and self._with_log):
                return short_ending_line(result, self._reason_to_be_said(verdict_of(result)))
            case HealthChanged():
                return self._health_line(event)
        line = log_line_of(event, self._names, self._printed_election_start_times, now())
        if isinstance(event, ElectionMeasured):
            self._printed_election_start_times.add(event.election.origin)
        if line is not None and isinstance(event, LeftoversFound):
            return EventLine(line.at, line.glyph, f"{line.text}; `confman-tui clean` removes them", line.topic)
        return line

    def _is_limit_to_be_said(self, label: str) -> bool:
        """Return whether this limit of the machine is new, and note that it has been said."""
        is_new = label not in self._said_limits
        self._said_limits.add(label)
        return is_new or self._verbose

    def _health_line(self, event: HealthChanged) -> EventLine | None:
        """Give each advice once, although one member after another may need it."""
        raised, _ = logged_health_changes(event)
        advice = raised[0].advice if raised else ""
        is_new = advice not in self._given_advice
        self._given_advice.add(advice)
        return health_line(event, NO_NAMES, with_advice=is_new)  # advice may be about an address

    def _reason_to_be_said(self, verdict: Verdict) -> str:
        """Return the reason for a run's last line; nothing if the summary or an earlier line has it."""
        if not self._with_log:
            return ""
        if verdict.only_local_limit and not self._is_limit_to_be_said(verdict.only_local_limit):
            return ""
        return badge_of(verdict).reason

    # -- progress in a log

    def _print_sample(self, event: SampleRecorded, scenario: ScenarioStarted) -> None:
        sample = event.sample
        warmup_s = scenario.warmup_s
        speed = f"{sample.rps:.0f} req/s"
        speed += f", p99 {sample.p99_us / 1000:.1f} ms" if sample.p99_us is not None else ""
        speed += f", {sample.failures} failed" if sample.failures else ""
        speed += f", {sample.not_started} queued" if sample.not_started else ""
        since = sample.end - scenario.at
        if sample.warmup:
            warm = min(since, warmup_s)
            clock = "/".join(minutes_and_seconds(time_s, with_hours=False) for time_s in (warm, warmup_s))
            self._print_progress(WARMUP_LABEL, warm, warmup_s, f"{clock}, {speed}", sample.end)
        elif scenario.count is not None:
            counted = sample.counted or 0
            share = scenario.share_done(since - warmup_s, counted)
            self._print_progress(scenario.name, share, 1.0, f"{counted:,} of {scenario.count:,}, {speed}", sample.end)
        elif scenario.duration_s is not None:
            self._print_progress(scenario.name, since - warmup_s, scenario.duration_s, speed, sample.end)

    def _print_progress(self, label: str, done: float, total: float, suffix: str, now_s: float) -> None:
        share = min(1.0, done / total) if total > 0 else 1.0
        interval_s = PLAIN_PROGRESS_INTERVAL_S
        if not self._with_log:
            interval_s = _BRIEF_PROGRESS_INTERVAL_S
            self._printed_at.setdefault(label, now_s)
        if now_s - self._printed_at.get(label, -interval_s) >= interval_s:
            self._printed_at[label] = now_s
            self.print_line(f"{label}: {share:.0%}, {suffix}")
