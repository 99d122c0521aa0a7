"""Consul's module against the answers that a real cluster gave."""

import json
from base64 import b64encode
from pathlib import Path

import pytest

from confman_tui.systems import SYSTEMS
from confman_tui.systems.cas import FUTURE_REVISION
from confman_tui.systems.interface import Entry, KnownValue, Meaning, StatusError

CONSUL = SYSTEMS["consul"]
DATA = Path(__file__).parents[2] / "data" / "consul"
CASES = [
    {"file": path.stem, **case}
    for path in sorted(DATA.glob("*.json"))
    for case in json.loads(path.read_text())
    if (case.get("answer") or {}).get("status")
]
VALUE = "a+b/c" * 300


def body_of(case, separators=(",", ":")):
    body = case["answer"]["body"]
    is_json = "json" in case["answer"]["headers"].get("Content-Type", "")
    return json.dumps(body, separators=separators).encode() if is_json else body.encode()


def recorded(what, file=None):
    return next(case for case in CASES if case["what"].startswith(what) and file in (None, case["file"]))


@pytest.mark.parametrize(
    ("what", "file", "meaning", "not_done"),
    [
        ("write to a follower that still names the dead leader", None, Meaning.NOT_REPLICATED, False),
        ("read, default", "right_after_kill", Meaning.NO_LEADER, True),
        ("read a key that does not exist", None, Meaning.MISSING, False),
        ("write without token", None, Meaning.FORBIDDEN, True),
        ("write with a wrong token", None, Meaning.LOGIN, True),
        ("value of 512 KiB and one byte", None, Meaning.REJECTED, True),
        ("two slashes", None, Meaning.REJECTED, True),
    ],
)
def test_what_recorded_answers_mean(what, file, meaning, not_done):
    case = recorded(what, file)
    assert CONSUL.outcome(case["answer"]["status"], body_of(case))[:2] == (meaning, not_done)


def test_every_recorded_error_of_the_store_has_a_meaning():
    for case in CASES:
        status = case["answer"]["status"]
        if status != 200 and case["request"]["path"].startswith("/v1/kv/") and "?dc=" not in case["request"]["path"]:
            assert CONSUL.outcome(status, body_of(case)).meaning not in (Meaning.DONE, Meaning.FOREIGN), case["what"]


def test_writes_and_reads_are_sent_and_understood_as_recorded():
    case = recorded("write", "put_get_list_delete")
    writer = CONSUL.writer("app/3", "")
    path, body, proof = writer("a", CONSUL.encoded(b"one"))
    assert (writer.method, path, body.decode()) == ("PUT", case["request"]["path"], case["request"]["body"])
    assert writer.is_done(body_of(case), proof)
    assert not writer.is_done(b"false", proof)
    for what, consistency, value in (("read (default)", "default", "two"), ("read, consistent", "", "two")):
        case = recorded(what, "put_get_list_delete")
        read = CONSUL.read("app/3", "a", consistency=consistency)
        assert read.request.path == case["request"]["path"]
        assert read.is_in(body_of(case))
        assert read.value(body_of(case)) == value
    assert CONSUL.read("app/3", "empty").value(body_of(recorded("read an empty value"))) == ""


@pytest.mark.parametrize("compared", [0, 7, 10_000])
@pytest.mark.parametrize("separators", [(",", ":"), (", ", ": ")])
def test_a_known_value_is_compared_however_the_node_writes_it(compared, separators):
    read = CONSUL.read("n", "k", KnownValue(len(VALUE), lambda size: VALUE[:size]), compared=compared)

    def answer(key, value):
        found = {"LockIndex": 0, "Key": key, "Flags": 0, "Value": b64encode(value.encode()).decode(), "CreateIndex": 1}
        return json.dumps([found], separators=separators).encode()

    assert read.is_in(answer("n/k", VALUE))
    for other in (
        answer("n/k", VALUE[1:]),
        answer("n/k", VALUE + "x"),
        answer("n/K", VALUE),
        answer("n/k", VALUE)[:-1],
    ):
        assert not read.is_in(other)


