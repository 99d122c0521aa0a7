"""Groups a hunt's trials by the kind of violation that they have shown."""

import msgspec

from confman_tui.features.hunt.model import Hunt, HuntTrial, TrialSetup, Violation, ViolationKind

RARE_BELOW = 0.5
"""A command that fails in a smaller share of its runs is of less use than a longer one."""


class SeenViolation(msgspec.Struct, frozen=True):
    """One kind of violation, with a setup that has shown it."""

    hunt: Hunt
    kind: ViolationKind
    setup: TrialSetup

    @property
    def trials(self) -> list[HuntTrial]:
        """The trials of any setup that have shown this kind."""
        return self.hunt.trials_showing(self.kind)

    @property
    def patterns(self) -> list[str]:
        """Empty if it was only seen while shrinking."""
        return list(dict.fromkeys(trial.pattern for trial in self.trials if trial.pattern))

    @property
    def runs(self) -> list[HuntTrial]:
        return self.hunt.trials_with(self.setup)

    @property
    def failed_runs(self) -> list[HuntTrial]:
        return [trial for trial in self.runs if trial.violation_of(self.kind)]

    @property
    def shown_trial(self) -> HuntTrial:
        """The run whose evidence is shown: one whose nodes' data was kept, if there is one."""
        failed = self.failed_runs
        return next((trial for trial in failed if trial.kept_data), failed[0])

    @property
    def violation(self) -> Violation:
        return next(violation for violation in self.shown_trial.violations if violation.kind is self.kind)


def with_best_setup(hunt: Hunt, kind: ViolationKind) -> SeenViolation:
    """Choose among the setups that have shown the kind: one that mostly fails, then one that has failed more than once,
    and then the smallest."""

    def rank(seen: SeenViolation) -> tuple[int, ...]:
        failures = len(seen.failed_runs)
        is_rare = failures < RARE_BELOW * len(seen.runs)
        return is_rare, failures == 1, seen.setup.lose_unsynced, seen.setup.fault_count, len(seen.setup.operations)

    setups = dict.fromkeys(trial.setup for trial in hunt.trials_showing(kind))
    return min((SeenViolation(hunt, kind, setup) for setup in setups), key=rank)
