"""``confman-tui compare``: finds the runs of both sides, compares them, and prints the result."""

import json
import sys
from collections.abc import Sequence
from dataclasses import replace

from confman_tui.core.errors import (
    EXIT_INCONCLUSIVE,
    EXIT_OK,
    EXIT_REGRESSION,
    EXIT_USAGE,
    ExitReason,
    UsageError,
    exit_code_of,
)
from confman_tui.presentation.building.comparisons import comparison_page, noise_section, overview_page
from confman_tui.presentation.page import ResultPage
from confman_tui.presentation.renderers.markdown import render_markdown
from confman_tui.presentation.renderers.plain_text import render_text
from confman_tui.presentation.tables.comparison_notes import sides_title
from confman_tui.presentation.tables.terminal import terminal_of
from confman_tui.results.comparison.documents import comparisons_document
from confman_tui.results.comparison.model import ComparisonVerdict, RunComparison
from confman_tui.results.comparison.text import worse_metrics_text
from confman_tui.settings import Settings
from confman_tui.settings.command_table import COMPARE
from confman_tui.settings.setting import PROGRAM
from confman_tui.storage.runs.baseline import NoBaselineError, compare_with_baseline, with_its_group
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.run_store import RunStore, StoredRun, is_in_progress

SIDE_SEPARATOR = ".."
_USAGE = f"{PROGRAM} {COMPARE} takes two runs, suites or labels, as A B or A{SIDE_SEPARATOR}B"
_INCONCLUSIVE_TEXTS = {
    ComparisonVerdict.RULES_DIFFER: "a metric of {} was measured differently; measure both sides with one version",
    ComparisonVerdict.TRAILS_DIFFER: "a metric of {} was not checked, because the audit trails differ",
}
_UNCHECKED_WARNINGS = {
    ComparisonVerdict.TOO_FEW: "too few runs to check every metric of {}",
    ComparisonVerdict.NOT_SEPARATED: "the changes in {} are not separated from drift, so only a large one would fail",
    ComparisonVerdict.KEYS_DIFFER: "the key counts differ in {}, so only a large change would fail",
    ComparisonVerdict.FAILURES_DIFFER: "the speed of {} was not checked, because one side had more failed requests",
    ComparisonVerdict.LOWER_BOUND: "a metric of {} was not checked, because it is only a lower bound",
}


def run_compare(settings: Settings) -> tuple[str, int]:
    """Return (text for stdout, exit code), and print the reasons for a non-zero code to stderr. Raises UsageError."""
    store = RunStore(settings.output_dir)
    if settings.json and settings.markdown:
        raise UsageError("--json and --markdown are mutually exclusive")
    comparisons: Sequence[RunComparison]
    problems: Sequence[str]
    if settings.words:
        comparisons, problems = compare_all(*sides_of(store, settings.words), anyway=settings.anyway)
    else:
        comparisons, problems = _compare_newest(store, anyway=settings.anyway)
    for problem in store.problems:
        _print_error(problem)
    if settings.json:
        text = json.dumps(comparisons_document(comparisons, problems), indent=2)
    elif settings.markdown:
        text = render_markdown([comparison_page(comparisons, problems, with_graphs=False)]).rstrip()
    else:
        page = comparison_page(comparisons, problems, with_graphs=False)
        if settings.verbose:
            overview, *details = page.sections
            page = replace(page, sections=(overview, noise_section(comparisons), *details))
        else:
            page = replace(page.brief(""), footer=("all metrics and notes: --verbose",))
        text = render_text([page], terminal_of(sys.stdout))
    # rows that are missing from suites that we chose ourselves are no mistake of the user's
    code_of_problems = EXIT_USAGE if settings.words else EXIT_OK
    reasons = [ExitReason(code_of_problems, problem) for problem in problems]
    if settings.fail_on == "worse":
        reasons += regression_reasons(comparisons)
    for reason in reasons:
        _print_error(f"{reason.text} (exit code {reason.code})" if reason.code else reason.text)
    return text, exit_code_of(reasons)


