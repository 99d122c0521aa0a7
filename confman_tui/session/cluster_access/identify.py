"""Identifies the cluster from the settings: its nodes, system, protocol and credentials.

This is the first step of connecting, before any node is polled. The *system* is the store that the nodes run, such as
Confman or etcd. ``--system`` names it; otherwise it is detected from the nodes' responses. A *local cluster* is one
that this program has started.
"""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from ssl import SSLContext

from confman_tui.clients.addresses import check_resolves, default_nodes, parse_node, parse_nodes
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.discovery.detection import DetectedSystem, find_system
from confman_tui.clients.discovery.guesses import NO_GUESSES, SortedGuesses, sort_guesses
from confman_tui.clients.discovery.protocols import EtcdProtocolSupport, etcd_protocols
from confman_tui.clients.tls import TlsOptions, context_for, make_context
from confman_tui.cluster.discovery import TIMEOUT_S, read_membership
from confman_tui.cluster.membership import Membership
from confman_tui.core import event_loop
from confman_tui.core.clock import now
from confman_tui.core.errors import ClusterError, UsageError
from confman_tui.core.secret import NO_SECRET, Secret
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import name_list
from confman_tui.session.cluster_access.connect_errors import reject_unusable_endpoints
from confman_tui.session.cluster_access.plugin_setup import configured_system, run_setup, try_reads
from confman_tui.settings import Settings
from confman_tui.settings.options import BY_NAME
from confman_tui.settings.options.cluster import AUTO
from confman_tui.settings.workload import Workload
from confman_tui.systems import CONFMAN, CONFMANS_ACCESS, ETCD, SYSTEMS
from confman_tui.systems.cas import LimitsValues
from confman_tui.systems.interface import GRPC, HTTP, Access, Account, System
from confman_tui.systems.members import ListsMembers
from confman_tui.systems.registry import reference

_SORT_AGAIN_AFTER_S = 0.25


@dataclass(frozen=True, slots=True)
class IdentifiedCluster:
    nodes: tuple[str, ...]
    access: Access = CONFMANS_ACCESS
    version: str = ""
    """The server's version; empty if unknown."""
    assumed: bool = False
    """Whether the system and protocol are only guessed, because no node has responded yet."""
    membership: Membership | None = None
    """The cluster's members, whose endpoints are ``nodes``; None if the system does not list its members."""
    offers_grpc: bool = False
    """Whether gRPC is available to workloads that prefer it, even if ``access`` names another protocol."""
    guesses: SortedGuesses = NO_GUESSES
    """What the endpoints that the user did not name have turned out to be. ``nodes`` lacks the foreign ones."""
    guessed_nodes: tuple[str, ...] = ()
    """All endpoints that were tried without ``--nodes``, also those that were left out."""

    def access_for(self, workload: Workload) -> Access:
        """Return ``access``, switched to gRPC if the workload prefers gRPC and the cluster offers it."""
        return replace(self.access, protocol=GRPC) if workload.prefers_grpc and self.offers_grpc else self.access

    def numbered(self, nodes: Sequence[str]) -> tuple[str, ...]:
        """Return the endpoints whose positions a fault command's ``{number}`` gives. A guess that was left out keeps
        its place, or else the command would hit another node."""
        return tuple(dict.fromkeys((*self.guessed_nodes, *nodes)))

    @property
    def left_out_text(self) -> str:
        """A sentence on the guessed endpoints at which something else responds; empty without any."""
        if not self.guesses.foreign:
            return ""
        return f"left out {name_list(self.guesses.foreign)}: what responds there is no node of this cluster"

    @property
    def title(self) -> str:
        """The system's display name and version, such as ``etcd 3.5.16``."""
        return f"{SYSTEMS[self.access.system].facts.title} {self.version}".strip()


