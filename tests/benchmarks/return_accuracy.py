"""The steps of a node's return in drill rounds on the demo cluster, against those that an independent client sees.

    python -m tests.benchmarks.return_accuracy [--rounds 3] [--faults kill pause isolate]

The observer (`tests/support/return_observer.py`) shares only the machine's clock with the program. A step may differ
by one poll interval and 20 ms, and by more only if either side reports that its polls were further apart.
"""

import argparse
import sys
import tempfile
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from tests.support.observed_drill import RETURN_OBSERVER, observed_drill

FAULTS = ("kill", "pause", "isolate")
INTERVAL_S = 0.05
CLOSE_S = 0.02
STEPS = ("answers_s", "follows_s", "caught_up_s")


class Seen(NamedTuple):
    """A step as the observer saw it."""

    after_s: float
    apart_s: float
    """From its look before to the end of this one."""


def first(looks, at):
    """The end of the first look (sent, answered, whether it shows the step) that shows it."""
    before = at
    for sent, answered, shows in looks:
        if shows:
            return Seen(answered - at, answered - max(before, at))
        before = sent
    raise AssertionError("the observer never saw it")


def seen_by(report, node, at):
    """When that node answered, followed and had caught up, in seconds after its fault's end."""
    polls, leading = [], (-1, "")
    for one, sent, answered, ready, role, leader, term in sorted(report["health"], key=lambda row: float(row[2])):
        if role == "leader":
            leading = max(leading, (term, one))
        if one == node and answered >= at:
            polls.append((sent, answered, sent >= at and ready and (term, leader) == leading))
    values = [(sent, answered, number) for one, sent, answered, number in report["reads"] if one == node and sent >= at]
    written = report["acknowledged"]
    reads = [(sent, end, number >= max(held for when, held in written if when <= sent)) for sent, end, number in values]
    answers, follows = first([(sent, answered, True) for sent, answered, _ in polls], at), first(polls, at)
    return answers, follows, max(follows, first(reads, at))


def measure(fault, count, home):
    """Print the figures of one drill, and return whether all steps agree."""
    arguments = ["--rounds", str(count), "--fault", fault]
    document, report, _ = observed_drill(arguments, home, 60 + count * 40, RETURN_OBSERVER)
    # On a busy machine a round may find no steady state, and inject no fault.
    returns = [row["back"] for row in document["rounds"] if row["back"] is not None]
    assert returns, document["rounds"]
    agreed = []
    for back in returns:
        seen = seen_by(report, back["node"], datetime.fromisoformat(back["at"]).timestamp())
        for name, step in zip(STEPS, seen, strict=True):
            allowed = max(INTERVAL_S, back["uncertainty_s"], step.apart_s) + CLOSE_S
            agreed.append(abs(back[name] - step.after_s) <= allowed)
            print(f"{name}: ours {back[name]:.3f}, the observer's {step.after_s:.3f}, may differ by {allowed:.3f}")
    print(f"{fault}: {sum(agreed)} of {len(agreed)} steps agree")
    return all(agreed)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--quick", dest="rounds", action="store_const", const=1, help="one round of each fault")
    given = parser.parse_args()
    reached = []
    for fault in given.faults:
        with tempfile.TemporaryDirectory() as folder:
            reached.append(measure(fault, given.rounds, Path(folder)))
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
