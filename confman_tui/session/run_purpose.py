"""`RunPurpose`: how a command wants its run to differ from a scenario's, beyond the load that its plan describes."""

from typing import Literal

import msgspec

from confman_tui.results.run_kind import RunKind


class RunPurpose(msgspec.Struct, frozen=True, kw_only=True):
    """The defaults are those of a scenario that is run to measure its load."""

    ends_with: Literal["", "rounds"] = ""
    """What the command ends the run with; empty if it leaves that to the plan, the faults or the load."""
    why_load_is_fixed: str = ""
    """A sentence on why the run's users can't be changed; empty if the command does not mind."""
    checks_reads: bool = False
    """Whether reads are checked unless ``--check-reads`` says otherwise."""
    measures_failovers: bool = False
    """Whether precise write downtime matters more than throughput. A load whose own writes are not recorded then needs
    the probe, at its fast rate."""
    saved_as: RunKind | None = None
    """The kind of its folder in the run history; None for a scenario's, or a step's."""
    repeated_by: str = ""
    """The command that repeats the run, together with all that it belongs to; empty if it can be repeated alone."""


MEASURING_LOAD = RunPurpose()
