"""Converts the server metrics that each node reported during a run to and from JSON."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields
from typing import Any

from confman_tui.clients.metrics.activity import Durations
from confman_tui.results.files.formats import to_json
from confman_tui.results.formatting import from_iso, iso, rounded
from confman_tui.results.model import NodeMetrics


def metrics_document(metrics: NodeMetrics) -> dict[str, Any]:
    """Serialize a node's metrics. Durations are in ms, and None for operations that never occurred."""
    activity = metrics.activity
    document = {"node": metrics.node, **to_json(activity, 3)}
    for name in (item.name for item in fields(activity)):
        if isinstance(durations := getattr(activity, name), Durations):
            document[name] = {**document[name], "mean_ms": rounded(durations.mean_ms, 3)} if durations.count else None
    return {**document, "since": iso(activity.since, "microseconds"), "until": iso(activity.until, "microseconds")}


def metrics_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    times = {"since": from_iso(document["since"]), "until": from_iso(document["until"])}
    activity = {name: value for name, value in document.items() if value is not None}
    return {"node": document["node"], "activity": {**activity, **times}}
