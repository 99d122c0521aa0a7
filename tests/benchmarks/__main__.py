"""All benchmarks, one after another: what measuring costs, against stock Locust in the same run.

    python -m tests.benchmarks [--quick] [--only observer_effect,booking,…]

Each is a module of this folder and can be run alone; ``python -m tests.benchmarks.NAME --help`` says how. The whole
takes one to two hours, ``--quick`` some ten minutes with single repetitions (and then the figures are not to be
quoted). Nothing else should run on the machine meanwhile. The exit code is 1 if a bound is missed.
"""

import argparse
import os
import subprocess
import sys
import time
from pathlib import Path

from tests.benchmarks.paired import EXIT_UNDECIDED, Verdict

ROOT = Path(__file__).resolve().parents[2]
ALL: dict[str, tuple[list[str], list[str]]] = {
    "observer_effect": ([], ["--repeat", "1", "--seconds", "6"]),
    "watch_cost": ([], ["--repeat", "1", "--seconds", "2", "--idle", "5"]),
    "locustfile": ([], ["--repeat", "1", "--seconds", "2"]),
    "drawing_cost": ([], ["--rounds", "2"]),
    "saving_cost": ([], ["--repeat", "1", "--seconds", "2"]),
    "log_cost": ([], ["--repeat", "1", "--seconds", "2"]),
    "read_check_cost": ([], ["--rounds", "2"]),
    "scrape_cost": ([], ["--rounds", "2"]),
    "booking": ([], ["--writes", "1000000", "--cpu-pairs", "3", "--repeat", "2"]),
    "instructions": ([], ["--quick"]),
    "memory": (["reads", "mixed", "writes"], ["--quick"]),
    "watch_week": ([], ["--days", "0.3"]),
    "screen_output": ([], []),
    "graph_cost": ([], []),
    "waiting_times": ([], ["--only", "watch"]),
    "demo_cluster": ([], []),
    "relay_cost": ([], ["--repeat", "1", "--seconds", "2"]),
    "downtime_accuracy": ([], ["--quick"]),
    "etcd_downtime": ([], ["--quick"]),
    "return_accuracy": ([], ["--quick"]),
    "streams": ([], ["--count", "3", "--seconds", "1"]),
    "workload_scaling": ([], ["--keys", "500"]),
    "protocols": ([], ["--repeat", "1", "--seconds", "2"]),
    "seeding": ([], ["--entries", "1000"]),
    "run_store": ([], ["--runs", "200", "--seconds", "5"]),
}
"""Per benchmark, what it is given for a whole measurement, and for a quick one."""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="single repetitions: do they run at all?")
    parser.add_argument("--only", default=",".join(ALL), help="names, separated by commas")
    arguments = parser.parse_args()
    names = arguments.only.split(",")
    unknown = [name for name in names if name not in ALL]
    if unknown:
        parser.error(f"unknown: {', '.join(unknown)}; there are {', '.join(ALL)}")
    verdicts = {}
    for name in names:
        given = ALL[name][1 if arguments.quick else 0]
        print(f"\n=== {name} {' '.join(given)} (load of the machine: {os.getloadavg()[0]:.1f})", flush=True)
        began = time.monotonic()
        code = subprocess.run(
            [sys.executable, "-m", f"tests.benchmarks.{name}", *given], cwd=ROOT, check=False
        ).returncode
        verdict = {0: Verdict.MET, EXIT_UNDECIDED: Verdict.UNDECIDED}.get(code, Verdict.MISSED)
        verdicts[name] = (verdict, time.monotonic() - began)
    print()
    for name, (verdict, seconds) in verdicts.items():
        print(f"{name:16s} {verdict} ({seconds:.0f} s)")
    return 1 if any(verdict is Verdict.MISSED for verdict, _ in verdicts.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
