"""The table with a row for each scenario, and the notes on how they were measured."""

from collections.abc import Callable, Sequence
from functools import partial

import msgspec

from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import count, exact_per_cent, milliseconds, rate, three_digits
from confman_tui.measurement.failure_rows import failure_rows
from confman_tui.presentation.tables import result_notes as notes
from confman_tui.presentation.tables.node_work import node_timings_note
from confman_tui.presentation.tables.table import NO_TABLE, Table
from confman_tui.results.metrics import further_metric_texts
from confman_tui.results.model import ScenarioResult
from confman_tui.results.statistics.repeats import median_of, repetitions_of
from confman_tui.settings.scenarios import builtin_names, by_name
from confman_tui.settings.workload import OperationKind


class ResultColumn(msgspec.Struct, frozen=True):
    """One column of the table. A row gives its cells by the columns' titles, and leaves out those that are empty."""

    title: str
    rank: int = 0
    """When the table is too narrow, the column with the highest rank is dropped first. 0: the column is required."""
    latency: str = ""
    """For a column of latencies, the field that has the microseconds. All rows with latencies then get this cell."""


COLUMNS = (
    ResultColumn("scenario"),
    ResultColumn("requests", rank=2),
    ResultColumn("failed"),
    ResultColumn("req/s"),
    ResultColumn("p50 ms", latency="p50_us"),
    ResultColumn("p95 ms", rank=4, latency="p95_us"),
    ResultColumn("p99 ms", rank=1, latency="p99_us"),
    ResultColumn("max ms", rank=3, latency="max_us"),
    ResultColumn("keys", rank=5),
)
_Cells = dict[str, str]
_GET_AND_PUT = {OperationKind.GET, OperationKind.PUT}
_COLUMN_LEGEND = "req/s and latency: successful requests only; keys: in the cluster when the scenario started"
_OPEN_LOOP_LEGEND = "at a fixed rate, latency counts from the scheduled time; uncorrected: from the time of sending"
_REPEATS_LEGEND = "req/s and latency: medians of the runs; requests, failed: their sum"
_REPEATS_BREAKDOWN_LEGEND = f"{_REPEATS_LEGEND}; indented rows: the last run"


def scenarios_table(results: Sequence[ScenarioResult], labels: Sequence[str], *, brief: bool = False) -> Table:
    """Tabulate each scenario, with the medians of a repeated one, and below it its operations. A ``brief``
    table lacks the legend, and has the causes of failure, for which a brief page has no table."""
    rows: list[_Cells] = []
    for label, result in zip(labels, results, strict=True):
        rows += [_scenario_row(result, label), *_operation_rows(result), *_uncorrected_rows(result)]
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

    titles = tuple(column.title for column in COLUMNS)
    cells = [tuple(row.get(title, "") for title in titles) for row in rows]
    by_rank = sorted(COLUMNS, key=lambda column: column.rank, reverse=True)
    optional = tuple(column.title for column in by_rank if column.rank)
    return Table("", titles, cells, legends, optional_columns=optional)


def breakdown_table(result: ScenarioResult, label: str) -> Table:
    """Tabulate what the tiles of a single scenario leave out: its operations and repeats, if it has any."""
    outcome = result.outcome
    has_failed_repeats = len(result.repeats) > 1 and any(run.failures for run in result.repeats)
    if _lists_operations(result) or outcome.uncorrected is not None or has_failed_repeats:
        return scenarios_table([result], [label], brief=True)
    return NO_TABLE


def _scenario_row(result: ScenarioResult, label: str) -> _Cells:
    runs = repetitions_of(result)
    # summed, because a median would hide the failures of a single run
    requests = sum(run.requests for run in runs)
    failures = sum(run.failures for run in runs)
    return {
        "scenario": label,
        "requests": f"{requests:,}",
        "failed": _failure_count_text(failures, requests),
        "req/s": rate(median_of(result, "rps")),
        "keys": "-" if result.entries_before < 0 else f"{result.entries_before:,}",
        **_latency_cells(partial(median_of, result)),
    }


def _lists_operations(result: ScenarioResult) -> bool:
    """Return False for a built-in scenario that has only one kind of operation, or only gets and puts."""
    kinds = result.outcome.operations.keys()
    return bool(result.workload) or not (len(kinds) == 1 or kinds <= _GET_AND_PUT)


def _operation_rows(result: ScenarioResult) -> list[_Cells]:
    """Return a row for each kind of operation, or for each name of a locustfile's requests."""
    if not _lists_operations(result):
        return []
    outcome = result.outcome
    return [
        {
            "scenario": f"  {name}",
            "requests": count(operation.requests),
            "failed": count(operation.failures),
            "req/s": rate(outcome.rps_of(operation)),
            **_latency_cells(partial(getattr, operation)),
        }
        for name, operation in (outcome.named or outcome.operations).items()
    ]


def _uncorrected_rows(result: ScenarioResult) -> list[_Cells]:
    uncorrected = result.outcome.uncorrected
    if uncorrected is None:
        return []
    return [{"scenario": "  uncorrected", **_latency_cells(partial(getattr, uncorrected))}]


def _cause_rows(result: ScenarioResult) -> list[_Cells]:
    outcome = result.outcome
    return [
        {"scenario": f"  {cause}", "failed": _failure_count_text(failures, outcome.requests)}
        for cause, failures in failure_rows(outcome.failures_by_cause, outcome)
    ]


def _latency_cells(microseconds_of: Callable[[str], float | None]) -> _Cells:
    return {column.title: milliseconds(microseconds_of(column.latency)) for column in COLUMNS if column.latency}


def _failure_count_text(failures: int, requests: int) -> str:
    return f"{failures:,} ({exact_per_cent(failures, requests)})" if failures else "0"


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
