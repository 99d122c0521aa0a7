"""The write downtime of drill rounds on the etcd on the PATH, against the gaps that an independent client sees.

    python -m tests.benchmarks.etcd_downtime [--rounds 10] [--faults kill isolate]
    python -m tests.benchmarks.etcd_downtime --rounds 20 --faults kill --busy 4

Without pre-votes, which etcd 3.4 has off, a healed member forces another election. That one is compared too.
"""

import argparse
import asyncio
import base64
import contextlib
import csv
import itertools
import json
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from urllib.parse import urlsplit

from confman_tui import api

FAULTS = ("kill", "isolate")
PUT = json.dumps({"key": base64.b64encode(b"independent").decode(), "value": "eA=="})
WRITE_EVERY_S = 0.01
SPIN = "import time\nend = time.time() + 900\nwhile time.time() < end: pass"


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


def measure(fault, rounds, busy, folder):
    """Print the figures of one drill, and return whether all elections agree."""
    with busy_processes(busy):
        result, acknowledged = drill_beside_an_independent_writer(fault=fault, rounds=rounds, output_dir=folder)
    assert result.passed, result.summary
    rows = csv.DictReader((folder / "small-drill_elections.csv").read_text().splitlines())
    elections = [
        election
        for election, row in zip(result.elections, rows, strict=True)
        if row["term_after"] != row["term_before"]  # not a stall of one leader
    ]
    steps = [(end - start, new > old) for (start, old), (end, new) in itertools.pairwise(acknowledged)]
    gaps = [seconds for seconds, elected in steps if elected]
    usual_gaps = [seconds for seconds, elected in steps if not elected]
    if not len(elections) == len(gaps) >= rounds:
        print(f"{fault}: we saw {len(elections)} elections in {rounds} rounds, and the client {len(gaps)}")
        return False
    # A gap includes a wait for the next write at each end, and every third write goes to the old leader.
    overshoot_s = 3 * statistics.median(usual_gaps)
    if busy:
        # The client is delayed by the busy processes too, at each end of a gap.
        overshoot_s = 2 * statistics.quantiles(usual_gaps, n=1000)[-1]
    inside = 0
    for election, gap in zip(elections, gaps, strict=True):
        print(f"{election.cause}: {election.write_downtime_s} ± {election.uncertainty_s} s, independent {gap:.3f} s")
        if gap - overshoot_s - election.uncertainty_s <= election.write_downtime_s <= gap + election.uncertainty_s:
            inside += 1
    print(f"{fault}: inside in {inside} of {len(gaps)} elections; the client may add {overshoot_s:.3f} s")
    return inside == len(gaps)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--quick", dest="rounds", action="store_const", const=1, help="one round of each fault")
    parser.add_argument("--busy", type=int, default=0, help="processes that compete for the CPU")
    given = parser.parse_args()
    reached = []
    for fault in given.faults:
        with tempfile.TemporaryDirectory() as folder:
            reached.append(measure(fault, given.rounds, given.busy, Path(folder)))
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
