"""Clusters in a chosen state, and the output of `status` and `watch`."""

import json
from dataclasses import replace

from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ClusterView, NodeState, NodeView, Poll
from confman_tui.systems.members import RaftMember
from confman_tui.systems.vitals import Vitals
from tests.support.program import run

URLS = tuple(f"http://127.0.0.1:{6100 + 100 * place}" for place in range(9))
_STATES = {
    "L": NodeState.LEADER,
    "f": NodeState.FOLLOWER,
    "l": NodeState.LEARNER,
    "x": NodeState.REFUSED,
    "n": NodeState.NOT_READY,
}


def view_of(letters: str, at: float = 100.0) -> ClusterView:
    """A letter per member: Leader, follower, learner, x down, not ready, or ? unlisted."""
    members = tuple(
        RaftMember(
            f"a{place}", f"n{place + 1}", str(place), letter != "l", endpoint=None if letter == "?" else URLS[place]
        )
        for place, letter in enumerate(letters)
    )
    nodes = tuple(
        NodeView(url, _STATES[letter], at, 2, letter in "Lf", latency_s=0.001)
        for url, letter in zip(URLS, letters, strict=False)
        if letter != "?"
    )
    view = ClusterView(at, nodes, URLS[letters.index("L")] if "L" in letters else None, 2)
    return replace(view, known_membership=Membership(tuple(node.node for node in nodes), members, "c1", reported=True))


def poll_of(place: int, vitals: Vitals, at: float = 100.0) -> Poll:
    return Poll(URLS[place], at, at + 0.001, PollKind.ANSWER, vitals=vitals)


def status_of(urls, home, *flags):
    """The exit code and the JSON of `status`."""
    done = run(["status", "--json", "--nodes", ",".join(urls), *flags], home)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def events_of(watch, name):
    """The events of this name that a started ``watch --json`` has printed so far."""
    events = map(json.loads, watch.output.read_text().split("\n")[:-1])
    return [event for event in events if event["event"] == name]
