"""Registers that the observer's process writes and reads."""

import asyncio

from confman_tui.cluster.polling_mode import MonitoringIntervals
from confman_tui.core.clock import now
from confman_tui.history.operation import Kind
from confman_tui.observer.messages import ObserverOptions
from confman_tui.observer.registers import RegisterWorkloads
from confman_tui.observer.reports import Outbox
from tests.support.keys import ADMIN
from tests.support.odd_servers import answering, http
from tests.support.waiting import DEADLINE_S


async def test_a_redirect_to_the_name_that_the_leader_calls_itself_is_followed():
    ended: asyncio.Queue[object] = asyncio.Queue()
    async with answering(http(200, "{}")) as leader:
        there = "Location: http://leader.internal:8080/api/v1/namespaces/n/config/k"
        async with answering(http(307, "", there)) as follower:
            nodes = (follower.url, leader.url)
            options = ObserverOptions(nodes, ADMIN, MonitoringIntervals(), "run", 0.0, -1)
            registers = RegisterWorkloads(
                options,
                lambda: nodes[:1],
                Outbox(lambda *messages: [ended.put_nowait(message) for message in messages]),
                now,
                None,
                {"http://leader.internal:8080": leader.url},
            )
            await registers.start("run", registers._options.nodes, fast=True)
            async with asyncio.timeout(DEADLINE_S):
                while (await ended.get()).operation.kind is not Kind.REGISTER_WRITE:
                    pass
            await registers.stop()
            assert leader.requests
