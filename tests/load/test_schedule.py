"""When an open loop's requests are due: arithmetic, with the time as a value, and the line that users wait in."""

from itertools import pairwise

import gevent
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from confman_tui.core.clock import now
from confman_tui.load.schedule import BACKLOG_GRACE_S, Schedule
from confman_tui.load.timer import GeventTimer, TimerfdTimer, make_timer
from confman_tui.measurement.open_loop_users import MAX_DEFAULT_USERS, default_open_loop_users
from tests.support.waiting import DEADLINE_S

EPOCH = 1_790_000_000.0


@pytest.fixture(autouse=True)
def present_time():
    """gevent's timeouts count from when its loop last ran, which may be minutes ago."""
    gevent.get_hub().loop.update_now()


def near(times):
    """Equal to within a microsecond: relative to seconds since the epoch, anything would be."""
    return pytest.approx(times, rel=0, abs=1e-6)


def all_due(schedule, at):
    """Take everything that is due."""
    taken = []
    while (due := schedule.take_due(at)) is not None:
        taken.append(due)
    return taken


@given(st.floats(0.5, 100_000), st.floats(0.1, 5.0), st.lists(st.floats(0.0, 5.0), max_size=4).map(sorted))
def test_as_many_are_due_as_the_rate_says(rate, seconds, looks):
    schedule = Schedule(min(rate, 2_000 / seconds))
    schedule.begin(EPOCH, EPOCH + seconds)
    taken = 0
    for look in looks:
        backlog = schedule.not_started(EPOCH + look + BACKLOG_GRACE_S)
        taken += len(all_due(schedule, EPOCH + look))
        # what is due but has not begun is the backlog, taken or not
        assert backlog == schedule.not_started(EPOCH + look + BACKLOG_GRACE_S)
        # (from the run's end on it leaves nothing out, also not what became due in its last 10 ms)
        if not look < seconds <= look + BACKLOG_GRACE_S:
            assert abs(backlog - taken) <= 1
        assert abs(taken - min(look, seconds) * schedule.rate) <= 1 + 1e-6
    all_due(schedule, EPOCH + 100)
    # before the end, the first one at the beginning included
    assert abs(schedule.not_started(EPOCH + 100) - schedule.rate * seconds) <= 1.01


_rates = st.sampled_from([0.0, 0.5, 3.0, 10.0, 97.0, 500.0])
_steps = st.one_of(
    st.tuples(st.just("look"), st.floats(0.0, 2.0), st.just(0.0)),
    st.tuples(st.just("rate"), st.floats(0.0, 2.0), _rates),
)


@settings(deadline=None)
@given(_rates, st.lists(_steps, max_size=12), st.floats(0.0, 1.0))
def test_any_changes_lose_nothing_and_repeat_nothing(rate, steps, stop_after):
    """Whatever is done in whatever order: requests are due in order, none early, as many as the rates say, and each is
    taken or in the backlog."""
    schedule = Schedule(rate)
    schedule.begin(EPOCH)
    at = EPOCH
    wanted, changes = 0.0, 1
    taken: list[float] = []
    for step, after, new_rate in steps:
        at += after
        wanted += after * schedule.rate
        if step == "look":
            news = all_due(schedule, at)
            assert all(due <= at for due in news)
            taken += news
        else:
            schedule.set_rate(new_rate, at)
            # at a change one may be due at once, and part of a period is lost
            changes += 1
            assert schedule.rate == new_rate
    at += stop_after
    wanted += stop_after * schedule.rate
    schedule.stop(at)
    backlog = schedule.not_started(at + 1) - len(taken)
    assert schedule.not_started(at + 99) == backlog + len(taken)
    rest = all_due(schedule, at + 99)
    assert len(rest) == backlog
    assert all(due <= at + 1e-6 for due in rest)
    taken += rest
    assert taken == sorted(taken)
    assert len(set(taken)) == len(taken)
    assert abs(len(taken) - wanted) <= changes + 1e-3


@pytest.mark.parametrize("rate", [0.5, 3.0, 500.0, 99_999.0])
def test_requests_are_evenly_spaced_and_the_last_is_due_before_the_end(rate):
    schedule = Schedule(rate)
    seconds = 1000 / rate
    schedule.begin(EPOCH, EPOCH + seconds)
    assert schedule.take_due(EPOCH - 1e-3) is None
    due = all_due(schedule, EPOCH + 2 * seconds)
    assert len(due) == 1000
    assert due[0] == EPOCH
    # a millionth of a second is about what a float of this size can hold
    assert all(abs(b - a - 1 / rate) < 1e-6 for a, b in pairwise(due))
    assert due[-1] == near(EPOCH + seconds - 1 / rate)


