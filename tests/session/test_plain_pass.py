"""A plain pass means that nothing is left to explain."""

import json

import pytest

from confman_tui.cluster.injected_fault import BY_USER
from confman_tui.session.events import SampleRecorded
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.odd_store import SimulatedStore, run_with_plugin
from tests.support.simulation.session import open_session, request_scenarios, run_command
from tests.support.workloads import finding

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]


async def test_a_few_requests_that_fail_without_a_fault_give_a_warning():
    async with SimulatedStore() as store:
        outcomes = iter(["store", "error", "store", "error"])
        store.on_load_write = lambda key: next(outcomes, "store")
        ended = await run_with_plugin("--json --scenario write-1u --duration 1s", store)
    (row,) = ended.document["scenarios"]
    assert (ended.exit_code, row["state"]) == (0, "marked")
    assert finding(row, "failed requests")["metrics"]["unexplained"] == row["failures"] > 0


async def test_a_node_killed_in_the_dashboard_and_left_down_gives_a_warning_in_every_run(tmp_path):
    line = "--duration 4 --rate 10"
    async with SimulatedCluster() as cluster, open_session(line, cluster, interactive=True) as (session, recorded):
        tracker = session.cluster.incidents.fault_tracker
        recorded.when(
            lambda event: isinstance(event, SampleRecorded),
            lambda: tracker.inject(FaultKind.KILL, cluster.leader, BY_USER),
        )
        await request_scenarios(session, recorded, ("write-10u",), ("write-1u",))
    for name in ("write-10u", "write-1u"):
        summary = json.loads((tmp_path / f"results/small-{name}_summary.json").read_text())
        assert summary["state"] == "marked"
        assert any("was left down at the end of the run" in one["summary"] for one in summary["findings"])
        assert all(one["check"] != "failed requests" for one in summary["findings"])


async def test_a_plain_pass_at_a_fixed_rate_names_that_rate():
    async with SimulatedCluster() as cluster:
        ended = await run_command("--scenario read-10u --rate 50 --duration 2", cluster)
    assert ended.stdout.splitlines()[0].endswith(" with --rate 50/s")
