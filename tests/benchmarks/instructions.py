"""The instructions that one read and one write take, beside those of a bare gevent loop and of another version.

python -m tests.benchmarks.instructions [PYTHON] [--system confman|etcd] [--profiles FOLDER] [--quick]

Ten users send 1 KB values to the demo cluster, and to etcd's JSON gateway if etcd is on the PATH. Callgrind (Debian:
valgrind) counts a short and a long run, so that their difference leaves out start and end. It includes the check of
each response, statistics, write downtime and the history. It does not include the kernel, polling, or the read-back.
With PYTHON, each count must be lower than that version's. Ours repeat within about 2 %. The bare loop's vary much
more, because it does not wait for a response that has already arrived.
"""

import argparse
import json
import os
import re
import select
import shutil
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
from contextlib import contextmanager
from itertools import product
from pathlib import Path

from tests.benchmarks.cluster_under_test import SIZE, cluster_under_test

OPERATIONS = ("read", "write")
REQUEST_COUNTS = (200, 2200)
QUICK_REQUEST_COUNTS = (50, 250)
CALLGRIND = "valgrind -q --tool=callgrind --instr-atstart=no --zero-before=getpgrp --dump-before=getsid"
CONSTANT_DATE = b"\r\nDate: Thu, 01 Jan 1970 00:00:00 GMT"
COUNTED_LOAD = Path(__file__).with_name("counted_load.py")


@contextmanager
def with_constant_date(node):
    """Yield the URL of a relay to the node. The load parses headers only when they change, so with a real Date header
    its count would grow with the time that callgrind takes."""

    class DateRelay(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection(tuple(node.removeprefix("http://").split(":"))) as upstream:
                other_end = {self.request: upstream, upstream: self.request}
                while True:
                    source = select.select(other_end, [], [])[0][0]
                    data = source.recv(65536)
                    if not data:
                        return
                    other_end[source].sendall(re.sub(rb"\r\n[Dd]ate: [^\r]*", CONSTANT_DATE, data))

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), DateRelay) as relay:
        relay.socket.listen(100)
        threading.Thread(target=relay.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{relay.server_address[1]}"
        finally:
            relay.shutdown()


def instructions_in(profile):
    return int(re.search(r"^totals: (\d+)", profile.read_text(), re.MULTILINE)[1])


def instructions_per_request(python, sides, job, profile_prefix):
    """Return the instructions by side and operation. The runs' profiles are numbered from 1, in their order."""
    loads = list(product(sides, OPERATIONS))
    # -P: each Python is to import its own version, and no module of this folder.
    command = [*CALLGRIND.split(), f"--callgrind-out-file={profile_prefix}", python, "-P", COUNTED_LOAD]
    variables = {**os.environ, "PYTHONHASHSEED": "0"}
    subprocess.run(
        command, input=json.dumps({**job, "loads": loads}), text=True, env=variables, check=True, timeout=600
    )
    few, many = job["counts"]
    counts = {}
    for number, load in enumerate(loads):
        short_run = instructions_in(Path(f"{profile_prefix}.{2 * number + 1}"))
        long_run = instructions_in(Path(f"{profile_prefix}.{2 * number + 2}"))
        counts[load] = (long_run - short_run) / (many - few)
    return counts


def compare(system, given, folder):
    theirs = {}
    with cluster_under_test([], system) as cluster, with_constant_date(cluster.leader()) as node:
        job = {
            "system": system,
            "keys": cluster.seed(),
            "node": node,
            "api_key": cluster.key,
            "value_bytes": SIZE,
            "counts": QUICK_REQUEST_COUNTS if given.quick else REQUEST_COUNTS,
        }
        ours = instructions_per_request(sys.executable, ("program", "bare loop"), job, folder / system)
        if given.python:
            theirs = instructions_per_request(given.python, ("program",), job, folder / f"{system}-other")
    for operation in OPERATIONS:
        count = ours["program", operation]
        line = f"{operation} on {system}: {count:,.0f} instructions; bare loop {ours['bare loop', operation]:,.0f}"
        if other := theirs.get(("program", operation)):
            line += f"; other version {other:,.0f}, ours is {count / other:.2f} times that"
        print(line, flush=True)
    return all(ours[load] < count for load, count in theirs.items())


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("python", nargs="?", help="of an environment that has another version with the same modules")
    parser.add_argument("--system", choices=("confman", "etcd"), action="append", help="instead of both")
    parser.add_argument("--profiles", type=Path, metavar="FOLDER", help="keep the profiles, for callgrind_annotate")
    parser.add_argument("--quick", action="store_true", help="too few requests to quote the counts")
    given = parser.parse_args()
    if not shutil.which("valgrind"):
        parser.error("valgrind is not on the PATH")
    systems = given.system or ("confman", *filter(shutil.which, ("etcd",)))
    with tempfile.TemporaryDirectory() as temporary:
        folder = given.profiles or Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        reached = [compare(system, given, folder) for system in systems]
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
