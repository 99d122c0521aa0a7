"""`ParentResult`: what the tree of results asks of a result that holds runs, such as a series or a drill."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from typing import ClassVar, NamedTuple, Protocol, Self

from confman_tui.checks.client_stall import ClientStall
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.elections.election import Election
from confman_tui.findings.finding import Finding
from confman_tui.history.write_verdict import Verification
from confman_tui.results.model import ScenarioResult
from confman_tui.results.verdict_reason import VerdictReason


class CheckCounts(Protocol):
    """What the checks of writes and reads have counted. A `ScenarioResult` has it."""

    @property
    def verification(self) -> Verification | None: ...

    @property
    def reads_verdict(self) -> ReadsVerdict | None: ...

    @property
    def strict_reads(self) -> bool: ...


class CheckedRun(NamedTuple):
    """What the findings of one run's checks follow from."""

    recorded: Sequence[Finding]
    counts: CheckCounts
    stall: ClientStall | None
    own_downtime: Sequence[Finding] | None = None
    """The findings on write downtime, if they don't follow from the run's outages."""

    @classmethod
    def of(cls, run: ScenarioResult) -> CheckedRun:
        return cls(run.findings, run, run.stall)


class SavedEvidence(Protocol):
    """Adds to the parts of a saved result what only the other files of its run tell."""

    def with_events(self, election: Election) -> Election: ...

    def in_result(self, result: ScenarioResult) -> ScenarioResult:
        """Complete a run that shares its folder with its parent."""

    def in_step(self, result: ScenarioResult) -> ScenarioResult:
        """Complete a run that has a folder of its own."""


class ParentResult(ABC):
    """A kind of result, as far as its verdict goes. It is a frozen dataclass. `ResultFiles` saves and loads it, and
    `ResultPages` shows it."""

    __slots__ = ()

    feature_name: ClassVar[str] = ""
    """The feature that has its files or pages; empty if the core has them."""
    overloads_on_purpose: ClassVar[bool] = False
    """Whether its users are meant to wait, so that a stall is not its worst number."""

    own_findings: tuple[Finding, ...]
    """What belongs to none of its runs, such as a file that could not be saved."""

    @property
    @abstractmethod
    def runs(self) -> list[ScenarioResult]:
        """The leaves below it, in order."""

    @property
    @abstractmethod
    def saved_id(self) -> str:
        """The ID of the saved run that shows it; empty if it was not saved."""

    @property
    @abstractmethod
    def was_stopped(self) -> bool:
        """Whether it was stopped before its end."""

    @abstractmethod
    def with_run(self, run: ScenarioResult) -> Self:
        """Return it with ``run`` in the place of the leaf that began at the same time, which it has."""

    @abstractmethod
    def with_own_findings(self, findings: Iterable[Finding]) -> Self:
        """Return it with these findings added."""

    @abstractmethod
    def completed(self, evidence: SavedEvidence) -> Self: ...

    @abstractmethod
    def verdict_reasons(self) -> Iterable[VerdictReason]:
        """Return the reasons of its verdict: its own, and those of its runs as `reasons_of_part` counts them."""

    def counted(self, part: object, finding: Finding) -> Finding | None:
        """Return a finding as it counts in its verdict; None if it does not count. ``part`` has the finding, and is
        None for an own one."""
        return finding

    @property
    def checked_runs(self) -> list[CheckedRun]:
        return [CheckedRun.of(run) for run in self.runs]

    @property
    def own_downtimes_s(self) -> Sequence[float]:
        """The write downtimes that it has measured itself, beside the outages of its runs."""
        return ()

    @property
    def own_elections(self) -> Sequence[Election] | None:
        """The elections that it has measured itself, which stand for those of its runs; None if it measures none."""
        return None

    @property
    def file_identity(self) -> object:
        """A value that is equal for results whose files in the output folder have the same names."""
        return [(run.tier, run.name) for run in self.runs[:1]]
