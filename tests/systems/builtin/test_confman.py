"""Confman's module against the answers that a real cluster gave."""

import json
from urllib.parse import unquote

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.systems import CONFMAN, SYSTEMS
from confman_tui.systems.builtin.confman import entry_path
from confman_tui.systems.interface import KnownValue, Meaning, StatusError
from tests.support import recorded

CASES = recorded.load("answers.json")["cases"] + recorded.load("answers_no_quorum.json")["cases"]
VALUE = "a+b/c" * 300
KNOWN = KnownValue(len(VALUE), lambda size: VALUE[:size])


def answers(name):
    """Status and body of a case, from both roles and both recordings."""
    return [
        (case[role]["status"], case[role]["body"].encode())
        for case in CASES
        if case["case"] == name
        for role in ("leader", "follower", "alone")
        if role in case
    ]


@pytest.mark.parametrize(
    ("case", "meanings"),
    [
        ("put config", {(Meaning.DONE, False), (Meaning.ELSEWHERE, True), (Meaning.NO_LEADER, True)}),
        ("put config reader", {(Meaning.FORBIDDEN, True)}),
        ("put config no key header", {(Meaning.LOGIN, True)}),
        ("put config null value", {(Meaning.REJECTED, False)}),
        ("get config missing", {(Meaning.MISSING, False)}),
        ("unknown api", {(Meaning.FOREIGN, False)}),
    ],
)
def test_what_recorded_answers_mean(case, meanings):
    found = answers(case)
    assert found
    assert {CONFMAN.outcome(*answer)[:2] for answer in found} == meanings


@pytest.mark.parametrize(
    ("code", "title", "meaning"),
    [
        (503, "Replication failed", Meaning.NOT_REPLICATED),
        (503, "Read barrier failed", Meaning.BUSY),
        (504, "Read barrier timed out", Meaning.BUSY),
        (504, "", Meaning.FOREIGN),
    ],
)
def test_a_503_or_504_makes_a_write_indeterminate(code, title, meaning):
    body = json.dumps({"title": title}).encode() if title else b"<html>"
    assert CONFMAN.outcome(code, body) == (meaning, False, title)


def test_a_write_is_sent_and_confirmed_as_recorded():
    case = next(case for case in CASES if case["case"] == "put config")
    writer = CONFMAN.writer("rec-a", "k")
    path, body, proof = writer("1", CONFMAN.encoded(b'{"a":"\\\\"}'))
    assert (writer.method, path) == (case["method"], case["path"])
    assert json.loads(body) == {"value": '{"a":"\\\\"}', "type": "string"}
    answer = case["leader"]["body"].encode()
    assert writer.is_done(answer, proof)
    assert writer.is_done(json.dumps(json.loads(answer), indent=1).encode(), proof)
    assert not writer.is_done(answer.replace(b'"k1"', b'"k2"'), proof)
    assert not writer.is_done(answer[:-1], proof)


def test_an_entry_is_read_as_recorded():
    for case in CASES:
        if case["case"] in ("get config", "get config unicode") and "leader" in case:
            read = CONFMAN.read("rec-a", unquote(case["path"].rpartition("/")[2]))
            assert read.request.path == case["path"]
            answer = case["leader"]["body"]
            assert read.is_in(answer.encode())
            assert read.value(answer.encode()) == json.loads(answer)["value"]


@pytest.mark.parametrize("compared", [0, 7, 64, 10_000])
def test_a_known_value_is_compared_however_the_node_writes_it(compared):
    read = CONFMAN.read("n", "k", KNOWN, compared=compared)
    entry = json.dumps({"namespace": "n", "key": "k", "value": VALUE, "type": "string"}, separators=(",", ":"))
    for text in (entry, entry.replace("+", "\\u002B"), json.dumps(json.loads(entry), indent=1)):
        assert read.is_in(text.encode())
    assert not read.is_in(entry.replace(VALUE, VALUE[1:]).encode())
    assert not read.is_in(entry.replace('"k"', '"K"').encode())


def test_the_status_is_read_as_recorded():
    for code, body in answers("ready"):
        status = CONFMAN.status(code, body)
        said = json.loads(body)["cluster"]
        assert (status.leads, status.term, status.leader) == (said["role"] == "leader", said["term"], said["leader"])
        assert status.ready == (code == 200)
    with pytest.raises(StatusError) as foreign:
        CONFMAN.status(200, b'{"header":{}}')
    assert foreign.value.foreign


@given(
    st.sampled_from(list(SYSTEMS.values())), st.integers(100, 599), st.binary(max_size=60) | st.text().map(str.encode)
)
def test_any_answer_has_an_outcome_and_only_a_success_is_done(system, status, body):
    outcome = system.outcome(status, body)
    assert (outcome.meaning is not Meaning.DONE) or status in (200, 201, 204)
    assert outcome.text.isprintable()


@given(st.text(max_size=30).filter(lambda text: text.encode("utf-8", "ignore").decode() == text))
def test_any_key_stays_one_part_of_the_path(key):
    assert entry_path("n", key).count("/") == 6
    assert entry_path("n", key).isascii()
