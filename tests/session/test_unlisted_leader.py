"""Only followers were listed: the state is unknown, and the printed command includes the leader."""

import json
import shlex
from types import SimpleNamespace

import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.health.tracker import HealthTracker
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.presentation.tables.health_tables import health_headline
from confman_tui.session.cluster_access.one_cluster import require_matching_ids
from confman_tui.session.cluster_access.wider_command import command_with_node
from confman_tui.settings.command_line import parse
from confman_tui.settings.resolution import resolve
from confman_tui.systems.members import MemberCount, MemberList
from confman_tui.systems.vitals import HealthLimits
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.model import NODES
from tests.support.simulation.session import run_command

LEADER, B, C = NODES
UNKNOWN = f"the leader's address, {LEADER}, was not given"


def only(*urls):
    return SimpleNamespace(urls=urls)


def settings_of(line, config_file=None):
    parsed = parse(shlex.split(line))
    return resolve(parsed.command, parsed.flags, {}, config_file).settings


def assessed(membership, **reports):
    machine, tracker = ViewMachine(membership), HealthTracker(HealthLimits())
    for at in (100.0, 100.3, 100.6):
        for url in membership.endpoints:
            poll = Poll(url, at, at + 0.001, PollKind.ANSWER, role="follower", **reports)
            tracker.record_poll(poll)
            machine.apply(poll)
    return tracker.assess(machine.view(101.0)), machine


@pytest.mark.usefixtures("simulation")
@pytest.mark.parametrize("followers", [(B,), (B, C)])
async def test_status_prints_a_command_that_finds_the_cluster_healthy(followers):
    async with SimulatedCluster() as cluster:
        connections = []
        respond = cluster.servers._answer
        cluster.servers._answer = lambda node, *request: connections.append(node.url) or respond(node, *request)
        ended = await run_command("status --poll-timeout 2s", only(*followers))
        assert set(connections) == set(followers)
        document = json.loads((await run_command("status --json", only(*followers))).stdout)
        wider = await run_command("status", only(*followers, LEADER))
    assert (ended.exit_code, ended.stdout.splitlines()[0]) == (14, f"unknown: {UNKNOWN}")
    assert f"    confman-tui status --nodes {','.join(followers)},{LEADER} --poll-timeout 2s\n" in ended.stdout
    assert [finding["kind"] for finding in document["findings"]] == ["leader_not_listed"]
    assert (document["health"], document["findings"][0]["command"].endswith("--json")) == ("unavailable", True)
    assert (wider.exit_code, wider.stdout.partition(":")[0]) == (0, "healthy")


@pytest.mark.usefixtures("simulation")
@pytest.mark.parametrize("line", ["watch --headless --for 5s", "--scenario write-1u --wait 2s"])
async def test_a_watch_and_a_run_end_their_message_with_the_command(line, monkeypatch):
    monkeypatch.setenv("ETCDCTL_ENDPOINTS", "127.0.0.1:1")
    async with SimulatedCluster():
        ended = await run_command(line, only(B))
    said = ended.stdout + ended.stderr
    assert (ended.exit_code, "majority" in said, "no leader" in said) == (3, False, False), said
    again = settings_of(ended.stderr.splitlines()[-1].partition("Run: confman-tui ")[2])
    assert (again.nodes, again.headless) == (f"{B},{LEADER}", True)


@pytest.mark.usefixtures("simulation")
async def test_a_follower_that_is_down_is_no_loss_of_the_quorum_but_one_without_a_leader_says_so():
    async with SimulatedCluster() as cluster:
        cluster.crash(C, "a bug")
        with_one_down = await run_command("status", only(B, C))
        cluster.lose_leader(60.0)
        leaderless = await run_command("status", only(B))
    assert with_one_down.stdout.startswith(f"unknown: {UNKNOWN}")
    assert ":6300 is down" in with_one_down.stdout
    assert leaderless.stdout.startswith("unavailable: no leader")


@pytest.mark.usefixtures("simulation")
async def test_the_leader_alone_tells_no_failure_tolerance():
    async with SimulatedCluster():
        ended = await run_command("status", only(LEADER))
    assert ended.stdout.startswith("healthy: 1 up, cluster size unknown, failure tolerance unknown\n")


def test_where_all_members_are_listed_another_address_is_no_leader():
    complete = Membership.assumed([B]).updated(MemberList((), count=MemberCount(1, 1)), {})
    health, _ = assessed(complete, ready=True, leader=LEADER)
    assert health_headline(health) == "unavailable: no leader"


@pytest.mark.parametrize(("nodes", "word"), [([B], "unknown"), (NODES, "unavailable")])
def test_followers_that_never_name_a_leader(nodes, word):
    health, _ = assessed(Membership.assumed(nodes), omits_leader=True)
    assert health_headline(health).partition(":")[0] == word


def test_one_follower_of_a_plugin_is_no_mismatch_of_its_ids():
    health, machine = assessed(Membership.assumed([B]), ready=True, leader="1", own_name="2", term=1)
    require_matching_ids(machine.view(101.0), machine.latest_polls)
    assert health_headline(health).startswith("unknown: the leader (member 1) matches no endpoint")


def test_the_command_keeps_the_flags_but_no_secret():
    flags = "--api-key s3cret-of-the-user --no-metrics --output-dir 'my results' --threshold 'elections.count<1'"
    command, secrets = command_with_node(settings_of(f"watch {B} {flags}"), [B], LEADER)
    assert ("s3cret" in command, secrets) == (False, ["--api-key"])
    again = settings_of(command.removeprefix("confman-tui ") + " --api-key s3cret-of-the-user")
    assert again == settings_of(f"watch {B} {LEADER} {flags}")


def test_the_command_keeps_a_default_context(tmp_path):
    file = tmp_path / "settings.toml"
    file.write_text(f'context = "prod"\n[contexts.prod]\nnodes = "{B}"\napi-key = "key-of-prod"\n')
    file.chmod(0o600)
    command, _ = command_with_node(settings_of("status", file), [B], LEADER)
    again = settings_of(command.removeprefix("confman-tui "), file)
    assert (again.nodes, again.api_key) == (f"{B},{LEADER}", "key-of-prod")


@pytest.mark.parametrize("named", ["http://a:1,http://b:2", "http://$(id):1", "http://a:1\x1b[2J", "http://u:p@a:1"])
def test_a_text_that_is_not_one_address_gives_no_command(named):
    assert command_with_node(settings_of(f"status {B}"), [B], named) == ("", [])


def test_the_command_does_not_turn_tls_off():
    command, _ = command_with_node(settings_of("status https://a:1"), ["https://a:1"], "http://b:1")
    assert command.endswith("https://a:1,https://b:1")
