"""Writes canaries (unique keys that are never overwritten) during a workload that overwrites or deletes keys. Reading
an overwritten key back shows only its last write, which can hide lost Raft log entries; a lost canary is always noticed
by the durability check."""

from __future__ import annotations

import asyncio

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.history.operation import Operation
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.saving.run_recorder import ScenarioRun
from confman_tui.settings.workload import WRITE_KINDS, OperationKind
from confman_tui.workloads.probe import WriteProbe

CANARY_INTERVAL_S = 0.2
_MAX_IN_FLIGHT = 4
"""Limited because canaries share the session's client, whose other requests must not wait for them."""


class _LogOnlyRecorder:
    """Logs canary writes without using them to measure write downtime, where a pause of the session's event loop would
    look like an outage."""

    def __init__(self, recorder: HistoryRecorder) -> None:
        self._recorder = recorder

    def started(self, at: float) -> None:
        """Ignore the start of a canary write, so that it doesn't change the timing of the monitor's probe writes."""

    def ended(self, operation: Operation, /) -> None:
        self._recorder.log_only(operation)


async def write_canaries(cluster: ClusterConnection, run: ScenarioRun) -> None:
    """Write canaries until the run's load has ended, if the workload needs them and its writes are verified."""
    keys, monitor = run.plan.key_space, cluster.monitor
    masks_losses = run.plan.workload.request_share(*WRITE_KINDS - {OperationKind.PUT})
    # a locustfile's writes are not recorded, so without the probe there would be nothing to read back
    unprobed = run.plan.workload.locustfile and run.settings.probe_s == 0
    if not ((keys is not None and masks_losses) or unprobed) or run.settings.verify.mode == "off":
        return
    # Without nodes of its own to try, the probe writes only when it is nudged.
    probe = WriteProbe(
        cluster.client,
        _LogOnlyRecorder(monitor.recorder),
        lambda: None,
        tuple,
        probe_s=CANARY_INTERVAL_S,
        max_in_flight=_MAX_IN_FLIGHT,
        run_id=keys.token if keys is not None else None,
    )
    probe.start()
    try:
        while run.outcome is None:
            if (endpoint := monitor.view.write_endpoint) is not None:
                probe.write_now(endpoint)
            await asyncio.sleep(CANARY_INTERVAL_S)
    finally:
        await probe.stop()
