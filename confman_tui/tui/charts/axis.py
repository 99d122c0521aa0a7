"""The time axis shared by the timeline and the graphs. Times are epoch seconds from a clock that never jumps."""

from __future__ import annotations

import math
import time
from dataclasses import dataclass, replace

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
FIRST_SPAN_S, FIRST_SPAN_GROWTH_FACTOR = 6.0, 1.5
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
        return self.span, self.origin if self.live else self.end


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
    """Until then, ``start`` is when the run was announced."""

    def axis(self, now: float) -> TimeAxis:
        """Return the axis for the whole run so far, or for its last ten minutes."""
        elapsed, planned = now - self.start, self.planned_s
        if elapsed > ZOOM_SPANS_S[-1]:
            step = _AXIS_STEP_S_BY_SPAN[ZOOM_SPANS_S[-1]]
            end = self.start + (elapsed // step + 1) * step
            return TimeAxis(end - ZOOM_SPANS_S[-1], end, now, origin=self.start)
        length = _grown(ZOOM_SPANS_S[0], AXIS_GROWTH_FACTOR, elapsed)
        if planned and elapsed <= planned + AXIS_GRACE_PERIOD_S:
            length = planned if planned <= MAX_FIXED_AXIS_RUN_S else min(length, planned)
        return whole_run_axis(self.start, self.start + length, now, live=True)


class TimeWindow:
    """The visible period: its length in seconds (one of `ZOOM_SPANS_S`), and whether it is live, frozen or scrolled."""

    def __init__(self, span: float = 60.0) -> None:
        if span not in ZOOM_SPANS_S:
            raise ValueError(f"span {span:g} s; allowed: {', '.join(f'{allowed:g}' for allowed in ZOOM_SPANS_S)}")
        self.span = span
        self._end: float | None = None
        self._frozen_at: float | None = None
        self.fitted_run: tuple[str, float, float] | None = None
        """The (name, start, end) of the finished run that the window is sized to show, if any."""
        self.last_run: tuple[str, float, float] | None = None
        """The finished run to which `go_back` returns; None once there is something newer to see."""
        self._go_live_on_unfreeze = False
        self._selected_span: tuple[float, float] | None = None
        self.current_run: CurrentRun | None = None
        """The run that the axis follows, unless the user has zoomed or scrolled."""
        self._frozen_run: CurrentRun | None = None
        self._followed_axis_span_s = span
        """The length of the followed run's axis when it was last drawn; zooming starts from here."""
        self.zoomed = False
        """Whether the user has chosen a length instead of following the run."""
        self.data_start: float | None = None
        """The time of the first data, if the axis should not begin before it."""
        self._span_is_chosen = False
        self._growing_span_s: float | None = None
        """The length of the axis when it was last drawn, if it began with the data."""

    @property
    def _followed_run(self) -> CurrentRun | None:
        if self.zoomed or self._end is not None or self.fitted_run is not None:
            return None
        return self._frozen_run if self.frozen else self.current_run

    @property
    def frozen(self) -> bool:
        return self._frozen_at is not None

    @property
    def live(self) -> bool:
        """Whether the window moves with the clock: it is not scrolled, frozen or fitted to a finished run."""
        return self._end is None and self._frozen_at is None and self.fitted_run is None

    @property
    def is_scrolled(self) -> bool:
        return self._end is not None

    @property
    def shows_selection(self) -> bool:
        """Whether the run that the user has selected is in view, if only in part after zooming or scrolling."""
        if self._selected_span is None:
            return False
        start, end = self._selected_span
        if self.fitted_run is not None:
            return True
        return self._end is not None and start < self._end < end + self.span

    def show_selection(self, name: str, start: float, end: float) -> None:
        """Size the window to show a run until `go_live`, even if the view is scrolled or frozen."""
        end = max(end, start + MIN_SELECTED_SPAN_S)
        self.fitted_run = (name, start, end)
        self._selected_span = (start, end)
        self._end = None
        self._go_live_on_unfreeze = False

    @property
    def title(self) -> str:
        if (run := self._followed_run) is not None:
            return f"{run.name}, started {format_clock(run.start)}{' (held)' if self.frozen else ''}"
        if self.live and self._growing_span_s and self.data_start is not None:
            return f"since {format_clock(self.data_start)}"
        if self.live:
            return f"last {format_span(self.span)}{' (esc fits the run)' if self.current_run else ''}"
        if self.fitted_run is not None:
            name, start, stop = self.fitted_run
            title = f"{name}, {format_clock(start)} to {format_clock(stop)}"
            if self.shows_selection:
                return f"{title} (esc returns)"
            return f"{title} (held)" if self.frozen else title
        end = self._end if self._end is not None else self._frozen_at
        assert end is not None
        how = "held" if self.frozen and self._end is None else "scrolled back, esc returns"
        return f"{format_span(self.span)} until {format_clock(end)} ({how})"

    def axis(self, now: float) -> TimeAxis:
        if self._frozen_at is not None:
            now = min(now, self._frozen_at)
        self._growing_span_s = None
        if self.fitted_run is not None:
            return whole_run_axis(self.fitted_run[1], self.fitted_run[2], now)
        if (run := self._followed_run) is not None:
            axis = run.axis(now)
            self._followed_axis_span_s = axis.span / (1 + 2 * MARGIN_FRACTION)
            return replace(axis, live=False) if self.frozen else axis
        if self.data_start is not None and self._end is None and not self._span_is_chosen:
            span = _grown(FIRST_SPAN_S, FIRST_SPAN_GROWTH_FACTOR, now - self.data_start)
            if now - self.data_start < self.span:
                span = self._growing_span_s = min(span, self.span)
                return TimeAxis(self.data_start, self.data_start + span, now, live=False)
        step = _AXIS_STEP_S_BY_SPAN[self.span]
        right = math.floor(now / step) * step + step
        if self._end is None:
            return TimeAxis(right - self.span, right, now, live=self._frozen_at is None)
        return TimeAxis(self._end - self.span, self._end, now, live=False)

    def zoom_in(self) -> bool:
        """Show less time; return False if the window is already the shortest."""
        return self._zoom(-1)

    def zoom_out(self) -> bool:
        """Show more time; return False if the window is already the longest."""
        return self._zoom(+1)

    def _zoom(self, direction: int) -> bool:
        shown = (self._growing_span_s or self.span) if self._followed_run is None else self._followed_axis_span_s
        if self.fitted_run is not None:
            shown = self.fitted_run[2] - self.fitted_run[1]
        wanted = [span for span in ZOOM_SPANS_S[::direction] if (span / shown) ** direction > 1 + MARGIN_FRACTION]
        if not wanted:
            return False
        if self.fitted_run is not None:
            self._stop_fitting_run(wanted[0])
        self.span, self.zoomed = wanted[0], self.current_run is not None
        self._span_is_chosen, self._growing_span_s = True, None
        return True

    def _stop_fitting_run(self, span: float) -> None:
        assert self.fitted_run is not None
        self.span, self._end, self.fitted_run = span, self.fitted_run[2], None

    def scroll(self, fraction: float, now: float, earliest: float | None = None) -> None:
        """Scroll by a fraction of the window (back if negative), not past ``earliest``; reaching now goes live."""
        if self._growing_span_s is not None and self.fitted_run is None and self._followed_run is None:
            return  # all data is shown
        if self.fitted_run is not None:
            if fraction > 0 and not self.frozen:
                self.go_live()  # the time after the run was idle
                return
            _, start, stop = self.fitted_run
            self._stop_fitting_run(next((span for span in ZOOM_SPANS_S if span >= stop - start), ZOOM_SPANS_S[-1]))
        elif self._followed_run is not None and fraction < 0:
            self.span = next(
                (span for span in ZOOM_SPANS_S if span * (1 + MARGIN_FRACTION) >= self._followed_axis_span_s),
                ZOOM_SPANS_S[-1],
            )
        limit = now if self._frozen_at is None else min(now, self._frozen_at)
        step = _AXIS_STEP_S_BY_SPAN[self.span]
        end = (limit if self._followed_run is not None else self.axis(now).end) + fraction * self.span
        end = math.floor(end / step + 0.5) * step
        if earliest is not None:
            end = max(end, math.floor((earliest + self.span) / step) * step)
        self._end = None if end >= limit else end
        if self.live:
            self.last_run = None

    def centre_on(self, at: float, now: float) -> bool:
        """Centre the window on a time; return False if that time is already visible."""
        axis = self.axis(now)
        if axis.start <= at <= axis.end:
            return False
        if self.fitted_run is not None:
            self._stop_fitting_run(ZOOM_SPANS_S[-1])
        self._end = min(at + self.span / 2, now)
        return True

    def go_live(self) -> None:
        """Follow the clock, or the current run, again. A frozen view stays frozen."""
        if self._frozen_at is None or self._selected_span is not None:
            self.fitted_run = self._selected_span = None
        else:
            self._go_live_on_unfreeze = True
        self._end = None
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
        self.last_run = (name, start, end)
        if self._frozen_at is None and self._end is None and not self.shows_selection:
            self._selected_span = None
            self.fitted_run, self._go_live_on_unfreeze = (name, start, end), False

    def freeze(self, now: float) -> None:
        """Stop the window's clock at ``now``, so that later data is not shown until `unfreeze`."""
        if self._frozen_at is None:
            self._frozen_at, self._frozen_run = now, self.current_run

    def unfreeze(self) -> None:
        self._frozen_at = None
        self._end = None
        if self._go_live_on_unfreeze:
            self.fitted_run, self._go_live_on_unfreeze = None, False
        if self.last_run is not None:
            self.fit(*self.last_run)


def format_clock(at: float, tenths: bool = False) -> str:
    """Return the local time of day: ``12:04:11``, or with tenths ``12:04:11.2``."""
    text = time.strftime("%H:%M:%S", time.localtime(at))
    return f"{text}.{int(at % 1 * 10)}" if tenths else text
