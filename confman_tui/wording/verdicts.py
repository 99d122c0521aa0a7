"""The texts of a verdict's reasons, and the sentences that saved files have on a run or a drill."""

from collections.abc import Sequence

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import ExitReason, Reason
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import BrokenKey
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.model import Trend
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.results.verdict import Verdict, finding_label
from confman_tui.results.verdict_reason import VerdictReason
from confman_tui.wording.finding_text import finding_text

_SAID_AT_ONCE = (Reason.ABORTED, Reason.INTERRUPTED, Reason.UNHEALTHY)
"""The reasons that the user has been told of when they arose."""


def reason_text(reason: VerdictReason, names: NodeNames = NO_NAMES) -> str:
    """Return the reason as a sentence that begins with the part that has it."""
    return ": ".join(filter(None, (reason.part, finding_text(reason.finding, names))))


def saved_reasons(verdict: Verdict) -> tuple[ExitReason, ...]:
    return tuple(
        ExitReason(reason.code, reason_text(reason), reason.word, reason.finding.bottleneck)
        for reason in verdict.reasons
    )


def saved_reason_of(finding: Finding, names: NodeNames = NO_NAMES) -> ExitReason:
    return ExitReason(finding.exit_code, finding_text(finding, names), finding.word, finding.bottleneck)


def exit_code_lines(verdict: Verdict, names: NodeNames = NO_NAMES, *, below_summary: bool = False) -> list[str]:
    """Return a message for each failure, first the one that decides the exit code; [] if all were said already.
    ``below_summary``, which has their sentences, the label of the first is enough."""
    if all(reason.word in _SAID_AT_ONCE for reason in verdict.failures):
        return []
    decides, *others = verdict.failures
    if below_summary:
        return [": ".join(filter(None, (f"exit code {decides.code}", decides.part, finding_label(decides.finding))))]
    unsaved = [reason for reason in verdict.failures if reason.word == Reason.FILES_NOT_WRITTEN]
    others = [reason for reason in others if reason not in unsaved[1:]]  # a full disk fails every later file too
    lines = [f"exit code {decides.code}: {reason_text(decides, names)}"]
    lines += [f"also (by itself exit code {reason.code}): {reason_text(reason, names)}" for reason in others]
    return list(dict.fromkeys(lines))


def late_phantoms_text(run_name: str, keys: Sequence[BrokenKey]) -> str:
    count = len(keys)
    some = "1 rejected write is" if count == 1 else f"{count:,} rejected writes are"
    more = f" and {count - 1:,} more" if count > 1 else ""
    return f"{run_name}: {some} present, applied late: {keys[0].key}{more}"


def run_note(outcome: RunOutcome, abort_reason: str, trend: Trend | None) -> str:
    """Return the text of `ScenarioResult.note`."""
    notes: list[str] = [Reason.STOPPED_EARLY] if outcome.stopped_early else []
    if abort_reason:
        notes.append(abort_reason)
    if outcome.invalid:
        notes.append(f"INVALID: {outcome.invalid}")
    if trend is not None:
        notes.append(not_steady_text(trend))
    return "; ".join(notes)
