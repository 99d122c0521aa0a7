"""etcd's module against the answers that a real cluster gave."""

import json
from base64 import b64decode, b64encode
from pathlib import Path

import pytest

from confman_tui.systems import SYSTEMS
from confman_tui.systems.builtin.etcd_health import SIGNS
from confman_tui.systems.interface import Account, KnownValue, Meaning, StatusError

ETCD = SYSTEMS["etcd"]
DATA = Path(__file__).parents[2] / "data" / "etcd"
CASES = [
    {"file": path.stem, **case}
    for path in sorted(DATA.glob("*.json"))
    if not path.stem.startswith("timeline")
    for case in json.loads(path.read_text())
    if "answer" in case and "status" in case["answer"]
]
VALUE = "a+b/c" * 300
KNOWN = KnownValue(len(VALUE), lambda size: VALUE[:size])


def body_of(case, blanks=False):
    body = case["answer"]["body"]
    if not isinstance(body, dict):
        return body.encode()
    return json.dumps(body, separators=(", " if blanks else ",", ":")).encode()


def recorded(what, file=None):
    return next(case for case in CASES if case["what"].startswith(what) and file in (None, case["file"]))


@pytest.mark.parametrize(
    ("what", "file", "meaning", "not_done"),
    [
        ("write with the header that asks for a leader", "without_quorum", Meaning.NO_LEADER, True),
        ("write", "without_quorum", Meaning.NOT_REPLICATED, False),
        ("write to a follower that still names the dead leader", None, Meaning.NOT_REPLICATED, False),
        ("linearizable read", "right_after_kill", Meaning.NO_LEADER, True),
        ("write without token", "auth", Meaning.LOGIN, True),
        ("write with a wrong token", "auth", Meaning.LOGIN, True),
        ("the same token on another node, where it lay", "auth", Meaning.LOGIN, True),
        ("write by the reader", "auth", Meaning.FORBIDDEN, True),
        ("with users too, and a client certificate with CN", "tls", Meaning.FORBIDDEN, True),
        ("value of 3 MiB", None, Meaning.REJECTED, True),
        ("empty key", None, Meaning.REJECTED, True),
        ("root", None, Meaning.FOREIGN, False),
    ],
)
def test_what_recorded_answers_mean(what, file, meaning, not_done):
    case = recorded(what, file)
    assert ETCD.outcome(case["answer"]["status"], body_of(case))[:2] == (meaning, not_done)


def test_the_same_status_means_different_things_by_its_message():
    said = [(503, "etcdserver: no leader"), (503, "etcdserver: request timed out"), (504, "context deadline exceeded")]
    outcomes = [ETCD.outcome(code, json.dumps({"code": 14, "message": text}).encode()) for code, text in said]
    assert [one.not_done for one in outcomes] == [True, False, False]
    # 3.4 has no message, and another status
    assert ETCD.outcome(500, b'{"error":"context deadline exceeded","code":2}')[:2] == (Meaning.NO_LEADER, False)
    full = ETCD.outcome(429, b'{"code":8,"message":"etcdserver: mvcc: database space exceeded"}')
    assert (full.meaning, full.not_done) == (Meaning.FULL, False), "it is also said of a write that was applied"


def test_every_recorded_error_has_a_meaning():
    for case in CASES:
        status = case["answer"]["status"]
        if status != 200 and case["request"]["path"].startswith("/v3/"):
            assert ETCD.outcome(status, body_of(case)).meaning not in (Meaning.DONE, Meaning.FOREIGN), case["what"]


def test_a_write_is_sent_and_confirmed_as_recorded():
    case = recorded("write", "put_get_list_delete")
    namespace, _, key = b64decode(case["request"]["body"]["key"]).decode().rpartition("/")
    for cut in range(len(key) + 1):
        writer = ETCD.writer(namespace, key[:cut])
        path, body, proof = writer(key[cut:], ETCD.encoded(b"one"))
        assert (writer.method, path, json.loads(body)) == ("POST", case["request"]["path"], case["request"]["body"])
    for blanks in (False, True):
        assert writer.is_done(body_of(case, blanks), proof)
    assert not writer.is_done(b'{"code":14}', proof)
    assert not writer.is_done(None, proof)


