"""Names the requests whose p50 has changed, as broadly as the rows of a comparison allow."""

from collections.abc import Sequence
from itertools import chain
from typing import NamedTuple

from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.comparison.row_change import RowChange, usual_changes

_ALIKE_SHARE = 0.9
"""One factor stands for several rows if each has this share of it."""


class Subject(NamedTuple):
    name: str
    verb: str = "are"
    up_to: str = ""
    """Precedes the factor if some of the named rows changed less."""


def subject_of(change: RowChange, comparisons: Sequence[RunComparison]) -> Subject:
    """Return the broadest name that no row contradicts, for the largest change of its kind and verdict. Of reads:

    - ``reads``, if all scenarios that only read have that verdict, and no mix's reads point the other way.
      Nor may they have changed more without a verdict, since ``up to`` would then be false.
    - ``mixed reads``, if the change is in a mix, and the reads of all mixes have that verdict.
    - Else the name of its row, such as ``read-1u`` or ``mixed-10u reads``.

    Example: the reads of mixed-10u are 17× slower, and read-1u has no clear change. The subject is ``mixed reads``.
    """
    kind = request_kind_of(change)
    if not kind:
        return Subject(change.comparison.title, "is")
    usual = chain.from_iterable(map(usual_changes, comparisons))
    of_kind = [other for other in usual if request_kind_of(other) == kind]
    mixed = [other for other in of_kind if other.part]
    unmixed = [other for other in of_kind if not other.part]

    point_one_way = all((other.speedup < 1) == (change.speedup < 1) for other in of_kind)
    is_largest = all(other.factor <= change.factor for other in of_kind if other.verdict is not change.verdict)
    if point_one_way and is_largest and _all_have_verdict_of(change, unmixed or mixed):
        return _subject_of_rows(kind, change, of_kind)
    if not change.part:
        return Subject(change.comparison.title, "is")
    if _all_have_verdict_of(change, mixed):
        return _subject_of_rows(f"mixed {kind}", change, mixed)
    return Subject(f"{change.comparison.title} {kind}")


def _all_have_verdict_of(change: RowChange, others: Sequence[RowChange]) -> bool:
    return all(other.verdict is change.verdict for other in others)


def _subject_of_rows(name: str, change: RowChange, rows: Sequence[RowChange]) -> Subject:
    are_alike = all(other.factor >= _ALIKE_SHARE * change.factor for other in rows)
    return Subject(name, up_to="" if are_alike else "up to ")


def request_kind_of(change: RowChange) -> str:
    """Return ``reads`` or ``writes``; empty if the change is of both together, or if that is unknown."""
    if change.part:
        return change.part
    runs = (*change.comparison.old.conditions, *change.comparison.new.conditions)
    has_reads = any(run.reads_ok for run in runs)
    has_writes = any(run.writes_ok for run in runs)
    if has_reads == has_writes:
        return ""
    return "reads" if has_reads else "writes"
