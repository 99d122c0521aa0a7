"""Whether a run was measured on warm nodes. Confman's nodes are several times slower until .NET has compiled them."""

from enum import StrEnum

WARMING_REQUESTS = 10_000
"""How many requests warm new nodes."""


class Warmth(StrEnum):
    """The state of the nodes when a run began to measure."""

    WARM = "warm"
    """Each node's process had committed many entries, had been warmed, or had served a minute of our load."""
    COLD = "cold"
    """At least one node's process had none of these."""
    UNKNOWN = "unknown"
    """No node is known to be cold, but not all showed their commits; or the system is not Confman."""
