"""`Finding`: something that bears on a verdict, as plain data, which front ends show without knowing the check.

Each check of a run, such as the durability check, returns one finding. It has a status, *statements* that say what was
found ("3 writes were lost"), and may have `Evidence` and an `Example` that show it. Other reasons for an exit code or a
warning are findings too. `confman_tui.results.verdict` combines the findings into the verdict.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Literal

from confman_tui.core.errors import (
    EXIT_DATA_LOSS,
    EXIT_INCONCLUSIVE,
    EXIT_INTERRUPTED,
    EXIT_OK,
    Bottleneck,
    ExitReason,
    Reason,
)
from confman_tui.findings.example import Example
from confman_tui.findings.statement import SavedStatement, Statement, Value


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
    def first_violation(self) -> Bar | None:
        """The earliest bar that is a violation; its ``start`` is when the run first went wrong."""
        return min((bar for bar in self.bars if bar.violation), key=lambda bar: bar.start, default=None)

    @property
    def axis_origin(self) -> float:
        return self.time_range[0] if self.origin is None else self.origin

    def time_text(self, at: float) -> str:
        return f"{at - self.axis_origin:.3f} s" if self.unit == "s" else f"line {at:.0f}"


@dataclass(frozen=True, slots=True)
class Finding:
    """The result of a check, or any other reason of a verdict, such as a file that could not be saved."""

    check: str
    """The name of the check, such as ``durability``; empty for another reason."""
    status: FindingStatus
    summary: str = ""
    """The text to show if there are no ``statements``: an error's message, or a sentence from a saved file."""
    exit_code: int = EXIT_OK
    """If the check failed or is inconclusive, a 0 is replaced by `EXIT_DATA_LOSS` or `EXIT_INCONCLUSIVE`."""
    brief: Reason = Reason.NONE
    """The problem in a few words, for the headline. If empty, a warning is listed but does not affect the verdict."""
    metrics: dict[str, int | float | str | None] = field(default_factory=dict)
    """Results for JSON, by name. Integers are counts from 0 to 10^15."""
    evidence: Evidence = Evidence()
    statements: tuple[SavedStatement, ...] = ()
    """What was found, the worst first."""
    example: Example | None = None
    """The history of one key that shows the violation in ``brief``."""
    other_examples: tuple[Example, ...] = ()
    """An example for each further kind of violation that the check found."""

    @classmethod
    def of_check(
        cls,
        check: str,
        status: FindingStatus,
        *statements: Statement,
        exit_code: int = EXIT_OK,
        metrics: Mapping[str, Value] | None = None,
        evidence: Evidence | None = None,
    ) -> Finding:
        """Return a check's result. The first statement is the worst, and gives the verdict its reason."""
        saved = tuple(statement.saved() for statement in statements)
        return cls(check, status, "", exit_code, statements[0].word, dict(metrics or {}), evidence or Evidence(), saved)

    @classmethod
    def of_statement(cls, exit_code: int, statement: Statement) -> Finding:
        """Return a reason that is no check's result; with exit code 0, a warning."""
        return cls.of_check("", _status_of(exit_code), statement, exit_code=exit_code)

    @classmethod
    def of_reason(cls, exit_code: int, word: Reason, text: str) -> Finding:
        """Return a reason that has only a text, such as an error's message, which is shown as it is."""
        return cls("", _status_of(exit_code), text, exit_code, word)

    @classmethod
    def of_saved_reason(cls, reason: ExitReason) -> Finding:
        return cls.of_reason(reason.code, reason.word or Reason.ABORTED, reason.text).with_bottleneck(reason.bottleneck)

    def __post_init__(self) -> None:
        implied = {FindingStatus.FAILED: EXIT_DATA_LOSS, FindingStatus.INCONCLUSIVE: EXIT_INCONCLUSIVE}
        object.__setattr__(self, "exit_code", self.exit_code or implied.get(self.status, EXIT_OK))

    def with_axis_origin(self, origin: float) -> Finding:
        """Return the finding with its evidence's axis starting at ``origin``, unless it has an origin or no bars."""
        if self.evidence.origin is not None or not self.evidence.bars:
            return self
        return replace(self, evidence=replace(self.evidence, origin=origin))

    def with_bottleneck(self, bottleneck: Bottleneck) -> Finding:
        return replace(self, metrics={**self.metrics, "bottleneck": str(bottleneck)}) if bottleneck else self

    @property
    def bottleneck(self) -> Bottleneck:
        """What limited the run, if the finding is that this machine did; else `Bottleneck.NOT_RECORDED`."""
        return next((case for case in Bottleneck if case == self.metrics.get("bottleneck")), Bottleneck.NOT_RECORDED)

    @property
    def examples(self) -> tuple[Example, ...]:
        return () if self.example is None else (self.example, *self.other_examples)

    def with_examples(self, examples: Iterable[Example]) -> Finding:
        """Return the finding with these examples in place of its own, in the order of `ExampleKind`. Of each kind only
        the first example is kept, and its ``affected_nodes`` become those of all examples of that kind."""
        by_rank: dict[int, Example] = {}
        for example in examples:
            first = by_rank.get(example.rank, example)
            nodes = tuple(sorted({*first.affected_nodes, *example.affected_nodes}))
            by_rank[example.rank] = replace(first, affected_nodes=nodes)
        ordered = [by_rank[rank] for rank in sorted(by_rank)]
        return replace(self, example=next(iter(ordered), None), other_examples=tuple(ordered[1:]))

    @property
    def kind(self) -> str:
        """The `Statement.kind` of what was found; empty if the finding has only its text."""
        return self.statements[0].kind if self.statements else ""

    @property
    def nodes(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys(node for statement in self.statements for node in statement.nodes))

    @property
    def began_at(self) -> float | None:
        """When the first of its statements began to hold; None if none has a time."""
        stated = filter(None, (statement.read() for statement in self.statements))
        return min((statement.began_at for statement in stated if statement.began_at is not None), default=None)

    @property
    def affects_verdict(self) -> bool:
        return self.status is not FindingStatus.PASSED and bool(self.exit_code or self.brief)

    @property
    def word(self) -> Reason:
        """The finding's short form in a verdict."""
        return Reason(self.brief or f"{self.check} {self.status}")

    @property
    def identity(self) -> tuple[object, ...]:
        """A key that is equal for the same finding in two runs, whatever its counts: for 2 lost writes and for 3."""
        about = tuple((statement.kind, statement.subject) for statement in self.statements)
        return self.check, self.exit_code, self.affects_verdict, about or self.summary, frozenset(self.nodes)

    def says_the_same_as(self, other: Finding) -> bool:
        """Return whether both findings report the same thing, such as an interruption that a command and its run have.

        A finding that was saved as text and read again has only a ``summary``. That can't be compared with statements,
        so if only one of the findings has statements, the same word and exit code are enough.
        """
        if (self.word, self.exit_code) != (other.word, other.exit_code):
            return False
        if self.statements and other.statements:
            return self.statements == other.statements
        return bool(self.statements or other.statements) or self.summary == other.summary

    def as_warning(self, word: Reason = Reason.NONE) -> Finding:
        return replace(self, status=FindingStatus.WARNING, exit_code=EXIT_OK, brief=word or self.word)


def _status_of(exit_code: int) -> FindingStatus:
    if exit_code in (EXIT_INCONCLUSIVE, EXIT_INTERRUPTED):
        return FindingStatus.INCONCLUSIVE
    return FindingStatus.FAILED if exit_code else FindingStatus.WARNING


def worst_of_each(findings: Iterable[Finding]) -> tuple[Finding, ...]:
    """Return the worst finding of each check across several runs, and the latest among equals."""
    rank = list(FindingStatus).index
    worst: dict[str, Finding] = {}
    for finding in findings:
        if rank(finding.status) >= rank(worst.get(finding.check, finding).status):
            worst[finding.check] = finding
    return tuple(worst.values())
