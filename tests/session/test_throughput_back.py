"""The time until throughput is back after an election counts the load's writes, and its limit needs evidence."""

import pytest

from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]


@pytest.mark.parametrize(
    ("later_write_s", "states"), [(0.2, ["held", "held"]), (0.33, ["broken", "inconclusive"])], ids=["back", "slower"]
)
async def test_the_probe_does_not_fill_up_a_throughput_that_stays_lower(later_write_s, states):
    line = "--scenario write-stress-10u --users 4 --duration 11 --faults 'kill leader @4s' --probe 50ms --verify off"
    limits = "--threshold 'elections.recovery.max<3s' --threshold 'elections.recovery.max<60s'"
    async with SimulatedCluster(outage_s=0.8) as cluster:
        cluster.write_delay_s = 0.2
        apply = cluster.apply

        def slow_down(kind, node):
            cluster.write_delay_s = later_write_s
            apply(kind, node)

        cluster.apply = slow_down
        ended = await run_command(f"{line} {limits}", cluster)
    (election,) = ended.result.elections
    assert (election.recover90_s is None) == (later_write_s > 0.2)
    assert [threshold.state for threshold in ended.result.thresholds] == states
