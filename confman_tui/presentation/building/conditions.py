"""Describes how a saved run was measured: its cluster, settings and machine, and the caveats that follow from them.

Most of that is read from the run's saved JSON, which may hold any type anywhere, so each value is checked. A table
drops each row whose value is false, which makes ``(name, condition and text)`` an optional row.
"""

from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import urlsplit

from confman_tui.clients.node_names import node_display_name
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import counted
from confman_tui.presentation.tables.table import NameValueRow, Table
from confman_tui.results.monitoring_text import monitoring_requests_text, polling_text
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.runs.run_data import RunData

_LOOPBACK_HOSTS = {"127.0.0.1", "localhost", "::1"}
_CONFMAN = "Confman"
_MAX_VERSIONS = 20


def section_of(document: Mapping[str, Any], name: str) -> Mapping[str, Any]:
    """Return the section ``name`` of a saved JSON document; empty if the section is missing or not an object."""
    part = document.get(name)
    return part if isinstance(part, Mapping) else {}


def node_urls(data: RunData) -> list[str]:
    nodes = section_of(data.environment, "cluster").get("nodes")
    urls = []
    if isinstance(nodes, list | tuple):
        urls = [node for node in nodes if isinstance(node, str)]
    if not urls and data.result is not None:
        urls = [node.node for node in data.result.outcome.by_node]
    return [one_line(node, 120) for node in urls[:9]]


def _system_name_and_version(data: RunData) -> str:
    """Return the system's name and version; Confman for runs that name none."""
    system = section_of(data.environment, "cluster").get("system")
    return one_line(system, 40) if isinstance(system, str) and system else _CONFMAN


def cluster_text(data: RunData) -> str:
    """Name the run's system, its version and its nodes in a few words."""
    system = _system_name_and_version(data)
    nodes = node_urls(data)
    settings = section_of(data.environment, "settings")
    if settings.get("demo") is True:
        cluster = f"{system} {'launched' if settings.get('launch') else 'demo'} cluster"
        return f"{cluster} of {counted(len(nodes), 'node')}" if nodes else cluster
    if not nodes:
        return system
    first, *others = nodes
    more = f" and {counted(len(others), 'more node')}" if others else ""
    return f"{system} at {node_display_name(first)}{more}"


def setup_tables(data: RunData) -> list[Table]:
    return [_settings_table(data), _machine_table(data)]


def _settings_table(data: RunData) -> Table:
    settings = section_of(data.environment, "settings")
    cluster = section_of(data.environment, "cluster")
    names = NodeNames(data.result.node_names) if data.result is not None else data.run_timeline.node_names
    variables = settings.get("launch_env")
    return Table.of_pairs(
        "Settings",
        ("system", cluster.get("system")),
        ("nodes", ", ".join(_name_and_address(node, names) for node in node_urls(data))),
        ("tier", data.result and data.result.tier),
        ("launched from", settings.get("launch")),
        ("variables", isinstance(variables, list) and " ".join(map(str, variables))),
        ("cluster ID", cluster.get("cluster_id")),
        ("members at the end", _members_text(cluster.get("members"))),
        ("leader at the end", _leader_text(cluster, names)),
        ("certificates", cluster.get("insecure") is True and "not verified (--insecure)"),
        *((name, settings.get(name)) for name in ("consistency", "writes", "verify", "workers", "expect_workers")),
        *_demo_timer_rows(settings),
        *_monitoring_rows(data),
        ("run", data.id),
    )


def _leader_text(cluster: Mapping[str, Any], names: NodeNames) -> str:
    if not (leader := cluster.get("leader")):
        return ""
    term = cluster.get("term")
    return names(str(leader)) if term is None else f"{names(str(leader))}, term {term}"


def _demo_timer_rows(settings: Mapping[str, Any]) -> Iterator[NameValueRow]:
    timeouts_ms = settings.get("demo_election_timeout_ms")
    if settings.get("demo") is not True or not timeouts_ms:
        return
    if isinstance(timeouts_ms, list | tuple):
        yield "election timeout", f"{'–'.join(map(str, timeouts_ms))} ms"
    if heartbeat_ms := settings.get("demo_heartbeat_ms"):
        yield "heartbeat interval", f"{heartbeat_ms} ms"
    if round_trip_ms := settings.get("demo_rtt_ms"):
        yield "added round-trip time", f"{round_trip_ms} ms"


def _monitoring_rows(data: RunData) -> Iterator[NameValueRow]:
    if data.result is None or (use := data.result.watch) is None:
        return
    yield "watch", polling_text(use.pace.poll_s, use.pace.poll_alert_s, use.pace.probe_s)
    yield "monitoring added", monitoring_requests_text(use.polls, use.probe_writes, use.scrapes)


def _name_and_address(node: str, names: NodeNames) -> str:
    name = names(node)
    address = node_display_name(node)
    is_named_by_address = ":" in name
    return address if is_named_by_address else f"{name} at {address}"


def _members_text(members: object) -> str:
    if not isinstance(members, list):
        return ""
    texts = []
    for member in members:
        if isinstance(member, Mapping):
            role = "voter" if member.get("voter") else "learner"
            doubt = "" if member.get("endpoint") else ", not observed"
            texts.append(f"{member.get('name')} ({role}{doubt})")
    return ", ".join(texts)


def _machine_table(data: RunData) -> Table:
    machine = section_of(data.environment, "machine")
    cores = machine.get("cpu_count")
    usable_cores = machine.get("cpu_usable")
    memory_bytes = machine.get("memory_bytes")
    is_memory_plausible = isinstance(memory_bytes, int | float) and 0 < memory_bytes < 1e18
    system = [str(machine[name]) for name in ("system", "kernel", "architecture") if machine.get(name)]
    versions = list(section_of(data.environment, "versions").items())[:_MAX_VERSIONS]
    return Table.of_pairs(
        "Machine and versions",
        ("processor", machine.get("cpu_model")),
        ("cores", cores if usable_cores in (None, cores) else f"{usable_cores} of {cores} usable"),
        ("memory", is_memory_plausible and f"{machine['memory_bytes'] / 2**30:.1f} GiB"),
        ("system", " ".join(system)),
        *((name, version) for name, version in versions if name != "platform"),
    )


def caveats_of(data: RunData) -> list[str]:
    result = data.result
    caveats: list[str] = []
    nodes = node_urls(data)
    settings = section_of(data.environment, "settings")
    is_demo = settings.get("demo") is True and not settings.get("launch")
    if is_demo and data.system == _CONFMAN and (result is None or result.fsync is not None):
        caveats.append("the demo cluster shows how elections behave, not how fast Confman is")
    if nodes and data.kind is not RunKind.WATCH and all(_hostname(node) in _LOOPBACK_HOSTS for node in nodes):
        caveats.append("nodes and load shared one machine: they competed for CPU")
    # a drill, an experiment and a hunt take no --repeat
    if data.kind is RunKind.SCENARIO and result is not None and len(result.repeats) < 2:
        caveats.append("a single run does not show run-to-run variance: use --repeat 5")
    return caveats


def _hostname(node: str) -> str:
    try:
        return urlsplit(node).hostname or ""
    except ValueError:
        return ""
