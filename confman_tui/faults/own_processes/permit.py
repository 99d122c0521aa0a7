"""What the user allows by confirming a drill on their own nodes."""

from collections.abc import Mapping

import msgspec

from confman_tui.faults.local_process import ListeningProcess
from confman_tui.settings.faults.kinds import FaultKind


class FaultPermit(msgspec.Struct, frozen=True):
    """Takes the place of ``--allow-faults`` and ``--restart-cmd``, for one kind of fault. Only the confirmed drill has
    it, and passes it with each fault, so nothing is left to revoke when that drill ends."""

    kind: FaultKind
    processes: Mapping[str, ListeningProcess]
    """By node, the process that the question has listed. One that we start in its place is covered too."""

    def allows(self, kind: FaultKind, node: str) -> bool:
        return kind is self.kind and node in self.processes

    def lists(self, node: str, process: ListeningProcess) -> bool:
        return node in self.processes and self.processes[node].identity == process.identity
