"""Drills on a machine that other programs keep busy."""

from collections.abc import Callable
from pathlib import Path

import pytest

DISTURBED = (
    " inconclusive: too few writes",
    " inconclusive: the leader was lost before the fault",
    "no node leads, so there is no leader to kill",
)
"""What a drill says of a machine that other programs keep so busy that a round of it proves nothing."""
DRILLS = 6
"""Tries of a drill that the machine disturbs."""


def undisturbed(drill: Callable[[Path], str], home: Path) -> Path:
    """Do a drill until the machine does not disturb it; ``drill`` gets a folder of its own and gives what was said.
    Gives the last one's folder. Where each of `DRILLS` was disturbed, nothing was shown: the test fails."""
    for number in range(DRILLS):
        folder = home / f"try-{number}"
        folder.mkdir()
        said = drill(folder)
        if not any(words in said for words in DISTURBED):
            return folder
    pytest.fail(f"other programs keep the machine so busy that none of {DRILLS} drills could be checked")
