"""Describes how a saved run was measured: its cluster, settings and machine, and the caveats that follow from them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import plural_s
from confman_tui.presentation.tables.table import Table
from confman_tui.results.formatting import node_display_name, one_line
from confman_tui.results.monitoring_text import monitoring_requests_text, polling_text
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.runs.run_data import RunData

_LOOPBACK_HOSTS = {"127.0.0.1", "localhost", "::1"}
_CONFMAN = "Confman"


def section_of(document: Mapping[str, Any], name: str) -> Mapping[str, Any]:
    """Return the section ``name`` of a saved JSON document; empty if the section is missing or not an object."""
    part = document.get(name)
    return part if isinstance(part, Mapping) else {}


def node_urls(data: RunData) -> list[str]:
    nodes = section_of(data.environment, "cluster").get("nodes")
    urls = [node for node in nodes if isinstance(node, str)] if isinstance(nodes, list | tuple) else []
    if not urls and data.result is not None:
        urls = [node.node for node in data.result.outcome.by_node]
    return [one_line(node, 120) for node in urls[:9]]


def _system_name_and_version(data: RunData) -> str:
    """Return the system's name and version; Confman for runs that name none."""
    system = section_of(data.environment, "cluster").get("system")
    return one_line(system, 40) if isinstance(system, str) and system else _CONFMAN


def cluster_text(data: RunData) -> str:
    """Name the run's system, its version and its nodes in a few words."""
    nodes = node_urls(data)
    count = f"{len(nodes)} node{plural_s(len(nodes))}"
    if (settings := section_of(data.environment, "settings")).get("demo") is True:
        kind = "launched" if settings.get("launch") else "demo"
        return f"{_system_name_and_version(data)} {kind} cluster" + (f" of {count}" if nodes else "")
    if not nodes:
        return _system_name_and_version(data)
    more = f" and {len(nodes) - 1} more node{plural_s(len(nodes) - 1)}" if len(nodes) > 1 else ""
    return f"{_system_name_and_version(data)} at {node_display_name(nodes[0])}{more}"


def setup_tables(data: RunData) -> list[Table]:
    return [_settings_table(data), _machine_table(data)]


def _settings_table(data: RunData) -> Table:
    settings = section_of(data.environment, "settings")
    cluster = section_of(data.environment, "cluster")
    timeouts = settings.get("demo") is True and settings.get("demo_election_timeout_ms")
    use = data.result.watch if data.result is not None else None
    names = NodeNames(data.result.node_names) if data.result is not None else data.run_timeline.node_names
    return Table.of_pairs(
        "Settings",
        ("system", cluster.get("system")),
        ("nodes", ", ".join(_name_and_address(node, names) for node in node_urls(data))),
        ("tier", data.result and data.result.tier),
        ("launched from", settings.get("launch")),
        ("variables", isinstance(variables := settings.get("launch_env"), list) and " ".join(map(str, variables))),
        ("cluster ID", cluster.get("cluster_id")),
        ("members at the end", _members_text(cluster.get("members"))),
        (
            "leader at the end",
            (led := cluster.get("leader"))
            and names(str(led)) + (f", term {cluster.get('term')}" if cluster.get("term") is not None else ""),
        ),
        ("certificates", cluster.get("insecure") is True and "not verified (--insecure)"),
        *((name, settings.get(name)) for name in ("consistency", "writes", "verify", "workers", "expect_workers")),
        ("election timeout", isinstance(timeouts, list | tuple) and f"{'–'.join(map(str, timeouts))} ms"),
        ("heartbeat interval", timeouts and (heartbeat := settings.get("demo_heartbeat_ms")) and f"{heartbeat} ms"),
        ("added round-trip time", timeouts and (rtt := settings.get("demo_rtt_ms")) and f"{rtt} ms"),
        ("watch", use and polling_text(use.pace.poll_s, use.pace.poll_alert_s, use.pace.probe_s)),
        ("monitoring added", use and monitoring_requests_text(use.polls, use.probe_writes, use.scrapes)),
        ("run", data.id),
    )


def _name_and_address(node: str, names: NodeNames) -> str:
    return node_display_name(node) if ":" in names(node) else f"{names(node)} at {node_display_name(node)}"


def _members_text(members: object) -> str:
    return ", ".join(
        f"{member.get('name')} ({'voter' if member.get('voter') else 'learner'}"
        f"{'' if member.get('endpoint') else ', not observed'})"
        for member in (members if isinstance(members, list) else ())
        if isinstance(member, Mapping)
    )


def _machine_table(data: RunData) -> Table:
    machine = section_of(data.environment, "machine")
    versions = section_of(data.environment, "versions")
    cores, usable, memory = map(machine.get, ("cpu_count", "cpu_usable", "memory_bytes"))
    return Table.of_pairs(
        "Machine and versions",
        ("processor", machine.get("cpu_model")),
        ("cores", cores if usable in (None, cores) else f"{usable} of {cores} usable"),
        ("memory", isinstance(memory, int | float) and 0 < memory < 1e18 and f"{memory / 2**30:.1f} GiB"),
        ("system", " ".join(str(machine[name]) for name in ("system", "kernel", "architecture") if machine.get(name))),
        *(pair for pair in list(versions.items())[:20] if pair[0] != "platform"),
    )


def caveats_of(data: RunData) -> list[str]:
    result = data.result
    found: list[str] = []
    nodes = node_urls(data)
    settings = section_of(data.environment, "settings")
    is_demo = settings.get("demo") is True and not settings.get("launch")
    if is_demo and data.system == _CONFMAN and (result is None or result.fsync is not None):
        found.append("the demo cluster shows how elections behave, not how fast Confman is")
    if nodes and data.kind is not RunKind.WATCH and all(_hostname(node) in _LOOPBACK_HOSTS for node in nodes):
        found.append("nodes and load shared one machine: they competed for CPU")
    if result is not None and len(result.repeats) < 2:
        found.append("a single run does not show run-to-run variance: use --repeat 5")
    return found


def _hostname(node: str) -> str:
    try:
        return urlsplit(node).hostname or ""
    except ValueError:
        return ""