def test_another_rate_counts_from_now_on():
    schedule = Schedule(10.0)
    schedule.begin(EPOCH, EPOCH + 4)
    assert len(all_due(schedule, EPOCH + 0.95)) == 10
    schedule.set_rate(100.0, EPOCH + 1.95)
    # the ten of the second before stay due when they were; then a hundred a second, none of the past
    due = all_due(schedule, EPOCH + 2.945)
    assert due[:10] == near([EPOCH + 1 + n / 10 for n in range(10)])
    assert due[10:] == near([EPOCH + 1.95 + n / 100 for n in range(100)])
    schedule.set_rate(1.0, EPOCH + 2.945)
    assert all_due(schedule, EPOCH + 10) == near([EPOCH + 3.94])
    assert schedule.not_started(EPOCH + 10) == 10 + 10 + 100 + 1
    assert schedule.rate == 1.0


def test_a_rate_of_zero_pauses_the_schedule():
    # a worker without users has no part of the rate
    schedule = Schedule(0.0)
    schedule.begin(EPOCH, EPOCH + 10)
    assert schedule.take_due(EPOCH + 1) is None
    schedule.set_rate(10.0, EPOCH + 1)
    assert len(all_due(schedule, EPOCH + 1.95)) == 10
    schedule.set_rate(0.0, EPOCH + 2)
    # the one that was due at the change is due
    assert len(all_due(schedule, EPOCH + 5)) == 1
    schedule.set_rate(1.0, EPOCH + 5)
    assert all_due(schedule, EPOCH + 20) == near([EPOCH + 6 + n for n in range(4)])
    assert schedule.not_started(EPOCH + 20) == 10 + 1 + 4


def test_a_slower_pace_keeps_its_distance_from_the_last_request():
    schedule = Schedule(10.0)
    schedule.begin(EPOCH)
    all_due(schedule, EPOCH)
    schedule.set_rate(0.5, EPOCH + 0.05)
    assert schedule.take_due(EPOCH + 1.99) is None
    assert schedule.take_due(EPOCH + 2.001) == near(EPOCH + 2)


def test_requests_due_after_a_stop_are_assigned_to_no_user():
    schedule = Schedule(10.0)
    schedule.begin(EPOCH, EPOCH + 10)
    taken = all_due(schedule, EPOCH + 0.35)
    assert [schedule.record_start(due, EPOCH + 0.4) for due in taken] == pytest.approx([0.4, 0.3, 0.2, 0.1], abs=1e-6)
    schedule.stop(EPOCH + 0.95)
    assert schedule.not_started(EPOCH + 5) == 6
    # the oldest of them waited from 0.4 until the stop
    assert schedule.pop_max_lag_s(EPOCH + 5) == pytest.approx(0.55, abs=1e-6)
    assert len(all_due(schedule, EPOCH + 5)) == 6
    assert schedule.take_due(EPOCH + 5) is None
    assert schedule.pop_max_lag_s(EPOCH + 5) == 0.0


def test_a_request_that_begins_in_time_is_not_late():
    schedule = Schedule(10.0)
    assert schedule.take_due(EPOCH) is None
    schedule.begin(EPOCH)
    assert schedule.take_due(EPOCH) == EPOCH
    assert schedule.record_start(EPOCH, EPOCH - 1e-7) == 0.0
    assert (schedule.not_started(EPOCH), schedule.pop_max_lag_s(EPOCH)) == (0, 0.0)


def test_the_pool_is_large_enough_for_a_stall_but_bounded():
    assert default_open_loop_users(0.5, 1) == 1
    assert default_open_loop_users(0.5, 10) == 10
    assert default_open_loop_users(50.0, 10) == 100
    assert default_open_loop_users(100_000.0, 10) == MAX_DEFAULT_USERS
    assert default_open_loop_users(100.0, 5_000) == 5_000
    assert default_open_loop_users(10.0, 10, request_timeout_s=10.0) == 100
    assert default_open_loop_users(50.0, 10, request_timeout_s=0.5) == 100


