"""Records a run's failed requests, so that its verdict can tell which ones have an excuse."""

from confman_tui.clients.failure_causes import Cause
from confman_tui.clients.failure_log import FailureLog
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.standstills import StandstillEffect, explains_failures


class RunFailures:
    """The failed requests of one run, from its samples in order."""

    def __init__(self) -> None:
        self.measured = FailureLog()
        """Without the warm-up, and without what a standstill of the load explains, which has a finding of its own."""
        self.longest_s = 0.0
        """The longest time that a request took to fail, without the warm-up."""
        self.consecutive_seconds_with_resets = 0

    def record(self, sample: SecondSample, disturbance: StandstillEffect | None = None) -> None:
        if sample.failed.get(Cause.RESET):
            self.consecutive_seconds_with_resets += 1
        else:
            self.consecutive_seconds_with_resets = 0
        if not sample.warmup:
            self.longest_s = max(self.longest_s, sample.measured.longest_failure_s)
            if not explains_failures(disturbance, sample):
                self.measured.extend(sample.measured.failed_requests)
