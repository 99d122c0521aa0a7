"""Opens a session: finds or starts its cluster, begins to poll it, and prepares what runs need."""

import contextlib
from dataclasses import replace
from functools import partial

from confman_tui.checks.reads.finding import read_promise
from confman_tui.clients.errors import UnknownSystemError
from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import EXIT_UNAVAILABLE
from confman_tui.faults.control import CrashAtStartError
from confman_tui.load.workers.plan import WorkerError
from confman_tui.results.thresholds.selection import planned_scenarios
from confman_tui.session.cluster_access.connect_errors import SearchStoppedError, environment_hint
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.cluster_access.identify import find_cluster
from confman_tui.session.cluster_access.local_start import chosen_node_names, start_and_identify
from confman_tui.session.events import Level, Phase, PhaseChanged
from confman_tui.session.restart_check import RestartCheck
from confman_tui.session.running.seeding import (
    begin_writing,
    check_volume,
    require_consistent_members,
    seed,
    seed_if_needed,
)
from confman_tui.session.saving.late_writes import LateWriteCheck
from confman_tui.session.session import Session
from confman_tui.session.watch.watching import WatchSession
from confman_tui.settings.volume import UnconfirmedVolumeError
from confman_tui.storage.files.output_folder import check_writable
from confman_tui.systems import CONFMAN, SYSTEMS
from confman_tui.workloads.compatibility import check_workload


async def open_cluster(session: Session, *, start_local: bool = False) -> None:
    """Find or start the cluster, and make the session ready for its command. Raises UsageError for unusable settings,
    and ClusterError for a wrong system or an untrusted certificate."""
    if isinstance(session, WatchSession):
        await _open_for_watch(session, start_local=start_local)
    else:
        await _open_for_runs(session, start_local=start_local)


async def _open_for_watch(session: WatchSession, *, start_local: bool) -> None:
    """Start polling the nodes, whether or not any of them leads."""
    if session.is_open:
        return
    session.stops.begin_activity()
    check_writable(session.settings.output_dir)
    await connect(session, start_local=start_local or session.settings.demo)
    session.announce_configuration()
    await session.saver.collect_environment()
    session.begin_watch()
    session.is_open = True
    session.report_idle()


async def _open_for_runs(session: Session, *, start_local: bool) -> None:
    """Wait for the leader and the workers, check the credentials, and seed if that needs no consent. Also raises
    ClusterError for no cluster or leader, rejected credentials, or another program's data."""
    session.stops.begin_activity()
    if session.is_open:  # only the data was missing, which the user has confirmed now
        await seed_if_needed(session)
        session.report_idle()
        return
    if not session.interactive:
        check_volume(session)
    check_writable(session.settings.output_dir)
    try:
        cluster = await connect(session, start_local=start_local or session.settings.demo)
    except StoppedError:
        _stopped_before_open(session)
        return
    session.announce_configuration()
    _refuse_unsupported_workloads(session)
    if _stopped_before_open(session):
        return
    try:
        await session.wait_for_workers()
    except WorkerError as error:
        if not session.interactive:
            raise
        # the cluster can be used, and the first run waits for workers again
        session.notice(str(error), Level.ERROR)
    if _stopped_before_open(session):
        return
    # A user's cluster gets no write before a run has passed its checks. The dashboard seeds Confman at once.
    seeds_now = cluster.local_cluster is not None or (session.interactive and cluster.system is CONFMAN)
    if seeds_now and not await begin_writing(session):
        _stopped_before_open(session)
        return
    with contextlib.suppress(StoppedError):
        await unless_stopped(cluster.leftovers.announce(), session.stops.activity)
    if seeds_now and not session.stopping():
        try:
            await seed(session)
        except UnconfirmedVolumeError:
            session.is_open = True  # another tier can be chosen
            raise
    elif session.interactive and not (seeds_now or session.settings.read_only):
        session.notice("nothing is written to this cluster until you start a scenario")
    await session.saver.collect_environment()
    session.is_open = True
    session.report_idle()


