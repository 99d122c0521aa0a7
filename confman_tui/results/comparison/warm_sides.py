"""Tells from what runs have recorded whether the nodes of a comparison's side were warm.

`new_nodes` estimates which side was cold where that is not recorded."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import without_copies
from confman_tui.results.warmth import Warmth

WARM_AFTER_COMMITS = 1000
"""A new cluster has committed 1 entry, and the default scenarios, which warm it, add 2,000 to 3,500."""
_FIRST_VERSION_WITH_WARMTH = 11
_MIN_WARM_AGE_S = 40.0
"""Ten users need this long to warm new nodes."""
_COLDEST_FIRST = (Warmth.COLD, Warmth.UNKNOWN, Warmth.WARM)


def warmth_of(run: Manifest) -> Warmth:
    """Return the run's recorded warmth or, for a run of an earlier release, whether its commit count shows warm nodes.

    That count is the highest of the nodes, and says nothing of one that was restarted. So the youngest process must
    also be known to be old enough. The demo counts commits too, but it is no Confman.
    """
    if run.schema_version >= _FIRST_VERSION_WITH_WARMTH:
        return run.warmth
    cluster = run.cluster
    is_demo = cluster.demo and not cluster.launch
    if is_demo or cluster.nodes_started is None or (run.commits_before or 0) < WARM_AFTER_COMMITS:
        return Warmth.UNKNOWN
    age_s = (run.suite_started or run.started) - cluster.nodes_started
    return Warmth.WARM if age_s >= _MIN_WARM_AGE_S else Warmth.UNKNOWN


def usual_warmth(runs: Sequence[Manifest]) -> Warmth:
    """Return the warmth of the middle run, or of the colder of the two middle ones."""
    by_warmth = sorted(map(warmth_of, runs), key=_COLDEST_FIRST.index)
    return by_warmth[(len(by_warmth) - 1) // 2]


def are_known_warm(runs: Sequence[Manifest], saved: Collection[Manifest] = ()) -> bool:
    """Return whether the runs, and their repeats among the ``saved`` runs, were all measured on warm Confman nodes."""
    return all(warmth_of(run) is Warmth.WARM for run in with_repeats(runs, saved))


def with_repeats(runs: Sequence[Manifest], saved: Collection[Manifest]) -> list[Manifest]:
    groups = {run.group for run in runs if run.group}
    return without_copies([*runs, *(run for run in saved if run.group in groups)])
