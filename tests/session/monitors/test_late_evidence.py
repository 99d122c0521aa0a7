"""A diagnosis follows its evidence until a deadline, in bounded memory."""

import errno
import os
import pickle
from dataclasses import replace

import pytest

from confman_tui.clients.http_failures import classify
from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.downtime.write_window import DowntimeKind, DowntimeReason, WriteWindow
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.evidence.log import MAX_CHANGES_PER_NODE
from confman_tui.printing.event_text import log_line_of
from confman_tui.results.timeline.run_timeline import RunTimeline
from confman_tui.session.events import (
    ElectionEventsAdded,
    EvidenceRecorded,
    WindowClosed,
)
from confman_tui.session.monitors.election_records import ElectionRecords
from tests.support.observed_election import NAMES, ORIGIN, A, B, C, ObservedElection


def stale_leader():
    """Return an election whose old leader goes on claiming to lead, and the records that have reported it."""
    seen = ObservedElection(fault=None, system="etcd")
    seen.poll(0.05, B, "leader", 3, B)
    seen.poll(2, C, "follower", 3, B)
    records = ElectionRecords(seen.sources)
    election = records.of_finished(seen.election(0.05), ())
    assert election.diagnosis.causes == ("leader_cut_off", "slow_disk", "other")
    return seen, records, election


@pytest.mark.parametrize(("after_s", "causes"), [(25, [("slow_disk",)]), (35, [])])
def test_late_evidence_changes_a_diagnosis_until_the_deadline(after_s, causes):
    seen, records, election = stale_leader()
    seen.scrape(after_s, A, flushes=Durations(1, 1000.0 * after_s, 8192.0, 1000.0 * after_s))
    updates = records.updates([election], None, (), ORIGIN + after_s)
    assert [found.election.diagnosis.causes for found in updates if isinstance(found, ElectionEventsAdded)] == causes
    assert any(isinstance(found, EvidenceRecorded) for found in updates) == (not causes)


def test_a_long_storm_needs_no_more_memory_than_a_short_one_and_its_evidence_is_limited():
    seen, _, election = stale_leader()
    sizes = []
    for second in range(3, 1_200):
        seen.poll(second, C, "not_ready", second)
        seen.scrape(second, A, flushes=Durations(1, 1.0, 1.0, 1.0))
        seen.sources.forget_before(ORIGIN)
        if second in (700, 1_199):
            sizes.append(len(pickle.dumps(seen.sources._evidence)))
    assert sizes[1] < 1.05 * sizes[0]
    evidence = seen.sources.evidence_of(election, ORIGIN + 1_200)
    assert len(evidence.polls) <= MAX_CHANGES_PER_NODE + 4
    assert diagnose(evidence).causes[0] == "leader_cut_off"


def test_downtime_without_an_election_is_diagnosed_once_its_metrics_can_have_come():
    seen = ObservedElection(fault=None, system="Confman")
    records = ElectionRecords(seen.sources)
    window = WriteWindow(ORIGIN, ORIGIN + 10, 0.0, reason=DowntimeReason(DowntimeKind.SLOW, timeout_s=2.0))
    assert records.updates([], None, [window], ORIGIN + 10.2) == []
    seen.scrape(10.5, A, flushes=Durations(1, 10_000.0, 10_000.0, 10_000.0))
    (update,) = records.updates([], None, [window], ORIGIN + 12)
    assert (update.diagnosis.causes, update.diagnosis.node) == (("slow_disk",), A)
    assert "--request-timeout" not in log_line_of(update, NAMES, (), ORIGIN + 12).text
    timeline = RunTimeline()
    for event in (WindowClosed(window), update):
        timeline.add_event(event)
    assert [outage.diagnosis for outage in timeline.outages(ORIGIN, ORIGIN + 20)] == [update.diagnosis]
    short = replace(window, end=ORIGIN + 1.9)
    assert ElectionRecords(seen.sources).updates([], None, [short], ORIGIN + 13, is_concluding=True) == []


@pytest.mark.parametrize(("error", "cause"), [(errno.EHOSTUNREACH, "leader_silent"), (errno.EINVAL, "unknown")])
def test_a_leader_whose_host_is_gone_is_silent(error, cause):
    seen = ObservedElection(fault=None, system="Consul")
    _, detail = classify(OSError(error, os.strerror(error)))
    seen.poll(0.05, A, "wrong", detail=detail)
    seen.poll(1.5, B, "leader", 3, B)
    assert seen.election(1.5).diagnosis.causes == (cause,)
