"""Write downtime in chosen situations. Generated ones are in test_write_stream.py."""

import threading
from dataclasses import dataclass
from itertools import pairwise
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.cluster.downtime.write_stream import WriteStream
from confman_tui.cluster.downtime.write_window import WriteWindow
from tests.support.acknowledging import acknowledge

EPOCH = 1_700_000_000.0


@dataclass(frozen=True)
class Write:
    start: float
    ack: float | None
    node: str = ""


def replay(writes, step=0.2):
    """Reports the writes to the stream in the order of time and drains it every ``step`` seconds."""
    stream = WriteStream()
    events = [(write.start, 0, write) for write in writes]
    events += [(write.ack, 1, write) for write in writes if write.ack is not None]
    events.sort(key=lambda entry: entry[:2])
    closed: list[WriteWindow] = []
    slots: dict[float, int] = {}
    clock = events[0][0] if events else EPOCH

    def drain():
        drained = stream.drain(clock)
        closed.extend(drained.closed)
        for slot, count in drained.counts:
            slots[slot] = slots.get(slot, 0) + count

    for at, kind, write in events:
        while at > clock + step:
            clock += step
            drain()
        if kind == 0:
            stream.started(at)
            if write.ack is None:
                stream.failed(at, at, write.node or "elsewhere")
        else:
            acknowledge(stream, at, write.start, None, write.node)
    clock = (events[-1][0] if events else EPOCH) + 1.0
    drain()
    return stream, closed, slots


@pytest.mark.parametrize(("waits_s", "outages"), [(0.6, 0), (3.0, 1)])
def test_the_idle_time_before_a_run_is_neither_downtime_nor_uncertainty(waits_s, outages):
    earlier = [Write(EPOCH + n * 0.05, EPOCH + n * 0.05 + 0.005) for n in range(40)]
    windows = replay([*earlier, Write(EPOCH + 60, EPOCH + 60 + waits_s, "a")])[1]
    assert len(windows) == outages
    assert all(one.seconds - one.uncertainty_s > waits_s - 0.2 for one in windows)


def steady(start, end, every, wait=0.005):
    count = round((end - start) / every)
    return [Write(start + n * every, start + n * every + wait) for n in range(count)]


def failing(start, end, every):
    return [Write(write.start, None) for write in steady(start, end, every)]


def test_the_example_in_the_packages_docstring():
    served = [Write(tenth / 10, tenth / 10 + 0.04, "a") for tenth in (*range(101), 110)]
    refused = [Write(tenth / 10, None, "a") for tenth in range(101, 110)]
    _, (downtime,), _ = replay(served + refused)
    assert downtime.start_bounds == pytest.approx((10.03, 10.14))
    assert downtime.end_bounds == pytest.approx((10.90, 11.05))
    assert (downtime.seconds, downtime.uncertainty_s) == pytest.approx((0.89, 0.13))


def test_an_outage_between_steady_writes_is_one_window():
    writes = [*steady(EPOCH, EPOCH + 10, 0.1), *failing(EPOCH + 10, EPOCH + 12.5, 0.1)]
    writes += steady(EPOCH + 12.5, EPOCH + 20, 0.1)
    _, closed, slots = replay(writes)
    [window] = closed
    assert window.start == pytest.approx(EPOCH + 9.905)
    # impossible from 9.905 to 10.005 on, possible again between 12.4 and 12.505
    assert window.end == pytest.approx(EPOCH + 12.505)
    assert window.seconds == pytest.approx((2.6 + 0.02 + 2.395) / 2, abs=1e-6)
    assert window.uncertainty_s == pytest.approx((2.6 + 0.02 - 2.395) / 2, abs=1e-6)
    assert window.intended == 26
    assert all(count == 1 for count in slots.values())


def test_a_write_that_succeeds_long_after_the_window_counts_as_its_longest_wait():
    writes = [*steady(EPOCH, EPOCH + 2, 0.05), Write(EPOCH + 2.0, EPOCH + 5.2), *failing(EPOCH + 2.05, EPOCH + 4, 0.05)]
    writes += steady(EPOCH + 4, EPOCH + 6, 0.05)
    stream, closed, _ = replay(writes)
    assert closed[0].longest_wait_s < 0.1
    stream.drain(EPOCH + 8, everything=True)
    assert stream.windows[0].longest_wait_s == pytest.approx(3.2)


