"""Makes a leader send missing entries and a new commit index without waiting for the next heartbeat."""

from pysyncobj import SyncObj

from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.pysyncobj_hacks import SyncObjInternals

COMMIT_NOTICE_DELAY_S = 0.002
"""A new commit index is sent to the followers after this time, unless the next write carries it sooner."""


class Replicator:
    """Sends entries and the commit index while the node leads. Call `record_entries_sent` after PySyncObj's own
    sends."""

    def __init__(self, core: SyncObj, internals: SyncObjInternals, links: Links) -> None:
        self._core = core
        self._internals = internals
        self._links = links
        self._sent_commit = 0
        self.commit_notice_at: float | None = None
        """When to send the commit index if no other message carries it."""

    def tick(self, now: float) -> None:
        """Send missing entries and a pending commit index to the followers; called after each of PySyncObj's ticks."""
        core, internals = self._core, self._internals
        last = internals.log[-1][1]
        if not self._links.peers:
            # Without followers, no response will cause the tick that commits.
            if core.raftLastApplied < last:
                internals.log.sync()
                core.doTick(0)
            return
        if any(internals.next_index[self._links.peers[name]] <= last for name in self._links.connected):
            self._send_entries()
        elif self._sent_commit < core.raftCommitIndex:
            if self.commit_notice_at is None:
                self.commit_notice_at = now + COMMIT_NOTICE_DELAY_S
            elif now >= self.commit_notice_at:
                self._send_entries()

    def send_commit_index(self) -> int:
        """Send the commit index to the followers if it has advanced; return the latest index that was sent."""
        if self._sent_commit < self._core.raftCommitIndex:
            self._send_entries()
        return self._sent_commit

    def record_entries_sent(self) -> None:
        self._sent_commit = self._core.raftCommitIndex
        self.commit_notice_at = None

    def _send_entries(self) -> None:
        self._internals.send_entries()
        self.record_entries_sent()
