"""`VerdictReason`: one reason of a verdict."""

from dataclasses import dataclass

from confman_tui.core.errors import Reason
from confman_tui.findings.finding import Finding


@dataclass(frozen=True, slots=True)
class VerdictReason:
    """A finding that counts in a verdict, and where in the tree of results it is."""

    finding: Finding
    part: str = ""
    """The name of the scenario, step or drill that has the finding; empty if it is the result's own."""
    repeats: tuple[int, ...] = ()
    """The numbers of the repeats that have the finding, from 1; empty if all repeats have it."""
    run_id: str = ""
    """The saved run that shows the finding; empty if there is none."""
    cause: Finding | None = None
    """The finding of which this finding is only a consequence, if any."""

    @property
    def code(self) -> int:
        """The exit code that the finding causes; 0 for a warning."""
        return self.finding.exit_code

    @property
    def word(self) -> Reason:
        return self.finding.word
