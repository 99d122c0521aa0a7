"""Computes what was usual before a gap between acknowledged writes: the gaps, and the writes' latency. No I/O."""

from itertools import pairwise
from statistics import median

import msgspec

from confman_tui.cluster.downtime.slots import SLOT_S, AckSummary
from confman_tui.cluster.downtime.write_record import WriteRecord
from confman_tui.core.silence import MIN_DOWNTIME_S

USUAL_GAP_FACTOR = 3.0
"""A gap is downtime if it exceeds both `MIN_DOWNTIME_S` and this many times the usual gap."""

_MEDIAN_WINDOW_S = 10.0
_MIN_GAPS = 9
_MAX_GAPS = 255

_RECENT_WRITES = 32
_MAX_LATENCY_SAMPLES = 15
_MIN_LATENCY_SAMPLES = 4
_SAMPLE_EVERY_S = 0.1
"""The typical latency is the median of one write in each such time, so that a burst of delayed writes counts once."""
_OUTLIER_S = 0.5
_OUTLIER_MEDIAN_FACTOR = 4.0
"""A latency is ignored as an outlier if it exceeds both `_OUTLIER_S` and this multiple of the typical one."""


def longest_normal_gap_s(record: WriteRecord, at: float) -> float:
    """Return how long a gap that begins at this time must be to count as downtime. The usual gap is the median of the
    last 10 s (9 to 255 gaps); a mean would be skewed by downtime."""
    gaps: list[float] = []
    for later, earlier in pairwise(record.acks.back_from(at)):
        if len(gaps) >= _MAX_GAPS or (len(gaps) >= _MIN_GAPS and later.last_at < at - _MEDIAN_WINDOW_S):
            break
        gaps += [0.0] * (later.writes - 1)  # the gaps within a slot are too short to matter
        gaps.append(_gap_with_writes_in_flight_s(record, earlier, later))
    return max(MIN_DOWNTIME_S, USUAL_GAP_FACTOR * median(gaps[:_MAX_GAPS] or [0.0]))


def _gap_with_writes_in_flight_s(record: WriteRecord, earlier: AckSummary, later: AckSummary) -> float:
    """Time a gap from its first write attempt. Otherwise, with one probe a second, a downtime of two seconds would
    look normal."""
    acked_at, sent_at, _, _ = later.first
    if acked_at - earlier.last_at < SLOT_S or sent_at <= earlier.last_at:
        return acked_at - earlier.last_at
    attempts = record.attempts_between(earlier.last_at, sent_at, acked_at)
    if attempts:
        return acked_at - min(sent_at, attempts[0].first_at)
    return acked_at - sent_at


class UsualLatency(msgspec.Struct, frozen=True):
    """The cluster's normal write latency at some time."""

    longest_s: float = 0.0
    """The longest latency of the writes just before, without outliers; 0 if there were none."""
    has_enough_samples: bool = False


def usual_latency(record: WriteRecord, at: float) -> UsualLatency:
    """Estimate the normal latency from the writes that were acknowledged by this time."""
    samples: list[float] = []
    recent: list[float] = []
    recent_writes = 0
    sampled_at = at + _SAMPLE_EVERY_S
    for slot in record.acks.back_from(at):
        if len(samples) == _MAX_LATENCY_SAMPLES and recent_writes >= _RECENT_WRITES:
            break
        acked_at, sent_at, _, _ = slot.first
        if acked_at <= sampled_at - _SAMPLE_EVERY_S and len(samples) < _MAX_LATENCY_SAMPLES:
            sampled_at = acked_at
            samples.append(acked_at - sent_at)
        if recent_writes < _RECENT_WRITES:
            recent_writes += slot.writes
            recent.append(slot.longest_latency_s)
    typical_s = median(samples or [0.0])
    limit_s = max(_OUTLIER_S, _OUTLIER_MEDIAN_FACTOR * typical_s)
    longest_s = max([typical_s, *(latency_s for latency_s in recent if latency_s <= limit_s)])
    return UsualLatency(longest_s, len(samples) >= _MIN_LATENCY_SAMPLES)
