"""Which system do the nodes run? Each known system's status request is sent to all nodes, one system after another.

The first node that responds in a system's own format decides. If no node does, there are three cases:

- A node responded to the requests of all systems. It runs none of them, and that is an error.
- A node responded to some of them only, perhaps because its disk hangs. It gets a request that needs no disk.
- No node responded. The system stays unknown.
"""

import asyncio
import ssl
from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import product

import msgspec

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import (
    DeniedError,
    GenericRejectionError,
    RefusalError,
    RejectedError,
    StatusFailedError,
    ThrottledError,
    UnknownSystemError,
    UnreachableError,
)
from confman_tui.core.errors import ClusterError, ConfmanTuiError
from confman_tui.core.event_loop import start_task
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access, HttpRequest, System
from confman_tui.systems.signs import Signs, signs_of

PROBE_TIMEOUT_S = 1.0
_WAIT_FOR_OTHER_NODES_S = 3 * PROBE_TIMEOUT_S
"""How long throttled probes are still waited for after a node has responded as another system."""


class DetectedSystem(msgspec.Struct, frozen=True):
    system: System
    version: str = ""


class _ProbeResult(msgspec.Struct, frozen=True):
    """What one node said to one system's status request. Without a version and an error, it did not respond."""

    node: str
    version: str | None = None
    """Set if the node runs the system; empty if its version is unknown."""
    error: ClusterError | None = None
    """Why the response does not show that the node runs the system."""


_Mismatches = dict[str, list[tuple[HttpRequest, ClusterError]]]
"""For each node, the status requests to which it responded unlike their system, each with the error."""


async def find_system(
    nodes: Sequence[str], tls: ssl.SSLContext | None, candidates: Iterable[System] = SYSTEMS.values()
) -> DetectedSystem | None:
    """Return the system of the first node that is recognised, or None if no node responds in time. Raise ClusterError
    if a node responds but runs no known system. No API key is sent."""
    systems = tuple(candidates)
    mismatches: _Mismatches = {}
    for system in systems:
        version = await _probe_nodes(system, nodes, tls, mismatches, is_only_candidate=len(systems) == 1)
        if version is not None:
            return DetectedSystem(system, version)
    for node, errors in mismatches.items():
        # A node is unknown only if it responded to all probes: a late response might have identified it.
        if len(errors) == len(systems):
            raise _unrecognised_node_error(node, errors, systems)
    return await _detect_without_status(list(mismatches), tls, systems)


async def _probe_nodes(
    system: System,
    nodes: Sequence[str],
    tls: ssl.SSLContext | None,
    mismatches: _Mismatches,
    *,
    is_only_candidate: bool,
) -> str | None:
    """Probe all nodes at once. Return the version of the first that runs this system, or None."""
    access = Access(SYSTEMS.reference_to(system))
    async with ClusterClient("", nodes=nodes, tls=tls, timeout_s=PROBE_TIMEOUT_S, light=True, access=access) as client:
        probes = [
            start_task(_probe_node(client, node, is_only_candidate), caller_handles=(ConfmanTuiError,))
            for node in nodes
        ]
        try:
            return await _first_match(probes, system, mismatches)
        finally:
            for probe in probes:
                probe.cancel()


async def _probe_node(client: ClusterClient, node: str, is_only_candidate: bool) -> _ProbeResult:
    """Send the status request. Only a response in the system's own format is a match; but if the user has named the
    system (``is_only_candidate``), any response that the system may give will do."""
    try:
        status = await client.status(node)
    except UnreachableError:
        return _ProbeResult(node)
    except ClusterError as error:
        # The system's own rejection: it wants a login first, or reports impossible values.
        is_in_own_format = isinstance(error, RejectedError) and not isinstance(error, GenericRejectionError)
        is_possible_response = not isinstance(error, UnknownSystemError | RefusalError)
        if is_in_own_format or (is_only_candidate and is_possible_response):
            return _ProbeResult(node, version="")
        return _ProbeResult(node, error=error)
    return _ProbeResult(node, version=status.version)


async def _first_match(
    probes: Sequence[asyncio.Task[_ProbeResult]], system: System, mismatches: _Mismatches
) -> str | None:
    """Return the version of the first node that runs this system, and add other responses to ``mismatches``. Throttled
    probes are waited for until another node has responded. Raises ThrottledError if no probe got through."""
    throttled: ThrottledError | None = None
    with suppress(TimeoutError):
        async with asyncio.timeout(None) as time_limit:
            for probe in asyncio.as_completed(probes):
                result = await probe
                if result.version is not None:
                    return result.version
                if isinstance(result.error, ThrottledError):
                    throttled = result.error
                elif result.error is not None:
                    mismatches.setdefault(result.node, []).append((system.status_request, result.error))
                    time_limit.reschedule(asyncio.get_running_loop().time() + _WAIT_FOR_OTHER_NODES_S)
    if throttled is not None and not mismatches:
        raise throttled
    return None


def _unrecognised_node_error(
    node: str, errors: Sequence[tuple[HttpRequest, ClusterError]], systems: Sequence[System]
) -> ClusterError:
    _, first_error = errors[0]
    has_foreign_response = any(isinstance(error, UnknownSystemError) for _, error in errors)
    if isinstance(first_error, DeniedError) and not has_foreign_response:
        return DeniedError(f"{first_error}; that does not show which system it runs")
    for request, error in errors:
        if isinstance(error, StatusFailedError):
            failure = f"{request.method} {request.path} {error}"
            return ClusterError(f"{node} responds with an error, which does not show which system it runs: {failure}")
    titles = " nor ".join(system.facts.title for system in systems)
    negation = "neither" if len(systems) > 1 else "not"
    reasons = "; ".join(f"{request.method} {request.path} {error}" for request, error in errors)
    return ClusterError(f"{node} is {negation} {titles}: {reasons}")


async def _detect_without_status(
    nodes: Sequence[str], tls: ssl.SSLContext | None, candidates: Sequence[System]
) -> DetectedSystem | None:
    """Recognise a node by a request that needs no disk access, because a stalled disk makes the status request hang."""
    for system, node in product(candidates, nodes):
        if (signs := signs_of(system)) is None:
            continue
        access = Access(SYSTEMS.reference_to(system))
        async with ClusterClient("", tls=tls, timeout_s=PROBE_TIMEOUT_S, light=True, access=access) as client:
            if await shows_life(client, node, signs):
                return DetectedSystem(system)
    return None


async def shows_life(client: ClusterClient, node: str, signs: Signs) -> bool:
    """Return whether the node responds as the client's system to a request that needs no disk access."""
    for sign in signs.of_life:
        with suppress(ClusterError):
            response = await client.invoke(node, sign.request)
            if sign.holds(response.status, response.body):
                return True
    return False
