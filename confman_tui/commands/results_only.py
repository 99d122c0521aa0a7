"""Reads and formats the results in an output folder without running anything, for ``--results-only``."""

import json
import sys
from itertools import groupby
from pathlib import Path
from typing import Any

import msgspec

from confman_tui.core.errors import ResultsError
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.tiers import TIERS, split_tier_prefix
from confman_tui.presentation.building.command_pages import led_by_verdict
from confman_tui.presentation.building.result_kinds import page_of
from confman_tui.presentation.building.run_pages import scenarios_page
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.terminal import terminal_of
from confman_tui.results.command import CommandResult
from confman_tui.results.model import ScenarioResult
from confman_tui.results.series import RunSeries
from confman_tui.settings import scenarios
from confman_tui.storage.files.locust_stats import STATS_FILE_SUFFIX, read_stats
from confman_tui.storage.files.output_folder import os_error_text, reporting_errors
from confman_tui.storage.files.published import is_as_published
from confman_tui.storage.files.series_files import SERIES_SUFFIXES, series_document
from confman_tui.storage.files.summary import json_document
from confman_tui.storage.runs.result_files import read_series, read_summary

_SUMMARY_SUFFIX = "_summary.json"


class FolderResults(msgspec.Struct, frozen=True):
    results: tuple[ScenarioResult, ...]
    """Sorted by tier (the size of the seeded data set), then in the order in which the scenarios are listed."""
    cluster: dict[str, Any]
    """Nodes, leader and term of the newest summary; empty when there is none."""
    problems: tuple[str, ...]
    """One error message for each file that could not be read."""
    series: tuple[RunSeries, ...]


def load(directory: Path) -> FolderResults:
    """Read each scenario's summary or Locust's statistics, whichever is of the later run, skipping damaged files.
    Raises ResultsError."""
    try:
        files = [entry.name for entry in directory.iterdir() if entry.is_file()]
    except FileNotFoundError as error:
        raise ResultsError(f"--output-dir: there is no folder {directory}") from error
    except NotADirectoryError as error:
        raise ResultsError(f"--output-dir: {directory} is a file; it must be a folder") from error
    except OSError as error:
        raise ResultsError(f"--output-dir: {directory} can't be read: {os_error_text(error)}") from error
    # hidden files are incomplete
    names = sorted(name for name in files if not name.startswith("."))
    problems: list[str] = []
    results: dict[tuple[str, str], ScenarioResult] = {}
    summary_paths: dict[tuple[str, str], Path] = {}
    series: list[RunSeries] = []
    newest = float("-inf")
    cluster = {}
    for name in names:
        if name.endswith(_SUMMARY_SUFFIX):
            with reporting_errors(problems.append):
                result, document = read_summary(directory / name)
                results[result.tier, result.name] = result
                summary_paths[result.tier, result.name] = directory / name
                if result.outcome.ended > newest and isinstance(document.get("cluster"), dict):
                    newest = result.outcome.ended
                    cluster = document["cluster"]
    for name in names:
        which = _tier_and_scenario(name)
        if which is not None and (which not in results or _was_replaced(directory / name, summary_paths[which])):
            with reporting_errors(problems.append):
                of_locust = read_stats(directory / name, *which)
                # a spreadsheet that saves our own file again makes no new run of it
                if which not in results or of_locust.outcome.requests != results[which].outcome.requests:
                    results[which] = of_locust
    for name in names:
        if name.endswith(SERIES_SUFFIXES):
            with reporting_errors(problems.append):
                series.append(read_series(directory / name))
    ordered = sorted(results.values(), key=_sort_key)
    return FolderResults(tuple(ordered), cluster, tuple(problems), tuple(series))


def _was_replaced(stats: Path, summary: Path) -> bool:
    """Return whether another program has written the statistics after our summary, as ``run_benchmark.py`` does."""
    try:
        return stats.stat().st_mtime > summary.stat().st_mtime and not is_as_published(stats)
    except OSError:
        return False


def _tier_and_scenario(name: str) -> tuple[str, str] | None:
    """Parse a name such as ``small-write-1u_stats.csv``; None for other files."""
    found = split_tier_prefix(name.removesuffix(STATS_FILE_SUFFIX))
    return found if name.endswith(STATS_FILE_SUFFIX) and found is not None and found[1] else None


def _sort_key(result: ScenarioResult) -> tuple[int, str, int, str]:
    tiers = tuple(TIERS)
    tier = tiers.index(result.tier) if result.tier in tiers else len(tiers)
    known = scenarios.builtin_names()
    return (
        tier,
        result.tier,
        known.index(result.catalogue_name) if result.catalogue_name in known else len(known),
        result.name,
    )


def results_only(directory: Path, *, as_json: bool = False, verbose: bool = False) -> str:
    """Return the folder's results as a table or JSON. Raises ResultsError if no result can be read."""
    loaded = load(directory)
    if not (loaded.results or loaded.series):
        if loaded.problems:
            raise ResultsError(f"no results can be read: {'; '.join(loaded.problems)}")
        raise ResultsError(
            f"--output-dir: {directory} holds no results; a run with --headless or in the dashboard creates some"
        )
    if as_json:
        tiers = {result.tier for result in loaded.results} | {series.tier for series in loaded.series}
        tier = tiers.pop() if len(tiers) == 1 else None
        documents = list(map(series_document, loaded.series))
        document = json_document(loaded.cluster, tier, loaded.results, loaded.problems, documents)
        return json.dumps(document, indent=2)
    command = CommandResult((*loaded.results, *loaded.series))
    pages = [scenarios_page(list(group)) for _, group in groupby(loaded.results, key=lambda result: result.tier)]
    pages = led_by_verdict(command, [*pages, *map(page_of, loaded.series)])
    if not verbose:
        pages = [page.without_diagnostics().folded("--verbose") for page in pages]
    text = render_text(pages, terminal_of(sys.stdout))
    return "\n".join([text, *(one_line(problem, 300) for problem in loaded.problems)])
