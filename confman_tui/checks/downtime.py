"""The finding on write downtime. It only warns; a run fails on downtime only if the user has set a threshold."""

from collections.abc import Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.part_lists import main_reason, parts_text, totals_by_cause, totals_text
from confman_tui.cluster.downtime.write_window import DowntimePart, DowntimeReason
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.write_verdict import Verification

CHECK = "write downtime"


class WriteDowntime(Statement, frozen=True):
    kind = "downtime"
    usual_advice = Advice("write downtime")
    outages: int
    max_s: float
    gaps: int
    """More than ``outages`` if slow acknowledgements divide an outage."""
    total_s: float
    why: str

    def sentence(self, names: NodeNames) -> str:
        # A gap is a time without any acknowledged write. Gaps that only a few slow acknowledgements separate count as
        # one outage.
        if not self.gaps:
            return "none"
        text = f"{self.max_s:.2f} s"
        if self.gaps > 1:
            where = "one run of slow acknowledgements" if self.outages == 1 else f"{self.outages:,} outages"
            text += f" max, {self.total_s:.2f} s total in {where}"
        return f"{text}: {self.why}" if self.why else text


def downtime_finding(
    outages_s: Sequence[float],
    reasons: Sequence[DowntimeReason | None] = (),
    verification: Verification | None = None,
    parts: Sequence[DowntimePart] = (),
    cause: str = "",
) -> Finding:
    """Build the finding from the outages' lengths. The other arguments are those of `reasons_text`."""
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
    parts: Sequence[DowntimePart],
    cause: str = "",
) -> str:
    """Say what caused a run's outages, and what to try.

    ``reasons`` has one item for each outage, None if its reason is unknown. ``parts`` are the stretches of all outages,
    each with one cause. The text must not blame one cause for downtime that had another:

    - Without parts, the reasons are listed, with a count if some are unknown: "no leader (1 of the 2)".
    - If all parts have the same cause, it is named without a time: "no leader".
    - One outage with several causes is told in order: "writes were refused for 8.00 s, then no leader for 1.20 s".
    - Several outages get a total for each cause: "no leader for 1.50 s, cause unknown for 0.50 s".

    The advice for the longest cause follows, if it has any. It is to raise the request timeout, and the number of
    indeterminate writes that were applied shows whether writes were only slow. ``cause`` is the diagnosis of the
    longest outage, such as "slow disk". It replaces the advice, since a longer timeout would only hide that problem.
    """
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
