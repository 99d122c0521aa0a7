"""Divides the outages of runs that were saved without their parts, from the recorded events."""

from dataclasses import replace

from confman_tui.cluster.downtime.part_lists import fitted
from confman_tui.cluster.downtime.parts import DowntimeDivider, Failure
from confman_tui.cluster.downtime.write_window import DowntimePart, WriteWindow
from confman_tui.results.disruptions import Outage
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.cluster_events import FaultCaused
from confman_tui.results.timeline.observed_events import ClusterChanged, WritesAcknowledged


def lacks_parts(downtime: Outage | WriteWindow) -> bool:
    return downtime.reason is not None and not downtime.parts


class OutageParts:
    """Failed writes were not saved as events, but each report of a downtime in progress has its reason so far."""

    def __init__(self) -> None:
        self._divider = DowntimeDivider()

    def add_event(self, event: object) -> None:
        match event:
            case ClusterChanged(view):
                self._divider.record_view(view)
            case FaultCaused(fault):
                self._divider.record_fault(fault)
            case WritesAcknowledged(open_window=WriteWindow(reason=reason)):
                failure = Failure(None, could_have_served=False)
                if reason is not None and reason.had_leader:
                    failure = Failure(reason.kind, reason.timeout_s)
                self._divider.record_failure(event.at, failure)

    def divided_window(self, window: WriteWindow) -> WriteWindow:
        return replace(window, parts=self._divider.divide(window, window.end or window.start))

    def divided_result(self, result: ScenarioResult) -> ScenarioResult:
        return replace(result, outages=tuple(replace(outage, parts=self._parts(outage)) for outage in result.outages))

    def _parts(self, outage: Outage) -> tuple[DowntimePart, ...]:
        if not lacks_parts(outage):
            return outage.parts
        window = WriteWindow(outage.start, outage.end, outage.uncertainty_s, reason=outage.reason)
        return fitted(self._divider.divide(window, outage.end), outage.seconds)