def nodes_of(settings: Settings) -> tuple[str, ...]:
    """Return the nodes of ``--nodes`` or ``--host``, or the system's defaults. Raises UsageError if malformed.

    Without ``--nodes``, the nodes are guessed: one host, with each default port of a system.

    - If the system is built in or still to be detected, the port of ``--host`` selects the ports: ``--host
      http://db:2379`` gives etcd's db:2379, db:22379 and db:32379. ``--system etcd`` without ``--host`` gives these
      ports on 127.0.0.1.
    - A user's plug-in declares its own ports. If it declares none, ``--nodes`` is required.

    ``--host`` also names the node that gets the first user, so a value other than its default must be among the nodes.
    """
    host = settings.host
    is_default = settings.host == BY_NAME["host"].default
    given = _is_host_named(settings)
    facts = None if settings.system == AUTO else configured_system(settings.system, settings).facts
    if settings.nodes is not None:
        nodes = parse_nodes(settings.nodes)
    elif facts is None or facts.name in SYSTEMS:
        nodes = default_nodes(host if given or facts is None else f"http://127.0.0.1:{facts.ports[0]}")
    elif facts.ports:
        nodes = tuple(f"{parse_node(host).rpartition(':')[0]}:{port}" for port in facts.ports)
    else:
        raise UsageError(f"{facts.title} has no default ports: name the nodes with --nodes URL,URL,URL")
    host = parse_node(host)
    if not is_default and host not in nodes:
        raise UsageError(
            f"--host {host} is not among --nodes {','.join(nodes)}: name it there too, or leave --host out"
        )
    return nodes


def _is_host_named(settings: Settings) -> bool:
    return settings.host_given or settings.host != BY_NAME["host"].default


def _named_among(guessed: tuple[str, ...], settings: Settings) -> str | None:
    """Return the one of these endpoints that ``--host`` names. There is none if the user gave the default with a
    plug-in that has other ports."""
    host = parse_node(settings.host)
    return host if _is_host_named(settings) and host in guessed else None


def api_key_for(system: System, settings: Settings) -> Secret:
    """Return the API key, or "" if the system takes none. The default key is sent only to Confman."""
    is_for_it = system is CONFMAN or settings.api_key != BY_NAME["api-key"].default
    return settings.api_key if system.facts.takes_key and is_for_it else NO_SECRET


async def _with_members(cluster: IdentifiedCluster, settings: Settings) -> IdentifiedCluster:
    """Add the membership, the options detected by a plug-in's setup, and with ``--discover`` all members' endpoints."""
    system = SYSTEMS[cluster.access.system]
    if not (isinstance(system, ListsMembers) or system.facts.is_plugin):
        return cluster
    # Members may advertise https although the given endpoints are http.
    options = TlsOptions.of(settings)
    tls = make_context(options) if settings.discover else context_for(cluster.nodes, options)
    timeout_s = max(TIMEOUT_S, 4 * settings.poll_timeout_s)
    # A member list is small, but a plug-in's setup may read anything.
    light = not system.facts.is_plugin
    new_client = partial(
        ClusterClient, api_key_for(system, settings), nodes=cluster.nodes, tls=tls, timeout_s=timeout_s, light=light
    )
    unverified = [node for node in cluster.nodes if node in cluster.guesses.unverified]
    trusted = tuple(node for node in cluster.nodes if node not in unverified)

    async def verified_among(guessed: Sequence[str], known: str) -> list[str]:
        guesses = await sort_guesses([known, *guessed], known, cluster.access, tls)
        return [node for node in guessed if node not in guesses.not_verified]

    async with new_client(access=cluster.access) as client:
        detected = await run_setup(client, trusted, settings)
        membership = await read_membership(
            client,
            cluster.nodes,
            unverified=unverified,
            discover=verified_among if settings.discover else None,
            timeout_s=timeout_s,
        )
        access = replace(cluster.access, system=reference(cluster.access.system, detected), account=client.account)
    async with new_client(access=access) as client:
        access = replace(access, system=reference(access.system, await try_reads(client, trusted, timeout_s)))
    return replace(cluster, nodes=membership.endpoints, membership=membership, access=access)


async def _deciding_nodes(nodes: tuple[str, ...], named: str | None, tls: SSLContext) -> tuple[str, ...]:
    """Return the nodes that show which system it is. A guessed one does so only if the ``named`` one does not."""
    if named is not None:
        with suppress(ClusterError):
            if await find_system((named,), tls) is not None:
                return (named,)
    return nodes


