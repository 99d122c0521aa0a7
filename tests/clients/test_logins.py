"""Polls and requests that need a login, as in etcd 3.6, while members are cut off or restart. Time is simulated."""

import asyncio
import json
from contextlib import asynccontextmanager, suppress

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.policy import LOGIN_PATIENCE_S
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.polling import Poller
from confman_tui.cluster.states import NodeState
from confman_tui.cluster.view import ViewMachine
from confman_tui.systems import ETCD
from confman_tui.systems.interface import Access, Account
from tests.support.hostile_servers import http
from tests.support.simulation.loop import simulated_now

pytestmark = pytest.mark.usefixtures("simulation")
LOGIN_S = 0.08
POLL_S = 0.05


def error(status, message):
    return status, {"code": 2, "message": f"etcdserver: {message}"}


class Member:
    """Responds as was recorded of etcd 3.6.14 and 3.7.1 with users on. Member 1 leads."""

    def __init__(self, number, members, issued):
        self.number = number
        self.members = members
        self.issued = issued
        self.tokens = set()
        self.is_cut_off = False
        self.has_leader = True
        self.is_learner = False
        self.is_etcd = True
        self.logins = 0

    async def serve(self, reader, writer):
        with suppress(EOFError, OSError):
            while True:
                first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
                headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
                body = await reader.readexactly(int(headers["content-length"]))
                status, response = await self.respond(first.split()[1], headers, json.loads(body))
                writer.write(http(status, json.dumps(response).encode()))

    async def respond(self, path, headers, body):
        self.logins += "auth" in path
        if not self.is_etcd:
            return 404, {}
        if "grpc-metadata-hasleader" in headers and not self.has_leader:
            return error(503, "no leader")
        if "auth" in path:
            return await self.log_in(body["password"])
        if (token := headers.get("authorization")) is None:
            return error(400, "user name is empty")
        if token not in self.tokens:
            await asyncio.sleep(7 if self.is_cut_off else 0)
            return error(401, "invalid auth token")
        leader = "1" if self.has_leader else "0"
        return 200, {"header": {"member_id": str(self.number)}, "version": "3.6.14", "leader": leader, "raftTerm": "5"}

    async def log_in(self, password):
        if self.is_learner:
            return error(503, "rpc not supported for learner")
        await asyncio.sleep(7 if self.is_cut_off else LOGIN_S)
        if self.is_cut_off:
            return error(503, "request timed out")
        if password != "right":
            return error(400, "authentication failed, invalid user ID or password")
        self.issued.append(token := f"token.{len(self.issued)}")
        for member in self.members:
            if not member.is_cut_off:
                member.tokens.add(token)
        return 200, {"token": token}


class Cluster:
    def __init__(self):
        self.members = []
        self.issued = []
        self.members += [Member(number, self.members, self.issued) for number in (1, 2, 3)]
        self.polls = []

    @asynccontextmanager
    async def polled(self, password="right", order=(0, 1, 2)):
        servers = [await asyncio.start_server(member.serve, "127.0.0.1", 0) for member in self.members]
        self.urls = [f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}" for server in servers]
        nodes = [self.urls[place] for place in order]
        self.machine = ViewMachine(self.urls)
        access = Access("etcd", Account("bench", password))
        async with ClusterClient("", nodes=nodes, access=access, light=True) as self.client:
            poller = Poller(
                nodes, self.take, poll_s=POLL_S, clock=simulated_now, system=ETCD, logins=self.client.logins
            )
            poller.start()
            try:
                yield
            finally:
                await poller.stop()

    def take(self, poll):
        self.polls.append(poll)
        self.machine.apply(poll)

    def states(self):
        return [node.state for node in self.machine.view(simulated_now()).nodes]

    def was_denied(self):
        return any(poll.kind is PollKind.DENIED for poll in self.polls)


@pytest.fixture
def cluster(monkeypatch):
    monkeypatch.setattr("confman_tui.clients.policy.Credentials.__init__.__defaults__", (simulated_now,))
    return Cluster()


