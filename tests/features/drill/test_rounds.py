"""The drill's rounds and its verdict, in simulated time."""

from dataclasses import replace

import pytest

from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.errors import ClusterError
from confman_tui.elections.election import Election
from confman_tui.features.drill.files import DrillFiles, save_drill
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.page.tables import rounds_table
from confman_tui.features.drill.rounds import run_rounds
from confman_tui.features.drill.rules import DrillPlan
from confman_tui.features.drill.statistics import downtimes, round_downtime
from confman_tui.features.drill.words import drill_sentence
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification
from confman_tui.results.reasons.of_runs import NodeLost
from confman_tui.results.verdict import verdict_of
from confman_tui.settings.faults.injection import FaultInjectionMethods
from confman_tui.settings.faults.kinds import FaultKind
from tests.support.operations import register_read
from tests.support.result_samples import drill_of
from tests.support.simulation.host import SimulatedHost
from tests.support.simulation.model import NODES, Command

PLAN = DrillPlan(rounds=3, kind=FaultKind.KILL)
KEPT = Verification(acknowledged=100, checked=100)


async def warmed(host):
    """As a drill finds it: the load runs, the polls have come in."""
    await host.sleep(1.0)
    return host


def assert_shows_one_second_of_downtime(round_, kind):
    assert round_.judged, round_.reason
    assert round_.fault is not None
    assert round_.fault.kind is kind
    assert round_.election is not None
    assert round_.election.fault == round_.fault
    assert round_.election.without_writes_s == pytest.approx(1.02, abs=0.03)
    assert round_.election.recover90_s == pytest.approx(1.0, abs=0.15)
    assert round_.ok_per_tenth[0][0] == pytest.approx(-2.0, abs=0.11)
    quiet = [count for at, count in round_.ok_per_tenth if 0.1 <= at <= 0.8]
    busy = [count for at, count in round_.ok_per_tenth if at < -0.15 or at > 1.2]
    assert set(quiet) == {0}
    assert min(busy) >= 4


@pytest.mark.parametrize("kind", [FaultKind.KILL, FaultKind.PAUSE, FaultKind.ISOLATE, FaultKind.MUTE])
async def test_rounds_are_measured_and_checked(kind):
    host = await warmed(SimulatedHost(outage_s=1.0))
    ended = await run_rounds(host, replace(PLAN, kind=kind))
    assert ended.rounds == tuple(host.rounds)
    assert verdict_of(ended).exit_code == 0
    assert host.finished == 1
    assert [round_.number for round_ in ended.rounds] == [1, 2, 3]
    leaders = [round_.fault.node for round_ in ended.rounds if round_.fault is not None]
    assert len(set(leaders)) >= 2
    for round_ in ended.rounds:
        assert_shows_one_second_of_downtime(round_, kind)
    assert "3 of 3 rounds checked" in drill_sentence(ended)
    assert "no acknowledged write lost" in drill_sentence(ended)
    assert host.down == {}


@pytest.mark.heavy
async def test_the_downtime_limit_passes_or_fails():
    host = await warmed(SimulatedHost(outage_s=1.0))
    ended = await run_rounds(host, replace(PLAN, max_unavailable_s=2.0))
    assert (verdict_of(ended).exit_code, "within the limit of 2 s" in drill_sentence(ended)) == (0, True)
    host = SimulatedHost()
    host.outages = lambda number: 3.0 if number == 2 else 1.0
    ended = await run_rounds(await warmed(host), replace(PLAN, max_unavailable_s=2.0))
    assert (verdict_of(ended).exit_code, "exceeded in 1 of 3" in drill_sentence(ended)) == (4, True)


