"""The lines that the excerpts of real runs lack, worded as in the libraries' sources."""

import json

import pytest

from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.text.log_lines import LogLevel
from confman_tui.elections.raft_logs.reader import RaftLogReader
from tests.support.raft_logs import events_of

ETCD = "raft2026/12/31 07:22:45 INFO: "
HCLOG = "2026-12-31T07:22:56.653Z [INFO]  storage.raft: "
DOTNEXT = "[2026-12-31T03:57:37.893Z INF] DotNext.Net.Cluster.Consensus.Raft.Http.RaftHttpCluster: "
B_IN_ETCD = "b> b2 became follower at term 1"
B_IN_HCLOG = 'b> entering follower state: follower="Node at h:2 [Follower]" leader-address= leader-id='
TIMEOUT = "heartbeat timeout reached, starting election: last-leader-addr= last-leader-id="
CANDIDATE = 'entering candidate state: node="Node at h:1 [Candidate]" term=4'
LEADER = 'entering leader state: leader="Node at h:1 [Leader]"'
FOLLOWER = 'entering follower state: follower="Node at h:1 [Follower]" leader-address= leader-id='
WON = "election won: term=4 tally=2"


@pytest.mark.parametrize(
    "form",
    [
        "2019-10-10 12:00:00.123456 I | raft: %s",
        "2026-12-31T07:22:47.672Z\tinfo\traft\tetcdserver/zap_raft.go:77\t%s",
        'time="2026-12-31T07:22:47Z" level=info msg="%s" module=raft',
        "I1231 07:22:47.672871      17 log.go:34] %s",
        "INFO[0003] %s",
        '{"level":"info","caller":"raft/raft.go:765","msg":"%s"}',
        '{"level":"info","logger":"raft","msg":"%s","pod":"etcd-0"}',
        '2026-12-31T07:22:47.672Z\tinfo\traft\tv3@v3.6.0/raft.go:970\t%s\t{"pod": "etcd-0"}',
        'time="2026-12-31T07:22:47Z" level=info msg="%s" module=raft node.id=n1',
        "2026-12-31T07:22:47.672Z INFO %s node=n1",
        'etcd1-1  | {"level":"info","logger":"raft","msg":"%s"}',
        'etcd-1 | 2026-12-31T07:22:47.672000000Z {"level":"info","logger":"raft","msg":"%s"}',
        "Dec 31 07:22:47 db1 etcd[812]: raft2026/12/31 07:22:47 INFO: %s",
        '[pod/etcd-0/etcd] {"level":"info","logger":"raft","msg":"%s"}',
        '2026-12-31T07:22:47.672000000Z stderr F {"level":"info","logger":"raft","msg":"%s"}',
    ],
)
def test_etcds_raft_is_read_through_other_loggers(form):
    assert events_of("", form % "1234 became leader at term 7") == ["a win 7"]


@pytest.mark.parametrize("message", ["triggering snapshot", "saved snapshot", "saved snapshot to disk"])
@pytest.mark.parametrize(
    "form",
    [
        '{"level":"info","caller":"etcdserver/server.go:2132","msg":"%s","snapshot-index":101}',
        '2026-12-31T21:35:35.935443Z\tinfo\tetcdserver/server.go:2132\t%s\t{"snapshot-index": 101}',
    ],
)
def test_etcds_snapshots_in_both_formats(form, message):
    assert events_of("", form % message) == ["a snapshot begun" if message.startswith("triggering") else "a snapshot"]


@pytest.mark.parametrize(
    "line",
    [
        '{"level":"info","caller":"osutil/interrupt_unix.go:64","msg":"received signal; shutting down","signal":"x"}',
        "2027-01-01 07:42:00.190 N | pkg/osutil: received terminated signal, shutting down...",
        "2027-01-01T07:42:00.190Z [INFO]  agent: Requesting shutdown",
        "2027-01-01T07:42:00.190Z [INFO]  agent.server: server starting leave",
        "2027-01-01T07:42:00.190Z [INFO]  core: marked as sealed",
        "[2027-01-01T00:35:02.365Z INF] Microsoft.Hosting.Lifetime: Application is shutting down...",
    ],
)
def test_a_shutdown_is_read_from_its_own_line_and_not_from_a_quotation(line):
    assert events_of("", line) == ["a shutdown"]
    assert events_of("", f'2027-01-01T07:42:00.190Z [WARN]  agent.http: no such key: key="{line}"') == []


@pytest.mark.parametrize(
    ("line", "seconds"),
    [
        ('{"level":"warn","caller":"wal/wal.go:805","msg":"slow fdatasync","took":"1m5.4s"}', 65.4),
        ("2027-01-01 07:42:00.190 W | wal: sync duration of 5.404238111s, expected less than 1s", 5.404),
    ],
)
def test_etcd_logs_the_length_of_a_slow_fsync(line, seconds):
    (event,) = RaftLogReader(["a"]).read([NodeLogLine(1.0, "a", LogLevel.INFO, line)])
    assert (event.kind, event.seconds) == ("slow_fsync", seconds)