class TestTheLine:
    """Users as greenlets that do nothing else."""

    def test_the_user_that_waited_longest_gets_the_next_request(self):
        schedule = Schedule(200.0)
        order: list[int] = []
        late: list[float] = []

        def user(number):
            while len(order) < 60:
                due = schedule.take_due(now())
                if due is None:
                    due = schedule.wait(schedule.new_waiter())
                assert due is not None
                order.append(number)
                late.append(now() - due)

        schedule.begin(now())
        users = [gevent.spawn(user, number) for number in range(3)]
        gevent.joinall(users, timeout=DEADLINE_S, raise_error=True)
        schedule.close()
        assert len(order) >= 60
        assert all(order.count(number) >= 15 for number in range(3))
        assert all(lateness >= 0 for lateness in late)

    def test_a_rate_that_rises_wakes_who_waits_for_a_far_request(self):
        schedule = Schedule(0.001)
        schedule.begin(now())
        assert schedule.take_due(now()) is not None
        waiting = gevent.spawn(lambda: schedule.wait(schedule.new_waiter()))
        gevent.sleep(0)
        schedule.set_rate(1000.0, now())
        assert waiting.get(timeout=DEADLINE_S) is not None
        schedule.close()

    def test_a_dismissed_or_killed_user_loses_no_request(self):
        schedule = Schedule(1.0)
        schedule.begin(now() + 0.2)
        waiters = [schedule.new_waiter() for _ in range(3)]
        users = [gevent.spawn(schedule.wait, waiter) for waiter in waiters]
        gevent.sleep(0)
        schedule.cancel_wait(waiters[0])
        schedule.cancel_wait(waiters[0])
        users[1].kill()
        assert users[0].get(timeout=DEADLINE_S) is None
        assert users[2].get(timeout=DEADLINE_S) is not None
        schedule.close()


@pytest.mark.parametrize("kind", [GeventTimer, pytest.param(TimerfdTimer, marks=pytest.mark.linux), make_timer])
def test_a_timer_fires_once_for_its_last_setting(kind):
    rung: list[float] = []
    alarm = kind(gevent.get_hub().loop, lambda: rung.append(now()))
    begun = now()
    alarm.set(3600.0)
    alarm.set(0.02)
    deadline = begun + DEADLINE_S
    while not rung and now() < deadline:
        gevent.sleep(0.005)
    assert rung[0] - begun >= 0.0199
    alarm.set(0.0)
    while len(rung) < 2 and now() < deadline:
        gevent.sleep(0.005)
    alarm.set(0.01)
    alarm.close()
    alarm.close()
    gevent.sleep(0.02)
    assert len(rung) == 2


class OversleepingLoop:
    """A loop with one timer, which is late by a share of its wait but at most by 5 ms, as on macOS."""

    def __init__(self, share):
        self.now = 0.0
        self.steps = 0
        self._share = share
        self._callback = None

    def timer(self, seconds):
        self._ends = self.now + seconds + min(seconds * self._share, 0.005)
        return self

    def start(self, callback, update):
        self._callback = callback

    def stop(self):
        self._callback = None

    close = stop

    def run(self):
        while (callback := self._callback) is not None:
            self.stop()
            self.now = self._ends
            self.steps += 1
            callback()


@pytest.mark.parametrize("share", [0.0, 0.1, 0.25])
@pytest.mark.parametrize("wait_s", [0.0, 0.0001, 0.001, 0.01, 0.02, 1.0, 100.0])
def test_a_timer_that_oversleeps_delays_a_request_by_at_most_50_microseconds(wait_s, share):
    loop = OversleepingLoop(share)
    fired_at = []
    GeventTimer(loop, lambda: fired_at.append(loop.now), lambda: loop.now).set(wait_s)
    loop.run()
    assert fired_at == [pytest.approx(wait_s + 25e-6, abs=25.001e-6)]
    assert loop.steps <= 11


@pytest.mark.parametrize("rate", [0.5, 3.0, 130.0, 100_000.0])
def test_the_backlog_of_the_warm_up_is_dropped_and_nothing_else(rate):
    schedule = Schedule(7.0)
    schedule.begin(EPOCH, EPOCH + 7)
    schedule.set_rate(rate, EPOCH + 1)
    schedule.drop_due_before(EPOCH + 3)
    assert schedule.not_started(EPOCH + 7) == 4 * rate
    assert schedule.take_due(EPOCH + 7) == pytest.approx(EPOCH + 3, abs=1e-6)