def test_a_list_is_read_as_it_comes():
    body = body_of(recorded("list a prefix", "put_get_list_delete"))
    listing = CONSUL.entries("app/3")
    entries = [entry for at in range(0, len(body), 7) for entry in listing.feed(body[at : at + 7])]
    assert [*entries, *listing.end()][0] == Entry("app/3", "a", "two")
    keys = body_of(recorded("list only the keys", "put_get_list_delete"))
    counted = CONSUL.count("app/", ("app/4",))
    assert (sum(counted.feed(keys)), counted.request.path) == (3, "/v1/kv/app/?keys&consistent")
    assert sum(CONSUL.count("app/", ("app/3",)).feed(keys)) == 0


def test_the_status_names_servers_by_their_own_addresses():
    said = [CONSUL.status(200, body_of(case)) for case in CASES if case["what"] == "role, leader, term"][:3]
    (leader,) = [one for one in said if one.leads]
    assert {one.leader for one in said} == {leader.member}
    assert len({one.member for one in said}) == 3
    assert (leader.ready, leader.version) == (True, "1.7.3")
    electing = CONSUL.status(200, body_of(recorded("role, leader, term during the election")))
    assert (electing.leads, electing.ready, electing.leader) == (False, False, None)
    for code, body, foreign in ((403, b"Permission denied", False), (404, b"", True), (200, b'{"Stats":[]}', True)):
        with pytest.raises(StatusError) as error:
            CONSUL.status(code, body)
        assert error.value.foreign is foreign


SELF, LEADER, SERVERS = "/v1/agent/self", "/v1/status/leader", "/v1/operator/raft/configuration?stale"


def healthy():
    whats = {SELF: "role, leader, term", LEADER: "leader", SERVERS: "members"}
    return {path: (200, body_of(recorded(what, "healthy"))) for path, what in whats.items()}


def poll(reader, answers):
    """The status, and the paths that were asked for it."""
    asked, status = [], None
    while status is None:
        asked.append(reader.status_request.path)
        status = reader.status(*answers[asked[-1]])
    return status, asked


def test_a_stable_server_is_polled_only_for_its_leader_and_a_change_shows_at_once():
    reader, answers = CONSUL.status_reader(), healthy()
    first, asked = poll(reader, answers)
    assert (first.ready, first.leader, asked) == (True, "127.0.0.1:8313", [SELF, SERVERS])
    calm = [poll(reader, answers) for _ in range(86)]
    assert {status for status, _ in calm} == {first}
    assert [number for number, (_, asked) in enumerate(calm) if asked != [LEADER]] == [1, 4, 9, 18, 44, 85]
    answers |= {LEADER: (200, b'""'), SELF: (200, body_of(recorded("role, leader, term during the election")))}
    electing, asked = poll(reader, answers)
    assert (electing.leader, asked) == (None, [LEADER, SELF])
    assert poll(reader, answers) == (electing, [SELF])


@pytest.mark.parametrize(("commits_per_poll", "readings"), [(0, 8), (1, 2)])
def test_a_leader_is_read_more_often_only_while_its_entries_stay_uncommitted(commits_per_poll, readings):
    reader, answers = CONSUL.status_reader(), healthy()
    agent = json.loads(answers[SELF][1])
    indexes = []
    for number in range(70):
        commit_index = 14 + commits_per_poll * number
        agent["Stats"]["raft"] |= {"state": "Leader", "commit_index": str(commit_index), "last_log_index": "999"}
        status, asked = poll(reader, {**answers, SELF: (200, json.dumps(agent).encode())})
        if SELF in asked and number >= 30:
            indexes.append(status.vitals.last_log_index)
    assert indexes == [999] * readings


def test_a_server_without_a_vote_is_a_learner_until_it_has_one():
    reader, answers = CONSUL.status_reader(), healthy()
    without = answers[SERVERS][1].replace(b'"Voter":true', b'"Voter":false')
    assert poll(reader, {**answers, SERVERS: (200, without)})[0].learner
    assert not poll(reader, {**answers, SERVERS: (200, b'{"Servers":[]}')})[0].ready
    voter = poll(reader, answers)[0]
    assert (voter.ready, voter.learner) == (True, False)


@pytest.mark.parametrize("answer", [(403, b"Permission denied"), (200, b'{"Servers":[7]}'), (200, b"[]")])
def test_a_list_of_servers_that_is_refused_is_not_needed_and_not_asked_for_again(answer):
    reader = CONSUL.status_reader()
    polls = [poll(reader, {**healthy(), SERVERS: answer}) for _ in range(100)]
    assert all(status.ready for status, _ in polls)
    assert sum(SERVERS in asked for _, asked in polls) == 1


