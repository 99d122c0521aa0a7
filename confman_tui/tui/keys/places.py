"""Gives the dashboard's main keys fixed places in the key bar, and arranges the other keys between them.

    a all  u settings  k kill leader  e drill  s stop  < > users        C compare  h history  ? help  q quit

A place is counted from the left or the right edge, and its label never changes. So a key is in the same columns
whenever it is shown at one width. The *area* between the places has the keys of the moment, or of the focused pane.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from confman_tui.tui.keys.availability import KeyContext
from confman_tui.tui.keys.hints import CHOOSE_RUN, AvailabilityCheck, BarSide, KeyHint
from confman_tui.tui.keys.table import RARE_RANK, dashboard_keys
from confman_tui.tui.text import GAP

_PLACES = (
    (BarSide.LEFT, "suite", "all"),
    (BarSide.LEFT, "overrides", "settings"),
    (BarSide.LEFT, "kill", "kill leader"),
    (BarSide.RIGHT, "compare", "compare"),
    (BarSide.RIGHT, "history", "history"),
    (BarSide.RIGHT, "help", "help"),
    (BarSide.RIGHT, "quit", "quit"),
)
"""(side, action, label), from left to right. The main keys of the features follow those on the left."""
_RANKS = {"stop": -2, "skip_warming": -2, "revive": -2, "help": -1, "quit": -1}
"""The ranks that differ from those in a key bar without fixed places. The lowest go last."""
_RANKS_WITHOUT_FOCUS = {"suite": 0, "overrides": 0, "kill": 0, "leftovers": 1}
_TAB_RANK = 3
_TAB_RANK_AFTER_A_RUN = 4
_BEST_RANK_OF_SCENARIOS = 3
"""``a`` is always there to start a run, so the scenarios' keys give way to those that open a result."""
_DIMMED_RANK = RARE_RANK + 1
_MIN_AREA_WIDTH = 29
"""A bar is narrow if all its places would leave the area fewer cells. With the default keys: below 110 columns."""
_MIN_AREA_WIDTH_FOR_LONG_LABELS = 90


class PlacedHint(NamedTuple):
    column: int
    hint: KeyHint


def _places_of_features() -> list[tuple[BarSide, str, str]]:
    actions = dashboard_keys().feature_actions.values()
    return [(BarSide.LEFT, action.id, action.main_label) for action in actions if action.main_label]


def with_fixed_places(
    offered: tuple[KeyHint, ...], context: KeyContext, keymap: Mapping[str, str], why_not: AvailabilityCheck
) -> tuple[KeyHint, ...]:
    """Return the dashboard's entries: the main keys, usable or not, and between them the others that are ``offered``.

    A watch, a replay and the live view of a command, hunt or experiment could never use most of the main keys. They
    keep the entries that are offered.
    """
    state = context.state
    if state.watch_summary is not None or state.is_replay or state.command or state.is_step_of_runner:
        return offered

    ranks = {hint.action: hint.rank for hint in offered if hint.action} | _RANKS
    if context.focused_pane is None:
        ranks |= _RANKS_WITHOUT_FOCUS
    if context.is_maximised:
        ranks["maximise"] = 0
    if CHOOSE_RUN in ranks:
        ranks[CHOOSE_RUN] = max(ranks[CHOOSE_RUN], _BEST_RANK_OF_SCENARIOS)

    main_keys: dict[BarSide, list[KeyHint]] = {BarSide.LEFT: [], BarSide.RIGHT: []}
    table = dashboard_keys()
    places = (*_PLACES, *_places_of_features())
    for side, action, label in places:
        if keymap.get(action) == "":  # the user gave its key to another action
            continue
        obstacle = why_not(action, context)
        rank = ranks.get(action, RARE_RANK) if obstacle is None else _DIMMED_RANK
        tooltip = obstacle or table.by_id[action].help
        key = table.shown_key(action, keymap)
        main_keys[side].append(KeyHint(key, label, rank, action, tooltip, side=side, is_dimmed=obstacle is not None))

    main_actions = {action for _, action, _ in places}
    tab_rank = _TAB_RANK if state.last_result is None else _TAB_RANK_AFTER_A_RUN
    area = []
    for hint in offered:
        if hint.action not in main_actions:
            rank = tab_rank if hint.presses == "tab" else ranks.get(hint.action, hint.rank)
            area.append(replace(hint, rank=rank))
    return (*main_keys[BarSide.LEFT], *area, *main_keys[BarSide.RIGHT])


