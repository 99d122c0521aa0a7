"""The user's command that causes or ends a fault on a node."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(slots=True)
class FaultCommand:
    """A running or finished fault command. Its fields are filled in as they become known."""

    line: str
    """For display, without secrets."""
    returned: float | None = None
    seen: float | None = None
    """When its effect was first seen."""
    problem: str = ""
    """The failure, as text that follows "the command"; empty if there is none so far."""

    @property
    def failed(self) -> bool:
        """Whether it has ended without an effect."""
        return bool(self.problem) and self.seen is None
