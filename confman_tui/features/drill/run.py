"""Runs an election drill (repeated faults under load): starts the load, runs the rounds and saves the results.

Each round injects its fault once the cluster is *steady*: all nodes follow one leader, and writes succeed at an even
rate. ``rounds.py`` runs the rounds, and ``rules.py`` has their rules.

Faults on nodes that this program did not start normally need ``--allow-faults``. The TUI can instead list the nodes'
processes in a dialog. If the user confirms that, the drill gets a *permit* (`FaultPermit`) for those processes.
"""

import asyncio
import contextlib
from dataclasses import replace

from confman_tui.checks.client_stall import ClientStall
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import STATE_TEXT, ClusterView
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.event_loop import sleep_or_until_set
from confman_tui.core.text.numbers import name_list, plural_s
from confman_tui.elections.election import Election
from confman_tui.faults.confirmation import confirmation_required_error
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.faults.obstacles import node_in_the_way
from confman_tui.faults.own_processes.permit import FaultPermit
from confman_tui.faults.quorum import why_never_safe
from confman_tui.features.drill.events import DrillRoundEnded, DrillRoundWaits
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.preview import preview_drill, restart_order
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.rounds import run_rounds
from confman_tui.features.drill.rules import MIN_WRITES_PER_S, DrillPlan, nodes_down
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.results.model import ScenarioResult
from confman_tui.results.run_kind import RunKind
from confman_tui.session.cluster_access.existing_data import refuse_writes
from confman_tui.session.events import Level, Phase, ScenarioEnded
from confman_tui.session.run_purpose import RunPurpose
from confman_tui.session.running.conclusion import verify_and_build_result
from confman_tui.session.running.planning import plan_for
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import announce_run, as_current_run, new_run
from confman_tui.session.running.seeding import count_commits_and_seed, reseed_if_payload_changed
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.settings.command_table import DRILL
from confman_tui.settings.faults.kinds import POWER_CUT, ROLLING_RESTART, fault_kind_of_drill
from confman_tui.settings.scenarios import DRILL_NAME

NODES_UP_TIMEOUT_S = 5.0
"""How long a drill waits, before it begins, for nodes that are down to come up."""
STALL_REPORT_WAIT_S = 3.0
"""How long after the request timeout to wait for a stall to end: one retry, plus the 1 s sample that reports it."""
LOAD_STARTUP_S = 0.5
"""How long it takes until all users have started and their writes are observed."""
_PURPOSE = RunPurpose(
    ends_with="rounds",
    why_load_is_fixed="A drill keeps its users, so that its rounds can be compared.",
    checks_reads=True,
    measures_failovers=True,
    saved_as=RunKind.DRILL,
    repeated_by=DRILL,
)


async def run_drill_of_command(session: Session) -> None:
    """Only a drill that is an experiment's sample has a warm-up."""
    await run_drill(session, session.settings.warmup_s if session.is_sample else 0.0)


async def run_drill(session: Session, warmup_s: float = 0.0, permit: FaultPermit | None = None) -> DrillResult | None:
    """Run the drill, with ``warmup_s`` seconds of warm-up before its first round, and write its files; None if it was
    stopped before it began. Raises UsageError for an impossible fault or user count, and ClusterError if there is no
    leader, a node does not work, or seeding fails."""
    load = session.settings.drill_scenario
    refuse_writes(session.settings.read_only, (load.name,))
    rate = session.settings.rate or load.rate
    # With too few writes, the first round would wait 45 s for a steady state that can't come.
    if load.workload.name and rate and 0 < rate * load.write_share < MIN_WRITES_PER_S:
        sent = f"{load.name} sends {rate * load.write_share:.2g}"
        raise UsageError(f"a drill needs at least {MIN_WRITES_PER_S:g} writes per second, but {sent}; raise --rate")
    if not load.write_share:
        raise UsageError(
            f"a drill measures write downtime, but {load.name} only reads; give it an operation that writes"
        )
    session.stops.begin_activity()
    plan = await _plan_drill(session, permit)
    run = await _prepare_load(session, warmup_s)
    ended: DrillResult | None = None
    if run is not None and await run.prepare_parts():
        rounds = f"{plan.rounds} round{plural_s(plan.rounds)} of {POWER_CUT if plan.power_cut else plan.kind}"
        session.report_phase(Phase.ROUNDS, f"rolling restart of {plan.rounds} members" if plan.members else rounds)
        announce_run(session, run, rounds=plan.rounds)
        cluster = SessionDrillHost(session, run)
        with as_current_run(session, run):
            ended = await _drill_under_load(cluster, plan, session.stops.activity, run.plan.warmup_s)
        ended = run.writer.write_parent(ended)
        session.tree.add_part(ended)
        session.emit(ended)
    session.report_idle()
    return ended


