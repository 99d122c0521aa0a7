"""Takes the saved JSON of a result, a drill or a series to today's format."""

from typing import Final

from confman_tui.results.manifest import Manifest
from confman_tui.storage.migrations import to_0_2, to_0_7, to_0_9, to_0_10, to_0_13
from confman_tui.storage.migrations.chain import Document, Release, Steps, release_of, steps_after

RESULT_STEPS: Final[Steps[[Document]]] = {
    (0, 2): to_0_2.upgrade_result,
    (0, 7): to_0_7.upgrade_result,
    (0, 9): to_0_9.add_generator_data_to_result,
    (0, 10): to_0_10.upgrade_result,
    (0, 13): to_0_13.upgrade_result,
}
"""For a ``_summary.json``, each of its ``parts``, and each step of a series."""
LISTED_RESULT_STEPS: Final[Steps[[Document, Manifest]]] = {(0, 10): to_0_10.upgrade_listed_result}
"""For a ``_summary.json`` in a run's folder."""
DRILL_STEPS: Final[Steps[[Document]]] = {
    (0, 2): to_0_2.upgrade_drill,
    (0, 7): to_0_7.upgrade_drill,
    (0, 10): to_0_10.upgrade_drill,
}
SERIES_STEPS: Final[Steps[[Document]]] = {(0, 10): to_0_10.upgrade_series}


def upgraded_summary(summary: Document, manifest: Manifest | None = None) -> Document:
    """Upgrade the document in place, and return it. Like the other functions here, this raises one of
    `INVALID_DOCUMENT_ERRORS` if the document is not what its release saved."""
    saved_by = release_of(summary.get("version"))
    _upgrade_result(summary, saved_by)
    if manifest is not None:
        for step in steps_after(saved_by, LISTED_RESULT_STEPS):
            step(summary, manifest)
    return summary


def upgraded_drill(drill: Document) -> Document:
    for step in steps_after(release_of(drill.get("version")), DRILL_STEPS):
        step(drill)
    return drill


def upgraded_series(series: Document) -> Document:
    saved_by = release_of(series.get("version"))
    for point in series["points"]:
        for result in point["results"]:
            _upgrade_result(result, saved_by)
    for step in steps_after(saved_by, SERIES_STEPS):
        step(series)
    return series


def _upgrade_result(result: Document, saved_by: Release) -> None:
    for part in result.get("parts", ()):
        _upgrade_result(part, saved_by)
    for step in steps_after(saved_by, RESULT_STEPS):
        step(result)
