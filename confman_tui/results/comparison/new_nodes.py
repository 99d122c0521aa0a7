"""Finds out whether only one side of a comparison was measured on newly started nodes. Confman's are several times
slower for their first minute, while .NET compiles, and any system starts with cold caches."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from confman_tui.results.manifest import Manifest

NEW_FOR_S = 60.0


def side_on_new_nodes(old: Sequence[Manifest], new: Sequence[Manifest]) -> Literal["old", "new"] | None:
    """Return the side with a run that began on new nodes, if the other side is not known to have one too."""
    old_is_new = any(age_s < NEW_FOR_S for age_s in _known_ages_s(old))
    new_is_new = any(age_s < NEW_FOR_S for age_s in _known_ages_s(new))
    if old_is_new == new_is_new:
        return None
    return "old" if old_is_new else "new"


def new_nodes_text(old: Sequence[Manifest], new: Sequence[Manifest]) -> str:
    """Return a sentence on `side_on_new_nodes`; empty if there is none."""
    side = side_on_new_nodes(old, new)
    if side is None:
        return ""
    own, others = (old, new) if side == "old" else (new, old)
    text = f"the {side} side began on new nodes, {min(_known_ages_s(own)):.0f} s after their start"
    text = f"only {text}" if _known_ages_s(others) else f"{text} (the other side's age is unknown)"
    return f"{text}: such nodes can be several times slower for a minute"


def _known_ages_s(runs: Sequence[Manifest]) -> list[float]:
    """Return how old the nodes were when each run began to measure. All runs of a suite get the age at the suite's
    start, so that they agree on whether it began on new nodes."""
    return [
        max(0.0, (run.suite_started or run.started) + run.warmup_s - run.cluster.nodes_started)
        for run in runs
        if run.cluster.nodes_started is not None
    ]
