"""A scenario with another number of users has another name."""

import json

import pytest

from confman_tui.commands.results_only import results_only
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = [pytest.mark.usefixtures("simulation"), pytest.mark.heavy]


async def test_another_number_of_users_has_files_and_a_row_of_its_own(tmp_path):
    async with SimulatedCluster() as cluster:
        await run_command("--scenario read-10u --duration 300ms", cluster)
        more = await run_command("--scenario read-10u --duration 300ms --users 50", cluster)
    assert more.exit_code == 0, more.stderr
    results = tmp_path / "results"
    of_ten = {path.name for path in results.glob("small-read-10u_*")}
    assert {name.replace("10u", "50u") for name in of_ten} == {path.name for path in results.glob("small-read-50u_*")}
    assert json.loads((results / "small-read-10u_summary.json").read_text())["users"] == 10
    summary = json.loads((results / "small-read-50u_summary.json").read_text())
    assert (summary["name"], summary["scenario"], summary["users"]) == ("read-50u", "read-10u", 50)
    assert "\nread-50u " in more.stdout
    shown = results_only(results, as_json=False, verbose=False)
    starts = [line.split()[0] for line in shown.splitlines() if line.startswith("read-") and ":" not in line]
    assert starts == ["read-10u", "read-50u"]
