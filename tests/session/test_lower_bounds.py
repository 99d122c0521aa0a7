"""What had not ended, was not observed or was not counted passes no limit, and an ordinary end changes nothing."""

import pytest

from confman_tui.presentation.building.tiles import impact_tiles
from confman_tui.results.verdict import verdict_of
from confman_tui.session.monitors.cluster_monitor import Monitor
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.result_samples import printed_result
from tests.support.simulation.cluster import SimulatedCluster
from tests.support.simulation.loop import simulated_now
from tests.support.simulation.session import run_command
from tests.support.timed_cluster import TimedCluster, all_fail, all_hang, constant, every, one_hangs

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys", "slow_polls"), pytest.mark.heavy]


def limits(*expressions):
    return " ".join(f"--threshold '{expression}'" for expression in expressions)


async def run_on(takes, line, *others):
    async with TimedCluster(takes, *others) as cluster:
        return await run_command(f"--json --no-cleanup --duration 3 {line}", cluster)


def states(ended):
    return [threshold.state for threshold in ended.result.thresholds]


def words(ended):
    return [reason.word for reason in verdict_of(ended.result).reasons]


@pytest.mark.parametrize(
    ("expressions", "expected", "exit_code"),
    [
        (("downtime.max<3s", "downtime.total<3s", "stall.max<3s"), ["inconclusive"] * 3, 11),
        (("downtime.count<=1", "downtime.max>0.5s"), ["held", "held"], 0),
        (("downtime.max<0.5s", "stall.max<3s"), ["broken", "inconclusive"], 9),
    ],
)
async def test_downtime_that_has_not_ended_can_fail_an_upper_limit_but_not_pass_one(expressions, expected, exit_code):
    refuses = all_fail(2, 11, otherwise=0.02)
    ended = await run_on(refuses, f"--scenario write-10u {limits(*expressions, 'failures.rate<99%')}", refuses)
    assert (states(ended), ended.exit_code) == ([*expected, "held"], exit_code)
    (document,) = ended.document["scenarios"]
    assert document["lower_bounds"] == ["client_stall_s", "longest_without_writes_s"]
    saved = printed_result(document)
    assert verdict_of(saved).exit_code == exit_code
    assert [tile.value[0] for tile in impact_tiles([saved])[:2]] == ["≥", "≥"]


async def test_writes_that_did_not_resume_keep_their_exit_code():
    refuses = all_fail(0.5, 11, otherwise=0.02)
    ended = await run_on(refuses, f"--scenario write-10u {limits('downtime.max<30s')}", refuses)
    assert (states(ended), ended.exit_code) == (["inconclusive"], 4)
    assert "writes did not resume" in words(ended)


async def test_writes_that_resume_after_the_load_are_not_said_to_have_stayed_down():
    hangs = all_hang(0.5, 7, otherwise=0.02)
    ended = await run_on(hangs, "--scenario write-10u --rate 20", hangs)
    reason, consequence = verdict_of(ended.result).failures
    assert (reason.word, ended.exit_code) == ("writes resumed after the load", 4)
    assert consequence.word == "too many requests failed"
    assert "writes resumed after the load" in ended.stderr
    assert "did not resume" not in ended.stdout + ended.stderr


async def test_downtime_whose_end_was_seen_is_exact_while_the_stall_was_cut_off():
    async with SimulatedCluster(outage_s=2.0) as cluster:
        line = "--scenario write-10u --duration 3 --faults 'kill leader @2.5s'"
        ended = await run_command(f"{line} {limits('downtime.max<3s', 'stall.max<3s')}", cluster)
    assert states(ended) == ["held", "inconclusive"]


@pytest.mark.parametrize(
    ("takes", "state"),
    [
        (every(30, -0.02, otherwise=0.02), "held"),
        (every(30, -1.5, otherwise=1.5), "held"),
        (every(30, 1.5, otherwise=0.02), "held"),
        (all_fail(1, 2, otherwise=0.02), "held"),
        (all_fail(2.2, 60, otherwise=0.02), "inconclusive"),
        (every(30, 60, otherwise=0.02), "inconclusive"),
    ],
    ids=["last fails", "last of slow ones fails", "last is slow", "outage ended", "outage lasts", "last hangs"],
)
async def test_only_a_stall_that_lasts_is_a_lower_bound(takes, state):
    ended = await run_on(takes, f"--scenario read-10u --rate 10 {limits('stall.max<10s')}")
    assert states(ended) == [state]


async def test_a_latency_limit_counts_the_timeouts():
    expressions = ("read.p(99)<1s", "read.avg<100ms", "read.max[3s]<1s", "read.med<1s", "read.max<10s")
    ended = await run_on(every(10, 60, otherwise=0.02), f"--scenario read-10u --rate 20 {limits(*expressions)}")
    assert (states(ended), ended.exit_code) == ([*["broken"] * 3, "held", "inconclusive"], 9)


