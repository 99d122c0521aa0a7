"""Repeats a paired measurement until its interval decides.

Each pair gives a ratio, such as our requests/s to stock Locust's. We report their geometric mean, with Student's
interval on their logarithms. A bound is met or missed only if the whole interval is on one side of it.

Example, with a bound of ≥ 0.95: five pairs give 0.97 (0.91 to 1.04), so we go on. Twelve give 0.98 (0.955 to 1.005):
met. Had the time limit come first, the result would be undecided.
"""

import math
import statistics
import time
from dataclasses import dataclass, field
from enum import StrEnum
from itertools import count

from confman_tui.results.statistics.two_samples import t_quantile

CONFIDENCE = 0.99
"""High, because each look at the interval is another chance of an error. Over 50 pairs, a true ratio exactly at its
bound is called missed in fewer than 5 % of the cases, and met as rarely."""
MIN_PAIRS = 5
EXIT_MISSED = 1
EXIT_UNDECIDED = 3


class Verdict(StrEnum):
    MET = "met"
    MISSED = "MISSED"
    UNDECIDED = "undecided"


@dataclass
class Ratio:
    """One side's result relative to the other's, in each pair so far. It has at most one bound."""

    name: str
    at_least: float | None = None
    at_most: float | None = None
    values: list[float] = field(default_factory=list)

    def add(self, value):
        self.values.append(value)

    @property
    def mean(self):
        return statistics.geometric_mean(self.values)

    @property
    def interval(self):
        if len(self.values) < MIN_PAIRS:
            return 0.0, math.inf
        error = statistics.stdev(map(math.log, self.values)) / math.sqrt(len(self.values))
        factor = math.exp(t_quantile(len(self.values) - 1, CONFIDENCE) * error)
        return self.mean / factor, self.mean * factor

    @property
    def verdict(self):
        """None without a bound."""
        if self.at_least is None and self.at_most is None:
            return None
        low, high = self.interval
        lowest_allowed = self.at_least or 0.0
        highest_allowed = self.at_most or math.inf
        if high < lowest_allowed or low > highest_allowed:
            return Verdict.MISSED
        if lowest_allowed <= low and high <= highest_allowed:
            return Verdict.MET
        return Verdict.UNDECIDED

    def __str__(self):
        if not self.values:
            return f"{self.name}: not measured"
        interval = "{:.3f} to {:.3f}".format(*self.interval) if len(self.values) >= MIN_PAIRS else "no interval"
        text = f"{self.name}: ratio {self.mean:.3f} ({interval}, {len(self.values)} pairs)"
        if self.verdict is None:
            return text
        bound = f"≤ {self.at_most}" if self.at_least is None else f"≥ {self.at_least}"
        return f"{text}, bound {bound}: {self.verdict}"


def add_options(parser, *, fixed="--repeat", time_limit_s=300):
    """``fixed`` is the flag that asks for a fixed number of pairs instead."""
    parser.add_argument(
        fixed, dest="pairs", type=int, metavar="N", help="exactly this many pairs (default: until the interval decides)"
    )
    parser.add_argument(
        "--time-limit",
        type=float,
        default=time_limit_s,
        metavar="SECONDS",
        help="after which a comparison ends as undecided (default: %(default)s)",
    )


def until_decided(ratios, options, clock=time.monotonic):
    """Yield the numbers of the pairs to measure, from 0. The caller adds each pair's values to ``ratios``."""
    if options.pairs is not None:
        yield from range(options.pairs)
        return
    ends = clock() + options.time_limit
    for number in count():
        yield number
        is_open = any(ratio.verdict is Verdict.UNDECIDED or len(ratio.values) < MIN_PAIRS for ratio in ratios)
        if not is_open or clock() >= ends:
            return


def in_turn(sides, number):
    """Return the sides in the order of this pair, so that each is the first equally often."""
    sides = list(sides)
    first = number % len(sides)
    return sides[first:] + sides[:first]


def show(ratios):
    for ratio in ratios:
        print(ratio, flush=True)


def exit_code(ratios, *, others_met=True):
    """``others_met`` says whether the benchmark's other bounds, which need no interval, are met."""
    verdicts = {ratio.verdict for ratio in ratios}
    if Verdict.MISSED in verdicts or not others_met:
        return EXIT_MISSED
    return EXIT_UNDECIDED if Verdict.UNDECIDED in verdicts else 0