def test_waits_count_from_the_due_time_and_downtime_from_the_send_time():
    # an open loop: a write that was due early in the outage is sent at its end, as one of a backlog
    stream = WriteStream()
    attempts = [EPOCH + n * 0.05 for n in range(40)]
    outage = [EPOCH + 2 + n * 0.5 for n in range(5)]
    for at in [*attempts, *outage, EPOCH + 4.49]:
        stream.started(at)
    for at in attempts:
        acknowledge(stream, at + 0.01, at, at)
    acknowledge(stream, EPOCH + 4.5, EPOCH + 4.49, EPOCH + 2.1)
    [window] = stream.drain(EPOCH + 5).closed
    assert window.start == attempts[-1] + 0.01
    assert window.end == EPOCH + 4.5
    assert window.longest_wait_s == pytest.approx(2.4)
    assert window.intended == 6
    # counted from when it was due, this would be the half second between two attempts in the middle of the outage
    plain = WriteStream()
    for at in [*attempts, *outage, EPOCH + 4.49]:
        plain.started(at)
    for at in attempts:
        acknowledge(plain, at + 0.01, at)
    acknowledge(plain, EPOCH + 4.5, EPOCH + 4.49)
    [expected] = plain.drain(EPOCH + 5).closed
    assert (window.uncertainty_s, window.start) == (expected.uncertainty_s, expected.start)


@dataclass(frozen=True)
class Outage:
    """An outage as it was, the attempts of the program's clients at it, and those of an observer."""

    seconds: float
    wait: float
    """Of an acknowledged write."""
    writes: list[tuple[float, float | None, str]]
    polls: list[tuple[float, str, bool]]
    observed: float
    """From the last acknowledgement of a client that writes every 10 ms at each node to its next one."""


def longest_gap_of_steady_writer(chance, served, seconds, wait):
    """The gap that a writer sees who tries both leaders every 10 ms."""
    grid = chance.uniform(0, 0.01)
    tries = [(EPOCH + 8 + grid + turn * 0.01, node) for turn in range(int((5 + seconds) * 100)) for node in "ab"]
    acks = sorted(at + wait for at, node in tries if served(at, node))
    return max(later - earlier for earlier, later in pairwise(acks))


def an_outage(chance):
    """``a`` leads until 10 s, ``b`` some time later; the users go on trying ``a`` until they know of ``b``."""
    lost, seconds = EPOCH + 10.0, chance.uniform(0.5, 4.0)
    wait = chance.uniform(0.001, 0.03)
    found = lost + seconds

    def served(at, node):
        done = at + wait
        return (node == "a" and done < lost) or (node == "b" and at >= found)

    writes: list[tuple[float, float | None, str]] = []
    at = EPOCH
    while at < found + 2.0:
        known = "b" if at > found + 0.05 else "a"
        writes.append((at, at + wait if served(at, known) else None, known))
        at += chance.uniform(0.005, 0.03) if known == "b" or at < lost else chance.uniform(0.02, 0.25)
    probes = chance.uniform(0, 0.05)
    for turn in range(int((seconds + 1.0) / 0.05)):
        at, node = lost + probes + turn * 0.05, "bc"[turn % 2]
        writes.append((at, at + wait if served(at, node) else None, node))
    first = chance.uniform(0, 0.05)
    polls = [
        (EPOCH + first + turn * 0.05, node, (node == "a" and at < lost) or (node == "b" and at >= found))
        for turn in range(int((11.0 + seconds) / 0.05))
        for node in "abc"
        for at in (EPOCH + first + turn * 0.05,)
    ]
    nudge = next(at for at, node, leads in polls if node == "b" and leads) + 0.002
    writes.append((nudge, nudge + wait, "b"))
    gap = longest_gap_of_steady_writer(chance, served, seconds, wait)
    return Outage(seconds, wait, writes, polls, gap)


