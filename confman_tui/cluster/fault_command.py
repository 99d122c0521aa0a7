"""The user's command that causes or ends a fault on a node."""

from dataclasses import dataclass


@dataclass(slots=True)
class FaultCommand:
    """A running or finished fault command. Its fields are filled in as they become known."""

    line: str
    """The command line for display, without secrets."""
    returned: float | None = None
    """When the command exited; None while it runs."""
    seen: float | None = None
    """When the command's effect on the node was first observed."""
    problem: str = ""
    """What went wrong, worded to complete the sentence "the command …"; empty if nothing has."""

    @property
    def failed(self) -> bool:
        """Whether the command had a problem and its effect was not seen."""
        return bool(self.problem) and self.seen is None
