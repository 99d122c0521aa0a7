"""Excerpts of real runs' logs: as they are, in pieces, quoted and damaged."""

import json
import re
from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from confman_tui.core.text.log_lines import message_of
from confman_tui.elections.events import ElectionEventKind
from confman_tui.elections.raft_logs.reader import KEYWORDS, RaftLogReader
from tests.support.raft_logs import described, excerpt

EXPECTED = {
    "consul-1.7": """
        a timeout, a leader_lost c, a campaign 3, b rejection a has_leader, b timeout, b leader_lost c,
        b campaign 3, a rejection 3 already_voted, a timeout, a campaign 4, a win 4 votes=2, c back, c timeout,
        c campaign 3, b rejection c has_leader, a rejection c has_leader
    """,
    "demo": """
        a timeout 1, a pre_vote 2, a leader_lost 1, a campaign 2, b vote 2 a, b leader_lost 2, a win 2 votes=2,
        b follow 2 a, c step_down 1 no_quorum, c leader_lost 1, c timeout 1, c pre_vote 2, c follow 2 a
    """,
    "dotnext-5.26": """
        a no_reply c, a pre_vote 2, a leader_lost, b no_reply c, b pre_vote 2, b leader_lost, b campaign 2,
        b no_reply c, b win 2, a follow b
    """,
    "dotnext-6.12-debug": """
        a no_reply c, b no_reply c, a pre_vote 2, a leader_lost, a campaign 2, b pre_vote 2, b leader_lost,
        b campaign 2, b rejection 2 a, a rejection 2 b, a no_reply c, b no_reply c, a no_reply c, a pre_vote 3,
        a campaign 3, b vote 3 a, b no_reply c, b pre_vote 3, a no_reply c, a win 3, b follow a
    """,
    "etcd-3.4": """
        a timeout 2, a campaign 3, a leader_lost 3 c, a win 3 votes=2, b vote 3 a, b leader_lost 3 c, b follow 3 a,
        c back 2, c follow 3 a
    """,
    "etcd-3.5": """
        a timeout 2, a pre_vote 3, a leader_lost 2 c, a campaign 3, b vote 3 a, b leader_lost 3 c, a win 3 votes=2,
        b follow 3 a, c back 2, c follow 3 a, b timeout 3, b pre_vote 4, b leader_lost 3 a, b campaign 4,
        c vote 4 b, c leader_lost 4 a, b win 4 votes=2, c follow 4 b, a step_down 4 b higher_term, a follow 4 b,
        a rejection b older_log in_pre_vote, a rejection 4 b
    """,
    "vault-2.0": """
        a timeout, a leader_lost c, a pre_vote 4, b rejection a has_leader in_pre_vote, b timeout, b leader_lost c,
        b pre_vote 4, b campaign 4, b win 4 votes=2, b serving 4, c back
    """,
}
RUNS = {name: excerpt(name) for name in EXPECTED}
each_run = pytest.mark.parametrize("name", RUNS)


def summary(events):
    return Counter((event.at, event.node, event.kind, event.term) for event in events)


@each_run
def test_a_real_log_gives_its_events(name):
    nodes, lines = RUNS[name]
    events = sorted(RaftLogReader(nodes).read(lines), key=lambda event: event.at)
    assert described(events, nodes) == [text.strip() for text in EXPECTED[name].split(",")]
    for event in events:
        assert any(line.at == event.at and line.text.startswith(event.line) for line in lines)
        assert (event.uncertainty_s > 0) == (name == "etcd-3.4")


@each_run
def test_reading_line_by_line_gives_the_same_events(name):
    nodes, lines = RUNS[name]
    reader = RaftLogReader(nodes)
    events = [event for line in lines for event in reader.read([line])]
    assert summary(events) == summary(RaftLogReader(nodes).read(lines))


@each_run
def test_the_keywords_find_every_line_that_is_needed(name):
    nodes, lines = RUNS[name]
    found = [line for line in lines if any(keyword in line.text for keyword in (*KEYWORDS, "is unavailable"))]
    assert RaftLogReader(nodes).read(found) == RaftLogReader(nodes).read(lines)


@each_run
@pytest.mark.parametrize(
    "quote",
    [
        "2026-12-31 07:22:45.200338 W | etcdserver: request key:{}".format,
        "2026-12-31T07:23:13.257Z [ERROR] agent.http: {}".format,
        "2026-12-31T07:23:13.257Z [ERROR] storage.raft: failed to apply: value={}".format,
        "[2026-12-31T03:49:49.023Z DBG] Confman.Api.Services.ConfigWriteService: {}".format,
        "  | {}".format,
        lambda text: json.dumps({"level": "warn", "msg": "slow request", "value": text}),
    ],
)
def test_a_quoted_message_is_not_an_event(name, quote):
    nodes, lines = RUNS[name]
    quoted = [replace(line, text=quote(text)) for line in lines for text in (line.text, message_of(line.text))]
    assert RaftLogReader(nodes).read(quoted) == []


@given(st.sampled_from(list(RUNS)), st.integers(0, 60), st.integers(0, 60))
def test_a_part_of_a_log_has_no_campaign_or_win_that_the_whole_lacks(name, start, length):
    nodes, lines = RUNS[name]
    whole = summary(RaftLogReader(nodes).read(lines))
    for event in RaftLogReader(nodes).read(lines[start : start + length]):
        if event.term is not None and event.kind in (ElectionEventKind.CAMPAIGN, ElectionEventKind.WIN):
            assert summary([event]) <= whole


@pytest.mark.heavy
@given(st.sampled_from(list(RUNS)), st.integers(0, 200), st.text(max_size=8) | st.sampled_from(["[" * 1500, "²", '"']))
def test_damaged_lines_raise_nothing(name, position, damage):
    nodes, lines = RUNS[name]
    damaged = [replace(line, text=line.text[:position] + damage + line.text[position:]) for line in lines]
    assert all(event.node in nodes for event in RaftLogReader(nodes).read(damaged))


@each_run
def test_a_huge_term_is_not_believed(name):
    nodes, lines = RUNS[name]
    huge = [replace(line, text=re.sub(r"(term(?:=|:? ))\d+", r"\g<1>" + "9" * 5000, line.text)) for line in lines]
    assert all(event.term is None for event in RaftLogReader(nodes).read(huge))
