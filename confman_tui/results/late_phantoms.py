"""Adds late phantoms to results: writes that the cluster rejected, but that appeared after the run's final check.
In every function, ``keys`` are the keys of these writes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from confman_tui.core.errors import EXIT_DATA_LOSS, ExitReason, Reason
from confman_tui.history.write_verdict import BrokenKey, Verification
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult, SeriesKind
from confman_tui.results.statistics.repeats import MAX_LISTED_VIOLATIONS
from confman_tui.results.thresholds.evaluation import recheck_verification


def step_file_stem(kind: SeriesKind, scenario: str, value: int) -> str:
    """Return the base name of the files of one run in a series, without the prefix for the data set size."""
    return f"sweep-{scenario}-{value}" if kind is SeriesKind.ENTRIES else f"{scenario}-{kind}-{value}"


def late_phantoms_text(run_name: str, keys: Sequence[BrokenKey]) -> str:
    return f"{run_name}: {_late_keys_text(keys)}"


def _late_keys_text(keys: Sequence[BrokenKey]) -> str:
    count = len(keys)
    some = "1 refused write is" if count == 1 else f"{count:,} refused writes are"
    more = f" and {count - 1:,} more" if count > 1 else ""
    return f"{some} present, applied late: {keys[0].key}{more}"


def late_phantoms_reason(run_name: str, keys: Sequence[BrokenKey]) -> ExitReason:
    """Return the exit reason that fails the named run because of these writes, with the exit code for data loss."""
    return ExitReason(EXIT_DATA_LOSS, late_phantoms_text(run_name, keys), Reason.LATE_PHANTOMS)


def verification_with_phantoms(verification: Verification | None, keys: Sequence[BrokenKey]) -> Verification:
    verification = verification or Verification()
    return replace(
        verification,
        phantom=verification.phantom + len(keys),
        late=verification.late + len(keys),
        broken=(*verification.broken, *keys)[:MAX_LISTED_VIOLATIONS],
    )


def result_with_phantoms(result: ScenarioResult, keys: Sequence[BrokenKey]) -> ScenarioResult:
    verdict = verification_with_phantoms(result.verification, keys)
    return replace(result, verification=verdict, thresholds=recheck_verification(result.thresholds, verdict))


def series_with_phantoms(series: RunSeries, file_stem: str, keys: Sequence[BrokenKey]) -> RunSeries:
    """Return the series with the phantoms added to the step whose `step_file_stem` is ``file_stem``."""
    # a capacity search repeats rates, and a phantom must count once
    last = {point.value: point for point in series.points}
    points = [
        replace(
            point,
            results=tuple(
                result_with_phantoms(result, keys)
                if step_file_stem(series.kind, result.catalogue_name, point.value) == file_stem
                and point is last[point.value]
                else result
                for result in point.results
            ),
        )
        for point in series.points
    ]
    return replace(series, points=tuple(points))


def drill_with_phantoms(drill: DrillEnded, keys: Sequence[BrokenKey]) -> DrillEnded:
    reason = late_phantoms_reason("drill", keys)
    verification = verification_with_phantoms(drill.verification, keys)
    return replace(
        drill,
        verification=verification,
        thresholds=recheck_verification(drill.thresholds, verification),
        verdict=f"{drill.verdict.rstrip('.')}; {_late_keys_text(keys)}",
        reasons=(*drill.reasons, reason),
    )
