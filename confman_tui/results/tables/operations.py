"""Tables of a workload's requests, failures, throughput and latency per operation, such as get or put."""

from __future__ import annotations

from confman_tui.load.run_model import SecondSample
from confman_tui.results.formatting import count, milliseconds, rate
from confman_tui.results.model import ScenarioResult
from confman_tui.results.tables.model import NO_TABLE, Table
from confman_tui.settings.workload import OperationKind

_HEADING = ("operation", "requests", "failed", "req/s", "p50 ms", "p95 ms", "p99 ms", "max ms")
_PLAIN_OPERATION_KINDS = {OperationKind.GET, OperationKind.PUT}


def operations_table(result: ScenarioResult) -> Table:
    """Tabulate each operation or locustfile request name; empty for built-in scenarios that only get and put."""
    outcome = result.outcome
    if not result.workload and (len(outcome.operations) == 1 or outcome.operations.keys() <= _PLAIN_OPERATION_KINDS):
        return NO_TABLE
    seconds = max(outcome.ended - outcome.started, 1e-9)
    rows = [
        (
            *(kind, count(part.requests), count(part.failures), rate(part.ok / seconds)),
            *map(milliseconds, (part.p50_us, part.p95_us, part.p99_us, part.max_us)),
        )
        for kind, part in (outcome.named or outcome.operations).items()
    ]
    return Table(
        "Operations", _HEADING, rows, (result.workload,), optional_columns=("p95 ms", "max ms", "requests", "p50 ms")
    )


def live_operations_table(sample: SecondSample | None) -> Table:
    if sample is None:
        return NO_TABLE
    operations = [(str(kind), sample.operations[kind]) for kind in OperationKind if kind in sample.operations]
    parts = sorted(sample.named.items()) or operations
    seconds = max(sample.end - sample.start, 1e-3)
    rows = [
        (kind, count(part.failed), rate(part.ok / seconds), milliseconds(part.p50_us), milliseconds(part.p99_us))
        for kind, part in parts
    ]
    heading = ("operation", "failed", "req/s", "p50 ms", "p99 ms")
    return Table("Operations, last second", heading, rows, optional_columns=("p50 ms",))
