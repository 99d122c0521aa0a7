"""Builds an election's record from what its sources saw, as a session does."""

from dataclasses import replace

from confman_tui.clients.metrics.activity import NodeActivity, NodeScrape
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.elections.election import ElectionCause
from confman_tui.elections.events import ElectionEventKind, LoggedEvent, RaftLibrary
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.settings.faults.kinds import FaultKind
from tests.support import result_samples

ORIGIN = 1_000.0
POLL_INTERVAL_S = 0.05
A, B, C = NODES = tuple(f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))
NAMES = NodeNames({A: "a", B: "b", C: "c"})


class ObservedElection:
    """``A`` leads in term 2 until the origin, and ``B`` wins. Times are seconds since the origin."""

    def __init__(self, fault="kill", library=RaftLibrary.HASHICORP, system=""):
        self.sources = ElectionSources(system)
        self._fault = fault and Fault(FaultKind(fault), A, ORIGIN)
        self._library = library
        self._views = {node: NodeView(node) for node in NODES}
        for node in NODES:
            self.poll(-100, node, "leader" if node == A else "follower", 2, A)

    def poll(self, at_s, node, state, term=None, leader=None, detail=""):
        """Let the node report this, after a poll that found it unchanged."""
        at = ORIGIN + at_s
        unchanged = replace(self._views[node], last_answer=at - POLL_INTERVAL_S)
        changed = NodeView(node, NodeState(state), at, term, leader is not None, leader, last_answer=at, detail=detail)
        for view in (unchanged, changed):
            self._views[node] = view
            self.sources.add_view(ClusterView(at, tuple(self._views.values())))

    def log(self, at_s, node, kind, term=None, **fields):
        event = LoggedEvent(ORIGIN + at_s, node, ElectionEventKind(kind), self._library, f"a {kind}", term, **fields)
        self.sources.add_logged([event])

    def fault(self, at_s, node, kind):
        self.sources.add_fault(Fault(FaultKind(kind), node, ORIGIN + at_s))

    def scrape(self, at_s, node, **fields):
        at = ORIGIN + at_s
        self.sources.add_scrape(NodeScrape(node, at, activity=NodeActivity(at - 1, at, **fields)))

    def log_win(self, at_s, term=3):
        self.log(at_s - 0.01, B, "campaign", term)
        self.log(at_s, B, "win", term)

    def election(self, ended_s, term=3, **changes):
        measured = result_samples.election(
            origin=ORIGIN,
            fault=self._fault,
            cause=ElectionCause.INJECTED if self._fault else ElectionCause.UNKNOWN,
            old_leader=A,
            new_leader=B,
            term_before=2,
            term_after=term,
            rounds=term - 2,
            lost_s=0.05,
            write_uncertainty_s=0.02,
            **dict.fromkeys(("term_s", "serving_s", "agree_s", "first_write_s", "without_writes_s"), ended_s),
        )
        return self.sources.with_events(replace(measured, **changes))

    def explanation(self, ended_s, term=3, **changes):
        return explanation_text(self.election(ended_s, term, **changes), NAMES)
