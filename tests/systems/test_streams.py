"""The requests of watches and leases, and what etcd's and Consul's responses to them mean."""

import json
from base64 import b64encode

import pytest

from confman_tui.systems.streams.consul import ConsulStreams
from confman_tui.systems.streams.etcd import EtcdStreams
from confman_tui.systems.streams.interface import CallResponse, Changes, GrantedLease, LeaseState

ETCD = EtcdStreams()
CONSUL = ConsulStreams()
LEASE = GrantedLease("00000000000000ff", 5)
SESSION_ID = "adf4238a-882b-9ddc-4a9d-5b6758e4159e"
OTHER_SESSION_ID = "bdf4238a-882b-9ddc-4a9d-5b6758e4159e"


def response(body, status=200):
    return CallResponse(status, json.dumps(body).encode())


def result_of(call, *responses):
    next(call)
    for sent in responses[:-1]:
        call.send(sent)
    with pytest.raises(StopIteration) as end:
        call.send(responses[-1])
    return end.value.value


def test_a_watch_begins_right_after_the_known_revision():
    assert json.loads(ETCD.watch("n/k", 7, "").body)["create_request"]["start_revision"] == "8"
    assert CONSUL.watch("n/k", 7, "").path == "/v1/kv/n/k?index=7&wait=50s&stale"
    assert CONSUL.watch("n/k", 7, "consistent").path == "/v1/kv/n/k?index=7&wait=50s&consistent"


def test_etcds_watch_gives_each_change_or_why_it_ended():
    own = {"kv": {"create_revision": "2", "mod_revision": "8", "value": b64encode(b"41").decode()}}
    foreign = {"kv": {"create_revision": "2", "mod_revision": "9", "value": b64encode(b"x").decode()}}
    assert ETCD.changes(response({"result": {"events": [own, foreign]}})) == Changes([(8, 41), (9, 0)])
    compacted = ETCD.changes(response({"result": {"canceled": True, "compact_revision": "20"}}))
    assert compacted == Changes(compacted=20, error="the watch was cancelled")
    assert ETCD.changes(response({"error": {"message": "no leader"}})) == Changes(error="no leader")


def test_consuls_watch_gives_the_newest_change_and_none_for_a_missing_key():
    entry = {"CreateIndex": 2, "ModifyIndex": 8, "Value": b64encode(b"41").decode()}
    assert CONSUL.changes(response([entry])) == Changes([(8, 41)])
    assert CONSUL.changes(CallResponse(404, b"")) == Changes()
    with pytest.raises(ValueError, match="500"):
        CONSUL.changes(CallResponse(500, b""))


def test_a_lease_of_etcd_is_gone_only_if_etcd_says_so():
    not_found = response({"message": "etcdserver: requested lease not found"}, 404)
    assert result_of(ETCD.check(LEASE, "n/k"), response({"header": {"revision": "9"}})) is LeaseState.ALIVE
    assert result_of(ETCD.check(LEASE, "n/k"), not_found) is LeaseState.GONE
    with pytest.raises(ValueError, match="503"):
        result_of(ETCD.check(LEASE, "n/k"), response({"message": "etcdserver: no leader"}, 503))


@pytest.mark.parametrize(
    ("owner", "responses", "state"),
    [
        (("n1", 5), [[{"ID": SESSION_ID}]], LeaseState.ALIVE),
        (("n1", 5), [[], {"Node": {"CreateIndex": 5}}], LeaseState.GONE),
        (("n1", 5), [[], {"Node": {"CreateIndex": 90}}], LeaseState.NODE_REMOVED),
        (("n1", 5), [[], None], LeaseState.NODE_REMOVED),
        (None, [[]], LeaseState.GONE_UNEXPLAINED),
    ],
    ids=["listed", "its node stayed", "its node rejoined", "its node left", "its node is unknown"],
)
def test_a_missing_session_is_lost_only_if_its_node_stayed_in_the_catalog(owner, responses, state):
    call = CONSUL.check(GrantedLease(SESSION_ID, 10, owner), "n/k")
    assert result_of(call, *map(response, responses)) is state


def test_a_renewal_gives_the_ttl_and_zero_for_an_unknown_lease():
    session = GrantedLease(SESSION_ID, 10)
    assert result_of(ETCD.renew(LEASE), response({"result": {"ID": "255", "TTL": "5"}})) == 5
    assert result_of(ETCD.renew(LEASE), response({"result": {"ID": "255"}})) == 0
    assert result_of(CONSUL.renew(session), response([{"ID": SESSION_ID}])) == 10
    assert result_of(CONSUL.renew(session), response(f"Session id '{SESSION_ID}' not found", 404)) == 0
    with pytest.raises(ValueError, match="404"):
        result_of(CONSUL.renew(session), response("a proxy's page", 404))


def test_the_clean_up_finds_all_leases_of_the_run_and_no_others():
    with pytest.raises(StopIteration) as end:
        next(ETCD.granted(0x100, 2))
    assert end.value.value == ["0000000000000100", "0000000000000101"]

    def name_in(run):
        return json.loads(next(CONSUL.grant(run, 0, 10)).body)["Name"]

    sessions = [{"ID": SESSION_ID, "Name": name_in(1)}, {"ID": OTHER_SESSION_ID, "Name": name_in(2)}]
    assert result_of(CONSUL.granted(1, 1), response(sessions)) == [SESSION_ID]
