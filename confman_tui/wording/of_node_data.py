"""The wordings of what happened to the files of demo and launched nodes."""

from __future__ import annotations

from confman_tui.history.statement import Statement, StatementKind
from confman_tui.results.formatting import counted
from confman_tui.results.shown_names import NodeNames
from confman_tui.settings.values import format_size
from confman_tui.wording.base import Wording, nodes_text, template, values_of


def _unsynced_data_lost(statement: Statement, names: NodeNames) -> str:
    values = values_of(statement)
    if not values.kills:
        return "no node was killed, so fsync was not tested"
    return f"{format_size(values.bytes) if values.bytes else 'none'} lost in {counted(values.kills, 'kill')} of a node"


def _node_lost_data(statement: Statement, names: NodeNames) -> str:
    values = values_of(statement)
    node = nodes_text(statement, names)
    if not values.files:
        return f"{node} had no unsynced data"
    others = f" and {counted(values.files - 1, 'more file')}" if values.files > 1 else ""
    return f"{node} lost {format_size(values.bytes)} of unsynced data, in {values.file}{others}"


def _file_lost_data(statement: Statement, names: NodeNames) -> str:
    values = values_of(statement)
    return f"{nodes_text(statement, names)} lost {counted(values.bytes, 'byte')} of {values.file}"


def _node_data_kept(statement: Statement, names: NodeNames) -> str:
    values = values_of(statement)
    return f"{format_size(values.bytes)} kept in {values.path} (limit: {format_size(values.limit_bytes)})"


def _node_data_too_large(statement: Statement, names: NodeNames) -> str:
    values = values_of(statement)
    earlier = f", of which earlier runs took {format_size(values.used_bytes)}" if values.used_bytes else ""
    return f"not kept: it has {format_size(values.bytes)}, and the limit is {format_size(values.limit_bytes)}{earlier}"


WORDINGS: dict[str, Wording] = {
    StatementKind.UNSYNCED_DATA_KEPT: template(
        "it survived the power cut, so fsync was not tested; --lose-unsynced drops it"
    ),
    StatementKind.UNSYNCED_DATA_LOST: _unsynced_data_lost,
    StatementKind.NODE_LOST_DATA: _node_lost_data,
    StatementKind.FILE_LOST_DATA: _file_lost_data,
    StatementKind.MORE_FILES_LOST_DATA: lambda statement, names: (
        f"{counted(values_of(statement).count, 'more file')} lost data"
    ),
    StatementKind.NOTHING_WRITTEN: template("fsync was not tested: nothing was written in the folder of {nodes}"),
    StatementKind.UNSYNCED_DATA_NOT_DROPPED: template("fsync was not tested on a file of {nodes} ({why})"),
    StatementKind.DEMO_WITHOUT_FSYNC: template("the demo cluster does not fsync without --demo-fsync, so it failed"),
    StatementKind.NODE_DATA_KEPT: _node_data_kept,
    StatementKind.NODE_DATA_CHANGING: template("the files of {nodes} changed while they were copied"),
    StatementKind.NODE_DATA_TOO_LARGE: _node_data_too_large,
    StatementKind.NODE_DATA_NOT_KEPT: template("not kept: {why}"),
}