@pytest.mark.parametrize(
    ("body", "meaning"),
    [
        (b'{"Healthy":false,"FailureTolerance":0,"Servers":[]}', Meaning.DONE),
        (b'{\n    "Healthy": false', Meaning.DONE),
        (b"rate limit exceeded", Meaning.THROTTLED),
    ],
)
def test_autopilots_report_of_an_unhealthy_server_is_no_throttling(body, meaning):
    assert CONSUL.outcome(429, body).meaning is meaning


def test_an_acl_error_keeps_the_permission_that_is_missing():
    text = (
        "rpc error making call: Permission denied: token with AccessorID '6a1253d2-1785-24fd-91c2-f8e78c745511' "
        "lacks permission 'key:write' on \"bench-small-000/key-1\""
    )
    assert CONSUL.outcome(403, text.encode()) == (Meaning.FORBIDDEN, True, text)


def test_a_server_tells_how_many_voters_are_expected():
    agent = json.loads(healthy()[SELF][1])
    agent["Member"]["Tags"]["expect"] = "5"
    assert CONSUL.status(200, json.dumps(agent).encode()).intended_voters == 5


@pytest.mark.parametrize(("answer", "reaches"), [((200, b'""'), True), ((500, b"No known Consul servers"), False)])
def test_a_client_agent_without_servers_does_not_say_that_they_have_no_leader(answer, reaches):
    reader = CONSUL.status_reader()
    status = reader.status(200, b'{"Config": {"Server": false, "NodeName": "web", "Version": "1.7.3"}}')
    while status is None:
        status = reader.status(*answer)
    assert (status.ready, status.reaches_members) == (False, reaches)


@pytest.mark.parametrize(
    ("error", "is_certainly_not_applied"),
    [
        ("No cluster leader", True),
        ("node is not the leader", True),
        ("rpc error getting client: connection refused", True),
        ("rate limit exceeded", True),
        ("ACL not found", True),
        ("Permission denied", True),
        ("leadership lost while committing log", False),
        ("leadership transfer in progress", False),
        ("Raft leader not found in server lookup mapping", False),
        ("timed out enqueuing operation", False),
        ("rpc error making call: EOF", False),
        ("an error of a later version", False),
    ],
)
def test_a_failed_write_is_indeterminate_if_it_may_have_reached_the_log(error, is_certainly_not_applied):
    assert SYSTEMS["consul"].outcome(500, error.encode()).not_done is is_certainly_not_applied


def test_only_the_delete_of_a_namespace_is_recursive_and_it_ends_at_the_slash():
    assert CONSUL.delete("bench")[:2] == ("DELETE", "/v1/kv/bench/?recurse")
    assert CONSUL.delete("bench", "k")[:2] == ("DELETE", "/v1/kv/bench/k")


def test_only_local_reads_may_be_stale():
    assert CONSUL.read("n", "k").request.path == "/v1/kv/n/k?consistent"
    assert CONSUL.entries("n").request.path == "/v1/kv/n/?recurse&consistent"
    assert CONSUL.local_read("n", "k").request.path == "/v1/kv/n/k?stale"
    assert CONSUL.local_entries("n").request.path == "/v1/kv/n/?recurse&stale"


def test_a_trial_of_the_size_expects_a_revision_that_no_key_has():
    assert CONSUL.size_trial("n", "k", "v", cas=False).path == f"/v1/kv/n/k?cas={FUTURE_REVISION}"
    (operation,) = json.loads(CONSUL.size_trial("n", "k", "v", cas=True).body)
    assert (operation["KV"]["Verb"], operation["KV"]["Index"]) == ("cas", FUTURE_REVISION)


@pytest.mark.parametrize(("status", "serves"), [(200, True), (500, False), (403, None), (429, None)])
def test_a_refused_check_says_nothing_about_serving(status, serves):
    assert CONSUL.signs.serves.holds(status, b"") is serves


def test_every_server_that_gossip_does_not_call_alive_has_failed():
    servers = [{"ID": state, "SerfStatus": state, "Healthy": False} for state in ("alive", "failed", "left")]
    assert CONSUL.failed_members(json.dumps({"Servers": servers}).encode()) == ("failed", "left")
