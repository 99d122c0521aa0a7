"""The log keeps every operation, from two threads at once."""

import errno
import threading
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.history import log as log_module
from confman_tui.history.log import OperationLog, SpilledBlock, SpillFile
from confman_tui.history.operation import READ_BACK, Kind, Operation, OperationSink
from confman_tui.history.write_outcome import WriteOutcome, value_digest
from tests.support.operations import log_of, put

NODES = ("http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3")
OUTCOMES = (WriteOutcome.ACKNOWLEDGED, WriteOutcome.REFUSED, WriteOutcome.UNKNOWN)

keys = st.one_of(
    st.builds("{}{:012x}".format, st.sampled_from(["key-", "probe-", ""]), st.integers(0, 2**48 - 1)),
    st.text(max_size=20),
    st.text("0123456789abcdefABCDEF \t-", min_size=10, max_size=16),
)
operations = st.builds(
    Operation,
    st.sampled_from(Kind),
    st.sampled_from("ab"),
    keys,
    st.integers(0, 2**64 - 1),
    st.floats(0, 2e9),
    st.floats(0, 2e9),
    st.sampled_from(NODES),
    st.sampled_from(OUTCOMES),
    st.none(),
    st.integers(0, 2**32 - 1),
    st.integers(-(2**63), 2**63 - 1),
)


@pytest.mark.heavy
@given(st.lists(operations))
def test_operations_of_every_kind_come_back_as_they_were(added):
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(log_module, "_CHUNK_BYTES", 100)
        log = log_of(*added)
    assert len(log) == len(added)
    for namespace in "ab":
        theirs = [one for one in added if one.namespace == namespace]
        writes = [one for one in theirs if one.kind in READ_BACK]
        assert list(log.writes(namespace)) == writes
        assert log.read_back_write_count(namespace) == len(writes)
        assert log.outcome_counts(namespace) == tuple(sum(one.outcome is kind for one in writes) for kind in OUTCOMES)
        for kind in Kind:
            assert list(log.of_kinds(kind, namespace=namespace)) == [one for one in theirs if one.kind is kind]


def test_no_write_is_lost_when_two_threads_use_the_recorder(monkeypatch):
    monkeypatch.setattr(log_module, "_CHUNK_BYTES", 1000)
    book = HistoryRecorder()

    def report(number):
        for n in range(10_000):
            book.ended(put("shared", f"key-{number:04x}{n:08x}", n, 1.0, 2.0, NODES[number], WriteOutcome.ACKNOWLEDGED))

    threads = [threading.Thread(target=report, args=(number,)) for number in range(2)]
    for thread in threads:
        thread.start()
    while any(thread.is_alive() for thread in threads):
        book.drain(3.0)
    for thread in threads:
        thread.join()
    found = {write.key: write.value for write in book.log.writes("shared")}
    assert len(book.log) == 20_000
    assert found == {f"key-{number:04x}{n:08x}": n for number in range(2) for n in range(10_000)}


def test_a_full_disk_keeps_the_writes_in_memory(monkeypatch):
    monkeypatch.setattr(log_module, "_CHUNK_BYTES", 1000)
    put, calls = SpillFile.put, iter(range(10**6))

    def sometimes(self, block):
        if next(calls) % 3 == 0:
            raise OSError(errno.ENOSPC, "No space left on device")
        return put(self, block)

    monkeypatch.setattr(SpillFile, "put", sometimes)
    log = OperationLog()
    fill(log, 0)
    kinds = {type(chunk) for chunk in log.parts[True, "shared"]}
    assert kinds == {bytearray, SpilledBlock}
    assert [write.value for write in log.writes("shared")] == list(range(10_000))
    assert log.outcome_counts() == (10_000, 0, 0)


def test_spilled_blocks_come_back_and_their_file_goes():
    before = len(list(Path("/dev/fd").iterdir()))
    file = SpillFile()
    blocks = [file.put(bytes([number]) * number * 1000) for number in range(5)]
    assert [bytes(block) for block in blocks] == [bytes([number]) * number * 1000 for number in range(5)]
    assert len(list(Path("/dev/fd").iterdir())) == before + 1
    del blocks, file
    assert len(list(Path("/dev/fd").iterdir())) == before


