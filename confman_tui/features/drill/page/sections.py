"""The sections of a drill's rounds."""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import name_list, plural_s
from confman_tui.elections.text.explanation import shared_explanations
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.page.graphs import round_bars
from confman_tui.features.drill.page.tables import brief_rounds_table, rounds_table
from confman_tui.presentation.building.election_sections import BRIEF_EXPLANATIONS
from confman_tui.presentation.page import Section
from confman_tui.results.timeline.incidents import election_cost_s

_MAX_NAMED_ROUNDS = 5


def rounds_section(rounds: Sequence[DrillRound], names: NodeNames, *, explained: bool) -> Section:
    """Return what a drill's result begins with: its rounds, each with a bar of its phases. If ``explained``, a brief
    page, which has no events, explains the elections below them."""
    table = brief_rounds_table(rounds, names)
    explanations: list[str] = []
    spare_notes = 0
    if explained:
        explanations, spare_notes = _explanations_of(rounds, names)
    brief = replace(table, notes=[*table.notes, *explanations])
    return Section(table, brief, "wide", may_be_cut=True, spare_notes=spare_notes, round_bars=round_bars(rounds))


def round_details_section(rounds: Sequence[DrillRound], names: NodeNames) -> Section:
    """Return all rounds with all their numbers, and the notes that `rounds_section` does not have."""
    table = rounds_table(rounds, names)
    said = brief_rounds_table(rounds, names).notes
    notes = [note for note in table.notes if note not in said]
    details = replace(table, title="Rounds in detail", notes=notes)
    return Section(details, place="wide", folded_as="the rounds in detail" if rounds else "")


def _explanations_of(rounds: Sequence[DrillRound], names: NodeNames) -> tuple[list[str], int]:
    """Return what the elections share, and then what sets the longest apart, in the order of the rounds. Also return
    how many of the last notes may give way: all after the one that explains the longest election."""
    elections = {round_.number: round_.election for round_ in rounds if round_.election is not None}
    text_by_rounds = shared_explanations(elections, names)

    def cost_s(numbers: tuple[int, ...]) -> float:
        return max(election_cost_s(elections[number]) for number in numbers)

    def shared_first(numbers: tuple[int, ...]) -> tuple[bool, tuple[int, ...]]:
        return len(numbers) < len(elections), numbers

    longest = sorted(text_by_rounds, key=cost_s, reverse=True)[:BRIEF_EXPLANATIONS]
    notes = []
    spare_notes = 0
    for numbers in sorted(longest, key=shared_first):
        notes.append(f"{_rounds_text(numbers, len(rounds))}: {text_by_rounds[numbers]}")
        spare_notes = spare_notes + 1 if cost_s(numbers) < cost_s(longest[0]) else 0
    return notes, spare_notes


def _rounds_text(numbers: Sequence[int], total: int) -> str:
    if len(numbers) == total > 1:
        return "each round"
    if len(numbers) > _MAX_NAMED_ROUNDS:
        return f"{len(numbers)} of {total} rounds"
    return f"round{plural_s(len(numbers))} {name_list(map(str, numbers))}"
