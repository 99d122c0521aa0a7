"""What the response to a compare-and-swap makes of its outcome, and of the next request on that counter."""

import json
from base64 import b64encode

import pytest

from confman_tui.core.tiers import workload_namespaces
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.load.context import RunContext
from confman_tui.load.operations.cas_requests import CasRequests
from confman_tui.load.targets import TargetBoard
from confman_tui.settings.workload import OperationKind
from confman_tui.systems.interface import Access, Meaning, ResponseOutcome
from confman_tui.workloads.keyspace import KeySpace
from tests.support.load_runs import plan, replace

KEYS = KeySpace(workload_namespaces("small"), "abcdef", count=1)
CONSULS_409 = ResponseOutcome(Meaning.FOREIGN, False)


def requests_to(system):
    return CasRequests(replace(plan(), access=Access(system)), KEYS, RunContext(plan(), TargetBoard()).writes)


def etcds_success(revision):
    return json.dumps({"header": {"revision": str(revision)}, "succeeded": True}).encode()


def etcds_conflict(revision, count):
    found = {"create_revision": "1", "mod_revision": str(revision), "value": b64encode(b"%010d" % count).decode()}
    return json.dumps({"header": {"revision": "99"}, "responses": [{"response_range": {"kvs": [found]}}]}).encode()


def consuls_error(what):
    return json.dumps({"Results": None, "Errors": [{"OpIndex": 0, "What": what}]}).encode()


def next_revision_and_count(requests):
    _, swap = requests.next()
    (comparison,) = json.loads(swap.request.body)["compare"]
    return int(comparison["mod_revision"]), swap.digest


@pytest.mark.parametrize(
    ("body", "outcome", "following"),
    [
        (etcds_success(7), WriteOutcome.ACKNOWLEDGED, (7, 2)),
        (etcds_conflict(8, count=41), WriteOutcome.CONFLICT, (8, 42)),
    ],
    ids=["swapped", "conflict"],
)
def test_the_next_swap_adds_one_to_what_the_response_showed(body, outcome, following):
    requests = requests_to("etcd")
    _, swap = requests.next()
    assert (swap.revision, swap.digest) == (0, 1)
    assert swap.accept_body(body)
    assert swap.outcome is outcome
    assert next_revision_and_count(requests) == following


@pytest.mark.parametrize("revisions", [(5, 9), (9, 5)], ids=["in order", "out of order"])
def test_the_newest_state_is_kept_whichever_response_comes_last(revisions):
    requests = requests_to("etcd")
    swaps = [requests.next()[1] for _ in revisions]
    for swap, revision in zip(swaps, revisions, strict=True):
        swap.accept_body(etcds_conflict(revision, count=10 * revision))
    assert next_revision_and_count(requests) == (9, 91)


def test_after_a_conflict_on_consul_the_counter_is_read_and_a_denial_is_no_conflict():
    requests = requests_to("consul")
    _, denied = requests.next()
    assert not denied.expects(CONSULS_409, consuls_error("Permission denied"))

    _, swap = requests.next()
    assert swap.expects(CONSULS_409, consuls_error('failed to set key "k", index is stale'))
    assert swap.outcome is WriteOutcome.CONFLICT

    kind, read = requests.next()
    assert kind is OperationKind.GET
    assert not read.expects(ResponseOutcome(Meaning.NO_LEADER, True), b"")
    assert read.accept_body(json.dumps([{"ModifyIndex": 12, "Value": b64encode(b"0000000004").decode()}]).encode())

    _, swap = requests.next()
    assert (json.loads(swap.request.body)[0]["KV"]["Index"], swap.digest) == (12, 5)
