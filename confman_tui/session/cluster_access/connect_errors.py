"""Diagnoses connection failures, so that error messages name the real cause."""

import asyncio
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from confman_tui.clients.addresses import normalise
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.diagnosis import Diagnosis, consul_lacks_leader, diagnose, etcd_leadership
from confman_tui.clients.responses import error_of
from confman_tui.clients.tls import TlsOptions, context_for
from confman_tui.cluster.states import NO_RESPONSE_STATES, REFUSAL_STATES, ClusterView, NodeState
from confman_tui.core.errors import ClusterError
from confman_tui.settings import Settings
from confman_tui.settings.sources.client_variables import present_variable_names
from confman_tui.systems import ETCD, SYSTEMS
from confman_tui.systems.interface import UNKNOWN_CLIENT, StatusError, System

LOGIN_TIMEOUT_S = 2.0
"""Time limit of the credentials check, because a login hangs while there is no leader."""


class SearchStoppedError(ClusterError):
    def __init__(self) -> None:
        super().__init__("stopped while looking for the cluster")


class LeaderNotSeenError(ClusterError):
    """No endpoint was seen to lead within ``--wait``."""


class LeaderNotListedError(LeaderNotSeenError):
    """The nodes respond, but the leader's address was not given. The message may end with a command to paste."""


def ignored_variables_hint(settings: Settings) -> str:
    """Return a hint to use ``--from-env`` if environment variables of etcdctl or consul were ignored, else ""."""
    names = () if settings.from_env or settings.demo else present_variable_names(os.environ)
    return f"; --from-env would use {', '.join(names)}" if names else ""


@contextmanager
def environment_hint(settings: Settings) -> Iterator[None]:
    """Append the ``--from-env`` hint to any ClusterError raised inside the block."""
    try:
        yield
    except LeaderNotListedError:
        raise
    except ClusterError as error:
        if hint := ignored_variables_hint(settings):
            error.args = (f"{error}{hint}",)
        raise


class WrongPortError(ClusterError):
    """An endpoint is a member's port for something else than clients. Even monitoring would only call it down."""


def reject_raft_addresses(view: ClusterView) -> None:
    """Raise WrongPortError if an endpoint is the address at which a member speaks Raft, as Consul lists it. A plug-in's
    IDs may be client addresses instead: then a member advertises that address, or responds at it."""
    members_by_id = {member.raft_id: member for member in view.membership.members}
    errors = []
    for node in view.nodes:
        if (member := members_by_id.get(node.node.partition("://")[2])) is None:
            continue
        if node.last_answer is not None or node.node in map(normalise, member.client_urls):
            return
        errors.append(f"{node.node} is the Raft port of {member.name}: use its client port")
    if errors:
        raise WrongPortError(errors[0])


async def _diagnose_nodes(settings: Settings, nodes: Sequence[str], expected_system: System | None) -> list[Diagnosis]:
    tls = context_for(nodes, TlsOptions.of(settings))
    return list(filter(None, await asyncio.gather(*(diagnose(node, tls, expected_system) for node in nodes))))


async def reject_unusable_endpoints(
    settings: Settings, endpoints: Sequence[str], expected_system: System | None
) -> None:
    """Diagnose the failing endpoints, and raise ClusterError if any has a permanent error."""
    for diagnosis in await _diagnose_nodes(settings, endpoints, expected_system):
        if diagnosis.permanent:
            raise (WrongPortError if diagnosis.is_wrong_port else ClusterError)(diagnosis.text)


async def check_access(settings: Settings, client: ClusterClient, view: ClusterView) -> None:
    """Raise ClusterError if the credentials are rejected. Call this only if no node reports its status."""
    node = next((one.node for one in view.nodes if one.state is NodeState.DENIED), None)
    if node is None:
        return
    try:
        async with asyncio.timeout(LOGIN_TIMEOUT_S):
            response = await client.invoke(node, client.system.status_request)
    except ClusterError, TimeoutError:
        return
    if response.outcome.meaning not in UNKNOWN_CLIENT or await _cannot_check_tokens(settings, client.system, node):
        return
    try:
        client.system.status(response.status, response.body)
    except StatusError as error:
        raise ClusterError(f"{node} {error}{await _leadership_hint(settings, client.system, node)}") from None
    raise error_of(response, node, client.system)


async def why_no_leader(settings: Settings, system: System, view: ClusterView) -> str:
    """Return a clause ("; …") to append to "no leader" when no node reports its status; may be empty."""
    if any(node.state not in NO_RESPONSE_STATES | REFUSAL_STATES for node in view.nodes):
        return ""
    for node in view.nodes:
        if node.state is NodeState.DENIED and (text := await _leadership_hint(settings, system, node.node)):
            return text
    found = await _diagnose_nodes(
        settings, [node.node for node in view.nodes if node.state is not NodeState.SILENT], None
    )
    return f"; {found[0].text}" if found else ""


async def _cannot_check_tokens(settings: Settings, system: System, node: str) -> bool:
    """Return whether this is a leaderless Consul node, which rejects valid tokens just like wrong ones."""
    return system is SYSTEMS["consul"] and await consul_lacks_leader(node, context_for([node], TlsOptions.of(settings)))


async def _leadership_hint(settings: Settings, system: System, node: str) -> str:
    """Return a clause ("; …") on whether a node that refuses status requests has a leader; "" if unknown."""
    if await _cannot_check_tokens(settings, system, node):
        return f"; {node} has no leader, and without one Consul refuses valid tokens too"
    if system is not ETCD or settings.no_metrics:
        return ""
    text = await etcd_leadership(node, context_for([node], TlsOptions.of(settings)))
    return f"; by its metrics, {node} {text}" if text else ""