def test_an_entry_is_read_as_recorded():
    for what, value in (("read, linearizable", "two"), ("read, serializable", "two"), ("read an empty", "")):
        case = recorded(what, "put_get_list_delete")
        namespace, _, key = b64decode(case["request"]["body"]["key"]).decode().rpartition("/")
        kind = "serializable" if "serializable" in case["request"]["body"] else "linearizable"
        read = ETCD.read(namespace, key, consistency=kind)
        assert (read.request.path, json.loads(read.request.body)) == (case["request"]["path"], case["request"]["body"])
        for blanks in (False, True):
            assert read.is_in(body_of(case, blanks))
            assert read.value(body_of(case, blanks)) == value
    nothing = recorded("read a key that does not exist")
    assert not read.is_in(body_of(nothing))
    assert read.value(body_of(nothing)) is None


@pytest.mark.parametrize("compared", [0, 7, 64, 10_000])
@pytest.mark.parametrize("separators", [(",", ":"), (", ", ":"), (", ", ": ")])
def test_a_known_value_is_compared_however_the_node_writes_it(compared, separators):
    read = ETCD.read("n", "k", KNOWN, compared=compared)

    def answer(key, value):
        found = {"key": b64encode(key).decode(), "version": "1", "value": b64encode(value.encode()).decode()}
        return json.dumps({"header": {"revision": "2"}, "kvs": [found], "count": "1"}, separators=separators).encode()

    assert read.is_in(answer(b"n/k", VALUE))
    assert not read.is_in(answer(b"n/k", VALUE[1:]))
    assert not read.is_in(answer(b"n/k", VALUE + "x"))
    assert not read.is_in(answer(b"n/K", VALUE))
    assert not read.is_in(answer(b"n/k", VALUE)[:-1])


def test_the_status_is_read_as_recorded():
    nodes = [case for case in CASES if case["file"] == "healthy" and case["what"] == "status"]
    follower, leader, _other = [ETCD.status(200, body_of(case)) for case in nodes]
    assert (leader.leads, follower.leads) == (True, False)
    assert follower.leader == leader.member != follower.member
    assert leader.ready
    assert leader.version == "3.5.16"
    lost = ETCD.status(200, b'{"header":{"member_id":"7","raft_term":"4"},"version":"3.5.16","raftTerm":"4"}')
    assert (lost.leads, lost.ready, lost.leader) == (False, False, None)
    with pytest.raises(StatusError) as foreign:
        ETCD.status(404, b"")
    assert foreign.value.foreign


def test_a_login_gives_the_token_of_each_request():
    case = next(case for case in CASES if case["what"] == "login")
    asked = ETCD.login(Account("bench", "bench"))
    assert (asked.path, json.loads(asked.body)) == (case["request"]["path"], case["request"]["body"])
    token = ETCD.token(body_of(case))
    assert ETCD.headers(token)["Authorization"] == token
    assert "Authorization" not in ETCD.headers("")
    for wrong in (b"", b"{}", b'{"token":"a\\r\\nHost: b"}'):
        with pytest.raises(ValueError, match="token"):
            ETCD.token(wrong)


@pytest.mark.parametrize(
    ("status", "body", "serves"),
    [
        (200, b'{"health":"true"}', True),
        (503, b'{"health":"false","reason":"RAFT NO LEADER"}', False),
        (503, b'{"health":"false","reason":"ALARM NOSPACE"}', None),
        (502, b"Bad Gateway", None),
    ],
)
def test_the_health_endpoint_says_nothing_about_serving_while_there_is_an_alarm(status, body, serves):
    assert SIGNS.serves_without_status.holds(status, body) is serves


