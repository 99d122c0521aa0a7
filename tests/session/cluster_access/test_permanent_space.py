"""What stays on a node's disk for good, by system, value size and payload kind."""

from dataclasses import replace

import pytest

from confman_tui.measurement.plan import RunPlan
from confman_tui.session.cluster_access.permanent_space import PermanentSpace
from confman_tui.session.running.planning import max_writes
from confman_tui.settings.payload_kinds import PayloadKind
from confman_tui.settings.scenarios import CATALOGUE, Target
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


@pytest.mark.parametrize(
    ("run", "values"),
    [
        (plan(1000), 10),
        (plan(1000, PayloadKind.SAME), 10),
        (plan(1000, mix={OperationKind.OVERWRITE: 1.0, OperationKind.GET: 9.0}), 20),
        (plan(1000, mix={OperationKind.OVERWRITE: 1.0, OperationKind.DELETE: 1.0}), 15),
    ],
)
def test_an_audit_trail_keeps_the_old_and_new_values_of_ten_writes(run, values):
    space = PermanentSpace(CONFMAN.facts, print, lambda: True)
    assert space.bytes_of_writes(run, 10) == 10 * 100 + values * 1000
    assert space.bytes_of_writes(run, 10, with_trail=False) == 0


@pytest.mark.parametrize(("payload_bytes", "warnings"), [(1024, 0), (3 * 1024, 1)])
def test_the_default_suite_leaves_too_little_in_an_audit_trail_for_a_warning(payload_bytes, warnings):
    said = []
    space = PermanentSpace(CONFMAN.facts, lambda text, level: said.append(text), lambda: True)
    stays = space.bytes_of_values(100, {payload_bytes: 1.0})
    for scenario in (scenario for scenario in CATALOGUE if scenario.in_suite):
        run = replace(
            plan(payload_bytes), workload=scenario.workload, users=scenario.users, duration_s=scenario.duration_s
        )
        stays += space.bytes_of_writes(run, max_writes(run, 0.0))
    space.warn(stays, avoidable=True)
    assert len(said) == warnings
    assert "--payload-kind" not in "".join(said)


@pytest.mark.parametrize(("own_cluster", "notices"), [(True, 2), (False, 0)])
def test_seeding_alone_is_announced_and_reported_unless_the_cluster_is_temporary(own_cluster, notices):
    said = []
    space = PermanentSpace(CONFMAN.facts, lambda text, level: said.append(text))
    space.matters = own_cluster
    space.add_seeded(16, {BLOB: 1.0})
    space.report_what_stays()
    assert ["1 MB" in text for text in said] == [True] * notices