def test_a_step_down_that_vault_was_asked_for_is_a_transfer():
    asked = "2027-01-01T07:42:00.190Z [WARN]  core: stepping down from active operation to standby"
    assert events_of("", HCLOG + LEADER, asked, HCLOG + FOLLOWER) == ["a step_down transfer"]
    assert events_of("", HCLOG + LEADER, HCLOG + FOLLOWER) == ["a step_down"]


@pytest.mark.parametrize(
    ("own", "message", "ending", "expected"),
    [
        ("2, index: 9, vote: a1", "rejected MsgVote", "", "3 b already_voted"),
        ("2, index: 10, vote: 0", "rejected MsgVote", "", "3 b older_log"),
        ("3, index: 10, vote: 0", "rejected MsgVote", "", "3 b"),
        ("2, index: 10, vote: a1", "rejected MsgPreVote", "", "b older_log in_pre_vote"),
        ("2, index: 9, vote: a1", "rejected MsgPreVote", "", "b older_term in_pre_vote"),
        ("2, index: 10, vote: 0", "ignored MsgVote", ": lease is not expired (remaining ticks: 8)", "b has_leader"),
    ],
)
def test_etcds_reason_for_a_rejection_follows_from_its_line(own, message, ending, expected):
    line = f"a1 [logterm: {own}] {message} from b2 [logterm: 2, index: 9] at term 3{ending}"
    assert events_of(ETCD, line, B_IN_ETCD) == [f"a rejection {expected}"]


def test_an_etcd_leader_without_a_quorum_steps_down():
    lines = ("a1 stepped down to follower since quorum is not active", "a1 became follower at term 3")
    assert events_of(ETCD, *lines, "raft.node: a1 lost leader a1 at term 3") == ["a step_down 3 no_quorum"]


def test_an_etcd_transfer_has_no_timeout():
    assert events_of(
        ETCD,
        "a1 [term 2] starts to transfer leadership to b2",
        "b> b2 [term 2] received MsgTimeoutNow from a1 and starts an election to get leadership.",
        "b> b2 is starting a new election at term 2",
        "b> b2 became candidate at term 3",
        "a1 [term: 2] received a MsgVote message with higher term from b2 [term: 3]",
        "raft.node: a1 lost leader a1 at term 3",
    ) == ["b campaign 3", "a step_down 3 b transfer"]


def test_a_server_with_several_raft_groups_has_no_events():
    assert events_of(ETCD, "1 became candidate at term 2", "1 became candidate at term 2") == []
    assert events_of(ETCD, *(f"{member} became leader at term 2" for member in "121")) == []
    assert events_of("", '{"level":"info","msg":"1 became leader at term 2","shard":7}') == []
    assert events_of(HCLOG, TIMEOUT, CANDIDATE, CANDIDATE.replace("h:1", "h:9"), WON, LEADER) == []


def test_a_replaced_etcd_member_is_not_a_second_group():
    assert events_of(ETCD, "1 became leader at term 2", "2 became leader at term 4") == ["a win 2", "a win 4"]


def test_vaults_name_during_its_initialization_is_not_a_second_group():
    assert events_of(HCLOG, FOLLOWER.replace("h:1", "node-1"), FOLLOWER, TIMEOUT) == ["a timeout"]


def test_a_candidacy_is_not_an_event_while_it_may_be_a_pre_vote():
    assert events_of(HCLOG, TIMEOUT, CANDIDATE, FOLLOWER) == ["a timeout"]


def test_a_win_without_a_pre_vote_shows_that_all_nodes_campaign_at_once():
    other = "b> " + CANDIDATE.replace("h:1", "h:2").replace("=4", "=5")
    events = events_of(HCLOG, TIMEOUT, CANDIDATE, WON, f"b> {TIMEOUT}", other)
    assert events == ["a timeout", "a campaign 4", "a win 4 votes=2", "b timeout", "b campaign 5"]


def test_a_transfer_does_not_show_that_there_are_no_pre_votes():
    other = "b> " + CANDIDATE.replace("h:1", "h:2")
    assert events_of(HCLOG, CANDIDATE, WON, f"b> {TIMEOUT}", other) == ["a campaign 4", "a win 4 votes=2", "b timeout"]


def test_a_transfers_target_campaigns_even_if_it_loses():
    assert events_of(HCLOG, FOLLOWER, CANDIDATE, FOLLOWER) == ["a campaign 4"]


