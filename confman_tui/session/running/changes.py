"""Applies changes requested by the user to settings, the current run's rate, the tier (data set size) and the data."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from confman_tui.session.events import Level, Phase
from confman_tui.session.session import Session
from confman_tui.settings.scenarios import ReadRouting, Routing


def override_run_settings(
    session: Session, users: int | None, duration_s: float | None, payload_bytes: int | None, rate: float | None = None
) -> None:
    """Override settings for the next runs. None means the scenario's default for ``users`` and ``duration_s``, no
    change for ``payload_bytes``, and no rate override for ``rate``."""
    payload = payload_bytes if payload_bytes is not None else session.settings.payload_bytes
    _change_settings(session, users=users, duration_s=duration_s, payload_bytes=payload, rate=rate)


def set_series_options(
    session: Session,
    user_steps: tuple[int, ...],
    payload_steps: tuple[int, ...],
    warmup_s: float,
    repeat: int,
    rate_steps: tuple[int, ...] = (),
) -> None:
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
    """Set how the next runs spread requests over the nodes, and how long a silent node stays in use. If ``--reads`` or
    ``--writes`` selects nodes, any routing other than ``healthy`` gets a warning and changes nothing."""
    directed = {session.settings.reads, session.settings.writes} - {ReadRouting.ALL, None}
    if directed and routing not in (None, Routing.HEALTHY):
        session.notice(f"routing {routing} uses all nodes: start without --reads and --writes", Level.WARNING)
    else:
        _change_settings(session, routing=routing, keepalive_s=keepalive_s)


def _change_settings(session: Session, **changes: Any) -> None:
    session.settings = replace(session.settings, **changes)
    if session.connection is not None:
        session.connection.dataset.settings = session.settings
        session.announce_configuration()


def change_rate(session: Session, factor: float) -> None:
    """Multiply the current run's request rate, within the limits of ``--rate``; warn if no fixed-rate run is active."""
    if session.run is None or not session.run.change_rate(factor):
        session.notice("no fixed-rate run is in progress", Level.WARNING)


async def choose_tier(session: Session, tier: str) -> None:
    """Remove the current tier's data and seed the given tier. Raises ClusterError or UnconfirmedVolumeError."""
    session.check_volume(tier=tier, payload_steps=())
    session.begin_activity()
    dataset = session.cluster.dataset
    if tier != dataset.tier.name or not dataset.seeded:
        if dataset.claimed:
            await session.require_consistent_members()
        session.report_phase(Phase.CLEANING, f"tier {dataset.tier.name}")
        await dataset.change_tier(tier)
        session.settings = dataset.settings
        session.announce_configuration()
        if dataset.claimed and not session.stopping():
            await session.seed()
    session.report_idle()


async def reset_data(session: Session) -> None:
    """Remove what runs have written, back to the seeded state. Raises ClusterError if writes fail."""
    session.begin_activity()
    dataset = session.cluster.dataset
    if not (dataset.claimed or session.settings.read_only):
        session.notice("nothing has been written yet")
        session.report_idle()
        return
    if dataset.seeded:
        await session.require_consistent_members()
        await session.reset_to_seeded()
    else:
        await session.seed()
    if not session.stopping():
        session.notice(f"the data is as it was seeded: {len(dataset.keys):,} keys")
    session.report_idle()


async def remove_leftovers(session: Session) -> None:
    """Remove the data that earlier runs left on the cluster."""
    session.begin_activity()
    await session.require_consistent_members()
    session.report_phase(Phase.CLEANING, "data of earlier runs")
    await session.cluster.dataset.remove_leftovers()
    if session.interactive:
        session.report_idle()
