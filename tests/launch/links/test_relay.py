"""The relay's process between plain sockets that stand for nodes."""

import contextlib
import os
import select
import socket
import subprocess
import sys
import time
from types import SimpleNamespace

import psutil
import pytest

from confman_tui.faults.control import FaultRefusedError
from confman_tui.launch.links.link_states import Entrance, RelayPlan
from confman_tui.launch.links.relayed_connection import _WAKE_UP_S, MAX_BUFFERED_BYTES
from confman_tui.launch.links.relayed_links import RelayedLinks
from confman_tui.launch.ports import HOST, free_ports
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.heavy
A, B, C = NODES = ("node-1", "node-2", "node-3")
RTT_S = 0.05
ONE_WAY_S = RTT_S / 2 - _WAKE_UP_S
"""The least time in transit: the relay sends early by the time that it takes to wake up."""
CALLER = """
import socket, sys
input()
connection = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
connection.sendall(b"x")
print(flush=True)
sys.stdin.read()
"""


@pytest.fixture
def net(tmp_path):
    """A relay with a port in front of each node, and a proxy for each, through which `dial` connects."""
    free = iter(free_ports(9))
    own, front, proxies = ({node: next(free) for node in NODES} for _ in range(3))
    entrances = tuple(Entrance(front[node], own[node], node) for node in NODES)
    with contextlib.ExitStack() as stack:
        listeners = {node: stack.enter_context(socket.create_server((HOST, own[node]))) for node in NODES}
        links = RelayedLinks(tmp_path, NODES, RelayPlan(entrances, proxies, {own[node]: node for node in NODES}), RTT_S)
        stack.callback(links.close)

        def dial(caller, port, address=b"\x01\x7f\0\0\x01"):
            near = stack.enter_context(socket.create_connection((HOST, proxies[caller]), DEADLINE_S))
            near.sendall(b"\x05\x01\x00")
            assert near.recv(2) == b"\x05\x00"
            near.sendall(b"\x05\x01\x00" + address + port.to_bytes(2))
            return near

        def accept(callee):
            listeners[callee].settimeout(DEADLINE_S)
            far = stack.enter_context(listeners[callee].accept()[0])
            far.settimeout(DEADLINE_S)
            return far

        def connect(caller, callee):
            near = dial(caller, own[callee])
            assert reply_code(near) == 0
            return near, accept(callee)

        def call_from_process(caller, callee):
            command, pipe = [sys.executable, "-c", CALLER, str(front[callee])], subprocess.PIPE
            process = stack.enter_context(subprocess.Popen(command, stdin=pipe, stdout=pipe, process_group=0))
            links.on_start(caller, process.pid)
            return process

        yield SimpleNamespace(
            links=links,
            own=own,
            front=front,
            listeners=listeners,
            dial=dial,
            accept=accept,
            connect=connect,
            call_from_process=call_from_process,
        )


def reply_code(near):
    return near.recv(10)[1]


def transit_s(sender, receiver):
    began = time.monotonic()
    sender.sendall(b"x")
    assert receiver.recv(1) == b"x"
    return time.monotonic() - began


def is_readable(end):
    return bool(select.select([end], [], [], 0)[0])


def test_each_direction_takes_half_the_round_trip_and_slow_adds_to_one(net):
    a, b = net.connect(A, B)
    assert min(transit_s(a, b), transit_s(b, a)) >= ONE_WAY_S
    net.links.slow(B, 0.3)
    assert transit_s(b, a) >= 0.3 + ONE_WAY_S
    wait_for(lambda: transit_s(a, b) < 0.3, "the other direction at its usual speed")
    net.links.heal(B)
    wait_for(lambda: ONE_WAY_S <= transit_s(b, a) < 0.3, "only the round-trip time left")


def test_a_cut_holds_both_directions_and_new_connections_of_one_link_until_it_is_healed(net):
    older, other = net.connect(A, B), net.connect(A, C)
    net.links.cut(A, [B])
    newer = net.dial(B, net.own[A])
    for end in older:
        end.sendall(b"held")
    for _ in range(4):
        transit_s(*other)
    net.links.heal(C)
    assert not any(map(is_readable, (*older, newer, net.listeners[A])))
    net.links.heal(A)
    assert [end.recv(4) for end in older] == [b"held"] * 2
    assert reply_code(newer) == 0
    transit_s(newer, net.accept(A))


def test_the_caller_at_a_nodes_port_is_found_by_its_process_and_clients_are_not_cut_off(net):
    callers = {node: net.call_from_process(node, B) for node in (A, C)}
    net.links.cut(A, NODES)
    for process in callers.values():
        process.stdin.write(b"\n")
        process.stdin.flush()
        process.stdout.readline()
    assert net.accept(B).recv(1) == b"x"
    assert net.links.carries_traffic_of(C)
    with socket.create_connection((HOST, net.front[A])) as client:
        transit_s(client, net.accept(A))
    assert not net.links.carries_traffic_of(A)
    assert not is_readable(net.listeners[B])
    net.links.heal(A)
    assert net.accept(B).recv(1) == b"x"
    assert net.links.carries_traffic_of(A)


def test_a_caller_that_has_sent_everything_still_gets_its_response(net):
    a, b = net.connect(A, B)
    a.sendall(b"request")
    a.shutdown(socket.SHUT_WR)
    with b.makefile("rb") as stream:
        assert stream.read() == b"request"
    transit_s(b, a)
    b.close()
    assert a.recv(1) == b""


def test_a_sender_is_stopped_at_the_limit_and_loses_nothing(net):
    a, b = net.connect(A, B)
    net.links.cut(A, [B])
    data, sent = memoryview(os.urandom(16 * MAX_BUFFERED_BYTES)), 0
    a.settimeout(0.5)
    with contextlib.suppress(TimeoutError):
        while sent < len(data):
            sent += a.send(data[sent:])
    assert sent < len(data)
    net.links.heal(A)
    a.close()
    with b.makefile("rb") as stream:
        assert stream.read() == data[:sent]


def test_connections_that_nodes_give_up_during_a_cut_do_not_pile_up(net):
    relay = psutil.Process(net.links.relay.pid)
    other = net.connect(A, C)
    net.links.cut(A, [B])
    before = relay.num_fds()
    for _ in range(20):
        net.dial(A, net.own[B]).close()
    transit_s(*other)
    wait_for(lambda: relay.num_fds() <= before + 1, "the relay's connections closed")
    net.links.heal(A)
    assert not is_readable(net.listeners[B])


def test_a_connection_to_a_node_that_is_down_is_refused(net):
    net.listeners[B].close()
    assert reply_code(net.dial(A, net.own[B])) == 5
    with socket.create_connection((HOST, net.front[B]), DEADLINE_S) as caller:
        assert caller.recv(1) == b""


def test_the_proxy_connects_to_the_clusters_ports_and_to_nothing_else(net):
    assert reply_code(net.dial(A, net.own[B], b"\x03\x09localhost")) == 0
    assert reply_code(net.dial(A, net.front[B])) == 0
    with socket.create_server((HOST, 0)) as other:
        assert reply_code(net.dial(A, other.getsockname()[1])) == 2
        assert not is_readable(other)
    assert reply_code(net.dial(A, net.own[C], b"\x03\x09n.invalid")) == 2
    assert not is_readable(net.listeners[C])


def test_a_dead_relay_refuses_faults(net):
    net.links.relay.kill()
    with pytest.raises(FaultRefusedError, match="relay has failed: it was killed by SIGKILL"):
        net.links.cut(A, [B])
