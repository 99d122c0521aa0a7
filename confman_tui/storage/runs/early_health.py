"""Interprets the sentences of health findings that were saved without their data, by versions up to 0.8.0."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Final

from msgspec import Struct, structs

from confman_tui.clients.poll_kind import TIMED_OUT
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Phrasing, Problem, Severity
from confman_tui.cluster.health.findings.of_unobserved import AllChecksRefused
from confman_tui.results.timeline.observed_events import HealthChanged
from confman_tui.storage.migrations.saved_sentences import in_present_words

_PAST_TENSE: Final = {
    "is": "was",
    "are": "were",
    "has": "had",
    "can't": "couldn't",
    "fail": "failed",
    "blocks": "blocked",
    "claims": "claimed",
    "follows": "followed",
    "knows": "knew",
    "leads": "led",
    "matches": "matched",
    "responds": "responded",
    "hangs": "hung",
    "serve": "served",
    "deny": "denied",
    "disagree": "disagreed",
}
_PRESENT_VERB: Final = re.compile(rf"\(.*\)$|(?<= )(?:{'|'.join(_PAST_TENSE)})(?=[ ,]|$)")
"""Matches ``is`` in ``n1 is down (the disk is full)``. It also matches the reason in brackets at the text's end, as a
whole, so that the verbs in there stay unchanged: they may be a server's words."""
_KINDS_WITH_A_TOPIC: Final = (Problem.ALARM, Problem.CERTIFICATE_EXPIRY, Problem.NOT_CHECKED)


class WordedFinding(Struct, frozen=True):
    """The fields that every version saves of a finding."""

    kind: Problem
    severity: Severity
    text: str
    advice: str
    subject: str = ""
    own_subject: str = ""
    timed_out: bool = False
    command: str = ""


class EarlyFinding(HealthFinding, frozen=True, kw_only=True):
    """A finding of which only the sentence is known."""

    saved_text: str

    def shown_subject(self, words: Phrasing) -> str:
        return words.quote(self.subject)

    def predicate(self, words: Phrasing) -> str:
        start = f"{self.shown_subject(words)} "
        sentence = self.sentence(words)
        return sentence.removeprefix(start) if sentence.startswith(start) else ""

    def sentence(self, words: Phrasing) -> str:
        text = self.saved_text
        if self.timed_out and words.tells_timeouts:
            text = text.replace(" down", " unresponsive" if self.members else " not responding")
        if words.is_past:
            text = _PRESENT_VERB.sub(lambda found: _PAST_TENSE.get(found[0], found[0]), text)
        return words.quote(text)


def early_finding(saved: WordedFinding) -> HealthFinding:
    if saved.text == AllChecksRefused().text:
        return AllChecksRefused()
    is_of_a_check = saved.kind is Problem.NOT_OBSERVED and saved.severity is Severity.INFO
    topic = saved.subject if saved.kind in _KINDS_WITH_A_TOPIC or is_of_a_check else ""
    members = saved.subject.split(", ") if saved.kind is Problem.LINK_DOWN else [saved.subject]
    return EarlyFinding(
        kind=saved.kind,
        severity=saved.severity,
        members=tuple(members) if saved.subject and not topic else (),
        own_members=(saved.own_subject,),
        topic=topic,
        timed_out=saved.timed_out,
        system_advice=in_present_words(saved.advice),
        command=saved.command,
        saved_text=saved.text,
    )


def with_timeouts_marked(event: HealthChanged) -> HealthChanged:
    """Set `HealthFinding.timed_out`, which versions up to 0.7.0 did not save. Of a cleared finding, only the saved text
    still says how its member failed."""

    def is_of_silent_member(finding: HealthFinding) -> bool:
        is_early = isinstance(finding, EarlyFinding)
        return is_early and finding.kind is Problem.MEMBER_DOWN and finding.text.endswith(f"({TIMED_OUT})")

    def marked(findings: tuple[HealthFinding, ...]) -> tuple[HealthFinding, ...]:
        return tuple(
            structs.replace(finding, timed_out=finding.kind is Problem.NO_QUORUM or is_of_silent_member(finding))
            for finding in findings
        )

    findings = (*event.health.findings, *event.cleared)
    if not any(is_of_silent_member(finding) and not finding.timed_out for finding in findings):
        return event
    return replace(
        event,
        health=replace(event.health, findings=marked(event.health.findings)),
        raised=marked(event.raised),
        cleared=marked(event.cleared),
        recurring=marked(event.recurring),
    )
