"""Links that are up, and worse than they were: one way only, late, with losses."""

import asyncio
import time

from confman_tui.core.link_impairment import Impair
from confman_tui.demo.raft.impairment import MAX_DELAYED_MESSAGES, Impairment
from confman_tui.demo.raft.log_matching import Message
from tests.support.waiting import DEADLINE_S

PING: Message = {"type": "ping"}


def test_nothing_is_wrong_at_first_and_after_healing():
    links, sent = Impairment(), list[Message]()
    for _ in range(2):
        links.send(sent.append, PING)
        assert sent == [PING]
        assert not links.drops_incoming_message(PING)
        sent.clear()
        links.add(Impair(mute=True))
        assert not links.drops_incoming_message(PING), "a muted node still receives"
        links.add(Impair(deaf=True))
        links.send(sent.append, PING)
        assert sent == []
        assert links.drops_incoming_message(PING)
        links.heal()


async def _late():
    links, sent = Impairment(), list[tuple[float, Message]]()
    came = asyncio.Event()

    def take(message):
        sent.append((time.monotonic(), message))
        came.set()

    links.add(Impair(delay_s=0.05))
    began = time.monotonic()
    for number in range(3):
        links.send(take, {"type": "x", "number": number})
    assert sent == []
    while len(sent) < 3:
        came.clear()
        await asyncio.wait_for(came.wait(), DEADLINE_S)
    assert all(at - began >= 0.045 for at, _ in sent)
    assert [message["number"] for _, message in sent] == [0, 1, 2]

    sent.clear()
    links.send(take, {"type": "x", "number": 3})
    links.heal()
    links.send(take, {"type": "x", "number": 4})
    assert [message["number"] for _, message in sent] == [3, 4]

    links.add(Impair(delay_s=10.0))
    for _ in range(MAX_DELAYED_MESSAGES):
        links.send(take, PING)
    assert links.queue_full
    links.close()
    assert not links.queue_full
    assert len(sent) == 2


def test_delayed_messages_keep_their_order_and_are_sent_at_once_when_healed():
    asyncio.run(_late())


def test_a_share_is_lost_and_never_the_part_of_a_snapshot():
    links = Impairment()
    links.add(Impair(loss=0.2))
    lost = sum(links.drops_incoming_message(PING) for _ in range(5000))
    assert 700 < lost < 1300  # ten standard deviations are 283
    assert not any(links.drops_incoming_message({"type": "append_entries", "serialized": None}) for _ in range(500))
