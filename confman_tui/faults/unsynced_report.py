"""Reports what ``--lose-unsynced`` has dropped in a run, and whether the run has tested fsync at all."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from confman_tui.core.errors import Reason
from confman_tui.core.secret import hide
from confman_tui.faults.control import UnsyncedLoss
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Statement, StatementKind

CHECK = "unsynced data"
_MAX_LISTED_FILES = 9

POWER_CUT_KEPT_UNSYNCED = Finding(
    CHECK, FindingStatus.WARNING, statements=(Statement.of(StatementKind.UNSYNCED_DATA_KEPT),)
)
"""The note on a power cut without ``--lose-unsynced``."""


def unsynced_finding(losses: Sequence[UnsyncedLoss], *, blames_demo: bool = False) -> Finding:
    """Return the finding on a run with ``--lose-unsynced``: a warning if a kill could not test fsync, and else a note.
    ``blames_demo`` says that the run has failed on a demo cluster that does not fsync."""
    untested = untested_statements(losses)
    blame = [Statement.of(StatementKind.DEMO_WITHOUT_FSYNC)] if blames_demo else []
    lost_bytes = sum(size for loss in losses for size in loss.lost_bytes.values())
    return Finding(
        CHECK,
        FindingStatus.WARNING,
        brief=Reason.FSYNC_NOT_TESTED if untested else "",
        metrics={"kills": len(losses), "lost_bytes": lost_bytes},
        statements=(*untested, *blame, *_loss_statements(losses)),
    )


def untested_statements(losses: Sequence[UnsyncedLoss]) -> list[Statement]:
    """State which nodes had nothing to lose, or kept what they should have lost."""
    idle = {loss.node for loss in losses} - {loss.node for loss in losses if loss.has_written}
    errors = {loss.node: loss.errors[0] for loss in losses if loss.errors}
    statements = [Statement.of(StatementKind.NOTHING_WRITTEN, *sorted(idle))] if idle else []
    for node, error in errors.items():
        statements.append(Statement.of(StatementKind.UNSYNCED_DATA_NOT_DROPPED, node, why=hide(error)))
    return statements


def kill_statement(loss: UnsyncedLoss) -> Statement:
    """State what one node has lost, with the file that lost most."""
    by_file = Counter(loss.lost_bytes)
    largest = max(by_file, key=by_file.__getitem__, default="")
    return Statement.of(
        StatementKind.NODE_LOST_DATA, loss.node, bytes=by_file.total(), file=hide(largest), files=len(by_file)
    )


def _loss_statements(losses: Sequence[UnsyncedLoss]) -> list[Statement]:
    """State the total, and the files that lost most."""
    by_file = Counter[tuple[str, str]]()
    for loss in losses:
        by_file.update({(loss.node, name): size for name, size in loss.lost_bytes.items()})
    statements = [Statement.of(StatementKind.UNSYNCED_DATA_LOST, kills=len(losses), bytes=by_file.total())]
    for (node, name), size in by_file.most_common(_MAX_LISTED_FILES):
        statements.append(Statement.of(StatementKind.FILE_LOST_DATA, node, file=hide(name), bytes=size))
    if len(by_file) > _MAX_LISTED_FILES:
        statements.append(Statement.of(StatementKind.MORE_FILES_LOST_DATA, count=len(by_file) - _MAX_LISTED_FILES))
    return statements
