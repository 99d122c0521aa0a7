"""Turns a key's operations into the steps of its example."""

from collections import deque
from collections.abc import Collection, Iterable

from confman_tui.findings.example import ExampleStep, StepKind, StepOutcome
from confman_tui.history.operation import DOUBTFUL_READS, NO_VALUE, Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome

_LAST_WRITES = 4
_STEP_KINDS = {
    Kind.SEED: StepKind.SEED,
    Kind.DELETE: StepKind.DELETE,
    Kind.CAS: StepKind.SWAP,
    Kind.REGISTER_READ: StepKind.READ,
    **dict.fromkeys(DOUBTFUL_READS, StepKind.READ),
}
_OUTCOMES = {
    WriteOutcome.ACKNOWLEDGED: StepOutcome.ACKNOWLEDGED,
    WriteOutcome.REFUSED: StepOutcome.REJECTED,
    WriteOutcome.UNKNOWN: StepOutcome.INDETERMINATE,
    WriteOutcome.NOT_SENT: StepOutcome.NO_EFFECT,
    WriteOutcome.CONFLICT: StepOutcome.CONFLICT,
}


def step_time(operation: Operation) -> float:
    """Return when the response came or, of an indeterminate operation, when it was sent."""
    return operation.start if operation.outcome is WriteOutcome.UNKNOWN else operation.end


def operation_step(operation: Operation, value: str | None, *, is_decisive: bool = False) -> ExampleStep:
    return ExampleStep(
        step_time(operation),
        _STEP_KINDS.get(operation.kind, StepKind.PUT),
        (operation.node,) if operation.node else (),
        value,
        _OUTCOMES[operation.outcome],
        sent_at=operation.start,
        ended_at=operation.end,
        is_decisive=is_decisive,
    )


def telling_writes(writes: Iterable[Operation], returned_values: Collection[int]) -> tuple[list[Operation], int]:
    """Choose among one key's writes, which may be millions: the last ones, the last acknowledged and the last
    indeterminate one, and the write of each value that a node returned. Return them in order, and the number of all."""
    last = deque[Operation](maxlen=_LAST_WRITES)
    last_by_outcome: dict[WriteOutcome, Operation] = {}
    sources: dict[int, Operation] = {}
    count = 0
    for write in writes:
        count += 1
        last.append(write)
        if not write.never_applied:
            last_by_outcome[write.outcome] = write
        is_idle_delete = write.value == NO_VALUE and write.never_applied
        if write.value in returned_values and not is_idle_delete:
            sources[write.value] = write
    chosen = dict.fromkeys((*sources.values(), *last_by_outcome.values(), *last))
    return sorted(chosen, key=step_time), count


def value_names(writes: Iterable[Operation]) -> dict[int, str]:
    """Name the written values ``v1``, ``v2`` and so on, by digest. A history does not keep the values themselves."""
    digests = dict.fromkeys(write.value for write in writes if write.value != NO_VALUE)
    return {digest: f"v{number}" for number, digest in enumerate(digests, 1)}
