"""Whatever a node answers, each request ends with an answer or an error in words, and the API key goes nowhere else."""

import asyncio
import json
from collections.abc import Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

import psutil
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from confman_tui.clients import bounds
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.leader_requests import LeaderRequests
from confman_tui.core.errors import ConfmanTuiError
from confman_tui.systems.interface import Access, Account
from confman_tui.workloads.data.claims import tier_owners
from confman_tui.workloads.data.removal import take_inventory
from confman_tui.workloads.data.seeding import reset_to_seeded
from tests.support.hostile_node import Reply, bomb, hostile
from tests.support.keys import ADMIN
from tests.support.polls import poll_once
from tests.support.stepped_loop import run_stepped
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.heavy

LIMIT_S = 0.2
GROWTH = 200 << 20
"""Bytes by which this process may grow over thousands of answers."""

JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=10), inner, max_size=4),
    max_leaves=10,
)
TEXT = st.text(max_size=12) | st.sampled_from(["n", "k", "v", "bench-small-000", "x" * 100_000])
ENTRY = st.fixed_dictionaries(
    {}, optional=dict.fromkeys(("namespace", "ns", "path", "key", "value", "title", "owner"), TEXT | JSON)
)
CLUSTER = st.fixed_dictionaries(
    {}, optional={"cluster": st.fixed_dictionaries({}, optional=dict.fromkeys(("role", "leader", "term"), TEXT | JSON))}
)
NUMBER = st.sampled_from(["1", "0", "-1", "9" * 30]) | JSON
CODED = st.sampled_from(["bi9r", "dg==", "/w==", "!", "n/k"]) | JSON
PAIRS = st.lists(st.fixed_dictionaries({}, optional=dict.fromkeys(("key", "value", "Key", "Value"), CODED)), max_size=3)
"""Entries of etcd and of Consul."""
OF_ETCD = st.fixed_dictionaries(
    {"header": st.fixed_dictionaries({}, optional=dict.fromkeys(("member_id", "revision"), NUMBER)) | JSON},
    optional={
        **dict.fromkeys(("leader", "raftTerm", "code"), NUMBER),
        **dict.fromkeys(("version", "token", "message"), TEXT | st.just("etcdserver: invalid auth token")),
        "kvs": PAIRS | JSON,
        "responses": st.lists(NUMBER.map(lambda count: {"response_range": {"count": count}}) | JSON, max_size=5),
    },
)
ACCESSES = st.sampled_from([Access(), Access(), Access("etcd"), Access("etcd", Account("u", ADMIN)), Access("consul")])
BODIES = (
    st.binary(max_size=300)
    | st.one_of(JSON, ENTRY, CLUSTER, OF_ETCD, PAIRS, st.lists(ENTRY, max_size=5)).map(
        lambda one: json.dumps(one).encode()
    )
    | st.sampled_from([b"", b"[", b"[" * 50_000, b"[" + b"1" * 6000, b'[{"value":"' + b"x" * (3 << 20)])
)
FOREVER = st.sampled_from(
    [(b"", 0.0), (b" ", 0.05), (b"[", 0.05), (b"x" * 65536, 0.0), (b',{"path":"n","key":"k","value":"v"}' * 99, 0.0)]
)
"""What is sent again and again, and every how many seconds. Single bytes are waited for: the loop's time moves only
when nothing else is to do."""
LOCATIONS = st.sampled_from(["{self}/x", "{other}/x", "{foreign}/x", "//{foreign}/x", "/x", "\\\\{foreign}"]) | st.text(
    st.characters(codec="latin-1", exclude_characters="\r\n\x00"), max_size=40
)
HEADERS = st.fixed_dictionaries(
    {},
    optional={
        "Location": LOCATIONS,
        "Content-Encoding": st.sampled_from(["gzip", "identity", "br", "x"]),
        "Content-Type": st.sampled_from(["application/json", "text/html"]),
        "Retry-After": st.sampled_from(["0", "-1", "1e9"]),
        "Set-Cookie": st.just("a=b"),
    },
)
RAW = st.none() | st.none() | st.none() | st.binary(max_size=100) | st.just(b"HTTP/1.1 200 OK\r\nX: " + b"x" * 200_000)


def _reply(endless, **more):
    return Reply(forever=endless[0], every_s=endless[1], **more)


