"""Parses the lines of HashiCorp's raft library, as in Consul and Vault. Nodes are named by their Raft addresses.

"entering candidate state" is a campaign in versions without pre-votes. In the others it is a pre-vote, and the term
begins only with "pre-vote successful". The line is the same in both, so it is held back until the cluster's logs show
which it is: by any line about pre-votes, by a win without one, or by wording that is older than pre-votes.
A follower that becomes a candidate without a timeout is the target of a transfer, and campaigns at once.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from math import inf

import msgspec

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.elections.events import SNAPSHOT_BEGUN, RaftLibrary, RejectionReason, StepDownReason
from confman_tui.elections.events import ElectionEventKind as Kind
from confman_tui.elections.raft_logs.go_lines import split_go_line
from confman_tui.elections.raft_logs.parser import NUMBER, LogParser, ParsedEvent

# Matches: entering candidate state: node="Node at 127.0.0.1:29082 [Candidate]" term=3
_FIELD = re.compile(r' ([\w-]{1,40})=(?:"([^"]*)"|(\S*))')
# Matches: Node at 127.0.0.1:29082 [Candidate]
_OWN_ADDRESS = re.compile(r"Node at (\S+) \[\w+\]")
# Matches: {Voter node-1 127.0.0.1:12989}
# Matches: {Suffrage:Voter ID:node-1 Address:127.0.0.1:12989}
_SERVER = re.compile(r"\{(?:Suffrage:)?(?:Voter|Nonvoter) (?:ID:)?(\S{1,100}) (?:Address:)?([^\s}]{1,300})\}")
_MAX_KNOWN_SERVERS = 200
_STATE = re.compile(r"entering (follower|candidate|leader) state")
# Matches: rejecting pre-vote request since we have a leader
_REJECTION = re.compile(r"rejecting (pre-)?vote request since (.*)")
_REJECTION_REASONS = {
    "we have a leader": RejectionReason.HAS_LEADER,
    "our last term is greater": RejectionReason.OLDER_LOG,
    "our last index is greater": RejectionReason.OLDER_LOG,
    "node is not a voter": RejectionReason.NOT_A_VOTER,
    "node is not in configuration": RejectionReason.NOT_A_VOTER,
}
_STEP_DOWN_REASONS = {
    "peer has newer term, stopping replication": StepDownReason.HIGHER_TERM,
    "new leader elected, stepping down": StepDownReason.HIGHER_TERM,
    "failed to contact quorum of nodes, stepping down": StepDownReason.NO_QUORUM,
}
_SHUTDOWNS = {
    ("agent", "Requesting shutdown"),
    ("agent.server", "server starting leave"),
    ("core", "marked as sealed"),
}
"""Consul's and Vault's own lines, by logger and message."""
_VAULT_STEP_DOWN = ("core", "stepping down from active operation to standby")
_MAX_HANDOVER_S = 5.0
_OLD_WORDINGS = {
    r"(Node at \S+ \S+) entering Candidate state in term (\d+)$": r'entering candidate state: node="\1" term=\2',
    r'(Node at \S+ \S+) entering Follower state \(Leader: (".*")': r'entering follower state: follower="\1" leader=\2',
    r"(Node at \S+ \S+) entering Leader state$": r'entering leader state: leader="\1"',
    r'Heartbeat timeout from (".*") reached, starting': r"heartbeat timeout reached, starting election: last-leader=\1",
    r"Election won\. Tally: (\d+)$": r"election won: tally=\1",
    r"Vote granted from (\S+) in term (\d+)\. Tally: \d+$": r"vote granted: from=\1 term=\2",
    r"Rejecting vote request from (\S+) since ([a-z ]*[a-z])": r"rejecting vote request since \2: from=\1",
    r"Duplicate RequestVote for same term: (\d+)$": r"duplicate requestVote for same term: term=\1",
    r"Duplicate RequestVote from candidate: ": "duplicate requestVote from",
    r"peer (\{.*\}) has newer term, stopping replication$": r'peer has newer term, stopping replication: peer="\1"',
    r"Initial configuration \(index=\d+\): ": "initial configuration: servers=",
}
"""Translates the messages of library versions that log no fields into the wording of versions that do. For example,
``Node at h:1 [Candidate] entering Candidate state in term 3`` becomes
``entering candidate state: node="Node at h:1 [Candidate]" term=3``."""


class _ClusterTraits(msgspec.Struct):
    """Facts about the whole cluster, which any node's log can reveal. The parsers of all nodes share them."""

    has_pre_votes: bool | None = None
    address_by_id: dict[str, str] = msgspec.field(default_factory=dict)


