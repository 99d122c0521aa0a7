"""Describes how a run was measured and what limits its figures, in rows and sentences."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from confman_tui.load.generator_use import GeneratorUse
from confman_tui.results.formatting import one_line, seconds, sensible, short_node
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reports.model import RunData, Table
from confman_tui.results.tables.sentences import (
    away_note,
    bound_line,
    nodes_notes,
    open_loop_notes,
    opening_line,
    reads_words,
    redirect_notes,
    store_lines,
    timeout_note,
    users_note,
    watch_line,
)

_LOOPBACK = {"127.0.0.1", "localhost", "::1"}
_LONG_GAP_S = 0.5
_GAUGE_WORDS = {
    "engine_cpu": "the load's thread, cores",
    "engine_wait": "its wait for a core, share of the time",
    "worker_cpu_max": "the busiest worker, cores",
    "program_cpu": "the whole program, cores",
    "machine_cpu": "the machine, share of all cores",
    "hub_lag_ms": "delay of the load's loop, ms",
    "conductor_lag_ms": "delay of the session's loop, ms",
    "screen_lag_ms": "delay of the screen's loop, ms",
    "in_flight": "requests in flight",
}


def part_of(document: Mapping[str, Any], name: str) -> Mapping[str, Any]:
    """A part of a document from a file; empty if it is missing or of another type."""
    part = document.get(name)
    return part if isinstance(part, Mapping) else {}


def nodes_of(data: RunData) -> list[str]:
    """The cluster's nodes, as base URLs."""
    nodes = part_of(data.document, "cluster").get("nodes")
    held = [node for node in nodes if isinstance(node, str)] if isinstance(nodes, list | tuple) else []
    if not held and data.result is not None:
        held = [node.node for node in data.result.outcome.by_node]
    return [one_line(node, 120) for node in held[:9]]


def cluster_words(data: RunData) -> str:
    """``demo cluster of 3 nodes``, ``127.0.0.1:6100 and 2 more nodes``."""
    nodes = nodes_of(data)
    count = f"{len(nodes)} node{'s' * (len(nodes) != 1)}"
    if part_of(data.document, "settings").get("demo") is True:
        return f"demo cluster of {count}" if nodes else "demo cluster"
    if not nodes:
        return ""
    more = f" and {len(nodes) - 1} more node{'s' * (len(nodes) != 2)}" if len(nodes) > 1 else ""
    return f"{short_node(nodes[0])}{more}"


def settings_table(data: RunData) -> Table | None:
    """The settings of the run, and the cluster."""
    rows: list[tuple[str, str]] = []
    result, settings = data.result, part_of(data.document, "settings")
    cluster = part_of(data.document, "cluster")
    if nodes := nodes_of(data):
        rows.append(("nodes", ", ".join(short_node(node) for node in nodes)))
    if cluster.get("system"):
        rows.append(("system", _text(cluster["system"])))
    if cluster.get("leader"):
        rows.append(("leader at the end", _text(f"{short_node(str(cluster['leader']))}, term {cluster.get('term')}")))
    if cluster.get("insecure") is True:
        rows.append(("certificates", "any was taken (--insecure)"))
    if result is not None:
        rows += _result_rows(result)
    for name, words in (("verify", "read back"), ("workers", "worker processes"), ("expect_workers", "workers")):
        if settings.get(name) not in (None, 0, ""):
            rows.append((words, _text(settings[name])))
    for name, words in (("demo_election_timeout_ms", "election timeout"),):
        value = settings.get(name)
        if settings.get("demo") is True and isinstance(value, list | tuple) and len(value) == 2:
            rows.append((words, _text(f"{value[0]}–{value[1]} ms (demo cluster)")))
    if data.id:
        rows.append(("run", data.id))
    return Table("Settings", (), tuple(rows)) if rows else None


def _result_rows(result: ScenarioResult) -> list[tuple[str, str]]:
    rows = [
        ("scenario", _text(users_note(result) or result.name)),
        ("tier", _text(result.tier)),
        ("users", f"{result.users:,}" if result.users else "not known"),
        ("loop", "closed: each user waits for its answer" if result.rate is None else f"open, {result.rate:g} req/s"),
        ("value size", f"{result.payload_bytes:,} bytes" if result.payload_bytes else "not known"),
        ("duration", seconds(result.duration_s)),
        ("entries before", f"{result.entries_before:,}" if result.entries_before >= 0 else "not known"),
        ("request timeout", f"{result.request_timeout_s:g} s"),
    ]
    if words := reads_words(result.reads):
        rows.append(("reads", words.removeprefix("reads ")))
    if result.warmup_s:
        rows.append(("warm-up, left out", seconds(result.warmup_s)))
    if result.fsync is not None:
        rows.append(("demo cluster's disks", "waited for (--demo-fsync)" if result.fsync else "not waited for"))
    if result.watch is not None:
        use = result.watch
        probe = {None: "auto", 0.0: "off"}.get(use.pace.probe_s, f"{(use.pace.probe_s or 0) * 1000:g} ms")
        rows.append(("polls", f"every {use.pace.poll_s * 1000:g} ms, {use.pace.poll_alert_s * 1000:g} ms in trouble"))
        rows.append(("probe", probe))
        added = f"{use.polls:,} polls, {use.probe_writes:,} probe writes, {use.scrapes:,} scrapes of metrics"
        rows.append(("watching added", added))
    return rows