class StopsWritesOnReturn(SimulatedHost):
    def __init__(self, second_outage_s):
        super().__init__(outage_s=1.0)
        self.second_outage_s = second_outage_s

    def answer_again(self, node):
        super().answer_again(node)
        self.writes_fail_until = self.clock + self.second_outage_s


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("second_outage_s", "downtime_s", "code"),
    [(4.0, 4.0, 4), pytest.param(45.0, 45.0, 4, marks=pytest.mark.slow), (0.5, 1.0, 0)],
)
async def test_an_outage_after_the_election_counts_against_the_limit(second_outage_s, downtime_s, code, tmp_path):
    host = StopsWritesOnReturn(second_outage_s)
    host.clock = host._next_write = 40_000_000.0  # saved times are from 1971 on
    ended = await run_rounds(await warmed(host), replace(PLAN, max_unavailable_s=2.0))
    assert verdict_of(ended).exit_code == code, drill_sentence(ended)
    assert downtimes(ended.rounds) == pytest.approx([downtime_s] * 3, abs=0.1)
    _, saved = save_drill(ended, tmp_path, "small")
    assert downtimes(DrillFiles().read(saved, None).rounds) == downtimes(ended.rounds)
    assert any("another outage" in note for note in rounds_table(ended.rounds).notes) == bool(code)


@pytest.mark.heavy
@pytest.mark.parametrize("members", [(), NODES])
@pytest.mark.parametrize(("limit_s", "words"), [(2.0, "exceeded in 1 of 1"), (None, "did not come back within 60 s")])
async def test_an_outage_after_the_election_that_never_ends_fails_the_drill(members, limit_s, words):
    host = await warmed(StopsWritesOnReturn(1e6))
    ended = await run_rounds(host, replace(PLAN, max_unavailable_s=limit_s, members=members))
    assert (verdict_of(ended).exit_code, downtimes(ended.rounds), len(host.faults)) == (4, [], 1)
    assert words in drill_sentence(ended)
    assert (
        ended.rounds[0].reason
        == "writes stopped again, and none was acknowledged within 60 s (--wait extends this limit)"
    )


async def test_a_round_that_is_stopped_during_a_second_outage_is_not_within_the_limit():
    host = await warmed(StopsWritesOnReturn(1e6))
    host.due.append((host.clock + 20.0, lambda: setattr(host, "stop", True)))
    ended = await run_rounds(host, replace(PLAN, max_unavailable_s=2.0))
    assert [(one.judged, one.reason) for one in ended.rounds] == [(False, "stopped")]
    assert "could not be checked in 1 of 1" in drill_sentence(ended)


class StopsWritesAfterElection(SimulatedHost):
    """The new leader takes a few writes, and then none for ``second_outage_s``, or until the old leader is back."""

    def __init__(self, second_outage_s):
        super().__init__(outage_s=1.0)
        self.second_outage_s = second_outage_s

    def lose_leader(self, outage_s):
        super().lose_leader(outage_s)
        self.later(outage_s + 0.3, self._stop_writes)

    def _stop_writes(self):
        self.writes_fail_until = self.clock + self.second_outage_s

    def answer_again(self, node):
        super().answer_again(node)
        self.writes_fail_until = 0.0


@pytest.mark.heavy
async def test_a_downtime_that_only_our_undo_ends_fails_the_drill_despite_earlier_writes():
    host = await warmed(StopsWritesAfterElection(1e6))
    ended = await run_rounds(host, PLAN)
    assert (verdict_of(ended).exit_code, downtimes(ended.rounds), len(host.faults)) == (4, [], 1)
    assert "the fault was cut short" in ended.rounds[0].reason


@pytest.mark.heavy
async def test_a_fault_lasts_until_a_second_outage_has_ended_by_itself():
    host = await warmed(StopsWritesAfterElection(13.0))
    ended = await run_rounds(host, PLAN)
    assert verdict_of(ended).exit_code == 0, drill_sentence(ended)
    assert downtimes(ended.rounds) == pytest.approx([13.0] * 3, abs=0.1)


