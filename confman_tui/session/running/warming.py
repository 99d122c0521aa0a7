"""Warms Confman's new nodes before a measured run, unless the user has chosen a ``--warmup``.

The amount is fixed, since the nodes' rate has a false plateau. On real nodes it takes about 40 s, after which the first
suite was within 16 % of the second. The requests go to keys of their own, and are in no run and no history. Few are
writes, and their values are small, because Confman's audit trail would keep them, and slow down every later snapshot.
"""

import asyncio
import contextlib
from dataclasses import replace

from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.clients.tls import TlsOptions
from confman_tui.core.event_loop import threadsafe
from confman_tui.measurement.outcome import RunOutcome
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.warmth import WARMING_REQUESTS, Warmth
from confman_tui.session.events import Level, Phase, ProgressMade, RequestsCounted, WarmingSampled
from confman_tui.session.session import STOP_ON_QUIT_WITHIN_S, Session
from confman_tui.settings.scenarios import Target
from confman_tui.settings.workload import MIN_UNIQUE_VALUE_BYTES, OperationKind, Workload
from confman_tui.systems.launch import LaunchKind

MAX_WARMING_S = 90.0
_USERS = 10
_WORKLOAD = Workload({OperationKind.GET: 9.0, OperationKind.OVERWRITE: 1.0}, keys=100, prefers_grpc=False)
_VALUE_BYTES = MIN_UNIQUE_VALUE_BYTES
_MAX_FAILED_SHARE = 0.1
"""With more failed requests, the nodes don't count as warmed."""
_GIVE_UP_AFTER_S = 15.0
"""The warm-up ends if no request succeeds for this long, which is more than an election takes."""
_REMOVAL_AFTER_STOP_S = 2.0
"""Keys that are not removed by then go before the next run, or with the cleanup."""
_STOP_CHECK_INTERVAL_S = 0.05


async def warm_new_nodes(session: Session) -> None:
    """Warm the nodes if that is due, and return early after a stop. The tier must be claimed. Raises ClusterError."""
    if not await _is_due(session):
        return
    session.stops.warming.clear()
    detail = f"{WARMING_REQUESTS:,} requests, for at most {MAX_WARMING_S:g} s"
    is_skipped_by_flag = not (session.interactive or session.is_sample)
    session.report_phase(Phase.WARMING, f"{detail}; --warmup 0 skips this" if is_skipped_by_flag else detail)
    async with session.cluster.warmth.leaving_out_commits():
        await _warm(session)


async def _warm(session: Session) -> None:
    dataset = session.cluster.dataset
    await dataset.remove_workload_keys(is_quiet=True)
    keys = await dataset.seed_workload_keys(_WORKLOAD, _VALUE_BYTES, is_quiet=True)
    if not session.stopping():
        _note_outcome(session, await _send_requests(session, replace(_plan(session), key_space=keys)))
    with contextlib.suppress(StoppedError):
        removal = dataset.remove_workload_keys(asyncio.Event(), is_quiet=True)
        await unless_stopped(removal, session.stops.activity, _REMOVAL_AFTER_STOP_S)


async def warmth_for_run(session: Session, plan: RunPlan) -> Warmth:
    """Return the state in which the run will find the nodes after its own warm-up, and note it for its saved run. A
    headless run says "cold" in its result; the dashboard says so now, since it shows notes only on demand."""
    warmth = session.cluster.warmth
    state = await warmth.assess(plan.warmup_s)
    session.saver.add_run_fields(warmth=state)
    is_certain = state is Warmth.COLD and not (plan.warmup_s or session.stopping())
    if is_certain and session.interactive and warmth.take_news_of_cold():
        session.notice("measuring cold nodes, which can be five times slower")
    return state


async def _is_due(session: Session) -> bool:
    """Return whether the nodes are cold and on this machine, and the settings leave their warm-up to us. The sample of
    an experiment is known to have new nodes of a build, so its two sides are warmed whatever their metrics show."""
    settings = session.settings
    has_faults = bool(settings.faults) or settings.as_trial
    if settings.warmup_given or settings.read_only or has_faults or session.stopping():
        return False
    warmth = session.cluster.warmth
    state = await warmth.assess()
    is_build = settings.launch_spec is not None and settings.launch_spec.kind is LaunchKind.CONFMAN
    are_new = (session.is_sample and is_build) or (state is Warmth.COLD and (warmth.are_local or is_build))
    return are_new and not warmth.has_had_warmup


def _plan(session: Session) -> RunPlan:
    """Plan the requests, whatever the user has chosen for the runs. This process sends them, and not the workers."""
    cluster = session.cluster
    return RunPlan(
        scenario=Phase.WARMING,
        users=_USERS,
        count=WARMING_REQUESTS,
        duration_s=MAX_WARMING_S,
        payload_bytes=_VALUE_BYTES,
        target=Target.ANY,
        workload=_WORKLOAD,
        namespaces=cluster.dataset.namespaces,
        keys=(),
        api_key=cluster.api_key,
        access=replace(cluster.found.access_for(_WORKLOAD), account=cluster.client.account),
        tls=TlsOptions.of(session.settings),
        request_timeout_s=max(cluster.request_timeout_s, cluster.system.facts.request_timeout_s),
    )


async def _send_requests(session: Session, plan: RunPlan) -> RunOutcome:
    """Send the requests until they end, the user stops or skips them, or none succeeds any more."""
    began = succeeded_at = session.clock()

    def on_sample(sample: SecondSample) -> None:
        nonlocal succeeded_at
        if sample.reads_ok or sample.writes_ok:
            succeeded_at = sample.end
        session.emit(RequestsCounted(sample))
        session.emit(WarmingSampled(replace(sample, warmup=True)))
        session.emit(_progress(sample, sample.end - began))

    def must_end() -> bool:
        return session.stopping() or session.stops.warming.is_set() or session.clock() - succeeded_at > _GIVE_UP_AFTER_S

    load = asyncio.wrap_future(session.engine.run(plan, on_sample=threadsafe(on_sample)))
    while not (load.done() or must_end()):
        await asyncio.wait([load], timeout=_STOP_CHECK_INTERVAL_S)
    if not load.done():
        session.engine.stop_run(within_s=STOP_ON_QUIT_WITHIN_S)
    return await load


def _progress(sample: SecondSample, elapsed_s: float) -> ProgressMade:
    sent = sample.counted or 0
    left_s = max(0.0, MAX_WARMING_S - elapsed_s)
    rate = sent / elapsed_s if elapsed_s > 0 else 0.0
    if rate:
        left_s = min(left_s, (WARMING_REQUESTS - sent) / rate)
    return ProgressMade(Phase.WARMING, sent, WARMING_REQUESTS, rate, left_s)


def _note_outcome(session: Session, outcome: RunOutcome) -> None:
    """Record what the nodes have had. After a stop, the next run warms them again; after a skip or failure, not."""
    warmth = session.cluster.warmth
    has_failed = not outcome.requests or outcome.failures > _MAX_FAILED_SHARE * outcome.requests
    if not has_failed:
        warmth.note_load(outcome.ended - outcome.started)
    if session.stopping():
        return
    is_complete = not (has_failed or outcome.stopped_early)
    warmth.note_warmup(is_complete=is_complete)
    if not (is_complete or session.stops.warming.is_set()):
        failed = f"{outcome.failures:,} of its {outcome.requests:,} requests failed"
        session.notice(f"the warm-up of the new nodes was given up: {failed}", Level.WARNING)
