"""A standstill of the load is noticed in its own process, and a missing worker by the master."""

from confman_tui.load.metrics.second_counts import SecondCounts
from confman_tui.load.metrics.standstills import StandstillDetector
from confman_tui.load.workers.master_side import merge
from confman_tui.load.workers.master_side.merge import SampleEmitter, SecondsMerger


def test_a_second_without_a_tick_is_a_standstill_also_if_the_sample_comes_first():
    watch = StandstillDetector(0.0, slept_s=lambda: 0.0)
    for at in (0.05, 0.95, 2.0, 2.05):
        watch.note_running(at)
    assert watch.take(8.0) == [(0.95, 2.0), (2.05, 8.0)]
    watch.note_running(8.01)
    assert watch.take(9.0) == []


def test_a_sleep_is_a_standstill_without_length():
    readings = iter((100.0, 100.001, 700.0, 700.0))
    watch = StandstillDetector(0.0, slept_s=lambda: next(readings))
    assert [watch.take(at) for at in (0.5, 1.0, 1.5)] == [[], [(1.0, 1.0)], []]


def test_a_second_lacks_a_worker_that_is_late_or_lost_unless_that_has_no_users():
    merger = SecondsMerger(0.0)
    for worker, users in (("steady", 1), ("stopped", 1), ("idle", 0)):
        merger.join(worker)
        merger.add(worker, 1, SecondCounts(0.0, 1.0, users))
    for number in (2, 3, 4):
        merger.add("steady", number, SecondCounts(number - 1, number, users=1))
    seconds = merger.pop_complete(2.6)
    merger.add("stopped", 3, SecondCounts(1.0, 3.0, users=1, standstills=[(1.2, 3.0)]))
    merger.lose("stopped")
    seconds += merger.pop_complete(4.6)
    assert [second.lacks_worker for second in seconds] == [False, True, False, True]
    assert seconds[2].standstills == [(1.2, 3.0)]


def test_the_seconds_that_a_worker_has_skipped_lack_it():
    merger = SecondsMerger(0.0)
    merger.join("worker")
    merger.add("worker", 1, SecondCounts(0.0, 1.0, users=1))
    merger.add("worker", 4, SecondCounts(1.0, 4.3, users=1, standstills=[(1.2, 4.3)]))
    assert [second.lacks_worker for second in merger.pop_complete(4.3)] == [False, True, True, False]


def test_a_master_that_stood_still_first_reads_what_its_workers_have_sent(monkeypatch):
    samples = []
    emitter = SampleEmitter(0.0, 0.0, samples.append, samples.append)
    emitter.join("worker")
    monkeypatch.setattr(merge, "now", lambda: 3.9)
    emitter.emit_complete()
    for number in (1, 2, 3):
        emitter.add("worker", number, SecondCounts(number - 1, number, users=1))
        emitter.emit_complete()
    assert [(sample.users, sample.lacks_worker) for sample in samples] == [(1, False)] * 3
