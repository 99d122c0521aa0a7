"""Builds what a page shows of its elections: their table, their explanations and, for a report, their pictures."""

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted
from confman_tui.elections.election import Election
from confman_tui.elections.text.details import detail_sentences, what_to_try_text
from confman_tui.elections.text.of_diagnosis import with_advice
from confman_tui.elections.text.of_traits import shared_text
from confman_tui.presentation.graphs.of_election import ElectionPicture, election_picture, number_and_count
from confman_tui.presentation.page import ElectionGallery, Section, Table
from confman_tui.presentation.tables.election_text import elections_table, start_time_text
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
BRIEF_EXPLANATIONS = 3
_BRIEF_LEADER_CHANGES = 5


def elections_section(elections: Sequence[Election], names: NodeNames) -> Section:
    """Return the table of the elections, with the details and advice that a report's pictures have, for the longest."""
    table = elections_table(elections, names)
    notes = list(table.notes)
    if frequent_elections(elections) is None:  # or else the warning says it
        notes += filter(None, [shared_text(elections, names)])
    longest = [elections[index] for index in sorted(_longest_first(elections)[:BRIEF_EXPLANATIONS])]
    notes += _details_with_advice(longest, names)
    return Section(replace(table, notes=notes), place="wide", in_html=False)


def _details_with_advice(elections: Sequence[Election], names: NodeNames) -> list[str]:
    """Return a note for each election. What holds for all of several is said once, in a last note."""
    details = [detail_sentences(election, names) for election in elections]
    advice = [what_to_try_text(election) for election in elections]
    shared_details: list[str] = []
    shared_advice = ""
    if len(elections) > 1:
        shared_details = details[0]
        for sentences in details[1:]:
            shared_details = [sentence for sentence in shared_details if sentence in sentences]
        if len(set(advice)) == 1:
            shared_advice = advice[0]

    notes = []
    for election, sentences, own_advice in zip(elections, details, advice, strict=True):
        own_details = " ".join(sentence for sentence in sentences if sentence not in shared_details)
        if text := with_advice(own_details, "" if shared_advice else own_advice).strip():
            notes.append(f"{start_time_text(election)}: {text}")
    notes.append(with_advice(" ".join(shared_details), shared_advice).strip())
    return notes


def election_gallery(elections: Sequence[Election], names: NodeNames) -> ElectionGallery | None:
    """Return the pictures of the elections in their order, or of the longest if they are too many."""
    if not elections:
        return None
    pictures = []
    for index in _indexes_to_picture(elections):
        number, count = number_and_count(elections, index)
        pictures.append((start_time_text(elections[index]), election_picture(elections[index], number, count, names)))

    notes = []
    if len(pictures) < len(elections):
        notes.append(f"The {len(pictures):,} longest of {len(elections):,}; `confman-tui replay` shows the others.")
    if hidden_votes := _hidden_votes_note([picture for _, picture in pictures]):
        notes.append(hidden_votes)
    return ElectionGallery(tuple(pictures), tuple(notes))


def _indexes_to_picture(elections: Sequence[Election]) -> list[int]:
    """Take the longest elections until a limit is reached, but at least one."""
    chosen: list[int] = []
    events = 0
    for index in _longest_first(elections)[:MAX_PICTURES]:
        events += len(elections[index].events)
        if chosen and events > MAX_PICTURED_EVENTS:
            break
        chosen.append(index)
    return sorted(chosen)


def _hidden_votes_note(pictures: Sequence[ElectionPicture]) -> str:
    """Return the most common reason why votes are not shown, with its count unless it holds for all with a vote."""
    reasons = [picture.hidden_votes for picture in pictures if picture.hidden_votes]
    if not reasons:
        return ""
    most_common = max(reasons, key=reasons.count)
    if len(set(reasons)) == 1 and not any(picture.shows_votes for picture in pictures):
        return most_common
    return f"{most_common} This applies to {reasons.count(most_common)} of these elections."


def elections_as_events(labelled: Sequence[tuple[str, Election]], names: NodeNames) -> Section:
    """Return a line for each (label, election), for a page without a timeline. If brief, like ones share a line."""
    rows = [(label, _text_of(election, names)) for label, election in labelled]
    table = replace(Table.of_pairs("What happened", *rows), ranks=_ranks([election for _, election in labelled]))
    incidents = each_election_once(labelled)
    brief_rows = [(incident.label, incident.prefix + _text_of(incident.longest, names)) for incident in incidents]
    brief = replace(table, rows=brief_rows, tones=(), ranks=_ranks([incident.longest for incident in incidents]))
    return Section(table, brief.first(BRIEF_EXPLANATIONS), min_rows=1)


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


def _text_of(election: Election, names: NodeNames) -> str:
    return open_election_text(election, names) if election.new_leader is None else election_text(election, names)


def _longest_first(elections: Sequence[Election]) -> list[int]:
    """Return the indexes of the elections."""
    return sorted(range(len(elections)), key=lambda index: election_cost_s(elections[index]), reverse=True)


def _ranks(elections: Sequence[Election]) -> list[int]:
    rank_by_index = {index: rank for rank, index in enumerate(_longest_first(elections))}
    return [rank_by_index[index] for index in range(len(elections))]
