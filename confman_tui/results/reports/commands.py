"""``confman-tui report``: a report on kept runs."""

from __future__ import annotations

import os
import sys
from io import TextIOWrapper
from pathlib import Path

from confman_tui.core.errors import EXIT_OK, UsageError
from confman_tui.results.reports.writing import (
    HTML,
    MARKDOWN,
    STEP_SUMMARY,
    append_summary,
    report_text,
    save,
)
from confman_tui.results.store.run_store import RunStore, StoredRun
from confman_tui.settings import Settings
from confman_tui.settings.setting import PROGRAM, REPORT

_MOST_RUNS = 20
STDOUT = Path("-")


def run_report(settings: Settings) -> tuple[str, int]:
    """Returns the command's text for stdout and its exit code: the path of an HTML report, or the text of any other
    that was not written to a file.

    Raises:
        UsageError: no run is named, or an id fits none or several.
        ResultsError: the report can't be written.
    """
    if not settings.words:
        raise UsageError(f"{PROGRAM} {REPORT} takes the ID of each run to include, or `latest`")
    if len(settings.words) > _MOST_RUNS:
        raise UsageError(f"{PROGRAM} {REPORT} takes at most {_MOST_RUNS} runs, not {len(settings.words)}")
    store = RunStore(settings.output_dir)
    found: dict[str, StoredRun] = {}
    for word in settings.words:
        run = store.find(word)
        found[run.id] = run
    runs = tuple(found.values())
    format = settings.format or HTML
    text = report_text(store, runs, format)
    said = [text.rstrip("\n")]
    if settings.output != STDOUT and (settings.output is not None or format == HTML):
        said = [f"report: {save(text, store, runs, format, settings.output)}"]
    elif isinstance(sys.stdout, TextIOWrapper) and not sys.stdout.isatty():
        sys.stdout.reconfigure(encoding="utf-8", errors=sys.stdout.errors)  # as the document says of itself
    if format == MARKDOWN and append_summary(text, os.environ) and settings.output is not None:
        said.append(f"report: appended to {STEP_SUMMARY}")
    return "\n".join(said), EXIT_OK
