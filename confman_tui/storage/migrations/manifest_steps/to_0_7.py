"""What 0.7.0 changed."""

from __future__ import annotations

from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.saved_reasons import fix_reason_word


def upgrade_experiment(experiment: Document) -> None:
    for sample in experiment.get("samples", ()):
        for reason in sample.get("reasons", ()):
            fix_reason_word(reason)
