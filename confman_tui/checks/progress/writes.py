"""The rule that a majority acknowledges writes.

Each group in `Situation.majorities` has its own doubt, because faults come and go. If no write succeeds while A is
paused and later resumed, the clock of (B, C) runs throughout, and those of (A, B) and (A, C) start at the resume. Any
acknowledged write ends all doubts that began before it, and new ones begin at once.
"""

from math import inf

from confman_tui.checks.progress.doubts import Attempt, Doubt, Situation
from confman_tui.checks.progress.progress_statements import MajorityWithoutWrites


class WriteProgress:
    def __init__(self) -> None:
        self.doubts: dict[tuple[str, ...], Doubt] = {}
        """By majority."""
        self.acknowledged_at = -inf
        self._failed_at: dict[str, float] = {}
        """For each node, when its latest failed write was sent."""

    @property
    def stalled_s(self) -> float:
        return max((doubt.counted_s for doubt in self.doubts.values()), default=0.0)

    def record_acknowledgement(self, at: float) -> None:
        self.acknowledged_at = max(self.acknowledged_at, at)

    def record_failure(self, attempt: Attempt) -> None:
        if not attempt.concerns_client:
            self._failed_at[attempt.node] = attempt.sent_at
        for majority, doubt in self.doubts.items():
            if attempt.node in majority:
                doubt.record_failure(attempt)

    def advance(self, situation: Situation, elapsed_s: float) -> None:
        for majority, doubt in tuple(self.doubts.items()):
            doubt.counted_s += elapsed_s
            if majority not in situation.majorities or self.acknowledged_at > doubt.began_at:
                self.doubts.pop(majority).is_open = False
        for majority in situation.majorities:
            self.doubts.setdefault(majority, Doubt(situation.view.at))

    def violation(self, situation: Situation, limit_s: float) -> MajorityWithoutWrites | None:
        """Return the violation if a majority has acknowledged no write for ``limit_s``; otherwise None.

        Each node of the majority must have failed a write in that time. If only A of (A, B) was asked, B might have
        accepted the write.
        """
        overdue = {
            majority: doubt
            for majority, doubt in self.doubts.items()
            if doubt.counted_s >= limit_s and doubt.has_failed_retries
            if all(self._failed_at.get(node, -inf) >= doubt.began_at for node in majority)
        }
        if not overdue:
            return None
        view = situation.view
        nodes = tuple(dict.fromkeys(node for majority in overdue for node in majority))
        doubt = next(iter(overdue.values()))
        return MajorityWithoutWrites(
            nodes=nodes,
            seconds=doubt.counted_s,
            faults=situation.faults_text,
            error=doubt.last_error,
            leader=next((node for node in nodes if node == view.leader), ""),
            silent=" and ".join(node for node in nodes if node not in view.responding),
        )
