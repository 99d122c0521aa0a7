"""Runs an election drill in a session: starts the load, runs the rounds, writes the files.

`confman_tui.session.running.drill_rounds` runs the rounds, and `confman_tui.session.running.drill_rules` judges them.
"""

from __future__ import annotations

import asyncio
import contextlib
from dataclasses import replace

from confman_tui.checks.reads.finding import CHECK as READS
from confman_tui.clients.leader_requests import StoppedError
from confman_tui.clients.stopping import unless_stopped
from confman_tui.cluster.downtime.gaps import WriteStream
from confman_tui.cluster.elections import Election, Fault, FaultKind
from confman_tui.cluster.states import STATE_WORDS, ClusterView
from confman_tui.core.errors import EXIT_UNWRITTEN, EXIT_WORKERS, ClusterError, UsageError
from confman_tui.faults.control import FaultRefusedError
from confman_tui.faults.node_return import NodeReturn
from confman_tui.history.write_verdict import Verification
from confman_tui.load.run_model import RunOutcome
from confman_tui.results.files.drill_files import save_drill
from confman_tui.results.files.output_folder import ResultsError
from confman_tui.results.model import ScenarioResult
from confman_tui.results.thresholds.words import count_words
from confman_tui.results.verdict import BOUND, in_order, of_load
from confman_tui.session.events import DrillEnded, DrillRound, DrillRoundEnded, Level, Phase, ScenarioEnded
from confman_tui.session.running.conclusion import conclude
from confman_tui.session.running.drill_rounds import run_rounds
from confman_tui.session.running.drill_rules import DrillPlan, nodes_down
from confman_tui.session.running.preflight import preflight
from confman_tui.session.running.runs import announce, new_run, plan_for, settings_here, under_way
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.session.session import Session
from confman_tui.session.target.existing_data import refuse_writes
from confman_tui.settings.fault_means import UNDOING
from confman_tui.settings.scenarios import DRILL_NAME

ALL_UP_S = 5.0
"""How long to wait for nodes that are still starting when the drill is requested."""
LOAD_SETTLES_S = 0.5
"""How long it takes until all users have started and the stream of writes shows it."""


async def run_drill(session: Session) -> DrillEnded | None:
    """Run the drill according to the settings and write its files; None if it was stopped before it began.

    Raises:
        UsageError: the first fault is not possible here, or there are more users than this system allows connections.
        ClusterError: there is no leader, a node is down, or the data could not be seeded.
    """
    load = session.settings.drill_scenario
    refuse_writes(session.settings.read_only, (load.name,))
    if not load.write_share:
        raise UsageError(
            f"a drill measures write downtime, but {load.name} only reads; give it an operation that writes"
        )
    session.begin_activity()
    await preflight(session, [plan_for(session, load)], fault=session.settings.fault)
    await session.seed_if_needed()
    settings = session.settings
    plan = DrillPlan(
        settings.rounds,
        FaultKind(settings.fault),
        max_unavailable_s=settings.max_unavailable_s,
        return_limit_s=settings.wait_s,
    )
    run = await _prepare(session, plan.kind)
    ended: DrillEnded | None = None
    if run is not None and await run.streams.start(session.stop_asked):
        session.phase(Phase.DRILL, f"{plan.rounds} round{'s' if plan.rounds != 1 else ''} of {plan.kind}")
        announce(session, run)
        cluster = LoadedCluster(session, run)
        with under_way(session, run):
            ended = await _drill_under_load(cluster, plan)
        ended = with_load(ended, cluster.result)
        try:
            save_drill(ended, settings.output_dir, settings_here(session).tier, session.cluster.summary())
        except ResultsError as error:
            session.notice(str(error), Level.ERROR, calls_for=EXIT_UNWRITTEN)
        session.keeping.end_drill(ended, settings_here(session))
        session.drill, session.drill_load = ended, cluster.result
        session.emit(ended)
    session.rest()
    return ended


async def _prepare(session: Session, kind: FaultKind) -> ScenarioRun | None:
    """Prepare the load after checking that the drill is possible here; None after a stop. Raises as `run_drill`
    does."""
    leader = await session.cluster.wait_for_leader()
    if leader is None or session.stopping():
        return None
    load = replace(
        plan_for(session, session.settings.drill_scenario), scenario=DRILL_NAME, duration_s=None, warmup_s=0.0
    )
    run = await new_run(session, load)
    if not session.stopping():
        await _look_ahead(session, kind)
    return None if session.stopping() else run


