"""Writes canaries beside a run whose own writes would not show every loss when they are read back."""

import asyncio

from confman_tui.checks.recorder import HistoryRecorder
from confman_tui.core.clock import Clock
from confman_tui.history.operation import Operation
from confman_tui.session.cluster_access.connection import ClusterConnection
from confman_tui.session.saving.scenario_run import ScenarioRun
from confman_tui.settings.workload import WRITE_KINDS, OperationKind
from confman_tui.workloads.probe import WriteProbe

CANARY_INTERVAL_S = 0.2
_MAX_CANARIES_IN_FLIGHT = 4
"""Limited because canary writes (see `write_canaries`) share the session's client and must not delay its requests."""


class _LogOnlyRecorder:
    """Logs canary writes without using them to measure write downtime, where a pause of the session's event loop would
    look like an outage."""

    def __init__(self, recorder: HistoryRecorder) -> None:
        self._recorder = recorder

    def started(self, at: float) -> None:
        """Ignore the start of a canary write, so that it doesn't change the timing of the monitor's probe writes."""

    def ended(self, operation: Operation, /) -> None:
        self._recorder.log_only(operation)


async def write_canaries(cluster: ClusterConnection, run: ScenarioRun, clock: Clock) -> None:
    """Write canaries (unique keys that are never overwritten) until the load of a verified run has ended, if its
    workload overwrites or deletes keys. Reading an overwritten key back shows only its last write, which can hide lost
    Raft log entries; a lost canary is always noticed by the durability check. A warm-up overwrites too, and gets
    canaries if the run has a fault schedule."""
    keys = run.plan.key_space
    monitor = cluster.monitor
    masks_losses = run.plan.workload.request_share(*WRITE_KINDS - {OperationKind.PUT})
    # with neither the load's writes nor the probe's in the history, there would be nothing to read back
    unprobed = not run.plan.workload.records_writes and run.settings.probe_s == 0
    throughout = (keys is not None and masks_losses) or unprobed
    if not (throughout or (run.plan.warmup_keys and run.faults.schedule)) or run.settings.verify.mode == "off":
        return
    warmup_ends = clock() + run.plan.warmup_s
    # Without nodes of its own to try, the probe writes only when it is nudged.
    probe = WriteProbe(
        cluster.client,
        _LogOnlyRecorder(monitor.recorder),
        lambda: None,
        tuple,
        probe_s=CANARY_INTERVAL_S,
        max_value_bytes=cluster.system.facts.largest_value,
        max_in_flight=_MAX_CANARIES_IN_FLIGHT,
        clock=clock,
        run_id=keys.token if keys is not None else None,
    )
    probe.start()
    try:
        while run.outcome is None and (throughout or clock() < warmup_ends):
            if (endpoint := monitor.view.write_endpoint) is not None and not run.load.is_paused:
                probe.write_now(endpoint)
            await asyncio.sleep(CANARY_INTERVAL_S)
    finally:
        await probe.stop()
