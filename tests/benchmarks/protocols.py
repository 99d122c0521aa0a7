"""gRPC against etcd's JSON gateway: the whole program on three real nodes, in alternating runs.

python -m tests.benchmarks.protocols [--repeat 3] [--seconds 4] [--etcdctl FILE]

With --etcdctl, also our CPU time per put against that of `etcdctl check perf --load l`, both with 500 clients. That
takes another minute.
"""

import argparse
import json
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.support.etcd_members import etcd_members
from tests.support.program import run

TARGETS = {"get": 1.7, "put": 1.25}
CPU_TARGET = 1.5


def measure(cluster, operation, protocol, seconds, users=10):
    """Requests/s, and the CPU µs per request of the process that makes the load."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "load.toml").write_text(f"users = {users}\n[operations]\n{operation} = 1\n")
        line = f"--headless --json --workload load.toml --duration {seconds} --warmup 1 --protocol {protocol}"
        done = run([*line.split(), "--nodes", ",".join(cluster.urls)], Path(folder), timeout_s=seconds + 120)
    assert done.returncode == 0, done.stderr
    (row,) = json.loads(done.stdout)["scenarios"]
    assert (row["protocol"], row["failures"]) == (protocol, 0)
    return row["rps"], 1e6 * row["generator"]["program_cpu"]["mean"] / row["rps"]


def etcdctl_cpu_us(cluster, program):
    revision, cpu_s = cluster.revision(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    command = [program, "--endpoints", ",".join(cluster.urls), "check", "perf", "--load", "l"]
    subprocess.run(command, stdout=subprocess.DEVNULL, timeout=180, check=False)  # exits with 1 on a slow cluster
    return 1e6 * (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - cpu_s) / (cluster.revision() - revision)


def compare(cluster, operation, given):
    runs = {"grpc": [], "http": []}
    for number in range(given.repeat):
        for protocol in list(runs)[:: -1 if number % 2 else 1]:
            runs[protocol].append(measure(cluster, operation, protocol, given.seconds))
    for protocol, results in runs.items():
        rps, cpu_us = map(statistics.median, zip(*results, strict=True))
        print(f"{operation} over {protocol}: {rps:,.0f}/s, {cpu_us:.0f} µs CPU each")
    ratios = [grpc[0] / http[0] for grpc, http in zip(*runs.values(), strict=True)]
    ratio, target = statistics.median(ratios), TARGETS[operation]
    print(f"{operation}: {ratio:.2f} ({min(ratios):.2f} to {max(ratios):.2f}), target {target}", flush=True)
    return ratio >= target


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repeat", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--etcdctl")
    given = parser.parse_args()
    with etcd_members() as cluster:
        reached = [compare(cluster, operation, given) for operation in TARGETS]
        if given.etcdctl:
            _, ours = measure(cluster, "put", "grpc", given.seconds, users=500)
            theirs = etcdctl_cpu_us(cluster, given.etcdctl)
            print(f"CPU per put: {ours:.0f} µs, etcdctl {theirs:.0f} µs: {ours / theirs:.2f}, target {CPU_TARGET}")
            reached.append(ours <= CPU_TARGET * theirs)
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
