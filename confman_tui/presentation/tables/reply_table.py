"""The table of failed requests: their cause, the node, and what it replied."""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain

from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause, shown_error_text
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import UNKNOWN_TEXT, count
from confman_tui.measurement.failure_groups import FailureGroup, FailureTally
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.server_replies import ReplyCollector
from confman_tui.presentation.tables.table import Table
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incidents import time_in_run_text
from confman_tui.results.tree import runs_in

_HEADING = ("cause", "node", "reply", "requests", "first", "last")
_MAX_ERROR_TEXTS = 20


def failed_requests_table(groups: Iterable[FailureGroup], names: NodeNames, time_text: Callable[[float], str]) -> Table:
    def time_or_unknown(at: float | None) -> str:
        return UNKNOWN_TEXT if at is None else time_text(at)

    rows = []
    for group in groups:
        node = names(group.node) if group.node else UNKNOWN_TEXT
        first = time_or_unknown(group.first_at)
        last = time_or_unknown(group.last_at)
        rows.append((CAUSE_TEXT[group.cause], node, group.reply, count(group.count), first, last))
    return Table("Failed requests", _HEADING, rows, texts=3, long_columns=("reply",))


def result_failures_table(result: ScenarioResult, names: NodeNames, label: str) -> Table:
    """Tabulate the failures of all the result's repeats. ``label`` names the result on a page that has several."""
    outcomes = [run.outcome for run in runs_in(result)]
    groups = _tally_of(outcomes).groups
    table = failed_requests_table(groups, names, partial(time_in_run_text, result))
    title = f"{table.title}, {label}" if label else table.title
    # a group has no node if only the cause of its failures was recorded
    causes_without_replies = {group.cause for group in groups if group.node is None}
    notes = _error_text_notes(outcomes, causes_without_replies, names)
    return replace(table, title=title, notes=notes)


def _tally_of(outcomes: Sequence[RunOutcome]) -> FailureTally:
    failures_by_cause: Counter[Cause] = Counter()
    for outcome in outcomes:
        failures_by_cause += Counter(outcome.failures_by_cause)
    server_replies = ReplyCollector(chain.from_iterable(outcome.server_replies for outcome in outcomes))
    client_errors = ReplyCollector(chain.from_iterable(outcome.client_errors for outcome in outcomes))
    return FailureTally(failures_by_cause, server_replies.replies, client_errors.replies)


def _error_text_notes(outcomes: Sequence[RunOutcome], causes: set[Cause], names: NodeNames) -> list[str]:
    """List the error texts of the causes whose replies were not recorded."""
    if not causes:
        return []
    requests_by_text: Counter[str] = Counter()
    for outcome in outcomes:
        for saved_text, requests in outcome.error_texts.items():
            text = shown_error_text(saved_text)
            cause = outcome.error_causes.get(saved_text)
            only_names_a_cause = text in CAUSE_TEXT.values()
            if (cause is None or cause in causes) and not only_names_a_cause:
                requests_by_text[text] += requests

    most_common = requests_by_text.most_common(_MAX_ERROR_TEXTS)
    notes = [f"{requests:,} × {names.in_quoted_text(text)}" for text, requests in most_common]
    if len(requests_by_text) > _MAX_ERROR_TEXTS:
        notes.append(f"{len(requests_by_text) - _MAX_ERROR_TEXTS:,} more: the run's _summary.json")
    return notes
