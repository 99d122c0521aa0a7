"""A write downtime in progress is never said to be longer than it turns out to be."""

import pytest

from confman_tui.cluster.downtime.write_stream import least_duration_s
from confman_tui.session.events import WritesAcknowledged
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]


async def run_with_fault(fault, outage_s, flags):
    async with SimulatedCluster(outage_s=outage_s) as cluster:
        return await run_command(f"--duration 4 --faults '{fault} leader @1s for 2s' {flags}", cluster)


@pytest.mark.parametrize("outage_s", [1.0, 1.05, 1.1, 1.15])  # they end at different times between two drains
@pytest.mark.parametrize(("fault", "scenario"), [("kill", "write-10u"), ("pause", "write-1u")])
async def test_the_live_lower_bound_stays_below_the_result(fault, scenario, outage_s):
    ended = await run_with_fault(fault, outage_s, f"--scenario {scenario}")
    (outage,) = ended.result.outages
    reports = [event for event in ended.recorded.of(WritesAcknowledged) if event.open_window is not None]
    highest_s = max(least_duration_s(event.open_window, event.at) for event in reports)
    assert outage.seconds - 0.5 < highest_s <= outage.seconds - outage.uncertainty_s
