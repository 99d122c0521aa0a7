"""Takes a saved ``experiment.json`` to today's format. A ``hunt.json`` has only gained optional fields."""

from typing import Final

from confman_tui.storage.migrations import to_0_7, to_0_13
from confman_tui.storage.migrations.chain import Document, Steps, release_of, steps_after

EXPERIMENT_STEPS: Final[Steps[[Document]]] = {(0, 7): to_0_7.upgrade_experiment, (0, 13): to_0_13.upgrade_experiment}


def upgraded_experiment(experiment: Document) -> Document:
    """Upgrade the document in place, and return it. Raises one of `INVALID_DOCUMENT_ERRORS` if it is damaged."""
    for step in steps_after(release_of(experiment.get("version")), EXPERIMENT_STEPS):
        step(experiment)
    return experiment