@pytest.mark.heavy
@settings(max_examples=100, deadline=None)
@given(st.integers(0, 2**32))
def test_another_clients_measurement_lies_within_the_interval(seed):
    outage = an_outage(Random(seed))
    stream = WriteStream()
    for started, ack, node in outage.writes:
        stream.started(started)
        if ack is None:
            stream.failed(started, started, node)
        else:
            acknowledge(stream, ack, started, None, node)
    for at, node, leads in outage.polls:
        stream.evidence.record_poll(at, at + 0.002, node, leads)
    [window] = stream.drain(EPOCH + 30).closed
    assert window.seconds is not None
    assert window.end is not None
    assert abs(outage.seconds - window.seconds) <= window.uncertainty_s + outage.wait
    assert abs(outage.observed - window.seconds) <= window.uncertainty_s + 1e-6
    # two edges: the users' 30 ms before, 50 ms from poll to poll after, the waits and the other client's 20 ms
    assert window.uncertainty_s <= (0.03 + 0.052 + 4 * outage.wait + 0.02) / 2 + 1e-6


def stream_with_lost_leader(failing_until, every_s):
    """Steady writes to ``a``, which fail from 10 s on."""
    stream = WriteStream()
    for write in [*steady(EPOCH, EPOCH + 10, 0.02), *failing(EPOCH + 10, failing_until, every_s)]:
        stream.started(write.start)
        if write.ack is None:
            stream.failed(write.start, write.start, "a")
        else:
            acknowledge(stream, write.ack, write.start, None, "a")
    return stream


def test_attempts_at_a_dead_node_prove_nothing_about_the_next_leader():
    def window(denied):
        stream = stream_with_lost_leader(EPOCH + 12, 0.02)
        if denied is not None:
            stream.evidence.record_poll(denied, denied + 0.002, "b", leads=False)
        stream.started(EPOCH + 12)
        acknowledge(stream, EPOCH + 12.005, EPOCH + 12, None, "b")
        return stream.drain(EPOCH + 13).closed

    [known] = window(EPOCH + 11.9)
    assert known.uncertainty_s == pytest.approx((0.025 - 0.005 + 0.02 + 0.105) / 2, abs=1e-3)
    assert window(None) == (), "its lower bound is zero"


def test_a_write_that_was_kept_waiting_shows_when_its_node_took_writes_again():
    stream = WriteStream()
    for write in steady(EPOCH, EPOCH + 10, 0.02):
        stream.started(write.start)
        assert write.ack is not None
        acknowledge(stream, write.ack, write.start, None, "a")
    stream.started(EPOCH + 10.01)
    acknowledge(stream, EPOCH + 11.0, EPOCH + 10.01, None, "a")
    [window] = stream.drain(EPOCH + 12).closed
    assert window.seconds is not None
    # from 9.985 (acknowledged) to 10.015 (it should have been), and at most 100 ms before 11.0
    assert window.seconds - window.uncertainty_s == pytest.approx(10.9 - 10.015, abs=1e-3)
    assert window.seconds + window.uncertainty_s == pytest.approx(11.0 - 9.985 + 0.02, abs=1e-3)


def earliest_end(*, sent, acknowledged, next_leader="b", poll_every_s=0.05):
    """Of a gap in which ``a`` is lost at 10 s, and the next leader is there at 11.02 s."""
    stream = stream_with_lost_leader(EPOCH + 10.9, 0.05)
    for turn in range(round(4 / poll_every_s)):
        at = 9 + turn * poll_every_s
        for node in "abc":
            leads = node == "a" if at < 10 else node == next_leader and at > 11.02
            stream.evidence.record_poll(EPOCH + at, EPOCH + at + 0.002, node, leads)
    stream.started(EPOCH + sent)
    acknowledge(stream, EPOCH + acknowledged, EPOCH + sent, None, "c" if next_leader == "b" else "a")
    [window] = stream.drain(EPOCH + 14).closed
    return round(window.end_bounds[0] - EPOCH, 3)


@pytest.mark.parametrize("sent", [10.5, 11.1], ids=["before the election", "after it"])
def test_a_slow_first_write_does_not_move_the_end_past_the_election(sent):
    assert earliest_end(sent=sent, acknowledged=11.3) == 11.0


def test_a_write_that_the_new_leader_holds_up_for_long_is_proof_of_downtime():
    assert earliest_end(sent=11.1, acknowledged=12.0) == 11.9


def test_a_write_that_was_held_up_is_the_better_proof_without_an_election_or_frequent_polls():
    assert earliest_end(sent=10.5, acknowledged=11.3, next_leader="a") == 11.2
    assert earliest_end(sent=10.5, acknowledged=11.3, poll_every_s=0.8) == 11.2


