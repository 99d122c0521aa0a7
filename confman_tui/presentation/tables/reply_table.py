"""The table of failed requests: their cause, the node, and what it replied."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import UNKNOWN_TEXT, count
from confman_tui.measurement.failure_causes import CAUSE_TEXT, Cause
from confman_tui.measurement.failure_groups import FailureGroup, FailureTally
from confman_tui.measurement.failure_rows import shown_error_text
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.server_replies import ReplyCollector
from confman_tui.presentation.tables.table import Table
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incidents import time_in_run_text
from confman_tui.results.tree import runs_in

_HEADING = ("cause", "node", "reply", "requests", "first", "last")
_MAX_ERROR_TEXTS = 20


def failed_requests_table(groups: Iterable[FailureGroup], names: NodeNames, time_text: Callable[[float], str]) -> Table:
    rows = [
        (
            CAUSE_TEXT[group.cause],
            names(group.node) if group.node else UNKNOWN_TEXT,
            group.reply,
            count(group.count),
            *(UNKNOWN_TEXT if at is None else time_text(at) for at in (group.first_at, group.last_at)),
        )
        for group in groups
    ]
    return Table("Failed requests", _HEADING, rows, texts=3, long_columns=("reply",))


def result_failures_table(result: ScenarioResult, names: NodeNames, label: str = "") -> Table:
    """Tabulate the failures of all the result's repeats. ``label`` names the result on a page that has several."""
    outcomes = [run.outcome for run in runs_in(result)]
    tally = FailureTally(
        sum((Counter(outcome.failures_by_cause) for outcome in outcomes), Counter[Cause]()),
        ReplyCollector(reply for outcome in outcomes for reply in outcome.server_replies).replies,
        ReplyCollector(error for outcome in outcomes for error in outcome.client_errors).replies,
    )
    table = failed_requests_table(tally.groups, names, partial(time_in_run_text, result))
    unrecorded = {group.cause for group in tally.groups if group.node is None}
    notes = list(_error_text_notes(outcomes, unrecorded, names))
    return replace(table, title=", ".join(filter(None, (table.title, label))), notes=notes)


def _error_text_notes(outcomes: Sequence[RunOutcome], causes: set[Cause], names: NodeNames) -> Iterator[str]:
    """Yield the error texts of the causes whose replies were not recorded, as in the runs of earlier releases."""
    texts = Counter[str]()
    for outcome in outcomes if causes else ():
        for saved_text, requests in outcome.error_texts.items():
            text = shown_error_text(saved_text)
            if outcome.error_causes.get(saved_text) in (*causes, None) and text not in CAUSE_TEXT.values():
                texts[text] += requests
    for text, requests in texts.most_common(_MAX_ERROR_TEXTS):
        yield f"{requests:,} × {names.in_quoted_text(text)}"
    if len(texts) > _MAX_ERROR_TEXTS:
        yield f"{len(texts) - _MAX_ERROR_TEXTS:,} more: the run's _summary.json"
