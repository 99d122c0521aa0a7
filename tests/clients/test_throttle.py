"""The program's own requests to a node that throttles them."""

import time
from email.utils import formatdate

import pytest

from confman_tui.clients import throttle
from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import ThrottledError
from confman_tui.clients.throttle import Throttle, WhenThrottled, retry_after_s
from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.systems import SYSTEMS
from confman_tui.systems.interface import Refusal
from confman_tui.systems.refusals import refusal_of
from tests.support.odd_servers import answering, http


@pytest.mark.parametrize("system", SYSTEMS.values(), ids=SYSTEMS)
@pytest.mark.parametrize(
    ("status", "refusal"), [(429, Refusal.THROTTLED), (401, Refusal.DENIED), (403, Refusal.DENIED), (503, None)]
)
def test_a_proxys_refusal_is_recognized_on_every_system(system, status, refusal):
    assert refusal_of(system, status, b"<html>no</html>") is refusal


@pytest.mark.parametrize(
    ("system", "status", "body", "refusal"),
    [
        ("consul", 500, b"rpc error making call: rate limit exceeded", Refusal.THROTTLED),
        ("etcd", 429, b'{"code":8,"message":"etcdserver: too many requests"}', Refusal.THROTTLED),
        ("etcd", 429, b'{"code":8,"message":"etcdserver: mvcc: database space exceeded"}', None),
    ],
)
def test_a_systems_own_words_count_more_than_the_status(system, status, body, refusal):
    assert refusal_of(SYSTEMS[system], status, body) is refusal


def test_retry_after_is_seconds_or_a_date_and_bounded():
    assert [retry_after_s(text) for text in ("2", "", "soon", "-1", "nan", "inf")] == [2, 0, 0, 0, 0, 60]
    assert retry_after_s(formatdate(time.time() + 3600, usegmt=True)) == 60


def test_the_pace_settles_near_the_limit_and_recovers_without_one():
    pace, at, tokens, served, throttled = Throttle(), 0.0, 0.0, 0, 0
    while at < 60:
        before, at = at, max(at + 0.001, pace.next_at)
        assert pace.take_turn(at)
        tokens = min(5.0, tokens + 25 * (at - before))
        if tokens >= 1:
            tokens, served = tokens - 1, served + 1
            pace.record_served()
        else:
            throttled += 1
            pace.record_throttled(at, at)
    assert served > 0.8 * 25 * 60
    assert throttled < 0.15 * served
    for _ in range(300):
        pace.record_served()
    assert [pace.take_turn(70.0), pace.take_turn(70.0)] == [True, True]


def test_retry_after_holds_back_all_requests():
    pace = Throttle()
    pace.record_throttled(1.0, 1.0, 5.0)
    assert [pace.take_turn(5.9), pace.take_turn(6.0)] == [False, True]


async def test_a_client_that_stays_throttled_gives_up_and_says_so(monkeypatch):
    monkeypatch.setattr(throttle, "GIVE_UP_AFTER_S", 0.05)
    async with answering(http(429, "slow down")) as node, ClusterClient("key") as client:
        for call in (client.get_entry(node.url, "bench-probe", "key"), client.list_namespaces(node.url)):
            with pytest.raises(ThrottledError, match="slow down"):
                await call


async def test_a_probe_write_is_not_sent_before_retry_after():
    response = b"HTTP/1.1 429 X\r\nRetry-After: 60\r\nContent-Length: 0\r\n\r\n"
    async with answering(response) as node, ClusterClient("key", when_throttled=WhenThrottled.SKIP) as client:
        first, second = [await client.attempt_put(node.url, "bench-probe", "key", "x") for _ in range(2)]
    assert (first.refusal, second.refusal) == (Refusal.THROTTLED, Refusal.THROTTLED)
    assert (first.outcome, second.outcome) == (WriteOutcome.UNKNOWN, WriteOutcome.NOT_SENT)
