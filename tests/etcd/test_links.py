"""Round-trip time and link faults on the demo's etcd, checked by clients that share no code with the program."""

import asyncio
import base64
import contextlib
import csv
import http.client
import itertools
import json
import statistics
import subprocess
import sys
import threading
import time
from urllib.parse import urlsplit

import pytest

from confman_tui import api
from confman_tui.launch.etcd import EtcdCluster
from tests.support.needed_programs import is_etcd_3_4
from tests.support.waiting import DEADLINE_S, wait_for

pytestmark = pytest.mark.etcd
PUT = json.dumps({"key": base64.b64encode(b"independent").decode(), "value": "eA=="})
WRITE_EVERY_S = 0.01
SPIN = "import time\nend = time.time() + 900\nwhile time.time() < end: pass"


def post(url, path, body="{}", timeout_s=1.0):
    """The response's JSON; None if there was no successful one."""
    with contextlib.closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=timeout_s)) as connection:
        try:
            connection.request("POST", path, body)
            response = connection.getresponse()
        except OSError:
            return None
        return json.loads(response.read()) if response.status == 200 else None


def writes(url):
    return post(url, "/v3/kv/put", PUT) is not None


def leader_first(cluster):
    def follows(url):
        status = post(url, "/v3/maintenance/status", timeout_s=DEADLINE_S)
        return status.get("leader") != status["header"]["member_id"]

    assert cluster.wait_ready(DEADLINE_S)
    return sorted(cluster.urls, key=follows)


def test_a_write_on_the_leader_takes_one_round_trip_and_data_opens_with_and_without_the_relay(tmp_path):
    with EtcdCluster(data_dir=tmp_path) as direct:
        assert writes(leader_first(direct)[0])
    with EtcdCluster(data_dir=tmp_path, rtt_ms=50) as cluster:
        leader, seconds = leader_first(cluster)[0], []
        assert post(leader, "/v3/kv/range", json.dumps({"key": json.loads(PUT)["key"]}), DEADLINE_S)["count"] == "1"
        for _ in range(20):
            began = time.monotonic()
            assert writes(leader)
            seconds.append(time.monotonic() - began)
    assert 0.05 <= min(seconds) < 0.07
    assert not [path for path in tmp_path.rglob("*") if path.is_socket() or path.is_symlink()]


def test_a_partition_cuts_one_link_and_an_isolation_all():
    with EtcdCluster(relay=True) as cluster:
        leader, one, other = leader_first(cluster)
        cluster.partition(one, other)
        assert all(map(writes, cluster.urls))
        cluster.kill(leader)
        until = time.monotonic() + 3  # more than the longest election timeout
        while time.monotonic() < until:
            assert not writes(one)
        cluster.heal(one)
        wait_for(lambda: writes(one), "writes after the heal")
        cluster.restart(leader)
        leader, one, _ = leader_first(cluster)
        cluster.isolate(leader)
        wait_for(lambda: writes(one), "a new leader")
        assert not writes(leader)
        cluster.heal(leader)
        wait_for(lambda: writes(leader), "the old leader back")


async def write_steadily(urls, acknowledged, stop):
    """Send puts to the members in turn, at a fixed rate and each on a new connection, and note each success with its
    time and term."""

    async def put(url):
        with contextlib.suppress(OSError):
            async with asyncio.timeout(0.5):
                reader, writer = await asyncio.open_connection(urlsplit(url).hostname, urlsplit(url).port)
                with contextlib.closing(writer):
                    writer.write(f"POST /v3/kv/put HTTP/1.0\r\nContent-Length: {len(PUT)}\r\n\r\n{PUT}".encode())
                    head, _, body = (await reader.read()).partition(b"\r\n\r\n")
                    if head.startswith(b"HTTP/1.0 200"):
                        acknowledged.append((time.monotonic(), int(json.loads(body)["header"]["raft_term"])))

    async with asyncio.TaskGroup() as tasks:
        for url in itertools.takewhile(lambda _: not stop.is_set(), itertools.cycle(urls)):
            tasks.create_task(put(url))
            await asyncio.sleep(WRITE_EVERY_S)


def drill_beside_an_independent_writer(**options):
    """Return the drill's result, and (time, term) of each of the writer's acknowledged writes."""
    acknowledged, stop = [], threading.Event()
    with api.demo(system="etcd") as cluster:
        writer = threading.Thread(target=asyncio.run, args=(write_steadily(cluster.nodes, acknowledged, stop),))
        writer.start()
        try:
            return cluster.drill(**options), acknowledged
        finally:
            stop.set()
            writer.join()


@contextlib.contextmanager
def busy_processes(count):
    processes = [subprocess.Popen([sys.executable, "-c", SPIN]) for _ in range(count)]
    try:
        yield
    finally:
        for process in processes:
            process.kill()
            process.wait()


@pytest.mark.slow
@pytest.mark.alone
@pytest.mark.timeout(900)
def test_twenty_kills_on_a_busy_machine_agree_with_an_independent_writer(tmp_path):
    with busy_processes(4):
        result, acknowledged = drill_beside_an_independent_writer(fault="kill", rounds=20, output_dir=tmp_path)
    elections = [election for election in result.elections if election.cause == "injected"]
    steps = [(end - start, new > old) for (start, old), (end, new) in itertools.pairwise(acknowledged)]
    gaps = [seconds for seconds, elected in steps if elected]
    for election, gap in zip(elections, gaps, strict=False):
        print(f"{election.write_downtime_s} ± {election.uncertainty_s} s, independent {gap:.3f} s")
    assert len(elections) == len(gaps) == 20, result.summary
    # The writer is delayed by the busy processes too, at each end of a gap.
    overshoot_s = 2 * statistics.quantiles((seconds for seconds, elected in steps if not elected), n=1000)[-1]
    for election, gap in zip(elections, gaps, strict=True):
        assert gap - overshoot_s - election.uncertainty_s <= election.write_downtime_s <= gap + election.uncertainty_s


@pytest.mark.slow
@pytest.mark.alone
def test_ten_isolation_rounds_agree_with_an_independent_writer(tmp_path):
    result, acknowledged = drill_beside_an_independent_writer(fault="isolate", rounds=10, output_dir=tmp_path)
    rows = csv.DictReader((tmp_path / "small-drill_elections.csv").read_text().splitlines())
    elections = [
        election
        for election, row in zip(result.elections, rows, strict=True)
        if row["term_after"] != row["term_before"]  # not a stall of one leader
    ]
    steps = [(end - start, new > old) for (start, old), (end, new) in itertools.pairwise(acknowledged)]
    gaps = [seconds for seconds, elected in steps if elected]
    print("longest gap within a term:", max(seconds for seconds, elected in steps if not elected))
    for election, gap in zip(elections, gaps, strict=False):
        print(f"{election.cause}: {election.write_downtime_s} ± {election.uncertainty_s} s, independent {gap:.3f} s")
    assert result.passed, result.summary
    assert result.json["verification"]["acknowledged"] > result.json["verification"]["lost"] == 0
    assert [election.cause for election in elections].count("injected") == 10
    # Without pre-votes, which 3.4 has off, a healed member's higher term forces another election.
    assert len(elections) == 10 or is_etcd_3_4()
    # The gap includes a wait for the next write at each end, and every third write goes to the old leader.
    overshoot_s = 3 * statistics.median(seconds for seconds, _ in steps)
    for election, gap in zip(elections, gaps, strict=True):
        assert gap - overshoot_s - election.uncertainty_s <= election.write_downtime_s <= gap + election.uncertainty_s
