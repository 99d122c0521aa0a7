"""Errors that only some versions or rare moments produce, worded as in the servers' sources."""

import pytest

from confman_tui.clients.errors import RETRYABLE
from confman_tui.clients.responses import NodeResponse, error_of
from confman_tui.systems import ETCD, SYSTEMS
from confman_tui.systems.interface import Meaning, StatusError

CONSUL = SYSTEMS["consul"]


@pytest.mark.parametrize(
    ("system", "status", "body", "not_done"),
    [
        (CONSUL, 500, b"Raft leader not found in server lookup mapping", False),
        (CONSUL, 500, b"leadership transfer in progress", False),
        (CONSUL, 500, b"Not ready to serve consistent reads", False),
        (CONSUL, 500, b"timed out enqueuing operation", False),
        (ETCD, 504, b'{"code":4,"message":"context deadline exceeded"}', False),
    ],
)
def test_transient_errors_are_retried(system, status, body, not_done):
    outcome = system.outcome(status, body)
    assert outcome.not_done is not_done
    assert isinstance(error_of(NodeResponse("n", status, body, False, outcome), "n", system), RETRYABLE)


def test_the_connection_limit_is_named():
    outcome = CONSUL.outcome(429, b"Your IP is issuing too many concurrent connections, please rate limit your calls")
    assert "http_max_conns_per_client" in outcome.text


def test_a_status_for_root_only_is_not_a_wrong_password():
    with pytest.raises(StatusError, match=r"permission denied.*root role") as caught:
        ETCD.status(403, b'{"code":7,"message":"etcdserver: permission denied"}')
    assert "password" not in str(caught.value).lower()


@pytest.mark.parametrize(
    "body",
    [
        b'{"error":"auth: revision in header is old","message":"auth: revision in header is old","code":2}',
        b'{"error":{"code":16,"message":"etcdserver: invalid auth token"}}\n',
        b'{"error":{"grpc_code":16,"http_code":401,"message":"etcdserver: invalid auth token"}}\n',
    ],
)
def test_an_outdated_token_of_etcd_asks_for_a_login(body):
    assert ETCD.outcome(500, body)[:2] == (Meaning.LOGIN, True)
