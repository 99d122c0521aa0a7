"""Builds the pages of a whole command. Whatever they show, they begin with the command's verdict and what failed.

A command's *parts* are what it ran, such as scenarios, drills and series. Its *own findings* belong to no part. They
count for the verdict too, so a page of parts that all passed must not simply begin with "passed".
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted
from confman_tui.presentation.building.ci_cases import cases_of_failures, verdict_properties
from confman_tui.presentation.building.headline import badge_of, stall_lead
from confman_tui.presentation.building.remarks import RemarkContext, remark_fields, remarks_of, without_past_absences
from confman_tui.presentation.building.result_kinds import page_of
from confman_tui.presentation.building.run_pages import names_of, scenarios_page
from confman_tui.presentation.page import Badge, Headline, Remark, ResultPage, TestCase
from confman_tui.results.command import CommandResult, Part
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.series import RunSeries
from confman_tui.results.verdict import reasons_of

_COMMAND = "command"


def command_pages(command: CommandResult) -> list[ResultPage]:
    """Return the pages of all that a command ran, in order. Scenarios that follow one another share a page."""
    pages = []
    results = command.results
    for is_scenario, group in groupby(results, lambda result: isinstance(result, ScenarioResult)):
        if is_scenario:
            pages.append(scenarios_page([result for result in group if isinstance(result, ScenarioResult)]))
            continue
        for result in group:
            # the first line of a series that has no one answer does not say which of several it is
            if isinstance(result, RunSeries) and result.answer is None and len(results) > 1:
                pages.append(_marked(page_of(result), f"{result.title}: "))
            else:
                pages.append(page_of(result))
    pages = [*(replace(page, footer=(), brief_caveats=()) for page in pages[:-1]), *pages[-1:]]
    return led_by_verdict(command, pages)


def _marked(page: ResultPage, mark: str) -> ResultPage:
    return replace(page, head=replace(page.head, subject=(mark + page.head.subject).removesuffix(": ")))


def led_by_verdict(
    command: CommandResult, pages: Sequence[ResultPage], absent: Sequence[Part] = ()
) -> list[ResultPage]:
    """Return the pages of the command's parts, beginning with the command's verdict and its own findings.

    ``absent`` are the parts that the pages don't show. There are three situations:

    - One page shows everything. The command's own findings are added to that page, and may change its badge.
    - Nothing is to be said: the verdict has no reason, and the command has no remark. The pages stay as they are.
    - Otherwise a "Verdict" page goes in front. If a scenario passes and the drill after it fails, the first page alone
      would read as a pass. The verdict page also has the failures of the ``absent`` parts, which no other page shows.
    """
    own = command.findings_outside_parts
    reasons = [*CommandResult(tuple(absent)).verdict.failures, *reasons_of(own)]
    names = NodeNames({**names_of(command.runs).by_url, **command.node_names})
    remarks = remarks_of(reasons, own, RemarkContext(names, command.runs), with_parts=True)
    cases = tuple(cases_of_failures(_COMMAND, reasons, names))
    if len(pages) == 1 and not absent:
        return [_with_own_findings(pages[0], command, cases, remarks) if own else pages[0]]
    if not (remarks or (command.verdict.reasons and pages)):
        return list(pages)
    verdict = command.verdict
    blamed = (reason.part for reason in verdict.failures if reason.word == verdict.main_reason)
    lead = stall_lead(command.results)
    badge = badge_of(verdict, where=", ".join(dict.fromkeys(filter(None, blamed))), lead=lead)
    if not (command.parts or verdict.reasons):
        badge = Badge("·", "no run", "plain")
    subject = f"all {counted(len(command.parts), 'result')}" if len(command.parts) > 1 else ""
    phrases: tuple[HeadlineMetric, ...] = ()
    if stopped := sum(isinstance(result, ParentResult) and result.was_stopped for result in command.results):
        subject = f"{stopped} stopped, of {counted(len(command.parts), 'result')}"
        phrases = (HeadlineMetric(HeadlineTopic.STOPPED, subject),)
    first = ResultPage(
        "Verdict",
        Headline(badge, subject, phrases=phrases, lead=lead),
        **remark_fields(remarks),
        test_cases=cases,
        properties=verdict_properties(verdict),
    )
    return [first, *pages]


def _with_own_findings(
    page: ResultPage, command: CommandResult, cases: Sequence[TestCase], remarks: Sequence[Remark]
) -> ResultPage:
    verdict = command.verdict
    of_parts = replace(command, own_findings=()).verdict
    if (verdict.state, verdict.main_reason) != (of_parts.state, of_parts.main_reason):
        head = page.head
        if head.badge.state != badge_of(of_parts).state:  # the badge of an experiment or a hunt is its answer
            answer = HeadlineMetric(HeadlineTopic.OTHER, head.badge.text)
            subject = ": ".join(filter(None, (answer.text, head.subject)))
            head = replace(head, subject=subject, phrases=(answer, *head.phrases))
        page = replace(page, head=replace(head, badge=badge_of(verdict, head.tiles)))
    return replace(
        page,
        **remark_fields([*remarks, *without_past_absences(page.remarks, remarks)]),
        test_cases=(*page.test_cases, *cases),
        properties=tuple((dict(page.properties) | dict(verdict_properties(verdict))).items()),
    )
