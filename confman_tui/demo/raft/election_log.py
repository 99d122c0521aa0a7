"""Logs a node's part in elections, which PySyncObj does not. ``elections/raft_logs/demo.py`` reads these lines."""

import logging

from confman_tui.demo.raft.log_matching import Message
from confman_tui.demo.raft.pysyncobj_hacks import LEADER_STATE, SyncObjInternals
from confman_tui.elections.events import ElectionEventKind, RejectionReason, StepDownReason

log = logging.getLogger(__name__)


class ElectionLog:
    """Each line is written before the message that it is about is sent, so no effect is logged before its cause."""

    def __init__(self, name: str, internals: SyncObjInternals) -> None:
        self._name = name
        self._internals = internals
        self._campaign_term = 0
        self._last_sender = ""
        self._logged_leader: str | None = None

    def on_timeout(self) -> None:
        self._write(ElectionEventKind.TIMEOUT, term=self._internals.term)
        self._write(ElectionEventKind.PRE_VOTE, term=self._internals.term + 1)

    def on_pre_vote_rejected(self, peer: str, reason: RejectionReason) -> None:
        self._write(ElectionEventKind.REJECTION, peer=peer, reason=reason, stage="pre_vote")

    def before_receiving(self, peer: str, message: Message) -> None:
        self._last_sender = peer
        if message["type"] == "request_vote" and (reason := self._reason_to_reject(message)):
            self._write(ElectionEventKind.REJECTION, term=message["term"], peer=peer, reason=reason)

    def before_sending(self, peer: str, message: Message) -> None:
        if message["type"] == "request_vote":
            self._log_campaign_once()
        elif message["type"] == "response_vote":
            self._write(ElectionEventKind.VOTE, term=message["term"], peer=peer)

    def on_state_change(self, old_state: int, new_state: int) -> None:
        term = self._internals.term
        if new_state == LEADER_STATE:
            self._log_campaign_once()  # a single node sends no request
            self._write(ElectionEventKind.WIN, term=term, votes=self._internals.vote_count)
        elif old_state == LEADER_STATE and term > self._campaign_term:
            reason = StepDownReason.HIGHER_TERM
            self._write(ElectionEventKind.STEP_DOWN, term=term, peer=self._last_sender, reason=reason)
        elif old_state == LEADER_STATE:
            self._write(ElectionEventKind.STEP_DOWN, term=term, reason=StepDownReason.NO_QUORUM)

    def note_leader(self, leader: str | None) -> None:
        if leader != self._logged_leader:
            self._logged_leader = leader
            log.info("term %s: %s", self._internals.term, f"{leader} is the leader" if leader else "no leader is known")

    def _reason_to_reject(self, request: Message) -> RejectionReason | None:
        """Apply PySyncObj's rules, since it rejects a request by not responding."""
        if request["term"] < self._internals.term:
            return RejectionReason.OLDER_TERM
        if request["term"] == self._internals.term and self._internals.has_voted:
            return RejectionReason.ALREADY_VOTED
        _, index, term = self._internals.log[-1]
        if (request["last_log_term"], request["last_log_index"]) < (term, index):
            return RejectionReason.OLDER_LOG
        return None

    def _log_campaign_once(self) -> None:
        if self._internals.term != self._campaign_term:
            self._campaign_term = self._internals.term
            self._write(ElectionEventKind.CAMPAIGN, term=self._campaign_term)

    def _write(self, kind: ElectionEventKind, **fields: object) -> None:
        log.info("%s %s: %s", self._name, kind, " ".join(f"{name}={value}" for name, value in fields.items()))