def _refuse_unsupported_workloads(session: Session) -> None:
    """Raise UsageError, before anything is seeded, if the system can't run a scenario that the command names."""
    settings = session.settings
    for name in () if session.interactive else planned_scenarios(settings):
        scenario = settings.load_of(name)
        for size in settings.payload_steps or (settings.payload_bytes,):
            check_workload(scenario.name, scenario.workload, session.cluster.system, size, settings.payload_kind)


def _stopped_before_open(session: Session) -> bool:
    """Return whether the program is exiting. Raises ClusterError if the user stopped only the opening, because nothing
    may run without checked credentials and a reserved tier."""
    if session.stopping() and not session.stops.exiting.is_set():
        raise SearchStoppedError
    return session.stopping()


async def connect(session: Session, *, start_local: bool = False) -> ClusterConnection:
    """Find or start the cluster and wait for its leader, without writing. Returns at once after a stop. Raises as
    `open_cluster` does, and StoppedError if it was stopped before the system was identified."""
    try:
        with environment_hint(session.settings):
            return await _connect(session, start_local=start_local)
    except CrashAtStartError as error:
        if session.settings.as_trial and not session.is_sample:  # it repeats a hunt's trial
            error.exit_code = EXIT_UNAVAILABLE
        raise


async def _connect(session: Session, *, start_local: bool) -> ClusterConnection:
    earlier = session.connection
    await session.close_connection()
    if earlier is not None:
        earlier.monitor.end_unobserved_time()
    session.uses_local_cluster = start_local
    processes = None
    if start_local:
        session.report_phase(Phase.STARTING, session.settings.local_cluster_text)
        started = await start_and_identify(session.make_local_cluster, session.settings, session.stops.activity)
        processes, found, session.settings = started
        if started.other_ports_text:
            session.notice(started.other_ports_text)
    else:
        found = await unless_stopped(find_cluster(session.settings), session.stops.activity, 0.0)
    if found.left_out_text:
        session.notice(found.left_out_text, Level.WARNING)
    settings = session.settings
    facts = SYSTEMS[found.access.system].facts
    promises_fresh_reads, _ = read_promise(facts, found.access.consistency)
    if promises_fresh_reads and (facts.is_plugin or settings.as_trial) and settings.check_reads != "off":
        settings = session.settings = replace(settings, check_reads="strict")
    names = chosen_node_names(settings, processes)
    session.chosen_names = NodeNames(names)
    session.node_names |= session.chosen_names
    where = ", ".join(f"{names[node]} at {node}" if node in names else node for node in found.nodes)
    session.emit(PhaseChanged(Phase.FINDING, session.clock(), where, found.nodes, tuple(names.items())))
    cluster = session.connection = session.connection_class(
        settings, found, processes, session.engine, session.emit, session.stops, session.clock
    )
    _add_checks_between_runs(session, cluster)
    cluster.idle_writes.on_trail_switched = partial(_announce_audit_trail, session)
    if not settings.traits.only_monitors:
        # The observer does its imports while we import Locust. It polls only afterwards, when our loop runs again.
        cluster.monitor.observer.start_process()
        session.start_engine()
    try:
        await cluster.start()
    except UnknownSystemError:
        # Nodes that were down during system detection may have come up as another system.
        if not found.assumed or (await find_cluster(settings)).assumed:
            raise
        return await _connect(session, start_local=False)
    if not session.interactive and not settings.traits.only_monitors:
        await require_consistent_members(session)
    return cluster


def _announce_audit_trail(session: Session) -> None:
    if session.cluster.is_idle_check_resting:
        session.notice("the audit trail is on, so between runs the probe writes only after a sign of trouble")
    session.announce_configuration()


def _add_checks_between_runs(session: Session, cluster: ClusterConnection) -> None:
    late_check = session.late_check = LateWriteCheck(cluster, session)
    restart_check = session.restart_check = RestartCheck(cluster, session)
    session.tree.add_cluster(cluster.incidents.injector.log, cluster.monitor.facts.usual_election_s)

    async def before_removing() -> None:
        await restart_check.run_if_due()
        await late_check.check_before_removal()

    cluster.dataset.defer_to_checks(before_removing, lambda: session.run is None and restart_check.is_due)
