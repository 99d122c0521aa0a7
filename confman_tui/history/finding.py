"""`Finding`: the result of one check as plain data, which front ends render without knowing the check."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Literal

from confman_tui.core.errors import EXIT_DATA_LOSS, EXIT_INCONCLUSIVE, EXIT_OK, ExitReason, Reason


class FindingStatus(StrEnum):
    """How a check ended, from best to worst."""

    PASSED = "passed"
    WARNING = "warning"
    INCONCLUSIVE = "inconclusive"
    FAILED = "failed"


@dataclass(frozen=True, slots=True)
class Bar:
    """An operation, a fault or a period, drawn as a bar on the evidence's timeline."""

    lane: str
    """The timeline's row: a client, or a node's base URL."""
    start: float
    end: float
    """Seconds since the epoch; equal to ``start`` for an instant."""
    label: str
    violation: bool = False
    """Whether the bar is the violation itself rather than context."""


@dataclass(frozen=True, slots=True)
class Evidence:
    """Why a check did not pass: a few sentences, and a timeline of at most about twenty bars."""

    notes: tuple[str, ...] = ()
    bars: tuple[Bar, ...] = ()
    origin: float | None = None
    """The time at which the axis shows zero, usually the run's start. None means the start of the earliest bar."""
    unit: Literal["s", "line"] = "s"
    """The unit of the bars' times: seconds, or line numbers if the operations come from a history file."""

    @property
    def time_range(self) -> tuple[float, float]:
        times = [at for bar in self.bars for at in (bar.start, bar.end)]
        return min(times), max(times)

    @property
    def axis_origin(self) -> float:
        return self.time_range[0] if self.origin is None else self.origin

    def time_text(self, at: float) -> str:
        return f"{at - self.axis_origin:.3f} s" if self.unit == "s" else f"line {at:.0f}"


@dataclass(frozen=True, slots=True)
class Finding:
    check: str
    """The name of the check, such as ``durability``."""
    status: FindingStatus
    summary: str
    """The result in one line, without the check's name and status."""
    exit_code: int = EXIT_OK
    """If the check failed or is inconclusive, a 0 is replaced by `EXIT_DATA_LOSS` or `EXIT_INCONCLUSIVE`."""
    brief: str = ""
    """The problem in a few words, for the headline. If empty, a warning is listed but does not affect the verdict."""
    metrics: dict[str, int | float | str | None] = field(default_factory=dict)
    """Results for JSON, by name. Integers are counts from 0 to 10^15."""
    evidence: Evidence = Evidence()

    def __post_init__(self) -> None:
        implied = {FindingStatus.FAILED: EXIT_DATA_LOSS, FindingStatus.INCONCLUSIVE: EXIT_INCONCLUSIVE}
        object.__setattr__(self, "exit_code", self.exit_code or implied.get(self.status, EXIT_OK))

    def with_axis_origin(self, origin: float) -> Finding:
        """Return the finding with its evidence's axis starting at ``origin``, unless it has an origin or no bars."""
        if self.evidence.origin is not None or not self.evidence.bars:
            return self
        return replace(self, evidence=replace(self.evidence, origin=origin))

    @property
    def exit_reason(self) -> ExitReason | None:
        """The finding's contribution to the run's verdict; None if it has no effect."""
        if self.status is FindingStatus.PASSED or not (self.exit_code or self.brief):
            return None
        return ExitReason(self.exit_code, self.summary, Reason(self.brief or f"{self.check} {self.status}"))


def worst_of_each(findings: Iterable[Finding]) -> tuple[Finding, ...]:
    """Return the worst finding of each check across several runs, and the latest among equals."""
    rank = list(FindingStatus).index
    worst: dict[str, Finding] = {}
    for finding in findings:
        if rank(finding.status) >= rank(worst.get(finding.check, finding).status):
            worst[finding.check] = finding
    return tuple(worst.values())
