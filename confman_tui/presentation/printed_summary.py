"""Builds the summary that a headless run prints to a pipe: verdict, table, checks, warnings and output folder."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from confman_tui.core.errors import ExitReason
from confman_tui.presentation.headline import headline, overall_headline, verdict_prefix
from confman_tui.presentation.tables.drill_table import drill_table
from confman_tui.presentation.tables.result_notes import etcd_protocol_notes, system_caveat_lines
from confman_tui.presentation.tables.results_table import results_table
from confman_tui.presentation.tables.series_table import series_summary_text
from confman_tui.presentation.tables.terminal import Terminal
from confman_tui.results.formatting import one_line, wrap_for_terminal
from confman_tui.results.model import DrillEnded, RunSeries, ScenarioResult
from confman_tui.results.verdict import verdict_from_reasons, verdict_of


class CommandOutput(NamedTuple):
    """A headless command's result. ``document`` builds its JSON and ``summary`` its text, both on demand."""

    document: Callable[[], dict[str, Any]]
    summary: Callable[[], str]
    runs: Sequence[ScenarioResult] = ()
    on_terminal: Callable[[Terminal], str] | None = None
    """Builds the text for a terminal, if that differs from ``summary``."""


def runs_summary(
    results: Sequence[ScenarioResult], series: Sequence[RunSeries], reasons: Sequence[ExitReason] = (), *, verbose: bool
) -> str:
    """Return the summary of scenarios and series. ``reasons`` are failures and warnings that belong to no run."""
    several = len(results) + len(series) > 1
    verdicts = [overall_headline(results, reasons)] if results else _outside_failure_lines(series, reasons)
    verdicts += [headline(one, ", ".join(one.scenarios) if several else "") for one in series]
    if verbose and len(results) > 1:
        verdicts += [headline(one, one.name) for one in results]
    tables = [results_table(results, verbose=verbose)] if results else []
    tables += [series_summary_text(one, verbose=verbose) for one in series]
    runs = [*results, *(run for one in series for run in one.results)]
    blocks = ["\n".join(map(wrap_for_terminal, verdicts)), *tables]
    # a capacity search ends with its result
    blocks[0 if series and series[-1].capacity else -1] += _footer(runs, verbose=verbose)
    return "\n\n".join(blocks)


def drill_summary(drill: DrillEnded, load_result: ScenarioResult | None, *, verbose: bool) -> str:
    loads = [load_result] if load_result is not None else []
    lines = [
        wrap_for_terminal(headline(drill)),
        "",
        drill_table(drill),
        *map(wrap_for_terminal, system_caveat_lines(loads, verbose=verbose)),
    ]
    return "\n".join(lines) + _footer(loads, verbose=verbose)


def _outside_failure_lines(series: Sequence[RunSeries], other_reasons: Sequence[ExitReason]) -> list[str]:
    """Return a verdict line for ``other_reasons`` whose exit code no series has; empty if none is a failure."""
    known = {reason.code for one in series for reason in verdict_of(one).reasons}
    verdict = verdict_from_reasons(reason for reason in other_reasons if reason.code not in known)
    return [f"{verdict_prefix(verdict)}: results so far"] if verdict.exit_code else []


def _footer(runs: Sequence[ScenarioResult], *, verbose: bool) -> str:
    return f"\n{line}" if (line := footer_line(runs, verbose=verbose)) else ""


def footer_line(runs: Sequence[ScenarioResult], *, verbose: bool) -> str:
    """Return the summary's last line, with the output folder. It is never wrapped, so that the path can be copied."""
    if not runs:
        return ""
    last = runs[-1]
    folders = [Path(file).parent for run in runs for file in run.files]
    parts = [f"files in {one_line(str(min(folders, key=lambda one: len(one.parts))), 400)}/"] if folders else []
    if not verbose:
        parts.append(f"tier {one_line(last.tier, 20)}")
        parts += etcd_protocol_notes(runs)
        parts += [] if last.fsync is None else [f"demo cluster {'with' if last.fsync else 'without'} fsync"]
        parts.append("details: --verbose")
    return " · ".join(parts)
