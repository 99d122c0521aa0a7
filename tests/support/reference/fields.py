"""The tables of JSON fields and CSV columns.

A row may name several fields, with ``.b`` short for ``a.b`` after another field of ``a``. A description that begins
with "As in" and a link to another table counts only for the fields that this table describes. An object needs no
row of its own if its fields have theirs, since ``a[].b`` says that ``a`` is an array of objects.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.metrics.node_metrics import NODE_METRICS, MetricSource
from confman_tui.measurement.generator_use import GAUGES
from confman_tui.settings.options import SETTINGS
from tests.support.reference.blocks import MANUAL, blocks_of, replace_blocks, rows_of, table

PAGES = (MANUAL / "formats.md",)

OBJECTS = {
    "result": {"scenarios": "scenario", "series": "series", "command_findings": "finding"},
    "series": {"points[].results": "scenario"},
    "scenario": {
        "elections": "election",
        "open_election": "election",
        "returns": "recovery",
        "faults": "fault",
        "node_metrics": "node metrics",
        "outages": "outage",
        "generator": "generator",
        "unobserved": "unobserved interval",
        "troubles": "reason",
        "parts": "scenario",
    },
    "outage": {"fault": "fault event"},
    "watch": {"interval": "unobserved interval", "open_election": "election"},
    "drill": {"rounds": "round"},
    "round": {"election": "election", "back": "recovery"},
    "runs": {"runs": "manifest"},
    "runs show": {
        "run": "manifest",
        "outages": "outage",
        "elections": "election",
        "open_election": "election",
        "result": "scenario",
        "series": "series",
        "drill": "drill",
        "experiment": "experiment",
        "hunt": "hunt",
    },
    "manifest": {
        "watch_reasons": "reason",
        "command.findings": "finding",
        "figures.violation_counts": "violation count",
        "command.violation_counts": "violation count",
    },
    "experiment": {
        "comparisons": "comparison",
        "samples[].reasons": "reason",
        "samples[].findings": "finding",
        "samples[].violation_counts": "violation count",
        "troubles": "reason",
    },
    "hunt": {
        "trials[].setup": "trial setup",
        "violations[].example": "example",
        "smallest": "trial setup",
        "trials[].violations[].finding": "finding",
        "troubles": "reason",
    },
    "generator": dict.fromkeys((*GAUGES, "worker_cpu.*", "node_cpu.*"), "gauge"),
    "node metrics": {metric.name: "timing" for metric in NODE_METRICS if metric.source is MetricSource.TIMING},
    "compare": {"comparisons": "comparison"},
    "comparison": {"old": "side", "new": "side", "metrics": "compared metric"},
    "health": {"findings": "health finding"},
    "reads verdict": {"broken[].fault": "fault event"},
}
"""For each table, the fields whose objects have a table of their own. Other objects are listed with dotted paths."""
_ANYWHERE = {
    "verification": "verification",
    "reads_verdict": "reads verdict",
    "findings": "finding",
    "own_findings": "finding",
    "recorded_findings": "finding",
    "watch_findings": "finding",
    "injected_fault": "fault event",
    "example": "example",
    "other_examples": "example",
    "thresholds": "threshold",
    "availability": "availability",
    "diagnosis": "diagnosis",
    "cluster": "cluster",
}
_OWN = {("manifest", "cluster")}
"""Exceptions to `_ANYWHERE`."""
_SHARED = {
    "verdict": ({"scenario", "drill", "series", "result"}, {"state", "exit_code", "reasons", "findings"}),
    "environment": ({"scenario", "series"}, {"version", "cluster", "settings", "versions", "machine"}),
    "request statistics": (
        {"scenario"},
        {"requests", "failures", "rps", "max_us", *(f"p{rank}_us" for rank in (50, 90, 95, 99, 999, 9999))},
    ),
}
"""Fields at the top level of documents that have a table of their own, because others have them too."""
_MAPS = {
    "scenario": {
        *(
            "failures_by_cause",
            "election_causes",
            "operations",
            "per_node",
            "node_names",
            "error_texts",
            "error_causes",
            "repeated",
            "histograms",
        ),
    },
    "example": {"node_names"},
    "generator": {"worker_cpu", "node_cpu"},
    "verification": {"broken[].holds"},
    "reads verdict": {"stale_by_node"},
    "series": {"slopes", "slopes.*"},
    "drill": {"spread"},
    "experiment": {"samples[].measurements[].values"},
    "environment": {"versions", "settings.keys"},
    "manifest": {"versions", "build.settings.values"},
    "watch": {"elections"},
}
"""Objects whose values all have one shape. Their keys are data, or else must be named in the object's description."""
_SETTINGS = {f"settings.{setting.field}" for setting in SETTINGS}
"""The table of flags describes these."""
_AS_IN = re.compile(r"As in (?:an? )?\[[^]]+\]\(#([\w-]+)\)")
_TYPES = {bool: "boolean", int: "number", float: "number", str: "string", dict: "object", list: "array"}
SAME_AS = {
    "elections.csv": "election",
    "returns.csv": "recovery",
    "verification.csv": "verification",
    "drill_rounds.csv": "round",
}
"""Files whose columns are fields of a JSON object."""


@dataclass
class Field:
    """What the samples show of one field or column."""

    types: set[str] = field(default_factory=set)
    keys: set[str] = field(default_factory=set)
    """Of a map: those that are names and not data."""


Written = dict[str, dict[str, Field]]
"""The fields by table and path."""


def collect(samples: Iterable[tuple[str, Any]]) -> Written:
    """All fields of these documents, each given with the name of its table. A CSV file is the list of its columns."""
    written: Written = defaultdict(lambda: defaultdict(Field))
    for name, document in samples:
        if name.endswith(".csv"):
            for column in document:
                written[name][_generic(column)].types.add("column")
        else:
            _add_object(written, name, "", document)
    return written


