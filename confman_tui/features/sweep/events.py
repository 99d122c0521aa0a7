"""The event of a sweep that can't run."""

import msgspec

from confman_tui.session.events import FeatureEvent
from confman_tui.settings.command_table import SWEEP


class SweepRefused(FeatureEvent, msgspec.Struct, frozen=True):
    """A sweep over key counts can't run: the cluster has ``held`` keys, more than the ``largest`` requested count."""

    feature_name = SWEEP

    held: int
    seeded: int
    """How many of these keys were written by seeding, and so remain when the data is reset."""
    largest: int
    at: float
