"""The text of a finding, from its statements."""

from collections.abc import Iterable
from dataclasses import replace

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.findings.finding import Finding
from confman_tui.findings.statement import SavedStatement
from confman_tui.wording.kinds import read_statement


def statements_text(statements: Iterable[SavedStatement], names: NodeNames) -> str:
    """Return the statements in one line; empty if one of them can't be worded."""
    sentences = []
    for statement in map(read_statement, statements):
        if statement is None:
            return ""
        try:
            sentences.append(statement.sentence(names))
        except IndexError, ValueError:  # a damaged file lacks a node, or has a wrong address
            return ""
    return "; ".join(dict.fromkeys(sentences))


def finding_text(finding: Finding, names: NodeNames = NO_NAMES) -> str:
    """Return the finding in one line, without its check and status. One without statements keeps its own text."""
    return statements_text(finding.statements, names) or finding.summary


def short_finding_text(finding: Finding, names: NodeNames) -> str:
    """Return the finding in short sentences and without details; nothing if that is no shorter."""
    whole = statements_text(finding.statements, names)
    if not whole:
        return ""
    sentences = []
    for statement in filter(None, map(read_statement, finding.statements)):
        if not statement.is_detail:
            sentences.append(statement.short_sentence(names) or statement.sentence(names))
    short = "; ".join(dict.fromkeys(sentences))
    return "" if short == whole else short


def notice_text(finding: Finding, names: NodeNames) -> str:
    """Return `finding_text`, with names also in a finding that only has an error's message."""
    return statements_text(finding.statements, names) or names.in_quoted_text(finding.summary)


def worded(finding: Finding, names: NodeNames = NO_NAMES) -> Finding:
    """Return the finding with its text as its ``summary``."""
    return replace(finding, summary=finding_text(finding, names))
