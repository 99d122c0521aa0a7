"""Whose copy of a key the read-back gets from each kind of system."""

import pytest

from confman_tui.checks.durability.replicas import ReplicaReader
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Status
from confman_tui.systems.registry import file_reference
from confman_tui.systems.vitals import Vitals
from tests.support.plugins import MINIMAL
from tests.support.scripted_nodes import A, B

LEADER_ONLY = """
    leader_only = True
"""
OWN_COPY = """
    def get_own_copy(self, key):
        return (yield Request("GET", f"/kv/{key}?stale")).json()["value"]
"""
VITALS = Vitals("", 7, 7)


class EchoingClient:
    """Stands for a `ClusterClient`. Each read returns the node that got it, and whether its own copy was requested."""

    key_by_key = False

    def __init__(self, system, vitals=VITALS):
        self.system = SYSTEMS[system]
        self._vitals = vitals

    async def status(self, node):
        return Status(False, True, 1, None, vitals=self._vitals)

    async def get_entry(self, node, namespace, key, value_bytes, *, local):
        return node, local


def plugin_with(methods, folder):
    path = folder / "store.py"
    path.write_text(MINIMAL + methods)
    return file_reference(path)


@pytest.mark.parametrize(
    ("system", "methods", "read", "own_copies", "may_lag"),
    [
        pytest.param("etcd", "", (B, False), True, False, id="etcd"),
        pytest.param("vault", "", (B, False), False, False, id="a plug-in that forwards reads"),
        pytest.param("", LEADER_ONLY, (A, False), False, False, id="only the leader serves"),
        pytest.param("", OWN_COPY, (B, True), True, True, id="a read of the own copy"),
        pytest.param("", LEADER_ONLY + OWN_COPY, (B, True), True, True, id="followers serve only their own copy"),
    ],
)
async def test_a_follower_is_read_from_its_own_copy_where_possible(
    system, methods, read, own_copies, may_lag, tmp_path
):
    reader = ReplicaReader(EchoingClient(system or plugin_with(methods, tmp_path)), leader_of=lambda: A)
    assert await reader.request_indexes([B]) == {B: VITALS}
    assert await reader.get_entry(B, "space", "key", 10) == read
    assert (reader.reads_own_copies, reader.copies_may_lag) == (own_copies, may_lag)


async def test_a_plugins_own_copy_is_read_even_without_indexes(tmp_path):
    reader = ReplicaReader(EchoingClient(plugin_with(OWN_COPY, tmp_path), vitals=None))
    assert await reader.request_indexes([B]) == {B: Vitals()}
    assert await reader.get_entry(B, "space", "key", 10) == (B, True)


async def test_without_a_known_leader_the_node_itself_is_read(tmp_path):
    reader = ReplicaReader(EchoingClient(plugin_with(LEADER_ONLY, tmp_path)))
    assert await reader.get_entry(B, "space", "key", 10) == (B, False)
