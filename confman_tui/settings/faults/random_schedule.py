"""Generates the schedule of ``--faults random:N``. A seed must always give the same schedule, so
further kinds of faults are drawn only on request."""

from collections.abc import Sequence
from dataclasses import replace
from random import Random

from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind
from confman_tui.settings.faults.schedule import ALL, FOLLOWER, LEADER, FaultStep, Schedule, ScheduleError

_MIN_RUN_S_PER_FAULT = 1.0
_PROCESS_KINDS = (FaultKind.PAUSE, FaultKind.KILL)
_MESSAGE_KINDS = (FaultKind.ISOLATE, FaultKind.MUTE, FaultKind.DEAFEN, FaultKind.SLOW, FaultKind.LOSE)
_POWER_CUT_SHARE = 0.2


def random_schedule(
    count: int,
    seed: int,
    length_s: float,
    nodes: int,
    methods: FaultInjectionMethods,
    *,
    links: bool = False,
    power_cut: bool = False,
) -> Schedule:
    """Return a reproducible schedule of random faults that don't overlap, with at least one link fault for ``links``
    and one power cut for ``power_cut``. Raise ScheduleError if they don't fit."""
    slot_s = length_s / count
    if nodes < 2:
        raise ScheduleError(f"random:{count} needs at least two nodes")
    if slot_s < _MIN_RUN_S_PER_FAULT:
        raise ScheduleError(f"random:{count} needs a run of at least {count * _MIN_RUN_S_PER_FAULT:g} s")
    kinds = _possible((*_PROCESS_KINDS, *(_MESSAGE_KINDS if methods.relays_messages else ())), methods)
    link_kinds = _possible((*_MESSAGE_KINDS, *([FaultKind.PARTITION] if nodes > 2 else [])), methods)
    if links:
        kinds = list(dict.fromkeys((*kinds, *link_kinds)))
    # Only `random`: results of `choice` and the like have changed between versions of Python.
    random = Random(seed)
    steps = [_random_step(random, kinds, number, slot_s) for number in range(count)]
    slots = sorted(range(count), key=lambda _: random.random())
    if links:
        number = slots.pop()
        steps[number] = _random_step(random, link_kinds, number, slot_s)
    for number in slots if power_cut else ():
        if number == slots[0] or random.random() < _POWER_CUT_SHARE:
            steps[number] = replace(steps[number], verb=FaultKind.KILL.value, target=ALL, amount=None, peer="")
    return tuple(steps)


def _possible(kinds: Sequence[FaultKind], methods: FaultInjectionMethods) -> list[FaultKind]:
    """Return the kinds that can be injected and undone. If there is none, return the first, which needs the
    fewest flags, so that `check` names those."""
    possible = [one for one in kinds if not (methods.why_unsupported(one) or methods.why_unsupported(UNDONE_BY[one]))]
    return possible or [kinds[0]]


def _random_step(random: Random, kinds: Sequence[FaultKind], number: int, slot_s: float) -> FaultStep:
    chance = random.random
    kind = kinds[int(chance() * len(kinds))]
    target = LEADER if chance() < 0.6 else FOLLOWER
    begin = round(slot_s * (number + 0.05 + 0.35 * chance()), 1)
    length = round(slot_s * (0.2 + 0.3 * chance()), 1)
    amount = round(0.05 + 0.45 * chance(), 2) if kind.takes_amount else None
    return FaultStep(kind.value, target, begin, length, amount, FOLLOWER if kind is FaultKind.PARTITION else "")