async def _look_ahead(session: Session, kind: FaultKind) -> None:
    """Refuse an impossible drill, or one without recovery, before any load; report the process that the first fault
    will hit.

    Raises:
        UsageError: faults on the leader are not allowed, or the cluster is too small to elect another one.
        ClusterError: a node does not answer, so no state would count as steady.
    """
    monitor, incidents = session.cluster.monitor, session.cluster.incidents
    with contextlib.suppress(StoppedError):
        await unless_stopped(monitor.wait_for(lambda view: not nodes_down(view), ALL_UP_S), session.stop_asked, 0.0)
    if session.stopping():
        return
    if down := nodes_down(monitor.view):
        which = " and ".join(f"{node.node} ({STATE_WORDS[node.state]})" for node in down)
        raise ClusterError(f"a drill needs every node, and it lacks {which}: bring it back first, or leave it out")
    leader, nodes = monitor.view.leader, monitor.nodes
    if leader is None:
        return
    try:
        fault = await asyncio.to_thread(incidents.injector.preview, kind, leader)
    except FaultRefusedError as error:
        raise UsageError(str(error)) from None
    if len(nodes) - 1 < len(nodes) // 2 + 1:
        raise UsageError(
            f"a drill needs at least three nodes, and these are {len(nodes)}: without its leader, the cluster would "
            "have no majority to elect another"
        )
    if fault.needs_confirmation:
        text = f"the first {kind} hits {leader} ({fault.target}). {fault.warning}"
        session.notice(text.strip(), Level.WARNING if fault.warning else Level.INFO)


class LoadedCluster:
    """The session's cluster under the drill's load. Implements `confman_tui.session.running.drill_rounds.DrillHost`."""

    def __init__(self, session: Session, run: ScenarioRun) -> None:
        self.result: ScenarioResult | None = None
        """The load's result, once it has ended."""
        self._session = session
        self._run = run
        self._monitor = session.cluster.monitor
        self._incidents = session.cluster.incidents
        self._recording = contextlib.ExitStack()
        self._load: asyncio.Future[RunOutcome] | None = None

    def start_load(self) -> None:
        """Start the users."""
        run = self._run
        plan = self._recording.enter_context(run.recording())
        future = self._session.engine.run(plan, on_sample=run.post_sample, observer=self._monitor.book)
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

    # -- DrillHost

    @property
    def view(self) -> ClusterView:
        """The present view of the cluster."""
        return self._monitor.view

    @property
    def writes(self) -> WriteStream:
        """The stream of all writes."""
        return self._monitor.book.stream

    @property
    def stopping(self) -> bool:
        """Whether the user has stopped the drill, or the load has failed."""
        return self._session.stopping() or (self._load is not None and self._load.done())

    def now(self) -> float:
        """The program's clock."""
        return self._session.clock()

    def election_of(self, fault: Fault) -> Election | None:
        """The election caused by this fault, once it is over."""
        return next((held for held in self._incidents.elections if held.fault == fault), None)

    def unfinished(self) -> Election | None:
        """The election in progress."""
        return self._incidents.unfinished()

    async def sleep(self, seconds: float) -> None:
        """Sleep, but no longer than until a stop."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await self._session.stop_asked.wait()

    async def cause(self, kind: FaultKind, node: str) -> Fault:
        """Cause a fault, and wait for the effect of a command."""
        fault = await self._incidents.cause_fault(kind, node, by=DRILL_NAME)
        try:
            await self._incidents.commands.effect(fault)
        except FaultRefusedError:
            if kind in UNDOING:
                # it may have had some effect, or have one later
                await self.revive()
            raise
        return fault

    async def revive(self) -> tuple[Fault, ...]:
        """Bring back every node with a fault."""
        return self._incidents.revive(by=DRILL_NAME) if self._incidents.injector.standing() else ()

    def return_of(self, ended: Fault) -> NodeReturn | None:
        """What followed when that ended a fault."""
        return self._incidents.return_of(ended)

    def round_ended(self, round_: DrillRound) -> None:
        """Emit the finished round."""
        self._session.emit(DrillRoundEnded(round_))

    async def finish(self) -> Verification | None:
        """Stop the load, read the writes back, write the load's files."""
        session, run = self._session, self._run
        await self.end_load()
        self._monitor.observer.scrape_all()
        result = await conclude(session, run, open_ended=True)
        self.result = run.save(result)
        session.emit(ScenarioEnded(self.result))
        return result.verification if session.settings.verify.mode != "off" else None


async def _drill_under_load(cluster: LoadedCluster, plan: DrillPlan) -> DrillEnded:
    """The rounds, with the load from before the first to after the last."""
    cluster.start_load()
    try:
        # Only a state under load can be steady; the probe's regular writes before that must not count.
        await cluster.sleep(plan.steady_s + LOAD_SETTLES_S)
        return await run_rounds(cluster, plan)
    except FaultRefusedError as error:
        raise UsageError(str(error)) from None
    finally:
        with contextlib.suppress(ClusterError):
            await cluster.end_load()


def with_load(ended: DrillEnded, load: ScenarioResult | None) -> DrillEnded:
    """Add the verdict on the drill's load to its own."""
    if load is None:
        return ended
    found = of_load(load)
    said = [ended.verdict]
    said += [f"{one.check}: {one.summary}" for one in load.findings if one.check == READS]
    doubts = [one for one in found if one.code == EXIT_WORKERS or one.word == BOUND]
    said += [one.text.removeprefix(f"{DRILL_NAME}: ") for one in doubts]
    said += [words] if (words := count_words(load.thresholds)) else []
    return replace(
        ended,
        thresholds=load.thresholds,
        findings=(*ended.findings, *load.findings),
        reads_verdict=load.reads_verdict,
        availability=load.availability,
        verdict="; ".join(said),
        reasons=in_order([*ended.reasons, *found]).reasons,
    )