def test_without_earlier_writes_it_starts_at_the_last_poll_of_a_healthy_leader():
    def window(goes_on):
        stream = WriteStream()
        for write in steady(EPOCH, EPOCH + 1, 0.02):
            stream.started(write.start)
            assert write.ack is not None
            acknowledge(stream, write.ack, write.start, None, "a")
        for turn in range(100):
            at = EPOCH + turn * 0.25
            stream.evidence.record_poll(at, at + 0.002, "a", leads=at < EPOCH + 20.1 or goes_on)
        for write in failing(EPOCH + 20.3, EPOCH + 21, 0.05):
            stream.started(write.start)
            stream.failed(write.start, write.start, "b")
        stream.started(EPOCH + 21)
        acknowledge(stream, EPOCH + 21.005, EPOCH + 21, None, "b")
        [found] = stream.drain(EPOCH + 22).closed
        return found

    seen = window(goes_on=False)
    assert seen.from_poll
    assert seen.start == EPOCH + 20.0
    assert seen.seconds is not None
    assert abs(seen.seconds - 0.9) <= seen.uncertainty_s <= 0.22
    # a leader that was cut off goes on saying that it leads, and shows nothing
    cut_off = window(goes_on=True)
    assert not cut_off.from_poll
    assert cut_off.start == pytest.approx(EPOCH + 20.3)


def test_nothing_acknowledged_yet_is_an_open_window_from_the_first_attempt():
    stream = WriteStream()
    for n in range(10):
        stream.started(EPOCH + n * 0.1)
    assert stream.drain(EPOCH + 0.95).open_window is None, "the cluster may only be slow"
    stream.failed(EPOCH, EPOCH, "a")
    drained = stream.drain(EPOCH + 1.0)
    assert drained.open_window is not None
    assert drained.open_window.start == EPOCH
    assert drained.open_window.end is None
    acknowledge(stream, EPOCH + 1.05, EPOCH + 0.9)
    assert stream.drain(EPOCH + 1.06).open_window is None
    [window] = stream.drain(EPOCH + 1.2).closed
    assert (window.start, window.end) == (EPOCH, EPOCH + 1.05)


def test_a_slow_rhythm_is_not_an_outage_once_it_is_usual():
    _, closed, _ = replay([*steady(EPOCH, EPOCH + 60, 1.0), *steady(EPOCH + 62.5, EPOCH + 80, 1.0)])
    assert closed == []
    _, closed, _ = replay(
        [*steady(EPOCH, EPOCH + 60, 1.0), *failing(EPOCH + 60, EPOCH + 64, 1.0), *steady(EPOCH + 64, EPOCH + 70, 1.0)]
    )
    assert len(closed) == 1


def test_an_outage_of_an_idle_cluster_counts_though_it_is_probed_once_a_second():
    idle = [Write(EPOCH + second, EPOCH + second + 0.005) for second in range(20)]
    alert = failing(EPOCH + 19.6, EPOCH + 21.4, 0.05)
    _, [window], _ = replay([*idle, *alert, *steady(EPOCH + 21.4, EPOCH + 24, 0.05)])
    assert window.start == pytest.approx(EPOCH + 19.6)
    assert window.seconds is not None
    assert 1.7 < window.seconds < 1.9


@pytest.mark.parametrize("lost_s", [19.01, 19.2, 19.49, 19.6])
def test_an_idle_cluster_may_lose_its_leader_between_a_write_and_the_next_poll(lost_s):
    stream = WriteStream()
    noticed_s = 19.5 if lost_s < 19.5 else 20.0
    idle = [Write(EPOCH + second, EPOCH + second + 0.005) for second in range(20)]
    for write in (*idle, *failing(EPOCH + noticed_s, EPOCH + 22, 0.05), *steady(EPOCH + 22, EPOCH + 24, 0.05)):
        stream.started(write.start)
        if write.ack is None:
            stream.failed(write.start, write.start, "b")
        else:
            acknowledge(stream, write.ack, write.start, None, "b")
    for half in range(48):
        at = half / 2 - 0.001
        stream.evidence.record_poll(EPOCH + at, EPOCH + at, "a", leads=at < lost_s)
        stream.evidence.record_poll(EPOCH + at, EPOCH + at, "b", leads=at > 21.9)
    (window,) = stream.drain(EPOCH + 30).closed
    assert window.seconds == pytest.approx(22 - lost_s, abs=window.uncertainty_s)


