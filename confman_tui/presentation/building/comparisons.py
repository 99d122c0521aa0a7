"""Builds the page of a comparison of saved runs.

The page begins with the *answer*, one line on whether the change helped, and the *overview*, which has each scenario's
bars. A *brief* page is the short form for a terminal, which shows only each section's ``brief`` table. A *tone* is a
colour by its meaning, such as ``good`` or ``warn``.
"""

from collections.abc import Sequence
from dataclasses import replace

import msgspec

from confman_tui.checks.client_stall import ClientStall
from confman_tui.core.text.cell_width import one_line
from confman_tui.findings.advice import ON_FAILED_RUN, ON_UNLIKE_RUNS, Advice
from confman_tui.presentation.building.comparison_bands import sensitivity_text
from confman_tui.presentation.building.comparison_bars import overview_bars
from confman_tui.presentation.building.headline import TONE_BY_STATE
from confman_tui.presentation.building.remarks import remark_fields
from confman_tui.presentation.graphs.change_bars import BAND_TITLE
from confman_tui.presentation.graphs.of_comparison import comparison_graphs
from confman_tui.presentation.page import NO_TABLE, Badge, Headline, Remark, ResultPage, Section, Table, Tone
from confman_tui.presentation.tables import comparison_notes
from confman_tui.presentation.tables.comparison_overview import TONES, overview_table, unjudged_rows
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.answer import KindOfAnswer, answer_kind, band_edge_text, overall_answer
from confman_tui.results.comparison.code_change import SAME_BUILD, code_text, is_same_build
from confman_tui.results.comparison.comparability import DifferenceKind, differ_in_key_count, differing_properties
from confman_tui.results.comparison.metrics import CLIENT_STALL
from confman_tui.results.comparison.model import ComparisonVerdict, MetricComparison, RunComparison, UncomparedRows
from confman_tui.results.comparison.node_settings import are_same_settings
from confman_tui.results.comparison.row_change import much_worse_changes
from confman_tui.results.comparison.withheld import failing_side
from confman_tui.results.verdict import State, label_of
from confman_tui.settings.setting import PROGRAM

_DIFFERENCE_KIND_LABELS = {
    DifferenceKind.CLUSTER: "cluster",
    DifferenceKind.BUILD: "build",
    DifferenceKind.NODE_SETTING: "setting",
    DifferenceKind.LOAD: "load or measurement",
    DifferenceKind.MINOR: "minor",
}
_CLEAR_VERDICTS = (ComparisonVerdict.WORSE, ComparisonVerdict.BETTER, words.MIXED_ANSWER)
_NOTES_TITLE = "Notes"
GLYPH_BY_TONE: dict[Tone, str] = {"good": "✓", "bad": "✗", "warn": "▲", "plain": "="}


def comparison_page(
    comparisons: Sequence[RunComparison], problems: Sequence[str] = (), *, reset_key: str = "", with_graphs: bool = True
) -> ResultPage:
    """Build the page of the comparisons: the answer, the bars, each scenario's metrics, and then notes and runs.

    ``problems`` say which runs were left out. ``reset_key`` is the dashboard's key that resets the data, if it has one.
    """
    warnings = remark_fields(_comparison_warnings(comparisons, problems, reset_key))["warnings"]
    room_for_notes = max(0, comparison_notes.MAX_BRIEF_NOTES - len(warnings))
    sections = [_overview_section(comparisons, problems, max_notes=room_for_notes)]
    if len(comparisons) > 1:
        sections.append(Section.main(_only_notes(comparison_notes.sides_texts(comparisons))))

    previous_differences = NO_TABLE
    for comparison in comparisons:
        differences = _differing_settings_table(comparison)
        if differences != previous_differences:  # scenarios in a row that differ alike share one table
            sections.append(Section(differences, place="wide"))
            previous_differences = differences
        sections.append(_scenario_section(comparison, is_alone=len(comparisons) == 1, with_graphs=with_graphs))

    sections.append(Section(_only_notes(comparison_notes.full_notes(comparisons), _NOTES_TITLE), place="wide"))
    sections.append(Section(_runs_table(comparisons), place="wide"))
    legend = words.legend_lines(comparisons)
    if _has_verdict(comparisons):  # else the intro has the pointer
        legend.append(comparison_notes.pointer_to_ab(comparisons))
    sections.append(Section(_only_notes(legend), place="wide"))
    head = _answer_headline(comparisons, problems)
    intro = intro_lines(comparisons)
    title = _comparison_title(comparisons)
    return ResultPage(title, head, intro=intro, warnings=warnings, sections=tuple(sections), leads_with_one_table=True)


