"""Dating a log command's lines, with time as a value."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.cluster.node_logs import NodeLogLine, PolledLeader
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.observer.logs.remote_clock import MAX_HOLD_S, OLD_LINES_WITHIN_S, ArrivedLine, RemoteClock, StatedTime

START = 1_000_000.0
WARNING = "lost TCP streaming connection"
SKEWS = pytest.mark.parametrize("skew_s", [-433.0, 125.0, -7.0, 3600.0])


def win(term):
    return f"raft2026/12/31 07:22:45 INFO: a1 became leader at term {term}"


class Command:
    """Times are seconds since the command's start. The polls show "b" leading term 2 until they are changed."""

    def __init__(self, skew_s, leads=None, node="a", term=2):
        self.skew_s = skew_s
        self.leader = PolledLeader("b", term)
        self.clock = RemoteClock({} if leads is None else leads, node)
        self.clock.begin(START, self.leader)
        self._node = node
        self._lines = []

    def prints(self, at_s, *logged, step_s=0.0, is_backed_up=False):
        """Each of ``logged`` is when a line was really logged, or None if it has no time, and its text."""
        self.wait_until(at_s)
        arrived = []
        for logged_s, text in logged:
            stated = None
            if logged_s is not None:
                exact = START + logged_s + self.skew_s
                stated = StatedTime(exact // 1 if step_s else exact, step_s)
            arrived.append(ArrivedLine(NodeLogLine(START + at_s, self._node, LogLevel.INFO, text, True), stated))
        self.clock.add(arrived, is_backed_up=is_backed_up)
        self.wait_until(at_s)

    def logs(self, at_s, text, **options):
        self.prints(at_s, (at_s, text), **options)

    def wait_until(self, at_s):
        self._lines += self.clock.take(START + at_s, self.leader)

    def fresh(self):
        """The time and text of each line that counts as evidence."""
        assert not any(line.marked for line in self._lines if line.may_be_old)
        return [(round(line.at - START, 2), line.text) for line in self._lines if not line.may_be_old]


def test_a_right_clock_needs_no_other_evidence():
    command = Command(0.0)
    command.prints(0.5, (-60, win(2)), (0.4, WARNING), (0.5, win(3)))
    assert command.fresh() == [(0.4, WARNING), (0.5, win(3))]


@pytest.mark.parametrize(("skew_s", "age_s", "term"), [(0.0, 3600, 99), (300.0, 300, 2)])
def test_old_lines_whose_times_happen_to_fit_our_clock_give_nothing(skew_s, age_s, term):
    command = Command(skew_s)
    command.prints(0.5, (0.5 - age_s, win(term)))
    command.wait_until(60)
    assert command.fresh() == []


@SKEWS
def test_old_lines_give_nothing_and_lines_that_keep_pace_show_the_clock(skew_s):
    command = Command(skew_s)
    command.prints(0.3, (-100, WARNING), (-99, win(2)))
    command.logs(1.0, WARNING)
    assert command.fresh() == []
    command.logs(2.2, win(3))
    assert command.fresh() == [(1.0, WARNING), (2.2, win(3))]


@SKEWS
def test_a_single_burst_counts_once_the_polls_have_seen_its_term(skew_s):
    command = Command(skew_s)
    command.logs(2.0, win(3))
    assert command.fresh() == []
    command.leader = PolledLeader("a", 3)
    command.wait_until(2.3)
    assert command.fresh() == [(2.0, win(3))]


def test_without_terms_a_win_counts_once_the_polls_have_seen_its_winner():
    command = Command(-433.0, term=None)
    command.logs(2.0, win(3))
    command.leader = PolledLeader("a", None)
    command.wait_until(2.3)
    assert command.fresh() == [(2.0, win(3))]


@SKEWS
@pytest.mark.parametrize("at_s", [3.0, OLD_LINES_WITHIN_S + 5])
def test_a_slow_commands_old_election_is_not_taken_for_the_one_in_progress(skew_s, at_s):
    command = Command(skew_s)
    command.leader = PolledLeader("a", 3)
    command.prints(at_s, (-200, win(2)))
    command.wait_until(at_s + 60)
    assert command.fresh() == []


def test_the_terms_of_a_cluster_that_was_wiped_confirm_nothing():
    command = Command(-433.0)
    command.leader = PolledLeader("a", 3)
    command.prints(3.0, (-300, win(3)), (-200, win(9)))
    command.wait_until(60)
    assert command.fresh() == []


@SKEWS
def test_a_quiet_nodes_first_line_counts_long_after_the_start(skew_s):
    command = Command(skew_s)
    command.logs(30.0, WARNING)
    command.wait_until(30.3)
    assert command.fresh() == [(30.0, WARNING)]


def test_another_nodes_clock_vouches_for_an_equal_one():
    leads = {}
    first = Command(-433.0, leads)
    first.logs(1.0, WARNING)
    first.logs(2.0, WARNING)
    second = Command(-433.0, leads, "c")
    second.logs(2.1, WARNING)
    assert second.fresh() == [(2.1, WARNING)]


def test_lines_that_were_held_up_keep_their_time():
    command = Command(-433.0)
    command.logs(1.0, WARNING)
    command.logs(2.0, WARNING)
    command.leader = PolledLeader("a", 3)
    command.prints(24.0, (20.0, win(3)))
    command.wait_until(24.0 + MAX_HOLD_S)
    assert command.fresh()[-1] == (20.0, win(3))


@pytest.mark.parametrize("step_s", [-3600.0, -40.0, 40.0])
def test_a_clock_that_is_set_is_followed(step_s):
    command = Command(-433.0)
    for second in range(1, 30):
        command.skew_s = -433.0 + (step_s if second >= 10 else 0.0)
        command.logs(second, WARNING)
    assert [at_s for at_s, _ in command.fresh()][-10:] == list(range(20, 30))


def test_a_long_backlog_is_no_evidence_even_if_it_seems_to_keep_pace():
    command = Command(0.0)
    for second in range(20):
        command.prints(second, (second - 500, WARNING), is_backed_up=True)
    command.wait_until(60)
    assert command.fresh() == []


def test_lines_without_a_time_count_from_the_first_that_the_polls_confirm():
    command = Command(0.0)
    command.prints(0.2, (None, win(2)))
    command.prints(1.5, (None, win(3)))
    command.leader = PolledLeader("a", 3)
    command.prints(1.8, (None, WARNING))
    assert command.fresh() == [(1.5, win(3)), (1.8, WARNING)]


def test_whole_seconds_are_dated_by_their_arrival():
    command = Command(-433.0)
    command.leader = PolledLeader("a", 3)
    command.logs(2.7, win(3), step_s=1.0)
    command.logs(4.1, WARNING, step_s=1.0)
    assert command.fresh() == [(2.7, win(3)), (4.1, WARNING)]


@given(st.floats(-3000, 3000), st.lists(st.floats(0.01, 20), min_size=1, max_size=12), st.floats(0, 0.05))
def test_no_line_is_misplaced_by_a_wrong_clock(skew_s, pauses_s, transit_s):
    command = Command(skew_s)
    at_s = 0.0
    for pause_s in pauses_s:
        at_s += pause_s
        command.prints(at_s + transit_s, (at_s, str(at_s)))
    command.wait_until(at_s + 60)
    assert all(dated_s == pytest.approx(float(text), abs=0.06) for dated_s, text in command.fresh())
