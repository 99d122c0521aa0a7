"""Every pair of values of the load's options gives the figures of the server's log, and no verdict on an unchanged
server. A new flag of the load gets a row in `OPTIONS`, and its words in `Case.flags`."""

import asyncio
import math
import random
from dataclasses import dataclass
from pathlib import Path

import pytest

from confman_tui.commands.compare import sides_of
from confman_tui.results.curve import knee_of
from confman_tui.results.tree import runs_in
from confman_tui.session.events import ScenarioEnded, SeriesEnded
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.run_store import RunStore
from tests.support.all_pairs import all_pairs
from tests.support.simulation import engine
from tests.support.simulation import session as simulated
from tests.support.timed_cluster import TimedCluster, all_hang, constant, every, one_hangs, queue

pytestmark = [pytest.mark.usefixtures("simulation", "few_keys"), pytest.mark.heavy]

OPTIONS = {
    "server": ("constant", "long tail", "queue", "hang", "outage", "fast errors"),
    "end": ("duration", "count", "stopped duration", "stopped count"),
    "loop": ("closed", "rate"),
    "warmup_s": (0, 2),
    "users": (1, 10, 60),
    "kind": ("single", "series", "repeats"),
}
USUAL_S = {1: 0.04, 10: 0.15, 60: 0.5}
"""A request's time, by the users. One user can't keep `RATE`, and the others can."""
RATE = 40
QUEUE_RPS = 30
DURATION_S = 3
STOP_AFTER_S = 1.41
"""Between the due times of two requests."""
NETWORK_S = 0.01


