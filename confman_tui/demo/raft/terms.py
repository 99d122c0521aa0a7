"""Raft's rule that a leader steps down when it learns of a higher term (Raft, section 5.1).

PySyncObj 0.3.17 ignores a leader's messages of an old term without responding. A node whose term rose alone, because
its request for votes was lost, would then never follow again: it ignores the leader, and the others, who hear that
leader, refuse its pre-votes.
"""

from __future__ import annotations

from confman_tui.demo.raft.log_matching import Message


def newer_term_response(term: int) -> Message:
    return {"type": "newer_term", "term": term}


def step_down_message(term: int) -> Message:
    """Return a vote request with an empty log, which makes PySyncObj adopt ``term`` and step down, but not vote."""
    return {"type": "request_vote", "term": term, "last_log_term": -1, "last_log_index": 0}
