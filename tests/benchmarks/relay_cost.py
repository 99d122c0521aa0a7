"""How exactly the relay adds latency, and what it costs etcd's write-stress-10u while it is idle, in alternating runs.

python -m tests.benchmarks.relay_cost [--seconds 5]
"""

import argparse
import json
import socket
import statistics
import sys
import tempfile
import time
from pathlib import Path

from confman_tui.launch.etcd import EtcdCluster
from confman_tui.launch.launched import LaunchedCluster
from confman_tui.launch.links.link_states import Entrance, RelayPlan
from confman_tui.launch.links.relayed_links import RelayedLinks
from confman_tui.launch.ports import HOST, free_ports
from confman_tui.settings.local_cluster.launch_file import load_launch
from tests.benchmarks import paired
from tests.support.launches import MANUAL_FILES
from tests.support.program import run

MIN_RATE_RATIO = 0.85
MAX_LATENCY_ERROR = 0.1
RTTS_MS = (10, 50, 200)


def round_trip_ms(rtt_ms):
    """Return the median round-trip time of a byte between two sockets that stand for nodes."""
    own, front = free_ports(2)
    with tempfile.TemporaryDirectory() as folder, socket.create_server((HOST, own)) as listener:
        links = RelayedLinks(Path(folder), ("a", "b"), RelayPlan((Entrance(front, own, "b", "a"),)), rtt_ms / 1000)
        try:
            with socket.create_connection((HOST, front)) as near, listener.accept()[0] as far:
                times = []
                for _ in range(21):
                    began = time.perf_counter()
                    near.sendall(b"x")
                    far.sendall(far.recv(1))
                    near.recv(1)
                    times.append(time.perf_counter() - began)
        finally:
            links.close()
    return 1000 * statistics.median(times)


def etcd_program(folder, relay):
    return EtcdCluster(relay=relay)


def launch_file(folder, relay):
    (folder / "etcd.toml").write_text(MANUAL_FILES["store.toml"].replace('"store.py"', '"etcd"'))
    return LaunchedCluster(load_launch(str(folder / "etcd.toml")), relay=relay)


def requests_per_s(make_cluster, relay, seconds):
    with tempfile.TemporaryDirectory() as folder, make_cluster(Path(folder), relay) as cluster:
        assert cluster.wait_ready(30)
        line = f"--headless --json --scenario write-stress-10u --duration {seconds} --warmup 1 --verify off"
        done = run([*line.split(), "--nodes", ",".join(cluster.urls)], Path(folder), timeout_s=seconds + 120)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["scenarios"][0]["rps"]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=5)
    given = parser.parse_args()
    is_accurate = True
    for asked in RTTS_MS:
        error = (measured := round_trip_ms(asked)) / asked - 1
        is_accurate &= abs(error) <= MAX_LATENCY_ERROR
        print(f"round trip of {asked} ms: {measured:.2f} ms ({error:+.1%}), bound {MAX_LATENCY_ERROR:.0%}", flush=True)
    ratios = []
    for title, make_cluster in (("etcd program (Unix sockets)", etcd_program), ("launch file (TCP)", launch_file)):
        ratio = paired.Ratio(f"requests/s with the relay, {title}", at_least=MIN_RATE_RATIO)
        for number in paired.until_decided([ratio], given):
            order = paired.in_turn((False, True), number)
            rps = {relay: requests_per_s(make_cluster, relay, given.seconds) for relay in order}
            ratio.add(rps[True] / rps[False])
            print(f"direct {rps[False]:,.0f}/s, through the relay {rps[True]:,.0f}/s", flush=True)
        print(ratio)
        ratios.append(ratio)
    return paired.exit_code(ratios, others_met=is_accurate)


if __name__ == "__main__":
    sys.exit(main())