async def test_fast_errors_cast_no_doubt_on_a_latency_limit():
    ended = await run_on(every(10, -0.01, otherwise=0.02), f"--scenario read-10u --rate 20 {limits('read.max<1s')}")
    assert words(ended) == ["requests failed"]


async def test_requests_that_the_first_repeat_never_sent_are_a_warning():
    line = "--scenario read-1u --rate 10 --users 1 --repeat 2"
    ended = await run_on(one_hangs(2, 1.5, otherwise=0.02), line)
    (reason,) = verdict_of(ended.result).reasons
    assert (reason.word, reason.repeats, ended.exit_code) == ("never sent", (1,), 0)
    assert words(await run_on(constant(0.02), line)) == []


async def run_without_polls(monkeypatch, line, *, for_s, elections):
    """Lose all polls from the third second of the command on, and let the cluster hold elections meanwhile."""
    since = simulated_now() + 3
    on_poll = Monitor._on_poll

    def unless_lost(monitor, poll):
        if not since <= poll.sent < since + for_s:
            on_poll(monitor, poll)

    def elect():
        cluster.term += elections

    monkeypatch.setattr(Monitor, "_on_poll", unless_lost)
    async with SimulatedCluster() as cluster:
        cluster.later(4, elect)
        return await run_command(line, cluster)


@pytest.mark.parametrize(
    ("for_s", "elections", "expression", "exit_code"),
    [
        (3, 0, "elections.count==0", 0),
        (3, 3, "elections.count<=1", 11),
        (3, 3, "elections.count<=3", 0),
        (60, 0, "elections.count==0", 11),
    ],
)
@pytest.mark.parametrize("command", ["--scenario read-1u --duration 8 --rate 10", "watch --headless --for 8s"])
async def test_a_time_without_polls_matters_if_it_can_hide_too_many_elections(
    monkeypatch, command, for_s, elections, expression, exit_code
):
    ended = await run_without_polls(monkeypatch, f"{command} {limits(expression)}", for_s=for_s, elections=elections)
    assert ended.exit_code == exit_code


async def test_a_time_without_polls_hides_no_downtime_from_a_load_that_writes(monkeypatch):
    line = f"--scenario write-1u --duration 8 {limits('downtime.max<1s')}"
    assert states(await run_without_polls(monkeypatch, line, for_s=60, elections=0)) == ["held"]


@pytest.mark.parametrize(
    ("flags", "refused_until_s", "expected", "exit_code"),
    [
        ("", 2.5, ["inconclusive"], 11),
        ("--probe 100ms", 2.5, ["broken"], 9),
        ("--probe 100ms", 0, ["held"], 0),
        ("--probe 2500ms", 0, ["inconclusive"], 11),
    ],
)
async def test_a_run_that_only_reads_needs_a_probe_for_downtime(flags, refused_until_s, expected, exit_code):
    line = f"--scenario read-1u --rate 10 --duration 4 {flags} {limits('downtime.max<1s')}"
    ended = await run_on(constant(0.02), line, all_fail(0.5, refused_until_s, otherwise=0.02))
    assert (states(ended), ended.exit_code) == (expected, exit_code)
    (document,) = ended.document["scenarios"]
    assert verdict_of(printed_result(document)).exit_code == exit_code
    assert ("--probe" in document["thresholds"][0]["why"]) == (exit_code == 11)


@pytest.mark.parametrize(("faults", "of_reads"), [("", []), ("--faults 'kill leader @0.5s for 2s'", ["broken"])])
async def test_a_limit_on_downtime_is_left_to_the_scenario_that_writes_unless_it_fails(faults, of_reads):
    line = f"--json --no-cleanup --scenario read-1u,write-1u --rate 10 --duration 3 {limits('downtime.max<1s')}"
    async with SimulatedCluster(outage_s=1.5) as cluster:
        ended = await run_command(f"{line} {faults}", cluster)
    found = {run["name"]: [limit["state"] for limit in run["thresholds"]] for run in ended.document["scenarios"]}
    assert found == {"read-1u": of_reads, "write-1u": of_reads or ["held"]}


async def test_an_election_that_has_not_ended_passes_no_limit_that_it_may_break():
    async with SimulatedCluster(outage_s=100) as cluster:
        cluster.later(2.5, lambda: cluster.apply(FaultKind.KILL, cluster.leader))
        line = "--scenario write-1u --duration 3 --no-cleanup --wait 2s"
        ended = await run_command(f"{line} {limits('elections.count==0', 'elections.count<=1')}", cluster)
    assert states(ended) == ["inconclusive", "held"]