def test_a_log_of_warnings_alone_has_each_step_down():
    no_quorum = "failed to contact quorum of nodes, stepping down"
    assert events_of(HCLOG, no_quorum, TIMEOUT, no_quorum) == [
        "a step_down no_quorum",
        "a timeout",
        "a step_down no_quorum",
    ]


def test_a_debug_log_has_the_votes_of_other_servers():
    listed = "{Suffrage:Voter ID:n1 Address:h:1} {Suffrage:Voter ID:n2 Address:h:2}"
    servers = f'initial configuration: index=1 servers="[{listed}]"'
    votes = ("vote granted: from=n1 term=4 tally=1", "vote granted: from=n2 term=4 tally=2")
    events = events_of(HCLOG, B_IN_HCLOG, servers, FOLLOWER, "pre-vote granted: from=n2 term=4 tally=2", *votes)
    assert events == ["a back", "b vote 4 a"]
    assert events_of(HCLOG, B_IN_HCLOG, "asking for vote: term=4 from=n2 address=h:2", votes[1]) == ["b vote 4 a"]


def test_a_deposed_leader_steps_down_once_and_a_restarted_one_never():
    newer = 'peer has newer term, stopping replication: peer="{Voter node-2 h:2}"'
    assert events_of(HCLOG, LEADER, newer, newer, FOLLOWER, B_IN_HCLOG) == ["a step_down b higher_term"]
    assert events_of(HCLOG, LEADER, FOLLOWER) == ["a step_down"]
    assert events_of(HCLOG, LEADER, "initial configuration: index=1 servers=[]", FOLLOWER) == ["a back"]


def test_a_repeated_request_of_the_chosen_candidate_is_not_a_rejection():
    duplicate = "duplicate requestVote for same term: term=3"
    assert events_of(HCLOG, duplicate) == ["a rejection 3 already_voted"]
    assert events_of(HCLOG, duplicate, "duplicate requestVote from: candidate=h:2") == []


def test_hashicorps_wording_before_fields():
    assert events_of(
        "    2019/10/10 12:00:00 [WARN]  raft: ",
        'Heartbeat timeout from "" reached, starting election',
        "Node at h:1 [Candidate] entering Candidate state in term 3",
        "b> Rejecting vote request from h:1 since our last index is greater (9, 8)",
        "Election won. Tally: 2",
    ) == ["a timeout", "a campaign 3", "b rejection a older_log", "a win 3 votes=2"]


def test_hashicorps_json_lines():
    line = {"@level": "info", "@message": "election won", "@module": "storage.raft", "tally": 2, "term": 4}
    assert events_of("", json.dumps(line)) == ["a win 4 votes=2"]
    assert events_of("    ", json.dumps(line)) == ["a win 4 votes=2"], "as Consul indents them"
    assert events_of("", json.dumps({**line, "@module": "agent.http"})) == []


def test_a_dotnext_campaign_has_no_term_without_the_line_before_it():
    assert events_of(DOTNEXT, "Transition to Candidate state has completed with term 2") == ["a campaign"]


@pytest.mark.parametrize(
    ("exception", "expected"),
    [
        ("System.Threading.Tasks.TaskCanceledException: The operation was canceled.", ["a no_reply b"]),
        ("System.Net.Http.HttpRequestException: Connection refused (127.0.0.1:20180)", []),
    ],
)
def test_only_a_timeout_is_a_missing_reply(exception, expected):
    assert events_of("", DOTNEXT + "Cluster member b/ is unavailable", exception) == expected


def test_dotnext_is_read_through_microsofts_console_logger():
    message = "      Transition to Leader state has completed with term 3"
    assert events_of("", "info: DotNext.Net.Cluster.RaftCluster[74005]", message) == ["a win 3"]
    assert events_of("", "info: Store.Values[0]", message) == []


@pytest.mark.parametrize(
    ("line", "timeout_ms"),
    [
        ("2027-01-01 10:57:28.430986 I | embed: election = 1500ms", 1500),
        ('{"level":"info","msg":"starting an etcd server","name":"n1","election-timeout":"1.5s"}', 1500),
        ('{"level":"info","msg":"starting an etcd server","name":"n1","election-timeout":"500ms"}', 500),
        ('2027-01-01 10:57:28.430986 W | etcdserver: read-only range request "key:election = 1500ms"', None),
    ],
)
def test_etcds_start_has_the_election_timeout_that_it_logged(line, timeout_ms):
    started = ETCD + "newRaft 1234 [peers: [], term: 2, commit: 9, applied: 0, lastindex: 9, lastterm: 2]"
    lines = [NodeLogLine(1.0, "a", LogLevel.INFO, text) for text in (line, started)]
    (event,) = RaftLogReader(["a"]).read(lines)
    assert (event.kind, event.election_timeout_ms) == ("back", timeout_ms)
