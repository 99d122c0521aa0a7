"""Applies changes requested by the user to settings, the current run's load, the tier (data set size) and the data."""

import contextlib
from dataclasses import replace

from confman_tui.core.errors import UsageError
from confman_tui.session.events import Level, Phase
from confman_tui.session.running.preflight import check_added_users
from confman_tui.session.running.seeding import (
    check_volume,
    require_consistent_members,
    reset_to_seeded,
    seed,
    take_data_back,
)
from confman_tui.session.session import Session
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.settings.scenarios import ReadRouting, Routing
from confman_tui.settings.values import MAX_RATE, MAX_USERS, MIN_RATE
from confman_tui.workloads.data.lease import LeaseHeldError


def configure(session: Session, chosen: NextRuns) -> None:
    """Use the parameters that the dashboard can edit for the next runs. If ``--writes`` selects nodes, any routing
    other than ``healthy`` gets a warning and is not applied."""
    changes = chosen.edited_values()
    if session.settings.writes not in (None, ReadRouting.ALL) and chosen.routing not in (None, Routing.HEALTHY):
        session.notice(f"routing {chosen.routing} uses all nodes: start without --writes", Level.WARNING)
        del changes["routing"], changes["keepalive_s"]
    session.settings = replace(session.settings, **changes)
    if session.connection is not None:
        session.connection.use_settings(session.settings)
        session.announce_configuration()


def change_rate(session: Session, factor: float) -> None:
    """Multiply the current run's request rate, within the limits of ``--rate``; warn if no fixed-rate run is active."""
    run = session.run
    if run is None or run.load.rate is None or run.outcome is not None or run.load.is_paused:
        session.notice("no fixed-rate run is in progress", Level.WARNING)
        return
    # rounded, so that a step up and a step down give the same rate again
    rate = round(min(MAX_RATE, max(MIN_RATE, run.load.rate * factor)), 6)
    if rate == run.load.rate:
        session.notice(f"{rate:g} requests/s is the limit of --rate", Level.WARNING)
    else:
        run.load.set_rate(rate)


def change_users(session: Session, factor: float) -> None:
    """Multiply the users of the running closed loop, which changes them by at least one. Raises UsageError if the run
    must keep its users, or could not have been started with so many."""
    run = session.run
    engine = session.engine.health()
    if run is None or run.load.rate is not None or not engine.running or engine.stopping or session.stopping():
        raise UsageError("no closed loop is sending requests now")
    if run.load.is_paused:
        raise UsageError("the load is paused, so that a node can catch up")
    if run.load.why_fixed:
        raise UsageError(run.load.why_fixed)
    before = run.load.users
    users = scaled_users(before, factor)
    if users == before:
        raise UsageError("a run needs at least one user" if users == 1 else f"{users:,} users is the limit of --users")
    if users > before:
        check_added_users(session, run, users)
    run.load.set_users(users)


def scaled_users(users: int, factor: float) -> int:
    scaled = round(users * factor)
    if factor > 1:
        return min(max(scaled, users + 1), MAX_USERS)
    return max(min(scaled, users - 1), 1)


async def choose_tier(session: Session, tier: str) -> None:
    """Remove the current tier's data and seed the given tier. Raises ClusterError or UnconfirmedVolumeError."""
    check_volume(session, tier=tier, payload_steps=())
    session.stops.begin_activity()
    dataset = session.cluster.dataset
    if tier == dataset.tier.name:
        await take_data_back(session)
    else:
        with contextlib.suppress(LeaseHeldError):  # the old tier is then the other program's to remove
            await take_data_back(session, waits=False)
    if tier != dataset.tier.name or not dataset.seeded:
        if dataset.claim.is_held:
            await require_consistent_members(session)
        session.report_phase(Phase.CLEANING, f"tier {dataset.tier.name}")
        await dataset.change_tier(tier)
        session.settings = dataset.settings
        session.announce_configuration()
        if dataset.claim.is_held and not session.stopping():
            await seed(session)
    session.report_idle()


async def reset_data(session: Session) -> None:
    """Remove what runs have written, back to the seeded state. Raises ClusterError if writes fail."""
    session.stops.begin_activity()
    await take_data_back(session)
    dataset = session.cluster.dataset
    if not (dataset.claim.is_held or session.settings.read_only):
        session.notice("nothing has been written yet")
        session.report_idle()
        return
    if dataset.seeded:
        await require_consistent_members(session)
        await reset_to_seeded(session)
    else:
        await seed(session)
    if not session.stopping():
        session.notice(f"the data is as it was seeded: {len(dataset.keys):,} keys")
    session.report_idle()


async def remove_leftovers(session: Session) -> None:
    """Remove the data that earlier runs left on the cluster."""
    session.stops.begin_activity()
    await require_consistent_members(session)
    session.report_phase(Phase.CLEANING, "data of earlier runs")
    await session.cluster.leftovers.remove()
    if session.interactive:
        session.report_idle()
