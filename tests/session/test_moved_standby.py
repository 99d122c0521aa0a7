"""A Vault standby that comes back with another cluster address, or is cut off, in a simulation."""

import asyncio

import pytest

from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import Health
from confman_tui.faults.quorum import quorum_risk
from confman_tui.session.events import HealthChanged
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.fake_vault import FakeVault
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.session import open_session, run_command

pytestmark = pytest.mark.usefixtures("simulation", "slow_polls")
MOVED = "https://10.0.0.9:8201"
HOME = "https://10.0.0.2:8201"
WATCH = "watch --system vault"
API_ADDRESSES = {
    "endpoints": None,
    "other names": lambda number: f"http://vault-{number}:8200",
    "a balancer": lambda number: "http://vault:8200",
}
any_api_address = pytest.mark.parametrize("api_address", API_ADDRESSES.values(), ids=API_ADDRESSES)


async def status(vault):
    ended = await run_command("status --json --system vault", vault)
    return ended.exit_code, ended.document


def states(recorded):
    return {event.health.state for event in recorded.of(HealthChanged)}


def risk_of_killing(session, url):
    return quorum_risk(session.cluster.incidents.fault_tracker.log, FaultKind.KILL, url)


@any_api_address
async def test_a_sound_cluster_tolerates_a_failure(api_address):
    async with FakeVault(api_address) as vault:
        code, document = await status(vault)
    assert (code, document["failure_tolerance"], document["findings"]) == (0, 1, [])


@any_api_address
@pytest.mark.parametrize("after_s", [0, 3, 30])
async def test_a_moved_standby_is_no_working_voter(api_address, after_s):
    async with FakeVault(api_address) as vault:
        await vault.restart(2, MOVED)
        await asyncio.sleep(after_s)
        code, document = await status(vault)
    assert (code, document["failure_tolerance"], document["max_failure_tolerance"]) == (14, 0, 0)
    (finding,) = document["findings"]
    assert "10.0.0.9:8201" in finding["text"]
    assert document["members"][1]["evidence"]["progresses"] is not False


@pytest.mark.heavy
async def test_a_standby_that_advertises_another_api_address_too_is_found_by_elimination():
    async with FakeVault() as vault:
        await vault.restart(2, MOVED, "http://10.0.0.9:8200")
        code, document = await status(vault)
    assert (code, [member["evidence"]["progresses"] for member in document["members"]]) == (14, [True, True, False])


@pytest.mark.heavy
@any_api_address
async def test_the_guard_never_counts_on_it_and_does_again_once_it_is_back(api_address):
    async with FakeVault(api_address) as vault, open_session(WATCH, vault) as (session, _):
        await asyncio.sleep(3)
        assert not risk_of_killing(session, vault.urls[1])
        await vault.restart(2, MOVED)
        for _ in range(200):
            assert risk_of_killing(session, vault.urls[1])
            await asyncio.sleep(0.1)
        assert session.cluster.monitor.health.current.state is Health.DEGRADED
        await vault.restart(2, HOME)
        await asyncio.sleep(7)
        assert not risk_of_killing(session, vault.urls[1])
        assert session.cluster.monitor.health.current.state is Health.HEALTHY


@any_api_address
@pytest.mark.parametrize("change", ["restart", "leader"])
async def test_status_right_after_a_restart_or_a_leader_change_raises_no_alarm(api_address, change):
    async with FakeVault(api_address) as vault:
        if change == "restart":
            await vault.restart(2, HOME)
        else:
            vault.change_leader(1)
        code, document = await status(vault)
    assert (code, document["failure_tolerance"], document["findings"]) == (0, 1, [])


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("in_raft", "advertised", "tolerance"),
    [
        ("Vault-2.internal:8201", "https://vault-2.internal.:8201/", 1),
        ("127.0.0.1:8201", "http://localhost:8201", 1),
        ("[fd00:0::2]:8201", "https://[FD00::2]:8201", 1),
        ("10.0.0.2:8201", "https://vault-2.internal:8201", 0),
        ("vault-2:8201", "https://vault-2.internal:8201", 0),
    ],
)
async def test_another_spelling_raises_no_alarm_and_counts_if_it_is_certain(in_raft, advertised, tolerance):
    async with FakeVault() as vault:
        vault.raft_addresses[2] = in_raft
        vault.processes[2].cluster_address = advertised
        code, document = await status(vault)
    assert (code, document["failure_tolerance"], document["max_failure_tolerance"]) == (0, tolerance, 1)


