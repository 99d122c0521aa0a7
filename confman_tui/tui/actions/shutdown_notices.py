"""Keeps a warning from being printed twice after the dashboard has closed: as a notice, and in the summary."""

from confman_tui.clients.shown_names import NodeNames
from confman_tui.results.command import CommandResult
from confman_tui.session.events import NoticeGiven
from confman_tui.wording.finding_text import finding_text, notice_text


def is_in_summary(notice: NoticeGiven, result: CommandResult) -> bool:
    """Return whether the notice tells of a finding that the summary of this result has."""
    findings = [reason.finding for reason in result.verdict.reasons]
    findings += [finding for finding in result.own_findings if finding.check or finding.affects_verdict]
    if notice.statement is not None:
        return any(notice.statement in finding.statements for finding in findings)
    names = NodeNames(result.node_names)
    return any(notice.text in (finding_text(finding), notice_text(finding, names)) for finding in findings)
