"""Builds what a page shows of its elections: their table, their explanations and, for a report, their pictures."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import takewhile

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted, name_list, plural_s
from confman_tui.elections.election import Election
from confman_tui.elections.text.details import detail_sentences, what_to_try_text
from confman_tui.elections.text.explanation import shared_explanations
from confman_tui.elections.text.of_diagnosis import with_advice
from confman_tui.elections.text.of_traits import shared_text
from confman_tui.presentation.graphs.of_election import election_picture, number_and_count
from confman_tui.presentation.page import ElectionGallery, Section, Table
from confman_tui.presentation.tables.drill_table import brief_rounds_table, rounds_table
from confman_tui.presentation.tables.election_text import elections_table, start_time_text
from confman_tui.results.model import DrillRound
from confman_tui.results.timeline.frequent_elections import frequent_elections
from confman_tui.results.timeline.incident_text import (
    election_cause_text,
    election_outcome_text,
    election_text,
    open_election_text,
)
from confman_tui.results.timeline.incidents import election_cost_s
from confman_tui.results.timeline.repeated import each_election_once

MAX_PICTURES = 100
MAX_PICTURED_EVENTS = 2000
"""With `MAX_PICTURES`, this keeps a run's elections at about a megabyte of its report."""
_BRIEF_EXPLANATIONS = 3
_BRIEF_LEADER_CHANGES = 5
_MAX_NAMED_ROUNDS = 5


def elections_section(elections: Sequence[Election], names: NodeNames) -> Section:
    """Return the table of the elections, with the details and advice that a report's pictures have, for the longest."""
    table = elections_table(elections, names)
    notes = list(table.notes)
    if frequent_elections(elections) is None:  # or else the warning says it
        notes += filter(None, [shared_text(elections, names)])
    longest = [elections[index] for index in sorted(_longest_first(elections)[:_BRIEF_EXPLANATIONS])]
    details = [detail_sentences(election, names) for election in longest]
    advice = [what_to_try_text(election) for election in longest]
    # what holds for all of them is said once, at the end
    shared = [sentence for sentence in details[0] if all(sentence in own for own in details)] if longest[1:] else []
    shared_advice = advice[0] if longest[1:] and len(set(advice)) == 1 else ""
    for election, sentences, own_advice in zip(longest, details, advice, strict=True):
        text = " ".join(sentence for sentence in sentences if sentence not in shared)
        if text := with_advice(text, "" if shared_advice else own_advice).strip():
            notes.append(f"{start_time_text(election)}: {text}")
    notes.append(with_advice(" ".join(shared), shared_advice).strip())
    return Section(replace(table, notes=notes), place="wide", in_html=False)


def election_gallery(elections: Sequence[Election], names: NodeNames) -> ElectionGallery | None:
    """Return the pictures of the elections in their order, or of the longest if they are too many."""
    if not elections:
        return None
    shown: list[int] = []
    events = 0
    for index in _longest_first(elections)[:MAX_PICTURES]:
        events += len(elections[index].events)
        if shown and events > MAX_PICTURED_EVENTS:
            break
        shown.append(index)
    pictures = tuple(
        (
            start_time_text(elections[index]),
            election_picture(elections[index], *number_and_count(elections, index), names),
        )
        for index in sorted(shown)
    )
    notes = []
    if len(shown) < len(elections):
        notes.append(f"The {len(shown):,} longest of {len(elections):,}; `confman-tui replay` shows the others.")
    hidden_votes = [picture.hidden_votes for _, picture in pictures if picture.hidden_votes]
    if hidden_votes:
        most_common = max(hidden_votes, key=hidden_votes.count)
        share = ""
        if len(set(hidden_votes)) > 1 or any(picture.shows_votes for _, picture in pictures):
            share = f" This applies to {hidden_votes.count(most_common)} of these elections."
        notes.append(most_common + share)
    return ElectionGallery(pictures, tuple(notes))


def elections_as_events(labelled: Sequence[tuple[str, Election]], names: NodeNames) -> Section:
    """Return a line for each (label, election), for a page without a timeline. If brief, like ones share a line."""
    rows = [(label, _text_of(election, names)) for label, election in labelled]
    table = replace(Table.of_pairs("What happened", *rows), ranks=_ranks([election for _, election in labelled]))
    incidents = each_election_once(labelled)
    brief_rows = [(incident.label, incident.prefix + _text_of(incident.longest, names)) for incident in incidents]
    brief = replace(table, rows=brief_rows, tones=(), ranks=_ranks([incident.longest for incident in incidents]))
    return Section(table, brief.first(_BRIEF_EXPLANATIONS), min_rows=1)


def leader_change_notes(labelled: Sequence[tuple[str, Election]], names: NodeNames) -> list[str]:
    """Return a short line for like (label, election) pairs of several runs, or for the longest if they are many."""
    incidents = each_election_once(labelled)
    notes = []
    left_out = len(labelled)
    for index in sorted(_longest_first([incident.longest for incident in incidents])[:_BRIEF_LEADER_CHANGES]):
        incident = incidents[index]
        election = incident.longest
        text = "; ".join(filter(None, (election_outcome_text(election, names), election_cause_text(election, names))))
        notes.append(f"{incident.prefix}{incident.label}: {text}")
        left_out -= incident.times
    if left_out:
        notes.append(f"and {counted(left_out, 'other election')}")
    return notes


def rounds_section(rounds: Sequence[DrillRound], names: NodeNames, *, explained: bool) -> Section:
    """Return a drill's rounds. If ``explained``, the brief table says what their elections share, and then what sets
    the longest apart, in the order of the rounds."""
    elections = {round_.number: round_.election for round_ in rounds if explained and round_.election is not None}
    texts = shared_explanations(elections, names)
    cost_s = {numbers: max(election_cost_s(elections[number]) for number in numbers) for numbers in texts}
    longest = sorted(texts, key=lambda numbers: cost_s[numbers], reverse=True)[:_BRIEF_EXPLANATIONS]
    shown = sorted(longest, key=lambda numbers: (len(numbers) < len(elections), numbers))
    notes = [f"{_rounds_text(numbers, len(rounds))}: {texts[numbers]}" for numbers in shown]
    # what explains the longest election never gives way
    spare = list(takewhile(lambda numbers: cost_s[numbers] < cost_s[longest[0]], reversed(shown)))
    brief = brief_rounds_table(rounds, names)
    section = Section.main(rounds_table(rounds, names), replace(brief, notes=[*brief.notes, *notes]), may_be_cut=True)
    return replace(section, spare_notes=len(spare))


def _text_of(election: Election, names: NodeNames) -> str:
    return open_election_text(election, names) if election.new_leader is None else election_text(election, names)


def _rounds_text(numbers: Sequence[int], total: int) -> str:
    if len(numbers) == total > 1:
        return "each round"
    if len(numbers) > _MAX_NAMED_ROUNDS:
        return f"{len(numbers)} of {total} rounds"
    return f"round{plural_s(len(numbers))} {name_list(map(str, numbers))}"


def _longest_first(elections: Sequence[Election]) -> list[int]:
    """Return the indexes of the elections."""
    return sorted(range(len(elections)), key=lambda index: election_cost_s(elections[index]), reverse=True)


def _ranks(elections: Sequence[Election]) -> list[int]:
    rank_by_index = {index: rank for rank, index in enumerate(_longest_first(elections))}
    return [rank_by_index[index] for index in range(len(elections))]
