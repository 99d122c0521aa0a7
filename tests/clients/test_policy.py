"""The rules for redirects and logins."""

import json
from dataclasses import replace

import pytest

from confman_tui.clients.client import ClusterClient
from confman_tui.clients.errors import KeyReadOnlyError, KeyRefusedError
from confman_tui.clients.login.poll_token import PollToken, Renewal
from confman_tui.clients.policy import LOGIN_INTERVAL_S, Credentials, Login, NextAction, RequestPolicy
from confman_tui.clients.poll_kind import PollKind
from confman_tui.core.clock import now
from confman_tui.systems.interface import Access, Account, Meaning
from tests.support.hostile_servers import HostileServer, http

ACCESS = Access("etcd", Account("bench", "secret"))


def error(status, message):
    return status, json.dumps({"code": 2, "message": f"etcdserver: {message}"}).encode()


EXPIRED, DENIED = error(401, "invalid auth token"), error(403, "permission denied")
WRONG_PASSWORD, NO_LEADER = error(400, "authentication failed"), error(503, "no leader")
TOKEN = 200, b'{"token":"abc.1"}'


def logins_in_ten_minutes(response, login_response):
    """When a client that sends 20 requests a second logs in, if it always gets these responses."""
    at, logins = 0.0, []
    credentials = Credentials(ACCESS, "", lambda: at)
    while at < 600:
        call = RequestPolicy("a", credentials, lambda location, node: None)
        while call.next_action(credentials.headers, response[0], "", response[1]) is NextAction.LOG_IN:
            result = credentials.plan_login(credentials.headers)
            if isinstance(result, Login):
                at += result.delay_s
                logins.append(at)
                result = credentials.finish_login(*login_response)
            if result is not None:
                assert result.outcome.not_done
                break
        at += 0.05
    return logins


@pytest.mark.parametrize("login_response", [WRONG_PASSWORD, TOKEN, (200, b"{}")])
def test_futile_logins_back_off_to_one_a_minute(login_response):
    logins = logins_in_ten_minutes(EXPIRED, login_response)
    assert len(logins) == 15
    assert logins[-1] - logins[-2] == pytest.approx(60, abs=0.1)


def test_a_missing_permission_costs_one_login():
    assert logins_in_ten_minutes(DENIED, TOKEN) == [0]


def test_an_outage_does_not_delay_the_login_after_it():
    logins = logins_in_ten_minutes(EXPIRED, NO_LEADER)
    assert logins[-1] - logins[-2] == pytest.approx(LOGIN_INTERVAL_S, abs=0.06)


def test_requests_that_were_refused_together_share_one_login():
    credentials = Credentials(ACCESS, "")
    sent = credentials.headers
    assert credentials.plan_login(sent).delay_s == 0
    assert credentials.finish_login(*TOKEN) is None
    assert credentials.plan_login(sent) is None
    assert credentials.headers["Authorization"] == credentials.account.token == "abc.1"


@pytest.mark.parametrize(
    ("responses", "steps"),
    [
        ([(307, "b"), (503, "")], [NextAction.FOLLOW, NextAction.FINISH]),
        ([(308, "b"), (307, "a")], [NextAction.FOLLOW, NextAction.REDIRECTED_AGAIN]),
        ([(307, "a")], [NextAction.REDIRECTED_AGAIN]),
        ([(307, "elsewhere")], [NextAction.REDIRECTED_AWAY]),
        ([(302, "b")], [NextAction.REDIRECTED_AWAY]),
    ],
)
def test_one_redirect_to_a_configured_node_is_followed(responses, steps):
    call = RequestPolicy(
        "a", Credentials(Access(), "key"), lambda location, node: location if location in "ab" else None
    )
    assert [call.next_action({}, status, location, b"") for status, location in responses] == steps


@pytest.mark.parametrize(
    ("response", "login_response", "raised", "logins"),
    [(DENIED, TOKEN, KeyReadOnlyError, 0), (EXPIRED, WRONG_PASSWORD, KeyRefusedError, 1)],
)
async def test_neither_requests_nor_polls_log_in_over_and_over(response, login_response, raised, logins, monkeypatch):
    monkeypatch.setattr("confman_tui.clients.policy.FIRST_BACKOFF_S", 600)

    async def send(request):
        return response

    access = replace(ACCESS, account=replace(ACCESS.account, token="old.1"))
    with HostileServer(lambda asked: [http(*(login_response if "auth" in asked.path else response))]) as node:
        async with ClusterClient("", access=access) as client:
            token = PollToken(client.logins, node.url, now)
            for _ in range(10):
                with pytest.raises(raised):
                    await client.put_entry(node.url, "bench", "key", "value")
                await token.renew(Meaning.FORBIDDEN, send)
    assert [asked.headers.get("authorization") for asked in node.asked if "auth" in asked.path] == [None] * logins


@pytest.mark.parametrize(("was_down", "logins"), [(False, 1), (True, 2)])
async def test_a_poll_logs_in_again_at_once_only_at_a_node_that_was_down(was_down, logins):
    async def send(request):
        return EXPIRED

    with HostileServer(lambda asked: [http(*TOKEN)]) as node:
        async with ClusterClient("", access=ACCESS) as client:
            token = PollToken(client.logins, node.url, lambda: 100.0)
            assert await token.renew(Meaning.LOGIN, send) is Renewal.RETRY
            if was_down:
                token.record_poll(PollKind.REFUSED)
            assert await token.renew(Meaning.LOGIN, send) is (Renewal.RETRY if was_down else Renewal.DENIED)
    assert len(node.asked) == logins
