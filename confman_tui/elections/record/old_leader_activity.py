"""Sums up an election's readings for `ElectionContext.old_leader_activity`."""

from confman_tui.elections.events import AgainstUsual, OldLeaderActivity
from confman_tui.elections.evidence.recorded import Quantity, RecordedEvidence


def old_leader_activity(evidence: RecordedEvidence, lost_s: float) -> OldLeaderActivity | None:
    """Return the highest readings that began before the leader was lost. An fsync can end long after that."""

    def highest(quantity: Quantity, scale: float = 1.0) -> AgainstUsual | None:
        readings = [
            reading
            for reading in evidence.readings
            if (reading.quantity, reading.node) == (quantity, evidence.loss.leader)
            and reading.since_s - (reading.at_most if quantity is Quantity.FSYNC else 0.0) <= lost_s
        ]
        if not readings:
            return None
        reading = max(readings, key=lambda reading: reading.value)
        usual = None if reading.usual is None else round(reading.usual * scale, 3)
        return AgainstUsual(round(reading.value * scale, 3), usual)

    activity = OldLeaderActivity(
        cpu_cores=highest(Quantity.CPU),
        fsync_ms=highest(Quantity.FSYNC, 1000),
        heartbeat_ms=highest(Quantity.HEARTBEAT, 1000),
        machine_cpu=highest(Quantity.MACHINE_CPU),
        compacted_log=highest(Quantity.COMPACTION) is not None,
    )
    return None if activity == OldLeaderActivity() else activity
