"""Changes requested by the user: settings of the next runs, the present run's rate, the tier, data of earlier runs."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from confman_tui.session.events import Level, Phase
from confman_tui.session.session import Session
from confman_tui.settings.scenarios import Reads, Routing


def override(
    session: Session, users: int | None, duration_s: float | None, payload_bytes: int | None, rate: float | None = None
) -> None:
    """Set users, seconds, payload and rate of the next runs. None restores the scenario's own (payload: no change;
    rate: closed loop)."""
    payload = payload_bytes if payload_bytes is not None else session.settings.payload_bytes
    _change_settings(session, users=users, duration_s=duration_s, payload_bytes=payload, rate=rate)


def vary(
    session: Session,
    user_steps: tuple[int, ...],
    payload_steps: tuple[int, ...],
    warmup_s: float,
    repeat: int,
    rate_steps: tuple[int, ...] = (),
) -> None:
    """Set steps, warm-up and repeats of the next runs; see `confman_tui.session.commands.SessionCommands.vary`."""
    settings = session.settings
    _change_settings(
        session,
        users=None if user_steps else settings.users,
        user_steps=user_steps,
        rate_steps=rate_steps,
        payload_bytes=payload_steps[0] if payload_steps else settings.payload_bytes,
        payload_steps=payload_steps,
        warmup_s=warmup_s,
        repeat=repeat,
    )


def set_routing(session: Session, routing: str | None, keepalive_s: float) -> None:
    """Set the routing of the next runs, unless ``--reads`` or ``--writes`` contradicts it."""
    if routing not in (None, Routing.HEALTHY) and {session.settings.reads, session.settings.writes} - {Reads.ALL, None}:
        session.notice(f"routing {routing} uses all nodes: start without --reads and --writes", Level.WARNING)
    else:
        _change_settings(session, routing=routing, keepalive_s=keepalive_s)


def _change_settings(session: Session, **changes: Any) -> None:
    session.settings = replace(session.settings, **changes)
    if session.connection is not None:
        session.connection.dataset.settings = session.settings
        session.announce_configuration()


def plan_drill(session: Session, kind: str, rounds: int) -> None:
    """Set the fault and the number of rounds of the next drills."""
    session.settings = replace(session.settings, fault=str(kind), rounds=rounds)


def plan_sweep(session: Session, sizes: tuple[int, ...]) -> None:
    """Set the numbers of entries for the next sweeps."""
    session.settings = replace(session.settings, entries=sizes)


def change_rate(session: Session, factor: float) -> None:
    """Multiply the rate of the present open loop, within the limits of ``--rate``; without one, a notice says why
    not."""
    if session.run is None or not session.run.change_rate(factor):
        session.notice("no fixed-rate run is in progress", Level.WARNING)


async def choose_tier(session: Session, tier: str) -> None:
    """Clean the present tier's data and seed the other's.

    Raises:
        ClusterError: another program uses that tier, or the cluster accepts no writes.
        UnconfirmedVolumeError: it is too much.
    """
    session.check_volume(tier=tier, payload_steps=())
    session.begin_activity()
    dataset = session.cluster.dataset
    if tier != dataset.tier.name or not dataset.seeded:
        if dataset.claimed:
            await session.require_agreement()
        session.phase(Phase.CLEANING, f"tier {dataset.tier.name}")
        await dataset.change_tier(tier)
        session.settings = dataset.settings
        session.announce_configuration()
        if dataset.claimed and not session.stopping():
            await session.seed()
    session.rest()


async def put_back(session: Session) -> None:
    """Restore the seeded state by removing what runs have written.

    Raises:
        ClusterError: the cluster accepts no writes.
    """
    session.begin_activity()
    dataset = session.cluster.dataset
    if not (dataset.claimed or session.settings.read_only):
        session.notice("nothing has been written yet")
        session.rest()
        return
    if dataset.seeded:
        await session.require_agreement()
        session.phase(Phase.CLEANING, "back to the seeded state")
        await dataset.reset()
    else:
        await session.seed()
    if not session.stopping():
        session.notice(f"the data is as it was seeded: {len(dataset.keys):,} keys")
    session.rest()


async def remove_leftovers(session: Session) -> None:
    """Remove the data of earlier runs that was found."""
    session.begin_activity()
    await session.require_agreement()
    session.phase(Phase.CLEANING, "data of earlier runs")
    await session.cluster.dataset.remove_leftovers()
    if session.interactive:
        session.rest()
