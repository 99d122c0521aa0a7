"""The noise band behind a comparison's bar: where it ends, why it is as wide, and what change the runs could show.

A *handicap* is something other than the change that could have slowed one side, such as cold nodes.
"""

from collections.abc import Sequence
from itertools import chain
from math import ceil, inf
from typing import NamedTuple

from confman_tui.core.text.numbers import name_list
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.answer import band_edge_text, factor_text
from confman_tui.results.comparison.model import Handicap, MetricComparison, NoiseBand, OldOrNew, RunComparison
from confman_tui.results.comparison.row_change import RowChange, usual_changes

_HANDICAP_TEXTS = {
    Handicap.NEW_NODES: "cold nodes",
    Handicap.BUSY_MACHINE: "a busy machine",
    Handicap.READ_ROLE: "reads from another role",
    Handicap.MORE_KEYS: "more keys",
}


def band_ends(change: RowChange) -> tuple[float, float] | None:
    """Return the lowest and the highest speedup that may be noise; None if the row has no band."""
    if change.left_out or change.is_of_failures:
        return None
    if change.band is not None:
        return 1 / change.band.slower, change.band.faster
    return _band_of_interval(change)


def _band_of_interval(change: RowChange) -> tuple[float, float] | None:
    """Move a test's interval from the bar's end to its start. The bar then leaves the band exactly if the interval
    excludes "no change". Example: 1.5× as fast, with an interval from 1.2× to 2×, has a band from 0.75× to 1.25×."""
    row = change.row
    if row.adjusted_p is None or row.change_low is None or row.change_high is None or not row.metric.is_relative:
        return None
    if not 0 < change.speedup < inf:
        return None
    ends = (_speedup_of(row, row.change_low), _speedup_of(row, row.change_high))
    low, high = sorted(change.speedup / end if end else inf for end in ends)
    return low, high


def _speedup_of(row: MetricComparison, change: float) -> float:
    if row.metric.more_is_better:
        return 1 + change
    return 1 / (1 + change) if change > -1 else inf


def sensitivity_text(comparisons: Sequence[RunComparison]) -> str:
    """Say how large a change the runs could show; empty if no row has a band.

    The size is ``2.5×``, or ``2.5× to 5×`` if the bands' edges differ. A test has no fixed edge, so the widest of its
    intervals gives an estimate, such as ``about 8 %``."""
    edges = []
    tested_edges = []
    for change in chain.from_iterable(map(usual_changes, comparisons)):
        ends = band_ends(change)
        if ends is None:
            continue
        low, high = ends
        if change.band is not None:
            edges += [change.band.slower, change.band.faster]
        elif low > 0 and high < inf:
            tested_edges.append(max(1 / low, high, 1 + change.row.metric.min_change))
    if edges:
        size = " to ".join(dict.fromkeys((band_edge_text(min(edges)), band_edge_text(max(edges + tested_edges)))))
    elif tested_edges:
        size = f"about {ceil((max(tested_edges) - 1) * 100):,} %"
    else:
        return ""
    return f"the smallest change that these runs could show: {size}"


def band_texts(change: RowChange) -> list[str]:
    """Say why the row's band is as wide as it is, with a text for each cause; none if it has no band."""
    if band_ends(change) is None:
        return []
    if change.band is None:
        return [f"the test's 95 % interval, {words.interval_text(change.row)}"]
    return _widths_texts(change.band)


def widening_handicaps(changes: Sequence[RowChange]) -> set[Handicap]:
    """Return the handicaps that the `band_texts` of these changes name."""
    handicaps: set[Handicap] = set()
    for change in changes:
        if change.band is not None and band_ends(change):
            for widened in _widened_sides(change.band):
                handicaps.update(widened.handicaps)
    return handicaps


def _widths_texts(band: NoiseBand) -> list[str]:
    """Return texts such as ``2.5× for single runs`` and ``10× for cold nodes on the old side``."""
    kind_of_runs = "repeats" if band.is_of_repeats else "single runs"
    if band.is_of_warm_writes:
        kind_of_runs = "writes on warm nodes"
    texts = [f"{band_edge_text(band.base)} for {kind_of_runs}"]
    sides_by_text: dict[str, list[OldOrNew]] = {}
    for side, factor, handicaps in _widened_sides(band):
        causes = name_list([_HANDICAP_TEXTS[handicap] for handicap in handicaps])
        sides_by_text.setdefault(f"{factor_text(factor)} for {causes}", []).append(side)
    for text, sides in sides_by_text.items():
        texts.append(f"{text} on the {sides[0]} side" if len(sides) == 1 else text)
    return texts


class _WidenedSide(NamedTuple):
    side: OldOrNew
    factor: float
    handicaps: tuple[Handicap, ...]


def _widened_sides(band: NoiseBand) -> list[_WidenedSide]:
    """Return each side whose handicaps have widened the band visibly. Those of the old side widen its faster end."""
    sides = [_WidenedSide("old", band.faster, band.old_handicaps), _WidenedSide("new", band.slower, band.new_handicaps)]
    return [side for side in sides if factor_text(side.factor) != factor_text(band.base)]
