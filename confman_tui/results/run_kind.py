"""The kinds of saved runs."""

from __future__ import annotations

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
