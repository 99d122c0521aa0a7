"""Groups saved runs into suites: scenarios that were started together and shared their data, as the default ones do."""

from collections.abc import Iterable
from itertools import chain

import msgspec

from confman_tui.results.manifest import Manifest, ManifestMetrics
from confman_tui.results.related_runs import without_copies
from confman_tui.results.suite_latency import SuiteLatency, latencies_of_saved_runs
from confman_tui.results.verdict import State

SUITE = "suite"
_STATES_WORST_FIRST = (State.FAILED, State.INCONCLUSIVE, State.PASSED_WITH_WARNINGS, State.PASSED)


def suite_id_for(first_run: Manifest) -> str:
    """Return an ID such as ``2026-11-24T13.30.09-suite-small``, which is unique because the first run's is."""
    return first_run.id.replace(f"-{first_run.scenario}-", f"-{SUITE}-", 1)


class Suite(msgspec.Struct, frozen=True):
    id: str
    runs: tuple[Manifest, ...]
    """In their order, with each repeat."""

    @property
    def started(self) -> float:
        return self.runs[0].started

    @property
    def last_repeats(self) -> dict[str, Manifest]:
        """The last run of each scenario, by the scenario's name in the catalogue."""
        return {run.of_scenario: run for run in self.runs}

    @property
    def latencies(self) -> list[SuiteLatency]:
        return latencies_of_saved_runs(self.runs)

    @property
    def listed_as(self) -> Manifest:
        """The suite as one row of a list of runs: the worst verdict and the totals. No one speed stands for it."""
        labels = {run.label for run in self.runs}
        totals = _totals([run.listed_metrics for run in self.runs])
        unfinished = [run for run in self.runs if not run.complete]
        return msgspec.structs.replace(
            unfinished[0] if unfinished else self.runs[0],
            complete=not unfinished or totals.state == State.FAILED,  # "aborted" must not hide a failure
            id=self.id,
            started=self.started,
            scenario=SUITE,
            label=labels.pop() if len(labels) == 1 else "",
            stopped_early=any(run.stopped_early for run in self.runs),
            users=None,
            rate=None,
            duration_s=None,
            repeats=1,
            entries_before=self.runs[0].suite_entries_before,
            metrics=msgspec.structs.replace(totals, rps=None, p50_us=None, p99_us=None),
            command=None,
        )


def suites_among(runs: Iterable[Manifest]) -> list[Suite]:
    """Return the suites that the runs belong to, newest first. Copies of a run count once."""
    runs_by_suite: dict[str, list[Manifest]] = {}
    for run in sorted(without_copies(runs), key=lambda run: (run.started, run.id)):
        if run.suite:
            runs_by_suite.setdefault(run.suite, []).append(run)
    return [Suite(id, tuple(members)) for id, members in reversed(runs_by_suite.items())]


def _totals(parts: list[ManifestMetrics]) -> ManifestMetrics:
    """Return the metrics of the run with the worst verdict, but with the counts and longest times of all runs."""
    lower_bounds = chain.from_iterable(part.lower_bounds for part in parts)
    return msgspec.structs.replace(
        _with_worst_verdict(parts),
        requests=_sum_of_known(part.requests for part in parts),
        failed=_sum_of_known(part.failed for part in parts),
        elections=_sum_of_known(part.elections for part in parts),
        lost=_sum_of_known(part.lost for part in parts),
        longest_without_writes_s=_max_of_known(part.longest_without_writes_s for part in parts),
        downtime_unfinished=any(part.downtime_unfinished for part in parts),
        lower_bounds=tuple(dict.fromkeys(lower_bounds)),
        client_stall_s=_max_of_known(part.client_stall_s for part in parts),
    )


def _with_worst_verdict(parts: list[ManifestMetrics]) -> ManifestMetrics:
    for state in _STATES_WORST_FIRST:
        for part in parts:
            if part.state == state:
                return part
    return parts[0]


def _sum_of_known(counts: Iterable[int | None]) -> int | None:
    known = [count for count in counts if count is not None]
    return sum(known) if known else None


def _max_of_known(values: Iterable[float | None]) -> float | None:
    return max((value for value in values if value is not None), default=None)
