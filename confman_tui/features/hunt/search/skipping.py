"""What ``--skip`` leaves out of a hunt. Shrinking only removes faults and operations, so it brings none of it back."""

from collections.abc import Iterable, Sequence

from confman_tui.core.errors import UsageError
from confman_tui.core.text.numbers import name_list
from confman_tui.settings.faults.kinds import POWER_CUT, FaultKind
from confman_tui.settings.faults.patterns import RANDOM, Pattern
from confman_tui.settings.faults.schedule import ALL, FaultStep
from confman_tui.settings.workload import WRITE_KINDS


def skipped_fault_in(faults: Iterable[FaultStep], skipped: Sequence[str]) -> str:
    """Return the value of ``--skip`` that rules out one of the faults; empty if none does."""
    for step in faults:
        if step.verb in skipped:
            return step.verb
        if POWER_CUT in skipped and step.kind is FaultKind.KILL and step.target == ALL:
            return POWER_CUT
    return ""


def skipped_patterns(patterns: Iterable[Pattern], skipped: Sequence[str]) -> dict[str, str]:
    """Map the name of each skipped pattern to the value of ``--skip`` that rules it out. A pattern with a skipped
    fault is left out as a whole, since its other faults would not test its rule."""
    causes = {}
    for pattern in patterns:
        if pattern.name in skipped:
            causes[pattern.name] = pattern.name
        elif fault := skipped_fault_in(pattern.faults(1.0), skipped):
            causes[pattern.name] = fault
    return causes


def refuse_skipped_choice(chosen: Sequence[str], patterns: Iterable[Pattern], skipped: Sequence[str]) -> None:
    """Raise UsageError if ``--pattern`` has chosen what ``--skip`` leaves out."""
    causes = skipped_patterns(patterns, skipped)
    if RANDOM in skipped:
        causes[RANDOM] = RANDOM
    for name in chosen:
        if name in causes:
            raise UsageError(f"--skip {causes[name]} leaves out --pattern {name}; remove one of the two")


def remaining_operations(supported: Sequence[str], skipped: Sequence[str]) -> tuple[str, ...]:
    """Return the operations that are not skipped. Raises UsageError if none of them writes."""
    remaining = tuple(name for name in supported if name not in skipped)
    if WRITE_KINDS.isdisjoint(remaining):
        writes = name_list(sorted(name for name in supported if name in WRITE_KINDS))
        raise UsageError(f"--skip leaves no operation that writes; a hunt needs one of {writes}")
    return remaining