@pytest.mark.heavy
@pytest.mark.parametrize(
    ("outage_s", "code", "words"), [(4.0, 4, "exceeded between two"), (1.5, 0, "within the limit")]
)
async def test_an_outage_between_two_rounds_counts_against_the_limit(outage_s, code, words):
    host = await warmed(SimulatedHost(outage_s=1.0))
    prepare = host.tracker.prepare

    async def stop_writes_before_the_second(*arguments, **options):
        if len(host.rounds) == 1 and not host.writes_fail_until:
            host.writes_fail_until = host.clock + outage_s
            await host.sleep(outage_s)
        await prepare(*arguments, **options)

    host.tracker.prepare = stop_writes_before_the_second
    ended = await run_rounds(host, replace(PLAN, max_unavailable_s=2.0))
    assert (verdict_of(ended).exit_code, words in drill_sentence(ended)) == (code, True), drill_sentence(ended)
    assert downtimes(ended.rounds) == pytest.approx([1.0] * 3, abs=0.1)


async def test_without_a_leader_there_is_nothing_to_drill_on():
    host = SimulatedHost()
    host.leader = None
    with pytest.raises(ClusterError, match="no node leads"):
        await run_rounds(await warmed(host), PLAN)
    assert host.faults == []


async def test_a_fault_that_must_not_be_done_ends_it_with_the_sentence():
    host = await warmed(SimulatedHost())
    host.refuses = "faults need --allow-faults"
    ended = await run_rounds(host, PLAN)
    assert (verdict_of(ended).exit_code, [round_.reason for round_ in ended.rounds]) == (
        11,
        ["faults need --allow-faults"],
    )


async def test_a_leader_that_falls_silent_just_before_the_fault_is_waited_for():
    host = await warmed(SimulatedHost())

    async def silent(reason):
        del host.start_fast_polling
        host.down[NODES[0]] = FaultKind.PAUSE
        await host.sleep(1.0)
        host.due.append((host.clock + 0.1, host.down.clear))

    host.start_fast_polling = silent
    ended = await run_rounds(host, replace(PLAN, rounds=2))
    assert [round_.judged for round_ in ended.rounds] == [True, True]


async def test_a_node_that_never_comes_back_ends_the_drill():
    host = await warmed(SimulatedHost())
    host.comes_back = False
    ended = await run_rounds(host, PLAN)
    assert len(ended.rounds) == 1
    assert ended.rounds[0].judged
    assert verdict_of(ended).exit_code == 4
    assert f"{NODES[0]} did not come back: still down after 30 s" in drill_sentence(ended)
    assert host.finished == 1


@pytest.mark.parametrize("kind", [FaultKind.KILL, FaultKind.PAUSE, FaultKind.ISOLATE])
async def test_a_round_reports_the_recovery_time(kind):
    host = await warmed(SimulatedHost(return_s=0.5))
    host.not_ready[NODES[0]] = 2.5
    ended = await run_rounds(host, replace(PLAN, kind=kind, rounds=2))
    # from the resume on, not from the pause: until the first poll that was asked when it was ready
    assert ended.rounds[0].return_s == pytest.approx(3.0, abs=0.12)
    assert ended.rounds[1].return_s == pytest.approx(0.5, abs=0.12)
    assert [round_.no_return for round_ in ended.rounds] == ["", ""]
    backs = [round_.back for round_ in ended.rounds]
    assert all(back is not None and back.over and back.dip_s == 0.0 for back in backs), backs
    assert [back.total_s for back in backs if back is not None] == [round_.return_s for round_ in ended.rounds]
    assert verdict_of(ended).exit_code == 0


async def test_a_node_that_stays_not_ready_ends_the_drill_with_the_sentence():
    host = await warmed(SimulatedHost(return_s=0.1))
    host.not_ready[NODES[0]] = 33.0
    ended = await run_rounds(host, replace(PLAN, kind=FaultKind.PAUSE))
    assert len(ended.rounds) == 1
    assert ended.rounds[0].judged
    assert ended.rounds[0].return_s is None
    assert ended.rounds[0].no_return == "did not come back: still not ready after 30 s"
    assert verdict_of(ended).exit_code == 4
    assert f"{NODES[0]} did not come back: still not ready after 30 s" in drill_sentence(ended)
    assert host.finished == 1


