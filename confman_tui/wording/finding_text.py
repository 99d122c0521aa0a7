"""The text of a finding, from its statements. The modules beside this one have a wording for each kind."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from confman_tui.history.finding import Finding
from confman_tui.history.statement import Statement
from confman_tui.results.shown_names import NO_NAMES, NodeNames
from confman_tui.wording import of_checks, of_cluster, of_node_data, of_runs
from confman_tui.wording.base import Wording

WORDINGS: dict[str, Wording] = {
    **of_checks.WORDINGS,
    **of_cluster.WORDINGS,
    **of_node_data.WORDINGS,
    **of_runs.WORDINGS,
}
_MALFORMED = (KeyError, IndexError, TypeError, ValueError, AttributeError)
"""What a saved statement raises that is damaged, or of a kind that only a later version knows."""


def statement_text(statement: Statement, names: NodeNames = NO_NAMES) -> str:
    """Return the statement as a sentence. Without ``names``, it has the nodes' addresses, as in JSON."""
    return WORDINGS[statement.kind](statement, names)


def statements_text(statements: Iterable[Statement], names: NodeNames = NO_NAMES) -> str:
    """Return the statements in one line; empty if one of them was saved and can't be worded."""
    try:
        return "; ".join(dict.fromkeys(statement_text(statement, names) for statement in statements))
    except _MALFORMED:
        return ""


def finding_text(finding: Finding, names: NodeNames = NO_NAMES) -> str:
    """Return the finding in one line, without its check and status. One without statements keeps its own text."""
    return statements_text(finding.statements, names) or finding.summary


def worded(finding: Finding, names: NodeNames = NO_NAMES) -> Finding:
    """Return the finding with its text as its ``summary``."""
    return replace(finding, summary=finding_text(finding, names))
