"""Makes the setups of a hunt's trials: from a pattern, at random, and by leaving a part of another one out.

A *setup* is what one trial runs: a schedule of faults, the load's operations, and their routing. A schedule's steps are
numbered from 1, and may name each other: in
``kill leader after 5 writes until step:2; pause follower after 30 writes``, the leader stays down until the pause has
taken effect.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import cast

from msgspec import structs

from confman_tui.features.hunt.model import TrialSetup
from confman_tui.settings.faults.patterns import ENDING
from confman_tui.settings.faults.schedule import ALL, END, LEADER, FaultStep, Schedule, format_schedule, parse
from confman_tui.settings.faults.waits import STEP_PREFIX, Wait, WaitKind, Waits, format_time, parse_waits
from confman_tui.settings.scenarios import Routing

_MIN_WAIT_S = 3.0
_FOLLOWS_PREVIOUS_FAULT = (WaitKind.EFFECT, WaitKind.ELECTION, WaitKind.TIME)
_NEEDS_EARLIER_FAULT = (WaitKind.EFFECT, WaitKind.UNDO, WaitKind.RECOVERY)
_SHORT_FAULT_S = 0.1


def setup_of(faults: Schedule, operations: Sequence[str], *, lose_unsynced: bool = False) -> TrialSetup:
    return TrialSetup(
        faults=f"{format_schedule(faults)}; {ENDING}",
        fault_count=len(faults),
        operations=tuple(operations),
        routing=_routing_under(faults),
        lose_unsynced=lose_unsynced,
    )


def _routing_under(faults: Schedule) -> str:
    """Return the routing that keeps requests going to every node that runs.

    With round-robin, all users would soon wait for a node that hangs, so it suits only faults that end a process.
    Pinned users would not return to a node that was restarted, so pinning suits only the other faults.
    """
    ends_process = {step.kind is not None and step.kind.ends_process for step in faults}
    if ends_process == {True}:
        return Routing.ROUND_ROBIN.value
    return Routing.PINNED.value if ends_process == {False} else Routing.HEALTHY.value


def faults_of(setup: TrialSetup) -> Schedule:
    return tuple(step for step in cast(Schedule, parse(setup.faults)) if step.verb != END)


# -- random schedules


def random_schedules(seed: int, examples: Sequence[FaultStep], election_timeout_s: float) -> Iterator[Schedule]:
    """Yield schedules of two to four overlapping faults like the ``examples``. Each of their waits has a short limit,
    since the faults may prevent its event."""
    random = Random(seed)
    actions = list(dict.fromkeys(replace(step, after=(), until=(), for_s=None) for step in examples))
    actions = [action for action in actions if action.target_step is None]
    while True:
        steps: list[FaultStep] = []
        for _ in range(_draw(random, (2, 3, 3, 4))):
            step = _draw(random, actions)
            step = replace(step, after=_random_start(random, steps, election_timeout_s))
            steps.append(_with_random_end(random, step, election_timeout_s))
        yield tuple(steps)


def _draw[T](random: Random, choices: Sequence[T]) -> T:
    # Only `random`: results of `choice` and the like have changed between versions of Python.
    return choices[int(random.random() * len(choices))]


def _limit_text(election_timeout_s: float) -> str:
    return format_time(round(max(_MIN_WAIT_S, 4 * election_timeout_s), 1))


def _random_time(random: Random, longest_s: float) -> str:
    return format_time(round(0.05 + random.random() * longest_s, 2))


def _random_start(random: Random, earlier: Sequence[FaultStep], election_timeout_s: float) -> Waits:
    if not earlier:
        return parse_waits(f"{_draw(random, (100, 200, 400))} writes")
    limit = _limit_text(election_timeout_s)
    starts = [
        "effect",
        _random_time(random, election_timeout_s),
        f"{_draw(random, (20, 100, 400))} writes or {limit}",
        "undo",
        f"undo + {_random_time(random, election_timeout_s)}",
        f"undo + 20 writes or {limit}",
    ]
    if earlier[-1].target in (LEADER, ALL):
        starts += [f"election or {limit}", f"election or {limit} + 5 writes or {limit}"]
    return parse_waits(_draw(random, starts))


def _with_random_end(random: Random, step: FaultStep, election_timeout_s: float) -> FaultStep:
    limit = _limit_text(election_timeout_s)
    if step.target == ALL:
        return replace(step, for_s=_SHORT_FAULT_S)
    if step.amount is not None or random.random() < 0.3:
        return replace(step, for_s=round((step.amount or 0.0) + 0.1 + 2 * election_timeout_s * random.random(), 2))
    writes = f"{_draw(random, (20, 100, 400))} writes or {limit}"
    return replace(step, until=parse_waits(f"election or {limit} + {writes}" if step.target == LEADER else writes))


# -- smaller schedules


def without_any_fault(setup: TrialSetup) -> TrialSetup:
    """Return a short run that does little more than start the cluster."""
    return structs.replace(setup, faults="end after 100 writes", fault_count=0, lose_unsynced=False)


def without_fault(faults: Schedule, number: int) -> Schedule:
    """Return the faults without the one of this ``number`` (from 1).

    If the next step only waited for the removed fault, it begins at the events at which the removed fault began.
    """
    removed = faults[number - 1]
    kept = [_detached(step, removed, number) for step in (*faults[: number - 1], *faults[number:])]
    if number <= len(kept):
        successor = kept[number - 1]
        after = successor.after
        if number == 1:
            after = tuple(wait for wait in after if wait.kind not in _NEEDS_EARLIER_FAULT)
        if all(wait.kind in _FOLLOWS_PREVIOUS_FAULT for wait in after):
            after = removed.after
        kept[number - 1] = replace(successor, after=after)
    return tuple(kept)


def _detached(step: FaultStep, removed: FaultStep, number: int) -> FaultStep:
    """Return the step without its references to the ``removed`` step, and with the later steps' new numbers.

    Example: step 2, ``kill follower after 30 writes for 1s``, is removed.

    - Step 1's ``until step:2`` becomes ``until 30 writes``: its fault ends at the events that began step 2. The
      event ``effect`` is not taken over, because after ``until`` it would mean the step's own effect. If no event is
      left, the fault gets a short fixed length, since it would otherwise last until the run's end.
    - Step 3's ``pause step:2`` becomes ``pause follower``.
    """
    until: list[Wait] = []
    for wait in step.until:
        if wait.kind is not WaitKind.STEP or wait.number < number:
            until.append(wait)
        elif wait.number > number:
            until.append(replace(wait, number=wait.number - 1))
        else:
            until += (start for start in removed.after if start.kind is not WaitKind.EFFECT)
    if step.until and not until:
        step = replace(step, for_s=_SHORT_FAULT_S)
    if step.target_step == number:
        step = replace(step, target=removed.target)
    elif step.target_step is not None and step.target_step > number:
        step = replace(step, target=f"{STEP_PREFIX}{step.target_step - 1}")
    return replace(step, until=tuple(until))
