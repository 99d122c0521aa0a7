"""The steps of a node's return in drill rounds against an independent observer's, on real processes.

    RETURN_ROUNDS=20 pytest -s -n0 -m slow tests/program/test_returns.py

The observer (`tests/support/return_observer.py`) shares nothing with the program but the machine's clock. Each step may
differ from what it saw by one interval of the program's polls and 20 ms, and by more only where a busy machine kept
either from looking more often, as they say themselves.
"""

from __future__ import annotations

import os
from datetime import datetime
from typing import NamedTuple

import pytest

from tests.support.observed_drill import RETURN_OBSERVER, observed_drill

ROUNDS = int(os.environ.get("RETURN_ROUNDS", "3"))
INTERVAL_S, CLOSE_S = 0.05, 0.02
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


@pytest.mark.slow
@pytest.mark.alone
@pytest.mark.timeout(ROUNDS * 40 + 180)
@pytest.mark.parametrize("fault", ["kill", "pause", "isolate"])
def test_each_step_of_a_return_is_when_the_observer_saw_it(fault, tmp_path):
    arguments = ["--rounds", str(ROUNDS), "--fault", fault]
    document, report, _ = observed_drill(arguments, tmp_path, ROUNDS * 40.0, RETURN_OBSERVER)
    # on a busy machine a round may find no steady state, and hurt nobody
    rounds = [row for row in document["rounds"] if row["back"] is not None]
    assert rounds, document["rounds"]
    wrong = []
    for row in rounds:
        back = row["back"]
        seen = seen_by(report, back["node"], datetime.fromisoformat(back["at"]).timestamp())
        words = [f"{back[name]:.3f} | {one.after_s:.3f}" for name, one in zip(STEPS, seen, strict=True)]
        print(f"{fault} {row['round']}, ours | the observer's: {', '.join(words)} (± {back['uncertainty_s']:.3f})")
        for name, one in zip(STEPS, seen, strict=True):
            allowed = max(INTERVAL_S, back["uncertainty_s"], one.apart_s) + CLOSE_S
            if abs(back[name] - one.after_s) > allowed:
                wrong.append((row["round"], name, back[name], one))
    assert not wrong
