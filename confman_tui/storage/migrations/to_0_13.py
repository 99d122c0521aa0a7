"""What 0.13.0 changed."""

from pathlib import Path

from confman_tui.core.errors import ExitReason
from confman_tui.findings.finding import Finding
from confman_tui.results.formatting import to_json
from confman_tui.storage.files.formats import from_json
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.results_in_events import results_in
from confman_tui.storage.migrations.run_files import saved_document
from confman_tui.storage.migrations.saved_counts import add_violation_counts
from confman_tui.storage.migrations.saved_reasons import fix_reason_word

_WARM_AFTER_COMMITS = 1000
_MIN_WARM_AGE_S = 40.0
"""Ten users need this long to warm new nodes."""


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    if "warmth" not in manifest and _shows_warm_nodes(manifest):
        manifest["warmth"] = "warm"
    if manifest.get("objective"):
        _add_capacity_bound(manifest.get("figures", {}), folder)
    for verdict in filter(None, (manifest.get("figures"), manifest.get("command"))):
        add_violation_counts(verdict, verdict.get("reasons") or [verdict.get("verdict", "")])


def _shows_warm_nodes(manifest: Document) -> bool:
    """The run's commit count is the highest of the nodes, and says nothing of one that was restarted. So the youngest
    process must also be known to be old enough. The demo counts commits too, but it is no Confman."""
    cluster = manifest.get("cluster", {})
    is_demo = cluster.get("demo") and not cluster.get("launch")
    if is_demo or cluster.get("nodes_started") is None or (manifest.get("commits_before") or 0) < _WARM_AFTER_COMMITS:
        return False
    age_s: float = (manifest.get("suite_started") or manifest["started"]) - cluster["nodes_started"]
    return age_s >= _MIN_WARM_AGE_S


def _add_capacity_bound(figures: Document, folder: Path) -> None:
    """Only a capacity search's own file said that it did not reach the cluster's limit."""
    bounds = figures.get("lower_bounds", ())
    if figures.get("rps") is None or "rps" in bounds:
        return
    capacity = saved_document(folder, "*capacity.json").get("capacity")
    if isinstance(capacity, dict) and (capacity.get("at_least") or capacity.get("cut_short")):
        figures["lower_bounds"] = [*bounds, "rps"]


def upgrade_experiment(experiment: Document) -> None:
    for sample in experiment.get("samples", ()):
        add_violation_counts(sample, [reason.get("word", "") for reason in sample.get("reasons", ())])


def upgrade_result(result: Document) -> None:
    result["recorded_findings"] = _with_troubles(result["recorded_findings"], result)


def upgrade_results_in_event(event: Document) -> None:
    for result in results_in(event):
        result["findings"] = _with_troubles(result.get("findings", []), result)


def _with_troubles(findings: list[Document], result: Document) -> list[Document]:
    """Return the findings with the result's ``troubles``, such as an interruption, which could be saved only as text.
    As findings, they belong to no check. Those of repeats are in the ``parts``."""
    if result.get("parts") or any(not finding["check"] for finding in findings):
        return findings
    troubles = []
    for reason in result.get("troubles", ()):
        fix_reason_word(reason)
        troubles.append(to_json(Finding.of_saved_reason(from_json(reason, ExitReason))))
    return [*findings, *troubles]
