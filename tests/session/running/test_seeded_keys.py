"""When a run's reads are checked against the seeded values, and when a reset would hide their loss."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.session.running.seeded_keys import return_to_seeded_keys, value_check_mode
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.workload import OperationKind, Workload
from tests.support.recording_nodes import A
from tests.support.result_samples import settings_for

SEEDED_AT = 100.0
READS = Workload({OperationKind.GET: 1.0})


class RecordingDataset:
    seeded_at = SEEDED_AT
    has_keys_of_runs = True
    did = "nothing"

    def __init__(self, checked_until):
        self.seeds_checked_until = checked_until

    async def reset(self):
        self.did = "seeded again"

    async def remove_keys_of_runs(self):
        self.did = "kept the seeded keys"


def cluster_with(fault_at=None, election_at=None, open_election_at=None, absent_at=None, checked_until=0.0):
    incidents = SimpleNamespace(
        faults=[Fault(FaultKind.KILL, A, fault_at)] if fault_at else [],
        elections=[SimpleNamespace(origin=election_at)] if election_at else [],
        current_election=lambda: open_election_at and SimpleNamespace(origin=open_election_at),
        restarts=SimpleNamespace(detector=SimpleNamespace(last_absent_at=absent_at)),
    )
    return SimpleNamespace(dataset=RecordingDataset(checked_until), incidents=incidents, node_monitor=None)


@pytest.mark.parametrize(
    ("settings", "times", "did"),
    [
        ({}, {}, "seeded again"),
        ({}, {"fault_at": 101.0}, "kept the seeded keys"),
        ({}, {"election_at": 101.0}, "kept the seeded keys"),
        ({}, {"open_election_at": 101.0}, "kept the seeded keys"),
        ({}, {"absent_at": 101.0}, "kept the seeded keys"),
        ({}, {"fault_at": 99.0, "election_at": 99.0, "absent_at": 99.0}, "seeded again"),
        ({}, {"fault_at": 101.0, "checked_until": 102.0}, "seeded again"),
        ({"no_cleanup": True}, {}, "nothing"),
        ({"read_only": True}, {}, "nothing"),
    ],
)
async def test_seeded_keys_are_not_written_again_after_a_disturbance_that_no_check_followed(settings, times, did):
    cluster = cluster_with(**times)
    session = SimpleNamespace(
        settings=replace(settings_for("results"), **settings), cluster=cluster, report_phase=lambda *_: None
    )
    await return_to_seeded_keys(session)
    assert cluster.dataset.did == did


@pytest.mark.parametrize(
    ("workload", "read_only", "maybe_overwritten", "is_checked"),
    [
        pytest.param(READS, False, False, True, id="seeded keys"),
        pytest.param(READS, True, False, False, id="the user's keys"),
        pytest.param(READS, False, True, False, id="after a locustfile"),
        pytest.param(Workload({OperationKind.GET: 1.0}, keys=10), False, True, True, id="the workload's own keys"),
    ],
)
def test_values_are_checked_only_if_every_write_to_their_keys_is_known(
    workload, read_only, maybe_overwritten, is_checked
):
    cluster = SimpleNamespace(dataset=SimpleNamespace(maybe_overwritten=maybe_overwritten))
    session = SimpleNamespace(settings=replace(settings_for("results"), read_only=read_only), cluster=cluster)
    assert (value_check_mode(session, workload) != "off") is is_checked