def side_by_side(hints: Sequence[KeyHint], column: int = 0) -> list[PlacedHint]:
    """Place the entries one after the other, the first at ``column``."""
    placed = []
    for hint in hints:
        placed.append(PlacedHint(column, hint))
        column += hint.width + len(GAP)
    return placed


def arrange_row(hints: Sequence[KeyHint], width: int) -> list[PlacedHint]:
    """Place the entries in one row of ``width`` cells. Those with the highest rank are dropped until the rest fits.

    - A wide bar drops only entries of the area, and so always has every main key.
    - A narrow bar drops main keys too, the dimmed ones first, and the area grows over their places. No main key moves.

    Example: during a run at 80 columns, ``e``, ``C`` and ``h`` are dimmed, and ``s stop`` begins where ``e`` would.
    """
    left_keys = [hint for hint in hints if hint.side is BarSide.LEFT]
    right_keys = [hint for hint in hints if hint.side is BarSide.RIGHT]
    places = side_by_side(left_keys) + side_by_side(right_keys, width - _width_of(right_keys))
    area = [hint for hint in hints if hint.side is None]

    start, end = _area_between(places, width)
    is_narrow = end - start < _MIN_AREA_WIDTH
    if end - start < _MIN_AREA_WIDTH_FOR_LONG_LABELS:
        area = [replace(hint, label=hint.short_label or hint.label) for hint in area]

    kept = list(places)
    while not _fits(kept, area, width):
        # among equal ranks the first goes, so a main key outlasts an entry of the area
        candidates = [*area, *(place.hint for place in kept if is_narrow)]
        dropped = max(candidates, key=lambda hint: hint.rank)
        area = [hint for hint in area if hint is not dropped]
        kept = [place for place in kept if place.hint is not dropped]
    kept = _with_free_places(kept, places, area, width)

    start, _ = _area_between(kept, width)
    return sorted(kept + side_by_side(area, start), key=lambda place: place.column)


def _with_free_places(
    kept: Sequence[PlacedHint], places: Sequence[PlacedHint], area: Sequence[KeyHint], width: int
) -> list[PlacedHint]:
    """Add the dropped main keys whose places stayed free. A dimmed one returns only if that does not move the area."""
    shown = list(kept)
    for place in sorted(places, key=lambda place: place.hint.rank):
        moves_area = _area_between([*shown, place], width) != _area_between(shown, width)
        if place in shown or (place.hint.is_dimmed and moves_area):
            continue
        if _fits([*shown, place], area, width):
            shown.append(place)
    return shown


def _width_of(hints: Sequence[KeyHint]) -> int:
    return sum(hint.width for hint in hints) + len(GAP) * max(len(hints) - 1, 0)


def _area_between(places: Sequence[PlacedHint], width: int) -> tuple[int, int]:
    """Return (first, one past the last) of the cells that these places and the gaps beside them leave free."""
    start = 0
    end = width
    for column, hint in places:
        if hint.side is BarSide.LEFT:
            start = max(start, column + hint.width + len(GAP))
        else:
            end = min(end, column - len(GAP))
    return start, end


def _fits(places: Sequence[PlacedHint], area: Sequence[KeyHint], width: int) -> bool:
    if any(column < 0 or column + hint.width > width for column, hint in places):
        return False
    start, end = _area_between(places, width)
    if area:
        return _width_of(area) <= end - start
    return start <= end + len(GAP)  # the two sides need only one gap
