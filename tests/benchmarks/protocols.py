"""gRPC against etcd's JSON gateway: the whole program on three real nodes, in alternating runs.

python -m tests.benchmarks.protocols [--seconds 4] [--etcdctl FILE]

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

from tests.benchmarks import paired
from tests.support.etcd_members import etcd_members
from tests.support.program import run

BOUND = 1.25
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
    ratio = paired.Ratio(f"{operation}s/s over gRPC", at_least=BOUND)
    for number in paired.until_decided([ratio], given):
        for protocol in paired.in_turn(runs, number):
            runs[protocol].append(measure(cluster, operation, protocol, given.seconds))
        ratio.add(runs["grpc"][-1][0] / runs["http"][-1][0])
    for protocol, results in runs.items():
        rps, cpu_us = map(statistics.median, zip(*results, strict=True))
        print(f"{operation} over {protocol}: {rps:,.0f}/s, {cpu_us:.0f} µs CPU each")
    print(ratio, flush=True)
    return ratio


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    paired.add_options(parser)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--etcdctl")
    given = parser.parse_args()
    is_cpu_bound_met = True
    with etcd_members() as cluster:
        ratios = [compare(cluster, operation, given) for operation in ("get", "put")]
        if given.etcdctl:
            _, ours = measure(cluster, "put", "grpc", given.seconds, users=500)
            theirs = etcdctl_cpu_us(cluster, given.etcdctl)
            print(f"CPU per put: {ours:.0f} µs, etcdctl {theirs:.0f} µs: {ours / theirs:.2f}, target {CPU_TARGET}")
            is_cpu_bound_met = ours <= CPU_TARGET * theirs
    return paired.exit_code(ratios, others_met=is_cpu_bound_met)


if __name__ == "__main__":
    sys.exit(main())