@pytest.mark.parametrize("has_noticed", [True, False])
async def test_a_cut_off_member_that_is_asked_first_holds_up_no_other(cluster, has_noticed):
    cut = cluster.members[2]
    cut.is_cut_off = True
    cut.has_leader = not has_noticed
    async with cluster.polled(order=(2, 1, 0)):
        await asyncio.sleep(3 * LOGIN_S + (0 if has_noticed else LOGIN_PATIENCE_S))
        assert cluster.states()[:2] == [NodeState.LEADER, NodeState.FOLLOWER]
        await asyncio.sleep(3)
        assert cluster.states()[2] is (NodeState.NOT_READY if has_noticed else NodeState.SILENT)
        cut.has_leader = False
        await asyncio.sleep(1)
        assert cluster.states()[2] is NodeState.NOT_READY
        cut.is_cut_off = False
        cut.has_leader = True
        cut.tokens.update(cluster.issued)
        await asyncio.sleep(2 * POLL_S)
        assert cluster.states()[2] is NodeState.FOLLOWER
    assert not cluster.was_denied()
    assert len(cluster.issued) <= 2


@pytest.mark.heavy
async def test_members_without_a_leader_get_no_login_and_their_unknown_term_resets_none(cluster):
    async with cluster.polled():
        await asyncio.sleep(1)
        for member in cluster.members:
            member.has_leader = False
            member.tokens.clear()
        await asyncio.sleep(10)
        view = cluster.machine.view(simulated_now())
    assert cluster.states() == [NodeState.NOT_READY] * 3
    assert (view.leader, view.term, cluster.machine.has_status) == (None, 5, False)
    assert [node.term for node in view.nodes] == [None] * 3
    assert sum(member.logins for member in cluster.members) == 1


async def test_logins_that_hang_are_no_denial(cluster):
    for member in cluster.members:
        member.is_cut_off = True
    async with cluster.polled():
        await asyncio.sleep(20)
    assert {poll.kind for poll in cluster.polls} == {PollKind.TIMEOUT}


@pytest.mark.parametrize("is_learner", [False, True])
async def test_a_restarted_member_is_seen_after_one_login_however_many_old_tokens_there_are(cluster, is_learner):
    cluster.members[2].is_learner = is_learner
    async with cluster.polled():
        await asyncio.sleep(1)
        for restarted in (1, 2, 1, 2, 2):
            cluster.members[restarted].tokens.clear()
            began = simulated_now()
            await asyncio.sleep(0.5)
            seen = next(poll for poll in cluster.polls if poll.node == cluster.urls[restarted] and poll.sent > began)
            assert seen.ready
            assert seen.sent - began < 2 * POLL_S + LOGIN_S
    assert not cluster.was_denied()
    assert len(cluster.issued) == 6


async def test_a_wrong_password_is_denied_at_once_and_tried_ever_less_often(cluster):
    async with cluster.polled("wrong"):
        await asyncio.sleep(2 * LOGIN_S)
        assert cluster.states() == [NodeState.DENIED] * 3
        await asyncio.sleep(60)
    assert {poll.kind for poll in cluster.polls} == {PollKind.DENIED}
    assert sum(member.logins for member in cluster.members) <= 6


async def test_a_member_that_accepts_no_token_gets_few_logins(cluster):
    class Forgetful(set):
        def add(self, token):
            pass

    cluster.members[2].tokens = Forgetful()
    async with cluster.polled():
        await asyncio.sleep(20)
    assert cluster.states() == [NodeState.LEADER, NodeState.FOLLOWER, NodeState.DENIED]
    assert len(cluster.issued) <= 11


async def test_a_login_moves_only_to_nodes_that_have_asked_for_one(cluster):
    stranger, other, learner = cluster.members
    stranger.is_etcd = False
    learner.is_learner = True
    async with cluster.polled(order=(0, 2, 1)):
        await asyncio.sleep(1)
        learner.tokens.clear()
        assert (await cluster.client.status(cluster.urls[2])).ready
    assert (stranger.logins, other.logins) == (0, 2)
