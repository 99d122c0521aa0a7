"""The table of a violation's example: a row for each step, with its time, a mark if it is wrong, and its text."""

from confman_tui.findings.example import Example
from confman_tui.presentation.tables.table import NO_TABLE, Table, Tone
from confman_tui.wording.examples import example_lines, example_notes


def example_table(example: Example | None) -> Table:
    if example is None:
        return NO_TABLE
    lines = list(example_lines(example))
    rows = [(line.time, "✗" if line.is_wrong else "", line.text) for line in lines]
    tones: list[Tone] = ["bad" if line.is_wrong else "plain" for line in lines]
    return Table(f"Key {example.key}", (), rows, tuple(example_notes(example)), 3, tones)
