"""Finds out whether only one side of a comparison was measured on cold nodes.

Confman's nodes are several times slower while .NET compiles, which it does under load: idle time helps little. Where
the runs have not recorded their warmth, the nodes count as warm after a minute of load, which we add up from the saved
runs on the same nodes. That misses the load of other tools and output folders, so a side is also cold if only its nodes
had committed few entries. Other systems' nodes count as warm a minute after their start. In names, *new* nodes are cold
nodes, on either side."""

from collections.abc import Collection, Sequence
from math import inf
from statistics import median_low

from confman_tui.results.comparison.model import OldOrNew
from confman_tui.results.comparison.warm_sides import WARM_AFTER_COMMITS, usual_warmth, with_repeats
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import without_copies
from confman_tui.results.run_kind import RunKind
from confman_tui.results.warmth import Warmth

NEW_FOR_S = 60.0
KINDS_WITH_LOAD = tuple(kind for kind in RunKind if kind.has_own_load)
_START_TOLERANCE_S = 2.0
"""Two sessions can find start times for one process that differ by this much."""


def cold_sides(
    old: Sequence[Manifest], new: Sequence[Manifest], saved: Collection[Manifest] = ()
) -> dict[OldOrNew, str]:
    """Return each side that cold nodes may have slowed, with a sentence that says why we think so. ``saved`` are the
    other runs of the output folder.

    A side that has recorded warm nodes is never named. Otherwise, each of three rules names at most one side, and none
    overrules another. Example: another tool has warmed the old side's nodes, and the new side's were restarted and then
    served 30 s of reads. The commits name the new side, the saved runs name the old side, and the band widens both
    ways.
    """
    old = with_repeats(old, saved)
    new = with_repeats(new, saved)
    by_time = _cold_by_saved_load(old, new, saved) if _warms_under_load(old, new) else _cold_by_age(old, new)
    found = _cold_by_commits(old, new) | by_time | _cold_by_warmth("old", old, new, saved)
    found |= _cold_by_warmth("new", new, old, saved)
    runs_of = {"old": old, "new": new}
    return {side: text for side, text in found.items() if not _has_recorded_warm_nodes(runs_of[side])}


def _has_recorded_warm_nodes(side: Sequence[Manifest]) -> bool:
    return sum(run.warmth is Warmth.WARM for run in side) > len(side) / 2


def _cold_by_warmth(
    side: OldOrNew, own: Sequence[Manifest], other: Sequence[Manifest], saved: Collection[Manifest]
) -> dict[OldOrNew, str]:
    """Name the side if its warmth, or that of the ``other`` side, shows that only its nodes were cold.

    - It has recorded cold nodes, and nothing shows that the other side's were cold too.
    - Its warmth is unknown and the other side has recorded warm nodes. Their warm-up is in no commit count and no saved
      run, so the other rules may find both sides alike. This side's own count and load then decide.
    """
    warmth = usual_warmth(own)
    other_warmth = usual_warmth(other)
    if warmth is Warmth.COLD:
        is_other_cold = other_warmth is Warmth.COLD or (other_warmth is Warmth.UNKNOWN and _has_few_commits(other))
        return {} if is_other_cold else {side: f"the {side} side's nodes were cold when it began to measure"}
    if warmth is Warmth.UNKNOWN and _has_recorded_warm_nodes(other) and _warms_under_load(own, other):
        served_s, _ = _served_by_sides_s(own, other, saved)
        if _has_few_commits(own) or _has_served_less(served_s, None):
            return {side: f"the {side} side's nodes may have been cold: only the other side's are known to be warm"}
    return {}


def _has_few_commits(side: Sequence[Manifest]) -> bool:
    commits = _commits_before(side)
    return commits is not None and commits < WARM_AFTER_COMMITS


def _cold_by_commits(old: Sequence[Manifest], new: Sequence[Manifest]) -> dict[OldOrNew, str]:
    old_commits = _commits_before(old)
    new_commits = _commits_before(new)
    if old_commits is None or new_commits is None:
        return {}
    fewer, more = sorted((old_commits, new_commits))
    if not fewer < WARM_AFTER_COMMITS <= more:
        return {}
    side: OldOrNew = "old" if old_commits == fewer else "new"
    return {side: f"the {side} side's nodes may have been cold: their commit count was {fewer:,}, against {more:,}"}


def _commits_before(side: Sequence[Manifest]) -> int | None:
    """Return the median commit count with which the side's runs began; None if no run has recorded a count."""
    counts = [run.commits_before for run in side if run.commits_before is not None]
    return median_low(counts) if counts else None


