"""`HealthChanged` in an event log. A finding is saved with its words, which every version reads, and its ``data``."""

from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

import msgspec

from confman_tui.cluster.health.findings import of_cluster, of_members, of_setup, of_unobserved
from confman_tui.cluster.health.findings.health_finding import HealthFinding
from confman_tui.results.timeline.observed_events import HealthChanged
from confman_tui.storage.files.event_lines import EventLineError, LineDecoder
from confman_tui.storage.files.quoted_finding import WordedFinding, quoted_finding

FINDING_CLASSES: Final = {
    name: value
    for module in (of_cluster, of_members, of_setup, of_unobserved)
    for name, value in vars(module).items()
    if isinstance(value, type) and issubclass(value, HealthFinding)
}
_CHANGES: Final = ("raised", "cleared", "recurring")
"""The event's fields that hold findings."""


def saved_health(event: HealthChanged) -> dict[str, Any]:
    fields: dict[str, Any] = msgspec.to_builtins(event)
    for name in _CHANGES:
        fields[name] = [_saved_finding(finding) for finding in getattr(event, name)]
    fields["health"]["findings"] = [_saved_finding(finding) for finding in event.health.findings]
    texts = {finding.problem: finding.text for finding in event.health.contradictions}
    for member in fields["health"]["members"]:
        if kind := member["evidence"]["conflict"]:
            member["evidence"]["conflict"] = (kind, texts.get(kind, ""))
    return fields


def _saved_finding(finding: HealthFinding) -> dict[str, object]:
    words = {name: getattr(finding, name) for name in WordedFinding.__struct_fields__ if name != "kind"}
    return {"kind": finding.problem, **words, "subject": finding.subject_text, "data": finding}


def findings_in(fields: dict[str, Any]) -> list[dict[str, Any]]:
    """Return all saved findings in the event's fields."""
    return [*fields["health"].get("findings", ()), *(each for name in _CHANGES for each in fields.get(name, ()))]


class HealthAwareDecoder(LineDecoder):
    def decode(self, name: str, fields: msgspec.Raw | bytes) -> Any:
        if name != HealthChanged.__name__:
            return super().decode(name, fields)
        try:
            return _loaded_health(msgspec.json.decode(fields))
        except (msgspec.MsgspecError, RecursionError, LookupError, TypeError, AttributeError) as error:
            raise EventLineError(f"the health is damaged: {error}") from error


def _loaded_health(fields: dict[str, Any]) -> HealthChanged:
    changes = {name: tuple(map(_loaded_finding, fields.pop(name, ()))) for name in _CHANGES}
    findings = tuple(map(_loaded_finding, fields["health"].pop("findings", ())))
    for member in fields["health"]["members"]:
        if conflict := member.get("evidence", {}).get("conflict"):
            member["evidence"]["conflict"] = conflict[0]
    event = msgspec.convert(fields, HealthChanged)
    return HealthChanged(replace(event.health, findings=findings), event.news, **changes)


def _loaded_finding(fields: dict[str, Any]) -> HealthFinding:
    """Return the finding from its data. If that is missing, unknown, or gives another sentence, use the saved words."""
    worded = msgspec.convert(fields, WordedFinding)
    with suppress(msgspec.ValidationError, KeyError, ValueError, OverflowError, OSError):
        finding = msgspec.convert(fields["data"], FINDING_CLASSES[fields["data"]["type"]])
        if finding.text == worded.text:
            return finding
    return quoted_finding(worded)
