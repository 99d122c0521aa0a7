"""Keeps the data of a failed run's demo or launched nodes in the run's folder."""

import shutil
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from confman_tui.core.errors import FAILURES_OF_NODES
from confman_tui.core.machine.folder_copy import CopyStoppedError, FolderCopy
from confman_tui.faults.control import LocalClusterControl
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.results.model import ScenarioResult
from confman_tui.results.reasons.after_runs import NodeDataChanging, NodeDataKept, NodeDataNotKept, NodeDataTooLarge
from confman_tui.results.verdict import Verdict
from confman_tui.storage.files.output_folder import os_error_text

CHECK = "node data"
FOLDER_NAME = "node-data"
MAX_BYTES = 256 * 1024**2
MAX_PAUSE_S = 0.05
"""How long a node may be paused: half of the shortest election timeout that a demo cluster may have."""
_ATTEMPTS = 4
_ENDING_TEXT = "the program was ending"


def is_failure_of_nodes(verdict: Verdict) -> bool:
    return any(reason.code in FAILURES_OF_NODES for reason in verdict.failures)


def not_kept_finding(why: str) -> Finding:
    return _note(NodeDataNotKept(why=why))


def with_note_on_late_failure(result: ScenarioResult) -> ScenarioResult:
    """Say why a run that is about to fail by a late check has no data, unless it has failed before."""
    if any(finding.check == CHECK for finding in result.findings):
        return result
    return replace(result, findings=(*result.findings, not_kept_finding("the failure was found after the run")))


def _note(*statements: Statement) -> Finding:
    return Finding.of_check(CHECK, FindingStatus.WARNING, *statements)


class NodeDataKeeper:
    """Keeps at most ``limit_bytes`` for all runs of a session together."""

    def __init__(self, limit_bytes: int = MAX_BYTES) -> None:
        self.is_enabled = True
        self.is_wanted: Callable[[ScenarioResult], bool] = lambda result: True
        """Whether this failed run's data is worth its space."""
        self._limit_bytes = limit_bytes
        self._used_bytes = 0

    def keep_only_if(self, is_wanted: Callable[[ScenarioResult], bool]) -> None:
        self.is_wanted = is_wanted

    def keep(
        self, nodes: LocalClusterControl, run_folder: Path, should_stop: Callable[[], bool]
    ) -> tuple[str, Finding]:
        """Copy the nodes' folders, without the files that this program wrote there. Return the copy's path, or "", and
        a note that says where it is or why there is none. Blocks for up to some seconds."""
        target = run_folder / FOLDER_NAME
        copies = {
            node: FolderCopy(folder, target / folder.name, nodes.own_files)
            for node, folder in nodes.node_folders.items()
        }
        try:
            size = sum(copy.needed_bytes() for copy in copies.values())
            if (refusal := self._refusal(size, run_folder)) is not None:
                return "", refusal
            target.mkdir(mode=0o700)
            changing = [node for node, copy in copies.items() if not _copy_node(nodes, node, copy, should_stop)]
            if not nodes.node_folders:  # the cluster was stopped, and its folders removed meanwhile
                raise CopyStoppedError
            for copy in copies.values():
                copy.sync()
        except (OSError, CopyStoppedError) as error:
            shutil.rmtree(target, ignore_errors=True)
            return "", not_kept_finding(os_error_text(error) if isinstance(error, OSError) else _ENDING_TEXT)
        self._used_bytes += size
        kept = NodeDataKept(path=str(target), bytes=size, limit_bytes=self._limit_bytes)
        caveats = [NodeDataChanging(nodes=tuple(changing))] if changing else []
        return str(target), _note(kept, *caveats)

    def _refusal(self, size: int, run_folder: Path) -> Finding | None:
        if not size:
            return not_kept_finding("the nodes have written no file in their folders")
        if self._used_bytes + size > self._limit_bytes:
            return _note(NodeDataTooLarge(bytes=size, limit_bytes=self._limit_bytes, used_bytes=self._used_bytes))
        if shutil.disk_usage(run_folder).free < size + self._limit_bytes:
            return not_kept_finding("the disk is nearly full")
        return None


def _copy_node(nodes: LocalClusterControl, node: str, copy: FolderCopy, should_stop: Callable[[], bool]) -> bool:
    """Copy the node's folder, and return whether the copy shows it at one moment.

    A pause for the whole copy would cause elections. But after a run most nodes write little, so the copy is repeated
    until nothing has changed. Only a node that never rests is paused, for a last update that is cut off in time."""
    copy.update(should_stop)
    for _ in range(_ATTEMPTS):
        began = time.monotonic()
        if not copy.update(should_stop):
            return True
        if time.monotonic() - began < MAX_PAUSE_S / 2 and _update_while_paused(nodes, node, copy):
            return True
    return False


def _update_while_paused(nodes: LocalClusterControl, node: str, copy: FolderCopy) -> bool:
    deadline = time.monotonic() + MAX_PAUSE_S
    with suppress(CopyStoppedError), nodes.paused_briefly(node, MAX_PAUSE_S) as is_paused:
        if is_paused:
            copy.update(lambda: time.monotonic() > deadline)
            return True
    return False
