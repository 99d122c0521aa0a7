"""What the checks of the members cost."""

import asyncio
from dataclasses import replace

import httpx
import pytest

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.states import Poll
from confman_tui.observer.member_checks import MemberChecker
from confman_tui.systems.builtin import consul_health, etcd_health
from tests.support.health import URLS, view_of


@pytest.mark.parametrize("signs", [etcd_health.SIGNS, consul_health.SIGNS])
@pytest.mark.parametrize(("status", "serves", "requests"), [(200, True, 12), (500, False, 60)])
def test_a_member_is_checked_every_five_seconds_unless_it_fails(signs, status, serves, requests):
    async def poll_for_a_minute():
        now, polls = 101.0, []
        transport = httpx.MockTransport(lambda _: httpx.Response(status, json={"header": {}}))
        checker = MemberChecker(signs, lambda: transport, lambda: now, 0.39)
        for _ in range(240):
            polls.append(checker.attach(Poll(URLS[0], now, now, PollKind.ANSWER, ready=True)))
            checker.start_if_due(polls[-1], replace(view_of("Lff"), at=now), fast=False)
            await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
            now += 0.25
        return polls

    polls = asyncio.run(poll_for_a_minute())
    assert sum(poll.requests - 1 for poll in polls) == requests
    assert polls[-1].check.serves is serves