async def _prepare_load(session: Session, warmup_s: float) -> ScenarioRun | None:
    """Seed the data and prepare the load's run; return None if the user stopped the drill."""
    if session.stopping():
        return None
    await preflight(session, [_plan_of_load(session)], fault=session.settings.fault)
    await count_commits_and_seed(session)
    await reseed_if_payload_changed(session, session.settings.drill_scenario.workload)
    if await session.cluster.wait_for_leader() is None or session.stopping():
        return None
    load = replace(_plan_of_load(session), scenario=DRILL_NAME, duration_s=None, warmup_s=warmup_s)
    run = await new_run(session, load, purpose=_PURPOSE)
    return None if session.stopping() else run


def _plan_of_load(session: Session) -> RunPlan:
    """Plan the drill's load. It ends with the last round, so a request count that is set in the TUI does not apply."""
    return replace(plan_for(session, session.settings.drill_scenario), count=None)


async def _plan_drill(session: Session, permit: FaultPermit | None) -> DrillPlan:
    """Plan the drill before the first write. Raises UsageError or ClusterError if it is impossible or unsafe."""
    settings, monitor, injector = session.settings, session.cluster.monitor, session.cluster.incidents.injector
    plan = DrillPlan(settings.rounds, fault_kind_of_drill(settings.fault), settings.max_unavailable_s, permit=permit)
    plan = replace(plan, power_cut=settings.fault == POWER_CUT, usual_election_s=monitor.facts.usual_election_s)
    plan = plan.allowing_elections_of(settings.election_wait_s)
    if permit is None and (why := injector.fault_methods.why_drill_unsupported(settings.fault)):
        raise UsageError(f"--fault {settings.fault}: {why}")
    with contextlib.suppress(StoppedError):
        await unless_stopped(
            monitor.wait_for(lambda view: not nodes_down(view), NODES_UP_TIMEOUT_S), session.stops.activity, 0.0
        )
    leader = await session.cluster.wait_for_leader()
    if leader is not None:
        # Until then, a sound node is not known to work, and a stuck one is not known to be in the way.
        await monitor.wait_for_conclusive_health(session.stopping)
    if leader is None or session.stopping():
        return plan
    if down := nodes_down(monitor.view):
        which = name_list(f"{node.node} ({STATE_TEXT[node.state]})" for node in down)
        raise ClusterError(f"a drill needs every node, and it lacks {which}: bring it back first")
    await _require_no_node_in_the_way(session, plan.node_limit_s)
    if session.stopping():
        return plan
    if settings.fault == ROLLING_RESTART:
        members = tuple(restart_order(injector))
        plan = replace(plan, rounds=len(members), members=members)
    if permit is not None:
        # `drill_question` has made the checks below for the TUI's dialog, and each fault checks its node again.
        return plan
    try:
        preview = await asyncio.to_thread(preview_drill, injector, settings.fault, plan.rounds)
    except FaultRefusedError as error:
        raise UsageError(str(error)) from None
    if plan.power_cut:
        # It removes the quorum on purpose, and the preview has refused it unless this program started the nodes. So
        # there is no quorum to protect, and no command of the user's to confirm.
        return plan
    if why := why_never_safe(monitor.view.membership, "a drill"):
        raise UsageError(why)
    if preview.needs_confirmation and not session.interactive:  # the TUI has asked in a dialog
        if preview.warning:
            session.notice(session.error_text(preview.warning), Level.WARNING)
        if injector.fault_methods.injects_by_command and not settings.yes:
            raise confirmation_required_error("This drill", preview.commands)
        session.notice("\n  ".join(("this drill runs, in this order:", *preview.commands)))
    return plan