async def test_the_last_state_is_not_described_as_having_lasted_all_the_time():
    host = await warmed(SimulatedHost(return_s=8.0, wait_s=10.0))
    host.not_ready[NODES[0]] = 1e9
    ended = await run_rounds(host, PLAN)
    assert ended.rounds[0].no_return == "did not come back: still not ready after 10 s"


async def test_a_node_that_returns_late_is_waited_for_as_long_as_was_asked():
    host = await warmed(SimulatedHost(return_s=0.1, wait_s=60.0))
    host.not_ready[NODES[0]] = 33.0
    ended = await run_rounds(host, replace(PLAN, rounds=2, kind=FaultKind.PAUSE))
    assert ended.rounds[0].return_s == pytest.approx(33.1, abs=0.12)
    assert [round_.judged for round_ in ended.rounds] == [True, True]
    assert verdict_of(ended).exit_code == 0


async def test_without_a_restart_command_a_supervisor_is_waited_for():
    ended = await run_rounds(await warmed(SimulatedHost(wait_s=5.0, means=FaultInjectionMethods(signals=True))), PLAN)
    assert ended.rounds[0].no_return.startswith("did not come back: still down after 5 s, and no --restart-cmd")
    assert verdict_of(ended).exit_code == 4


async def test_a_stop_ends_the_wait_for_a_node():
    host = await warmed(SimulatedHost())
    host.not_ready[NODES[0]] = 1e9
    host.due.append((host.clock + 20.0, lambda: setattr(host, "stop", True)))
    begun = host.now()
    ended = await run_rounds(host, PLAN)
    assert host.now() - begun < 21.0
    assert (ended.rounds[0].return_s, ended.rounds[0].no_return) == (None, "")
    assert verdict_of(ended).exit_code == 0


@pytest.mark.heavy
@pytest.mark.parametrize("plan", [PLAN, replace(PLAN, kind=FaultKind.PAUSE), replace(PLAN, kind=FaultKind.STOP)])
async def test_a_fault_is_undone_after_five_election_timeouts_without_a_leader(plan):
    host = await warmed(SimulatedHost(outage_s=20.0))
    ended = await run_rounds(host, plan)
    fault, undo = host.log.requests
    assert undo.at - fault.at == pytest.approx(15.0, abs=0.5)
    assert "no working leader for 15 s" in ended.rounds[0].reason
    assert ended.rounds[0].election is not None
    assert (str(verdict_of(ended)), verdict_of(ended).exit_code) == ("failed: no leader after the fault", 4)


@pytest.mark.heavy
async def test_a_slow_election_is_not_cut_short():
    ended = await run_rounds(await warmed(SimulatedHost(outage_s=14.0)), PLAN)
    assert str(verdict_of(ended)) == "passed"


async def test_a_leader_that_is_kept_with_worse_links_is_no_outage():
    host = await warmed(SimulatedHost())
    begun = host.now()
    ended = await run_rounds(host, replace(PLAN, rounds=2, kind=FaultKind.SLOW))
    assert [round_.reason for round_ in ended.rounds] == [
        "no election within 10 s: the leader was kept despite impaired links (--wait extends this limit)"
    ] * 2
    assert all(round_.return_s is not None for round_ in ended.rounds)
    assert host.now() - begun < 60.0
    assert verdict_of(ended).exit_code == 1
    assert host.worse == set()


@pytest.mark.heavy
async def test_a_round_that_cannot_begin_says_what_it_waits_for_and_halts_the_drill():
    host = await warmed(SimulatedHost(write_s=0.5))
    ended = await run_rounds(host, replace(PLAN, rounds=2, steady_limit_s=10.0))
    assert host.faults == []
    assert [round_.judged for round_ in ended.rounds] == [False]
    assert "too few writes" in ended.rounds[0].reason
    assert "too few writes" in host.waits[-2]
    assert host.waits[-1] == ""
    assert verdict_of(ended).exit_code == 11


