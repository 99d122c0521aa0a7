"""Generated histories: a planted outage is found within its error, whenever and in whatever order it is reported."""

from dataclasses import dataclass
from itertools import pairwise
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.injected_fault import Fault
from confman_tui.results.timeline.cluster_events import FaultCaused
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.acknowledging import acknowledge

EPOCH = 1_700_000_000.0
TIMEOUT_S = 2.0
seeds = st.integers(0, 2**32)
behaviours = st.sampled_from(["refuses", "swallows", "delays"])


@dataclass(frozen=True)
class Write:
    sent: float
    ended: float
    is_acknowledged: bool


@dataclass(frozen=True)
class History:
    writes: list[Write]
    start: float
    end: float
    """No write was acknowledged from ``start`` to ``end``."""


def planted(chance, behaviour, outage_s=None, *, has_probe=True):
    """Return the writes of some users, and of a probe, to a node that ``refuses`` them for a while, ``swallows`` them
    until they time out, or ``delays`` them until it serves again."""
    start = EPOCH + chance.uniform(2.0, 3.0)
    end = start + (chance.uniform(0.6, 4.0) if outage_s is None else outage_s)
    latency_s = chance.uniform(0.001, 0.03)

    def write_at(sent):
        served_at = sent + latency_s * chance.uniform(0.8, 1.0)
        if not start < served_at < end:
            return Write(sent, served_at, True)
        if behaviour == "refuses":
            return Write(sent, served_at, False)
        if behaviour == "delays" and end - sent < TIMEOUT_S:
            return Write(sent, end + chance.uniform(0, latency_s), True)
        return Write(sent, sent + TIMEOUT_S, False)

    writes = []
    for _ in range(chance.randint(1, 6)):
        at = EPOCH + chance.uniform(0, 0.05)
        while at < end + 3.0:
            writes.append(write_at(at))
            at = writes[-1].ended + chance.uniform(0.0, 0.1)
    if has_probe:
        writes += [write_at(start + 0.1 + turn * 0.05) for turn in range(int((end - start + 0.5) / 0.05))]
    return History(writes, start, end)


def reported(history, delay_of):
    """Report each start and end ``delay_of()`` seconds late. Return the stream, and what a live view shows at last."""
    stream = WriteStream()
    reports = [(write.sent + delay_of(), False, write) for write in history.writes]
    reports += [(write.ended + delay_of(), True, write) for write in history.writes]
    reports.sort(key=lambda report: report[:2])
    shown = {}
    now = EPOCH
    while reports or now < history.end + 6.0:
        now += 0.2
        while reports and reports[0][0] <= now:
            _, has_ended, write = reports.pop(0)
            if not has_ended:
                stream.started(write.sent)
            elif write.is_acknowledged:
                acknowledge(stream, write.ended, write.sent, None, "a")
            else:
                stream.failed(write.ended, write.sent, "a")
        drained = stream.drain(now)
        shown |= {window.end: window for window in (*drained.closed, *drained.revised)}
        for window in drained.disproved:
            del shown[window.end]
    stream.drain(now, everything=True)
    return stream, sorted(shown.values(), key=lambda window: window.end)


def bounds_of(windows):
    return [(window.start_bounds, window.end_bounds) for window in windows]


@pytest.mark.heavy
@settings(max_examples=40, deadline=None)
@given(seeds, behaviours, st.booleans())
def test_a_planted_outage_is_found_within_the_bounds_of_each_edge(seed, behaviour, has_probe):
    history = planted(Random(seed), behaviour, has_probe=has_probe)
    stream, shown = reported(history, float)
    (window,) = stream.windows
    assert window.start_bounds[0] <= history.start <= window.start_bounds[1] + 0.01
    assert window.end_bounds[0] <= history.end <= window.end_bounds[1]
    assert abs(window.seconds - (history.end - history.start)) <= window.uncertainty_s + 0.01
    assert bounds_of(shown) == bounds_of(stream.windows)
    acknowledged = sorted(write.ended for write in history.writes if write.is_acknowledged)
    assert (window.start, window.end) in pairwise(acknowledged), "no downtime lies over an acknowledged write"


@pytest.mark.heavy
@settings(max_examples=30, deadline=None)
@given(seeds, behaviours, st.sampled_from([0.05, 0.5, 3.0]))
def test_the_order_in_which_reports_arrive_changes_nothing(seed, behaviour, max_delay_s):
    chance = Random(seed)
    history = planted(chance, behaviour)
    in_order, _ = reported(history, float)
    shuffled, shown = reported(history, lambda: chance.choice([0.0, chance.uniform(0, max_delay_s)]))
    assert shuffled.windows == in_order.windows
    assert bounds_of(shown) == bounds_of(in_order.windows)


@pytest.mark.heavy
@settings(max_examples=20, deadline=None)
@given(seeds)
def test_late_reports_of_a_healthy_cluster_are_no_downtime(seed):
    chance = Random(seed)
    history = planted(chance, "refuses", outage_s=0.0)
    stream, shown = reported(history, lambda: chance.choice([0.0, 2.5, 2.5]))
    assert (stream.windows, shown) == ((), [])


def test_an_uncertain_end_does_not_move_the_start_away_from_its_fault():
    history = planted(Random(1), "swallows", outage_s=3.0, has_probe=False)
    stream, _ = reported(history, float)
    timeline = RunTimeline()
    fault = Fault(FaultKind.ISOLATE, "b", history.start)
    timeline.add_event(FaultCaused(fault))
    (outage,) = timeline.outages_of(stream.windows, EPOCH, EPOCH + 20, EPOCH + 20)
    assert outage.start == pytest.approx(history.start, abs=outage.start_uncertainty_s)
    assert outage.start_uncertainty_s < 0.1 < 0.5 < outage.end_uncertainty_s
    assert outage.fault == fault


def size_of(stream):
    evidence = stream.evidence
    parts = [stream.record.acks, stream.record._attempts, stream.record._in_flight, evidence._leaders]
    return sum(map(len, (*parts, *evidence._polls.values(), *evidence._failed_writes.values())))


@pytest.mark.heavy
@pytest.mark.parametrize("is_down", [False, True])
def test_memory_is_bounded_and_a_long_outage_keeps_its_start(is_down):
    stream = WriteStream()
    sizes = []
    for tick in range(4_000):
        at = EPOCH + tick * 0.25
        fails = is_down and 40 <= tick < 3_990
        stream.started(at)
        stream.started(at + 0.001)  # its end is never reported
        if fails:
            stream.failed(at + 0.01, at, "a")
        else:
            acknowledge(stream, at + 0.01, at, None, "a")
        stream.evidence.record_poll(at, at, "a", leads=not fails)
        if tick % 8 == 7:
            stream.drain(at + 0.02)
            sizes.append(size_of(stream))
    assert max(sizes[250:]) <= max(sizes[:250]) + 10
    assert [round(window.seconds) for window in stream.windows] == [988] * is_down
