"""A ``--wait`` that the user has set extends the time that an election may take."""

import pytest

from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]

DRILL = "drill --rounds 1 --fault pause --users 3 --check-reads off"
SCHEDULE = "--scenario write-1u --duration 30 --faults 'kill leader @1s for 25s'"


@pytest.mark.parametrize(
    ("line", "election_s", "wait"),
    [(DRILL, 20, "30s"), (DRILL, 70, "90s"), (SCHEDULE, 20, "30s")],
)
async def test_an_election_within_the_users_wait_is_measured(line, election_s, wait):
    async with SimulatedCluster(outage_s=election_s) as cluster:
        ended = await run_command(f"{line} --wait {wait}", cluster)
    assert ended.exit_code == EXIT_OK, ended.stdout
    assert max(outage.seconds for outage in ended.session.result.runs[0].outages) == pytest.approx(election_s, abs=1.5)


@pytest.mark.parametrize(("election_s", "wait"), [(20, ""), (40, "--wait 25s")])
async def test_a_limit_that_is_reached_names_the_flag(election_s, wait):
    async with SimulatedCluster(outage_s=election_s) as cluster:
        ended = await run_command(f"{DRILL} {wait}", cluster)
    assert ended.exit_code == EXIT_UNAVAILABLE
    assert "a longer --wait allows a longer election" in " ".join(ended.stdout.split())