@pytest.mark.heavy
async def test_a_node_that_is_down_ends_it_soon_and_is_named():
    host = await warmed(SimulatedHost())
    host.down[NODES[2]] = FaultKind.KILL
    began = host.now()
    ended = await run_rounds(host, replace(PLAN, rounds=5, max_unavailable_s=5.0))
    assert host.now() - began < PLAN.down_limit_s + 1.0
    assert host.faults == []
    assert [round_.reason for round_ in ended.rounds] == ["no steady state within 10 s: :6300 is down"]
    assert verdict_of(ended).exit_code == 4
    assert f"{NODES[2]} did not come back: down for 10 s" in drill_sentence(ended)
    assert "could not be checked" in drill_sentence(ended)


@pytest.mark.parametrize(("wait_s", "limit_s"), [(0.0, 10), (12.0, 12)])
async def test_the_first_round_gives_up_soon_on_a_node_that_is_in_the_way(wait_s, limit_s):
    host = await warmed(SimulatedHost())
    host.not_ready[NODES[2]] = 1e9
    host.answer_again(NODES[2])
    await host.sleep(1.0)
    ended = await run_rounds(host, PLAN.allowing_elections_of(wait_s))
    assert [round_.reason for round_ in ended.rounds] == [f"no steady state within {limit_s} s: :6300 is not ready"]
    assert (host.faults, host.waits[0]) == ([], ":6300 is not ready")


async def test_a_node_that_is_down_for_a_moment_is_waited_for():
    host = await warmed(SimulatedHost())
    host.down[NODES[2]] = FaultKind.KILL
    host.due.append((host.now() + PLAN.down_limit_s - 2.0, host.down.clear))
    ended = await run_rounds(host, replace(PLAN, rounds=1))
    assert ended.rounds[0].judged
    assert verdict_of(ended).exit_code == 0


async def test_an_unsteady_rate_is_waited_for():
    host = await warmed(SimulatedHost())
    host.due.append((host.clock + 0.5, lambda: setattr(host, "write_s", 0.1)))
    host.due.append((host.clock + 2.5, lambda: setattr(host, "write_s", 0.02)))
    begun = host.clock
    ended = await run_rounds(host, replace(PLAN, rounds=1))
    assert ended.rounds[0].judged
    assert host.faults[0].at - begun > 5.0


@pytest.mark.parametrize("after", [0.5, 4.3, 5.5])
async def test_a_stop_ends_it_soon_and_brings_the_node_back(after):
    host = await warmed(SimulatedHost(outage_s=2.0))
    host.due.append((host.clock + after, lambda: setattr(host, "stop", True)))
    ended = await run_rounds(host, PLAN)
    await host.sleep(2.0)
    assert len(ended.rounds) == 1
    assert not ended.rounds[0].judged or after > 5
    assert host.down == {}
    assert "stopped" in drill_sentence(ended)


@pytest.mark.parametrize("after", [3.5, 5.0])
async def test_the_node_is_brought_back_after_any_error(after):
    host = await warmed(SimulatedHost(outage_s=3.0))

    def breaks():
        raise RuntimeError("broken")

    host.due.append((host.clock + after, breaks))
    with pytest.raises(RuntimeError, match="broken"):
        await run_rounds(host, PLAN)
    assert host.faults
    await host.sleep(2.0)
    assert host.down == {}


@pytest.mark.parametrize(("outage", "every"), [(1.0, 0.2), (1.0, 0.9), (11.3, 1.2), (4.0, 1.4), (0.3, 1.2)])
@pytest.mark.parametrize("limit_s", [None, 60.0])
async def test_an_imprecise_round_is_checked_and_its_interval_has_the_outage(outage, every, limit_s):
    """The users write often enough before, and hang in the outage."""

    class Hanging(SimulatedHost):
        def kill(self, node):
            self.write_s = every
            self.due.append((self.clock + outage + 1.0, self._hang_no_more))
            return self.request(FaultKind.KILL, node)

        def _hang_no_more(self):
            self.write_s = 0.02

    host = await warmed(Hanging(outage_s=outage))
    ended = await run_rounds(host, replace(PLAN, rounds=1, max_unavailable_s=limit_s))
    assert ended.rounds[0].judged
    assert verdict_of(ended).exit_code == 0
    downtime = round_downtime(ended.rounds[0])
    assert downtime.seconds == pytest.approx(outage, abs=downtime.margin)


