"""What 0.8.0 changed."""

from confman_tui.storage.files.health_event import findings_in
from confman_tui.storage.migrations.chain import Document


def mark_timeouts_in_health(event: Document) -> None:
    """Mark the findings on members that only timed out, and the loss of quorum beside them. Of a cleared finding, only
    its sentence still says how its member failed."""

    def is_of_silent_member(finding: Document) -> bool:
        return bool(finding["kind"] == "member_down" and finding["text"].endswith("(timed out)"))

    if any(map(is_of_silent_member, (*event["health"].get("findings", ()), *event.get("cleared", ())))):
        for finding in findings_in(event):
            finding.setdefault("timed_out", finding["kind"] == "no_quorum" or is_of_silent_member(finding))
