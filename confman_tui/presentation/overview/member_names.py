"""Calls nodes by their member names in texts that checks wrote with addresses, so that a view uses one name a node."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace

from confman_tui.clients.node_names import full_name, short_names
from confman_tui.history.finding import Finding
from confman_tui.presentation.overview.building import Overview


def with_member_names(text: str, names: Mapping[str, str]) -> str:
    """Replace each node's URL, address or port in ``text`` by its name in ``names``, which is keyed by base URL."""
    members = {node: name for node, name in names.items() if ":" not in name}
    if not members or ":" not in text:
        return text
    short = short_names(names)
    by_address = {
        address: name
        for node, name in members.items()
        for address in (node, full_name(node), short[node])
        if ":" in address
    }
    any_address = "|".join(map(re.escape, sorted(by_address, key=len, reverse=True)))
    return re.sub(rf"(?<![\w./\]-])(?:{any_address})(?![\w/])", lambda found: by_address[found[0]], text)


def overview_with_member_names(overview: Overview, names: Mapping[str, str]) -> Overview:
    return replace(
        overview,
        warnings=[line._replace(text=with_member_names(line.text, names)) for line in overview.warnings],
        findings=[_finding_with_member_names(finding, names) for finding in overview.findings],
    )


def _finding_with_member_names(finding: Finding, names: Mapping[str, str]) -> Finding:
    evidence = replace(
        finding.evidence,
        notes=tuple(with_member_names(note, names) for note in finding.evidence.notes),
        bars=tuple(
            replace(bar, lane=with_member_names(bar.lane, names), label=with_member_names(bar.label, names))
            for bar in finding.evidence.bars
        ),
    )
    return replace(finding, summary=with_member_names(finding.summary, names), evidence=evidence)
