"""The verdict on a result: the worst of its own findings and those of its parts, such as the steps of a series.

``reasons/excuses.py`` has the exceptions, in which a finding counts less or not at all. The verdict depends on the
result alone, so that every front end, and a saved run later, shows the same one.

A finding's ``word`` is its reason in a few words, as files store it. A *label* is the text that people see for it.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_OK,
    EXIT_ORDER,
    Bottleneck,
    ExitReason,
    Reason,
    common_bottleneck,
)
from confman_tui.core.text.numbers import name_list
from confman_tui.findings.example import Example
from confman_tui.findings.finding import Finding
from confman_tui.findings.violation_count import ViolationCount
from confman_tui.results.model import ScenarioResult
from confman_tui.results.parent import ParentResult
from confman_tui.results.reasons.consequences import cause_of
from confman_tui.results.reasons.excuses import OVERLOAD_CODES, as_counted_by
from confman_tui.results.reasons.own_findings import run_findings
from confman_tui.results.reasons.stuck_nodes import stuck_node_findings
from confman_tui.results.reasons.violation_counts import violation_counts_of, with_violation_count
from confman_tui.results.tree import AnyResult, saved_id_of
from confman_tui.results.verdict_reason import VerdictReason


class State(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    PASSED_WITH_WARNINGS = "marked"
    """For example, the run was stopped early or was limited by the load generator."""
    INCONCLUSIVE = "not judged"
    """The run was aborted, or its writes could not be read back."""
    OVER_LIMIT = "over the limit"
    """A trial of a capacity search whose rate was too high. The search is meant to find such a rate."""


_STATE_LABELS: dict[str, str] = {State.PASSED_WITH_WARNINGS: "passed with warnings", State.INCONCLUSIVE: "inconclusive"}


def label_of(
    value: str, bottleneck: Bottleneck = Bottleneck.NOT_RECORDED, counts: Iterable[ViolationCount] = ()
) -> str:
    """Return the display label of a state or short reason. Files store the raw value, which scripts compare."""
    if value == Reason.GENERATOR_BOUND:
        return bottleneck.label
    return _STATE_LABELS.get(value) or next(
        (count.label for count in counts if count.word == value), Reason(value).label
    )


def reason_label(finding: Finding) -> str:
    return label_of(finding.word, finding.bottleneck, violation_counts_of(finding))


def finding_label(finding: Finding) -> str:
    """Return the label of the finding's reason, for a failure with the nodes that were wrong."""
    label = reason_label(finding)
    if finding.exit_code:
        label += _wrong_nodes_suffix(finding.example)
    return label


def _wrong_nodes_suffix(example: Example | None) -> str:
    """Return a text such as " on node-1", or "" if no node is known to be wrong."""
    if example is None or not example.affected_nodes:
        return ""
    if len(example.affected_nodes) > 2 and set(example.affected_nodes) == set(example.node_names):
        return " on all nodes"
    return f" on {name_list(sorted(map(NodeNames(example.node_names), example.affected_nodes)))}"


@dataclass(frozen=True, slots=True)
class Verdict:
    """The reasons why a result failed or has warnings; none if it passed."""

    reasons: tuple[VerdictReason, ...] = ()
    """Most severe first."""
    is_trial: bool = False
    """Whether the run is a step of a capacity search, where overload is not a failure."""

    @property
    def failures(self) -> list[VerdictReason]:
        """The reasons that cause an exit code other than 0. The first reason's code is the verdict's."""
        excused = (EXIT_OK, *OVERLOAD_CODES) if self.is_trial else (EXIT_OK,)
        return [reason for reason in self.reasons if reason.code not in excused]

    @property
    def exit_code(self) -> int:
        return next((reason.code for reason in self.failures), EXIT_OK)

    @property
    def state(self) -> State:
        if not self.reasons:
            return State.PASSED
        if self.exit_code == EXIT_OK:
            # A reason that has an exit code, but is no failure, is the overload of a trial.
            return State.OVER_LIMIT if self.reasons[0].code else State.PASSED_WITH_WARNINGS
        return State.INCONCLUSIVE if self.exit_code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED) else State.FAILED

    @property
    def main_reason(self) -> Reason:
        """The short form of the most severe reason; empty if the run passed."""
        return next((reason.word for reason in (*self.failures, *self.reasons)), Reason.NONE)

    @property
    def main_label(self) -> str:
        """`main_reason` as people see it. If several parts have that reason, it names the wrong nodes of all."""
        alike = [reason.finding for reason in (*self.failures, *self.reasons) if reason.word == self.main_reason]
        if not alike:
            return ""
        merged = alike[0].with_examples(finding.example for finding in alike if finding.example)
        return finding_label(merged.with_bottleneck(self.bottleneck))

    @property
    def bottleneck(self) -> Bottleneck:
        return common_bottleneck(reason.finding.bottleneck for reason in self.reasons)

    @property
    def violation_counts(self) -> tuple[ViolationCount, ...]:
        return violation_counts_of(*(reason.finding for reason in self.reasons))

    @property
    def only_local_limit(self) -> str:
        """The label of the warning that this machine limited the run, such as ``this machine is busy``; empty if the
        run failed or has any other warning. Such a limit usually holds for all runs of a suite, so front ends show it
        only once."""
        is_only_limit = all(reason.word == Reason.GENERATOR_BOUND for reason in self.reasons)
        return self.main_label if is_only_limit and self.state is State.PASSED_WITH_WARNINGS else ""

    def __str__(self) -> str:
        return ": ".join(filter(None, (label_of(self.state.value), self.main_label)))


