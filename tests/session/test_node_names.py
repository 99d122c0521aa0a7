"""A node on a port that this program chose has the name of its folder in all text for people."""

import re

import pytest

from confman_tui.commands.check import run_check
from confman_tui.settings import resolve
from confman_tui.tui.state import updates
from confman_tui.tui.state.ui_state import UiState
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.session import run_command

pytestmark = pytest.mark.usefixtures("simulation", "few_keys", "slow_polls")

KILL = "--scenario write-1u --duration 3 --wait 2 --faults 'kill node:1 @1s for 1s'"


def lines_with_an_address(text):
    """Leave out where a node's name is followed by its address, as in a list of the members."""
    without_lists = re.sub(r"node-\d( at | +| \| |</th><td[^>]*>)(http://)?127\.0\.0\.1:\d+", "", text)
    return re.findall(r".{0,60}:6[123]00\b.{0,60}", without_lists)


@pytest.mark.heavy
async def test_log_summary_reports_check_and_dashboard_have_the_name(tmp_path):
    async with SimulatedCluster(return_s=1000) as cluster:
        ended = await run_command(f"{KILL} --demo-ports auto --report r.md --report r.html --report r.xml", cluster)
    checked, _ = run_check(resolve("check", {}, {}, arguments=("latest",)).settings)
    state = UiState(rows={})
    for event in ended.recorded.events:
        updates.apply(state, event, 0.0)
    dashboard_log = "\n".join(line.text for line in state.log.lines)
    reports = [(tmp_path / name).read_text() for name in ("r.md", "r.html", "r.xml")]
    for text in (ended.stdout, ended.stderr, checked, dashboard_log, *reports):
        assert "node-1 did not come back" in " ".join(text.split())
        assert lines_with_an_address(text) == []


@pytest.mark.heavy
async def test_the_reason_for_a_delayed_fault_has_the_name():
    faults = "--faults 'kill node:1 @1s for 1s; kill node:1 @2.2s for 1s'"
    async with SimulatedCluster(return_s=1000) as cluster:
        ended = await run_command(f"--scenario write-1u --duration 4 --wait 1 {faults} --demo-ports auto", cluster)
    assert "is waiting: node-1 is still recovering from an earlier fault" in ended.stderr
    assert lines_with_an_address(ended.stderr) == []


@pytest.mark.heavy
@pytest.mark.parametrize("ports", ["", "--demo-ports 6100,6200,6300"])
async def test_a_port_that_the_user_knows_stays_the_name(ports):
    async with SimulatedCluster() as cluster:
        ended = await run_command(f"{KILL} {ports}", cluster)
    assert "kill :6100" in ended.stdout
    assert "node-1" not in ended.stdout + ended.stderr


async def test_json_keeps_the_members_own_names():
    async with SimulatedCluster() as cluster:
        cluster.crash(cluster.urls[2], "a defect")
        ended = await run_command("status --demo-ports auto --json", cluster)
    assert [member["name"] for member in ended.document["members"]] == [":6100", ":6200", ":6300"]
    (down,) = (finding for finding in ended.document["findings"] if finding["kind"] == "member_down")
    assert down["subject"] == ":6300"
    assert down["text"].startswith("node-3 ")
