"""The phases of several elections as columns of a table."""

from collections.abc import Sequence

from confman_tui.elections.election import Election
from confman_tui.elections.record.phases import ElectionPhaseKind, phases_of
from confman_tui.elections.record.times import times_of
from confman_tui.results.metrics import PHASE_NAMES

TOTAL_TITLE = PHASE_NAMES["first_write_s"]
RATE_TITLE = f"{PHASE_NAMES['recover90_s']} (s)"
PHASE_TITLES = tuple(kind.value for kind in ElectionPhaseKind)
"""For `Table.summand_columns`."""
PHASES_NOTE = "first write: seconds from the fault, and the sum of the phases; write downtime can begin sooner or later"


def phase_columns(elections: Sequence[Election | None]) -> dict[str, list[float | None]]:
    """Return each election's seconds in a phase, by the phase's title, without the phases that none of them has, and
    then their sum. Detection and voting share a column unless every election tells them apart."""
    rows = [_seconds_by_phase(election) for election in elections]
    if any(ElectionPhaseKind.ELECTION in row for row in rows):
        rows = [_with_detection_and_voting_joined(row) for row in rows]

    columns: dict[str, list[float | None]] = {}
    for kind in ElectionPhaseKind:
        if any(kind in row for row in rows):
            columns[kind.value] = [row.get(kind) for row in rows]
    if ElectionPhaseKind.FIRST_WRITE.value in columns:
        columns[TOTAL_TITLE] = [_first_write_s(election) for election in elections]
    return columns


def _seconds_by_phase(election: Election | None) -> dict[ElectionPhaseKind, float]:
    if election is None:
        return {}
    return {phase.kind: phase.seconds for phase in phases_of(election)}


def _with_detection_and_voting_joined(row: dict[ElectionPhaseKind, float]) -> dict[ElectionPhaseKind, float]:
    """An election that never got beyond its detection has nothing for the shared column."""
    joined = dict(row)
    detection_s = joined.pop(ElectionPhaseKind.DETECTION, 0.0)
    if ElectionPhaseKind.VOTING in joined:
        joined[ElectionPhaseKind.ELECTION] = detection_s + joined.pop(ElectionPhaseKind.VOTING)
    return joined


def _first_write_s(election: Election | None) -> float | None:
    return None if election is None else times_of(election).first_write_s
