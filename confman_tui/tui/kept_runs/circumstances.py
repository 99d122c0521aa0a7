"""The circumstances of a kept run (machine, versions, cluster, settings) as lines for its details."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from textual.content import Content

from confman_tui.results.store.manifest import Manifest
from confman_tui.tui import numbers
from confman_tui.tui.colours import Look
from confman_tui.tui.screens.sheet import Sheet
from confman_tui.tui.text import clean

_GIB = 1024**3


def circumstances(run: Manifest, look: Look) -> list[Content]:
    """When, where and with which settings it was measured."""
    sheet = Sheet(look)
    sheet.heading("Kept")
    for left, right in _kept(run):
        if right:
            sheet.entry(left, clean(right, 300))
    sheet.heading("Measured on")
    for left, right in _measured_on(run):
        if right:
            sheet.paragraph(left, clean(right, 300))
    return sheet.lines


def planned(run: Manifest, look: Look) -> list[Content]:
    """What a run without figures was meant to measure."""
    sheet = Sheet(look)
    sheet.heading("Without figures: not recorded to its end" if not run.complete else "Without figures")
    sheet.entry("users", numbers.NOTHING if run.users is None else numbers.count(run.users))
    if run.rate is not None:
        sheet.entry("rate", numbers.asked(run.rate))
    if run.duration_s is not None:
        sheet.entry("seconds", f"{run.duration_s:.1f}")
    if run.entries_before is not None:
        sheet.entry("entries before", numbers.count(run.entries_before))
    if run.payload_bytes is not None:
        sheet.entry("payload", numbers.size(run.payload_bytes))
    return sheet.lines


def _kept(run: Manifest) -> Iterator[tuple[str, str]]:
    yield "label", run.label
    yield "id", run.id
    yield "started", f"{datetime.fromtimestamp(run.started):%Y-%m-%d %H:%M:%S}"
    yield "step of", run.parent
    if run.repeats > 1:
        yield "repeat", f"{run.repeat} of {run.repeats}"
    yield "verdict", run.figures.verdict
    if run.newer:
        yield "version", "a newer version of this program wrote it: what is understood is shown"


def _measured_on(run: Manifest) -> Iterator[tuple[str, str]]:
    yield "confman-tui", run.versions.get("confman-tui", "")
    commit = run.git_commit[:10]
    yield "commit", f"{commit} on {run.git_branch}" if run.git_branch else commit
    cluster = run.cluster
    if cluster.demo:
        yield "cluster", f"the demo cluster of {len(cluster.nodes)} nodes"
    elif cluster.nodes:
        yield "cluster", ", ".join(cluster.nodes)
    yield "server", f"{cluster.system} {cluster.server_version}"
    if cluster.fsync is not None:
        yield "fsync", "nodes waited for their disks" if cluster.fsync else "nodes did not wait for their disks"
    yield "tier", run.tier
    yield "payload", run.payload_kind or ""
    if run.workers:
        yield "workers", str(run.workers)
    machine = run.machine
    yield "processor", machine.model
    yield "cores", "" if machine.cores is None else str(machine.cores)
    yield "memory", "" if machine.memory_bytes is None else f"{machine.memory_bytes / _GIB:.1f} GB"
    yield "kernel", machine.kernel
    yield "python", machine.python
    if run.watch is not None:
        probe = run.watch.probe_s
        said = "the probe as needed" if probe is None else "no probe" if probe == 0 else f"probe after {probe:g} s"
        pace = f"{numbers.short_interval(run.watch.poll_s)}, {numbers.short_interval(run.watch.alert_s)} in trouble"
        yield "watched each", f"{pace}, {said}"