def test_a_long_outage_does_not_make_the_next_one_usual():
    writes = [
        *steady(EPOCH, EPOCH + 5, 0.1),
        *failing(EPOCH + 5, EPOCH + 17, 0.1),
        *steady(EPOCH + 17, EPOCH + 18, 0.1),
    ]
    writes += [*failing(EPOCH + 18, EPOCH + 19, 0.1), *steady(EPOCH + 19, EPOCH + 25, 0.1)]
    _, closed, _ = replay(writes)
    assert len(closed) == 2


@pytest.mark.parametrize("quiet", [0.5, 4.0, 60.0])
def test_time_without_attempts_is_not_a_window(quiet):
    stream, closed, _ = replay([*steady(EPOCH, EPOCH + 3, 0.05), *steady(EPOCH + 3 + quiet, EPOCH + 6 + quiet, 0.05)])
    assert closed == []
    assert stream.windows == ()


def test_load_that_ends_in_an_outage_leaves_a_window_without_an_end():
    writes = [*steady(EPOCH, EPOCH + 3, 0.05), *failing(EPOCH + 3, EPOCH + 5, 0.05)]
    stream, closed, _ = replay([*writes, *steady(EPOCH + 60, EPOCH + 62, 0.05)])
    assert closed == []
    [window] = stream.windows
    assert window.end is None
    stream, _, _ = replay(writes)
    assert stream.drain(EPOCH + 6).open_window is not None
    assert stream.drain(EPOCH + 20).open_window is None


def test_longest_gap_and_throughput_are_kept_for_the_meter():
    writes = [
        *steady(EPOCH, EPOCH + 10, 0.02),
        *failing(EPOCH + 10, EPOCH + 10.2, 0.02),
        *steady(EPOCH + 10.2, EPOCH + 15, 0.02),
    ]
    stream, closed, _ = replay(writes)
    assert closed == []
    found = stream.longest_gap(EPOCH + 10, EPOCH + 10.3)
    assert not found.is_downtime
    gap = found.window
    assert gap.end is not None
    assert gap.end - gap.start == pytest.approx(0.22)
    assert gap.seconds == pytest.approx((0.24 + 0.175) / 2, abs=1e-6)
    small = stream.longest_gap(EPOCH + 11, EPOCH + 12)
    assert small is None or (small.window.seconds or 0) < 0.03
    assert stream.history.count_between(EPOCH + 5, EPOCH + 7) == 100


def test_two_threads_lose_nothing():
    stream = WriteStream()
    each = 20_000

    def report():
        for n in range(each):
            stream.started(EPOCH + n * 1e-4)
            acknowledge(stream, EPOCH + n * 1e-4 + 1e-5, EPOCH + n * 1e-4)

    threads = [threading.Thread(target=report) for _ in range(2)]
    for thread in threads:
        thread.start()
    counted = 0
    while any(thread.is_alive() for thread in threads):
        counted += sum(count for _, count in stream.drain(EPOCH).counts)
    counted += sum(count for _, count in stream.drain(EPOCH + 10).counts)
    for thread in threads:
        thread.join()
    assert counted == 2 * each


def test_writes_that_never_left_this_machine_are_no_time_without_writes():
    stream = WriteStream()
    for at in (1.0, 1.1, 1.2, 5.0):
        stream.started(at)
        acknowledge(stream, at + 0.01, at)
    for tenth in range(13, 49):
        stream.started(tenth / 10)
        stream.withdraw_start(tenth / 10)
    assert stream.drain(10.0).closed == ()


def closed_loop(users, seconds, acknowledged_at, start=EPOCH):
    writes = []
    for user in range(users):
        at = start + user * 0.001
        while at < start + seconds:
            writes.append(Write(at, acknowledged_at(at) + user * 1e-4, "a"))
            at = writes[-1].ack + 0.01
    return writes


