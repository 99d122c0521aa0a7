"""What 0.6.0 changed."""

from pathlib import Path

from confman_tui.results.verdict import label_of
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.run_files import saved_document


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Drop an experiment's verdict, which followed other rules, if its samples are there to derive it from. Give a
    watch its reasons, of which it saved only the words."""
    figures = manifest.get("figures", {})
    if manifest["kind"] == "experiment" and saved_document(folder, "experiment.json"):
        figures["state"] = ""
    elif manifest["kind"] == "watch" and not manifest.get("watch_reasons"):
        code = figures.get("exit_code") or 0
        words = figures.get("reasons", ())
        manifest["watch_reasons"] = [{"code": code, "text": label_of(word), "word": word} for word in words]
