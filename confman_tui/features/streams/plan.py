"""How many watchers and leases a run has, and whether the cluster allows that."""

import asyncio
import math
from collections.abc import Sequence

from confman_tui.clients.discovery.protocols import gateway_stream_limit
from confman_tui.clients.tls import context_for
from confman_tui.core.errors import UsageError
from confman_tui.features.streams.calls import MAX_REQUESTS_IN_FLIGHT
from confman_tui.features.streams.process.leases import MAX_RENEWALS_PER_S, MIN_RENEWALS_PER_TTL
from confman_tui.measurement.plan import RunPlan
from confman_tui.settings.scenarios import WATCHER_OR_LEASE_PER_USER
from confman_tui.systems import ETCD, SYSTEMS
from confman_tui.systems.interface import HTTP
from confman_tui.workloads.compatibility import streams_for

_SPARE_GATEWAY_STREAMS = 2
"""Streams that the watchers must leave to the polls and the writes."""


def has_one_per_user(plan: RunPlan) -> bool:
    """Return whether the run has one watcher or lease per user, in place of the workload's numbers. That is so for
    watch-10u and lease-10u without ``--rate``: lease-10u with 30 users has 30 leases."""
    return plan.scenario in WATCHER_OR_LEASE_PER_USER and plan.rate is None


def _watchers_and_leases(plan: RunPlan) -> tuple[int, int]:
    workload = plan.workload
    if has_one_per_user(plan):
        return plan.users if workload.watchers else 0, plan.users if workload.leases else 0
    return workload.watchers, workload.leases


def planned_watchers_and_leases(plan: RunPlan) -> tuple[int, int, int]:
    """Return (watchers, leases, TTL in seconds). Raises UsageError if the system can't support them.

    One process renews all leases, each 3 times per TTL, at up to 300 renewals per second. So 10,000 leases need a TTL
    of at least 100 s. With a shorter TTL, a lease could expire because of this program, not because of the cluster.
    """
    workload = plan.workload
    name = plan.scenario
    watchers, leases = _watchers_and_leases(plan)

    system = SYSTEMS[plan.access.system]
    streams = streams_for(name, workload, system)
    title = system.facts.title
    if watchers > streams.max_watchers:
        raise UsageError(f"{name} has {watchers:,} watchers; at most {streams.max_watchers:,} are allowed on {title}")

    ttl_s = workload.lease_ttl_s or streams.ttl_s
    low, high = streams.ttl_range_s
    is_whole = ttl_s % 1 == 0
    if leases and not (is_whole and low <= ttl_s <= high):
        raise UsageError(f"{name}: lease_ttl is {ttl_s:g} s; {title} takes whole seconds from {low} to {high:,}")
    needed_ttl_s = math.ceil(leases * MIN_RENEWALS_PER_TTL / MAX_RENEWALS_PER_S)
    if ttl_s < needed_ttl_s:
        raise UsageError(
            f"{name}: {leases:,} leases need a lease_ttl of at least {needed_ttl_s} s, not {ttl_s:g} s, "
            f"to stay within {MAX_RENEWALS_PER_S} renewals/s"
        )
    return watchers, leases, int(ttl_s)


def watches_through_gateway(plan: RunPlan) -> bool:
    return bool(plan.workload.watchers) and SYSTEMS[plan.access.system] is ETCD and plan.access.protocol == HTTP


async def check_streams(plan: RunPlan, nodes: Sequence[str], *, has_faults: bool) -> None:
    """Raise UsageError if the system, or these nodes of it, can't hold the run's watchers and leases."""
    watchers, _, _ = planned_watchers_and_leases(plan)
    if watches_through_gateway(plan):
        await _check_gateway_streams(plan, watchers, nodes, has_faults=has_faults)


async def _check_gateway_streams(plan: RunPlan, watchers: int, nodes: Sequence[str], *, has_faults: bool) -> None:
    """Raise UsageError if the run's watchers would take all streams of an etcd member's JSON gateway, which would then
    hang for every client. During a fault, the watchers of one member move to the others."""
    tls = context_for(nodes, plan.tls)
    limits = await asyncio.gather(*(gateway_stream_limit(node, tls) for node in nodes))
    known_limits = [limit for limit in limits if limit]
    if not known_limits:
        return

    limit = min(known_limits)
    members_up = len(nodes) - 1 if has_faults else len(nodes)
    allowed = max(0, limit - _SPARE_GATEWAY_STREAMS) * max(1, members_up)
    if watchers > allowed:
        raise UsageError(
            f"{plan.scenario}: {watchers:,} watchers would use up the {limit:,} streams of a member's JSON gateway "
            f"(etcd's --max-concurrent-streams); use --protocol grpc, or at most {allowed:,} watchers"
        )


def stream_connections(plan: RunPlan) -> int:
    """Return the max number of connections that watchers and lease holders open to one node, even with timeouts."""
    # Each watcher keeps one open. The requests count twice, to allow for those that have timed out: a node may count
    # their connections while new requests have already taken their places.
    watchers, _ = _watchers_and_leases(plan)
    return watchers + 2 * MAX_REQUESTS_IN_FLIGHT
