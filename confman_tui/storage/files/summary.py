"""Writes a scenario's ``_summary.json``, and builds the document that ``--json`` prints."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from statistics import median_low
from typing import Any

from confman_tui import __version__
from confman_tui.results.command import CommandResult
from confman_tui.results.model import ScenarioResult
from confman_tui.settings import Settings
from confman_tui.storage.files.election_files import (
    write_elections,
    write_lost,
    write_reads,
    write_recoveries,
    write_verification,
)
from confman_tui.storage.files.environment import cluster_document, environment_document
from confman_tui.storage.files.formats import write_json
from confman_tui.storage.files.output_folder import path_of
from confman_tui.storage.files.scenario_json import (
    findings_document,
    saved_scenario_document,
    scenario_document,
    verdict_document,
)


def json_document(
    cluster: Mapping[str, Any],
    tier: str | None,
    results: Sequence[ScenarioResult],
    problems: Sequence[str] = (),
    series: Sequence[Mapping[str, Any]] = (),
) -> dict[str, Any]:
    """Build the ``--json`` document, omitting empty ``problems`` and ``series``. ``tier`` is None if tiers differ."""
    document: dict[str, Any] = {
        "version": __version__,
        "cluster": cluster_document(cluster),
        "tier": tier,
        "scenarios": [scenario_document(result) for result in results],
    }
    if series:
        document["series"] = list(series)
    searches = [one for one in series if "capacity_rps" in one]
    if len({tuple(one["scenarios"]) for one in searches}) == 1:
        document["capacity_rps"] = median_low(one["capacity_rps"] or 0 for one in searches) or None
    if problems:
        document["problems"] = list(problems)
    return document


def result_paths(directory: Path, tier: str, scenario: str) -> list[Path]:
    """Return the files that `save_result` writes or removes."""
    suffixes = ("elections.csv", "returns.csv", "verification.csv", "lost.csv", "reads.csv", "summary.json")
    return [path_of(directory, tier, scenario, suffix) for suffix in suffixes]


def save_result(
    result: ScenarioResult, settings: Settings, cluster: Mapping[str, Any], directory: Path | None = None
) -> ScenarioResult:
    """Write the summary and CSVs (by default to ``--output-dir``) and return the result with their paths added. Raises
    ResultsError, leaving earlier files intact."""
    directory = directory or settings.output_dir
    elections = write_elections(directory, result.tier, result.name, result.elections)
    returns = write_recoveries(directory, result.tier, result.name, result.returns)
    verdict = write_verification(directory, result.tier, result.name, result.verification)
    lost = write_lost(directory, result.tier, result.name, result.verification)
    reads = write_reads(directory, result.tier, result.name, result.reads_verdict)
    summary = path_of(directory, result.tier, result.name, "summary.json")
    written = [str(path) for path in (elections, returns, verdict, lost, reads, summary) if path is not None]
    result = replace(result, files=tuple(dict.fromkeys((*result.files, *written))))
    write_json(summary, {**saved_scenario_document(result), **environment_document(settings, cluster)})
    return result


def with_verdict_of_command(document: Mapping[str, Any], command: CommandResult) -> dict[str, Any]:
    """Return what ``--json`` prints with the command's own findings, and with its verdict at the top level."""
    own = findings_document(command.findings_outside_parts)
    return {**document, **verdict_document(command.verdict), "command_findings": own}
