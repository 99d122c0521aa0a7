"""The kinds of values that a run writes."""

from __future__ import annotations

from enum import StrEnum


class PayloadKind(StrEnum):
    """A kind of values; stores and networks that compress treat them differently."""

    RANDOM = "random"
    """Base64 text of new random bits for each value: compression only undoes the base64 (a quarter)."""
    JSON = "json"
    """JSON that looks like configuration and differs from write to write: zlib compresses it to a third to a fifth."""
    SAME = "same"
    """One value for all writes of a run, as in the original suite: a store that compresses needs almost no space."""


KIND_TEXT = {
    PayloadKind.RANDOM: "random values",
    PayloadKind.JSON: "JSON values",
    PayloadKind.SAME: "one value for all writes",
}