REPLIES = st.builds(
    _reply,
    endless=FOREVER,
    status=st.sampled_from([200, 200, 204, 307, 307, 302, 308, 404, 503, 500, 100, 101, 304, 999]),
    headers=HEADERS,
    body=BODIES,
    length=st.none() | st.integers(0, 400) | st.just(1 << 40),
    hang_up=st.booleans(),
    raw=RAW,
) | st.builds(bomb, st.just(4))

Ask = Callable[[ClusterClient, str], Awaitable[Any]]


async def _each(client, node):
    async for _ in client.each_entry(node, "n"):
        pass


async def _remember(client, node):
    keys = [("bench-small-000", "k")]
    stop = asyncio.Event()
    asyncio.get_running_loop().call_later(LIMIT_S, stop.set)
    await reset_to_seeded(client, lambda: node, ("bench-small-000",), keys, 1024, lambda done, total: None, stop)


ASKS: list[Ask] = [
    lambda client, node: client.put_entry(node, "n", "k", "v"),
    lambda client, node: client.get_entry(node, "n", "k", 1024),
    lambda client, node: client.delete_entry(node, "n", "k"),
    lambda client, node: client.list_namespaces(node),
    lambda client, node: client.list_entries(node, "n"),
    lambda client, node: client.count_entries(node, ["n"]),
    lambda client, node: client.attempt_put(node, "n", "k", "v", LIMIT_S),
    lambda client, node: take_inventory(client, node),
    lambda client, node: tier_owners(client, node, ["small"]),
    lambda client, node: LeaderRequests(lambda: node, stall_timeout_s=LIMIT_S).run_on_leader(
        lambda leader: client.put_namespace(leader, "n")
    ),
    lambda client, node: poll_once((node,), deadline_s=LIMIT_S),
    lambda client, node: client.status(node),
    lambda client, node: client.database_usage(node),
    lambda client, node: client.members(node),
    _each,
    _remember,
]


@asynccontextmanager
async def _scene(replies, light, access):
    """A node that gives these answers in turn, the last one again and again, beside another and a foreign server."""
    left = list(replies)
    places: dict[str, str] = {}

    def choose(_):
        reply = left.pop(0) if len(left) > 1 else left[0]
        headers = dict(reply.headers)
        for name, url in places.items():
            if "Location" in headers:
                headers["Location"] = headers["Location"].replace(name, url)
        return Reply(
            reply.status, headers, reply.body, reply.forever, reply.every_s, reply.length, reply.hang_up, reply.raw
        )

    async with hostile(choose) as node, hostile(choose) as other, hostile(Reply()) as foreign:
        places |= {"//{foreign}": foreign.url[5:], "{self}": node.url, "{other}": other.url, "{foreign}": foreign.url}
        nodes = (node.url, other.url)
        async with ClusterClient(ADMIN, nodes=nodes, timeout_s=LIMIT_S, light=light, access=access) as client:
            yield client, node.url
        assert foreign.server.connections == 0


async def _ask(ask, replies, light, access):
    shown = "an answer"
    async with asyncio.timeout(DEADLINE_S), _scene(replies, light, access) as (client, node):
        try:
            await ask(client, node)
        except ConfmanTuiError as error:
            shown = str(error)
    assert shown.isprintable()
    assert ADMIN not in shown


@pytest.fixture
def small(monkeypatch):
    """Bounds that are reached sooner."""
    monkeypatch.setattr(bounds, "MAX_STREAMED_LIST_BYTES", 2 << 20)
    monkeypatch.setattr(bounds, "MAX_BUFFERED_BYTES", 1 << 20)
    monkeypatch.setattr("confman_tui.workloads.data.seeding._STOP_GRACE_S", LIMIT_S)


@pytest.mark.usefixtures("small")
def test_any_answer_is_accepted_or_refused():
    ignored = [HealthCheck.too_slow, HealthCheck.data_too_large, HealthCheck.function_scoped_fixture]

    @settings(max_examples=100, deadline=None, suppress_health_check=ignored)
    @given(st.sampled_from(ASKS), st.lists(REPLIES, min_size=1, max_size=3), st.booleans(), ACCESSES)
    def any_answer_is_accepted_or_refused(ask, replies, light, access):
        run_stepped(_ask(ask, replies, light, access))

    process = psutil.Process()
    before = process.memory_info().rss
    any_answer_is_accepted_or_refused()
    assert process.memory_info().rss - before < GROWTH
