"""A saved run whose writes were verified against nodes in memory."""

from confman_tui.checks.durability.evidence import Violations
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.checks.durability.verification import verify
from confman_tui.checks.examples.surroundings import Surroundings
from confman_tui.checks.run_history import RunHistory
from confman_tui.cluster.injected_fault import Fault
from confman_tui.history.write_outcome import value_digest
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.storage.files.history_file import save_history
from confman_tui.systems.interface import Entry
from tests.support.kept_runs import kept
from tests.support.operations import log_of, put
from tests.support.result_samples import NODES, START, result


class Nodes:
    """Every node has these values by key."""

    def __init__(self, values):
        self._values = values

    async def each_entry(self, node, namespace):
        for key, value in self._values.items():
            yield Entry(namespace, key, value)

    async def get_entry(self, node, namespace, key, value_bytes):
        return Entry(namespace, key, self._values[key]) if key in self._values else None


async def saved_run(folder, lost=(), mode="all"):
    """100 writes, ten a second, and a kill after 5 s. ``lost``: numbers of the writes that no node has."""
    ends = {f"key-{n:012x}": START + n / 10 for n in range(100)}
    log = log_of(*(put("space", key, value_digest(key), end - 0.01, end, NODES[0]) for key, end in ends.items()))
    faults = [Fault(FaultKind.KILL, NODES[0], START + 5), Fault(FaultKind.RESTART, NODES[0], START + 6)]
    history, violations = RunHistory(log, faults, START, START + 15), Violations()
    nodes = Nodes({key: key for n, key in enumerate(ends) if n not in lost})
    verified = await verify(nodes, log, NODES, mode=mode, reread_s=0, violations=violations, clock=lambda: START + 20)
    finding = Surroundings(faults).add_to(violations.with_proof(durability_finding(verified), history))
    run = kept(folder, result=result(verification=verified, findings=(finding,)))
    save_history(run.path, history)
    return run