def fill(log, number):
    for n in range(10_000):
        log.extend([put("shared", f"key-{number:04x}{n:08x}", n, 1.0, 2.0, NODES[number], WriteOutcome.ACKNOWLEDGED)])


def test_a_write_can_be_logged_while_the_log_is_read():
    log = OperationLog()
    fill(log, 0)
    reading = log.writes("shared")
    next(reading)
    log.extend([put("shared", "key-0000ffffffff", 1, 1.0, 2.0, NODES[0], WriteOutcome.UNKNOWN)])
    assert sum(1 for _ in reading) >= 9_999
    assert log.read_back_write_count() == 10_001


def test_the_recorder_feeds_stream_and_log_and_starts_a_new_log():
    book = HistoryRecorder()
    observer: OperationSink = book
    for n, outcome in enumerate(OUTCOMES):
        observer.started(100.0 + n)
        observer.ended(put("bench", f"key-{n:012x}", value_digest("v"), 100.0 + n, 100.5 + n, NODES[0], outcome))
    drained = book.drain(200.0)
    assert drained.counts == ((100.5, 1),)
    finished = book.take_log()
    assert finished.outcome_counts() == (1, 1, 1)
    assert len(book.log) == 0
    observer.ended(put("bench", "key-0000000000ff", 1, 1.0, 2.0, NODES[0], WriteOutcome.ACKNOWLEDGED))
    assert len(finished) == 3
    assert len(book.log) == 1


def test_writes_settled_on_the_loads_thread_are_recorded_once():
    book = HistoryRecorder()
    for n in range(10):
        book.ended(put("bench", f"key-{n:012x}", n, 1.0 + n, 2.0 + n, NODES[0], WriteOutcome.ACKNOWLEDGED))
        book.settle()
    book.ended(put("bench", f"key-{10:012x}", 10, 11.0, 12.0, NODES[0], WriteOutcome.UNKNOWN))
    assert book.drain(200.0).counts[0] == (2.0, 1)
    assert [write.value for write in book.take_log().writes("bench")] == list(range(11))


@pytest.mark.parametrize(
    "key",
    ["key-0123456789ab", "abcd", "", "key-0123456789AB", "01 23 45 67 ", "key-not-hexadecimal"],
    ids=["packed", "short", "empty", "capitals", "blanks", "text"],
)
def test_a_key_of_any_form_comes_back_as_it_was(key):
    assert [write.key for write in log_of(put("ns", key, 1, 1.0, 2.0)).writes("ns")] == [key]


def test_keys_with_more_prefixes_than_a_byte_can_number_come_back_and_known_prefixes_stay_packed():
    written = [f"{prefix}-{0:012x}" for prefix in range(300)] + [f"0-{1:012x}"]
    log = log_of(*(put("ns", key, 1, 1.0, 2.0) for key in written))
    assert [write.key for write in log.writes("ns")] == written
    assert list(log.keys) == written[255:300]


def test_operations_are_selected_by_kind_namespace_and_outcome():
    acknowledged = put("a", "key", 1, 1.0, 2.0)
    refused = put("a", "key", 2, 1.0, 2.0, outcome=WriteOutcome.REFUSED)
    elsewhere = put("b", "key", 3, 1.0, 2.0)
    delete = Operation(Kind.DELETE, "a", "key", 0, 3.0, 4.0, "n", WriteOutcome.ACKNOWLEDGED)
    log = log_of(acknowledged, refused, elsewhere, delete)
    assert list(log.of_kinds(Kind.PUT)) == [acknowledged, refused, elsewhere]
    assert list(log.of_kinds(Kind.PUT, namespace="b")) == [elsewhere]
    assert list(log.writes("a")) == [acknowledged, refused, delete]
    assert list(log.writes("a", WriteOutcome.REFUSED)) == [refused]


def test_a_block_that_the_file_no_longer_has_in_full_is_an_error():
    file = SpillFile()
    file.put(b"12345")
    with pytest.raises(OSError, match="5 of 8"):
        bytes(SpilledBlock(file, 0, 8))
