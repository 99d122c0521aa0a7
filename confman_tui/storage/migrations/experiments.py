"""Takes a saved ``experiment.json`` or ``hunt.json`` to today's format."""

from __future__ import annotations

from typing import Final

from confman_tui.storage.migrations.chain import Document, Steps, release_of, steps_after
from confman_tui.storage.migrations.manifest_steps import to_0_7, to_0_13

EXPERIMENT_STEPS: Final[Steps[[Document]]] = {(0, 7): to_0_7.upgrade_experiment, (0, 13): to_0_13.upgrade_experiment}
HUNT_STEPS: Final[Steps[[Document]]] = {}
"""Hunts have only gained optional fields so far."""


def upgraded_experiment(experiment: Document) -> Document:
    """Upgrade the document in place, and return it. Raises one of `INVALID_DOCUMENT_ERRORS` if it is damaged."""
    for step in steps_after(release_of(experiment.get("version")), EXPERIMENT_STEPS):
        step(experiment)
    return experiment


def upgraded_hunt(hunt: Document) -> Document:
    for step in steps_after(release_of(hunt.get("version")), HUNT_STEPS):
        step(hunt)
    return hunt
