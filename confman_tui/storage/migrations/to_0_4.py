"""What 0.4.0 changed."""

from pathlib import Path

from confman_tui.core.errors import EXIT_OK, Reason
from confman_tui.results.reasons.excuses import OVERLOAD_CODES
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.run_files import saved_document


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Correct the verdicts that were saved as failures of the load.

    - A drill in which no round was checked had the reason that no request succeeded.
    - A run that was stopped in its warm-up measured nothing, which is no failure.
    - A capacity search tries rates that are too high on purpose, so such a trial is only over the limit.
    """
    figures = manifest.get("figures", {})
    if manifest["kind"] == "drill" and Reason.NO_SUCCESS in figures.get("reasons", ()):
        words = [str(Reason.NO_ROUND_CHECKED) if word == Reason.NO_SUCCESS else word for word in figures["reasons"]]
        figures |= {"reasons": words, "verdict": words[0]}
    if figures.get("state") != "failed" or figures.get("exit_code") not in OVERLOAD_CODES:
        return
    if manifest.get("stopped_early") and figures.get("requests") == 0:
        figures["state"] = ""
    elif _is_manifest_of_capacity_trial(manifest, folder):
        figures |= {"state": "over the limit", "exit_code": EXIT_OK}


def _is_manifest_of_capacity_trial(manifest: Document, folder: Path) -> bool:
    parent = Path(manifest.get("parent", "")).name
    return bool(parent and saved_document(folder.parent / parent, "run.json").get("objective"))
