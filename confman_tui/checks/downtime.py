"""The finding on write downtime. It only warns; a run fails on downtime only if the user has set a threshold."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.cluster.downtime.part_lists import main_reason, parts_text, totals_by_cause, totals_text
from confman_tui.cluster.downtime.write_window import DowntimePart, DowntimeReason
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Note
from confman_tui.history.write_verdict import Verification

CHECK = "write downtime"


class WriteDowntime(Note, frozen=True):
    kind = "downtime"
    outages: int
    max_s: float
    gaps: int
    """More than ``outages`` if slow acknowledgements divide an outage."""
    total_s: float
    why: str


def downtime_finding(
    outages_s: Sequence[float],
    reasons: Sequence[DowntimeReason | None] = (),
    verification: Verification | None = None,
    parts: Sequence[DowntimePart] = (),
    cause: str = "",
) -> Finding:
    """Build the finding from the outages' lengths and, if known, the reason for each and the parts of all."""
    known = [reason for reason in reasons if reason is not None]
    events = max(1, len(outages_s) - sum(reason.continues for reason in known)) if outages_s else 0
    statement = WriteDowntime(
        outages=events,
        max_s=max(outages_s, default=0.0),
        gaps=len(outages_s),
        total_s=sum(outages_s),
        why=reasons_text(reasons, verification, parts, cause),
    )
    status = FindingStatus.WARNING if outages_s else FindingStatus.PASSED
    return Finding.of_check(CHECK, status, statement, metrics={"outages": events, "max_s": statement.max_s})


def reasons_text(
    reasons: Sequence[DowntimeReason | None],
    verification: Verification | None,
    parts: Sequence[DowntimePart] = (),
    cause: str = "",
) -> str:
    """Say what caused the outages, which have one of ``reasons`` each, with the advice for the longest, or
    else its diagnosed ``cause``. One cause stands alone only if it is that of all."""
    causes = totals_by_cause(parts)
    known = [reason for reason in reasons if reason is not None]
    if not parts:
        texts = list(dict.fromkeys(reason.text for reason in known))
        if 0 < len(known) < len(reasons):
            texts[-1] += f" ({len(known):,} of the {len(reasons):,})"
    elif len(causes) == 1:
        texts = [causes[0].text]
    elif len(reasons) == 1:
        texts = [parts_text(parts)]
    else:
        texts = [totals_text(parts)]
    texts = [text for text in texts if text]
    if cause:
        return "; ".join([*texts, f"the longest: {cause}" if len(reasons) > 1 else cause])
    main = main_reason(parts, next((reason for reason in known if reason.advice), None))
    if main is None or not main.advice:
        return "; ".join(texts)
    if verification is not None and verification.conclusive and verification.unknown:
        texts.append(f"{verification.recovered:,} of {verification.unknown:,} indeterminate writes were applied")
    return "; ".join([*texts, main.advice])
