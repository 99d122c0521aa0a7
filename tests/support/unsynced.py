"""For tests of ``--lose-unsynced``, which needs a file system that tells which data is unsynced."""

import pytest

from confman_tui.core.machine.unsynced import why_unsynced_data_is_unknown

ATTEMPTS = 5
"""Anybody's ``sync`` makes data safe that a test means to lose, so such a test tries again."""


def skip_unless_unsynced_data_is_known(folder=None):
    if why := why_unsynced_data_is_unknown(folder):
        pytest.skip(why)