def _generic(column: str) -> str:
    """One name for the columns that exist for each node, cause of failure or percentile."""
    column = re.sub(r"(http://)?127\.0\.0\.1:\d+", "NODE", column)
    return re.sub(r"^[\d.]+%$", "N%", re.sub(rf"^failed_({'|'.join(Cause)})$", "failed_CAUSE", column))


def _add_object(written: Written, name: str, path: str, document: dict[str, Any]) -> None:
    is_map = path in _MAPS.get(name, ())
    for key, value in document.items():
        if is_map and key.isidentifier():
            written[name][path.removesuffix(".*")].keys.add(key)
        if (name, path) == ("finding", "statements[].values"):
            continue  # they depend on the kind, and are no stable interface
        if name == "finding" and path == "metrics":
            _add(written, "check metrics", re.sub("@.*", "@NODE", key), value)
        elif path:
            _add(written, name, f"{path}.{'*' if is_map else key}", value)
        else:
            shared = [one for one, (tables, keys) in _SHARED.items() if name in tables and key in keys]
            _add(written, shared[0] if shared else name, key, value)


def _add(written: Written, name: str, path: str, value: Any) -> None:
    if path in _SETTINGS:
        return
    own = OBJECTS.get(name, {}).get(path) or (None if (name, path) in _OWN else _ANYWHERE.get(path))
    many = isinstance(value, list)
    item_path = f"{path}[]" if many else path
    # the values of a map have no row of their own
    types = set() if path.endswith("*") else written[name][path].types
    for item in value if many else [value]:
        if isinstance(item, dict):
            _add_object(written, own or name, "" if own else item_path, item)
        if item is not None:
            kind = f"[{own}](#{own.replace(' ', '-')})" if own else _TYPES[type(item)]
            types.add(f"array of {kind}" if many else kind)


def documented() -> dict[str, dict[str, str]]:
    """The descriptions in the pages, by table and path."""
    blocks = blocks_of("\n".join(page.read_text(encoding="utf-8") for page in PAGES), "fields")
    return {name: _descriptions(block) for name, block in blocks.items()}


def _descriptions(block: str) -> dict[str, str]:
    return {path: row[-1] for row in rows_of(block) for path in _paths_in(row[0])}


def _paths_in(cell: str) -> list[str]:
    paths: list[str] = []
    for name in re.findall(r"`([^`]+)`", cell):
        paths.append(paths[-1].rpartition(".")[0] + name if name.startswith(".") else name)
    return paths


def _cell_of(paths: list[str]) -> str:
    parents = [path.rpartition(".")[0] for path in paths]
    names = (
        path.removeprefix(parent) if parent == previous else path
        for path, parent, previous in zip(paths, parents, ["", *parents], strict=False)
    )
    return ", ".join(f"`{name}`" for name in names)


def _original(name: str, path: str, described: dict[str, dict[str, str]]) -> tuple[str, str] | None:
    """Return the table and path that a field's description refers to; None if it stands by itself."""
    if not (link := _AS_IN.match(described.get(name, {}).get(path, ""))):
        return None
    other = link[1].replace("-", " ")
    return other, path if other != name and path in described.get(other, ()) else path.rpartition(".")[2]


def _is_implied(path: str, paths: dict[str, Field]) -> bool:
    """Return whether the field only holds other fields of its table, whose paths show its name and type."""
    has_fields = any(other.startswith((f"{path}.", f"{path}[].")) for other in paths)
    return has_fields and paths[path].types <= {"object", "array of object"}


def undocumented(written: Written) -> list[str]:
    """What is written but has no description."""
    described, missing = documented(), []
    for name, paths in written.items():
        own = SAME_AS.get(name, name)
        for path, found in paths.items():
            source, field_name = _original(own, path, described) or (own, path)
            text = described.get(source, {}).get(field_name, "")
            if not text and not _is_implied(path, paths):
                missing.append(f"{name}: {path}")
            missing += [f"{name}: {path}.{key}" for key in sorted(found.keys) if f"`{key}`" not in text]
    return missing


def updated(text: str, written: Written) -> str:
    """A page that names each field that is written, and no other. Rows keep their order and description."""
    described = {name: _descriptions(block) for name, block in blocks_of(text, "fields").items()}

    def type_cell(name: str, paths: list[str]) -> str:
        """Return the fields' one type, or else each field's, unless the table that they refer to has the same."""
        types = [written[name][path].types for path in paths]
        if all(one == types[0] for one in types):
            return " or ".join(sorted(types[0]))
        originals = [_original(name, path, described) for path in paths]
        if all(originals) and types == [written.get(other, {}).get(path, Field()).types for other, path in originals]:
            return ""
        return ", ".join(" or ".join(sorted(one)) for one in types)

    def rows(name: str, block: str) -> str:
        paths = written.get(name, {})
        old = [([path for path in _paths_in(row[0]) if path in paths], row[-1]) for row in rows_of(block)]
        new = [([path], "") for path in paths if path not in described[name] and not _is_implied(path, paths)]
        groups = [(group, text) for group, text in (*old, *new) if group]
        if name.endswith(".csv"):
            return table(("column", "meaning"), [(_cell_of(group), text) for group, text in groups])
        cells = [(_cell_of(group), type_cell(name, group), text) for group, text in groups]
        return table(("field", "type", "meaning"), cells)

    def columns(name: str, _: str) -> str:
        return ", ".join(f"`{column}`" for column in written.get(name, ())) + "\n"

    return replace_blocks(replace_blocks(text, "fields", rows), "columns", columns)