async def _require_no_node_in_the_way(session: Session, limit_s: float) -> None:
    """Name a node that is in the way at once, and raise ClusterError unless it recovers within ``limit_s``, as one that
    has just been started does."""
    monitor = session.cluster.monitor
    health = monitor.health.tracker

    def problem_in(view: ClusterView) -> str:
        return node_in_the_way(view, health.assess(view), health.node_names(view))

    if not (problem := problem_in(monitor.view)):
        return
    session.notice(f"the drill waits up to {limit_s:g} s: {problem}", Level.WARNING)
    await monitor.wait_for(lambda view: session.stopping() or not problem_in(view), limit_s)
    if (problem := problem_in(monitor.view)) and not session.stopping():
        raise ClusterError(f"a drill needs every node, and {problem}")


class SessionDrillHost:
    """Gives a drill's rounds access to the session's cluster and load. `DrillHost` documents the methods."""

    def __init__(self, session: Session, run: ScenarioRun) -> None:
        self._session = session
        self._run = run
        self._monitor = session.cluster.monitor
        self._incidents = session.cluster.incidents
        self.tracker = session.cluster.incidents.fault_tracker
        self._recording = contextlib.ExitStack()
        self._load: asyncio.Future[RunOutcome] | None = None

    def start_load(self) -> None:
        run = self._run
        plan = self._recording.enter_context(run.recording())
        future = self._session.engine.run(plan, on_sample=run.post_sample, history=self._monitor.recorder)
        self._load = asyncio.wrap_future(future)

    async def end_load(self) -> None:
        """Stop the users and wait for their requests in flight. Does nothing if they have already stopped."""
        load, self._load = self._load, None
        if load is None:
            return
        self._session.engine.stop_run()
        with self._recording:
            self._run.outcome = await load
        self._incidents.load_changed()

    async def check_nodes_under_load(self, at_least_s: float, stop: asyncio.Event) -> None:
        """Read the nodes' counters again, and wait for what they show. On Confman, only a second reading reveals a
        follower that does not apply the log, and the regular one would come after the first fault."""
        self._monitor.observer.scrape_all()
        await sleep_or_until_set(at_least_s, stop)
        await self._monitor.wait_for_conclusive_health(lambda: self.stopping)

    # -- DrillHost

    @property
    def ongoing_downtime(self) -> WriteWindow | None:
        return self._monitor.ongoing_downtime

    @property
    def stopping(self) -> bool:
        """Whether the user has stopped the drill, or the load has failed."""
        return self._session.stopping() or (self._load is not None and self._load.done())

    def now(self) -> float:
        return self._session.clock()

    def election_of(self, fault: Fault) -> Election | None:
        return next((one for one in self._incidents.elections if one.fault == fault), None)

    def current_election(self) -> Election | None:
        return self._incidents.current_election()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def recovery_after(self, undo: Fault) -> NodeRecovery | None:
        return self._incidents.recovery_after(undo)

    async def stall_since(self, began: float, *, wait: bool) -> ClientStall | None:
        """Return the longest client stall since ``began``. With ``wait``, first give ongoing stalls time to end."""
        stalls, ended = self._incidents.stalls, self.now()
        deadline = ended + self._run.plan.request_timeout_s + STALL_REPORT_WAIT_S
        while wait and not (stalls.all_stalls_over(ended) or self.stopping) and self.now() < deadline:
            await self.sleep(0.05)
        return stalls.stall_between(began, ended)

    def round_waits(self, why: str) -> None:
        self._session.emit(DrillRoundWaits(why))

    def round_ended(self, round_: DrillRound) -> None:
        self._session.emit(DrillRoundEnded(round_))

    async def finish(self, skipped: list[str]) -> ScenarioResult:
        session, run = self._session, self._run
        await self.end_load()
        self._monitor.observer.scrape_all()
        run.faults.skipped.extend(skipped)
        result = run.save(await verify_and_build_result(session, run, open_ended=True))
        session.tree.add_part(result)
        session.emit(ScenarioEnded(result))
        return result


async def _drill_under_load(
    cluster: SessionDrillHost, plan: DrillPlan, stop: asyncio.Event, warmup_s: float
) -> DrillResult:
    cluster.start_load()
    try:
        # Whether the cluster is steady is judged by the last `steady_s` seconds of writes, so the load must fill those.
        # Before the load, the monitor's probe (small writes that detect downtime) alone could pass for a steady rate.
        await sleep_or_until_set(warmup_s + LOAD_STARTUP_S + plan.steady_s / 2, stop)
        await cluster.check_nodes_under_load(plan.steady_s / 2, stop)
        return await run_rounds(cluster, plan)
    finally:
        with contextlib.suppress(ClusterError):
            await cluster.end_load()
