"""Reports what ``--lose-unsynced`` has dropped in a run, and whether the run has tested fsync at all."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from confman_tui.core.errors import Reason
from confman_tui.core.secret import hide
from confman_tui.faults.control import UnsyncedLoss
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.statement import Note, Statement

CHECK = "unsynced data"
_MAX_LISTED_FILES = 9


class UnsyncedDataKept(Note, frozen=True):
    kind = "unsynced_data_kept"


class UnsyncedDataLost(Note, frozen=True):
    kind = "unsynced_data_lost"
    kills: int
    bytes: int


class NodeLostData(Note, frozen=True):
    kind = "node_lost_data"
    bytes: int
    file: str
    """The one of the ``files`` that lost most."""
    files: int


class FileLostData(Note, frozen=True):
    kind = "file_lost_data"
    file: str
    bytes: int


class MoreFilesLostData(Note, frozen=True):
    kind = "more_files_lost_data"
    count: int


class DemoWithoutFsync(Note, frozen=True):
    kind = "demo_without_fsync"


class NothingWritten(Statement, frozen=True):
    kind = "nothing_written"
    word = Reason.FSYNC_NOT_TESTED


class UnsyncedDataNotDropped(Statement, frozen=True):
    kind = "unsynced_data_not_dropped"
    word = Reason.FSYNC_NOT_TESTED
    why: str


POWER_CUT_KEPT_UNSYNCED = Finding.of_check(CHECK, FindingStatus.WARNING, UnsyncedDataKept())
"""The note on a power cut without ``--lose-unsynced``."""


def unsynced_finding(losses: Sequence[UnsyncedLoss], *, blames_demo: bool = False) -> Finding:
    """Return the finding on a run with ``--lose-unsynced``: a warning if a kill could not test fsync, and else a note.
    ``blames_demo`` says that the run has failed on a demo cluster that does not fsync."""
    untested = untested_statements(losses)
    blame = [DemoWithoutFsync()] if blames_demo else []
    lost_bytes = sum(size for loss in losses for size in loss.lost_bytes.values())
    statements = (*untested, *blame, *_loss_statements(losses))
    metrics = {"kills": len(losses), "lost_bytes": lost_bytes}
    return Finding.of_check(CHECK, FindingStatus.WARNING, *statements, metrics=metrics)


def untested_statements(losses: Sequence[UnsyncedLoss]) -> list[Statement]:
    """State which nodes had nothing to lose, or kept what they should have lost."""
    idle = {loss.node for loss in losses} - {loss.node for loss in losses if loss.has_written}
    errors = {loss.node: loss.errors[0] for loss in losses if loss.errors}
    statements: list[Statement] = [NothingWritten(nodes=tuple(sorted(idle)))] if idle else []
    for node, error in errors.items():
        statements.append(UnsyncedDataNotDropped(nodes=(node,), why=hide(error)))
    return statements


def kill_statement(loss: UnsyncedLoss) -> Statement:
    """State what one node has lost, with the file that lost most."""
    by_file = Counter(loss.lost_bytes)
    largest = max(by_file, key=by_file.__getitem__, default="")
    return NodeLostData(nodes=(loss.node,), bytes=by_file.total(), file=hide(largest), files=len(by_file))


def _loss_statements(losses: Sequence[UnsyncedLoss]) -> list[Statement]:
    """State the total, and the files that lost most."""
    by_file = Counter[tuple[str, str]]()
    for loss in losses:
        by_file.update({(loss.node, name): size for name, size in loss.lost_bytes.items()})
    statements: list[Statement] = [UnsyncedDataLost(kills=len(losses), bytes=by_file.total())]
    for (node, name), size in by_file.most_common(_MAX_LISTED_FILES):
        statements.append(FileLostData(nodes=(node,), file=hide(name), bytes=size))
    if len(by_file) > _MAX_LISTED_FILES:
        statements.append(MoreFilesLostData(count=len(by_file) - _MAX_LISTED_FILES))
    return statements
