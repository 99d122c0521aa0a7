"""The ways to make each cause of an election, and to undo it."""

import random
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from tests.benchmarks.election_causes.clusters import CLUSTERS, Cluster, Node
from tests.benchmarks.election_causes.expensive_reads import ExpensiveReads, write_many_keys
from tests.benchmarks.election_causes.links import Links
from tests.support.hanging_disk import hanging
from tests.support.waiting import wait_for


class Scene:
    """A cluster just before the cause, and what is then done to it."""

    def __init__(self, cluster: Cluster, links: Links) -> None:
        self.cluster = cluster
        self.links = links
        self.leader = cluster.leader()
        self.followers = [node for node in cluster.nodes if node is not self.leader]
        random.shuffle(self.followers)
        self.blamed: Node | None = self.leader
        self.writes_stalled = False
        self.steps: list[dict[str, Any]] = []
        self._followers_wins = cluster.wins(self.followers)

    def note(self, did: str, *nodes: Node) -> None:
        """Call this just before doing it."""
        wins = self.cluster.wins()
        urls = [node.url for node in nodes]
        self.steps.append({"time": round(time.time(), 3), "did": did, "nodes": urls, "wins_before": wins})

    def send(self, number: signal.Signals, *nodes: Node) -> None:
        self.note(number.name, *nodes)
        for node in nodes:
            node.process.send_signal(number)

    def start_again(self, *nodes: Node) -> None:
        for node in nodes:
            node.process.wait(15)
        self.note("start", *nodes)
        self.cluster.start(*nodes)

    def has_successor(self) -> bool:
        """By the logs: a Vault server that won may not become active while its requests wait for the old one."""
        return self.cluster.wins(self.followers) > self._followers_wins

    def wait_for_successor(self) -> None:
        wait_for(self.has_successor, "a successor", 10 + 6 * self.cluster.timeout_s)
        time.sleep(random.uniform(1.5, 3.5))

    def outlast_timeouts(self) -> None:
        time.sleep(4 + self.cluster.timeout_s * random.uniform(2.5, 3.5))


def killed(scene: Scene) -> None:
    scene.send(signal.SIGKILL, scene.leader)
    scene.wait_for_successor()
    scene.start_again(scene.leader)


def stopped(scene: Scene) -> None:
    scene.send(signal.SIGTERM, scene.leader)
    scene.wait_for_successor()
    scene.start_again(scene.leader)


def left(scene: Scene) -> None:
    scene.note("leave", scene.leader)
    scene.cluster.leave(scene.leader)
    scene.wait_for_successor()
    scene.note("rejoin", scene.leader)
    scene.cluster.rejoin(scene.leader)


def frozen(scene: Scene) -> None:
    scene.send(signal.SIGSTOP, scene.leader)
    scene.wait_for_successor()
    scene.send(signal.SIGCONT, scene.leader)


def starved(scene: Scene) -> None:
    """The leader runs for a few milliseconds at a time, as under a tiny CPU quota."""
    scene.note("starve", scene.leader)
    process = scene.leader.process
    turns_with_successor = 0
    while turns_with_successor < 3:
        process.send_signal(signal.SIGSTOP)
        time.sleep(scene.cluster.timeout_s * random.uniform(0.8, 1.8))
        if scene.has_successor():
            turns_with_successor += 1
        process.send_signal(signal.SIGCONT)
        time.sleep(0.003)
    scene.note("stop starving", scene.leader)


def slow_disk(scene: Scene) -> None:
    scene.note("hold fsyncs", scene.leader)
    with hanging(scene.leader.process):
        scene.note("write", scene.leader)
        scene.writes_stalled = not scene.cluster.write(scene.leader, timeout_s=2.5)
        time.sleep(scene.cluster.timeout_s * random.uniform(1.5, 3.0))
        scene.note("release fsyncs", scene.leader)


def leader_cut(scene: Scene) -> None:
    scene.note("cut links", scene.leader)
    scene.links.impair([scene.leader])
    scene.wait_for_successor()
    scene.note("heal links", scene.leader)
    scene.links.heal()


def all_cut(scene: Scene, delay_s: float | None = None) -> None:
    nodes = scene.cluster.nodes
    scene.blamed = None
    scene.note("cut links" if delay_s is None else f"delay links by {delay_s:.1f} s each way", *nodes)
    scene.links.impair(nodes, delay_s)
    scene.outlast_timeouts()
    scene.note("heal links", *nodes)
    scene.links.heal()


def slow_links(scene: Scene) -> None:
    all_cut(scene, delay_s=scene.cluster.timeout_s * random.uniform(1.3, 2.2))