def intro_lines(comparisons: Sequence[RunComparison], experiment_key: str = "", offer: str = "") -> tuple[str, ...]:
    """Return what follows the answer: what differed, the leading notes and, if no change is clear, how large one
    the runs could show. ``experiment_key`` is the key that starts ``ab``, where there is one. An ``offer`` of an
    experiment on these very builds is the last line, in place of the general advice."""
    code = code_text(comparisons)
    kind = answer_kind(comparisons)
    is_in_answer = code == SAME_BUILD and kind is KindOfAnswer.CHANGE_WITHOUT_CAUSE
    lines = ["" if is_in_answer else code, comparison_notes.differences_text(comparisons)]
    sensitivity = "" if _has_verdict(comparisons) or kind is KindOfAnswer.UNJUDGED else sensitivity_text(comparisons)
    lines += comparison_notes.leading_notes(comparisons)
    if offer:
        lines += [sensitivity, offer]
    elif sensitivity:
        action = f"press {experiment_key}" if experiment_key else f"run `{PROGRAM} ab`"
        lines += [sensitivity, f"{action} to measure smaller ones"]
    return tuple(filter(None, lines))


def _has_verdict(comparisons: Sequence[RunComparison]) -> bool:
    has_lost_writes = any(comparison.new.lost for comparison in comparisons)
    return words.overall_verdict(comparisons) in _CLEAR_VERDICTS or has_lost_writes


def noise_section(comparisons: Sequence[RunComparison]) -> Section:
    """Say why each band is as wide as it is, for the details in a terminal. A report has this below its bars."""
    notes = [f"{BAND_TITLE}: {text}" for text in overview_bars(comparisons).band_notes]
    return Section(_only_notes(notes), place="wide")


def _only_notes(notes: Sequence[str], title: str = "") -> Table:
    return Table(title, heading=(), rows=(), notes=notes)


def details_page(comparisons: Sequence[RunComparison], problems: Sequence[str] = ()) -> ResultPage:
    """Build the `comparison_page` for a reader who comes from the bars: without them, and with their notes first."""
    page = comparison_page(comparisons, problems, with_graphs=False)
    sections = [section for section in page.sections if section.bars is None]
    notes = [*noise_section(comparisons).table.notes, *overview_bars(comparisons).numbers.notes]
    first_section = Section(_only_notes([f"· {text}" for text in notes]), place="wide")
    return replace(page, intro=(), sections=(first_section, *sections))


def overview_page(
    comparisons: Sequence[RunComparison], problems: Sequence[str] = (), *, last_line: str = ""
) -> ResultPage:
    """Build a page of only the answer and the bars, with which `comparison_page` begins too."""
    rows = _overview_section(comparisons, problems, max_notes=0)
    head = _answer_headline(comparisons, problems)
    footer = (last_line,) if last_line else ()
    return ResultPage(
        _comparison_title(comparisons), head, intro=intro_lines(comparisons), sections=(rows,), footer=footer
    )


def _overview_section(comparisons: Sequence[RunComparison], problems: Sequence[str], max_notes: int) -> Section:
    def with_notes(table: Table, notes: Sequence[str]) -> Table:
        return replace(table, notes=[f"· {text}" for text in notes[:max_notes]])

    table = with_notes(overview_table(comparisons, problems), comparison_notes.brief_notes(comparisons))
    bars = overview_bars(comparisons, problems)
    bars = msgspec.structs.replace(bars, numbers=with_notes(bars.numbers, bars.numbers.notes))
    return replace(Section.main(table), bars=bars if bars.bars else None)


