"""Takes a saved ``run.json`` to today's format.

A step gets the run's folder too, for what only the files beside the manifest tell. A step can't derive a verdict. It
empties the ``state`` of one that was saved by other rules, and the store derives it."""

from pathlib import Path
from typing import Final

from confman_tui.storage.migrations import to_0_4, to_0_6, to_0_9, to_0_10, to_0_11, to_0_12, to_0_13
from confman_tui.storage.migrations.chain import FIRST_RELEASE, Document, Release, Steps, release_of, steps_after

MANIFEST_STEPS: Final[Steps[[Document, Path]]] = {
    (0, 4): to_0_4.upgrade_manifest,
    (0, 6): to_0_6.upgrade_manifest,
    (0, 9): to_0_9.upgrade_manifest,
    (0, 10): to_0_10.upgrade_manifest,
    (0, 11): to_0_11.upgrade_manifest,
    (0, 12): to_0_12.upgrade_manifest,
    (0, 13): to_0_13.upgrade_manifest,
}
_LAST_RELEASE_BY_SCHEMA: Final[dict[int, Release]] = {
    1: (0, 1),
    2: (0, 3),
    3: (0, 4),
    4: (0, 5),
    5: (0, 6),
    6: (0, 8),
    7: (0, 9),
    8: (0, 10),
    9: (0, 11),
    10: (0, 12),
    11: (0, 13),
    12: (0, 14),
}


def upgraded_manifest(manifest: Document, folder: Path) -> Document:
    """Upgrade the document in place, and return it. Raises one of `INVALID_DOCUMENT_ERRORS` if it is damaged."""
    for step in steps_after(release_of_manifest(manifest), MANIFEST_STEPS):
        step(manifest, folder)
    return manifest


def release_of_manifest(manifest: Document) -> Release:
    """Return the older of the releases that ``versions`` and ``schema_version`` name. A result of 0.1.0 has the
    ``schema_version`` of the release that copied it into ``runs/``."""
    releases = []
    if version := manifest.get("versions", {}).get("confman-tui"):
        releases.append(release_of(version))
    if schema := manifest.get("schema_version"):
        releases.append(_LAST_RELEASE_BY_SCHEMA.get(schema, max(MANIFEST_STEPS)))
    return min(releases, default=FIRST_RELEASE)
