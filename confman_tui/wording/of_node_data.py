"""The wordings of what happened to the files of demo and launched nodes."""

from __future__ import annotations

from confman_tui.checks.data_location import DataInMemory, DiskFull
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.errors import Reason
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import counted
from confman_tui.faults.control import full_disk_text
from confman_tui.faults.unsynced_report import (
    DemoWithoutFsync,
    FileLostData,
    MoreFilesLostData,
    NodeLostData,
    NothingWritten,
    UnsyncedDataKept,
    UnsyncedDataLost,
    UnsyncedDataNotDropped,
)
from confman_tui.results.reasons.statements import NodeDataChanging, NodeDataKept, NodeDataNotKept, NodeDataTooLarge
from confman_tui.wording.base import Advice, NoteWording, Wording, nodes_text


class DataInMemoryWording(Wording[DataInMemory]):
    advice = Advice("data in memory", "put TMPDIR, or --demo-data, on a disk")

    def short_sentence(self, found: DataInMemory, names: NodeNames) -> str:
        return f"fsync costs nothing in RAM ({found.file_system})"

    def sentence(self, found: DataInMemory, names: NodeNames) -> str:
        return f"fsync costs nothing in RAM ({found.file_system}); put TMPDIR, or --demo-data, on a disk"


class DiskFullWording(Wording[DiskFull]):
    advice = Advice("disk full", "free some space or set TMPDIR to another disk, before you blame the store")

    def sentence(self, found: DiskFull, names: NodeNames) -> str:
        text = full_disk_text(found.folder, found.free_bytes, found.lacks_inodes)
        return f"before this run, {text}" if found.was_before_run else text


class NothingWrittenWording(Wording[NothingWritten]):
    advice = Advice(Reason.FSYNC_NOT_TESTED, "keep the node's data in {dir}, in files that you may change")

    def sentence(self, found: NothingWritten, names: NodeNames) -> str:
        return f"fsync was not tested: nothing was written in the folder of {nodes_text(found, names)}"


class UnsyncedDataNotDroppedWording(Wording[UnsyncedDataNotDropped]):
    advice = NothingWrittenWording.advice

    def sentence(self, found: UnsyncedDataNotDropped, names: NodeNames) -> str:
        return f"fsync was not tested on a file of {nodes_text(found, names)} ({found.why})"


class UnsyncedDataKeptWording(NoteWording[UnsyncedDataKept]):
    label = "unsynced data"

    def sentence(self, found: UnsyncedDataKept, names: NodeNames) -> str:
        return "it survived the power cut, so fsync was not tested; --lose-unsynced drops it"


class UnsyncedDataLostWording(NoteWording[UnsyncedDataLost]):
    label = "unsynced data"

    def sentence(self, found: UnsyncedDataLost, names: NodeNames) -> str:
        if not found.kills:
            return "no node was killed, so fsync was not tested"
        size = format_size(found.bytes) if found.bytes else "none"
        return f"{size} lost in {counted(found.kills, 'kill')} of a node"


class NodeLostDataWording(NoteWording[NodeLostData]):
    label = "unsynced data"

    def sentence(self, found: NodeLostData, names: NodeNames) -> str:
        node = nodes_text(found, names)
        if not found.files:
            return f"{node} had no unsynced data"
        others = f" and {counted(found.files - 1, 'more file')}" if found.files > 1 else ""
        return f"{node} lost {format_size(found.bytes)} of unsynced data, in {found.file}{others}"


class FileLostDataWording(NoteWording[FileLostData]):
    label = "unsynced data"
    is_detail = True

    def sentence(self, found: FileLostData, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} lost {counted(found.bytes, 'byte')} of {found.file}"


class MoreFilesLostDataWording(NoteWording[MoreFilesLostData]):
    label = "unsynced data"
    is_detail = True

    def sentence(self, found: MoreFilesLostData, names: NodeNames) -> str:
        return f"{counted(found.count, 'more file')} lost data"


class DemoWithoutFsyncWording(NoteWording[DemoWithoutFsync]):
    label = "unsynced data"

    def sentence(self, found: DemoWithoutFsync, names: NodeNames) -> str:
        return "the demo cluster does not fsync without --demo-fsync, so it failed"


class NodeDataKeptWording(NoteWording[NodeDataKept]):
    label = "node data"

    def sentence(self, found: NodeDataKept, names: NodeNames) -> str:
        return f"{format_size(found.bytes)} kept in {found.path} (limit: {format_size(found.limit_bytes)})"


class NodeDataChangingWording(NoteWording[NodeDataChanging]):
    label = "node data"

    def sentence(self, found: NodeDataChanging, names: NodeNames) -> str:
        return f"the files of {nodes_text(found, names)} changed while they were copied"


class NodeDataTooLargeWording(NoteWording[NodeDataTooLarge]):
    label = "node data"

    def sentence(self, found: NodeDataTooLarge, names: NodeNames) -> str:
        earlier = f", of which earlier runs took {format_size(found.used_bytes)}" if found.used_bytes else ""
        limit = format_size(found.limit_bytes)
        return f"not kept: it has {format_size(found.bytes)}, and the limit is {limit}{earlier}"


class NodeDataNotKeptWording(NoteWording[NodeDataNotKept]):
    label = "node data"

    def sentence(self, found: NodeDataNotKept, names: NodeNames) -> str:
        return f"not kept: {found.why}"