def _answer_headline(comparisons: Sequence[RunComparison], problems: Sequence[str]) -> Headline:
    answer = overall_answer(comparisons, problems)
    kind = answer_kind(comparisons)
    if any(comparison.new.lost for comparison in comparisons):
        return Headline(Badge(GLYPH_BY_TONE["bad"], answer, "bad"))
    if kind is KindOfAnswer.UNJUDGED:
        return Headline(Badge("?", answer, "warn"))
    tone = (
        "warn" if kind is KindOfAnswer.CHANGE_WITHOUT_CAUSE else TONES.get(words.overall_verdict(comparisons), "warn")
    )
    if tone != "bad" and (problems or much_worse_changes(comparisons) or any(map(_is_in_doubt, comparisons))):
        tone = "warn"
    return Headline(Badge(GLYPH_BY_TONE[tone], answer, tone))


def _is_in_doubt(comparison: RunComparison) -> bool:
    """Return whether the answer needs a warning: runs failed, the sides are not comparable, clearly more requests
    failed on the new side, or only one side ran on cold nodes."""
    if comparison.failures or comparison.not_comparable or failing_side(comparison.metrics) == "new":
        return True
    # Cold nodes matter only to a significance test. Without one, a verdict needs a change too large for them to cause.
    return comparison.is_tested and comparison.on_new_nodes is not None


def _scenario_section(comparison: RunComparison, *, is_alone: bool, with_graphs: bool) -> Section:
    """Return the section with all metrics of a scenario. A brief page shows it only if the scenario ``is_alone``."""
    notes = comparison_notes.notes_on_method(comparison) if is_alone else [comparison.omitted_metrics_note]
    shown = replace(comparison, name=comparison.title, notes=tuple(notes))
    section = metrics_section(shown, words.side_lines(comparison), with_graphs=with_graphs)
    return section if is_alone else replace(section, brief=NO_TABLE, is_lead_brief=False)


def _comparison_title(comparisons: Sequence[RunComparison]) -> str:
    """Return ``before → after`` if all scenarios have the same two labels."""
    labels = {(comparison.old.label, comparison.new.label) for comparison in comparisons}
    if len(labels) == 1:
        old, new = labels.pop()
        if old and new:
            return one_line(f"{old} → {new}", 200)
    return "Compared"


def _comparison_warnings(comparisons: Sequence[RunComparison], problems: Sequence[str], reset_key: str) -> list[Remark]:
    """Warn of runs that failed, that are not comparable, or that were not compared."""

    def warning(advice: Advice, text: str, scenario: str = "") -> Remark:
        return Remark(advice.label, "warning", text, advice.text, where=scenario if len(comparisons) > 1 else "")

    warnings = []
    on_failure = _advice_on_failed_run(comparisons)
    for comparison in comparisons:
        warnings += [warning(on_failure, text, comparison.title) for text in comparison.failures]
    for comparison in comparisons:
        if comparison.not_comparable:
            warnings.append(warning(ON_UNLIKE_RUNS, _not_comparable_text(comparison, reset_key), comparison.title))
    only_label = replace(ON_UNLIKE_RUNS, text="")  # each problem has its own remedy
    for problem in problems:
        # a scenario that only one side ran has a row in the overview that says so
        is_said_by_its_rows = isinstance(problem, UncomparedRows) and problem.is_one_sided
        if not is_said_by_its_rows:
            warnings.append(warning(only_label, problem))
    return warnings


def _not_comparable_text(comparison: RunComparison, reset_key: str) -> str:
    text = f"{words.NOT_COMPARABLE_WARNING}: {'; '.join(comparison.not_comparable)}"
    data_sets = {(run.tier, run.workload) for run in (*comparison.old.manifests, *comparison.new.manifests)}
    if reset_key and len(data_sets) == 1 and differ_in_key_count(comparison.old, comparison.new):
        return f"{text}; before a run, {reset_key} on the dashboard resets the data to the seeded keys"
    return text


def _advice_on_failed_run(comparisons: Sequence[RunComparison]) -> Advice:
    for comparison in comparisons:
        for run in (*comparison.new.manifests, *comparison.old.manifests):
            if run.metrics.state == State.FAILED:
                return replace(ON_FAILED_RUN, text=f"`confman-tui runs show {run.id}` says why")
    return ON_FAILED_RUN


def _is_negligible_stall(row: MetricComparison) -> bool:
    """Return whether the row has only the slowest requests of runs without a stall, and no verdict rests on it."""
    if row.metric.name != CLIENT_STALL.name or row.verdict in (ComparisonVerdict.BETTER, ComparisonVerdict.WORSE):
        return False
    return all(ClientStall(seconds, 0).is_negligible for seconds in (*row.old_values, *row.new_values))


