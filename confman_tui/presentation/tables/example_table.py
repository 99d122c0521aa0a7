"""The table of a violation's example: a row for each step, with its time, a mark if it is wrong, and its text."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.history.example import Example
from confman_tui.presentation.tables.table import NO_TABLE, Table, Tone
from confman_tui.results.hunt.model import Happening
from confman_tui.wording.of_examples import example_lines, example_notes


def example_table(example: Example | None) -> Table:
    if example is None:
        return NO_TABLE
    lines = list(example_lines(example))
    rows = [(line.time, "✗" if line.is_wrong else "", line.text) for line in lines]
    tones: list[Tone] = ["bad" if line.is_wrong else "plain" for line in lines]
    return Table(f"Key {example.key}", (), rows, tuple(example_notes(example)), 3, tones)


def log_table(logged: Sequence[Happening]) -> Table:
    """Return what takes the example's place if a violation has no key."""
    if not logged:
        return NO_TABLE
    rows = [(f"{line.at_s:z.2f} s", "", line.text) for line in logged]
    return Table("First errors and marked lines", (), rows, (), 3, ["plain"] * len(rows))
