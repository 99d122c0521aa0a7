"""Reports exceptions and exit codes of a user's locustfile as a finding."""

from __future__ import annotations

from confman_tui.core.errors import EXIT_NO_SUCCESS
from confman_tui.history.finding import Evidence, Finding, FindingStatus
from confman_tui.load.run_model import RunOutcome

LOCUSTFILE_CHECK = "locustfile"
UNVERIFIED_WRITES_NOTE = "only probe and canary writes: the locustfile's own writes are not verified"


def locustfile_finding(outcome: RunOutcome) -> Finding:
    """Return the finding on the locustfile: failed if it raised an exception or set an exit code, as in Locust."""
    count = sum(error.count for error in outcome.task_errors)
    metrics: dict[str, int | float | str | None] = {"exceptions": count}
    notes = [
        line
        for error in outcome.task_errors
        for line in (f"{error.count:,} × {error.message}", *(f"at {frame}" for frame in error.frames))
    ]
    if count:
        brief = f"{count:,} exception{'s' * (count != 1)} in the locustfile"
        summary = f"{brief}: {outcome.task_errors[0].message}"
    elif outcome.locustfile_exit_code:
        brief = summary = f"the locustfile set exit code {outcome.locustfile_exit_code}"
    elif outcome.invalid:
        return Finding(
            LOCUSTFILE_CHECK,
            FindingStatus.WARNING,
            "a worker did not report to the end; the file's writes are not verified",
        )
    else:
        return Finding(
            LOCUSTFILE_CHECK,
            FindingStatus.PASSED,
            "no exceptions; the file's own writes are not verified",
            metrics=metrics,
        )
    return Finding(
        LOCUSTFILE_CHECK, FindingStatus.FAILED, summary, EXIT_NO_SUCCESS, brief, metrics, Evidence(tuple(notes))
    )
