"""Formats results as a plain text table for a terminal or a log, at most 100 columns wide."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby

from confman_tui.core.plural import plural_s
from confman_tui.load.metrics.failure_rows import failure_rows
from confman_tui.presentation.tables.election_text import election_lines
from confman_tui.presentation.tables.findings import finding_lines
from confman_tui.presentation.tables.model import MAX_TABLE_WIDTH, Table
from confman_tui.presentation.tables.result_notes import (
    comparison_line,
    first_seconds_line,
    generator_bound_line,
    monitoring_load_line,
    payload_kind_note,
    read_back_note,
    read_distribution_notes,
    read_outage_lines,
    redirect_notes,
    run_warnings,
    system_caveat_lines,
    target_rate_note,
    users_note,
)
from confman_tui.presentation.tables.run_tables import operations_table, repeat_statistics_table
from confman_tui.results.formatting import milliseconds, one_line, per_cent, rate, three_digits, wrap_for_terminal
from confman_tui.results.metrics import further_metric_texts
from confman_tui.results.model import ScenarioResult
from confman_tui.results.statistics.repeats import median_of, repetitions_of
from confman_tui.results.thresholds.text import threshold_lines
from confman_tui.settings.scenarios import builtin_names, by_name

_COLUMN_TITLES = ("scenario", "requests", "failed", "req/s", "p50 ms", "p95 ms", "p99 ms", "max ms", "keys")
_COLUMN_LEGEND = "req/s and latency: successful requests only; keys: in the cluster when the scenario started"
_OPEN_LOOP_LEGEND = "at a fixed rate, latency counts from the scheduled time; uncorrected: from the time of sending"
_REPEATS_LEGEND = "req/s and latency: medians of the runs; requests, failed: their sum; indented rows: the last run"


def results_table(results: Sequence[ScenarioResult], *, verbose: bool = True) -> str:
    """Return the table with checks, elections and warnings; ``verbose`` adds notes on how it was measured."""
    blocks = []
    for tier, group in groupby(results, key=lambda result: result.tier):
        of_tier = list(group)
        lines = [
            *finding_lines(of_tier),
            *threshold_lines(of_tier),
            *election_lines(of_tier, show_empty=verbose),
            *read_outage_lines(of_tier),
            *_warning_lines(of_tier),
            *_generator_bound_lines(of_tier, line_per_scenario=verbose or len(of_tier) == 1),
            *system_caveat_lines(of_tier, verbose=verbose),
            *(measurement_notes(of_tier) if verbose else ()),
        ]
        title = [f"tier {one_line(tier, 20)}"] * verbose
        table = [scenarios_table(of_tier).text(), *_repeat_statistics_lines(of_tier)]
        blocks.append(
            "\n".join(
                [*title, *table, *[""] * bool(lines), *(wrap_for_terminal(line, MAX_TABLE_WIDTH) for line in lines)]
            )
        )
    return "\n".join(["\n\n".join(blocks), *_legends(results, verbose=verbose)])


def _legends(results: Sequence[ScenarioResult], *, verbose: bool) -> list[str]:
    legends = [_COLUMN_LEGEND] if verbose else []
    if any(result.outcome.uncorrected is not None for result in results):
        legends.append(_OPEN_LOOP_LEGEND)
    return legends


def table_legends(results: Sequence[ScenarioResult], *, verbose: bool) -> list[str]:
    """Return the notes that explain `scenarios_table`."""
    repeated = [_REPEATS_LEGEND] if any(len(result.repeats) > 1 for result in results) else []
    return [*repeated, *_legends(results, verbose=verbose)]


def scenarios_table(results: Sequence[ScenarioResult]) -> Table:
    """Tabulate each scenario, with the medians of a repeated one, and below it its operations and causes of failure."""
    rows = [row for result in results for row in (_scenario_row(result), *_breakdown_rows(result))]
    return Table("", _COLUMN_TITLES, rows)


def _scenario_row(result: ScenarioResult) -> tuple[str, ...]:
    runs = repetitions_of(result)
    # summed, because a median would hide the failures of a single run
    requests, failures = sum(run.requests for run in runs), sum(run.failures for run in runs)
    return (
        one_line(result.name, 40),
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
    for met, count in failure_rows(outcome.failures_by_cause, outcome.error_texts):
        rows.append((f"  {one_line(met, 40)}", "", _failure_count_text(count, outcome.requests), *[""] * 6))
    return rows


def _failure_count_text(count: int, requests: int) -> str:
    return f"{count:,} ({per_cent(count, requests)})" if count else "0"


def _warning_lines(results: Sequence[ScenarioResult]) -> list[str]:
    return [f"▲ {one_line(result.name, 40)}: {text}" for result in results for text in run_warnings(result)]


def _generator_bound_lines(results: Sequence[ScenarioResult], *, line_per_scenario: bool) -> list[str]:
    """Warn about the scenarios whose throughput was limited by the load generator."""
    bound = [(result.name, result.generator_bound) for result in results if result.generator_bound]
    if line_per_scenario or not bound:
        return [f"▲ {generator_bound_line(name, limit)}" for name, limit in bound]
    advice = max((limit for _, limit in bound), key=lambda limit: limit.seconds).advice
    names = ", ".join(name for name, _ in bound)
    return [f"▲ {names}: generator-bound, not the cluster's limit" + (f"; try {advice}" if advice else "")]


def measurement_notes(results: Sequence[ScenarioResult]) -> list[str]:
    notes = peak_throughput_lines(results)
    for result in results:
        texts = [users_note(result), payload_kind_note(result), read_back_note(result), target_rate_note(result)]
        texts.append(", ".join(f"{label} {value}" for label, value in further_metric_texts(result)))
        texts += [*read_distribution_notes(result), *redirect_notes(result)]
        notes += [f"{one_line(result.name, 40)}: {word}" for word in texts if word]
        notes += filter(None, (first_seconds_line(result), comparison_line(result), monitoring_load_line(result)))
    return notes


def _repeat_statistics_lines(results: Sequence[ScenarioResult]) -> list[str]:
    tables = [table.text() for result in results if (table := repeat_statistics_table(result))]
    about = "95 % confidence: of the mean, by Student's t over the runs"
    return [_REPEATS_LEGEND, "", *tables, about] if tables else []


def peak_throughput_lines(results: Sequence[ScenarioResult]) -> list[str]:
    """Describe the peak read and write throughput, and their ratio for runs with equal users and payload. Only runs
    without think time or a fixed rate count, since either caps throughput on any cluster."""
    built_in = [one for one in results if one.catalogue_name in builtin_names()]
    unpaced = [one for one in built_in if one.rate is None and not by_name(one.catalogue_name).wait_s[1]]
    lines = []
    for kind in ("read", "write"):
        best = max(unpaced, key=lambda result: _successful_rps(result, kind), default=None)
        if best is not None and _successful_rps(best, kind) > 0:
            how = f"{one_line(best.name, 40)}: {_user_count_text(best)} without think time" if best.users else best.name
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
    ]
    if not pairs:
        return []
    read, write = max(pairs, key=lambda pair: _successful_rps(pair[0], "read"))
    ratio = three_digits(_successful_rps(read, "read") / _successful_rps(write, "write"))
    which = f"{one_line(read.name, 40)} to {one_line(write.name, 40)}"
    return [f"reads to writes, {_user_count_text(read)} each, without think time: {ratio} ({which})"]


def _user_count_text(result: ScenarioResult) -> str:
    return f"{result.users} user{plural_s(result.users)}"
