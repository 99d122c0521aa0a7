"""The kinds of values that a run writes."""

from enum import StrEnum


class PayloadKind(StrEnum):
    RANDOM = "random"
    """Base64 text of new random bits for each value. Compression saves only the quarter that base64 adds."""
    JSON = "json"
    """JSON that looks like configuration and differs from write to write: zlib compresses it to a third to a fifth."""
    SAME = "same"
    """One value for all writes of a run, as in Confman's own benchmarks. It compresses to almost nothing."""


PAYLOAD_KIND_LABELS = {
    PayloadKind.RANDOM: "random values",
    PayloadKind.JSON: "JSON values",
    PayloadKind.SAME: "one value for all writes",
}
