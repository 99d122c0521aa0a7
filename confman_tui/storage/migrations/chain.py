"""Takes saved JSON from the release that wrote it to today's format, one release at a time."""

import re
from collections.abc import Callable, Mapping
from typing import Any

type Document = dict[str, Any]
"""A JSON object as it was read."""
type Release = tuple[int, int]
"""Major and minor version."""
type Steps[**P] = Mapping[Release, Callable[P, None]]
"""By release, the function that changes a document of any earlier release, in place, as that release would have saved
it. A step leaves alone what is already there, since a label may have made a later release rewrite the file."""

FIRST_RELEASE: Release = (0, 1)


def release_of(version: object) -> Release:
    """Return the release of a saved version such as ``0.7.0``; the first release if there is none."""
    found = re.match(r"(\d{1,6})\.(\d{1,6})", version) if isinstance(version, str) else None
    return (int(found[1]), int(found[2])) if found else FIRST_RELEASE


def steps_after[**P](saved_by: Release, steps: Steps[P]) -> list[Callable[P, None]]:
    """Return the steps that a document of the release ``saved_by`` needs, in their order."""
    return [steps[release] for release in sorted(steps) if release > saved_by]
