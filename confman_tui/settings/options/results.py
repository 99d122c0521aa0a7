"""Settings for saving, listing, comparing and reporting results."""
# ruff: noqa: RUF009 (the calls make dataclass fields, not defaults)

from dataclasses import dataclass
from functools import partial
from pathlib import Path

from confman_tui.settings import values
from confman_tui.settings.command_table import (
    BENCH_ONLY,
    BENCH_OR_DRILL,
    CHECK,
    COMPARE,
    EXPORT,
    EXPORT_FORMATS,
    LOAD_COMMANDS,
    LOAD_OR_WATCH,
    POLLING_COMMANDS,
    REPLAY,
    REPORT,
    REPORT_FORMATS,
    RUNS,
    SAVED_RUN_COMMANDS,
)
from confman_tui.settings.setting import setting

DEFAULT_OUTPUT_DIR = "results"
_FORMAT_BY_SUFFIX = {
    ".html": "html",
    ".htm": "html",
    ".md": "markdown",
    ".markdown": "markdown",
    ".xml": "junit",
    ".cast": "asciicast",
    ".jsonl": "history",
    ".ndjson": "history",
}


def format_of_file(path: Path) -> str | None:
    """Return the format of ``report`` or ``export`` that a file's name stands for."""
    return _FORMAT_BY_SUFFIX.get(path.suffix.lower())


def _parse_report(text: str) -> str:
    """Parse a report's format, or a file whose name tells it."""
    if "." not in text:
        return values.choice(REPORT_FORMATS)(text)
    if format_of_file(path := values.parse_file_path(text)) not in REPORT_FORMATS:
        raise ValueError(f"{values.quote_input(text)} tells no format; a report's name ends in .html, .md or .xml")
    return str(path)


_option = partial(setting, "results")


@dataclass(frozen=True, kw_only=True)
class ResultOptions:
    """``reports`` are the formats written after each run; ``format`` and ``output`` are for ``report`` and ``export``.
    ``full_history`` is Locust's ``--csv-full-history``. ``results_only`` prints the latest results and runs nothing."""

    output_dir: Path = _option(
        "--output-dir DIR",
        LOAD_OR_WATCH | SAVED_RUN_COMMANDS,
        "results directory; saved runs are in its runs/",
        values.parse_folder_path,
        DEFAULT_OUTPUT_DIR,
    )
    since: float | None = _option(
        "--since TIME",
        frozenset({RUNS}),
        "only runs started since then: 2h, 7d, 2026-11-24 or 2026-11-24T13:30",
        values.parse_past_time,
        flag_only=True,
    )
    """List only runs started after this time, in seconds since the epoch; None: all runs."""
    reports: tuple[str, ...] = _option(
        "--report FORMAT|FILE",
        LOAD_COMMANDS,
        "headless: write a report into each run's directory (repeatable): html, markdown or junit; or one of all runs "
        "to a FILE named .html, .md or .xml. Markdown is also appended to $GITHUB_STEP_SUMMARY",
        _parse_report,
        many=True,
        listed=True,
    )
    listen: tuple[str, int] | None = _option(
        "--listen HOST:PORT",
        LOAD_OR_WATCH,
        "serve live metrics of the load and the cluster for Prometheus at this address, such as 127.0.0.1:9464",
        values.address(0),
    )
    format: str | None = _option(
        "--format FORMAT",
        frozenset({REPORT, EXPORT}),
        "report format: html, markdown or junit (default: by the name of --output, else html)",
        values.choice((*REPORT_FORMATS, *EXPORT_FORMATS)),
        flag_only=True,
    )
    output: Path | None = _option(
        "--output FILE",
        frozenset({REPORT, EXPORT}),
        "file to write, or - for stdout (default: HTML into the run's directory, other formats to stdout)",
        values.parse_file_path,
        short="-o",
        flag_only=True,
    )
    keep: int | None = _option(
        "--keep N",
        frozenset({RUNS}),
        "prune: how many of the newest runs to keep",
        values.integer_parser(0, 1_000_000),
        flag_only=True,
    )
    anyway: bool = _option(
        "--anyway",
        frozenset({COMPARE, REPORT}),
        "compare runs even if the load or the measurement differs (machine, users …), and list the differences",
        flag_only=True,
    )
    fail_on: str | None = _option(
        "--fail-on WHAT",
        frozenset({COMPARE}),
        "worse: exit with 8 if any metric is worse",
        values.choice(("worse",)),
        flag_only=True,
    )
    """``worse`` makes ``compare`` exit with 8 if any metric is worse; None: no verdict fails the command."""
    markdown: bool = _option("--markdown", frozenset({COMPARE}), "print the comparison as Markdown", flag_only=True)
    full_history: bool = _option(
        "--full-history",
        BENCH_OR_DRILL,
        "add per-second rows for reads and writes to _stats_history.csv, like `locust --csv-full-history`",
    )
    results_only: bool = _option(
        "--results-only",
        BENCH_ONLY,
        "print the latest results in --output-dir and exit; needs no cluster",
        flag_only=True,
    )
    verbose: bool = _option(
        "--verbose",
        LOAD_OR_WATCH | {RUNS, COMPARE, REPORT, REPLAY},
        "add this program's own diagnostics to a result; headless: also the log, method notes and details",
    )
    json: bool = _option("--json", POLLING_COMMANDS | {RUNS, COMPARE, CHECK}, "print the result as JSON on stdout")
