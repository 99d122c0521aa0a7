"""The time axis shared by the timeline and the graphs. Times are epoch seconds from a clock that never jumps.

A `TimeWindow` holds what the user has chosen to see, and gives each frame its `TimeAxis`. The first of these views
that applies is shown:

1. Fitted: a finished run, from its start to its end. It is the last run, or one that the user has selected.
2. Following: the current run from its start, unless the user has zoomed or scrolled.
3. Growing: all data of a session that is younger than the window is long, unless the user has zoomed or scrolled.
4. The last ``span`` seconds: up to now, or up to the time that the user has scrolled back to.

Each of them can also be "frozen" ("held" in the title): the window's clock stops, while data is still collected.
"""

import math
import time
from dataclasses import dataclass, replace
from typing import NamedTuple

from confman_tui.core.text.numbers import format_span

ZOOM_SPANS_S: tuple[float, ...] = (15.0, 30.0, 60.0, 120.0, 300.0, 600.0)

_AXIS_STEP_S_BY_SPAN = {15.0: 0.5, 30.0: 1.0, 60.0: 2.0, 120.0: 4.0, 300.0: 10.0, 600.0: 20.0}
"""Seconds by which a live axis advances, by window length. Steps are large, since each one redraws the graph."""


MARGIN_FRACTION = 0.02
"""Share of a run's length that is shown before and after it."""
MIN_SELECTED_SPAN_S = 0.5
MAX_FIXED_AXIS_RUN_S = 60.0
"""A run up to this long gets its full axis from the start; a longer or open-ended run's axis grows."""
AXIS_GROWTH_FACTOR = 1.25
"""The factor by which a run's axis grows, so that the run always fills at least four fifths of the axis."""
AXIS_GRACE_PERIOD_S = 5.0
"""The axis stays as it is for this long after a run's planned end, while its writes are verified."""
FIRST_SPAN_S = 6.0
FIRST_SPAN_GROWTH_FACTOR = 1.5
"""A new session's axis begins with the data at this length, and grows in such steps until it fills the window."""


@dataclass(frozen=True, slots=True)
class TimeAxis:
    start: float
    end: float
    now: float
    """The latest time that can have data: later than ``end`` when scrolled back."""
    live: bool = True
    """Whether the right edge follows the clock: ticks are then relative to now, else times of day."""
    origin: float | None = None
    """The start of the run to which the axis is fitted, if any: ticks then count from there."""

    @property
    def span(self) -> float:
        return self.end - self.start

    @property
    def view_key(self) -> tuple[float, float | None]:
        """A key that changes when the user zooms or scrolls, but not as time passes."""
        position = self.origin if self.live else self.end
        return self.span, position


def whole_run_axis(start: float, end: float, now: float, *, live: bool = False) -> TimeAxis:
    """Return an axis that fits a run, plus a margin. ``live`` means that its right edge follows the clock."""
    margin = (end - start) * MARGIN_FRACTION
    return TimeAxis(start - margin, end + margin, now, live, start)


def _grown(first: float, factor: float, needed: float) -> float:
    """Return ``first``, multiplied by ``factor`` as often as it takes to reach ``needed``."""
    return first * factor ** math.ceil(math.log(max(needed / first, 1.0), factor))


