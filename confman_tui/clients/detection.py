"""Finds out what the nodes are, by asking them for their status as each known system does."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import product

from confman_tui.clients.api import NotConfmanError, UnreachableError
from confman_tui.clients.client import ConfmanClient
from confman_tui.core.errors import ClusterError
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Access, System
from confman_tui.systems.signs import signs_of

WITHIN_S = 1.0
"""A node without an answer for this long is silent."""


@dataclass(frozen=True, slots=True)
class Found:
    """What the nodes are."""

    system: System
    version: str = ""
    """Of the first node that tells it."""


async def find_system(
    nodes: Sequence[str], tls: ssl.SSLContext | None, among: Iterable[System] = SYSTEMS.values()
) -> Found | None:
    """Ask all nodes; the first that is known decides. No API key is sent. None: the answers did not come in time.

    Raises:
        ClusterError: something else answers; says what was asked, and what came.
    """
    foreign: dict[str, list[str]] = {}
    systems = tuple(among)
    for system in systems:
        asked, access = system.status_request, Access(SYSTEMS.reference_to(system))
        async with ConfmanClient("", nodes=nodes, tls=tls, timeout_s=WITHIN_S, light=True, access=access) as client:
            asking = [asyncio.create_task(_version(client, node)) for node in nodes]
            try:
                for answer in asyncio.as_completed(asking):
                    node, version, why = await answer
                    if version is not None:
                        return Found(system, version)
                    if why:
                        foreign.setdefault(node, []).append(f"{asked.method} {asked.path} {why}")
            finally:
                for task in asking:
                    task.cancel()
    # A node that was late with one answer may still be known by it.
    other = next(((node, answers) for node, answers in foreign.items() if len(answers) == len(systems)), None)
    if other is None:
        return await _without_status(list(foreign), tls, systems)
    node, answers = other
    titles = " nor ".join(system.facts.title for system in systems)
    is_none = f"is neither {titles}" if len(systems) > 1 else f"is not {titles}"
    raise ClusterError(f"{node} {is_none}: {'; '.join(answers)}")


async def _without_status(nodes: Sequence[str], tls: ssl.SSLContext | None, among: Sequence[System]) -> Found | None:
    """Recognize a node whose status request hangs, as it does with its disk, by a request that needs no disk."""
    for system, node in product(among, nodes):
        if (signs := signs_of(system)) is None or signs.responds is None:
            continue
        access = Access(SYSTEMS.reference_to(system))
        async with ConfmanClient("", tls=tls, timeout_s=WITHIN_S, light=True, access=access) as client:
            with suppress(ClusterError):
                response = await client.invoke(node, signs.responds.request)
                if signs.responds.holds(response.status, response.body):
                    return Found(system)
    return None


async def _version(client: ConfmanClient, node: str) -> tuple[str, str | None, str]:
    """The node with its version, which is empty if it does not tell; or with None and, if it answered, what came."""
    try:
        return node, (await client.status(node)).version, ""
    except UnreachableError:
        return node, None, ""
    except NotConfmanError as error:
        return node, None, str(error)
    except ClusterError:
        return node, "", ""  # it wants a user first, or has impossible values
