"""The picture of a comparison as plain values: a bar for each row, in front of its noise band, on one logarithmic axis.

A place on the axis goes from -1 (the slower end) through 0 (no change) to 1 (the faster end)."""

from collections.abc import Iterator
from math import inf, log

import msgspec

from confman_tui.presentation.tables.table import Table, Tone

_MIN_REACH = 3.0
"""On a shorter axis, a small change would look like a large one."""
_MAX_REACH = 30.0
"""A longer bar is cut off, or one huge change would shrink all other bars and bands to nothing."""
_MARGIN = 1.25
"""The axis is this much longer than its widest band, so that a band has a visible end."""
_TICK_FACTORS = (10.0, 2.0, 5.0, 20.0, 3.0, 1.5, 1.2, 1.1, 50.0, 100.0)
"""Where there is no room for all, the first ones stay."""
AXIS_TITLES = ("slower", "1×", "faster")
BAND_TITLE = "noise"


class ChangeBar(msgspec.Struct, frozen=True, kw_only=True):
    speedup: float | None = None
    """How many times as fast the new side is, from 0 to infinity; None if the row has no bar."""
    band: tuple[float, float] | None = None
    """The lowest and the highest speedup that may be noise; None if the row has no band."""
    tone: Tone = "plain"
    scenario: int | None = None
    """The index of the row's comparison; None if it has none."""
    before: str = ""
    after: str = ""
    words: str = ""
    """What the row shows, as the first line words it: ``2.4× slower``, ``no clear change``. Text never drops it."""
    measure: str = ""
    """The metric that the bar shows, such as ``reads p50``."""
    value: str = ""
    """The bar's length, such as ``2.4×``; empty if the row has no bar."""
    mark: str = ""
    """Gives the verdict without colour."""
    verdict: str = ""
    """The mark as a word, for where there is room."""
    reason: str = ""
    """Why the row can't get a verdict, in a few words. It is shown at any width."""
    band_texts: tuple[str, ...] = ()
    """Why the band is as wide as it is, a text for each cause."""
    explanation: str = ""
    """What the bar measures, followed by the ``band_texts`` or by why there is no band."""

    @property
    def has_only_values(self) -> bool:
        return not (self.words or self.reason)


class ChangeAxis(msgspec.Struct, frozen=True):
    reach: float
    """The factor at both ends."""

    def place(self, speedup: float) -> float:
        inside = min(max(speedup, 1 / self.reach), self.reach)
        return log(inside) / log(self.reach)

    def cuts_off(self, speedup: float) -> bool:
        return _factor_of(speedup) > self.reach

    def ticks(self, min_distance: float) -> list[tuple[float, str]]:
        """Return (place, label) of round factors on both sides, at least ``min_distance`` from 0 and each other."""
        taken = [0.0]
        ticks = []
        for factor in _TICK_FACTORS:
            place = self.place(factor)
            if factor <= self.reach and all(abs(place - other) >= min_distance for other in taken):
                taken.append(place)
                ticks += [(-place, f"{factor:g}×"), (place, f"{factor:g}×")]
        return sorted(ticks)


class ChangeBars(msgspec.Struct, frozen=True):
    numbers: Table
    """Each row's name and main metrics, and the notes below the picture."""
    bars: tuple[ChangeBar, ...]
    leading_row: int | None = None
    """The row to look at first; None if none stands out."""
    measure_title: str = ""
    """What ``before`` and ``after`` are, unless a row's name says otherwise: ``p50 ms``."""
    further_columns: tuple[str, ...] = ()
    """The titles of the ``numbers`` that tell more than ``before`` and ``after``."""

    @property
    def band_notes(self) -> list[str]:
        """Each of the ``band_texts`` once, with the names of its rows unless every band has it."""
        names_by_text: dict[str, list[str]] = {}
        for cells, bar in zip(self.numbers.rows, self.bars, strict=True):
            for text in bar.band_texts:
                names_by_text.setdefault(text, []).append(cells[0])
        band_count = sum(bar.band is not None for bar in self.bars)
        return [
            text if len(names) == band_count else f"{', '.join(names)}: {text}" for text, names in names_by_text.items()
        ]

    @property
    def has_bands(self) -> bool:
        return any(bar.band for bar in self.bars)

    @property
    def has_one_reason(self) -> bool:
        """Whether there are several rows, all without a verdict for the same reason, which is then said once."""
        reasons = [bar.reason for bar in self.bars if not bar.has_only_values]
        return len(reasons) > 1 and len(set(reasons)) == 1 and all(reasons)

    @property
    def axis(self) -> ChangeAxis:
        widest_band = max(self._finite_band_factors(), default=1.0) ** _MARGIN
        longest_bar = max((_factor_of(bar.speedup) for bar in self.bars if bar.speedup is not None), default=1.0)
        return ChangeAxis(max(_MIN_REACH, widest_band, min(longest_bar, _MAX_REACH)))

    def _finite_band_factors(self) -> Iterator[float]:
        for bar in self.bars:
            yield from (factor for factor in map(_factor_of, bar.band or ()) if factor < inf)


def _factor_of(speedup: float) -> float:
    """Return 4 both for four times as fast and for a quarter as fast."""
    return max(speedup, 1 / speedup) if speedup else inf
