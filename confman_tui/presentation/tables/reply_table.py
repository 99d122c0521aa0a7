"""The table of what the servers replied to failed requests."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from confman_tui.load.metrics.server_replies import ReplyCollector
from confman_tui.load.run_model import CAUSE_TEXT, ServerReply
from confman_tui.presentation.tables.table import Table
from confman_tui.results.formatting import count
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.incidents import time_in_run_text
from confman_tui.results.timeline.run_timeline import NodeNamer
from confman_tui.results.tree import runs_in

_HEADING = ("node", "cause", "reply", "requests", "first", "last")


def replies_table(replies: Iterable[ServerReply], name_of: NodeNamer, time_text: Callable[[float], str]) -> Table:
    rows = [
        (
            name_of(reply.node),
            CAUSE_TEXT[reply.cause],
            _reply_cell(reply),
            count(reply.count),
            time_text(reply.first_at),
            time_text(reply.last_at),
        )
        for reply in replies
    ]
    return Table("Server replies", _HEADING, rows, texts=3, long_columns=("reply",))


def result_replies_table(result: ScenarioResult, name_of: NodeNamer, label: str = "") -> Table:
    """Tabulate the replies of all the result's repeats. ``label`` names the result on a page that has several."""
    collector = ReplyCollector(reply for run in runs_in(result) for reply in run.outcome.server_replies)
    table = replies_table(collector.replies, name_of, partial(time_in_run_text, result))
    return replace(table, title=f"{table.title}, {label}") if label else table


def _reply_cell(reply: ServerReply) -> str:
    if reply.text is None:
        return "(other replies)"
    text = reply.text or "(no message)"
    return text if reply.status is None else f"{reply.status} {text}"