def _cold_by_saved_load(
    old: Sequence[Manifest], new: Sequence[Manifest], saved: Collection[Manifest]
) -> dict[OldOrNew, str]:
    old_s, new_s = _served_by_sides_s(old, new, saved)
    if _has_served_less(old_s, new_s):
        side: OldOrNew = "old"
    elif _has_served_less(new_s, old_s):
        side = "new"
    else:
        return {}
    served_s = old_s if side == "old" else new_s
    return {side: f"the {side} side's nodes may have been cold: saved runs show {served_s:.0f} s of load before it"}


def _cold_by_age(old: Sequence[Manifest], new: Sequence[Manifest]) -> dict[OldOrNew, str]:
    old_age_s = min(_known_ages_s(old), default=inf)
    new_age_s = min(_known_ages_s(new), default=inf)
    age_s, other_age_s = sorted((old_age_s, new_age_s))
    if not age_s < NEW_FOR_S <= other_age_s:
        return {}
    side: OldOrNew = "old" if old_age_s == age_s else "new"
    return {side: f"the {side} side began on new nodes, {age_s:.0f} s after their start, so they may have been cold"}


def _warms_under_load(old: Sequence[Manifest], new: Sequence[Manifest]) -> bool:
    return all(run.cluster.system == "Confman" for run in (*old, *new))


def _has_served_less(own_s: float | None, other_s: float | None) -> bool:
    """Return whether a side's nodes were still cold, and had served under half as long as the other side's."""
    if own_s is None or own_s >= NEW_FOR_S:
        return False
    return other_s is None or own_s < other_s / 2


def _served_by_sides_s(
    first: Sequence[Manifest], second: Sequence[Manifest], saved: Collection[Manifest]
) -> tuple[float | None, float | None]:
    """Return the seconds of load that each side's nodes had served; None for a side where that is unknown.

    It is often unknown when a user's nodes were started, for example if they run on other machines. If no run of either
    side knows it, the nodes may have run all along, so every earlier run on the same endpoints counts. Otherwise, the
    runs that don't know it are left out.
    """
    loads = without_copies(run for run in (*saved, *first, *second) if run.kind in KINDS_WITH_LOAD)
    if any(run.cluster.demo or run.cluster.nodes_started is not None for run in (*first, *second)):
        first = [run for run in first if run.cluster.nodes_started is not None]
        second = [run for run in second if run.cluster.nodes_started is not None]
    return _served_s(first, loads), _served_s(second, loads)


def _served_s(side: Sequence[Manifest], loads: Sequence[Manifest]) -> float | None:
    """Return the seconds of load that the nodes had served when the side's middle run began to measure."""
    served_s = []
    for run in side:
        earlier_load_s = sum(load_s(other) for other in loads if _ran_earlier_on_same_nodes(other, run))
        served_s.append(run.warmup_s + earlier_load_s)
    return median_low(served_s) if served_s else None


def _ran_earlier_on_same_nodes(other: Manifest, run: Manifest) -> bool:
    """Return whether ``other`` has put load on the node processes of ``run``.

    Endpoints alone don't identify the processes, since a restarted node keeps its endpoint and is cold again. So the
    nodes' start times decide, as far as the runs have recorded them:

    - Both runs have the same start time: the processes are the same.
    - The times differ by up to 2 s, as when two commands have each looked the time up. The runs must also share an
      endpoint, because another cluster may have been started at that moment.
    - A time is missing, as for nodes on other machines. A shared endpoint is then taken as enough, unless ``other`` ran
      on a cluster that this program started for it.

    In the last two cases, ``other`` does not count if it is known to have begun before the nodes of ``run`` started.
    """
    if other.started >= run.started:
        return False
    nodes_started = run.cluster.nodes_started
    other_nodes_started = other.cluster.nodes_started
    shares_endpoint = not set(other.cluster.nodes).isdisjoint(run.cluster.nodes)
    ran_after_their_start = other.started > (nodes_started or 0.0)
    if nodes_started is None or other_nodes_started is None:
        return shares_endpoint and ran_after_their_start and not other.cluster.demo
    if other_nodes_started == nodes_started:
        return True
    started_at_about_same_time = abs(other_nodes_started - nodes_started) <= _START_TOLERANCE_S
    return shares_endpoint and ran_after_their_start and started_at_about_same_time


def load_s(run: Manifest) -> float:
    """Return the run's length with its warm-up. An aborted run's length is unknown, and counts as 0."""
    length_s = run.warmup_s + (run.duration_s or 0.0)
    if run.ended is None:
        return length_s if run.complete else 0.0
    return min(length_s, max(0.0, run.ended - run.started))


def _known_ages_s(runs: Sequence[Manifest]) -> list[float]:
    """Return how old the nodes were when each run began to measure. All runs of a suite get the age at the suite's
    start, so that they agree on whether it began on new nodes."""
    return [
        max(0.0, (run.suite_started or run.started) + run.warmup_s - run.cluster.nodes_started)
        for run in runs
        if run.cluster.nodes_started is not None
    ]