@pytest.mark.parametrize("kind", [FaultKind.KILL, FaultKind.STOP, FaultKind.PAUSE, FaultKind.ISOLATE])
@pytest.mark.parametrize("problem", ["", "ended with code 1"])
async def test_a_command_without_an_effect_halts_the_drill(kind, problem):
    host = await warmed(SimulatedHost())
    host.commands[kind] = Command(0.1, None, problem)
    ended = await run_rounds(host, replace(PLAN, kind=kind))
    assert (str(verdict_of(ended)), len(ended.rounds)) == ("inconclusive: fault not injected", 1)


# Rolling restarts

ROLLING = DrillPlan(3, FaultKind.STOP, members=NODES)


async def test_a_rolling_restart_takes_one_member_at_a_time_and_the_leader_last():
    host = await warmed(SimulatedHost(outage_s=1.0, return_s=4.0))
    ended = await run_rounds(host, ROLLING)
    assert [(one.fault.node, one.was_leader) for one in ended.rounds] == [
        (NODES[1], False),
        (NODES[2], False),
        (NODES[0], True),
    ]
    assert (verdict_of(ended).reasons, host.most_down, host.down) == ((), 1, {})
    assert downtimes(ended.rounds) == pytest.approx([0, 0, 1.0], abs=0.05)
    assert drill_sentence(ended).startswith("3 of 3 members restarted")


@pytest.mark.heavy
async def test_downtime_between_the_rounds_of_a_rolling_restart_counts():
    host = await warmed(SimulatedHost(outage_s=1.0))

    def lose_leader_after_the_first(round_):
        if round_.number == 1:
            host.lose_leader(4.0)
            while host.view.leader is not None:
                host._trial_step()

    host.round_ended = lose_leader_after_the_first
    ended = await run_rounds(host, replace(ROLLING, max_unavailable_s=2.0))
    assert downtimes(ended.rounds) == pytest.approx([0, 4.0, 1.0], abs=0.1)
    assert verdict_of(ended).exit_code == 4


@pytest.mark.parametrize("trouble", ["down", "not ready", "stale"])
async def test_a_rolling_restart_halts_when_a_member_does_not_return(trouble):
    host = await warmed(SimulatedHost())
    host.comes_back = trouble != "down"
    host.not_ready[NODES[1]] = 1e9 * (trouble == "not ready")
    if trouble == "stale":
        host._read = lambda node, leader: host.returns.on_operation(
            register_read("register", node, node, host.clock, host.clock, WriteOutcome.ACKNOWLEDGED, 0)
        )
        host.recovery_after = host.returns.partial_recovery
    ended = await run_rounds(host, ROLLING)
    assert (str(verdict_of(ended)), len(host.faults)) == ("failed: node did not come back", 1)
    assert drill_sentence(ended).startswith("0 of 3 members restarted")


async def test_a_stop_during_a_slow_shutdown_still_restarts_the_member():
    host = await warmed(SimulatedHost())
    host.commands[FaultKind.STOP] = Command(10.0, 9.0)
    host.due.append((host.clock + 6.0, lambda: setattr(host, "stop", True)))
    await run_rounds(host, ROLLING)
    await host.sleep(12.0)
    assert (len(host.faults), host.down) == (1, {})


# The verdict


def measured(gap, judged=True):
    fault = Fault(FaultKind.KILL, NODES[0], 1.0)
    election = Election(
        1.0, fault, NODES[0], NODES[1], 1, 2, 1, 0.1, 0.5, 0.5, 0.6, 0.6, 0.7, gap, 0.1, 0.1
    )  # fmt: skip
    return DrillRound(1, 1, fault, judged, "" if judged else "too few writes", election if judged else None)


