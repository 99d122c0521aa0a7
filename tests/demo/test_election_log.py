"""What a demo node logs about a vote request, compared with what PySyncObj does with it."""

import logging

import pytest
from pysyncobj import SyncObj, SyncObjConf, syncobj
from pysyncobj.journal import createJournal
from pysyncobj.serializer import Serializer

from confman_tui.demo.raft.election_log import ElectionLog
from confman_tui.demo.raft.links import Links
from confman_tui.demo.raft.pysyncobj_hacks import SyncObjInternals
from tests.support.raft_logs import events_of


@pytest.mark.parametrize(
    ("term", "last_index", "expected"),
    [
        (4, 1, "a vote 4"),
        (3, 1, "a rejection 3 already_voted"),
        (2, 1, "a rejection 2 older_term"),
        (4, 0, "a rejection 4 older_log"),
    ],
)
def test_each_request_is_logged_as_a_vote_or_as_a_rejection(caplog, monkeypatch, term, last_index, expected):
    monkeypatch.setattr(syncobj, "createJournal", createJournal)  # another test's node may have installed its storage
    monkeypatch.setattr(syncobj, "Serializer", Serializer)
    links = Links("node-1", ("node-2", "node-3"), silence_timeout_s=1.0)
    core = SyncObj(links.node, list(links.peers.values()), SyncObjConf(autoTick=False), transport=links)
    log = ElectionLog("node-1", SyncObjInternals(core))
    monkeypatch.setattr(links, "send", lambda node, message: log.before_sending(node.id, message))
    caplog.set_level(logging.INFO)
    for peer, peer_term, peer_index in (("node-2", 3, 1), ("node-3", term, last_index)):
        request = {"type": "request_vote", "term": peer_term, "last_log_term": 0, "last_log_index": peer_index}
        log.before_receiving(peer, request)
        links.deliver(links.peers[peer], request)
    core.destroy()
    messages = [f"{record.name}: {record.message}" for record in caplog.records]
    assert events_of("2026-12-31 07:00:00,000 INFO ", *messages) == ["a vote 3", expected]