def _compare_newest(store: RunStore, *, anyway: bool) -> tuple[Sequence[RunComparison], Sequence[str]]:
    """Compare the newest run or suite that has ended with its baseline. A series stands for its steps. A watch, an
    experiment and a hunt have no baseline, and don't count."""
    saved = store.stored(store.runs()) if store.output_dir.exists() else ()
    for run in saved:
        kind = run.manifest.kind
        if run.manifest.parent or not (kind.has_own_load or kind.has_steps):
            continue
        own = with_its_group(run, saved)
        name = run.manifest.suite or run.id
        if any(is_in_progress(member.manifest) for member in own):
            if run.id == own[-1].id:
                _print_error(f"{name} is in progress, and is passed over")
            continue
        try:
            compared = compare_with_baseline(own, saved, anyway=anyway)
        except NoBaselineError as error:
            raise UsageError(f"the newest is {name}. {error} {_USAGE}") from error
        return compared.comparisons, compared.problems
    raise UsageError(f"no run that has ended is saved in {store.output_dir}; {_USAGE}")


def overview_of_suite(store: RunStore, run_id: str) -> ResultPage | None:
    """Compare the suite of this run as ``C`` does. Since nobody asked for it, return None if the run is in no suite, if
    that fails, or if the baseline measured another cluster."""
    try:
        saved = store.stored(store.runs())
        run = next((run for run in saved if run.id == run_id and run.manifest.suite), None)
        if run is None:
            return None
        compared = compare_with_baseline(with_its_group(run, saved), saved)
    except UsageError, OSError:
        return None
    if len({run.manifest.cluster.name for run in compared.runs}) > 1:
        return None
    sides = f"suites: {sides_title(compared.comparisons)}"
    return overview_page(compared.comparisons, compared.problems, last_line=sides)


def regression_reasons(comparisons: Sequence[RunComparison]) -> list[ExitReason]:
    """Return what ``--fail-on worse`` makes of the comparisons: a failure, or warnings of what it could not check. A
    metric that was measured differently, or on another audit trail, could be worse by any amount, so then the
    comparison is inconclusive."""
    if worse := worse_metrics_text(comparisons):
        return [ExitReason(EXIT_REGRESSION, f"worse: {worse}")]
    reasons = []
    for code, texts in ((EXIT_INCONCLUSIVE, _INCONCLUSIVE_TEXTS), (EXIT_OK, _UNCHECKED_WARNINGS)):
        for verdict, text in texts.items():
            if names := _titles_with(verdict, comparisons):
                reasons.append(ExitReason(code, f"--fail-on worse: {text.format(names)}"))
    return reasons


def _titles_with(verdict: ComparisonVerdict, comparisons: Sequence[RunComparison]) -> str:
    return ", ".join(comparison.title for comparison in comparisons if comparison.metrics_with_verdict(verdict))


def _print_error(text: str) -> None:
    sys.stderr.write(f"{PROGRAM}: {text}\n")


def sides_of(store: RunStore, args: Sequence[str]) -> tuple[tuple[StoredRun, ...], tuple[StoredRun, ...]]:
    """Return the old and the new runs that ``A B`` or ``A..B`` names; raises UsageError."""
    if len(args) == 2:
        return _find_by_id_or_label(store, args[0]), _find_by_id_or_label(store, args[1])
    if len(args) != 1 or SIDE_SEPARATOR not in args[0]:
        raise UsageError(_USAGE)
    # a label may itself contain two dots: use the first split for which both sides exist
    word = args[0]
    problems = []
    for at in range(len(word) - 1):
        if word[at : at + 2] == SIDE_SEPARATOR:
            try:
                old = _find_by_id_or_label(store, word[:at], label_first=True)
                return old, _find_by_id_or_label(store, word[at + 2 :], label_first=True)
            except UsageError as error:
                problems.append(error)
    raise problems[0]


def _find_by_id_or_label(store: RunStore, text: str, *, label_first: bool = False) -> tuple[StoredRun, ...]:
    if not text:
        raise UsageError(_USAGE)
    labelled = store.runs_with_label(text) if store.output_dir.exists() else ()  # a directory needs no output folder
    if labelled and label_first:
        return labelled
    try:
        return (store.find(text),)
    except UsageError as error:
        if labelled:
            return labelled
        if (suite := store.find_suite(text)) is not None:
            return store.stored(suite.runs)
        raise UsageError(f"{error}; no run has such a label either") from None
