"""Tells from what runs have recorded whether the nodes of a comparison's side were warm.

`new_nodes` estimates which side was cold where that is not recorded."""

from collections.abc import Collection, Sequence

from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import without_copies
from confman_tui.results.warmth import Warmth

WARM_AFTER_COMMITS = 1000
"""A new cluster has committed 1 entry, and the default scenarios, which warm it, add 2,000 to 3,500."""
_COLDEST_FIRST = (Warmth.COLD, Warmth.UNKNOWN, Warmth.WARM)


def usual_warmth(runs: Sequence[Manifest]) -> Warmth:
    """Return the warmth of the middle run, or of the colder of the two middle ones."""
    by_warmth = sorted((run.warmth for run in runs), key=_COLDEST_FIRST.index)
    return by_warmth[(len(by_warmth) - 1) // 2]


def are_known_warm(runs: Sequence[Manifest], saved: Collection[Manifest] = ()) -> bool:
    """Return whether the runs, and their repeats among the ``saved`` runs, were all measured on warm Confman nodes."""
    return all(run.warmth is Warmth.WARM for run in with_repeats(runs, saved))


def with_repeats(runs: Sequence[Manifest], saved: Collection[Manifest]) -> list[Manifest]:
    groups = {run.group for run in runs if run.group}
    return without_copies([*runs, *(run for run in saved if run.group in groups)])