ONE = replace(PLAN, rounds=1)
LIMIT = replace(ONE, max_unavailable_s=1.0)
LOST = replace(KEPT, lost=2)
GONE = NodeLost(nodes=("http://x:1",), state="down", seconds=10.0)
NOTHING = Verification(unknown=5, note="nothing to check: no write was acknowledged")


@pytest.mark.parametrize(
    ("rounds", "verification", "plan", "more", "code", "words"),
    [
        ([measured(0.9)], KEPT, ONE, {}, 0, "no acknowledged write lost"),
        ([measured(None)], KEPT, LIMIT, {}, 0, "within the limit of 1 s"),
        ([measured(0.95)], KEPT, LIMIT, {}, 4, "0.95 ± 0.10 s may be above or below"),
        ([measured(1.05)], KEPT, LIMIT, {}, 4, "1.05 ± 0.10 s may be above or below"),
        ([measured(1.1)], KEPT, LIMIT, {}, 4, "exceeded in 1 of 1"),
        ([measured(0.9), measured(None, judged=False)], KEPT, LIMIT, {}, 4, "could not be checked in 1 of 2"),
        ([measured(0.9), measured(None, judged=False)], KEPT, ONE, {}, 0, "1 of 1 rounds checked"),
        ([measured(None, judged=False)], KEPT, ONE, {}, 1, "0 of 1 rounds checked"),
        ([], KEPT, LIMIT, {}, 4, "could not be checked"),
        (
            [measured(0.9)],
            KEPT,
            ONE,
            {"lost_node": GONE},
            4,
            "http://x:1 did not come back",
        ),
        ([measured(0.9)], KEPT, ONE, {"unrecovered_rounds": 1}, 4, "did not come back"),
        ([measured(9.9)], LOST, LIMIT, {"lost_node": GONE}, 5, "2 acknowledged writes lost"),
        ([measured(0.9)], replace(KEPT, phantom=1), ONE, {}, 5, "1 rejected write present"),
        ([measured(0.9)], NOTHING, ONE, {}, 11, "not verified (nothing to check"),
        (
            [measured(0.9)],
            replace(KEPT, unread=20, note="stopped after 80 of 100"),
            ONE,
            {},
            11,
            "not verified (stopped",
        ),
        ([measured(0.9)], replace(KEPT, diverged=4), ONE, {}, 5, "4 keys differ on a node"),
        ([measured(0.9)], replace(KEPT, not_caught_up=4, note="4 differ"), ONE, {}, 11, "not verified (4 differ)"),
        ([measured(0.9)], replace(KEPT, nodes_read=1, nodes=3, note="1 of 3"), ONE, {}, 11, "not verified (1 of 3)"),
        ([measured(0.9)], None, ONE, {}, 0, "not verified"),
        ([measured(0.9)], replace(KEPT, stale=3), ONE, {}, 0, "3 stale"),
        ([measured(0.9)], replace(KEPT, checked=7), ONE, {}, 0, "lost among the 7 that were read back"),
        ([measured(0.9)], KEPT, PLAN, {}, 11, "rounds checked"),
        ([], KEPT, ONE, {"stopped": True}, 11, "stopped"),
    ],
)
def test_the_verdict(
    rounds,
    verification,
    plan,
    more,
    code,
    words,
):
    drill = drill_of(rounds, verification, plan, **more)
    assert verdict_of(drill).exit_code == code
    assert words in drill_sentence(drill)


@pytest.mark.heavy
async def test_writes_that_are_denied_after_the_fault_are_not_blamed_on_the_cluster():
    host = await warmed(SimulatedHost())
    acknowledge = host.writes.record_acknowledgements

    def deny_after_the_fault(acks):
        ((_at, started, _intended, _node),) = acks
        if host.log.cycles:
            host.writes.withdraw_start(started)
        else:
            acknowledge(acks)

    host.writes.record_acknowledgements = deny_after_the_fault
    ended = await run_rounds(host, replace(PLAN, rounds=1))
    assert "throttled or denied" in ended.rounds[0].reason
    assert (str(verdict_of(ended)), verdict_of(ended).exit_code) == ("failed: no round checked", 1)
