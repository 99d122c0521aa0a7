"""What is removed when a session ends, and what the user is told stays behind."""

from types import SimpleNamespace

import pytest

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.clock import now
from confman_tui.core.errors import EXIT_DATA_LEFT_BEHIND, ClusterError
from confman_tui.core.tiers import TIERS
from confman_tui.faults.fault_log import FaultLog
from confman_tui.faults.lifecycle import FaultDuration
from confman_tui.session.cleanup import clean_up, impaired_nodes_text, leftover_data_text
from confman_tui.session.shutdown_deadline import ShutdownDeadline
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.systems import ETCD
from tests.support.recording_nodes import NODES, A, view_of


class RecordingDataset:
    tier = TIERS["small"]
    namespaces = ("bench-small-000",)
    settings = SimpleNamespace(election_wait_s=0.0)

    def __init__(self, *, dirty=True, refuses=False):
        self.dirty = dirty
        self.claim = self
        self.did = []
        self._refuses = refuses

    async def release(self):
        self.did.append("release")

    async def clean(self):
        if self._refuses:
            raise ClusterError("permission denied")
        self.did.append("clean")
        self.dirty = False


def connection_to(dataset, *, is_temporary=False):
    client = SimpleNamespace(key_by_key=False)
    monitor = SimpleNamespace(facts=ETCD.facts, write_endpoint=lambda: A)
    return SimpleNamespace(dataset=dataset, data_is_temporary=is_temporary, client=client, system=ETCD, monitor=monitor)


async def finding_of_cleanup(connection, *, keep=False):
    return await clean_up(connection, lambda event: None, now, ShutdownDeadline(now), 60, keep=keep, interrupted=False)


@pytest.mark.parametrize(
    ("dirty", "keep", "is_temporary", "did"),
    [
        pytest.param(True, False, False, ["clean"], id="our data"),
        pytest.param(True, True, False, ["release"], id="kept"),
        pytest.param(False, False, False, [], id="nothing is ours"),
        pytest.param(True, False, True, [], id="it goes with the demo cluster"),
    ],
)
async def test_data_is_removed_only_if_it_is_ours_and_not_to_be_kept(dirty, keep, is_temporary, did):
    dataset = RecordingDataset(dirty=dirty)
    connection = connection_to(dataset, is_temporary=is_temporary)
    assert bool(leftover_data_text(connection)) is (dirty and not is_temporary)
    assert await finding_of_cleanup(connection, keep=keep) is None
    assert dataset.did == did


async def test_a_cleanup_that_the_cluster_refuses_has_its_exit_code():
    finding = await finding_of_cleanup(connection_to(RecordingDataset(refuses=True)))
    assert finding.exit_code == EXIT_DATA_LEFT_BEHIND


def undo(**command):
    return Fault(FaultKind.RESTART, A, 101.0, command=FaultCommand("start", **command))


LIMITED = {"time_limit": FaultDuration(5.0)}


@pytest.mark.parametrize(
    ("kind", "state", "said"),
    [
        ("pause", {}, "is still paused and is being restored"),
        ("pause", {"undo_applied": True}, ""),
        ("pause", {"no_effect_reason": "it runs", "is_signalled_pause": True}, ""),
        ("isolate", {"no_effect_reason": "polls show nothing"}, "is still isolated and is being restored"),
        ("kill", {}, "is left down"),
        ("kill", LIMITED, "is still down and is being restored"),
        ("kill", {**LIMITED, "undo_error": "no such container"}, "is left down"),
        ("kill", {"no_effect_reason": "it responds"}, ""),
        ("kill", {"returned_early_at": 101.0}, ""),
        ("kill", {"recovered_at": 101.0}, ""),
        ("kill", {"undo": undo(returned=102.0)}, ""),
        ("kill", {"undo": undo(returned=102.0, problem="ended with code 1")}, "is left down"),
        ("kill", {**LIMITED, "undo": undo()}, "is still down and is being restored"),
    ],
)
def test_a_users_node_is_named_unless_its_fault_is_known_to_be_over(kind, state, said):
    log = FaultLog(view_of(NODES, NODES))
    log.record(Fault(FaultKind(kind), A, 100.0))
    for name, value in state.items():
        setattr(log.cycles[0], name, value)
    injector = SimpleNamespace(
        log=log,
        fault_methods=FaultInjectionMethods(commands={FaultKind.RESTART: "start {port}"}),
        external_nodes=None,
        is_guarded=lambda kind: True,
        is_restart_permitted=lambda node: False,
        recovery_advice=lambda cycle: "advice",
    )
    assert impaired_nodes_text(injector).removeprefix(f"{A} ").partition(" (")[0] == said
