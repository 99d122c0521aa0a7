"""The one progress bar of a headless run on a terminal, which stands in for the log of a pipe."""

from __future__ import annotations

from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.presentation.tables.terminal import StyledLine
from confman_tui.printing.event_text import EventLine, Topic
from confman_tui.results.formatting import one_line
from confman_tui.session import events
from confman_tui.session.events import Event, Level, Phase

_BAR_WIDTH, _NARROW_BAR_WIDTH = 20, 10
_NARROW_COLUMNS = 100
_NEWS_SHOWN_S = 6.0
"""How long the latest fault or change of the cluster stays at the end of the bar."""
_IN_SUMMARY = (
    events.ScenarioStarted,
    events.ScenarioEnded,
    events.SeriesEnded,
    events.DrillRoundEnded,
    events.VerificationEnded,
    events.RegistersRead,
    events.ReadsJudged,
    events.CheckEnded,
    events.GeneratorLimitReached,
    events.ThresholdsChanged,
)
"""The events that the summary reports, so that their lines would say the same twice."""


def _is_left_to_summary(event: Event, line: EventLine) -> bool:
    return isinstance(event, _IN_SUMMARY) or line.topic in (Topic.CLUSTER, Topic.FAULTS)


class ProgressBar:
    """Follows a session's events. Under load it fills once: over all scenarios and repeats, or all rounds or steps."""

    def __init__(self, scenarios: int = 1, rounds: int = 0) -> None:
        self._scenarios, self._rounds = scenarios, rounds
        self._started: events.ScenarioStarted | None = None
        self._runs_done = self._rounds_done = self._steps = 0
        self._searching = False
        self._activity = self._metrics = ""
        self._share = 0.0
        self._news: EventLine | None = None
        self._now = 0.0

    def is_news(self, event: Event, line: EventLine) -> bool:
        """Return whether the event needs a line above the bar. A health problem that comes and goes gets only one."""
        if isinstance(event, events.HealthChanged) and line.topic is Topic.PROBLEMS:
            return len(event.recurring) < len(event.raised)
        return not _is_left_to_summary(event, line)

    def follow(self, event: Event, line: EventLine | None = None, count_text: str = "") -> None:
        """Take in an event with its log line and, for `ProgressMade`, its counts as text."""
        match event:
            case events.PhaseChanged(phase=phase) if phase not in (Phase.IDLE, Phase.RUNNING, Phase.DRILL):
                self._activity, self._metrics = str(phase), event.detail
            case events.ProgressMade():
                self._activity, self._metrics = str(event.activity), count_text
                if self._started is None:
                    self._share = event.done / event.total if event.total > 0 else 1.0
            case events.ScenarioStarted():
                self._share = self._share if self._started is not None else 0.0
                self._started, self._activity, self._metrics = event, "", ""
            case events.SampleRecorded() if self._started is not None:
                self._follow_sample(event, self._started)
            case events.ScenarioEnded():
                self._runs_done += 1
            case events.FaultCaused() if self._rounds:  # the fault and its undoing are a third of a round each
                self._share = min(self._share + 1 / 3 / self._rounds, (self._rounds_done + 2 / 3) / self._rounds)
            case events.DrillRoundEnded(ended):
                self._rounds_done, self._rounds = ended.number, ended.total
                self._share = ended.number / ended.total
            case events.SeriesStepEnded(series):
                self._searching = series.capacity is not None
                self._steps = len(series.wanted) * len(series.scenarios)
        if line is not None and line.level is not Level.INFO and _is_left_to_summary(event, line):
            self._news = line

    def _follow_sample(self, event: events.SampleRecorded, started: events.ScenarioStarted) -> None:
        sample = event.sample
        speed = f"{rate(sample.rps)} req/s"
        if self._searching and started.rate is not None:  # a trial is known by its rate, as in its table and graphs
            speed = f"{started.rate:,.0f}/s offered"
        parts = ["warming up" if sample.warmup else "", speed]
        parts.append("" if sample.p99_us is None else f"p99 {milliseconds(sample.p99_us)} ms")
        parts += [f"{n:,} {what}" for n, what in ((sample.failures, "failed"), (sample.not_started, "queued")) if n]
        self._activity, self._metrics, self._now = "", ", ".join(filter(None, parts)), sample.end
        if started.duration_s is None:
            return
        own = min(1.0, (sample.end - started.at) / (started.warmup_s + started.duration_s))
        runs = (self._steps if started.step else self._scenarios) * started.runs
        # the number of a search's trials is not known in advance, so its bar is that of the trial
        self._share = own if self._searching or runs <= self._runs_done else (self._runs_done + own) / runs

    def _label(self) -> str:
        started = self._started
        if self._activity or started is None:
            return self._activity
        if started.duration_s is None and self._rounds:
            return f"round {min(self._rounds_done + 1, self._rounds)} of {self._rounds}"
        if started.duration_s is None:
            return started.name
        repeat = f"run {started.run} of {started.runs}" if started.runs > 1 else ""
        return ", ".join(filter(None, (started.name, started.step, repeat)))

    def line(self, columns: int) -> StyledLine:
        """Return the bar, cut to leave the last column free: a line that wraps could not be overwritten."""
        width = _BAR_WIDTH if columns >= _NARROW_COLUMNS else _NARROW_BAR_WIDTH
        share = max(0.0, min(1.0, self._share))
        filled = round(share * width)
        parts: StyledLine = [("━" * filled, "title"), ("─" * (width - filled), "dim"), (f" {share:4.0%}  ", "plain")]
        parts += [(self._label(), "strong"), (f"  {self._metrics}", "plain")]
        if (news := self._news) is not None and self._now - news.at < _NEWS_SHOWN_S and not self._activity:
            parts.append((f"  {news.glyph} {news.text}", "warn"))
        line: StyledLine = []
        for text, style in parts:
            if (room := columns - 1 - sum(len(shown) for shown, _ in line)) > 0:
                line.append((one_line(text, room), style))
        return line
