"""The relay's process between plain sockets that stand for etcd's members."""

import contextlib
import os
import socket
import time

import psutil
import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.etcd_links import EtcdLinks
from confman_tui.launch.relay import MAX_BUFFERED_BYTES
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.heavy
A, B, C = MEMBERS = ("node-1", "node-2", "node-3")
RTT_S = 0.05


@pytest.fixture
def network(tmp_path, monkeypatch):
    """The links, and a function that connects two members and returns both ends."""
    monkeypatch.chdir(tmp_path)
    links, listeners = EtcdLinks(tmp_path, MEMBERS, RTT_S), {}
    with contextlib.ExitStack() as stack:
        stack.callback(links.close)
        links.start_relay()
        for member in MEMBERS:
            (tmp_path / member).mkdir()
            links.create_peer_symlinks(member)
            listeners[member] = stack.enter_context(socket.socket(socket.AF_UNIX))
            listeners[member].bind(f"{member}/{member}:0")
            listeners[member].listen()
            listeners[member].settimeout(DEADLINE_S)

        def connect(caller, callee):
            near = stack.enter_context(socket.socket(socket.AF_UNIX))
            near.connect(f"{caller}/{callee}:0")
            far = stack.enter_context(listeners[callee].accept()[0])
            for end in (near, far):
                end.settimeout(DEADLINE_S)
            return near, far

        yield links, connect


def transit_s(sender, receiver):
    began = time.monotonic()
    sender.sendall(b"x")
    assert receiver.recv(1) == b"x"
    return time.monotonic() - began


def has_data(end):
    end.setblocking(False)
    try:
        return bool(end.recv(1, socket.MSG_PEEK))
    except BlockingIOError:
        return False
    finally:
        end.settimeout(DEADLINE_S)


def test_each_direction_takes_half_the_round_trip_and_slow_adds_to_one(network):
    links, connect = network
    a, b = connect(A, B)
    assert min(transit_s(a, b), transit_s(b, a)) >= RTT_S / 2
    links.slow(B, 0.3)
    assert transit_s(b, a) >= 0.3 + RTT_S / 2
    wait_for(lambda: transit_s(a, b) < 0.3, "the other direction at its usual speed")
    links.heal(B)
    wait_for(lambda: RTT_S / 2 <= transit_s(b, a) < 0.3, "only the round-trip time left")


def test_a_cut_holds_both_directions_of_one_link_until_it_is_healed(network):
    links, connect = network
    older, other = connect(A, B), connect(A, C)
    links.cut(A, [B])
    newer = connect(B, A)
    for end in (*older, *newer):
        end.sendall(b"held")
    for _ in range(4):
        transit_s(*other)
    links.heal(C)
    assert not any(map(has_data, (*older, *newer)))
    links.heal(A)
    assert [end.recv(4) for end in (*older, *newer)] == [b"held"] * 4


def test_a_sender_is_stopped_at_the_limit_and_loses_nothing(network):
    links, connect = network
    a, b = connect(A, B)
    links.cut(A, [B])
    data, sent = memoryview(os.urandom(4 * MAX_BUFFERED_BYTES)), 0
    a.settimeout(0.5)
    with contextlib.suppress(TimeoutError):
        while sent < len(data):
            sent += a.send(data[sent:])
    assert sent < 2 * MAX_BUFFERED_BYTES
    links.heal(A)
    a.close()
    with b.makefile("rb") as stream:
        assert stream.read() == data[:sent]


def test_connections_that_members_give_up_during_a_cut_do_not_pile_up(network):
    links, connect = network
    relay = psutil.Process(links.relay.pid)
    links.cut(A, [B])
    before = relay.num_fds()
    for _ in range(20):
        near, _far = connect(A, B)
        near.sendall(b"never delivered")
        near.close()
    wait_for(lambda: relay.num_fds() <= before + 1, "the relay's connections closed")


def test_a_connection_to_a_member_that_is_down_is_closed(network, tmp_path):
    (tmp_path / B / f"{B}:0").unlink()
    with socket.socket(socket.AF_UNIX) as caller:
        caller.settimeout(DEADLINE_S)
        caller.connect(f"{A}/{B}:0")
        assert caller.recv(1) == b""


def test_an_unused_socket_keeps_listening_through_garbage_collections(network):
    _, connect = network
    for _ in range(150):
        connect(A, B)
    transit_s(*connect(C, A))


def test_a_dead_relay_refuses_faults_and_close_leaves_no_socket(network, tmp_path):
    links, _ = network
    links.relay.kill()
    with pytest.raises(FaultRefusedError, match="relay has failed: it was killed by SIGKILL"):
        links.cut(A, [B])
    links.close()
    assert sorted(path.name for path in tmp_path.rglob("*")) == list(MEMBERS)