async def _without_foreign_guesses(
    cluster: IdentifiedCluster, named: str | None, tls: SSLContext, settings: Settings
) -> IdentifiedCluster:
    """Leave out the guessed endpoints that are no nodes of the cluster. If that is all of them, they stay unverified,
    so that the polls can tell the user what responds there.

    A plug-in's setup must run before anything is written, and needs credentials. So for a plug-in, a command that
    writes waits for a verified node, and raises ClusterError without one.
    """
    facts = SYSTEMS[cluster.access.system].facts
    needs_node = facts.is_plugin and not settings.traits.only_monitors
    deadline = now() + settings.wait_s
    guesses = await sort_guesses(cluster.nodes, named, cluster.access, tls)
    while needs_node and guesses.unverified and len(guesses.not_verified) == len(cluster.nodes) and now() < deadline:
        await asyncio.sleep(_SORT_AGAIN_AFTER_S)
        guesses = await sort_guesses(cluster.nodes, named, cluster.access, tls)

    nodes = tuple(node for node in cluster.nodes if node not in guesses.foreign)
    if (needs_node and len(guesses.not_verified) == len(cluster.nodes)) or (facts.is_plugin and not nodes):
        where = name_list(cluster.nodes)
        raise ClusterError(
            f"nothing responds as {facts.title} without credentials at {where}: name the nodes with --nodes"
        )
    if not nodes:
        return replace(cluster, guesses=SortedGuesses(unverified=cluster.nodes))
    return replace(cluster, nodes=nodes, guesses=guesses, guessed_nodes=cluster.nodes)


async def _detect_system(
    settings: Settings, nodes: tuple[str, ...], tls: SSLContext, configured: System | None, *, is_local_cluster: bool
) -> tuple[DetectedSystem | None, EtcdProtocolSupport]:
    """Return (the system, or None if no node responds; the protocols served, if the system is etcd).

    A cluster that is configured as Confman is not probed here. Any other is first probed over HTTP. A failure of that
    probe is held back, because an etcd with ``--enable-grpc-gateway=false`` can only be recognized over gRPC.

    If no system is found, the endpoints are diagnosed, and a permanent error is raised. Nodes that are merely down are
    no error, because they may still start.
    """
    found = None
    failure = None
    served = EtcdProtocolSupport()
    try:
        among = (configured,) if configured else SYSTEMS.values()
        found = DetectedSystem(configured) if configured is CONFMAN else await find_system(nodes, tls, among)
    except ClusterError as error:
        failure = error
    if settings.protocol != HTTP and (found.system if found else configured) in (ETCD, None):
        served = await etcd_protocols(nodes, tls)
        if served.version is not None:
            return DetectedSystem(ETCD, served.version), served
    if failure is not None or (found is None and not is_local_cluster):
        await reject_unusable_endpoints(settings, nodes, configured)
    if failure is not None:
        raise failure
    return found, served


def _pick_protocol(settings: Settings, system: System, served: EtcdProtocolSupport) -> str:
    """Choose the protocol for polls, seeding, verification, and workloads without a preference."""
    if settings.protocol != GRPC:
        return GRPC if HTTP in served.unsupported else HTTP
    if system is not ETCD:
        raise UsageError(f"--protocol grpc is for etcd; {system.facts.title} takes http or auto")
    if GRPC in served.unsupported:
        raise ClusterError(f"{served.unsupported[GRPC]} serves etcd's JSON gateway but not gRPC: use --protocol http")
    return GRPC