@dataclass(frozen=True, slots=True)
class CurrentRun:
    name: str
    start: float
    planned_s: float | None
    """The planned duration including the warm-up; None for an open-ended run."""
    has_sample: bool = False
    """Whether the run's first sample has arrived. Until it has, ``start`` is the time when the run was announced."""

    def axis(self, now: float) -> TimeAxis:
        """Return the axis for the whole run so far, or for its last ten minutes."""
        elapsed = now - self.start
        planned = self.planned_s
        if elapsed > ZOOM_SPANS_S[-1]:
            step = _AXIS_STEP_S_BY_SPAN[ZOOM_SPANS_S[-1]]
            end = self.start + (elapsed // step + 1) * step
            return TimeAxis(end - ZOOM_SPANS_S[-1], end, now, origin=self.start)
        length = _grown(ZOOM_SPANS_S[0], AXIS_GROWTH_FACTOR, elapsed)
        if planned and elapsed <= planned + AXIS_GRACE_PERIOD_S:
            length = planned if planned <= MAX_FIXED_AXIS_RUN_S else min(length, planned)
        return whole_run_axis(self.start, self.start + length, now, live=True)


class FinishedRun(NamedTuple):
    name: str
    start: float
    end: float


def _shortest_span_covering(seconds: float, tolerance: float = 0.0) -> float:
    """Return the shortest of `ZOOM_SPANS_S` that covers ``seconds``, or the longest if none does. A span also counts if
    it is too short by no more than ``tolerance``, which is a fraction of the span."""
    for span in ZOOM_SPANS_S:
        if span * (1 + tolerance) >= seconds:
            return span
    return ZOOM_SPANS_S[-1]


class TimeWindow:
    """The visible period: its length in seconds (one of `ZOOM_SPANS_S`), and whether it is live, frozen or scrolled."""

    def __init__(self, span: float = 60.0, growth_factor: float = FIRST_SPAN_GROWTH_FACTOR) -> None:
        """The axis grows by ``growth_factor`` while the data is shorter than ``span``."""
        self._growth_factor = growth_factor
        if span not in ZOOM_SPANS_S:
            allowed = ", ".join(f"{seconds:g}" for seconds in ZOOM_SPANS_S)
            raise ValueError(f"span {span:g} s; allowed: {allowed}")
        self.span = span
        self._scrolled_to: float | None = None
        """The time at the right edge, if the view is scrolled back."""
        self._has_scrolled = False
        """Whether the user has scrolled to that time. Zooming into a finished run also sets one."""
        self._frozen_at: float | None = None
        self.fitted_run: FinishedRun | None = None
        """The finished run that the window is sized to show, if any."""
        self.last_run: FinishedRun | None = None
        """The finished run to which `go_back` returns; None once there is something newer to see."""
        self._go_live_on_unfreeze = False
        """Whether `go_live` was called while the view was frozen, so that the fitted run stays until `unfreeze`."""
        self._selected_period: tuple[float, float] | None = None
        """The start and end of the run that the user has selected."""
        self.current_run: CurrentRun | None = None
        """The run that the axis follows, unless the user has zoomed or scrolled."""
        self._frozen_run: CurrentRun | None = None
        """The run that was current when the view was frozen."""
        self._followed_axis_span_s = span
        """The length of the followed run's axis when it was last drawn; zooming starts from here."""
        self.zoomed = False
        """Whether the user has chosen a length instead of following the run."""
        self.data_start: float | None = None
        """The time of the first data, if the axis should not begin before it."""
        self._span_is_chosen = False
        """Whether the user has ever zoomed. Unlike `zoomed`, this is never reset."""
        self._growing_span_s: float | None = None
        """The length of the axis when it was last drawn, if that was in the "growing" view; else None."""

    @property
    def _followed_run(self) -> CurrentRun | None:
        if self.zoomed or self._scrolled_to is not None or self.fitted_run is not None:
            return None
        return self._frozen_run if self.frozen else self.current_run

    @property
    def frozen(self) -> bool:
        return self._frozen_at is not None

    @property
    def live(self) -> bool:
        """Whether the window moves with the clock: it is not scrolled, frozen or fitted to a finished run."""
        return self._scrolled_to is None and self._frozen_at is None and self.fitted_run is None

    @property
    def is_scrolled(self) -> bool:
        return self._scrolled_to is not None

    @property
    def rests_on_finished_run(self) -> bool:
        """Whether a finished run is in view, whole or zoomed, and the user has not scrolled since."""
        return self.fitted_run is not None or (self.is_scrolled and not self._has_scrolled)

    @property
    def shows_selection(self) -> bool:
        """Whether the run that the user has selected is in view, if only in part after zooming or scrolling."""
        if self._selected_period is None:
            return False
        if self.fitted_run is not None:
            return True
        start, end = self._selected_period
        return self._scrolled_to is not None and start < self._scrolled_to < end + self.span

    def show_selection(self, name: str, start: float, end: float) -> None:
        """Size the window to show a run until `go_live`, even if the view is scrolled or frozen."""
        end = max(end, start + MIN_SELECTED_SPAN_S)
        self.fitted_run = FinishedRun(name, start, end)
        self._selected_period = (start, end)
        self._scrolled_to = None
        self._go_live_on_unfreeze = False

    @property
    def title(self) -> str:
        held = " (held)" if self.frozen else ""
        if self.fitted_run is not None:
            name, start, end = self.fitted_run
            hint = " (esc returns)" if self.shows_selection else held
            return f"{name}, {format_clock(start)} to {format_clock(end)}{hint}"
        if (run := self._followed_run) is not None:
            return f"{run.name}, started {format_clock(run.start)}{held}"

        span = format_span(self.span)
        if self._scrolled_to is not None:
            return f"{span} until {format_clock(self._scrolled_to)} (scrolled back, esc returns)"
        if self._frozen_at is not None:
            return f"{span} until {format_clock(self._frozen_at)}{held}"
        if self._growing_span_s and self.data_start is not None:
            return f"since {format_clock(self.data_start)}"
        if self.current_run:
            return f"last {span} (esc fits the run)"
        return f"last {span}"

    def axis(self, now: float) -> TimeAxis:
        """Return the axis to draw now. Its length is noted, because zooming and scrolling start from what is shown."""
        if self._frozen_at is not None:
            now = min(now, self._frozen_at)
        self._growing_span_s = None

        if self.fitted_run is not None:
            return whole_run_axis(self.fitted_run.start, self.fitted_run.end, now)

        if (run := self._followed_run) is not None:
            axis = run.axis(now)
            self._followed_axis_span_s = axis.span / (1 + 2 * MARGIN_FRACTION)  # without the margins
            return replace(axis, live=False) if self.frozen else axis

        if self._scrolled_to is not None:
            return TimeAxis(self._scrolled_to - self.span, self._scrolled_to, now, live=False)

        if self.data_start is not None and not self._span_is_chosen:
            data_age_s = now - self.data_start
            if data_age_s < self.span:
                span = min(_grown(FIRST_SPAN_S, self._growth_factor, data_age_s), self.span)
                self._growing_span_s = span
                return TimeAxis(self.data_start, self.data_start + span, now, live=False)

        step = _AXIS_STEP_S_BY_SPAN[self.span]
        end = math.floor(now / step) * step + step
        return TimeAxis(end - self.span, end, now, live=not self.frozen)

    def zoom_in(self) -> bool:
        """Show less time; return False if the window is already the shortest."""
        return self._zoom(-1)

    def zoom_out(self) -> bool:
        """Show more time; return False if the window is already the longest."""
        return self._zoom(+1)

    def _zoom(self, direction: int) -> bool:
        """Go to the next shorter (-1) or longer (+1) of `ZOOM_SPANS_S` that differs visibly from what is shown."""
        shown_s = self._shown_span_s()
        if direction > 0:
            spans = [span for span in ZOOM_SPANS_S if span / shown_s > 1 + MARGIN_FRACTION]
        else:
            spans = [span for span in reversed(ZOOM_SPANS_S) if shown_s / span > 1 + MARGIN_FRACTION]
        if not spans:
            return False
        if self.fitted_run is not None:
            self._stop_fitting_run(spans[0])
            self._has_scrolled = False
        self.span = spans[0]
        self.zoomed = self.current_run is not None
        self._span_is_chosen = True
        self._growing_span_s = None
        return True

    def _shown_span_s(self) -> float:
        if self.fitted_run is not None:
            return self.fitted_run.end - self.fitted_run.start
        if self._followed_run is not None:
            return self._followed_axis_span_s
        return self._growing_span_s or self.span

    def _stop_fitting_run(self, span: float) -> None:
        """Turn the fitted view into one of this length that is scrolled back to the run's end."""
        assert self.fitted_run is not None
        self.span = span
        self._scrolled_to = self.fitted_run.end
        self.fitted_run = None

    def scroll(self, fraction: float, now: float, earliest: float | None = None) -> None:
        """Scroll by a fraction of the window (back if negative), not past ``earliest``; reaching now goes live."""
        # Only a window of a fixed length can scroll. Choose the one that is most like the present view.
        if self.fitted_run is not None:
            if fraction > 0 and not self.frozen:
                self.go_live()  # the time after the run was idle
                return
            self._stop_fitting_run(_shortest_span_covering(self._shown_span_s()))
        elif self._followed_run is not None:
            if fraction < 0:
                self.span = _shortest_span_covering(self._shown_span_s(), tolerance=MARGIN_FRACTION)
        elif self._growing_span_s is not None:
            return  # all data is shown

        latest = now if self._frozen_at is None else min(now, self._frozen_at)
        old_end = latest if self._followed_run is not None else self.axis(now).end
        step = _AXIS_STEP_S_BY_SPAN[self.span]
        end = old_end + fraction * self.span
        end = math.floor(end / step + 0.5) * step  # to the nearest step
        if earliest is not None:
            earliest_end = math.floor((earliest + self.span) / step) * step
            end = max(end, earliest_end)

        self._scrolled_to = None if end >= latest else end
        self._has_scrolled = True
        if self.live:
            self.last_run = None

    def centre_on(self, at: float, now: float) -> bool:
        """Centre the window on a time; return False if that time is already visible."""
        axis = self.axis(now)
        if axis.start <= at <= axis.end:
            return False
        if self.fitted_run is not None:
            self._stop_fitting_run(ZOOM_SPANS_S[-1])
        self._scrolled_to = min(at + self.span / 2, now)
        self._has_scrolled = True
        return True

    def go_live(self) -> None:
        """Follow the clock, or the current run, again. A frozen view stays frozen."""
        if self._frozen_at is None or self._selected_period is not None:
            self.fitted_run = None
            self._selected_period = None
        else:
            self._go_live_on_unfreeze = True
        self._scrolled_to = None
        self.zoomed = False
        self.last_run = None

    def go_back(self) -> None:
        """Undo scrolling, zooming and selecting: show `last_run`, or else the present."""
        last_run = self.last_run
        self.go_live()
        if last_run is not None:
            self.fit(*last_run)

    def fit(self, name: str, start: float, end: float) -> None:
        """Size the window to show the named run from ``start`` to ``end``, unless the user chose the view."""
        if end <= start:
            return
        self.last_run = FinishedRun(name, start, end)
        if self._frozen_at is None and self._scrolled_to is None and not self.shows_selection:
            self._selected_period = None
            self.fitted_run = self.last_run
            self._go_live_on_unfreeze = False

    def freeze(self, now: float) -> None:
        """Stop the window's clock at ``now``, so that later data is not shown until `unfreeze`."""
        if self._frozen_at is None:
            self._frozen_at = now
            self._frozen_run = self.current_run

    def unfreeze(self) -> None:
        self._frozen_at = None
        self._scrolled_to = None
        if self._go_live_on_unfreeze:
            self.fitted_run = None
            self._go_live_on_unfreeze = False
        if self.last_run is not None:
            self.fit(*self.last_run)


def format_clock(at: float, tenths: bool = False) -> str:
    """Return the local time of day: ``12:04:11``, or with tenths ``12:04:11.2``."""
    text = time.strftime("%H:%M:%S", time.localtime(at))
    return f"{text}.{int(at % 1 * 10)}" if tenths else text
