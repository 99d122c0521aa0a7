"""Sorts the endpoints that were only guessed from a system's usual ports, before any of them gets credentials.

Anything may listen on such a port. Each endpoint is asked for its status without credentials, and is then one of three:

- *Verified*: it is a node of the same cluster as the endpoint that the user named, or else as the first that is a node.
- *Foreign*: it is another program, or a node of another cluster.
- *Unverified*: it is silent, fails, or does not tell its cluster. It may be a member, so the member list decides.
"""

import asyncio
import ssl
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from confman_tui.clients.bounds import MAX_HEALTH_BYTES
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.detection import PROBE_TIMEOUT_S
from confman_tui.clients.errors import (
    DeniedError,
    GenericRejectionError,
    RejectedError,
    StatusFailedError,
    UnknownSystemError,
)
from confman_tui.clients.throttle import WhenThrottled
from confman_tui.core.errors import ClusterError
from confman_tui.systems.interface import Access
from confman_tui.systems.signs import signs_of


class SortedGuesses(NamedTuple):
    unverified: tuple[str, ...] = ()
    foreign: tuple[str, ...] = ()

    @property
    def not_verified(self) -> tuple[str, ...]:
        return (*self.unverified, *self.foreign)


NO_GUESSES = SortedGuesses()


class _AnonymousResponse(NamedTuple):
    """What an endpoint shows without credentials."""

    is_node: bool = False
    is_other_program: bool = False
    identity: frozenset[str] = frozenset()
    """Nodes of one cluster share at least one of these; empty if it is unknown."""
    wants_login: bool = False


async def sort_guesses(
    nodes: Sequence[str], named: str | None, access: Access, tls: ssl.SSLContext | None
) -> SortedGuesses:
    """Sort the ``nodes`` other than the one that the user has ``named``."""
    anonymous = replace(access, account=None)
    async with ClusterClient(
        "", tls=tls, timeout_s=PROBE_TIMEOUT_S, light=True, access=anonymous, when_throttled=WhenThrottled.KEEP_PACE
    ) as client:
        responses = dict(zip(nodes, await asyncio.gather(*(_ask(client, node) for node in nodes)), strict=True))
    first = next((node for node in (named, *nodes) if node is not None and responses[node].is_node), None)
    own_identity = frozenset[str]() if first is None else responses[first].identity

    unverified = []
    foreign = []
    for node, response in responses.items():
        if node in (named, first):
            continue
        is_comparable = bool(own_identity and response.identity)
        # A system may have no identities at all, as Confman. Then being a node is all that can be known.
        is_plain_node = response.is_node and not (own_identity or response.identity or response.wants_login)
        if response.is_other_program or (is_comparable and own_identity.isdisjoint(response.identity)):
            foreign.append(node)
        elif not (is_comparable or is_plain_node):
            unverified.append(node)
    return SortedGuesses(tuple(unverified), tuple(foreign))


async def _ask(client: ClusterClient, node: str) -> _AnonymousResponse:
    try:
        response = _AnonymousResponse(is_node=True, identity=frozenset((await client.status(node)).identity))
    except StatusFailedError:
        return _AnonymousResponse()  # a broken node responds with a 500 too, and must not go unnoticed
    except UnknownSystemError, GenericRejectionError, DeniedError:
        return _AnonymousResponse(is_other_program=True)
    except RejectedError:  # in the system's own words
        response = _AnonymousResponse(is_node=True, wants_login=True)
    except ClusterError:
        return _AnonymousResponse()

    signs = signs_of(client.system)
    if signs is None or signs.public_identity is None:
        return response
    with suppress(ClusterError, ValueError, TypeError):
        reply = await client.invoke(node, signs.public_identity.request, MAX_HEALTH_BYTES)
        if reply.status == 200:
            return response._replace(identity=frozenset(signs.public_identity.parse(reply.body)))
    return response._replace(identity=frozenset())
