"""What counts as a dip of the throughput, and what is chance."""

import random

import pytest

from confman_tui.cluster.downtime.ack_history import AckHistory
from confman_tui.cluster.recovery import rate_before
from confman_tui.faults.recovery_timer import dip_between

pytestmark = pytest.mark.heavy

AT = 1000.0


def history(rate, seed, slower=1.0):
    """Independent writes for 10 s before and 3 s after `AT`, fewer of them in the second after it."""
    draw = random.Random(seed)
    times = []
    at = AT - 10
    while at < AT + 3:
        times.append(at)
        at += draw.expovariate(rate * (slower if AT <= at < AT + 1 else 1.0))
    found = AckHistory()
    found.add(times)
    return found


@pytest.mark.parametrize("rate", [10.0, 30.0, 200.0])
def test_chance_is_seldom_taken_for_a_dip_and_a_dip_seldom_for_chance(rate):
    found = {}
    for slower in (1.0, 0.1):
        dips = 0
        for seed in range(200):
            kept = history(rate, seed, slower)
            before = rate_before(kept, AT, AT - 10)
            assert before is not None
            dips += dip_between(kept, AT, AT + 2.5, before, 5.0) is not None
        found[slower] = dips
    assert found[1.0] <= 10
    assert found[0.1] >= (100 if rate == 10 else 190)
