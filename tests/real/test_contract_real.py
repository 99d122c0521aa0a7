"""A real Confman still answers as it did when it was recorded: what the demo cluster is held to is not out of date."""

import pytest

from confman_tui.clients.metrics.exposition import parse
from confman_tui.systems import CONFMAN
from confman_tui.systems.builtin import confman_metrics as names
from tests.support.demo_client import ask
from tests.support.real_cluster import NODES
from tests.support.recorded import load, replayed
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.real, pytest.mark.timeout(240)]

TOLERATED = {
    "put config unicode (follower): no X-Correlation-Id": (
        "A follower's 500 for a key that its Location can't hold has lost its headers; the demo cluster's has one."
    ),
}
"""Differences that the comparison finds although the recording has them too, with the reason."""


def test_every_recorded_case_on_leader_and_follower(cluster):
    leader = cluster.wait_agreed()
    follower = next(url for url in NODES if url != leader)
    recording = load("answers.json")
    term = ask(leader, "GET", "/health/ready", headers={}).json["cluster"]["term"]
    for case in recording["cases"]:
        # how many elections there were is the cluster's own history
        for role in ("leader", "follower"):
            case[role]["body"] = case[role]["body"].replace('"term":1}', f'"term":{term}}}')
    # the order of a list is the store's own business, and differs from run to run
    wrong = replayed(recording, leader, follower, in_any_order=("list config",))
    assert len(recording["cases"]) == 60
    assert sorted(wrong) == sorted(TOLERATED)


def media_type_and_parameters(content_type):
    """The order of the parameters depends on the exporter's version."""
    media_type, *parameters = (part.strip().lower() for part in content_type.split(";"))
    return media_type, set(parameters)


def test_the_nodes_report_the_metrics_that_are_read(cluster):
    leader = cluster.wait_agreed()
    answer = ask(leader, "GET", names.PATH, headers={})
    assert media_type_and_parameters(answer.headers["content-type"]) == media_type_and_parameters(names.CONTENT_TYPE)
    before = parse(answer.body.encode(), CONFMAN.metrics.series)
    assert before.counts["to_leader"] >= 1
    assert ask(leader, "PUT", "/api/v1/namespaces/rec-metrics/config/k", {"value": "v"}).status == 200

    def moved():
        now = parse(ask(leader, "GET", names.PATH, headers={}).body.encode(), CONFMAN.metrics.series)
        did = now.since(before, 0.0, 1.0)
        return bool(did.heartbeats.count and did.appends.count and did.flushes.count)

    wait_for(moved, "heartbeat rounds, their answers, and a flush")