@pytest.mark.heavy
async def test_a_standby_that_receives_new_entries_counts_whatever_it_advertises():
    async with FakeVault() as vault, open_session(WATCH, vault) as (session, _):
        await vault.restart(2, MOVED)
        await asyncio.sleep(10)
        vault.index += 1
        await asyncio.sleep(10)
        health = session.cluster.monitor.health.current
    assert (health.state, health.tolerates) == (Health.HEALTHY, 1)


async def test_a_token_with_the_old_policy_keeps_its_exit_code_and_is_told():
    async with FakeVault() as vault:
        vault.may_read_ha_status = False
        code, document = await status(vault)
    (finding,) = document["findings"]
    assert (code, document["failure_tolerance"], finding["kind"], finding["severity"]) == (0, 1, "not_checked", "info")
    assert "sys/ha-status" in finding["text"]
    assert finding["subject"] in document["not_checked"]


@pytest.mark.heavy
@pytest.mark.parametrize(("allowed", "requests"), [(True, 12), (False, 1)])
async def test_a_watch_passes_and_asks_every_five_seconds_or_once_a_minute_if_denied(allowed, requests):
    async with FakeVault() as vault:
        vault.may_read_ha_status = allowed
        async with open_session(WATCH, vault) as (session, recorded):
            await asyncio.sleep(10)
            before = vault.ha_status_requests
            await asyncio.sleep(60)
            assert vault.ha_status_requests - before == pytest.approx(requests, abs=0.5 + requests / 12)
            assert (states(recorded), session.verdict.reasons) == ({Health.HEALTHY}, ())


@any_api_address
@pytest.mark.parametrize(("after_s", "exit_code"), [(4, 0), (13, 14), (60, 14)])
async def test_a_standby_that_is_cut_off_fails_an_idle_status(api_address, after_s, exit_code):
    async with FakeVault(api_address) as vault:
        vault.cut_off(2)
        await asyncio.sleep(after_s)
        code, document = await status(vault)
    assert (code, len(document["findings"])) == (exit_code, 1 if exit_code else 0)


async def test_a_dead_voter_outside_the_endpoints_does_not_hide_the_standbys():
    async with FakeVault() as vault:
        vault.raft_addresses.append("10.0.0.7:8201")
        code, document = await status(vault)
    serving = [member["evidence"]["serves"] and member["evidence"]["progresses"] for member in document["members"]]
    assert (code, serving, document["max_failure_tolerance"]) == (14, [True, True, True, None], 0)


async def test_a_standby_is_cut_off_since_its_first_missing_report():
    async with FakeVault() as vault, open_session(WATCH, vault) as (session, _):
        await asyncio.sleep(3)
        vault.cut_off(2)
        cut_at = simulated_now()
        await asyncio.sleep(18)
        (finding,) = session.cluster.monitor.health.current.findings
    assert cut_at <= finding.began_at <= cut_at + 7


@pytest.mark.heavy
@any_api_address
async def test_a_standby_that_was_long_sealed_is_one_problem_also_until_its_first_report(api_address):
    async with FakeVault(api_address) as vault, open_session(WATCH, vault) as (_, recorded):
        await asyncio.sleep(3)
        for sealed_s in range(30, 35):  # so that a check falls between the start and the first report
            await vault.restart(2, HOME, sealed_s=sealed_s, first_echo_s=2.5)
            await asyncio.sleep(20)
    found = {finding.problem for event in recorded.of(HealthChanged) for finding in event.health.findings}
    assert found == {Problem.MEMBER_NOT_READY}
