"""The bytes that a load has written, by which the growth of the nodes' disks is divided."""

from types import SimpleNamespace

import pytest

from confman_tui.history.write_outcome import WriteOutcome
from confman_tui.history.write_verdict import Verification
from confman_tui.session.saving.run_nodes import written_bytes_of
from confman_tui.settings.workload import OperationKind
from tests.support.load_runs import NAMESPACES, plan
from tests.support.operations import log_of, put

STARTED = 100.0
SUCCESSES = {OperationKind.PUT: 70, OperationKind.OVERWRITE: 30, OperationKind.GET: 500}
OUTCOME = SimpleNamespace(started=STARTED, operations={kind: SimpleNamespace(ok=ok) for kind, ok in SUCCESSES.items()})


def indeterminate(count, namespace=NAMESPACES[0], at=STARTED):
    return [put(namespace, f"key-{n}", 1, at, at + 2, outcome=WriteOutcome.UNKNOWN) for n in range(count)]


def read_back(unknown, recovered, unchecked=0):
    return Verification(acknowledged=100, unknown=unknown, recovered=recovered, checked=100 + unknown - unchecked)


@pytest.mark.parametrize(
    ("puts", "verification", "writes"),
    [
        pytest.param([], None, 100, id="puts and overwrites"),
        pytest.param(indeterminate(10), None, 100, id="a tenth is uncertain"),
        pytest.param(indeterminate(11), None, None, id="over a tenth is uncertain"),
        pytest.param(indeterminate(11, at=STARTED - 1), None, 100, id="of the warm-up"),
        pytest.param(indeterminate(11, "bench-probe"), None, 100, id="of the probe"),
        pytest.param(indeterminate(40), read_back(40, 25), 125, id="some were applied"),
        pytest.param(indeterminate(40), read_back(45, 45), 140, id="all were, and the probe's"),
        pytest.param(indeterminate(40), read_back(40, 0, unchecked=40), None, id="left out of the sample"),
    ],
)
def test_indeterminate_puts_count_as_far_as_they_are_known_to_be_applied(puts, verification, writes):
    written = written_bytes_of(plan(payload=1000), OUTCOME, log_of(*puts), verification)
    assert written == (writes and 1000 * writes)
