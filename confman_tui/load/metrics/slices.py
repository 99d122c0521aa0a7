"""Turns the counts of a second's 100 ms slices, from one process or several, into the `Slice`s that graphs draw."""

from confman_tui.load.metrics.second_counts import SecondCounts, SliceCounts, add_counts
from confman_tui.measurement.sample import SLICES_PER_S, Slice, merged_latencies

MIN_REQUESTS_FOR_PERCENTILES = 20
"""Neighbouring slices share their percentiles until these are of so many successful requests."""
_MAX_SHARED_GAP_SLICES = 2
"""Slices further apart than this share no percentiles, so that an outage separates the latencies on its two sides."""


def slices_of(second: SecondCounts) -> tuple[Slice, ...]:
    """Return the second's slices in order of time; none unless they account for all of its requests."""
    by_number: dict[int, SliceCounts] = {}
    for part in second.slices:
        whole = by_number.setdefault(round((second.start + part.start_ms / 1000) * SLICES_PER_S), SliceCounts(0))
        whole.reads_ok += part.reads_ok
        whole.writes_ok += part.writes_ok
        add_counts(whole.failed, part.failed)
        add_counts(whole.latencies, part.latencies)
        for cause, waited_ms in part.failed_after_ms.items():
            whole.note_failed_wait(cause, waited_ms)
    if sum(part.requests for part in by_number.values()) != second.requests:
        return ()
    percentiles = dict.fromkeys(by_number, Slice.no_percentiles())
    for group in _percentile_groups(by_number):
        latencies = merged_latencies(by_number[number].latencies for number in group)
        percentiles |= dict.fromkeys(group, Slice.percentiles_of(latencies))
    return tuple(
        Slice(number, part.reads_ok, part.writes_ok, part.failed, part.failed_after_ms, **percentiles[number])
        for number, part in sorted(by_number.items())
    )


def _percentile_groups(by_number: dict[int, SliceCounts]) -> list[list[int]]:
    """Group the numbers of the slices that have latencies. A group with too few requests joins the preceding one."""

    def is_small(group: list[int]) -> bool:
        count = sum(by_number[number].reads_ok + by_number[number].writes_ok for number in group)
        return count < MIN_REQUESTS_FOR_PERCENTILES

    stretches: list[list[list[int]]] = []
    for number in sorted(number for number, part in by_number.items() if part.latencies):
        if not stretches or number - stretches[-1][-1][-1] > _MAX_SHARED_GAP_SLICES:
            stretches.append([[number]])
        elif is_small(stretches[-1][-1]):
            stretches[-1][-1].append(number)
        else:
            stretches[-1].append([number])
    for groups in stretches:
        if len(groups) > 1 and is_small(groups[-1]):
            groups[-2:] = [groups[-2] + groups[-1]]
    return [group for groups in stretches for group in groups]
