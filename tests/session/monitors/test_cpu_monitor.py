"""The generator's watch on real processes: whose CPU is whose, also after a node came back under another pid."""

import asyncio
import socket
import subprocess
import sys
import time
from contextlib import contextmanager
from types import SimpleNamespace

import psutil
import pytest

from confman_tui.faults.local_nodes import bridged_nodes, local_nodes, processes_of
from confman_tui.session.events import CpuUseSampled, Event
from confman_tui.session.monitors import cpu_monitor
from confman_tui.session.monitors.cpu_monitor import MIN_NODE_SEARCH_INTERVAL_S, CpuMeter, GeneratorMonitor
from tests.support.simulation.loop import simulated_now
from tests.support.waiting import DEADLINE_S, wait_for

BURN = "import sys\nprint('burning', flush=True)\nwhile True: pass"
LISTEN = """
import socket, sys
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
print(listener.getsockname()[1], flush=True)
if sys.argv[2] == "busy":
    while True: pass
sys.stdin.read()
"""


@contextmanager
def child(code, *arguments):
    """A Python process and the first line it prints; gone at the end."""
    process = subprocess.Popen(
        [sys.executable, "-c", code, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    )
    assert process.stdout is not None
    try:
        yield process, process.stdout.readline().strip()
    finally:
        process.kill()
        process.wait()
        process.stdout.close()
        assert process.stdin is not None
        process.stdin.close()


class Ahead:
    """A monotonic clock that a test can put forward, so that it need not wait for a search to be due."""

    def __init__(self):
        self.ahead = 0.0

    def __call__(self):
        return time.monotonic() + self.ahead


def meter(*nodes, own_pids=None, clock=time.monotonic):
    return CpuMeter(nodes, local_cluster_pids=own_pids, responding=lambda: nodes, monotonic=clock)


TICKS_S = 0.05
"""The system counts CPU time in ticks of 10 ms, for each process."""


def burn(seconds):
    """Use so much CPU on this thread."""
    until = time.thread_time() + seconds
    while time.thread_time() < until:
        pass


@pytest.mark.heavy
def test_cpu_of_a_process_includes_its_children():
    with child(BURN) as (process, _):
        measure = meter()

        children = psutil.Process().children(recursive=True)  # with the nodes that other tests share
        assert process.pid in [one.pid for one in children]

        def used():
            return time.process_time() + sum(_cpu(one.pid) for one in children)

        earliest = used()
        measure.read()
        begun = used()
        burn(0.3)
        ended = used()
        reading = measure.read()
        latest = used()
    assert reading.program is not None
    assert ended - begun - TICKS_S <= reading.program * reading.seconds <= latest - earliest + TICKS_S
    assert ended - begun > 0.3 - TICKS_S
    assert reading.machine is not None
    assert 0 < reading.machine <= 1
    assert reading.nodes == {}


@pytest.mark.heavy
def test_the_demos_nodes_are_not_counted_as_the_program():
    with child(BURN) as (process, _):
        measure = meter("http://n1", own_pids=lambda: {"http://n1": process.pid})
        earliest = _cpu(process.pid)
        measure.read()
        before = _cpu(process.pid)
        wait_for(lambda: _cpu(process.pid) >= before + 0.2, "it burns")
        ended = _cpu(process.pid)
        reading = measure.read()
        spent = _cpu(process.pid) - earliest
    assert ended - before - TICKS_S <= reading.nodes["http://n1"] * reading.seconds <= spent + TICKS_S
    assert reading.program is not None
    assert reading.program * reading.seconds < spent


def test_a_launched_nodes_own_processes_count_for_that_node():
    burner = "import sys, select\nwhile not select.select([sys.stdin], [], [], 0)[0]: pass"
    start = f"subprocess.Popen([sys.executable, '-c', {burner!r}])"
    wrapper = f"import subprocess, sys\nprint({start}.pid, flush=True)\ninput()"
    with child(wrapper) as (process, burner_pid):
        measure = meter("http://n1", own_pids=lambda: {"http://n1": process.pid})
        measure.read()
        before = _cpu(int(burner_pid))
        wait_for(lambda: _cpu(int(burner_pid)) >= before + 0.2, "it burns")
        reading = measure.read()
    assert reading.nodes["http://n1"] * reading.seconds >= 0.2 - TICKS_S


def test_an_external_node_is_found_by_its_port_and_again_under_another_pid():
    clock = Ahead()
    with child(LISTEN, "0", "idle") as (process, port):
        node = f"http://127.0.0.1:{port}"
        measure = meter(node, clock=clock)
        measure.read()
        assert measure.read().nodes.keys() == {node}
        process.kill()  # not waited for: it is a zombie, whose figures would stand still
        wait_for(lambda: psutil.Process(process.pid).status() == psutil.STATUS_ZOMBIE, "a zombie")
        clock.ahead += 1
        assert measure.read().nodes == {}
    with child(LISTEN, port, "busy") as (second, _):
        clock.ahead += MIN_NODE_SEARCH_INTERVAL_S
        measure.read()
        begun = clock(), _cpu(second.pid)
        wait_for(lambda: _cpu(second.pid) >= begun[1] + 0.1, "it burns")
        assert measure.read().nodes[node] > 0


def test_a_node_that_is_not_found_is_looked_for_ever_more_rarely(monkeypatch):
    clock, searches = [0.0], list[float]()

    def search(nodes):
        searches.append(clock[0])
        return {}

    monkeypatch.setattr("confman_tui.session.monitors.cpu_monitor.processes_of", search)
    measure = meter("http://127.0.0.1:9", clock=lambda: clock[0])
    for second in range(300):
        clock[0] = float(second)
        measure.read()
    assert searches == [0.0, 6.0, 18.0, 42.0, 90.0, 150.0, 210.0, 270.0]


def test_nodes_elsewhere_are_not_looked_for():
    here, elsewhere = ("http://127.0.0.1:1", "http://localhost:2"), ("http://192.0.2.1:3", "http://nowhere.invalid:4")
    assert local_nodes([*here, *elsewhere]) == here
    assert local_nodes([f"http://{address}:1" for address in _own_addresses()])
    assert processes_of(["http://127.0.0.1:1"]) == {}


def test_a_proxy_is_not_the_node(monkeypatch):
    with child(LISTEN, "0", "idle") as (_, port):
        node = f"http://127.0.0.1:{port}"
        assert processes_of([node]).keys() == {node}
        monkeypatch.setattr(psutil.Process, "name", lambda self: "docker-proxy")
        assert processes_of([node]) == {}


def _cpu(pid):
    times = psutil.Process(pid).cpu_times()
    return float(times.user + times.system)


def _own_addresses():
    every = [address for addresses in psutil.net_if_addrs().values() for address in addresses]
    return [address.address for address in every if address.family.name == "AF_INET"]


async def watched(watch, events, count):
    """The first ``count`` readings."""
    async with asyncio.timeout(DEADLINE_S):
        while len(events) < count:  # noqa: ASYNC110 (the sink is a plain list)
            await asyncio.sleep(0.01)
    return [event for event in events if isinstance(event, CpuUseSampled)]


@pytest.mark.usefixtures("simulation")
async def test_one_reading_per_second_includes_the_lags():
    events: list[Event] = []
    lags = [0.007, 0.003]
    watch = GeneratorMonitor(
        meter(clock=simulated_now), lambda: lags.pop() if lags else 0.0, events.append, clock=simulated_now
    )
    watch.start()
    watch.report_tui_lag(0.012)
    try:
        first, second = (await watched(watch, events, 2))[:2]
    finally:
        await watch.stop()
    assert first.sample.conductor_lag_s == 0.003
    assert second.sample.conductor_lag_s == 0.007
    assert first.sample.screen_lag_s == 0.012
    assert watch.latest == second.sample
    assert [second.sample.seconds, second.sample.at - first.sample.at] == pytest.approx([1.0, 1.0], abs=0.001)


@pytest.mark.usefixtures("simulation")
async def test_a_run_begins_with_a_reading_of_its_own_and_sets_the_pace():
    """What was used before the run does not count for its first second."""
    events: list[Event] = []
    watch = GeneratorMonitor(meter(clock=simulated_now), lambda: 0.0, events.append, clock=simulated_now)
    watch.start()
    try:
        await watched(watch, events, 1)
        await asyncio.sleep(0.1)
        watch.begin_run()
        began = simulated_now()
        second = (await watched(watch, events, 2))[1]
    finally:
        await watch.stop()
    expected_s = cpu_monitor.PERIOD_S - cpu_monitor.READ_AHEAD_S
    assert [second.sample.seconds, second.sample.at - began] == pytest.approx([expected_s] * 2, abs=0.001)


async def test_a_hung_tui_counts_as_lag():
    now = [1000.0]
    watch = GeneratorMonitor(meter(), lambda: 0.0, lambda event: None, clock=lambda: now[0])
    assert watch._tui_lag_s(now[0]) is None, "there is no screen"
    watch.report_tui_lag(0.002)
    now[0] += 1.0
    assert watch._tui_lag_s(now[0]) == 0.002
    now[0] += 4.0
    assert watch._tui_lag_s(now[0]) == 3.5


async def test_the_nodes_processes_are_found_before_a_run_begins(monkeypatch):
    monkeypatch.setattr(cpu_monitor, "SEARCH_TIMEOUT_S", DEADLINE_S)
    monkeypatch.setattr(cpu_monitor, "PERIOD_S", 3600.0)
    answering = []
    with child(LISTEN, "0", "idle") as (_, port):
        node = f"http://127.0.0.1:{port}"
        measure = CpuMeter([node], local_cluster_pids=None, responding=lambda: answering)
        watch = GeneratorMonitor(measure, lambda: 0.0, lambda event: None)
        watch.start()
        try:
            await watch.prepare_run()
            answering.append(node)
            await watch.prepare_run()
        finally:
            await watch.stop()
        # a share takes two readings of a process
        assert node in measure.read().nodes


def test_a_node_in_the_subnet_of_a_container_bridge_is_on_this_machine(monkeypatch):
    def interface(address):
        return [SimpleNamespace(family=socket.AF_INET, address=address, netmask="255.255.255.0")]

    monkeypatch.setattr(
        psutil, "net_if_addrs", lambda: {"docker0": interface("192.0.2.1"), "eth0": interface("198.51.100.1")}
    )
    assert bridged_nodes(["http://192.0.2.7:2379", "http://198.51.100.7:2379"]) == ("http://192.0.2.7:2379",)
