"""Says what a trial's crashed nodes show: a bug of the store, or a problem of this machine."""

from confman_tui.checks.crashes import CHECK as CRASHES_CHECK
from confman_tui.checks.crashes import crashes_finding
from confman_tui.checks.data_location import DISK_SPACE_CHECK
from confman_tui.faults.control import CrashAtStartError, CrashPhase, full_disk_text
from confman_tui.features.hunt.model import ViolationKind
from confman_tui.findings.finding import Finding
from confman_tui.results.model import ScenarioResult
from confman_tui.session.fresh_cluster.fresh_run import FreshRun


def crashes_in(fresh: FreshRun) -> dict[ViolationKind, Finding]:
    """Return the finding on the crashes that are the store's own, by its kind."""
    kind = ViolationKind.CRASH if fresh.start_error is None else ViolationKind.CRASH_AT_START
    crashes = [crash for crash in fresh.crashes if not crash.was_port_taken]
    if not isinstance(fresh.start_error, CrashAtStartError):
        crashes = [crash for crash in crashes if crash.phase is not CrashPhase.START]
    finding = crashes_finding(crashes, fresh.session.settings.demo_nodes, launched=True, as_trial=True)
    return {} if finding is None else {kind: finding}


def full_disk_in(fresh: FreshRun, run: ScenarioResult | None) -> str:
    """Return a clause on a full disk, or "". One that filled up after the run's checks, as by our own copy of the
    nodes' data, matters only for a crash after them."""
    if (full := fresh.full_disk) is None:
        return ""
    if run is not None:
        checks = {finding.check for finding in run.findings}
        has_later_crash = bool(fresh.crashes) and CRASHES_CHECK not in checks
        if DISK_SPACE_CHECK not in checks and not has_later_crash:
            return ""
    return full_disk_text(full.folder, full.free_bytes, full.lacks_inodes)


def taken_port_in(fresh: FreshRun) -> str:
    return next((f"a port was taken: {crash.reason}" for crash in fresh.crashes if crash.was_port_taken), "")


def advice_without_run(fresh: FreshRun) -> str:
    """Return where to read about a crash before the load, for which there is no run's folder."""
    return next((f"read the nodes' logs in {crash.kept_logs}" for crash in fresh.crashes if crash.kept_logs), "")
