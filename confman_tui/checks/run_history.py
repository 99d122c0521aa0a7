"""`RunHistory`: everything that a check may look at, the same after a run and when it is checked again offline. The
functions describe the faults that were injected near a point in time, for a check's evidence."""

from collections.abc import Sequence
from dataclasses import dataclass

from confman_tui.clients.node_names import full_name
from confman_tui.cluster.injected_fault import Fault
from confman_tui.core.periods import Period
from confman_tui.elections.tracking.claims import LeaderClaim
from confman_tui.findings.finding import Bar
from confman_tui.history.log import OperationLog


@dataclass(frozen=True, slots=True)
class RunHistory:
    log: OperationLog
    faults: Sequence[Fault] = ()
    """The injected faults and what undid them, in order."""
    started: float = 0.0
    ended: float = 0.0
    """Start and end of the load, warm-up included, in seconds since the epoch."""
    system: str = ""
    """The system under test (``confman``, ``etcd`` or ``consul``), which decides what guarantees are checked."""
    leaders_lost: Sequence[tuple[float, str]] = ()
    """(start time, old leader) for each election."""
    rival_claims: Sequence[LeaderClaim] = ()
    """The claims to those terms that more than one node claimed to lead."""
    checks_values: bool = False
    """Whether the log has every write to the keys that were read, so that any other value is a violation."""
    observer_gaps: Sequence[Period] = ()
    """When our process that writes and reads the registers was dead or stood still."""
    stream_gaps: Sequence[Period] = ()
    """When a process of one of the run's parts, such as that of the watches and leases, was dead or stood still."""


def fault_bars(faults: Sequence[Fault], start: float, end: float) -> list[Bar]:
    """Return timeline bars for the last four faults and recoveries between ``start`` and ``end``."""
    return [Bar(fault.node, fault.at, fault.at, str(fault.kind)) for fault in faults if start <= fault.at <= end][-4:]


def after_fault_text(faults: Sequence[Fault], at: float) -> str:
    """Return a clause like ", 1.20 s after kill host:6100" on the last fault or recovery before ``at``, or ""."""
    latest = next((fault for fault in reversed(faults) if fault.at <= at), None)
    return f", {at - latest.at:.2f} s after {latest.kind} {full_name(latest.node)}" if latest else ""


def period_text(history: RunHistory, start: float, end: float) -> str:
    """Return "1.20 to 4.91 s into the run", or "4.91 s into the run" if both ends read the same."""
    times = dict.fromkeys(f"{at - history.started:z.2f}" for at in (start, end))
    return f"{' to '.join(times)} s into the run"
