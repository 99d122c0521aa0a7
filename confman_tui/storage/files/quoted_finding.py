"""A saved health finding of which only the words can be read, such as one of a kind that a later version has added."""

import re
from typing import Final

from msgspec import Struct

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem, Severity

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


class QuotedFinding(HealthFinding, frozen=True, kw_only=True):
    """A finding of which only the sentence is known."""

    saved_text: str

    def shown_subject(self, names: NodeNames) -> str:
        return names.in_quoted_text(self.subject_text)

    def predicate(self, names: NodeNames) -> str:
        start = f"{self.shown_subject(names)} "
        sentence = self.sentence(names)
        return sentence.removeprefix(start) if sentence.startswith(start) else ""

    def sentence(self, names: NodeNames) -> str:
        text = self.saved_text
        if self.timed_out:
            text = text.replace(" down", " unresponsive" if self.members else " not responding")
        if self.is_past:
            text = _PRESENT_VERB.sub(lambda found: _PAST_TENSE.get(found[0], found[0]), text)
        return names.in_quoted_text(text)


def quoted_finding(saved: WordedFinding) -> QuotedFinding:
    is_of_a_check = saved.kind is Problem.NOT_OBSERVED and saved.severity is Severity.INFO
    topic = saved.subject if saved.kind in _KINDS_WITH_A_TOPIC or is_of_a_check else ""
    members = saved.subject.split(", ") if saved.kind is Problem.LINK_DOWN else [saved.subject]
    return QuotedFinding(
        problem=saved.kind,
        severity=saved.severity,
        members=tuple(members) if saved.subject and not topic else (),
        own_members=(saved.own_subject,),
        subject=topic,
        timed_out=saved.timed_out,
        system_advice=saved.advice,
        command=saved.command,
        saved_text=saved.text,
    )
