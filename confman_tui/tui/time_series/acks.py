"""Counts acknowledged writes by epoch time, with bounded memory: old counts are merged, not dropped."""

import math
from array import array

SLOT_S = 0.05
_SLOTS_PER_S = round(1 / SLOT_S)


class AckStore:
    """Counts acknowledged writes: per 50 ms for 15 minutes, per second for two hours, per ten seconds for a day."""

    MAX_SLOTTED_SECONDS = 900
    MAX_ONE_SECOND_COUNTS = 7_200
    MAX_TEN_SECOND_COUNTS = 8_640

    def __init__(self) -> None:
        self._slots: dict[int, array[int]] = {}
        self._counts_per_second: dict[int, int] = {}
        self._counts_per_ten_seconds: dict[int, int] = {}

    def add(self, slot_start: float, count: int) -> None:
        slot = round(slot_start / SLOT_S)
        second, index = divmod(slot, _SLOTS_PER_S)
        slots = self._slots.get(second)
        if slots is None:
            slots = self._slots[second] = array("I", bytes(4 * _SLOTS_PER_S))
            if len(self._slots) > self.MAX_SLOTTED_SECONDS:
                self._merge_seconds(sorted(self._slots)[:60])
        slots[index] += count

    def merge_before(self, at: float) -> None:
        """Count by whole seconds up to this time. The last of them stays as it is, since it may not be complete."""
        self._merge_seconds(sorted(second for second in self._slots if second < at)[:-1])

    def _merge_seconds(self, seconds: list[int]) -> None:
        for second in seconds:
            self._counts_per_second[second] = self._counts_per_second.get(second, 0) + sum(self._slots.pop(second))
        if len(self._counts_per_second) > self.MAX_ONE_SECOND_COUNTS:
            for second in sorted(self._counts_per_second)[:600]:
                earlier = self._counts_per_ten_seconds.get(second // 10, 0)
                self._counts_per_ten_seconds[second // 10] = earlier + self._counts_per_second.pop(second)
        if len(self._counts_per_ten_seconds) > self.MAX_TEN_SECOND_COUNTS:
            for ten in sorted(self._counts_per_ten_seconds)[:360]:
                del self._counts_per_ten_seconds[ten]

    def copy(self) -> AckStore:
        clone = AckStore()
        clone._slots = {second: slots[:] for second, slots in self._slots.items()}
        clone._counts_per_second = dict(self._counts_per_second)
        clone._counts_per_ten_seconds = dict(self._counts_per_ten_seconds)
        return clone

    def __len__(self) -> int:
        return len(self._slots) + len(self._counts_per_second) + len(self._counts_per_ten_seconds)

    def per_cell(self, start: float, width: float, cells: int) -> list[float]:
        """Return the writes in each of ``cells`` intervals of ``width`` seconds from ``start``; counts may be split."""
        counts = [0.0] * cells
        end = start + cells * width
        by_second = width >= 1.0
        for second in range(math.floor(start), math.ceil(end)):
            slots = self._slots.get(second)
            if slots is not None and not by_second:
                first, span = (second - start) / width, SLOT_S / width
                for index, count in enumerate(slots):
                    if count:
                        _spread_over_cells(counts, first + index * span, span, count)
                continue
            total = sum(slots) if slots is not None else self._counts_per_second.get(second, 0)
            total_or_average = total or self._counts_per_ten_seconds.get(second // 10, 0) / 10
            if total_or_average:
                _spread_over_cells(counts, (second - start) / width, 1 / width, total_or_average)
        return counts


def _spread_over_cells(cells: list[float], start_cell: float, span_cells: float, count: float) -> None:
    first = math.floor(start_cell)
    if start_cell + span_cells <= first + 1:
        if 0 <= first < len(cells):
            cells[first] += count
        return
    for cell in range(max(first, 0), min(math.ceil(start_cell + span_cells), len(cells))):
        part = min(start_cell + span_cells, cell + 1) - max(start_cell, cell)
        if part > 0:
            cells[cell] += count * part / span_cells