def returning(scene: Scene) -> None:
    """A follower campaigns in vain while it is away, and comes back with a higher term."""
    cluster = scene.cluster
    follower = scene.blamed = scene.followers[0]
    wins = cluster.wins()
    if cluster.program == "etcd":
        scene.note("cut links", follower)
        scene.links.impair([follower])
        time.sleep(random.uniform(4.0, 6.0))
        scene.note("heal links", follower)
        scene.links.heal()
    else:
        scene.note("leave", follower)
        cluster.leave(follower)
        scene.note("rejoin", follower)
        cluster.rejoin(follower)
    assert scene.steps[-1]["wins_before"] == wins, "there was an election before the follower returned"
    wait_for(lambda: cluster.wins() > wins, "an election", 10 + 4 * cluster.timeout_s)


def transfer(scene: Scene) -> None:
    scene.note("transfer", scene.leader)
    scene.cluster.transfer(scene.leader, scene.followers[0])
    wait_for(scene.has_successor, "a successor")


def transfer_twice(scene: Scene) -> None:
    transfer(scene)
    time.sleep(random.uniform(0.1, 0.5))
    scene.note("transfer", scene.followers[0])
    scene.cluster.transfer(*scene.followers)


def followers_killed(scene: Scene) -> None:
    scene.blamed = None
    scene.send(signal.SIGKILL, *scene.followers)
    scene.outlast_timeouts()
    scene.start_again(*scene.followers)


def followers_frozen(scene: Scene) -> None:
    scene.blamed = None
    scene.send(signal.SIGSTOP, *scene.followers)
    scene.outlast_timeouts()
    scene.send(signal.SIGCONT, *scene.followers)


def restarted(scene: Scene) -> None:
    nodes = scene.cluster.nodes
    scene.blamed = None
    scene.send(signal.SIGTERM, *nodes)
    time.sleep(random.uniform(1.5, 4.0))
    scene.start_again(*nodes)


def overload(scene: Scene) -> None:
    """Ever more clients make etcd's leader sort all keys, until it is replaced. It must respond meanwhile."""
    cluster = scene.cluster
    wins = cluster.wins()
    scene.note("send expensive reads", scene.leader)
    deadline = time.monotonic() + 10
    slowest_s = 0.0
    with ExpensiveReads(scene.leader) as reads:
        while cluster.wins() == wins:
            assert time.monotonic() < deadline, "the leader bore the reads"
            reads.add_clients(5)
            asked = time.monotonic()
            status = cluster.ask(scene.leader, "POST", "v3/maintenance/status", {}, timeout_s=1.0)
            assert status, "the leader fell silent"
            slowest_s = max(slowest_s, time.monotonic() - asked)
            time.sleep(0.1)
        scene.note(f"end the reads; its slowest status took {slowest_s:.2f} s", scene.leader)


@dataclass(frozen=True)
class Way:
    make: Callable[[Scene], None]
    cause: str
    """The true one, as a diagnosis names it."""
    lasts_s: float = 10.0
    """The time allowed for making and undoing it, with an election timeout of 1 s."""
    systems: tuple[str, ...] = tuple(CLUSTERS)
    etcd_flags: tuple[str, ...] = ()
    prepare: Callable[[Cluster], None] | None = None
    """Runs before the program starts."""


SHORT_TIMEOUTS = ("--heartbeat-interval=30", "--election-timeout=150")
WAYS = {
    "killed": Way(killed, "leader_ended"),
    "stopped": Way(stopped, "leader_left"),
    "left": Way(left, "leader_left", lasts_s=14),
    "frozen": Way(frozen, "leader_silent"),
    "starved": Way(starved, "leader_silent", lasts_s=14),
    "slow-disk": Way(slow_disk, "slow_disk"),
    "leader-cut": Way(leader_cut, "leader_cut_off"),
    "all-cut": Way(all_cut, "links", lasts_s=12),
    "slow-links": Way(slow_links, "links", lasts_s=12),
    "returning": Way(returning, "returning_member", 16, systems=("etcd", "consul"), etcd_flags=("--pre-vote=false",)),
    "transfer": Way(transfer, "transfer", lasts_s=5, systems=("etcd", "vault")),
    "transfer-twice": Way(transfer_twice, "transfer", lasts_s=3, systems=("etcd",)),
    "followers-killed": Way(followers_killed, "no_quorum", lasts_s=11),
    "followers-frozen": Way(followers_frozen, "no_quorum"),
    "restarted": Way(restarted, "restart", lasts_s=12),
    "overload": Way(overload, "overload", 12, systems=("etcd",), etcd_flags=SHORT_TIMEOUTS, prepare=write_many_keys),
}
CAUSES_WITHOUT_LOGS = {("consul", "stopped"): "leader_ended"}
"""Such a server closes its port without stepping down: only its log tells that from a crash."""