def verdict_of(result: AnyResult) -> Verdict:
    match result:
        case ScenarioResult() if result.parts:
            return verdict_of_reasons(_reasons_of_repeats(result))
        case ScenarioResult():
            reasons = with_causes(own_reasons(result, run_findings(result)), stuck_node_findings(result))
            return replace(verdict_of_reasons(reasons), is_trial=result.is_trial)
        case ParentResult():
            return verdict_of_reasons(result.verdict_reasons())


def reasons_of(findings: Iterable[Finding], part: str = "", run_id: str = "") -> list[VerdictReason]:
    return [VerdictReason(finding, part, run_id=run_id) for finding in findings if finding.affects_verdict]


def reasons_of_part(parent: object, part: AnyResult, name: str) -> Iterator[VerdictReason]:
    """Yield the reasons of a part's verdict as they count in its parent's. ``name`` is the part's name there."""
    for reason in verdict_of(part).reasons:
        finding = as_counted_by(parent, part, reason.finding)
        if finding is not None:
            yield replace(reason, finding=finding, part=reason.part or name)


def verdict_of_reasons(reasons: Iterable[VerdictReason]) -> Verdict:
    """Return a verdict with the reasons sorted by `EXIT_ORDER`. Reasons with the same exit code keep their order."""
    return Verdict(tuple(sorted(reasons, key=place_in_verdict)))


def place_in_verdict(reason: VerdictReason) -> int:
    """Return the reason's sort key. An inconclusive threshold comes after every failure, so that the failure decides
    the exit code, and before the warnings."""
    if reason.code not in EXIT_ORDER:
        return len(EXIT_ORDER) + 1
    if reason.word == Reason.THRESHOLD_INCONCLUSIVE:
        return len(EXIT_ORDER)
    return EXIT_ORDER.index(reason.code)


def verdict_from_reasons(saved: Iterable[ExitReason], counts: Sequence[ViolationCount] = ()) -> Verdict:
    """Return the verdict of reasons that were saved as text, such as those of an experiment's sample."""
    findings = map(Finding.of_saved_reason, dict.fromkeys(saved))
    return verdict_of_reasons(reasons_of(with_violation_count(finding, counts) for finding in findings))


ABORTED = verdict_from_reasons(
    [ExitReason(EXIT_INTERRUPTED, "the program was killed while it ran", Reason.PROGRAM_KILLED)]
)
"""The verdict on a run without a result."""


def with_causes(reasons: Sequence[VerdictReason], others: Iterable[Finding] = ()) -> list[VerdictReason]:
    """Return the reasons of a watch, or of one run and its parent, each with the finding from which it follows. That is
    another reason's, or one of the ``others``, which do not count in the verdict."""
    findings = [*others, *(reason.finding for reason in reasons)]
    return [replace(reason, cause=cause_of(reason.finding, findings) or reason.cause) for reason in reasons]


def verdict_of_watch(findings: Iterable[Finding]) -> Verdict:
    return verdict_of_reasons(with_causes(reasons_of(findings)))


def own_reasons(result: AnyResult, findings: Iterable[Finding], part: str = "") -> list[VerdictReason]:
    counted = (as_counted_by(result, None, finding) for finding in findings)
    return reasons_of(filter(None, counted), part, saved_id_of(result))


def _reasons_of_repeats(result: ScenarioResult) -> Iterator[VerdictReason]:
    """Yield each reason of a scenario's repeats once, with the numbers of the repeats that have it.

    Example: of three repeats, the first loses 2 writes and the third loses 1. That is one reason, with the repeats
    (1, 3) and the finding on the totals: 3 lost writes. A reason that the totals lack keeps its latest finding. It
    has a cause only if that is the same in each of these repeats.
    """
    alike: dict[tuple[object, ...], list[tuple[int, VerdictReason]]] = {}
    for number, repeat in enumerate(result.parts, 1):
        for reason in reasons_of_part(result, repeat, ""):
            alike.setdefault(reason.finding.identity, []).append((number, reason))
    totals = {finding.identity: finding for finding in run_findings(result)}
    for identity, occurrences in alike.items():
        _, latest = occurrences[-1]
        is_in_all_repeats = len(occurrences) >= len(result.parts)
        numbers = () if is_in_all_repeats else tuple(number for number, _ in occurrences)
        causes = {reason.cause and reason.cause.identity for _, reason in occurrences}
        cause = latest.cause if len(causes) == 1 else None
        yield replace(latest, finding=totals.get(identity, latest.finding), repeats=numbers, cause=cause)
