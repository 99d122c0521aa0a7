"""The kinds of saved runs."""

from enum import StrEnum


class RunKind(StrEnum):
    """What a folder of the run history holds. The values are those of ``kind`` in ``run.json``."""

    SCENARIO = "scenario"
    STEP = "step"
    """A run that is part of a series or sweep."""
    SERIES = "series"
    """Runs at several numbers of users, rates or payload sizes. A capacity search is a series too."""
    SWEEP = "sweep"
    """Runs at rising numbers of keys."""
    DRILL = "drill"
    WATCH = "watch"
    EXPERIMENT = "experiment"
    HUNT = "hunt"

    @property
    def noun(self) -> str:
        """Such as ``a hunt``."""
        return f"an {self}" if self is RunKind.EXPERIMENT else f"a {self}"

    @property
    def step_noun(self) -> str:
        """What the runs are called that it consists of."""
        return {RunKind.EXPERIMENT: "run", RunKind.HUNT: "trial"}.get(self, "step")

    @property
    def why_not_compared(self) -> str:
        """Of a kind that `starts_own_clusters`; it follows the `noun`."""
        return "which compares its own sides" if self is RunKind.EXPERIMENT else "which measures no speed"

    @property
    def has_rounds(self) -> bool:
        """Whether its run is only the load beneath rounds of faults. The last round ends it, and not a duration, and it
        is complete only once the rounds are saved too."""
        return self is RunKind.DRILL

    @property
    def has_own_load(self) -> bool:
        return not self.is_parent and self is not RunKind.WATCH

    @property
    def has_steps(self) -> bool:
        return self in (RunKind.SERIES, RunKind.SWEEP)

    @property
    def starts_own_clusters(self) -> bool:
        """Whether each of its runs had a new cluster."""
        return self in (RunKind.EXPERIMENT, RunKind.HUNT)

    @property
    def is_parent(self) -> bool:
        """Whether it consists of other runs."""
        return self.has_steps or self.starts_own_clusters
