"""Reports what ``--lose-unsynced`` has dropped in a run, and whether the run has tested fsync at all."""

from collections import Counter
from collections.abc import Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.secret import hide
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import counted
from confman_tui.faults.control import UnsyncedLoss
from confman_tui.findings.advice import Advice
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement

CHECK = "unsynced data"
_MAX_LISTED_FILES = 9


class UnsyncedDataKept(Statement, frozen=True):
    kind = "unsynced_data_kept"
    usual_advice = Advice("unsynced data")

    def sentence(self, names: NodeNames) -> str:
        return "it survived the power cut, so fsync was not tested; --lose-unsynced drops it"


class UnsyncedDataLost(Statement, frozen=True):
    kind = "unsynced_data_lost"
    usual_advice = Advice("unsynced data")
    kills: int
    bytes: int

    def sentence(self, names: NodeNames) -> str:
        if not self.kills:
            return "no node was killed, so fsync was not tested"
        size = format_size(self.bytes) if self.bytes else "none"
        return f"{size} lost in {counted(self.kills, 'kill')} of a node"


class NodeLostData(Statement, frozen=True):
    kind = "node_lost_data"
    usual_advice = Advice("unsynced data")
    bytes: int
    file: str
    """The one of the ``files`` that lost most."""
    files: int

    def sentence(self, names: NodeNames) -> str:
        node = self.nodes_text(names)
        if not self.files:
            return f"{node} had no unsynced data"
        others = f" and {counted(self.files - 1, 'more file')}" if self.files > 1 else ""
        return f"{node} lost {format_size(self.bytes)} of unsynced data, in {self.file}{others}"


class FileLostData(Statement, frozen=True):
    kind = "file_lost_data"
    usual_advice = Advice("unsynced data")
    is_detail = True

    file: str
    bytes: int

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} lost {counted(self.bytes, 'byte')} of {self.file}"


class MoreFilesLostData(Statement, frozen=True):
    kind = "more_files_lost_data"
    usual_advice = Advice("unsynced data")
    is_detail = True

    count: int

    def sentence(self, names: NodeNames) -> str:
        return f"{counted(self.count, 'more file')} lost data"


class DemoWithoutFsync(Statement, frozen=True):
    kind = "demo_without_fsync"
    usual_advice = Advice("unsynced data")

    def sentence(self, names: NodeNames) -> str:
        return "the demo cluster does not fsync without --demo-fsync, so it failed"


class NothingWritten(Statement, frozen=True):
    kind = "nothing_written"
    word = Reason.FSYNC_NOT_TESTED
    usual_advice = Advice(Reason.FSYNC_NOT_TESTED, "keep the node's data in {dir}, in files that you may change")

    def sentence(self, names: NodeNames) -> str:
        return f"fsync was not tested: nothing was written in the folder of {self.nodes_text(names)}"


class UnsyncedDataNotDropped(Statement, frozen=True):
    kind = "unsynced_data_not_dropped"
    word = Reason.FSYNC_NOT_TESTED
    usual_advice = NothingWritten.usual_advice
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"fsync was not tested on a file of {self.nodes_text(names)} ({self.why})"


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
