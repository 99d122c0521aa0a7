"""What proves that nodes which all refused connections are new, and what does not."""

import pytest

from confman_tui.clients.metrics.activity import NodeActivity, NodeScrape
from confman_tui.clients.poll_kind import PollKind
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.restarts.detector import RestartDetector
from confman_tui.cluster.restarts.model import RestartEvidence
from confman_tui.cluster.states import Poll
from confman_tui.cluster.view import ViewMachine
from confman_tui.systems.members import RaftMember
from confman_tui.systems.vitals import Vitals

NODES = A, B, C = tuple(f"http://127.0.0.1:{port}" for port in (1, 2, 3))


class Observed:
    """Three nodes that A leads in term 2."""

    def __init__(self, membership=NODES):
        self.machine = ViewMachine(membership)
        self.detector = RestartDetector()
        self.now = 1000.0
        self.reported = []
        self.is_our_fault = False
        self.detector.record_processes(dict.fromkeys(NODES, 900.0), self.now)
        self.poll(1)

    def poll(self, seconds, down=(), term=2, leader=A, index=50):
        vitals = Vitals(commit_index=index)
        for _ in range(round(seconds * 4)):
            self.now += 0.25
            for node in NODES:
                poll = Poll(node, self.now, self.now, PollKind.REFUSED)
                if node not in down:
                    role = "leader" if node == leader else "follower"
                    poll = Poll(node, self.now, self.now, PollKind.ANSWER, True, role, leader, term, vitals=vitals)
                self.machine.apply(poll)
                found = self.detector.record_view(self.machine.view(self.now), is_our_fault=self.is_our_fault)
                self.reported += filter(None, [found])
                self.detector.record_poll(poll)

    def scrape(self, node, *, restarts, started_at=None):
        span = NodeActivity(1000.0, self.now, restarts=restarts)
        self.detector.record_scrape(NodeScrape(node, self.now, activity=span, process_started_at=started_at))

    def end_processes(self, *nodes):
        self.detector.record_processes({node: 900.0 for node in NODES if node not in nodes}, self.now)


def test_ended_processes_prove_a_restart_in_the_same_term_and_it_settles_when_all_are_back():
    seen = Observed()
    seen.poll(1, down=[B])
    seen.poll(5, down=NODES)
    seen.end_processes(*NODES)
    seen.poll(3, down=[C])
    (restart,) = seen.reported
    assert (restart.stopping_at, restart.away_s, restart.evidence) == (1001.25, 5, (RestartEvidence.PROCESS,))
    assert seen.detector.nodes_started_at == restart.back_at
    seen.poll(1)
    assert [restart.settled_at for restart in seen.reported] == [None, 1010.25]


def test_reset_counters_prove_a_restart_after_the_nodes_serve_again():
    seen = Observed()
    seen.poll(5, down=NODES)
    seen.poll(1, term=3)
    assert seen.detector.is_undecided(seen.now)
    for node in NODES:
        seen.scrape(node, restarts=1, started_at=1005.0)
    seen.poll(1, term=3)
    assert (seen.reported[0].evidence, seen.detector.nodes_started_at) == ((RestartEvidence.METRICS,), 1005.0)
    assert not seen.detector.is_undecided(seen.now)


@pytest.mark.parametrize(
    ("afterwards", "evidence"),
    [
        ({"term": 1}, RestartEvidence.TERM),
        ({"leader": B}, RestartEvidence.TERM),
        ({"index": 7}, RestartEvidence.METRICS),
    ],
)
def test_the_polls_alone_prove_the_restart_of_an_emptied_cluster(afterwards, evidence):
    seen = Observed()
    seen.poll(5, down=NODES)
    seen.poll(1, **afterwards)
    assert seen.reported[0].evidence == (evidence,)


@pytest.mark.parametrize("ended", [(), (A,)])
def test_a_closed_tunnel_is_no_restart_even_if_a_minority_restarted_meanwhile(ended):
    seen = Observed()
    seen.poll(5, down=NODES)
    seen.end_processes(*ended)
    seen.poll(6, term=3, leader=B)
    assert (seen.reported, seen.detector.is_undecided(seen.now)) == ([], False)


def test_one_node_with_its_old_start_time_rules_a_restart_out():
    seen = Observed()
    seen.poll(5, down=NODES)
    seen.poll(1)
    seen.scrape(A, restarts=1, started_at=1005.0)
    seen.scrape(B, restarts=1, started_at=1005.0)
    seen.poll(0.5)
    seen.scrape(C, restarts=0, started_at=900.0)
    seen.poll(5)
    assert seen.reported == []


def test_a_rolling_restart_soon_after_a_closed_tunnel_is_no_restart():
    seen = Observed()
    seen.poll(5, down=NODES)
    seen.poll(1)
    for count, node in enumerate(NODES, 1):
        seen.poll(1, down=[node])
        seen.end_processes(*NODES[:count])
        seen.poll(1)
    assert seen.reported == []


def test_nodes_that_our_faults_took_down_were_not_restarted():
    seen = Observed()
    seen.is_our_fault = True
    seen.poll(5, down=NODES)
    seen.end_processes(*NODES)
    seen.is_our_fault = False
    seen.poll(5, term=1)
    assert (seen.reported, seen.detector.last_absent_at) == ([], None)


def test_nothing_is_said_of_a_cluster_with_a_voter_that_is_not_polled():
    assumed = Membership.assumed(NODES)
    seen = Observed(Membership(NODES, (*assumed.members, RaftMember("4", "far", "far")), reported=True))
    seen.poll(5, down=NODES)
    seen.end_processes(*NODES)
    seen.poll(5)
    assert seen.reported == []
