"""Shrinks a failing trial to a smaller setup with the same kind of violation. It only decides what to try.

A setup is a list of faults, a set of operations, and whether unsynced data is lost. We make one greedy pass over
them: first the unsynced data, then the faults from the last to the first, then the operations. Each step removes a
part, runs the rest up to `ATTEMPTS` times, and keeps the removal if the violation appears. The result is then repeated
to measure how often it fails; if that is rare, we go back to a larger setup that fails more often.

Invariants:
- `smallest` has shown the violation at least once, so shrinking can stop at any time.
- No step adds a kind of fault or an operation, and an operation that writes always stays.
- Another kind of violation is a miss. The hunt reports it, but we don't follow it.
- The hunt's trials are the only record of outcomes. Earlier runs of a setup count, whatever they were run for, so a
  new `Shrinker` goes on where one has run out of time.
- It ends, since the pass visits each part once, and runs no setup more than `FINAL_RUNS_IF_UNSTEADY` times.

Example: [isolate, kill, pause] with get and put loses writes. So does [isolate, kill], and the pause is dropped.
[isolate] passes twice, so the kill stays. [kill] fails, so the isolation is dropped. [kill] with only put fails, and
fails two more times: that is the result, "3 of 3 runs". One pass does not guarantee the smallest possible setup.
"""

from collections.abc import Callable, Generator
from typing import NamedTuple

from msgspec.structs import replace

from confman_tui.features.hunt.model import Hunt, HuntTrial, TrialSetup, ViolationKind
from confman_tui.features.hunt.search.setups import faults_of, setup_of, without_fault
from confman_tui.features.hunt.seen import RARE_BELOW
from confman_tui.settings.workload import WRITE_KINDS, OperationKind

ATTEMPTS = 2
"""How often a smaller setup may miss the violation before it is given up: some bugs show only by chance."""
FINAL_RUNS = 3
"""How often the final command is run in all, if it fails every time."""
FINAL_RUNS_IF_UNSTEADY = 5
_MIN_WRITES_WITHOUT_FAULT = 1000


class NextTrial(NamedTuple):
    setup: TrialSetup
    is_final: bool
    """Whether it is a run of the final command."""


Trials = Generator[NextTrial]


class Shrinker:
    """Yields the trials to run. Each must be in the hunt before the next is asked for."""

    def __init__(
        self,
        found: HuntTrial,
        hunt: Callable[[], Hunt],
        has_time_for: Callable[[int], bool],
        kind: ViolationKind | None = None,
    ) -> None:
        """``has_time_for`` says whether that many further trials fit into the time limit. ``kind`` is the violation
        to keep; by default the trial's worst."""
        self.was_cut_short = False
        self._kind = kind or found.violations[0].kind
        self._writes = found.acknowledged_writes
        self._hunt = hunt
        self._has_time_for = has_time_for
        self._accepted = [found.setup]

    @property
    def smallest(self) -> TrialSetup:
        """The smallest setup that has shown the violation so far."""
        return self._accepted[-1]

    def trials(self) -> Trials:
        if self.smallest.lose_unsynced:
            yield from self._try(replace(self.smallest, lose_unsynced=False))
        for number in range(self.smallest.fault_count, 0, -1):
            yield from self._try(self._without_fault(number))
        yield from self._remove_operations()
        yield from self._repeat_smallest()
        # A setup that was accepted by luck is of less use than a larger one that mostly fails.
        while len(self._accepted) > 1 and self._is_rare(self.smallest) and self._has_time_for(FINAL_RUNS - 1):
            rare = self._accepted.pop()
            yield from self._repeat_smallest()
            if self._failure_share(self.smallest) <= self._failure_share(rare):
                self._accepted.append(rare)
                break

    def _without_fault(self, number: int) -> TrialSetup:
        setup = self.smallest
        if setup.fault_count == 1:
            # Without a fault to wait for, the run needs another end: at least as many writes as showed the violation.
            writes = max(self._writes, _MIN_WRITES_WITHOUT_FAULT)
            return replace(setup, faults=f"end after {writes} writes", fault_count=0)
        smaller = setup_of(without_fault(faults_of(setup), number), setup.operations)
        return replace(setup, faults=smaller.faults, fault_count=smaller.fault_count)

    def _remove_operations(self) -> Trials:
        """Try the one operation that is most likely enough, and else remove one after the other."""
        likely = OperationKind.CAS if self._kind is ViolationKind.SWAPS else OperationKind.PUT
        if likely in self.smallest.operations:
            yield from self._try(replace(self.smallest, operations=(likely.value,)))
        for removed in self.smallest.operations:
            rest = tuple(operation for operation in self.smallest.operations if operation != removed)
            if not WRITE_KINDS.isdisjoint(rest):
                yield from self._try(replace(self.smallest, operations=rest))

    def _try(self, setup: TrialSetup) -> Trials:
        """Run the setup until it shows the violation, which makes it the smallest, or it has had its attempts."""
        while not self._failures(setup) and self._attempts(setup) < ATTEMPTS:
            if not self._has_time_for(FINAL_RUNS):  # this run, and the repeats of the result
                self.was_cut_short = True
                return
            yield NextTrial(setup, is_final=False)
        if setup != self.smallest and self._failures(setup):
            self._accepted.append(setup)

    def _repeat_smallest(self) -> Trials:
        setup = self.smallest
        while self._attempts(setup) < self._final_runs(setup):
            if not self._has_time_for(1):
                self.was_cut_short = True
                return
            yield NextTrial(setup, is_final=True)

    def _final_runs(self, setup: TrialSetup) -> int:
        return FINAL_RUNS if self._failure_share(setup) == 1 else FINAL_RUNS_IF_UNSTEADY

    def _attempts(self, setup: TrialSetup) -> int:
        return sum(trial.setup == setup for trial in self._hunt().trials)

    def _failures(self, setup: TrialSetup) -> int:
        return sum(trial.violation_of(self._kind) is not None for trial in self._hunt().trials_with(setup))

    def _failure_share(self, setup: TrialSetup) -> float:
        return self._failures(setup) / self._attempts(setup)

    def _is_rare(self, setup: TrialSetup) -> bool:
        return self._failure_share(setup) < RARE_BELOW
