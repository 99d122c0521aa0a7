"""The list of the leader's longest snapshots, from the log's lines and the load's writes."""

from confman_tui.core.tiers import PROBE_NAMESPACE
from confman_tui.elections.events import SNAPSHOT_BEGUN, ElectionEventKind, LoggedEvent
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.presentation.tables.longest_snapshots import longest_snapshots_table
from confman_tui.results.snapshots import SnapshotLog
from tests.support.result_samples import NODES, START, result

LEADER, FOLLOWER = NODES[:2]


def snapshot(at, seconds, node=LEADER, **logged):
    yield LoggedEvent(START + at, node, ElectionEventKind.SNAPSHOT, None, "", reason=SNAPSHOT_BEGUN)
    yield LoggedEvent(START + at + seconds, node, ElectionEventKind.SNAPSHOT, None, "", **logged)


def write(start, end, kind=Kind.PUT, namespace="bench", outcome=WriteOutcome.ACKNOWLEDGED):
    return Operation(kind, namespace, "key", 0, START + start, START + end, LEADER, outcome)


def table_of(snapshots, writes=()):
    log = SnapshotLog()
    for events in snapshots:
        log.add_logged(events, LEADER)
    history = OperationLog()
    history.extend(writes)
    log.add_writes(history)
    return longest_snapshots_table(result(snapshots=log.between(START, START + 100)))


def test_a_snapshot_has_the_longest_write_that_overlapped_it():
    snapshots = [
        snapshot(10, 0.5, entries=100, size_bytes=1 << 20),
        snapshot(11, 1.0),
        snapshot(30, 2.0, entries=4000, size_bytes=40 << 20),
        snapshot(50, 0.05, entries=4100, size_bytes=41 << 20),
    ]
    writes = [
        write(2, 9.9),
        write(10.4, 11.1),
        write(11.2, 12.1, Kind.CAS),
        write(29, 32.5, outcome=WriteOutcome.UNKNOWN),
        write(29, 39, namespace=PROBE_NAMESPACE),
        write(29, 39, Kind.VERIFY),
        write(32.1, 40),
    ]
    table = table_of(snapshots, writes)
    assert table.heading == ("at", "duration", "entries", "size", "longest write")
    assert table.rows == [
        ("30.0 s", "2.00 s", "4,000", "40 MB", "3.50 s"),
        ("11.0 s", "1.00 s", "-", "-", "0.90 s"),
        ("10.0 s", "0.50 s", "100", "1 MB", "0.70 s"),
        ("50.0 s", "50.0 ms", "4,100", "41 MB", "-"),
    ]


def test_the_leaders_ten_longest_are_listed_and_its_first_is_compared_with_its_last():
    table = table_of([*(snapshot(5 * number, number / 10) for number in range(1, 13)), snapshot(70, 9, FOLLOWER)])
    assert table.heading == ("at", "duration")
    assert [row[1] for row in table.rows] == [f"{number / 10:.2f} s" for number in range(12, 2, -1)]
    assert table.notes == ["From the first to the last: 0.10 s → 1.20 s (12.0×)."]


def test_there_is_no_list_without_a_snapshot_of_the_leader():
    assert not table_of([snapshot(5, 1, FOLLOWER)])
