"""The result of a drill: its rounds, and the load that ran meanwhile."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Self, override

from confman_tui.checks.client_stall import ClientStall, worst_stall
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.downtime import downtime_finding
from confman_tui.checks.failed_requests import CHECK as FAILED_REQUESTS
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.availability import NodeAvailability
from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_NO_SUCCESS, EXIT_NOT_LINEARIZABLE, ExitReason
from confman_tui.elections.election import Election
from confman_tui.faults.report import FAULTS_CHECK_NAME
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.statistics import downtimes
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.disruptions import Outage
from confman_tui.results.findings import findings_of, outages_finding
from confman_tui.results.model import ScenarioResult, ThresholdOutcome
from confman_tui.results.parent import CheckedRun, ParentResult, SavedEvidence
from confman_tui.results.reasons.excuses import follows_from_failed_restart
from confman_tui.results.verdict import own_reasons, reasons_of_part, with_causes
from confman_tui.results.verdict_reason import VerdictReason
from confman_tui.session.events import FeatureEvent
from confman_tui.settings.command_table import DRILL
from confman_tui.settings.scenarios import DRILL_NAME

_DOWNTIME_WITH_A_LEADER = "downtime with a leader"


@dataclass(frozen=True, slots=True)
class DrillResult(ParentResult, FeatureEvent):
    """The result of a drill: rounds of injected faults, under a ``load`` that is its one part. It is also the event
    that tells of the drill's end.

    The fields from ``verification`` to ``protocol`` are set only in a drill whose load is not at hand, or whose own
    findings were not recorded. They are then what its file says.
    """

    feature_name = DRILL

    rounds: tuple[DrillRound, ...]
    verification: Verification | None = None
    verdict: str = ""
    reasons: tuple[ExitReason, ...] = ()
    thresholds: tuple[ThresholdOutcome, ...] = ()
    reads_verdict: ReadsVerdict | None = None
    availability: tuple[NodeAvailability, ...] = ()
    """How each node served the load's reads."""
    findings: tuple[Finding, ...] = ()
    requests: int = 0
    failures: int = 0
    client_stall_s: float | None = None
    stalled_users: int = 0
    """How many users had a failed request or waited for at least a second, during or between the rounds."""
    protocol: str = "http"

    load: ScenarioResult | None = None
    own_findings: tuple[Finding, ...] = ()
    """What was found in the rounds, such as too much write downtime."""
    stopped: bool = False
    """Whether the user stopped the drill."""

    @property
    def is_saved_verdict(self) -> bool:
        """Whether the verdict is the saved ``reasons``, and does not follow from the drill's findings and load."""
        return bool(self.verdict or self.reasons)

    @property
    def measured(self) -> ScenarioResult | DrillResult:
        """What has the load's verification, thresholds, read check, availability and protocol."""
        return self if self.is_saved_verdict or self.load is None else self.load

    @property
    def load_totals(self) -> RunOutcome | DrillResult:
        """What has the load's requests, failures and client stall."""
        return self if self.load is None else self.load.outcome

    @property
    def stall(self) -> ClientStall | None:
        is_lower_bound = self.load is not None and self.load.has_unfinished_stall
        return worst_stall((self.load_totals, *self.rounds), is_lower_bound=is_lower_bound)

    @property
    def is_rolling_restart(self) -> bool:
        return any(round_.rolling for round_ in self.rounds)

    @property
    def strict_reads(self) -> bool:
        """Whether the saved verdict has failed on reads that were not linearizable."""
        return any(reason.code == EXIT_NOT_LINEARIZABLE for reason in self.reasons)

    # -- ParentResult

    @property
    @override
    def runs(self) -> list[ScenarioResult]:
        return [] if self.load is None else [self.load]

    @property
    @override
    def saved_id(self) -> str:
        return "" if self.load is None else self.load.run_id

    @property
    @override
    def was_stopped(self) -> bool:
        return self.stopped

    @property
    @override
    def own_downtimes_s(self) -> Sequence[float]:
        return downtimes(self.rounds)

    @property
    @override
    def own_elections(self) -> Sequence[Election]:
        return [round_.election for round_ in self.rounds if round_.judged and round_.election is not None]

    @override
    def with_run(self, run: ScenarioResult) -> Self:
        return replace(self, load=run)

    @override
    def with_own_findings(self, findings: Iterable[Finding]) -> Self:
        return replace(self, own_findings=(*self.own_findings, *findings))

    @override
    def completed(self, evidence: SavedEvidence) -> Self:
        rounds = tuple(round_.completed(evidence) for round_ in self.rounds)
        return replace(self, rounds=rounds, load=self.load and evidence.in_result(self.load))

    @property
    @override
    def checked_runs(self) -> list[CheckedRun]:
        recorded = self.findings
        if not self.is_saved_verdict:
            recorded = self.own_findings if self.load is None else (*self.own_findings, *self.load.findings)
        return [CheckedRun(recorded, self.measured, self.stall, list(self._downtime_findings(recorded)))]

    def _downtime_findings(self, recorded: Sequence[Finding]) -> Iterator[Finding]:
        downtimes_s = downtimes(self.rounds)
        # with --max-unavailable, the drill has a finding of its own
        has_own_finding = any(finding.check == DOWNTIME for finding in recorded)
        if downtimes_s and not has_own_finding:
            yield downtime_finding([seconds for seconds in downtimes_s if seconds])
        load = self.measured
        if isinstance(load, ScenarioResult):
            # If writes failed although there was a leader, the rounds show only for how long. This finding says why.
            with_leader = [outage for outage in load.outages if _had_leader(outage)]
            if with_leader:
                yield replace(outages_finding(with_leader, load.verification), check=_DOWNTIME_WITH_A_LEADER)

    @override
    def verdict_reasons(self) -> list[VerdictReason]:
        if self.is_saved_verdict:
            checks = findings_of(self)
            saved = (_finding_of_saved_reason(reason, checks) for reason in self.reasons)
            return with_causes(own_reasons(self, saved, DRILL_NAME))
        own = own_reasons(self, self.own_findings, DRILL_NAME)
        of_load = [] if self.load is None else list(reasons_of_part(self, self.load, DRILL_NAME))
        # The findings on faults go first, since a node that did not come back is usually why a round failed.
        of_faults = [reason for reason in of_load if reason.finding.check == FAULTS_CHECK_NAME]
        others_of_load = [reason for reason in of_load if reason not in of_faults]
        return with_causes(of_faults + own + others_of_load)

    @override
    def counted(self, part: object, finding: Finding) -> Finding | None:
        """The rounds tell whether writes succeeded, and a failed restart is why nothing was read back."""
        is_fruitless = finding.exit_code == EXIT_NO_SUCCESS and finding.check != FAILED_REQUESTS
        if is_fruitless and isinstance(part, ScenarioResult) and not part.has_unrecorded_writes:
            return None
        return finding.as_warning() if follows_from_failed_restart(self, finding) else finding


def _had_leader(outage: Outage) -> bool:
    return any(reason is not None and reason.had_leader for reason in (outage.reason, outage.main_reason))


def _finding_of_saved_reason(reason: ExitReason, checks: Sequence[Finding]) -> Finding:
    """Return the check's finding that the reason was saved for, or else a finding with the reason's own text.

    A drill's file has its reasons as text, apart from the findings of its checks, which have the evidence. A finding
    belongs to a reason if it has the same exit code, and the same word or text.
    """
    with_same_code = [finding for finding in checks if finding.affects_verdict and finding.exit_code == reason.code]
    matches = [finding for finding in with_same_code if finding.word == reason.word or finding.summary == reason.text]
    if not matches and reason.code == EXIT_DATA_LOSS:
        # The finding on lost writes is derived again from the saved counts, so its word may differ from the saved one.
        matches = with_same_code
    if not matches:
        return Finding.of_saved_reason(reason)
    return replace(matches[0], brief=reason.word or matches[0].brief)
