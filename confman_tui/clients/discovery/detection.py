"""Detects which system the nodes run, by sending each known system's status request."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import product

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import (
    DeniedError,
    GenericRejectionError,
    RefusalError,
    RejectedError,
    ThrottledError,
    UnknownSystemError,
    UnreachableError,
)
from confman_tui.core.errors import ClusterError
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access, HttpRequest, System
from confman_tui.systems.signs import signs_of

PROBE_TIMEOUT_S = 1.0
_Probed = tuple[str, str | None, ClusterError | None]


@dataclass(frozen=True, slots=True)
class DetectedSystem:
    system: System
    version: str = ""


async def find_system(
    nodes: Sequence[str], tls: ssl.SSLContext | None, candidates: Iterable[System] = SYSTEMS.values()
) -> DetectedSystem | None:
    """Return the system of the first node that is recognised, or None if no node responds in time. Raise ClusterError
    if a node responds but runs no known system. No API key is sent."""
    foreign: dict[str, list[tuple[HttpRequest, ClusterError]]] = {}
    systems = tuple(candidates)
    for system in systems:
        access = Access(SYSTEMS.reference_to(system))
        async with ClusterClient(
            "", nodes=nodes, tls=tls, timeout_s=PROBE_TIMEOUT_S, light=True, access=access
        ) as client:
            probes = [asyncio.create_task(_probe_version(client, node, named=len(systems) == 1)) for node in nodes]
            try:
                if (version := await _first_match(probes, system, foreign)) is not None:
                    return DetectedSystem(system, version)
            finally:
                for task in probes:
                    task.cancel()
    # A node is unknown only if it responded to all probes: a late response might have identified it.
    other = next(((node, reasons) for node, reasons in foreign.items() if len(reasons) == len(systems)), None)
    if other is None:
        return await _detect_without_status(list(foreign), tls, systems)
    node, errors = other
    first = errors[0][1]
    if isinstance(first, DeniedError) and not any(isinstance(error, UnknownSystemError) for _, error in errors):
        raise DeniedError(f"{first}; that does not show which system it runs")
    reasons = [f"{request.method} {request.path} {error}" for request, error in errors]
    titles = " nor ".join(system.facts.title for system in systems)
    is_none = f"is neither {titles}" if len(systems) > 1 else f"is not {titles}"
    raise ClusterError(f"{node} {is_none}: {'; '.join(reasons)}")


async def _first_match(
    probes: Sequence[asyncio.Task[_Probed]], system: System, foreign: dict[str, list[tuple[HttpRequest, ClusterError]]]
) -> str | None:
    """Return the version of the first node that is this system, and add other responses to ``foreign``. Throttled
    probes are waited for until another node has responded. Raises ThrottledError if no probe got through."""
    throttled: ThrottledError | None = None
    with suppress(TimeoutError):
        async with asyncio.timeout(None) as limit:
            for probe in asyncio.as_completed(probes):
                node, version, error = await probe
                if version is not None:
                    return version
                if isinstance(error, ThrottledError):
                    throttled = error
                elif error is not None:
                    foreign.setdefault(node, []).append((system.status_request, error))
                    limit.reschedule(asyncio.get_running_loop().time() + 3 * PROBE_TIMEOUT_S)
    if throttled is not None and not foreign:
        raise throttled
    return None


async def _detect_without_status(
    nodes: Sequence[str], tls: ssl.SSLContext | None, candidates: Sequence[System]
) -> DetectedSystem | None:
    """Recognise a node by a request that needs no disk access, because a stalled disk makes the status request hang."""
    for system, node in product(candidates, nodes):
        if (signs := signs_of(system)) is None or signs.responds is None:
            continue
        access = Access(SYSTEMS.reference_to(system))
        async with ClusterClient("", tls=tls, timeout_s=PROBE_TIMEOUT_S, light=True, access=access) as client:
            with suppress(ClusterError):
                response = await client.invoke(node, signs.responds.request)
                if signs.responds.holds(response.status, response.body):
                    return DetectedSystem(system)
    return None


async def _probe_version(client: ClusterClient, node: str, *, named: bool) -> _Probed:
    """Return (node, version or None if unrecognised, error if the response was not the system's). Only a response
    in the system's own format is a match. If the user has ``named`` the system, any that it may give will do."""
    try:
        return node, (await client.status(node)).version, None
    except UnreachableError:
        return node, None, None
    except ClusterError as error:
        # it wants a user first, or has impossible values
        own_words = isinstance(error, RejectedError) and not isinstance(error, GenericRejectionError)
        may_be_it = named and not isinstance(error, UnknownSystemError | RefusalError)
        return (node, "", None) if own_words or may_be_it else (node, None, error)
