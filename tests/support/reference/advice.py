"""The tables of troubleshooting.md. ``<!-- advice: of_runs -->`` marks that of these modules in `wording`."""

import re

from confman_tui.wording.finding_text import WORDINGS
from confman_tui.wording.of_examples import ADVICE_BY_CLUE
from confman_tui.wording.of_messages import ON_ANY_REASON, ON_MESSAGES
from tests.support.reference.blocks import MANUAL, replace_blocks, table

PAGE = MANUAL / "troubleshooting.md"


def updated(text):
    return replace_blocks(text, "advice", lambda modules, old: _table(modules.split()))


def _table(modules):
    labels_by_row = {}
    for advice in dict.fromkeys(advice for module in modules for advice in _advice_in(module)):
        if advice.label != ON_ANY_REASON.label:
            labels_by_row.setdefault((advice.when, advice.text), []).append(advice.label)
    rows = [
        (", ".join(labels) + (f" ({when})" if when else ""), _as_sentence(text))
        for (when, text), labels in labels_by_row.items()
    ]
    return table(("warning", "what to do"), rows)


def _advice_in(module):
    for wording in WORDINGS.values():
        if wording.__module__ == f"confman_tui.wording.{module}":
            yield from wording.all_advice()
    if module == "of_writes":
        yield from ADVICE_BY_CLUE.values()
    if module == "of_messages":
        yield from ON_MESSAGES


def _as_sentence(text):
    return re.sub(r"--[a-z-]+|_lost\.csv", r"`\g<0>`", f"{text[0].upper()}{text[1:]}.")
