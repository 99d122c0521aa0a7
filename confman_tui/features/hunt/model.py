"""The record of one ``confman-tui hunt``, from which its result and its page are computed.

A hunt looks for *violations*, such as lost data. It consists of *trials*, each an ordinary run on a new cluster. In
the *search*, each trial injects a *pattern*: a named or a random schedule of faults. After a violation, further trials
*shrink* the failing *setup*: they leave out faults and operations to find the smallest one that still fails. A trial
*counts* unless something kept it from testing the store, such as a full disk.
"""

from enum import StrEnum

import msgspec

from confman_tui.core.errors import ExitReason
from confman_tui.findings.finding import Finding
from confman_tui.settings.repeat_needs import RepeatNeed

FORMAT_VERSION = 1
"""To be raised when a field changes its meaning; added fields don't count."""
SKIPPED = "--skip"
"""`LeftOut.why` of the patterns that this flag leaves out."""


class ViolationKind(StrEnum):
    """What a store did wrong, the worst first."""

    LOST = "lost data"
    DIVERGED = "diverged data"
    PHANTOM = "phantom data"
    SWAPS = "swaps"
    TWO_LEADERS = "two leaders"
    READS = "reads"
    CRASH = "crash"
    CRASH_AT_START = "crash at start"
    NO_RECOVERY = "no recovery"
    FAILING_OPERATION = "failing operation"


class Violation(msgspec.Struct, frozen=True):
    kind: ViolationKind
    finding: Finding
    """Already worded as on its run's own page, because wording it needs the whole run, which a hunt does not keep."""
    advice: str = ""
    logged: tuple[Happening, ...] = ()
    """If the finding has no example: the first error and the first marked line of the nodes' logs."""


class TrialSetup(msgspec.Struct, frozen=True, kw_only=True):
    """The settings that differ between the trials of a hunt."""

    faults: str
    """The value of ``--faults``."""
    fault_count: int
    operations: tuple[str, ...]
    routing: str
    lose_unsynced: bool = False
    """Whether a kill also drops the data that the node has not fsynced, as a power cut would."""


class Happening(msgspec.Struct, frozen=True):
    at_s: float
    """Seconds from the trial's first request."""
    text: str


class HuntTrial(msgspec.Struct, frozen=True, kw_only=True):
    """One run on a new cluster. ``started`` is in epoch seconds."""

    number: int
    pattern: str
    """The name of the pattern, ``random``, or empty while a violation is shrunk."""
    shrinks: ViolationKind | None = None
    """The kind of violation that this trial shrinks, if the hunt shrinks several kinds. None in the search, and if the
    hunt shrinks only one kind."""
    setup: TrialSetup
    started: float = 0.0
    seconds: float = 0.0
    run_id: str = ""
    command: tuple[str, ...] = ()
    """The command line that repeats the trial as an ordinary run, beginning with the program's name."""
    command_needs: tuple[RepeatNeed, ...] = ()
    acknowledged_writes: int = 0
    other_writes: int = 0
    """The seeded keys and probe writes that were read back besides the load's writes."""
    checked_operations: tuple[str, ...] | None = None
    """The kinds of operation that succeeded, so that there was something to check; None if not recorded."""
    dropped_bytes: int | None = None
    """The unsynced data that its kills dropped; None if not recorded."""
    violations: tuple[Violation, ...] = ()
    """The worst first."""
    why_not_counted: str = ""
    """Why the trial shows nothing; empty if it counts."""
    on_busy_machine: bool = False
    """Whether other programs filled this machine's CPU."""
    notes: tuple[str, ...] = ()
    """With a violation, what happened to the nodes' files. Without one, what the trial's checks could not look at."""
    happenings: tuple[Happening, ...] = ()
    """Only with a violation: its faults and elections, and the violation's time."""
    kept_data: str = ""
    """The folder that has its nodes' data, if that was kept."""

    @property
    def has_crashed_at_start(self) -> bool:
        """Whether it ended before its load, and so says nothing about its pattern."""
        return self.violation_of(ViolationKind.CRASH_AT_START) is not None

    def violation_of(self, kind: ViolationKind) -> Violation | None:
        return next((violation for violation in self.violations if violation.kind is kind), None)


class LeftOut(msgspec.Struct, frozen=True):
    """Named patterns that are not tried."""

    patterns: tuple[str, ...]
    why: str
    is_by_request: bool = False


class ShrinkingEnd(StrEnum):
    NOT_BEGUN = ""
    COMPLETE = "complete"
    TIME_LIMIT = "time limit"
    STOPPED = "stopped"


class Hunt(msgspec.Struct, frozen=True, kw_only=True):
    format_version: int = FORMAT_VERSION
    run_id: str = ""
    tested: str
    """The cluster, such as ``3 nodes of mykv.toml``."""
    seed: int
    started: float
    planned_patterns: tuple[str, ...]
    """The named patterns that are to be tried."""
    left_out: tuple[LeftOut, ...] = ()
    operations: tuple[str, ...] = ()
    """The operations of the search's load."""
    skipped: tuple[str, ...] = ()
    """The values of ``--skip``."""
    keep_going: bool = False
    """Whether the search goes on after its first violation."""
    allowed_staleness: str = ""
    """Why stale reads are not a violation here; empty if they are one."""
    is_demo: bool = False
    trials: tuple[HuntTrial, ...] = ()
    smallest: TrialSetup | None = None
    """The smallest setup that has shown the worst of `found_kinds` so far; None without a violation."""
    shrinking_end: ShrinkingEnd = ShrinkingEnd.NOT_BEGUN
    was_stopped: bool = False
    """Whether the user ended the hunt before its time."""
    troubles: tuple[ExitReason, ...] = ()
    """Why the hunt ended early or could not be saved."""

    @property
    def search_trials(self) -> list[HuntTrial]:
        return [trial for trial in self.trials if trial.pattern]

    @property
    def skipped_patterns(self) -> list[str]:
        """The named patterns that ``--skip`` leaves out, by their own name or by that of one of their faults."""
        names: list[str] = []
        for left_out in self.left_out:
            if left_out.why == SKIPPED:
                names += left_out.patterns
        return names

    @property
    def found_kinds(self) -> list[ViolationKind]:
        """The kinds of violation that the search has found, the worst first."""
        found = {violation.kind for trial in self.search_trials for violation in trial.violations}
        return [kind for kind in ViolationKind if kind in found]

    @property
    def finding_trial(self) -> HuntTrial | None:
        """The first trial in which the search found its worst kind of violation."""
        kinds = self.found_kinds
        if not kinds:
            return None
        return next(trial for trial in self.search_trials if trial.violation_of(kinds[0]))

    def trials_showing(self, kind: ViolationKind) -> list[HuntTrial]:
        return [trial for trial in self.trials if trial.violation_of(kind) and not trial.why_not_counted]

    def trials_with(self, setup: TrialSetup | None) -> list[HuntTrial]:
        """Return the trials of this setup that count."""
        return [trial for trial in self.trials if trial.setup == setup and not trial.why_not_counted]
