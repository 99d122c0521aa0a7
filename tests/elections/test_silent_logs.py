"""A log command that gives nothing of an election is named, and no other."""

import pytest

from confman_tui.cluster.node_logs import LogSource, LogState
from confman_tui.elections.events import RaftLibrary
from confman_tui.elections.text.of_events import hidden_votes_text
from tests.support.observed_election import NAMES, NODES, ORIGIN, A, B, C, ObservedElection


def election_with(
    logging, library=RaftLibrary.ETCD, now_s=5.0, reports=((-50, LogState.COMMAND),), is_concluding=False
):
    seen = ObservedElection(library=library)
    for at_s, state in reports:
        seen.sources.set_log_sources([LogSource(node, state) for node in NODES], ORIGIN + at_s)
    seen.poll(1.1, B, "leader", 3, B)
    seen.poll(1.2, C, "follower", 3, B)
    if B in logging:
        seen.log_win(1.0)
    if C in logging:
        seen.log(1.0, C, "follow", 3, peer=B)
    seen.sources.silent_logs.note_time(ORIGIN + now_s, is_concluding=is_concluding)
    return seen.election(1.2)


@pytest.mark.parametrize(
    ("logging", "options", "silent"),
    [
        ((), {}, [B, C]),
        ((B,), {}, [C]),
        ((C,), {"library": RaftLibrary.DOTNEXT}, [B]),
        ((B, C), {}, []),
        ((B,), {"library": RaftLibrary.HASHICORP}, []),
        ((), {"now_s": 2.5}, []),
        ((), {"now_s": 2.5, "is_concluding": True}, [B, C]),
        ((), {"reports": [(-50, LogState.FILE)]}, []),
        ((), {"reports": [(0.01, LogState.COMMAND)]}, [B, C]),
        ((B, C), {"reports": [(0.01, LogState.COMMAND)]}, []),
    ],
)
def test_only_a_node_that_must_have_logged_counts_and_only_once_its_lines_are_overdue(logging, options, silent):
    unread = election_with(logging, **options).context.unread_logs
    assert list(unread) == [LogSource(node, LogState.COMMAND_SILENT) for node in silent]


@pytest.mark.parametrize(
    ("reports", "state"),
    [
        pytest.param([(0.01, LogState.OFF)], LogState.OFF, id="first reported after the leader's last poll"),
        pytest.param([(-50, LogState.NO_READER), (0.01, LogState.COMMAND)], LogState.NO_READER, id="followed late"),
    ],
)
def test_a_log_that_was_not_followed_at_the_elections_start_is_unread(reports, state):
    unread = election_with((), reports=reports).context.unread_logs
    assert list(unread) == [LogSource(node, state) for node in NODES]


def test_the_first_report_holds_even_if_it_comes_after_the_leader_was_seen_down():
    seen = ObservedElection()
    seen.poll(0.05, A, "refused")
    seen.sources.set_log_sources([LogSource(B, LogState.OFF)], ORIGIN + 0.1)
    assert seen.election(1.2).context.unread_logs == (LogSource(B, LogState.OFF),)


def test_the_election_view_says_so():
    assert "No log of b, c: --log-cmd printed nothing usable" in hidden_votes_text(election_with(()), NAMES)
