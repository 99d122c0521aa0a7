"""Runs stay below a node's limit of connections from one address, so that they lock nobody out."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.session.cluster_access.connection_limit import ConnectionLimit
from confman_tui.settings.scenarios import ReadRouting, Routing, Target
from confman_tui.systems import SYSTEMS
from tests.support.load_runs import plan

LIMIT = ConnectionLimit(200, "http_max_conns_per_client")
TO_THE_LEADER = replace(plan(), request_timeout_s=10.0)
TO_ALL_NODES = replace(TO_THE_LEADER, target=Target.ANY)
READS = replace(plan(write_share=0.0, target=Target.ANY), request_timeout_s=10.0)


@pytest.mark.parametrize(
    ("connections", "timeout_s", "streams", "users"),
    [
        (200, 10.0, 0, 40),
        (200, 2.0, 0, 10),
        (200, 30.0, 0, 120),
        (200, 10.0, 30, 30),
        (50, 10.0, 0, 10),
        (50, 0.1, 0, 1),
    ],
)
def test_a_user_counts_once_for_each_request_that_a_stalled_leader_may_hold(connections, timeout_s, streams, users):
    assert ConnectionLimit(connections, "").safe_users(timeout_s, streams) == users


@pytest.mark.parametrize(
    ("run", "stalls", "streams", "most_users"),
    [
        pytest.param(TO_THE_LEADER, False, 0, 170, id="30 stay free"),
        pytest.param(TO_THE_LEADER, False, 20, 150, id="beside watchers"),
        pytest.param(TO_THE_LEADER, True, 0, 40, id="with a pause"),
        pytest.param(TO_THE_LEADER, True, 30, 30, id="with a pause and watchers"),
        pytest.param(TO_ALL_NODES, False, 0, 340, id="spread over all nodes but one"),
        pytest.param(TO_ALL_NODES, True, 0, 80, id="spread, with a pause"),
        pytest.param(replace(TO_ALL_NODES, routing=Routing.ROUND_ROBIN), False, 0, 170, id="each user on each node"),
        pytest.param(READS, False, 0, 340, id="spread reads"),
        pytest.param(replace(READS, reads=ReadRouting.LEADER), False, 0, 170, id="reads from the leader"),
    ],
)
def test_one_user_more_than_three_nodes_can_take_is_refused(run, stalls, streams, most_users):
    LIMIT.check(replace(run, users=most_users), 3, stalls=stalls, stream_connections=streams)
    with pytest.raises(UsageError, match=f"use at most {most_users},"):
        LIMIT.check(replace(run, users=most_users + 1), 3, stalls=stalls, stream_connections=streams)


@pytest.mark.parametrize(("users", "warns"), [(40, False), (41, True)])
def test_a_run_that_would_exceed_the_limit_only_in_a_stall_gets_a_warning(users, warns):
    assert bool(LIMIT.check(replace(TO_THE_LEADER, users=users), 3, stalls=False)) is warns


def test_watchers_and_leases_that_leave_no_connection_for_a_user_are_refused():
    one_user = replace(TO_THE_LEADER, users=1)
    LIMIT.check(one_user, 3, stalls=False, stream_connections=169)
    with pytest.raises(UsageError, match="watchers and leases need 170"):
        LIMIT.check(one_user, 3, stalls=False, stream_connections=170)


@pytest.mark.parametrize(
    ("system", "reported", "override", "connections"),
    [
        pytest.param("consul", [300, 250, 400], None, 250, id="the lowest"),
        pytest.param("consul", [0, 300, "down"], None, 300, id="of those that have one"),
        pytest.param("consul", [None, "down"], None, 200, id="the default"),
        pytest.param("consul", [0, 0], None, None, id="switched off"),
        pytest.param("consul", [100], 900, 900, id="--max-connections"),
        pytest.param("etcd", [None], None, None, id="no limit"),
    ],
)
async def test_the_limit_is_the_lowest_that_a_node_reports(system, reported, override, connections):
    async def status(node):
        if reported[node] == "down":
            raise ClusterError("connection refused")
        return SimpleNamespace(connection_limit=reported[node])

    client = SimpleNamespace(system=SYSTEMS[system], status=status)
    limit = await ConnectionLimit.read(client, range(len(reported)), override)
    assert (limit and limit.connections) == connections