def metrics_section(comparison: RunComparison, about: Sequence[str] = (), *, with_graphs: bool) -> Section:
    """Tabulate each metric's change, without the columns that would say nothing in any row."""
    comparison = replace(comparison, metrics=tuple(row for row in comparison.metrics if not _is_negligible_stall(row)))
    rows = []
    for row in comparison.metrics:
        old, new = words.value_texts(row)
        verdict = _verdict_cell(row, comparison)
        rows.append(
            (words.metric_title(row.metric), old, new, words.change_text(row), words.interval_text(row), verdict)
        )
    tones = [TONES.get(row.verdict, "plain") for row in comparison.metrics]
    for name, old, new in unjudged_rows([comparison]):
        rows.append((name, old, new, "", "", ""))
        tones.append("plain")
    table = Table(
        comparison.name,
        ("metric", *comparison.side_names, "change", "95 % interval", "verdict"),
        rows,
        comparison.notes,
        tones=tones,
        optional_columns=("95 % interval", *comparison.side_names),
    )
    if not comparison.is_tested:
        table = table.without_column("95 % interval")
    if words.is_undecided(comparison) and not any(row.ratio for row in comparison.metrics):
        table = table.without_column("verdict")
    lead = (words.summary_line(comparison, with_changes=False), *about)
    graphs = tuple(comparison_graphs(comparison)) if with_graphs else ()
    return Section(table, brief=table, place="wide", lead=lead, graphs=graphs)


def _verdict_cell(row: MetricComparison, comparison: RunComparison) -> str:
    """Return the row's verdict or, for a change inside the noise band, the factor that a verdict would need."""
    if row.ratio and not row.ratio.is_large:
        return f"within the noise of {band_edge_text(row.ratio.needed)}"
    # if all rows are undecided for the same reason, the line above the table gives it
    return "" if words.is_undecided(comparison) else str(row.verdict)


def _differing_settings_table(comparison: RunComparison) -> Table:
    rows = []
    tones: list[Tone] = []
    for kind, name, old, new in differing_properties(comparison.old.manifests, comparison.new.manifests):
        rows.append((name, old, new, _DIFFERENCE_KIND_LABELS[kind]))
        tones.append("warn" if kind is DifferenceKind.LOAD else "plain")
    return Table(
        "What differed",
        heading=("", "old", "new", "kind") if rows else (),
        rows=rows,
        notes=[] if rows else [_nothing_differed_text(comparison)],
        texts=4,
        tones=tones,
        optional_columns=("kind",),
        long_columns=("new", "old"),
    )


def _nothing_differed_text(comparison: RunComparison) -> str:
    """Say what the table's silence does not cover."""
    sides = (comparison.old.manifests, comparison.new.manifests)
    are_same = are_same_settings(*sides)
    if are_same is False:
        return "A text among the nodes' settings."
    answers = {"build": is_same_build(*sides), "settings": are_same}
    unknown = " and ".join(name for name, is_same in answers.items() if is_same is None)
    return f"Nothing that was recorded. Unknown: the nodes' {unknown}." if unknown else "Nothing that was recorded."


def _runs_table(comparisons: Sequence[RunComparison]) -> Table:
    """List each compared run once, with its own verdict."""
    side_and_metrics_by_id = {}
    for comparison in comparisons:
        for side_name, side in (("old", comparison.old), ("new", comparison.new)):
            for run in side.manifests:
                side_and_metrics_by_id[run.id] = (side_name, run.metrics)

    tone_by_state = {state.value: tone for state, tone in TONE_BY_STATE.items() if tone != "good"}
    rows = []
    tones: list[Tone] = []
    for run_id, (side_name, metrics) in side_and_metrics_by_id.items():
        causes = ", ".join(metrics.label(reason) for reason in metrics.reasons)
        rows.append((run_id, side_name, label_of(metrics.state), causes))
        tones.append(tone_by_state.get(metrics.state, "plain"))
    return Table(
        "Runs",
        ("run", "side", "verdict", "cause"),
        rows,
        texts=4,
        tones=tones,
        optional_columns=("side",),
        long_columns=("cause", "verdict"),
    )