class HashiCorpParser(LogParser):
    library = RaftLibrary.HASHICORP
    keywords = (
        "entering ",
        " reached, ",
        "lection won",
        "vote ",
        "Vote f",
        "Vote granted",
        "asking for vote",
        "newer term",
        "stepping down",
        "nitial configuration",
        " up to",
        "post-unseal",
        "Requesting shutdown",
        "starting leave",
        "marked as sealed",
    )

    def __init__(self, cluster: _ClusterTraits | None = None) -> None:
        super().__init__()
        self._cluster = cluster or _ClusterTraits()
        self._logger: str | None = None
        self._leads: bool | None = None
        self._timed_out = False
        """Whether a timeout came before the candidacy. A leadership transfer has neither timeout nor pre-vote."""
        self._candidate_term: int | None = None
        self._won_term: int | None = None
        self._asked_to_step_down_at = -inf
        self._held_candidacy: ParsedEvent | None = None
        self._held_rejection: ParsedEvent | None = None
        """The rejection of a second vote request in one term, which is held back for one line. See `parse`."""

    def for_another_node(self) -> LogParser:
        return HashiCorpParser(self._cluster)

    def assume_leader(self, leader: str, *, is_self: bool) -> None:
        self._leads = is_self if leader else None

    def other_name_of(self, name: str) -> str:
        """Return the Raft address for a server ID, by which a logged vote names its voter."""
        return self._cluster.address_by_id.get(name, name)

    def parse(self, line: NodeLogLine) -> Iterator[ParsedEvent]:
        """Yield the events of the node's next line, which comes from Consul or Vault itself, or from the Raft library.

        Vault's own lines complete the library's. Its winner serves only after "post-unseal setup complete". And only
        Vault's line shows that a step-down was asked for, which makes it a transfer.

        "duplicate requestVote for same term" is usually a rejection: the node has already voted. But if "duplicate
        requestVote from" follows, the candidate that has the vote only asked again. So the rejection is held back for
        one line.
        """
        split = split_go_line(line.text) if self.has_keyword(line) else None
        if split is None:
            return
        if (split.logger, split.message) == ("core", "post-unseal setup complete") and self._leads:
            yield ParsedEvent(Kind.SERVING, self._won_term)
        elif (split.logger, split.message) in _SHUTDOWNS:
            yield ParsedEvent(Kind.SHUTDOWN)
        elif (split.logger, split.message) == _VAULT_STEP_DOWN:
            self._asked_to_step_down_at = line.at
        if not split.may_be_from_raft:
            return
        message, fields = _message_and_fields(split.message_with_fields)
        self._note_servers(fields)
        if message == "duplicate requestvote from":
            self._held_rejection = None
        yield from self.end_batch()
        if found := _STATE.fullmatch(message):
            self._note_identity(split.logger, fields)
            yield from self._enter_state(found[1], fields, line)
        else:
            yield from self._parse_candidacy(message, fields)
            yield from self._parse_other_message(message, fields, line)

    def end_batch(self) -> Iterator[ParsedEvent]:
        if self._held_rejection is not None:
            yield self._held_rejection
        self._held_rejection = None

    def _note_servers(self, fields: dict[str, str]) -> None:
        known = self._cluster.address_by_id
        if len(known) > _MAX_KNOWN_SERVERS:
            known.clear()
        known.update(_SERVER.findall(fields.get("servers", "") + fields.get("target", "")))
        if "from" in fields and "address" in fields:  # "asking for vote"
            known[fields["from"]] = fields["address"]
        for role in ("leader", "last-leader"):
            address = fields.get(f"{role}-address") or fields.get(f"{role}-addr") or fields.get(role)
            if address and (server_id := fields.get(f"{role}-id")):
                known[server_id] = address

    def _note_identity(self, logger: str, fields: dict[str, str]) -> None:
        for value in fields.values():
            if found := _OWN_ADDRESS.fullmatch(value):
                self.note_own_name(found[1])
        if self._logger not in (None, logger):
            self.has_several_groups = True
        self._logger = logger

    def _enter_state(self, state: str, fields: dict[str, str], line: NodeLogLine) -> Iterator[ParsedEvent]:
        """Yield the events of an "entering ... state" line. A new candidate is in one of four situations:

        - It was a follower, and logged no timeout. It is the target of a transfer, and campaigns at once.
        - The cluster is known to have no pre-votes, as on Consul 1.7. The line is a campaign.
        - The cluster is known to have pre-votes, as on Vault 2.0, and the node has timed out. The line is a pre-vote.
        - Otherwise the line is held back until `_parse_candidacy` can tell. It gives no event if the node changes its
          state again before that.

        A new follower has stepped down only if it is known to have led: a node that starts logs the same line.
        """
        self._held_candidacy = None
        if state == "candidate" and "node" in fields:
            self._candidate_term = _number(fields, "term")
            self._held_candidacy = ParsedEvent(Kind.CAMPAIGN, self._candidate_term, line=line)
            is_transfer = self._leads is False and not self._timed_out
            if is_transfer or self._cluster.has_pre_votes is False:
                yield from self._release_candidacy(Kind.CAMPAIGN)
            elif self._cluster.has_pre_votes and self._timed_out:
                yield from self._release_candidacy(Kind.PRE_VOTE)
        else:
            self._timed_out = False
            self._candidate_term = None
        if state == "follower" and "follower" in fields:
            if self._leads:
                yield self._step_down(line)
            if leader := fields.get("leader-address") or fields.get("leader"):
                yield ParsedEvent(Kind.FOLLOW, peer=leader)
        self._leads = state == "leader"

    def _release_candidacy(self, kind: Kind) -> Iterator[ParsedEvent]:
        if self._held_candidacy is not None:
            yield replace(self._held_candidacy, kind=kind)
        self._held_candidacy = None

    def _parse_candidacy(self, message: str, fields: dict[str, str]) -> Iterator[ParsedEvent]:
        if message in ("heartbeat timeout reached, starting election", "election timeout reached, restarting election"):
            self._timed_out = True
            self._leads = None  # a log of warnings alone does not show whether it wins
            if "last-leader" in fields:
                self._cluster.has_pre_votes = False
            yield ParsedEvent(Kind.TIMEOUT)
            if leader := fields.get("last-leader-addr") or fields.get("last-leader"):
                yield ParsedEvent(Kind.LEADER_LOST, peer=leader)
        elif message.startswith(("pre-vote successful, ", "pre-vote campaign failed, ")):
            self._cluster.has_pre_votes = True
            yield from self._release_candidacy(Kind.PRE_VOTE)
            if message.startswith("pre-vote successful"):
                yield ParsedEvent(Kind.CAMPAIGN, self._candidate_term)
        elif message == "vote granted" and "from" in fields:
            yield ParsedEvent(Kind.VOTE, _number(fields, "term") or self._candidate_term, fields["from"], by_peer=True)
        elif message == "election won" and "tally" in fields:
            if self._held_candidacy is not None and self._timed_out and self._cluster.has_pre_votes is None:
                self._cluster.has_pre_votes = False
            yield from self._release_candidacy(Kind.CAMPAIGN)
            if self._leads:
                self.has_several_groups = True
            self._won_term = _number(fields, "term") or self._candidate_term
            yield ParsedEvent(Kind.WIN, self._won_term, votes=_number(fields, "tally"))

    def _parse_other_message(self, message: str, fields: dict[str, str], line: NodeLogLine) -> Iterator[ParsedEvent]:
        if found := _REJECTION.fullmatch(message):
            candidate = fields.get("from") or fields.get("candidate", "")
            yield ParsedEvent(Kind.REJECTION, None, candidate, _REJECTION_REASONS.get(found[2], ""), bool(found[1]))
        elif message == "duplicate requestvote for same term":
            term = _number(fields, "term")
            self._held_rejection = ParsedEvent(Kind.REJECTION, term, reason=RejectionReason.ALREADY_VOTED, line=line)
        elif message in _STEP_DOWN_REASONS and self._leads is not False:
            self._leads = False
            address = fields.get("peer", "").rpartition(" ")[2].removesuffix("}")  # {Voter ID ADDRESS}
            yield self._step_down(line, _STEP_DOWN_REASONS[message], address)
        elif message == "initial configuration" and "servers" in fields:
            self._leads = False
            yield ParsedEvent(Kind.BACK)
        elif message.startswith("starting snapshot up to"):
            yield ParsedEvent(Kind.SNAPSHOT, reason=SNAPSHOT_BEGUN)
        elif message.startswith("snapshot complete up to"):
            yield ParsedEvent(Kind.SNAPSHOT)

    def _step_down(self, line: NodeLogLine, reason: str = "", peer: str = "") -> ParsedEvent:
        """Return a step-down. If Vault was asked for it, it is a transfer, whatever the library says."""
        was_asked = line.at - self._asked_to_step_down_at <= _MAX_HANDOVER_S and reason != StepDownReason.NO_QUORUM
        return ParsedEvent(Kind.STEP_DOWN, peer=peer, reason=StepDownReason.TRANSFER if was_asked else reason)


def _message_and_fields(text: str) -> tuple[str, dict[str, str]]:
    """Split the text into its message and its fields. The message is in lower case, since versions differ in case."""
    for pattern, template in _OLD_WORDINGS.items():
        if found := re.match(pattern, text):
            text = found.expand(template)
            break
    message, _, rest = text.partition(":")
    return message.lower(), {name: quoted or plain for name, quoted, plain in _FIELD.findall(rest)}


def _number(fields: dict[str, str], name: str) -> int | None:
    value = fields.get(name, "")
    return int(value) if re.fullmatch(NUMBER, value) else None