@pytest.mark.parametrize("users", [1, 10, 100])
@pytest.mark.parametrize("batch_s", [0.4, 0.8])
@pytest.mark.parametrize("phase", [0.0, 0.27])
def test_commits_in_batches_are_no_downtime(users, batch_s, phase):
    writes = closed_loop(users, 12, lambda at: EPOCH + ((at - EPOCH) // batch_s + 1) * batch_s, EPOCH + phase)
    assert replay(writes)[1] == []


@pytest.mark.parametrize("users", [1, 3, 10])
def test_a_slow_cluster_has_only_its_real_outage(users):
    chance = Random(users)

    def acknowledged_at(at):
        done = at + chance.uniform(0.1, 0.6)
        return EPOCH + 23 if EPOCH + 20 < done < EPOCH + 23 else done

    [window] = replay(closed_loop(users, 40, acknowledged_at))[1]
    assert 0 < window.seconds - window.uncertainty_s <= 3 <= window.seconds + window.uncertainty_s


def test_writes_that_one_outage_held_up_do_not_hide_the_next():
    held_up = [Write(EPOCH + 5 + n * 0.001, EPOCH + 12 + n * 1e-4, "a") for n in range(100)]
    writes = [*steady(EPOCH, EPOCH + 5, 0.05), *held_up, Write(EPOCH + 12.02, EPOCH + 13.2, "a")]
    assert [round(window.seconds) for window in replay(writes)[1]] == [7, 1]


@pytest.mark.parametrize("old_leader_leads", [False, True], ids=["killed", "isolated"])
def test_a_follower_is_evidence_of_downtime_only_until_another_node_is_elected(old_leader_leads):
    evidence = WriteStream().evidence
    for at in (1.1, 1.3, 1.5, 1.7, 1.9):
        evidence.record_poll(at, at + 0.01, "old", leads=old_leader_leads)
        evidence.record_poll(at, at + 0.01, "new", leads=at > 1.5)
        evidence.record_poll(at, at + 0.01, "follower", leads=False)
    assert evidence.last_unwritable_at("follower", 1.0, 2.0) == 1.5
    assert evidence.last_unwritable_at("new", 1.0, 2.0) == 1.5


def test_a_follower_that_forwards_writes_is_no_evidence_of_downtime():
    evidence = WriteStream().evidence
    for tenth in range(20):
        for node in "ab":
            evidence.record_poll(tenth / 10, tenth / 10, node, leads=node == "a")
    assert evidence.last_unwritable_at("b", 1.0, 2.0) is None
    evidence.record_poll(2.0, 2.0, "a", leads=False)
    assert evidence.last_unwritable_at("b", 1.0, 2.0) == 1.9


@pytest.mark.parametrize("failed_polls", [1, 1000])
def test_a_lost_leader_is_downtime_even_if_writes_usually_take_as_long(failed_polls):
    stream = WriteStream()
    for write in closed_loop(1, 20, lambda at: at + 1.49):
        stream.started(write.start)
        acknowledge(stream, write.ack, write.start, None, "b")
    for tenth in range(200):
        at = EPOCH + tenth / 10
        stream.evidence.record_poll(at, at, "a", leads=not 151 <= tenth < 151 + failed_polls)
        stream.evidence.record_poll(at, at, "b", leads=tenth >= 164 and failed_polls > 1)
    assert [round(window.seconds, 1) for window in stream.drain(EPOCH + 30).closed] == [1.4] * (failed_polls > 1)


@pytest.mark.parametrize(
    ("next_leader", "writes_throttled", "found"), [("b", False, 1), ("a", False, 0), ("b", True, 0)]
)
def test_an_election_is_downtime_even_if_its_polls_are_refused(next_leader, writes_throttled, found):
    """Only writes to the old leader fail, so nothing shows when the next one began to serve."""
    stream = WriteStream()
    for write in steady(EPOCH, EPOCH + 10, 0.02):
        stream.started(write.start)
        acknowledge(stream, write.ack, write.start, None, "b")
    for write in failing(EPOCH + 10, EPOCH + 12, 0.02):
        stream.started(write.start)
        if writes_throttled:
            stream.withdraw_start(write.start)
        else:
            stream.failed(write.start, write.start, "a")
    stream.evidence.record_poll(EPOCH + 8, EPOCH + 8, "a", leads=True)
    stream.started(EPOCH + 12)
    acknowledge(stream, EPOCH + 12.005, EPOCH + 12, None, "b")
    assert stream.drain(EPOCH + 13).closed == ()
    stream.evidence.record_poll(EPOCH + 14, EPOCH + 14, next_leader, leads=True)
    windows = stream.drain(EPOCH + 15).closed
    assert len(windows) == found
    assert (len(stream.windows), stream.drain(EPOCH + 16).closed) == (found, ())
    assert all(one.seconds - one.uncertainty_s <= 0.01 < 2 < one.seconds + one.uncertainty_s for one in windows)
