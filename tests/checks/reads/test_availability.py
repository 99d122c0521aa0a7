"""For how long a node did not serve reads, in made-up time."""

import pytest

from confman_tui.checks.reads.availability import Basis, ReadAvailability
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.history.write_outcome import WriteOutcome
from tests.support.operations import register_read
from tests.support.timelines import NODES, answer, failure

A, B, C = NODES


def polled(down, patience_s=2.0):
    """Polls of all nodes every 0.1 s for 20 s, which fail on some."""
    found = ReadAvailability(NODES, patience_s)
    for number in range(200):
        at = number / 10
        for node in NODES:
            since, until, kind = down.get(node, (0.0, 0.0, PollKind.REFUSED))
            found.record_poll(failure(node, at, kind) if since <= at < until else answer(node, at, "follower", B, 1))
    return found


def seconds(found, start=0.0, end=20.0):
    return [one.unserved_s for one in found.between(start, end, Basis.POLLS)]


def test_a_killed_node_is_counted_while_the_others_serve():
    found = polled({A: (5.0, 9.0, PollKind.REFUSED)})
    assert seconds(found) == pytest.approx([4.0, 0.0, 0.0], abs=0.01)
    assert seconds(found, 7.0, 8.0) == pytest.approx([1.0, 0.0, 0.0])
    assert [one.times for one in found.between(0.0, 20.0, Basis.POLLS)] == [1, 0, 0]


def test_time_without_reads_on_all_nodes_is_attributed_to_none():
    kind = PollKind.REFUSED
    found = polled({A: (5.0, 9.0, kind), B: (6.0, 8.0, kind), C: (7.0, 7.5, kind)})
    assert seconds(found) == pytest.approx([3.5, 1.5, 0.0], abs=0.01)


@pytest.mark.parametrize(("until", "unserved"), [(6.0, 0.0), (9.0, 4.0)])
def test_silence_counts_once_a_reader_has_given_up(until, unserved):
    assert seconds(polled({A: (5.0, until, PollKind.TIMEOUT)}))[0] == pytest.approx(unserved, abs=0.01)


def test_a_node_that_answers_polls_and_refuses_reads_is_counted():
    found = polled({A: (12.5, 14.0, PollKind.REFUSED)})
    for number in range(20):
        outcome = WriteOutcome.REFUSED if 10 <= number < 13 else WriteOutcome.ACKNOWLEDGED
        for node in NODES:
            kept = outcome if node == A else WriteOutcome.ACKNOWLEDGED
            found.record_read(register_read("k", node, node, float(number), number + 0.01, kept))
    by_reads = [node.unserved_s for node in found.between(0.0, 20.0, Basis.READS)]
    assert by_reads == pytest.approx([4.0, 0.0, 0.0], abs=0.01)
    assert seconds(found) == pytest.approx([1.5, 0.0, 0.0], abs=0.01), "only that long did it not answer polls"


def test_a_node_that_is_away_at_the_end_is_counted_until_then():
    assert seconds(polled({A: (15.0, 99.0, PollKind.REFUSED)})) == pytest.approx([5.0, 0.0, 0.0])


def test_a_reader_that_stops_after_a_failed_read_is_no_evidence_of_the_time_after():
    found = polled({A: (5.0, 9.0, PollKind.REFUSED)})
    found.record_read(register_read("k", A, A, 8.0, 8.5, WriteOutcome.REFUSED))
    assert seconds(found) == pytest.approx([4.0, 0.0, 0.0], abs=0.01)
    found.record_read(register_read("k", A, A, 18.0, 18.1, WriteOutcome.ACKNOWLEDGED))
    assert seconds(found) == pytest.approx([4.0, 0.0, 0.0], abs=0.01)


def test_time_that_was_not_observed_is_attributed_to_no_node():
    found = polled({A: (5.0, 9.0, PollKind.REFUSED)})
    assert found.between(0.0, 20.0, Basis.POLLS, [Unobserved(6.0, 7.5, Blindness.NOT_POLLED)])[
        0
    ].unserved_s == pytest.approx(2.5, abs=0.01)


def test_a_brief_failure_counts_if_any_of_its_polls_was_refused():
    found = ReadAvailability(NODES, 2.0)
    found.record_poll(failure(A, 5.0, PollKind.REFUSED))
    found.record_poll(failure(A, 5.5, PollKind.TIMEOUT))
    found.record_poll(answer(A, 6.0, "follower", B, 1))
    assert seconds(found) == pytest.approx([1.0, 0.0, 0.0], abs=0.01)


def test_time_that_is_still_not_observed_is_excused_until_the_end():
    found = polled({A: (5.0, 9.0, PollKind.REFUSED)})
    of_a, _, _ = found.between(0.0, 20.0, Basis.POLLS, [Unobserved(6.0, None, Blindness.NOT_POLLED)])
    assert of_a.unserved_s == pytest.approx(1.0)


@pytest.mark.parametrize(
    ("failed_read_at", "unserved_s", "times"), [(6.0, 4.0, 1), (12.0, 4.5, 2)], ids=["within the outage", "after it"]
)
def test_failed_reads_add_only_the_time_that_failed_polls_do_not_cover(failed_read_at, unserved_s, times):
    found = polled({A: (5.0, 9.0, PollKind.REFUSED)})
    found.record_read(register_read("k", A, A, failed_read_at, failed_read_at + 0.5, WriteOutcome.REFUSED))
    of_a, _, _ = found.between(0.0, 20.0, Basis.READS)
    assert (of_a.unserved_s, of_a.times) == (pytest.approx(unserved_s, abs=0.01), times)


def test_an_outage_before_the_period_takes_nothing_from_one_within_it():
    found = ReadAvailability(NODES, 2.0)
    for at in (1.0, 6.0):
        found.record_poll(failure(A, at, PollKind.REFUSED))
        found.record_poll(answer(A, at + 1.0, "follower", B, 1))
    assert seconds(found, start=5.0) == pytest.approx([1.0, 0.0, 0.0], abs=0.01)
