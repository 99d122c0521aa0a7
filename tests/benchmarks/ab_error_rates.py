"""How often ``confman-tui ab`` finds a difference between equal sides, and whether it finds a planted one.

    python -m tests.benchmarks.ab_error_rates [--cases equal-etcd slower-etcd] [--repeat 10] [--seconds 3]

An experiment takes three to five minutes. Equal sides may differ in a tenth of them. At the promised 5 %, ten
experiments miss that bound by chance in up to 9 % of the runs.
"""

import argparse
import json
import shutil
import sys
import tempfile
from pathlib import Path

from tests.benchmarks import paused_etcd
from tests.support.program import run

CASES = ("equal-etcd", "equal-demo", "slower-etcd", "longer-elections")
MIN_SHARE_EQUAL = 0.9


def experiment(arguments, home):
    done = run(["ab", *arguments, "--json"], home, timeout_s=1800)
    assert done.returncode == 0, done.stderr
    document = json.loads(done.stdout)
    print(document["answer"], flush=True)
    return document


def rarely_differs(arguments, repeat, home):
    verdicts = [experiment(arguments, home)["verdict"] for _ in range(repeat)]
    equal = verdicts.count("no difference shown")
    print(f"no difference shown in {equal} of {repeat} experiments (bound {MIN_SHARE_EQUAL:.0%})")
    return equal >= MIN_SHARE_EQUAL * repeat


def finds_worse(metric, arguments, home):
    worse = experiment(arguments, home)["comparisons"][0]["worse"]
    print(f"planted: {metric}; found worse: {', '.join(worse) or 'nothing'}")
    return metric in worse


def measure(case, given, home):
    """Print the figures of one case, and return whether they are within its bound."""
    flags = []
    if given.quick:
        flags = ["--pairs", "3", "--warmup", "0"]
    if case == "longer-elections":
        sides = ["--demo", "--vary", "demo-election-timeout=150-300,1500-1600"]
        return finds_worse("without_writes_s", [*sides, "--fault", "kill", *flags], home)
    flags += ["--duration", str(given.seconds)]
    if case == "equal-demo":
        return rarely_differs(["--demo", *flags], given.repeat, home)
    etcd = shutil.which("etcd") or sys.exit("no etcd on the PATH")
    if case == "equal-etcd":
        return rarely_differs([etcd, etcd, *flags], given.repeat, home)
    program = home / "etcd"
    program.write_text(f'#!/bin/sh\nexec "{sys.executable}" -I "{paused_etcd.__file__}" "$@"\n')
    program.chmod(0o755)
    return finds_worse("rps", [str(program), "--vary", "PAUSED_PERCENT=0,30", *flags], home)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cases", nargs="+", choices=CASES, default=CASES)
    parser.add_argument("--repeat", type=int, default=10, help="experiments with equal sides")
    parser.add_argument("--seconds", type=int, default=3, help="of each sample")
    parser.add_argument("--quick", action="store_true", help="three short pairs, too few to reach any bound")
    given = parser.parse_args()
    if given.quick:
        given.repeat = 1
        given.seconds = 1
    reached = []
    for case in given.cases:
        print(f"{case}:", flush=True)
        with tempfile.TemporaryDirectory() as folder:
            reached.append(measure(case, given, Path(folder)))
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
