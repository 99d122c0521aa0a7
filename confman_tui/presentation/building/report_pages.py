"""Builds what only a report has: its title, and the overview with which the report on a suite begins."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

import msgspec

from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.numbers import counted
from confman_tui.presentation.building.conditions import caveats_of
from confman_tui.presentation.building.saved import command_of, file_problems_of, saved_page, suite_page
from confman_tui.presentation.page import ResultPage
from confman_tui.results.comparison.model import RunComparison
from confman_tui.results.manifest import Manifest
from confman_tui.results.run_kind import RunKind
from confman_tui.storage.runs.run_data import RunData

_MAX_NAMES_IN_TITLE = 2


class ReportedRun(msgspec.Struct, frozen=True):
    manifest: Manifest
    data: RunData
    """Includes the results of the earlier repeats, but not their samples."""

    @property
    def name(self) -> str:
        result = self.data.result
        return one_line(self.manifest.shown_name if result is None else result.name, 120)

    def page(self) -> ResultPage:
        """Build the run's page. Without results, only the manifest knows which scenario ran."""
        page = saved_page(self.data)
        if self.data.result is None and self.data.kind is RunKind.SCENARIO:
            return replace(page, title=self.name)
        return page


def systems_text(runs: Iterable[Manifest]) -> str:
    """Name what the runs tested, such as ``etcd 3.4.23`` or ``demo Confman``."""
    names = []
    for run in runs:
        cluster = run.cluster
        demo = "demo " if cluster.demo and not cluster.launch else ""
        names.append(one_line(f"{demo}{cluster.system} {cluster.server_version}".strip(), 40))
    systems = list(dict.fromkeys(names))
    return " and ".join(systems) if len(systems) <= _MAX_NAMES_IN_TITLE else counted(len(systems), "system")


def title_of_report(pages: Sequence[ResultPage], runs: Sequence[Manifest]) -> str:
    """Return a title such as ``suite on etcd 3.4.23``. ``pages`` are those of the runs, or only their overview."""
    if not pages:
        return "no run"
    if len(pages) > 1:
        subject = counted(len(pages), "run")
    elif runs and runs[0].kind is RunKind.HUNT:
        subject = "Hunt"  # its page's title describes the whole cluster
    elif pages[0].label:
        subject = f"{pages[0].title} ({pages[0].label})"
    else:
        subject = pages[0].title
    return " on ".join(filter(None, (subject, systems_text(runs))))


def compared_runs(comparisons: Sequence[RunComparison]) -> list[Manifest]:
    runs: list[Manifest] = []
    for comparison in comparisons:
        runs += (*comparison.old.manifests, *comparison.new.manifests)
    return runs


def is_one_suite(runs: Sequence[Manifest]) -> bool:
    """Return whether the runs are of several scenarios, and all of the same suite."""
    suites = {run.suite for run in runs}
    return len(suites) == 1 and all(suites) and len({run.of_scenario for run in runs}) > 1


def without_earlier_repeats(runs: Sequence[ReportedRun]) -> list[ReportedRun]:
    """Leave out each run whose result is a part of a later repeat's. ``runs`` are in the order in which they ran."""
    last_by_group = {run.manifest.group: run for run in runs if run.manifest.group and run.data.result is not None}
    return [run for run in runs if run.data.result is None or last_by_group.get(run.manifest.group, run) is run]


def suite_report_pages(runs: Sequence[ReportedRun]) -> list[ResultPage]:
    """Return the suite's overview, and then a page for each run. ``runs`` are in the order in which they ran.

    Each scenario's graphs over time move from its page to the overview. An earlier repeat keeps its own.
    """
    in_overview = without_earlier_repeats(runs)
    ids_in_overview = {run.data.id for run in in_overview}
    pages = []
    graphs = []
    for run in runs:
        page = run.page()
        if run.data.id in ids_in_overview:
            graphs.append((_heading_of_graphs(run), page.time_graphs))
            page = replace(page, time_graphs=None)
        pages.append(page)
    overview = replace(_suite_overview(in_overview), about=pages[0].about, scenario_graphs=tuple(graphs))
    return [overview, *pages]


def _suite_overview(runs: Sequence[ReportedRun]) -> ResultPage:
    page = suite_page(runs[0].manifest.suite, command_of([run.data for run in runs]))
    label, *other_labels = {run.data.label for run in runs}
    caveats: list[str] = []
    file_problems: list[str] = []
    for run in runs:
        caveats += caveats_of(run.data)
        file_problems += [f"{run.name}: {text}" for text in file_problems_of(run.data)]
    notes = {note.text for note in page.notes}
    return replace(
        page,
        label="" if other_labels else one_line(label, 120),
        file_problems=tuple(file_problems),
        caveats=tuple(text for text in dict.fromkeys((*caveats, *page.caveats)) if text not in notes),
        # If only one scenario has a result, the page is that scenario's: without its row, and with its latency graphs.
        sections=tuple(replace(section, below_tiles=None) for section in page.sections),
        graphs=(),
    )


def _heading_of_graphs(run: ReportedRun) -> str:
    manifest = run.manifest
    words = [run.name]
    if manifest.repeats > 1:
        words.append(f"repeat {manifest.repeat} of {manifest.repeats}")
    if not run.data.complete:
        words.append("cut off")
    return ", ".join(words)
