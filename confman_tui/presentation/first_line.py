"""Fits a result's verdict, with its reason and its answer, into the line with which every page begins."""

import re
from typing import NamedTuple

from confman_tui.core.text.cell_width import cell_width, one_line, packed
from confman_tui.presentation.page import MAX_FIRST_LINE_WIDTH, Headline

SEPARATOR = " · "
_GLYPH_WIDTH = 2
"""With the space after it."""
_CLAUSE_END = re.compile(r"(?<=[,;]) ")
_MAX_CHARACTERS = 2000


class FirstLine(NamedTuple):
    """The texts of the line: a glyph, the ``verdict`` and, after `SEPARATOR`, what stands ``beside`` it."""

    verdict: str
    beside: str = ""
    below: str = ""
    """What did not fit, and is nowhere else on the page."""


def first_line(head: Headline, width: int = MAX_FIRST_LINE_WIDTH) -> FirstLine:
    """Fill the line with the verdict, the lead, the subject and the answers, in this order.

    The lead takes its short form if it would not fit. Only answers are left out, since the page has them further
    down. The rest of anything else that is too long goes below the line."""
    room = min(width, MAX_FIRST_LINE_WIDTH) - _GLYPH_WIDTH
    verdict, rest_of_verdict = _split_to_fit(one_line(head.badge.text, _MAX_CHARACTERS), room)
    room -= cell_width(verdict + SEPARATOR)

    lead = ", ".join(number.text for number in head.lead)
    if cell_width(lead) > room:
        lead = ", ".join(number.short or number.text for number in head.lead)
    subject = one_line("; ".join(filter(None, (lead, head.subject, head.count_time))), _MAX_CHARACTERS)
    if rest_of_verdict:
        return FirstLine(verdict, below=SEPARATOR.join(filter(None, (rest_of_verdict, subject))))

    if cell_width(subject) > room:
        first_clause = _CLAUSE_END.split(subject)[0]
        if cell_width(first_clause) > room:
            return FirstLine(verdict, below=subject)
        return FirstLine(verdict, *_split_to_fit(subject, room))

    beside = subject
    for answer in head.answers:
        longer = ", ".join(filter(None, (beside, one_line(answer))))
        if cell_width(longer) <= room:
            beside = longer
    return FirstLine(verdict, beside)


def _split_to_fit(text: str, room: int) -> tuple[str, str]:
    """Return the text's beginning that fits, and the rest. It ends with a clause if possible, or else with a word."""
    for parts in (_CLAUSE_END.split(text), text.split(" ")):
        beginning, *rest = packed(parts, room)
        if cell_width(beginning) <= room:
            return beginning, " ".join(rest)
    return "", text
