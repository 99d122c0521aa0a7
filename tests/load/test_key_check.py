"""Which of the load's reads are logged for having another key's entry, or for missing a key."""

import json
from base64 import b64encode

import pytest

from confman_tui.clients.failure_causes import Cause
from confman_tui.core.tiers import workload_namespaces
from confman_tui.history.operation import Kind
from confman_tui.history.write_outcome import bytes_digest
from confman_tui.load.context import RunContext
from confman_tui.load.targets import TargetBoard
from confman_tui.load.transport.failures import RequestFailure
from confman_tui.settings.workload import OperationKind, Workload
from confman_tui.systems.interface import Access
from confman_tui.systems.refusals import outcome_of
from confman_tui.workloads.keyspace import KeySpace
from tests.support.load_runs import Book, plan, replace

GET, LIST, OVERWRITE, DELETE = OperationKind.GET, OperationKind.LIST, OperationKind.OVERWRITE, OperationKind.DELETE
KEYS = KeySpace(workload_namespaces("small"), "abcdef", count=1, listed_count=1)
TIER_KEY = ("bench-small-000", "key-0")


def encoded(text):
    return b64encode(text.encode()).decode()


ETCD_HEADER = {"header": {"revision": "5"}}
OTHER_ENTRY = {
    "confman": {"namespace": "bench-small-000", "key": "other", "value": "v"},
    "etcd": {**ETCD_HEADER, "kvs": [{"key": encoded("bench-small-000/other"), "value": encoded("v")}]},
    "consul": [{"Key": "bench-small-000/other", "Value": encoded("v")}],
}


class Load:
    """Passes responses to the check as the users do."""

    def __init__(self, system, kinds=None, *, is_linearizable=True):
        """With ``kinds``, it is a workload with its own keys. Otherwise it reads the tier."""
        reading = replace(plan(), access=Access(system), keys=(TIER_KEY,), workload=Workload.put_get(0.0))
        if kinds:
            reading = replace(reading, workload=Workload(dict.fromkeys(kinds, 1.0), keys=1), key_space=KEYS)
        self._book = Book()
        checked = replace(reading, checks_missed_keys=is_linearizable)
        self._context = RunContext(checked, TargetBoard(), self._book)
        self._now = 0.0

    def respond(self, kind, status, document):
        context = self._context
        _, prepared = context.request_factories[kind]()
        body = document if isinstance(document, bytes) else json.dumps(document).encode()
        outcome = outcome_of(context.credentials.system, status, body)
        if status == 200:
            failure = None if prepared.accept_body(body) else RequestFailure(Cause.WRONG_ANSWER)
        elif hasattr(prepared, "expects") and prepared.expects(outcome, body):
            failure = None
        else:
            failure = context.failure_of_response("http://a:1", prepared.request, status, body, outcome)
        self._now += 1
        if failure is not None or context.key_check.needs_successes:
            context.key_check.on_response(prepared, body, failure, "node", self._now, self._now + 0.5)

    @property
    def logged(self):
        return [(read.kind, (read.namespace, read.key), read.value) for read in self._book.operations]


@pytest.mark.parametrize("system", OTHER_ENTRY)
@pytest.mark.parametrize("kinds", [None, [GET], [GET, DELETE]])
def test_another_keys_entry_is_logged_whatever_reads_promise(system, kinds):
    load = Load(system, kinds, is_linearizable=False)
    load.respond(GET, 200, OTHER_ENTRY[system])
    assert load.logged == [(Kind.OTHER_KEY_READ, KEYS.key(0) if kinds else TIER_KEY, bytes_digest(b"v"))]


@pytest.mark.parametrize("system", OTHER_ENTRY)
@pytest.mark.parametrize(("status", "body"), [(200, b'{"kvs": [{"ke'), (200, b"<html>"), (200, b"[]"), (500, b"")])
def test_an_unreadable_body_or_an_error_is_only_a_failed_request(system, status, body):
    load = Load(system)
    load.respond(GET, status, body)
    assert load.logged == []


def test_confmans_entry_in_another_case_is_of_the_same_key():
    load = Load("confman")
    load.respond(GET, 200, {"namespace": TIER_KEY[0], "key": TIER_KEY[1].upper(), "value": "v"})
    assert load.logged == []


@pytest.mark.parametrize(("system", "status", "body"), [("etcd", 200, ETCD_HEADER), ("consul", 404, b"")])
@pytest.mark.parametrize("kinds", [None, [GET], [GET, DELETE]])
@pytest.mark.parametrize("is_linearizable", [True, False])
def test_a_miss_is_logged_once_and_only_if_reads_are_linearizable(system, status, body, kinds, is_linearizable):
    load = Load(system, kinds, is_linearizable=is_linearizable)
    load.respond(GET, status, body)
    load.respond(GET, status, body)
    assert load.logged == ([(Kind.MISSED_READ, KEYS.key(0) if kinds else TIER_KEY, 0)] if is_linearizable else [])


def test_a_miss_is_logged_again_after_an_overwrite():
    load = Load("etcd", [GET, OVERWRITE, DELETE])
    for kind in (GET, GET, OVERWRITE, GET, GET):
        load.respond(kind, 200, ETCD_HEADER)
    assert len(load.logged) == 2


@pytest.mark.parametrize("kinds", [[LIST], [LIST, DELETE]])
@pytest.mark.parametrize(
    ("system", "body", "is_logged"),
    [
        pytest.param("etcd", ETCD_HEADER, True, id="no keys"),
        pytest.param("etcd", {**ETCD_HEADER, "kvs": [{"key": encoded("/".join(KEYS.key(0)))}]}, False, id="all keys"),
        pytest.param("etcd", b"<html>", False, id="unreadable"),
        pytest.param("consul", [], False, id="Consul leaves out what a token may not read"),
    ],
)
def test_a_list_misses_the_keys_that_it_lacks(system, body, kinds, is_logged):
    load = Load(system, kinds)
    load.respond(LIST, 200, body)
    assert load.logged == ([(Kind.MISSED_READ, KEYS.key(0), 0)] if is_logged else [])
