"""Records a run's failed requests second by second, so that a check can tell which ones a fault explains."""

from confman_tui.checks.failed_requests import FailedRequests
from confman_tui.clients.failure_causes import LOCAL_CAUSES, NOT_THE_CLUSTERS_CAUSES, Cause
from confman_tui.measurement.failure_rows import texts_of_cause
from confman_tui.measurement.plan import RunPlan
from confman_tui.measurement.sample import SecondSample
from confman_tui.results.standstills import StandstillEffect
from confman_tui.settings.workload import OperationKind

_OUR_CAUSES = NOT_THE_CLUSTERS_CAUSES | LOCAL_CAUSES


class RunFailures:
    """The failed requests of one run, from its samples in order."""

    def __init__(self, plan: RunPlan) -> None:
        self.of_cluster: list[FailedRequests] = []
        """Without the warm-up. Refusals, errors of a plug-in and what a standstill of the load explains are left out
        too: they have findings of their own."""
        self.longest_s = 0.0
        """The longest time that a request took to fail, without the warm-up."""
        self.consecutive_seconds_with_resets = 0
        self._plan = plan
        self._oldest_in_flight_s = 0.0

    def record(self, sample: SecondSample, disturbance: StandstillEffect | None = None) -> None:
        is_explained = disturbance is not None and disturbance.failures == sample.failures
        if sample.failed.get(Cause.RESET):
            self.consecutive_seconds_with_resets += 1
        else:
            self.consecutive_seconds_with_resets = 0
        if not sample.warmup:
            self.longest_s = max(self.longest_s, sample.measured.longest_failure_s)
            if not is_explained:
                self._record_failures_of_cluster(sample.measured)
        self._oldest_in_flight_s = sample.oldest_in_flight_s

    def _record_failures_of_cluster(self, sample: SecondSample) -> None:
        count = sum(number for cause, number in sample.failed.items() if cause not in NOT_THE_CLUSTERS_CAUSES)
        if not count:
            return
        other_texts = {text for cause in NOT_THE_CLUSTERS_CAUSES for text in texts_of_cause(cause, sample)}
        texts = {text: number for text, number in sample.error_texts.items() if text not in other_texts}
        age_s = self._oldest_in_flight_s if self._plan.workload.reports_open_requests else self._plan.request_timeout_s
        by_kind = {}
        by_node_and_kind: dict[tuple[str, OperationKind], int] = {}
        for kind, part in sample.operations.items():
            by_kind[kind] = sum(number for cause, number in part.failed_by_cause.items() if cause not in _OUR_CAUSES)
            by_node_and_kind |= {(node, kind): number for node, number in part.failed_by_node.items()}
        self.of_cluster.append(
            FailedRequests(sample.start - age_s, sample.end, count, texts, by_kind, by_node_and_kind)
        )
