"""The write downtime of drill rounds on the demo cluster, against the gaps that an independent client sees.

    python -m tests.benchmarks.downtime_accuracy [--rounds 10] [--faults kill pause isolate]

A round takes about six seconds. The observer (`tests/support/observer.py`) shares only the machine's clock with the
program: it is a separate process that writes to each node every 10 ms and follows no redirect. Its gap between two
acknowledgements should lie within ``without_writes_s`` ± ``uncertainty_s``.
"""

import argparse
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from tests.support.agreement import fault_seconds, gaps_around
from tests.support.observed_drill import observed_drill

FAULTS = ("kill", "pause", "isolate")
MIN_SHARE_INSIDE = 0.95
MAX_HALF_WIDTH_S = {"kill": 0.05, "isolate": 0.05, "pause": 0.1}
"""Bounds on the median ±, because a wide enough interval would contain any gap."""


@dataclass(frozen=True)
class Round:
    """One round, in seconds."""

    ours: float
    half_width: float
    observed: float
    observed_uncertainty: float

    @property
    def inside(self):
        """Whether the observer's gap lies within the program's interval; all figures have three decimals."""
        return abs(self.observed - self.ours) <= self.half_width + 0.001

    def __str__(self):
        verdict = "" if self.inside else "  OUTSIDE"
        theirs = f"{self.observed:.3f} (at most {self.observed_uncertainty:.3f} less)"
        return f"{self.ours:.3f} ± {self.half_width:.3f} | {theirs}{verdict}"


def compare(document, report, seconds):
    """Each round beside the longest gap that the observer saw around it."""
    compared = []
    for row, gap in zip(document["rounds"], gaps_around(document["rounds"], report["gaps"], seconds), strict=True):
        assert row["judged"], row
        compared.append(Round(row["without_writes_s"], row["uncertainty_s"], gap["seconds"], gap["uncertainty"]))
    return compared


def measure(fault, count, home):
    """Print the figures of one drill, and return whether they are within the bounds."""
    document, report, code = observed_drill(["--rounds", str(count), "--fault", fault], home, 60 + count * 30)
    assert code == 0, document["verdict"]
    rounds = compare(document, report, fault_seconds(home / "results" / "small-drill_timeline.csv", fault))
    inside = sum(round_.inside for round_ in rounds)
    widths = [round_.half_width for round_ in rounds]
    # A busy machine makes both less precise.
    bound = max(MAX_HALF_WIDTH_S[fault], median(round_.observed_uncertainty for round_ in rounds))
    print(f"{fault}, ours | the observer's:", *rounds, sep="\n")
    print(f"{fault}: inside in {inside} of {count} rounds (bound {MIN_SHARE_INSIDE:.0%})")
    print(f"{fault}: ± min {min(widths):.3f}, median {median(widths):.3f} (bound {bound:.3f}), max {max(widths):.3f} s")
    return inside >= MIN_SHARE_INSIDE * count and median(widths) <= bound


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--quick", dest="rounds", action="store_const", const=1, help="one round of each fault")
    given = parser.parse_args()
    reached = []
    for fault in given.faults:
        with tempfile.TemporaryDirectory() as folder:
            reached.append(measure(fault, given.rounds, Path(folder)))
    return 0 if all(reached) else 1


if __name__ == "__main__":
    sys.exit(main())
