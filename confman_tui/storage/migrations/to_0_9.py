"""What 0.9.0 changed."""

import re
from pathlib import Path
from typing import Final

import msgspec

from confman_tui.core.machine.cpu_use import CpuUse
from confman_tui.core.text.numbers import counted
from confman_tui.storage.files.health_event import findings_in
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.results_in_events import results_in
from confman_tui.storage.migrations.saved_sentences import in_present_words

_ALL_CHECKS_REFUSED_TEXT: Final = "no member was seen to serve: all refused the read that checks it"
_BOTTLENECK_BY_REASON: Final = {
    "^other programs used": "other_programs",
    "^the nodes filled": "nodes",
    "waited for one|lag up to|ms late": "unknown",
    "of a core|could not open a connection": "generator",
}
"""The first pattern that matches counts."""


def add_data_to_health(event: Document) -> None:
    """Add what the sentences show: which members timed out, and the finding that the checks tell by its class."""
    for member in event["health"]["members"]:
        member.setdefault("timed_out", member.get("error") == "timed out")
    for finding in findings_in(event):
        finding["advice"] = in_present_words(finding["advice"])
        if finding["text"] == _ALL_CHECKS_REFUSED_TEXT:
            finding.setdefault("data", {"type": "AllChecksRefused"})


def add_bottleneck_to_bound(bound: Document | None) -> None:
    """Give a `GeneratorBound` the bottleneck that its sentence names. Drop the advice to use workers, which was given
    without evidence, unless the generator was the limit and a core was free."""
    if bound is None or bound.get("bottleneck"):
        return
    named = (bottleneck for text, bottleneck in _BOTTLENECK_BY_REASON.items() if re.search(text, bound["reason"]))
    bound["bottleneck"] = next(named, "unknown")
    would_workers_help = bound["bottleneck"] == "generator" and "all cores" not in bound["reason"]
    if "--workers" in bound["advice"] and not would_workers_help:
        bound["advice"] = ""


def add_generator_data_to_result(result: Document) -> None:
    add_bottleneck_to_bound(result.get("generator_bound"))


def add_generator_data_to_results_in(event: Document) -> None:
    for result in results_in(event):
        add_generator_data_to_result(result)


def add_bottleneck_to_limit_reached(event: Document) -> None:
    add_bottleneck_to_bound(event["bound"])


def add_usable_cpu_to_reading(event: Document) -> None:
    _add_usable_cpu_to_sample(event["sample"])


def add_generator_data_to_second(event: Document) -> None:
    """Complete the second's limit and CPU use, and give its sample the load thread's wait for a core."""
    add_bottleneck_to_bound(event.get("limit"))
    if (generator := event.get("generator")) is not None:
        event["sample"].setdefault("engine_wait", generator.get("engine_wait"))
        _add_usable_cpu_to_sample(generator)


def _add_usable_cpu_to_sample(sample: Document) -> None:
    nodes = sum(sample.get("node_cpu", {}).values())
    usable = CpuUse.of_all_cores(sample["machine_cpu"], sample["program_cpu"], nodes, sample.get("others_cpu"))
    sample.setdefault("usable_cpu", msgspec.to_builtins(usable))


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Turn the statement that ended a long list of incidents between runs into its sentence."""
    for finding in (manifest.get("command") or {}).get("findings", ()):
        for statement in finding.get("statements", ()):
            if statement["kind"] == "more_incidents":
                count = counted(statement["values"]["count"], "earlier event")
                statement |= {"kind": "quote", "values": {"text": f"and {count}"}}
