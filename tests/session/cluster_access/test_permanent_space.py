"""What stays on a node's disk for good, by system, value size and payload kind."""

from dataclasses import replace

import pytest

from confman_tui.measurement.plan import RunPlan
from confman_tui.session.cluster_access.permanent_space import PermanentSpace
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.scenarios import Target
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems import CONFMAN, ETCD

BLOB = 65536
KEEPS_ALL = replace(ETCD.facts, keeps_values_from=1)


def plan(size, kind=PayloadKind.RANDOM, mix=None):
    workload = Workload(mix or {OperationKind.PUT: 1.0})
    return RunPlan(
        scenario="w",
        users=1,
        duration_s=1.0,
        target=Target.LEADER,
        workload=workload,
        payload_bytes=size,
        payload_kind=kind,
        namespaces=(),
        keys=(),
        api_key="",
    )


@pytest.mark.parametrize(
    ("facts", "run", "stays"),
    [
        (CONFMAN.facts, plan(BLOB), 10 * BLOB),
        (CONFMAN.facts, plan(BLOB - 1), 0),
        (CONFMAN.facts, plan(BLOB, PayloadKind.SAME), BLOB),
        (CONFMAN.facts, plan(BLOB, mix={OperationKind.OVERWRITE: 1.0, OperationKind.DELETE: 1.0}), 5 * BLOB),
        (CONFMAN.facts, plan(BLOB, mix={OperationKind.GET: 1.0}), 0),
        (ETCD.facts, plan(BLOB), 0),
        (KEEPS_ALL, plan(100, PayloadKind.SAME), 1000),
    ],
)
def test_ten_writes(facts, run, stays):
    assert PermanentSpace(facts, print).bytes_of_writes(run, 10) == stays


@pytest.mark.parametrize(("own_cluster", "notices"), [(True, 2), (False, 0)])
def test_seeding_alone_is_announced_and_reported_unless_the_cluster_is_temporary(own_cluster, notices):
    said = []
    space = PermanentSpace(CONFMAN.facts, lambda text, level: said.append(text))
    space.matters = own_cluster
    space.add_seeded(16, {BLOB: 1.0})
    space.report_what_stays()
    assert ["1 MB" in text for text in said] == [True] * notices
