"""The users' logins while one member can't serve them."""

import threading
from dataclasses import replace

import pytest

from confman_tui.settings.scenarios import Target
from confman_tui.systems.interface import Access, Account
from tests.support.hostile_servers import HostileServer, http
from tests.support.load_runs import plan
from tests.support.waiting import DEADLINE_S, wait_for

EXPIRED = http(401, b'{"code":16,"message":"etcdserver: invalid auth token"}')
NO_LEADER = http(503, b'{"code":14,"message":"etcdserver: no leader"}')


@pytest.mark.parametrize("hangs", [True, False])
def test_a_login_at_a_cut_off_member_fails_no_request_to_another(engine, hangs):
    login_began = threading.Event()
    token_was_used = threading.Event()

    def cut_off(asked):
        if "auth" not in asked.path:
            yield EXPIRED
            return
        login_began.set()
        while hangs and not token_was_used.is_set():
            yield 0.01
        yield NO_LEADER

    def healthy(asked):
        while not login_began.is_set():
            yield 0.01
        if "auth" in asked.path:
            yield http(200, b'{"token":"new.2"}')
        elif asked.headers["authorization"] == "new.2":
            token_was_used.set()
            yield http(200, b'{"header":{"revision":"2"}}')
        else:
            yield EXPIRED

    access = Access("etcd", Account("bench", "secret", "old.1"))
    reads = plan(users=2, seconds=None, write_share=0.0, target=Target.ANY, wait_s=(0.01, 0.01))
    with HostileServer(cut_off) as cut, HostileServer(healthy) as other:
        engine.set_targets(other.url, (cut.url, other.url))
        ended = engine.run(replace(reads, access=access, request_timeout_s=2 * DEADLINE_S), on_sample=lambda _: None)
        try:
            wait_for(token_was_used.is_set)
        finally:
            token_was_used.set()
            engine.stop_run()
            ended.result(DEADLINE_S)
    assert [asked.headers.get("authorization") for asked in other.asked[:3]] == ["old.1", None, "new.2"]