@dataclass(frozen=True)
class Case:
    server: str
    end: str
    loop: str
    warmup_s: int
    users: int
    kind: str

    @property
    def loads(self):
        """The (users, rate) of each run."""
        rate = RATE if self.loop == "rate" else None
        if self.kind != "series":
            return [(self.users, rate)] * (2 if self.kind == "repeats" else 1)
        if rate:
            return [(self.users, rate // 2), (self.users, rate)]
        return [(math.ceil(self.users * factor), None) for factor in (1, 1.5, 2.1)]

    @property
    def count(self):
        """Enough to last until a stop, and otherwise few for each of many users."""
        return 400 if "stopped" in self.end and self.users > 1 else 120

    @property
    def flags(self):
        users, rates = (",".join(map(str, dict.fromkeys(values))) for values in zip(*self.loads, strict=True))
        length = "--step" if self.kind == "series" else "--duration"
        flags = [f"--users {users}", f"--warmup {self.warmup_s}"]
        flags.append(f"--count {self.count}" if "count" in self.end else f"{length} {DURATION_S}")
        if self.loop == "rate":
            flags.append(f"--rate {rates}")
        if self.kind == "repeats":
            flags.append("--repeat 2")
        return " ".join(flags)

    def rule(self, chance):
        """Return the server's rule for one run."""
        usual_s = USUAL_S[self.users]
        trouble_at_s = self.warmup_s + chance.uniform(-0.3, 0.5)
        match self.server:
            case "constant":
                return constant(usual_s)
            case "long tail":
                return lambda at_s, number: usual_s * min(4, chance.lognormvariate(0, 0.5))
            case "queue":
                return queue(QUEUE_RPS)
            case "hang":
                return one_hangs(trouble_at_s, 1.2, otherwise=usual_s)
            case "outage":
                return all_hang(trouble_at_s, trouble_at_s + 0.5, otherwise=usual_s)
            case "fast errors":
                return every(10, -0.001, otherwise=usual_s)


async def run_case(case, cluster, label, monkeypatch):
    """Run the command, and stop its last run if the case says so. Return (how it ended, the log of each run)."""
    logs = []
    sessions = []
    make_session = simulated.simulated_session
    run = engine.SimulatedEngine.run

    def noted_session(*arguments, **keywords):
        sessions.append(make_session(*arguments, **keywords))
        return sessions[0]

    def run_with_own_log(*arguments, **keywords):
        logs.append(cluster.begin_anew(case.rule(random.Random(f"{case} {label} {len(logs)}"))))
        if "stopped" in case.end and len(logs) == len(case.loads):
            asyncio.get_running_loop().call_later(case.warmup_s + STOP_AFTER_S, sessions[0].stop)
        return run(*arguments, **keywords)

    with monkeypatch.context() as patch:
        patch.setattr(engine, "REQUEST_S", 0.0)
        patch.setattr(engine, "LONGEST_STOP_S", 10.0)
        patch.setattr(simulated, "simulated_session", noted_session)
        patch.setattr(engine.SimulatedEngine, "run", run_with_own_log)
        common = "--scenario read-10u --poll 1s --poll-alert 500ms --request-timeout 10s"
        return await simulated.run_command(f"{common} --label {label} {case.flags}", cluster), logs


def assert_agrees_with_log(case, outcome, log, users, rate):
    own = log[len(log) - outcome.requests :]
    # The log's time begins when the first request arrives, which had to connect.
    assert own[0].arrived_s >= case.warmup_s - NETWORK_S
    assert outcome.requests == len(log) or log[-outcome.requests - 1].arrived_s < case.warmup_s
    assert outcome.failures == sum(entry.is_error for entry in own)
    took_s = sorted(entry.took_s for entry in own if not entry.is_error)
    as_sent = outcome.uncorrected or outcome
    assert as_sent.p50_us / 1e6 == pytest.approx(took_s[math.ceil(len(took_s) / 2) - 1], abs=NETWORK_S)
    assert as_sent.max_us / 1e6 == pytest.approx(took_s[-1], abs=NETWORK_S)

    was_sent_on_time = rate and own[-1].arrived_s < case.warmup_s + case.count / rate
    if outcome.stopped_early:
        length_s = STOP_AFTER_S
    elif "duration" in case.end:
        length_s = DURATION_S
    elif was_sent_on_time:
        length_s = case.count / rate
    else:
        length_s = max(entry.arrived_s + entry.took_s for entry in own) - case.warmup_s
    if "count" in case.end and not outcome.stopped_early:
        assert (outcome.requests, outcome.not_started) == (case.count, 0)
    elif rate:
        assert outcome.requests + outcome.not_started == pytest.approx(rate * length_s, abs=1)

    # Requests in flight at the window's edges may count or not.
    ends_s = [entry.arrived_s + entry.took_s - case.warmup_s for entry in log if not entry.is_error]
    delivered = sum(0 < end_s <= length_s + NETWORK_S for end_s in ends_s)
    low, high = sorted((delivered, len(took_s)))
    assert 0.97 * low - 1 <= outcome.rps * length_s <= 1.03 * high + 1
    assert_is_what_server_can_deliver(case, outcome, users, rate, length_s)


def assert_is_what_server_can_deliver(case, outcome, users, rate, length_s):
    """Only for the servers that are steady. Users send in rounds, of which the last may be incomplete."""
    demand = rate or math.inf
    if case.server == "queue":
        assert outcome.rps == pytest.approx(min(demand, QUEUE_RPS), rel=0.05, abs=3 / length_s)
    elif case.server == "constant" and demand < users / USUAL_S[case.users]:
        assert outcome.rps == pytest.approx(rate, abs=1 / length_s if outcome.stopped_early else 1e-3)
    elif case.server == "constant":
        late_rounds = engine.TICK_S / USUAL_S[case.users] if rate else 0  # an open loop may send a tick late
        assert outcome.rps == pytest.approx(users / USUAL_S[case.users], abs=users * (1 + late_rounds) / length_s)


def cases_of(seed, *marks):
    cases = all_pairs(OPTIONS, random.Random(seed))
    return [pytest.param(Case(**case), id=" ".join(map(str, (seed, *case.values()))), marks=marks) for case in cases]


@pytest.mark.parametrize("case", [*cases_of(0), *cases_of(1, pytest.mark.slow)])
async def test_options_in_pairs_have_the_servers_figures_and_give_no_verdict(case, monkeypatch):
    async with TimedCluster(constant(0.0)) as cluster:
        for label in ("old", "new"):
            ended, logs = await run_case(case, cluster, label, monkeypatch)
            runs = [run for event in ended.recorded.of(ScenarioEnded) for run in runs_in(event.result)]
            runs = list({run.outcome.started: run for run in runs}.values())
            for run, log, (users, rate) in zip(runs, logs, case.loads, strict=True):
                assert_agrees_with_log(case, run.outcome, log, users, rate)
            assert runs[-1].outcome.stopped_early == ("stopped" in case.end)
            if case.server != "queue":  # the others serve any number of requests at once
                assert not any(knee_of(event.series) for event in ended.recorded.of(SeriesEnded))

    comparisons, _ = compare_all(*sides_of(RunStore(Path("results")), ["old..new"]))
    assert comparisons
    assert not [row for comparison in comparisons for row in comparison.metrics if row.better_side]
