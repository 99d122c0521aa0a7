"""How a simulated cluster of three nodes reacts to faults: who is down, who leads, and when that changes."""

from functools import partial
from typing import NamedTuple

from confman_tui.cluster.fault_command import FaultCommand
from confman_tui.cluster.injected_fault import Fault
from confman_tui.faults.control import FaultRefusedError
from confman_tui.settings.faults.kinds import UNDONE_BY, FaultKind

NODES = tuple(f"http://127.0.0.1:{port}" for port in (6100, 6200, 6300))


class Command(NamedTuple):
    """How a user's command behaves, in seconds from its start."""

    finishes: float
    works: float | None
    problem: str = ""


class ClusterModel:
    """A `NodeControl`. An election takes ``outage_s``, and a node's return ``return_s``. Subclasses keep the time."""

    writes_fail_until = 0.0

    def __init__(self, outage_s=1.0, return_s=0.5):
        self.outages = lambda number: outage_s
        """The seconds without a leader after the fault of this number."""
        self.return_s = return_s
        self.leader = NODES[0]
        self.term = 1
        self.down = {}
        """The kind of fault, by node."""
        self.worse = set()
        """Nodes whose links are worse, and which nobody misses."""
        self.faults = []
        self.refuses = ""
        self.comes_back = True
        self.not_ready = {}
        """Nodes that answer 503 for this many seconds once they are back."""
        self.unready_until = {}
        self.commands = {FaultKind.STOP: Command(0.1, 0.05)}
        self.most_down = 0

    def now(self):
        raise NotImplementedError

    def later(self, seconds, action):
        raise NotImplementedError

    def is_ready(self, node, at):
        return self.leader is not None and node not in self.down and at >= self.unready_until.get(node, 0.0)

    def prepare(self, node):
        """Nothing takes long."""

    def describe(self, node, kind, peer=""):
        return f"{kind}-it {node}"

    def request(self, kind, node, amount=None):
        if self.refuses:
            raise FaultRefusedError(self.refuses)
        if (planned := self.commands.get(kind)) is None:
            self.apply(kind, node)
            return None
        command = FaultCommand(self.describe(node, kind))

        def finish():
            command.problem = planned.problem
            command.returned = self.now()

        if planned.works is not None:
            self.later(planned.works, lambda: self.apply(kind, node))
        self.later(planned.finishes, finish)
        return command

    def impair(self, node, impairment):
        amount = impairment.delay_s or impairment.loss
        (kind,) = (
            kind for kind in FaultKind if kind.traits.impairment and kind.traits.impairment(amount) == impairment
        )
        return self.request(kind, node, amount)

    def __getattr__(self, name):
        """The other methods of `NodeControl`."""
        if name not in (*FaultKind, "terminate"):
            raise AttributeError(name)
        return partial(self.request, FaultKind.STOP if name == "terminate" else FaultKind(name))

    def apply(self, kind, node):
        if kind not in UNDONE_BY:
            self.worse.discard(node)
            if self.comes_back and node in self.down:
                self.later(self.return_s, lambda: self.answer_again(node))
            return
        self.faults.append(Fault(kind, node, self.now()))
        if kind.takes_amount:
            self.worse.add(node)
            return
        self.down[node] = kind
        self.most_down = max(self.most_down, len(self.down))
        if self.leader is not None and (node == self.leader or len(self.down) > 1):
            self.lose_leader(self.outages(len(self.faults)))

    def lose_leader(self, outage_s):
        """Leave the cluster without a leader for this long, or until it has a quorum again."""
        self.leader = None
        self.later(outage_s, self._elect)

    def answer_again(self, node):
        self.unready_until[node] = self.now() + self.not_ready.get(node, 0.0)
        self.down.pop(node, None)

    def _elect(self):
        if len(self.down) > 1:
            self.later(0.1, self._elect)
            return
        self.leader = next(node for node in NODES if node not in self.down)
        self.term += 1
