"""The one progress bar of a headless run on a terminal, which stands in for the log of a pipe."""

from confman_tui.core.text.bars import BAR_WIDTH, bar_parts
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import milliseconds, rate
from confman_tui.presentation.tables.terminal import StyledLine
from confman_tui.printing.brief_log import is_left_to_summary
from confman_tui.printing.event_line import EventLine
from confman_tui.session import events
from confman_tui.session.events import Event, Level, Phase

_NARROW_BAR_WIDTH = 10
_NARROW_COLUMNS = 100
_PHASES_WITHOUT_LABEL = (Phase.IDLE, Phase.RUNNING, Phase.ROUNDS)
_NEWS_SHOWN_S = 6.0
"""How long the latest fault or change of the cluster stays at the end of the bar."""


class ProgressBar:
    """Follows a session's events, and shows them in one line: the bar, a label, the metrics, and any news.

        ━━━━━───────────────  25%  read-1u  88.0 req/s, p99 4.10 ms  ⚑ kill :6100 (schedule)

    Before the first run, each phase such as seeding fills the bar by itself. From then on it fills only once: over
    all scenarios and repeats, or all rounds or steps."""

    def __init__(self, scenarios: int = 1, rounds: int = 0) -> None:
        self._scenario_count = scenarios
        self._round_count = rounds
        self._step_count = 0
        """The runs of a series, without their repeats; known once its first step has ended."""
        self._runs_done = 0
        self._rounds_done = 0
        self._is_search = False
        """Whether each step is chosen from the earlier ones, so that their number is unknown."""
        self._latest_run: events.ScenarioStarted | None = None
        self._latest_sample_at = 0.0
        self._phase = ""
        """Such as ``seeding``; empty under load."""
        self._metrics = ""
        self._share_done = 0.0
        self._news: EventLine | None = None

    def follow(self, event: Event, line: EventLine | None = None, count_text: str = "") -> None:
        """Take in an event with its log line and, for `ProgressMade`, its counts as text."""
        match event:
            case events.PhaseChanged(phase=phase) if phase not in _PHASES_WITHOUT_LABEL:
                self._phase = str(phase)
                self._metrics = event.detail
            case events.ProgressMade():
                self._follow_phase(event, count_text)
            case events.ScenarioStarted():
                self._start_run(event)
            case events.SampleRecorded() if self._latest_run is not None:
                self._follow_sample(event, self._latest_run)
            case events.ScenarioEnded():
                self._runs_done += 1
            case events.FaultCaused() if self._round_count:
                self._advance_in_round()
            case events.FeatureEvent(rounds_done=(done, planned)):
                self._rounds_done = done
                self._round_count = planned
                self._share_done = done / planned
            case events.SeriesStepEnded(series):
                self._is_search = series.answer is not None
                self._step_count = len(series.wanted) * len(series.scenarios)
        # Faults and changes of the cluster get no line of their own above the bar, so the bar shows the latest.
        if line is not None and line.level is not Level.INFO and is_left_to_summary(event, line):
            self._news = line

    def _follow_phase(self, event: events.ProgressMade, count_text: str) -> None:
        self._phase = str(event.activity)
        self._metrics = count_text
        if self._latest_run is None:
            self._share_done = event.done / event.total if event.total > 0 else 1.0

    def _start_run(self, run: events.ScenarioStarted) -> None:
        if self._latest_run is None:
            self._share_done = 0.0
        self._latest_run = run
        self._phase = ""
        self._metrics = ""

    def _advance_in_round(self) -> None:
        """Advance by a third of a drill's round: once when its fault is injected, and once when that is undone. Only
        the round's end adds the last third."""
        third = 1 / 3 / self._round_count
        share_after_undoing = (self._rounds_done + 2 / 3) / self._round_count
        self._share_done = min(self._share_done + third, share_after_undoing)

    def _follow_sample(self, event: events.SampleRecorded, run: events.ScenarioStarted) -> None:
        self._phase = ""
        self._metrics = self._metrics_text(event, run)
        self._latest_sample_at = event.sample.end
        since_start_s = event.sample.end - run.at
        if run.count is not None:
            share_of_run = run.share_done(since_start_s - run.warmup_s, event.sample.counted or 0)
            self._share_done = self._share_of_all_runs(run, share_of_run)
        elif run.duration_s is not None:
            share_of_run = since_start_s / (run.warmup_s + run.duration_s)
            self._share_done = self._share_of_all_runs(run, min(1.0, share_of_run))

    def _metrics_text(self, event: events.SampleRecorded, run: events.ScenarioStarted) -> str:
        sample = event.sample
        parts = []
        if sample.warmup:
            parts.append("warming up")
        elif run.count is not None:
            parts.append(f"{sample.counted or 0:,} of {run.count:,}")
        if self._is_search and run.rate is not None:  # a trial is known by its rate, as in its table
            parts.append(f"{run.rate:,.0f}/s offered")
        else:
            parts.append(f"{rate(sample.rps)} req/s")
        if sample.p99_us is not None:
            parts.append(f"p99 {milliseconds(sample.p99_us)} ms")
        if sample.failures:
            parts.append(f"{sample.failures:,} failed")
        if sample.not_started:
            parts.append(f"{sample.not_started:,} queued")
        return ", ".join(parts)

    def _share_of_all_runs(self, run: events.ScenarioStarted, share_of_run: float) -> float:
        """Return the share of all runs that is done. If their number is unknown, as in a capacity search, return the
        share of the current run."""
        different_runs = self._step_count if run.step else self._scenario_count
        run_count = different_runs * run.runs
        if self._is_search or run_count <= self._runs_done:
            return share_of_run
        return (self._runs_done + share_of_run) / run_count

    def _label(self) -> str:
        run = self._latest_run
        if self._phase or run is None:
            return self._phase
        is_open_ended = run.duration_s is None and run.count is None
        if is_open_ended and self._round_count:
            return f"round {min(self._rounds_done + 1, self._round_count)} of {self._round_count}"
        if is_open_ended:
            return run.name
        repeat = f"run {run.run} of {run.runs}" if run.runs > 1 else ""
        return ", ".join(filter(None, (run.name, run.step, repeat)))

    def line(self, columns: int) -> StyledLine:
        """Return the bar, cut to leave the last column free: a line that wraps could not be overwritten."""
        width = BAR_WIDTH if columns >= _NARROW_COLUMNS else _NARROW_BAR_WIDTH
        filled, empty, percentage = bar_parts(self._share_done, width)
        parts: StyledLine = [
            (filled, "title"),
            (empty, "dim"),
            (percentage, "plain"),
            (self._label(), "strong"),
            (f"  {self._metrics}", "plain"),
        ]
        news = self._news
        if news is not None and not self._phase and self._latest_sample_at - news.at < _NEWS_SHOWN_S:
            parts.append((f"  {news.glyph} {news.text}", "warn"))
        return _cut_to(columns - 1, parts)


def _cut_to(columns: int, parts: StyledLine) -> StyledLine:
    line: StyledLine = []
    room = columns
    for text, style in parts:
        if room <= 0:
            break
        shown = one_line(text, room)
        line.append((shown, style))
        room -= len(shown)
    return line