async def find_cluster(settings: Settings, local_nodes: tuple[str, ...] = ()) -> IdentifiedCluster:
    """Identify the nodes of the settings, or ``local_nodes`` (Confman by default). Raises UsageError for an invalid
    node or setting or for mixed clusters, and ClusterError if the system is unknown.

    If no node responds, the result is a guess: the system of ``--system``, else etcd with ``--protocol grpc``, else
    Confman. A guess is marked ``assumed``, so that the caller can identify the cluster again if the nodes come up as
    something else. That includes ``--system etcd``, where the protocol is still unknown. A local cluster is never
    ``assumed``.
    """
    nodes = local_nodes or nodes_of(settings)
    if not local_nodes:
        await _require_resolvable(nodes, settings)
    known = (
        configured_system(settings.system, settings) if settings.system != AUTO else CONFMAN if local_nodes else None
    )
    tls = context_for(nodes, TlsOptions.of(settings))
    are_guessed = settings.nodes is None and not local_nodes
    named = _named_among(nodes, settings) if are_guessed else None
    deciding = nodes if known is not None else await _deciding_nodes(nodes, named, tls)
    found, served = await _detect_system(settings, deciding, tls, known, is_local_cluster=bool(local_nodes))
    system = found.system if found is not None else known or (ETCD if settings.protocol == GRPC else CONFMAN)
    system = configured_system(SYSTEMS.reference_to(system), settings)
    _reject_unsupported_settings(settings, system, is_local_cluster=bool(local_nodes))
    account = Account.of(settings.user, settings.password)
    cluster = IdentifiedCluster(
        nodes,
        Access(
            SYSTEMS.reference_to(system), account, settings.consistency or "", _pick_protocol(settings, system, served)
        ),
        found.version if found is not None else "",
        assumed=found is None and known in (None, ETCD) and not local_nodes,
        offers_grpc=system is ETCD and settings.protocol != HTTP and GRPC not in served.unsupported,
    )
    if are_guessed:
        cluster = await _without_foreign_guesses(cluster, named, tls, settings)
    listed = await _with_members(cluster, settings)
    return await _with_common_protocol(cluster, listed, served, settings) if system is ETCD else listed


async def _require_resolvable(nodes: tuple[str, ...], settings: Settings) -> None:
    """Raise UsageError if a host name does not resolve; for commands that only monitor, if none does."""
    unresolved = []
    for node in nodes:
        try:
            await event_loop.in_daemon_thread(partial(check_resolves, node))
        except UsageError as error:
            unresolved.append(error)
            if not settings.traits.only_monitors or len(unresolved) == len(nodes):
                raise unresolved[0] from None


def _reject_unsupported_settings(settings: Settings, system: System, *, is_local_cluster: bool) -> None:
    """Raise UsageError for a user, a read consistency or a payload size that the system does not take."""
    facts = system.facts
    if settings.user and facts.takes_key:
        raise UsageError(f"--user is for systems with users; these nodes are {facts.title}, which takes an API key")
    if settings.consistency and settings.consistency not in facts.consistencies:
        offered = f"offer {' or '.join(facts.consistencies)}"
        alone = "have no consistency option; leave it out"
        raise UsageError(f"--consistency: {facts.title}'s nodes {offered if facts.consistencies else alone}")
    # A payload above `largest_value` is refused only if it can't fit. On etcd and Consul, that limit is only the
    # server's default, and `preflight` tests the real limit. Confman's limit applies to the compressed value.
    largest = max((settings.payload_bytes, *settings.payload_steps))
    compressible = (is_local_cluster and settings.launch_spec is None) or settings.payload_kind == "json"
    may_fit = isinstance(system, LimitsValues) or (facts.compresses and compressible)
    if largest > facts.largest_value and not may_fit and settings.traits.makes_load:
        raise UsageError(
            f"--payload: {format_size(largest)} is too large; {facts.title} takes {format_size(facts.largest_value)}"
        )


async def _with_common_protocol(
    given: IdentifiedCluster, listed: IdentifiedCluster, served: EtcdProtocolSupport, settings: Settings
) -> IdentifiedCluster:
    """Return the ``listed`` etcd cluster with a protocol that its discovered endpoints serve too. With
    ``--listen-client-http-urls``, the advertised ports serve only one protocol, and the ``given`` ones maybe the other.
    """
    if not (discovered := tuple(node for node in listed.nodes if node not in given.nodes)):
        return listed
    lacking = (await etcd_protocols(discovered, make_context(TlsOptions.of(settings)))).unsupported
    protocol = listed.access.protocol
    if protocol not in lacking:
        return replace(listed, offers_grpc=listed.offers_grpc and GRPC not in lacking)
    if settings.protocol == protocol:
        raise ClusterError(f"--discover: {lacking[protocol]} does not serve {protocol}: leave --protocol out")
    other = HTTP if protocol == GRPC else GRPC
    nodes = discovered if other in served.unsupported else given.nodes
    access = replace(given.access, protocol=other)
    return await _with_members(replace(given, nodes=nodes, access=access, offers_grpc=other == GRPC), settings)