def machine_table(data: RunData) -> Table | None:
    """The machine that made the load, and versions that may affect the figures."""
    machine, versions = part_of(data.document, "machine"), part_of(data.document, "versions")
    rows: list[tuple[str, str]] = []
    if machine.get("cpu_model"):
        rows.append(("processor", _text(machine["cpu_model"])))
    cores, usable = machine.get("cpu_count"), machine.get("cpu_usable")
    if cores:
        rows.append(("cores", _text(cores if usable in (None, cores) else f"{usable} of {cores} usable")))
    memory = machine.get("memory_bytes")
    if isinstance(memory, int | float) and 0 < memory < 1e18:
        rows.append(("memory", f"{memory / 2**30:.1f} GiB"))
    system = " ".join(str(machine[name]) for name in ("system", "kernel", "architecture") if machine.get(name))
    if system:
        rows.append(("system", _text(system)))
    rows += [(_text(name), _text(version)) for name, version in list(versions.items())[:20] if name != "platform"]
    return Table("Machine and versions", (), tuple(rows)) if rows else None


def generator_table(use: GeneratorUse | None) -> Table | None:
    """What the generator and its machine used."""
    if use is None:
        return None
    rows = [
        (words, sensible(use.gauges[name].mean), sensible(use.gauges[name].max))
        for name, words in _GAUGE_WORDS.items()
        if name in use.gauges
    ]
    rows += [
        (one_line(f"node {short_node(node)}, cores", 80), sensible(used.mean), sensible(used.max))
        for node, used in list(use.node_cpu.items())[:9]
    ]
    return Table("What generator and nodes used", ("", "mean", "most"), tuple(rows)) if rows else None


def _text(value: object) -> str:
    return one_line(str(value), 200)


def warnings_of(data: RunData) -> list[str]:
    """Warnings: problems that make the figures much less reliable."""
    found = list(data.problems)
    if not data.complete:
        found.append("The run was cut off: its figures are those that had been written by then.")
    if data.timeline.skipped:
        found.append(f"{data.timeline.skipped:,} seconds of the timeline can't be read and are left out.")
    result = data.result
    if result is None:
        return found
    outcome = result.outcome
    if outcome.invalid:
        found.append(f"Invalid: {outcome.invalid}")
    if outcome.stopped_early:
        found.append(f"It was stopped early, after {seconds(result.duration_s)}.")
    elif result.note:
        found.append(result.note)
    if result.generator_bound is not None:
        found.append(bound_line(result.name, result.generator_bound))
    if outcome.not_started:
        found.append(f"{outcome.not_started:,} requests were due and never began: the figures don't hold them.")
    return [one_line(text, 400) for text in found]


def limits_of(data: RunData) -> list[str]:
    """Limits of the figures in sentences, without the warnings."""
    result = data.result
    found: list[str] = []
    nodes = nodes_of(data)
    if part_of(data.document, "settings").get("demo") is True and (result is None or result.fsync is not None):
        found.append("The demo cluster shows how elections behave, not how fast Confman is.")
    if nodes and all(_host(node) in _LOOPBACK for node in nodes):
        found.append("Nodes and load shared one machine: each takes processor time from the other.")
    if result is None:
        return found
    found += store_lines([result])
    found.append("Latencies are those of successful requests; failed ones count as failures alone.")
    longest = max((election.without_writes_s or 0.0 for election in result.elections), default=0.0)
    if result.rate is None and longest >= _LONG_GAP_S:
        found.append(
            f"Closed loop: in the {longest:.2f} s without writes each user waited for an answer before it sent again, "
            "so that the percentiles hold few of the requests that others would have sent then; --rate counts them."
        )
    if len(result.repeats) < 2 and data.series is None:
        found.append("One run says nothing of how much runs differ from each other: --repeat 5 does.")
    texts = (timeout_note(result), away_note(result), *nodes_notes(result), *open_loop_notes(result))
    texts = (*texts, *redirect_notes(result), opening_line(result), watch_line(result))
    found += [text for text in texts if text]
    named = (result.name, result.of_scenario)
    return [one_line(text if text.startswith(named) else text[:1].upper() + text[1:], 400) for text in found]


def _host(node: str) -> str:
    try:
        return urlsplit(node).hostname or ""
    except ValueError:
        return ""