@pytest.mark.parametrize(
    ("message", "meaning", "is_certainly_not_applied"),
    [
        ("leader changed", Meaning.NO_LEADER, True),
        ("rpc not supported for learner", Meaning.BUSY, True),
        ("too many requests", Meaning.THROTTLED, True),
        ("revision of auth store is old", Meaning.LOGIN, True),
        ("authentication failed, invalid user ID or password", Meaning.LOGIN, True),
        ("request timed out, possibly due to previous leader failure", Meaning.NOT_REPLICATED, False),
        ("an error of a later version", Meaning.BUSY, False),
    ],
)
def test_a_failed_write_is_indeterminate_if_it_may_have_been_proposed(message, meaning, is_certainly_not_applied):
    body = json.dumps({"code": 14, "message": f"etcdserver: {message}"}).encode()
    assert ETCD.outcome(503, body)[:2] == (meaning, is_certainly_not_applied)


@pytest.mark.parametrize(
    ("status", "body", "serves"),
    [
        (200, b'{"header":{"revision":"7"}}', True),
        (403, b'{"message":"etcdserver: permission denied"}', True),
        (400, b'{"message":"etcdserver: user name is empty"}', True),
        (503, b'{"message":"etcdserver: request timed out"}', False),
        (500, b'{"error":"context deadline exceeded"}', False),
        (503, b'{"message":"etcdserver: leader changed"}', None),
        (429, b'{"message":"etcdserver: too many requests"}', None),
        (200, b"<html>", None),
    ],
)
def test_a_member_serves_if_its_read_got_past_the_quorum(status, body, serves):
    assert SIGNS.serves.holds(status, body) is serves


def test_a_delete_reaches_no_key_beyond_its_namespace_or_its_key():
    def range_of(request):
        return {name: b64decode(value) for name, value in json.loads(request.body).items()}

    assert range_of(ETCD.delete("bench")) == {"key": b"bench/", "range_end": b"bench0"}
    assert range_of(ETCD.delete("bench", "k")) == {"key": b"bench/k"}


def test_a_listing_goes_on_after_the_last_key_of_a_full_page():
    def page(names):
        found = [{"key": b64encode(f"n/{name}".encode()).decode()} for name in names]
        return json.dumps({"header": {}, "kvs": found}).encode()

    listing = ETCD.entries("n")
    limit = json.loads(listing.request.body)["limit"]
    first = [*listing.feed(page(f"{number:05d}" for number in range(limit))), *listing.end()]
    assert len(first) == limit
    assert b64decode(json.loads(listing.request.body)["key"]) == f"n/{first[-1].key}\0".encode()
    assert [entry.key for entry in (*listing.feed(page(["last"])), *listing.end())] == ["last"]
    assert listing.request is None


def test_a_count_leaves_out_the_given_namespaces_under_its_prefix():
    counted = ETCD.count("bench-", ("bench-probe", "other"))
    assert len(json.loads(counted.request.body)["success"]) == 2
    counted.feed(b'{"responses":[{"response_range":{"count":"10"}},{"response_range":{"count":"3"}}]}')
    assert counted.end() == [7]


def test_a_status_has_the_members_own_numbers_and_all_alarms():
    body = {
        "header": {"cluster_id": "255", "member_id": "7", "revision": "30", "raft_term": "5"},
        "version": "3.5.16",
        "leader": "8",
        "raftTerm": "4",
        "raftIndex": "120",
        "raftAppliedIndex": "110",
        "dbSize": "4096",
        "dbSizeInUse": "1024",
        "isLearner": True,
        "errors": ["memberID:8 alarm:NOSPACE ", "etcdserver: no leader"],
    }
    status = ETCD.status(200, json.dumps(body).encode())
    assert (status.term, status.learner, status.identity) == (4, True, ("ff",))
    vitals = status.vitals
    assert (vitals.commit_index, vitals.applied_index, vitals.revision) == (120, 110, 30)
    assert (vitals.db_bytes, vitals.db_in_use_bytes) == (4096, 1024)
    assert [(alarm.name, alarm.raft_id) for alarm in vitals.alarms] == [("NOSPACE", "8")]


def test_a_learner_is_listed_without_a_vote():
    listed = {"header": {"cluster_id": "1"}, "members": [{"ID": "10", "name": "n1"}, {"ID": "11", "isLearner": True}]}
    members = ETCD.members(json.dumps(listed).encode()).members
    assert [(member.name, member.voter) for member in members] == [("n1", True), ("b", False)]
