"""The table with a row for each scenario, and the notes on how they were measured."""

from __future__ import annotations

from collections.abc import Sequence

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import exact_per_cent, milliseconds, rate, three_digits
from confman_tui.measurement.failure_rows import failure_rows
from confman_tui.presentation.tables import result_notes as notes
from confman_tui.presentation.tables.node_work import node_timings_note
from confman_tui.presentation.tables.run_tables import operations_table
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.formatting import one_line
from confman_tui.results.metrics import further_metric_texts
from confman_tui.results.model import ScenarioResult
from confman_tui.results.statistics.repeats import median_of, repetitions_of
from confman_tui.settings.scenarios import builtin_names, by_name

_COLUMN_TITLES = ("scenario", "requests", "failed", "req/s", "p50 ms", "p95 ms", "p99 ms", "max ms", "keys")
_OPTIONAL_COLUMNS = ("keys", "p95 ms", "max ms", "requests", "p99 ms")
_COLUMN_LEGEND = "req/s and latency: successful requests only; keys: in the cluster when the scenario started"
_OPEN_LOOP_LEGEND = "at a fixed rate, latency counts from the scheduled time; uncorrected: from the time of sending"
_REPEATS_LEGEND = "req/s and latency: medians of the runs; requests, failed: their sum"
_REPEATS_BREAKDOWN_LEGEND = f"{_REPEATS_LEGEND}; indented rows: the last run"


def scenarios_table(results: Sequence[ScenarioResult], labels: Sequence[str], *, brief: bool = False) -> Table:
    """Tabulate each scenario, with the medians of a repeated one, and below it its operations. A ``brief``
    table lacks the legend, and has the causes of failure, for which a brief page has no table."""
    rows = []
    for label, result in zip(labels, results, strict=True):
        rows += [_scenario_row(result, label), *_breakdown_rows(result)]
        if brief:
            rows += _cause_rows(result)
    legends = []
    if any(len(result.repeats) > 1 for result in results):
        has_breakdown = len(rows) > len(results)
        legends.append(_REPEATS_BREAKDOWN_LEGEND if has_breakdown else _REPEATS_LEGEND)
    if any(result.outcome.uncorrected is not None for result in results):
        legends.append(_OPEN_LOOP_LEGEND)
    if not brief:
        legends += [_COLUMN_LEGEND, *dict.fromkeys(result.workload for result in results)]
    return Table("", _COLUMN_TITLES, rows, legends, optional_columns=_OPTIONAL_COLUMNS)


def breakdown_table(result: ScenarioResult, label: str) -> Table:
    """Tabulate what the tiles of a single scenario leave out: its operations and repeats, if it has any."""
    outcome = result.outcome
    has_failed_repeats = len(result.repeats) > 1 and any(run.failures for run in result.repeats)
    if operations_table(result) or outcome.uncorrected is not None or has_failed_repeats:
        return scenarios_table([result], [label], brief=True)
    return NO_TABLE


def _scenario_row(result: ScenarioResult, label: str) -> tuple[str, ...]:
    runs = repetitions_of(result)
    # summed, because a median would hide the failures of a single run
    requests = sum(run.requests for run in runs)
    failures = sum(run.failures for run in runs)
    return (
        label,
        f"{requests:,}",
        _failure_count_text(failures, requests),
        rate(median_of(result, "rps")),
        *(milliseconds(median_of(result, metric)) for metric in ("p50_us", "p95_us", "p99_us", "max_us")),
        "-" if result.entries_before < 0 else f"{result.entries_before:,}",
    )


def _breakdown_rows(result: ScenarioResult) -> list[tuple[str, ...]]:
    outcome = result.outcome
    rows = [(f"  {kind}", *cells, "") for kind, *cells in operations_table(result).rows]
    if (actual := outcome.uncorrected) is not None:
        latencies = (actual.p50_us, actual.p95_us, actual.p99_us, actual.max_us)
        rows.append(("  uncorrected", "", "", "", *(milliseconds(us) for us in latencies), ""))
    return rows


def _cause_rows(result: ScenarioResult) -> list[tuple[str, ...]]:
    outcome = result.outcome
    return [
        (f"  {cause}", "", _failure_count_text(count, outcome.requests), *[""] * 6)
        for cause, count in failure_rows(outcome.failures_by_cause, outcome)
    ]


def _failure_count_text(count: int, requests: int) -> str:
    return f"{count:,} ({exact_per_cent(count, requests)})" if count else "0"


def measurement_notes(results: Sequence[ScenarioResult], name_of: NodeNames) -> list[str]:
    found = peak_throughput_lines(results)
    for result in results:
        texts = [
            notes.payload_kind_note(result),
            notes.target_rate_note(result),
            notes.coordinated_omission_note(result),
        ]
        texts += [*notes.read_distribution_notes(result, name_of), *notes.redirect_notes(result)]
        if len(results) > 1:  # a single run has these in its warnings and tables
            texts += [notes.users_note(result), notes.bottleneck_numbers_note(result), node_timings_note(result)]
            texts.append(", ".join(f"{label} {value}" for label, value in further_metric_texts(result)))
            texts += notes.read_outage_texts(result.availability, result.outcome.reads_ok > 0, name_of)
        found += [f"{one_line(result.name, 40)}: {text}" for text in texts if text]
        lines = (notes.first_seconds_line(result), notes.comparison_line(result), notes.monitoring_load_line(result))
        found += filter(None, lines)
    return found


def peak_throughput_lines(results: Sequence[ScenarioResult]) -> list[str]:
    """Describe the peak read and write throughput, and their ratio for runs with equal users and payload. Only runs
    without think time or a fixed rate count, since either caps throughput on any cluster."""
    built_in = [result for result in results if result.catalogue_name in builtin_names()]
    unpaced = [result for result in built_in if result.rate is None and not by_name(result.catalogue_name).wait_s[1]]
    lines = []
    for kind in ("read", "write"):
        best = max(unpaced, key=lambda result: _successful_rps(result, kind), default=None)
        if best is not None and _successful_rps(best, kind) > 0:
            how = (
                f"{one_line(best.name, 40)}: {notes.user_count_text(best)} without think time"
                if best.users
                else best.name
            )
            lines.append(f"peak {kind} throughput: {rate(_successful_rps(best, kind))} req/s ({how})")
    return [*lines, *_read_write_ratio_lines(unpaced)]


def _successful_rps(result: ScenarioResult, read_or_write: str) -> float:
    """Return the successful reads or writes per second; of repeated runs, their share of the median."""
    outcome = result.outcome
    done = outcome.reads_ok if read_or_write == "read" else outcome.writes_ok
    return (median_of(result, "rps") or 0.0) * done / (outcome.reads_ok + outcome.writes_ok) if done else 0.0


def _read_write_ratio_lines(results: Sequence[ScenarioResult]) -> list[str]:
    pairs = [
        (read, write)
        for read in results
        for write in results
        if _successful_rps(read, "read") > 0 == _successful_rps(read, "write")
        and _successful_rps(write, "write") > 0 == _successful_rps(write, "read")
        and (read.users, read.payload_bytes) == (write.users, write.payload_bytes)
        and not (read.user_changes or write.user_changes)
    ]
    if not pairs:
        return []
    read, write = max(pairs, key=lambda pair: _successful_rps(pair[0], "read"))
    ratio = three_digits(_successful_rps(read, "read") / _successful_rps(write, "write"))
    which = f"{one_line(read.name, 40)} to {one_line(write.name, 40)}"
    return [f"reads to writes, {notes.user_count_text(read)} each, without think time: {ratio} ({which})"]
