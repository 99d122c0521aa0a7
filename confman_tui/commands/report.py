"""``confman-tui report``: writes a report on saved runs."""

import os
import sys
from collections.abc import Sequence
from io import TextIOWrapper
from pathlib import Path

from confman_tui.commands.compare import SIDE_SEPARATOR, sides_of
from confman_tui.commands.report_files import (
    HTML,
    JUNIT,
    MARKDOWN,
    STEP_SUMMARY_VARIABLE,
    append_github_summary,
    render_comparison,
    report_text,
    save_report_text,
)
from confman_tui.core.errors import EXIT_OK, UsageError
from confman_tui.settings import Settings
from confman_tui.settings.command_table import REPORT
from confman_tui.settings.setting import PROGRAM
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.run_store import RunStore, StoredRun

_MAX_RUNS_PER_REPORT = 20
STDOUT_PATH = Path("-")


def run_report(settings: Settings) -> tuple[str, int]:
    """Return the text for stdout (the report, or its path if saved) and the exit code. Raises UsageError."""
    if not settings.words:
        raise UsageError(f"{PROGRAM} {REPORT} takes runs (an ID, `latest` or a directory each), or two labels as A..B")
    if len(settings.words) > _MAX_RUNS_PER_REPORT:
        raise UsageError(f"{PROGRAM} {REPORT} takes at most {_MAX_RUNS_PER_REPORT} runs, not {len(settings.words)}")
    store = RunStore(settings.output_dir)
    format = settings.format or HTML
    if _is_comparison_request(store, settings.words):
        old, new = sides_of(store, settings.words)
        runs = (*old, *new)
        if format == JUNIT:
            raise UsageError(f"a comparison is written as {HTML} or {MARKDOWN}; for CI, use `compare --fail-on worse`")
        comparisons, problems = compare_all(old, new, anyway=settings.anyway)
        text = render_comparison(comparisons, [*problems, *map(str, store.problems)], format)
    else:
        named = (run for word in settings.words for run in _runs_to_report(store, word))
        runs = tuple({run.folder.resolve(): run for run in named}.values())
        text = report_text(store, runs, format, anyway=settings.anyway, verbose=settings.verbose)
    lines = [text.rstrip("\n")]
    if settings.output != STDOUT_PATH and (settings.output is not None or format == HTML):
        lines = [f"report: {save_report_text(text, store, runs, format, settings.output, _print_kept_path)}"]
    elif isinstance(sys.stdout, TextIOWrapper) and not sys.stdout.isatty():
        sys.stdout.reconfigure(encoding="utf-8", errors=sys.stdout.errors)  # as the document says of itself
    if format == MARKDOWN and append_github_summary(text, os.environ) and settings.output is not None:
        lines.append(f"report: appended to {STEP_SUMMARY_VARIABLE}")
    return "\n".join(lines), EXIT_OK


def _runs_to_report(store: RunStore, reference: str) -> tuple[StoredRun, ...]:
    """Return the named run, or each scenario of a suite. The page of a last repeat includes the earlier ones."""
    suite = store.find_suite(reference)
    return (store.find(reference),) if suite is None else store.stored(suite.last_repeats.values())


def _print_kept_path(path: Path) -> None:
    """Print to stderr, because scripts read the new report's path from stdout."""
    sys.stderr.write(f"the earlier report is now {path}\n")


def _is_comparison_request(store: RunStore, args: Sequence[str]) -> bool:
    """Return whether the arguments are two labels or ``A..B``, as opposed to a path such as ``../run``."""
    if len(args) == 2:
        return all(map(store.runs_with_label, args))
    return len(args) == 1 and SIDE_SEPARATOR in args[0] and not os.path.isdir(args[0])  # noqa: PTH112 (Path raises for a long name)
