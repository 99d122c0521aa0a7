"""Converts a series to JSON and back, and writes its files. That may raise ResultsError."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from confman_tui.feature import feature_named
from confman_tui.results.curve import knee_of, slope_of
from confman_tui.results.formatting import iso, rounded
from confman_tui.results.model import ScenarioResult, SeriesKind
from confman_tui.results.series import RunSeries
from confman_tui.results.series_text import series_headline_texts
from confman_tui.results.statistics.repeats import median_of, repetitions_of, spread_by_metric
from confman_tui.settings import Settings
from confman_tui.storage.files.environment import environment_document
from confman_tui.storage.files.formats import from_json, write_json, write_rows
from confman_tui.storage.files.json_fields import copied_fields
from confman_tui.storage.files.scenario_json import (
    findings_document,
    result_fields,
    saved_scenario_document,
    scenario_document,
    verdict_and_findings_document,
)

SERIES_SUFFIXES = ("_users.json", "_payload.json", "_rate.json", "_capacity.json", "-sweep.json")
_COLUMNS = (
    *("series", "value", "scenario", "start", "users", "payload_bytes", "entries_before", "runs", "seconds"),
    *("requests", "failures", "rps", "rps_ci95_low", "rps_ci95_high", "p50_us", "p95_us", "p99_us"),
    *("p99_ci95_low_us", "p99_ci95_high_us", "max_us", "knee", "stopped_early", "reads"),
    *("judged", "lost", "diverged", "phantom", "nodes_read", "nodes"),
)


def series_document(
    series: RunSeries, document_of: Callable[[ScenarioResult], dict[str, Any]] = scenario_document
) -> dict[str, Any]:
    """Serialize a series, with its throughput curve's knee or, if key counts vary, latency growth per 1,000 keys."""
    return {
        "series": str(series.kind),
        **copied_fields(series, "scenarios", "tier", "wanted", "stopped_early", "files", "run_id"),
        "step_s": rounded(series.step_s),
        **series.json_fields(),
        "knee": _throughput_knee_document(series),
        "slopes": _latency_slopes_document(series) if series.kind is SeriesKind.ENTRIES else {},
        "verdict": "; ".join(series_headline_texts(series)),
        **verdict_and_findings_document(series),
        "own_findings": findings_document(series.own_findings),
        "points": [
            {"value": point.value, "results": [document_of(result) for result in point.results]}
            for point in series.points
        ],
    }


def _throughput_knee_document(series: RunSeries) -> dict[str, Any] | None:
    knee = knee_of(series)
    if knee is None:
        return None
    rps, p99_us = (median_of(knee.results[0], measure) for measure in ("rps", "p99_us"))
    return {"value": knee.value, "rps": rounded(rps, 3), "p99_us": rounded(p99_us, 1)}


def _latency_slopes_document(series: RunSeries) -> dict[str, Any]:
    slopes: dict[str, Any] = {}
    for name in series.scenarios:
        slopes[name] = {"p50": None, "p99": None}
        for percentile in slopes[name]:
            line = slope_of(series, name, f"{percentile}_us")
            if line is not None:
                slopes[name][percentile] = {
                    "ms_per_1000_entries": rounded(line.slope),
                    "ms_at_none": rounded(line.intercept),
                    "ci95_half_width": rounded(line.slope_margin),
                    "r_squared": rounded(line.r_squared),
                }
    return slopes


def series_paths(directory: Path, series: RunSeries) -> tuple[Path, Path]:
    stem = "sweep" if series.kind is SeriesKind.ENTRIES else f"{series.scenarios[0]}_{series.kind}"
    return directory / f"{series.tier}-{stem}.csv", directory / f"{series.tier}-{stem}.json"


def save_series(
    series: RunSeries, settings: Settings, cluster: Mapping[str, Any], directory: Path | None = None
) -> RunSeries:
    """Write the CSV and JSON (by default to ``--output-dir``) and return the series with their paths added."""
    table, whole = series_paths(directory or settings.output_dir, series)
    series = replace(series, files=tuple(dict.fromkeys((*series.files, str(table), str(whole)))))
    write_rows(table, _COLUMNS, _csv_rows(series))
    histograms = [
        {"value": point.value, "scenario": result.name, "all": result.outcome.histogram}
        for point in series.points
        for result in point.results
    ]
    document = series_document(series, saved_scenario_document)
    write_json(whole, {**document, "histograms": histograms, **environment_document(settings, cluster)})
    return series


def series_from(document: Mapping[str, Any]) -> RunSeries:
    """Parse the JSON of `save_series`. If it is invalid, raise one of `INVALID_DOCUMENT_ERRORS`."""
    if not document["scenarios"]:
        raise ValueError("no scenario")
    points = [{**point, "results": list(map(result_fields, point["results"]))} for point in document["points"]]
    return from_json({**document, "kind": document["series"], "points": points}, series_class_of(document["series"]))


def series_class_of(kind: str) -> type[RunSeries]:
    """Return the class of a series of this `SeriesKind`. A feature that has the kind's name brings its own."""
    return feature_named(kind).series_class() or RunSeries


def _csv_rows(series: RunSeries) -> list[dict[str, Any]]:
    """Return one row per scenario and step. Over repeats, rates and latencies are medians, and counts are sums."""
    knee = knee_of(series)
    first = next((repetitions_of(result)[0].started for result in series.results), None)
    rows = []
    for point in series.points:
        for result in point.results:
            runs = repetitions_of(result)
            spread = spread_by_metric(result)
            rps = spread.get("rps")
            p99 = spread.get("p99_us")
            row = (
                *(
                    series.kind,
                    point.value,
                    result.name,
                    iso(runs[0].started, utc_offset_at=first),
                    result.users,
                    result.payload_bytes,
                ),
                *(result.entries_before, len(runs), rounded(sum(run.duration_s for run in runs), 3)),
                *(sum(run.requests for run in runs), sum(run.failures for run in runs)),
                rounded(median_of(result, "rps"), 3),
                *((rounded(rps.ci95_low, 3), rounded(rps.ci95_high, 3)) if rps else (None, None)),
                *(rounded(median_of(result, measure), 1) for measure in ("p50_us", "p95_us", "p99_us")),
                *((rounded(p99.ci95_low, 1), rounded(p99.ci95_high, 1)) if p99 else (None, None)),
                *(rounded(median_of(result, "max_us"), 1), int(point is knee), int(result.outcome.stopped_early)),
                result.reads,
                *_durability_check_csv_cells(result),
            )
            rows.append(dict(zip(_COLUMNS, row, strict=True)))
    return rows


def _durability_check_csv_cells(result: ScenarioResult) -> tuple[int | None, ...]:
    v = result.verification
    if v is None:
        return (None,) * 6
    return int(v.conclusive), v.lost, v.diverged, v.phantom, v.nodes_read, v.nodes
