"""Builds the page of an experiment."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain

from confman_tui.core.errors import EXIT_INTERRUPTED, EXIT_OK, EXIT_REGRESSION
from confman_tui.core.text.cell_width import one_line
from confman_tui.core.text.shell_line import shell_line
from confman_tui.features.ab.answer import UNDECIDED, is_in_answer, sample_reasons_of
from confman_tui.features.ab.model import Experiment, ExperimentSample
from confman_tui.features.ab.result import ExperimentResult
from confman_tui.features.ab.words import (
    LEGEND,
    doubt_text,
    method_text,
    pairs_text,
    retaken_text,
    sample_counts_text,
    sample_reason_text,
    unread_variable_text,
    verdict_text,
)
from confman_tui.presentation.building.checks import expected_reads_text
from confman_tui.presentation.building.ci_cases import cases_of_failures
from confman_tui.presentation.building.comparisons import GLYPH_BY_TONE, metrics_section
from confman_tui.presentation.building.next_steps import kind_and_advice
from confman_tui.presentation.building.remarks import RemarkContext, remark_fields, remarks_of
from confman_tui.presentation.building.repeat_needs import repeat_additions
from confman_tui.presentation.page import (
    Badge,
    Headline,
    NoteWeight,
    Remark,
    ResultPage,
    Section,
    Table,
    TestCase,
    Tone,
)
from confman_tui.presentation.tables.example_table import example_table
from confman_tui.results.comparison import text as words
from confman_tui.results.comparison.metrics import OVERALL_LATENCIES, READ_LATENCIES, WRITE_LATENCIES
from confman_tui.results.comparison.model import MetricComparison, RunComparison
from confman_tui.results.headline_metric import HeadlineMetric, HeadlineTopic
from confman_tui.results.verdict import verdict_from_reasons
from confman_tui.results.verdict_reason import VerdictReason


def _headline(badge: Badge, clauses: Sequence[str]) -> Headline:
    phrases = tuple(HeadlineMetric(HeadlineTopic.OTHER, clause) for clause in clauses)
    return Headline(badge, ", ".join(clauses), phrases=phrases)


def experiment_page(result: ExperimentResult, with_histograms: Sequence[RunComparison] = ()) -> ResultPage:
    """Build an experiment's page. It has latency graphs if its comparisons are given ``with_histograms``."""
    experiment = result.experiment
    reasons = verdict_from_reasons((*experiment.troubles, *result.sample_reasons), experiment.violation_counts).reasons
    warnings = list(_remarks_with_examples(reasons, experiment))

    comparisons = [_without_stray_percentiles(comparison) for comparison in with_histograms or result.comparisons]
    sections = [metrics_section(comparison, with_graphs=bool(with_histograms)) for comparison in comparisons]
    if len(experiment.loads) == 1:  # the first line has this load's answer
        sections = [replace(section, lead=()) for section in sections]
    sections.append(Section.main(Table("", (), (), notes=result.identity_lines())))
    sections.append(Section(_samples_table(result), place="wide"))
    caveats = [method_text(experiment)]
    if any(comparison.is_tested for comparison in comparisons):
        caveats.append(LEGEND)

    failed_samples = _first_failed_samples(experiment)
    return ResultPage(
        one_line(f"Experiment: {', '.join(load.name for load in experiment.loads)}", 200),
        _experiment_headline(result, has_warnings=bool(warnings)),
        **remark_fields([*warnings, *_notes(result)]),
        repeat_commands=tuple(dict.fromkeys(shell_line(sample.reproduce) for sample in failed_samples)),
        repeat_additions=repeat_additions(chain.from_iterable(sample.reproduce_needs for sample in failed_samples)),
        repeat_title="To repeat a sample that failed",
        sections=tuple(sections),
        caveats=tuple(caveats),
        id=one_line(experiment.run_id, 120),
        test_cases=_experiment_cases(result),
        properties=(("answer", result.answer),),
    )


def _without_stray_percentiles(comparison: RunComparison) -> RunComparison:
    """Leave out a percentile that has no verdict because only the pairs with the most requests have it. Its mean is
    over other pairs than the rows around it, and so can lie below p99 or above the maximum."""
    latencies = {metric.name for metric in (*OVERALL_LATENCIES, *READ_LATENCIES, *WRITE_LATENCIES)}
    pair_count = max((len(row.old_values) for row in comparison.metrics), default=0)

    def is_stray(row: MetricComparison) -> bool:
        return row.metric.name in latencies and row.p is None and len(row.old_values) < pair_count

    return replace(comparison, metrics=tuple(row for row in comparison.metrics if not is_stray(row)))


def _notes(result: ExperimentResult) -> Iterator[Remark]:
    experiment = result.experiment
    if result.sensitivity:
        yield Remark("smallest detectable change", "note", result.sensitivity)
    is_any_metric_worse = any(comparison.is_worse for comparison in result.comparisons)
    if is_any_metric_worse and not result.decision.worse and result.beside:
        yield Remark("experiment", "note", result.beside, label="also worse")
    for variable in result.possibly_unread_variables:
        yield Remark("experiment", "note", unread_variable_text(experiment, variable), label="unread variable")
    if experiment.retaken:
        yield Remark("experiment", "note", retaken_text(experiment), weight=NoteWeight.OBSERVATION)


def _remarks_with_examples(reasons: Sequence[VerdictReason], experiment: Experiment) -> Iterator[Remark]:
    """Yield a remark for each failure or warning. The first remark on each kind of violation also has an example: the
    history of one key, from the first sample that had the violation."""
    findings = list(chain.from_iterable(sample.findings for sample in experiment.samples))
    shown_kinds = set()
    counts_by_text = {sample_reason_text(kind): sample_counts_text(kind) for kind in sample_reasons_of(experiment)}
    for reason in reasons:
        (remark,) = remarks_of([reason], (), RemarkContext())
        if not remark.is_failure:
            remark = replace(remark, short_cause=counts_by_text.get(reason.finding.summary, ""))
        finding = next((finding for finding in findings if finding.word == reason.word), None)
        if finding is not None and finding.example is not None:
            kind, advice = kind_and_advice(finding)
            remark = replace(remark, kind=kind, advice=advice)
            # Reads that are not linearizable need no example if the system does not promise that they are.
            if finding.example.kind not in shown_kinds and (reason.code or not expected_reads_text(finding)):
                shown_kinds.add(finding.example.kind)
                remark = replace(remark, example=example_table(finding.example))
        yield remark


def _experiment_headline(result: ExperimentResult, *, has_warnings: bool) -> Headline:
    decision = result.decision
    tone: Tone = "good" if decision.better else "plain"
    if decision.worse or any(reason.code for reason in result.sample_reasons):
        tone = "bad"
    elif has_warnings or result.verdict.exit_code or decision.kind in UNDECIDED:
        tone = "warn"
    badge = Badge(GLYPH_BY_TONE[tone], verdict_text(decision), tone, doubt_text(decision, result.verdict))
    changes = words.main_change_texts(result.comparisons, partial(is_in_answer, result.experiment))
    failures = words.more_failures_text(result.comparisons)
    clauses = []
    if not decision.failure:  # a side that failed has no speed worth comparing
        if failures:
            clauses.append(failures)
        clauses += changes
    clauses.append(pairs_text(result.experiment))
    return _headline(badge, clauses)


def _first_failed_samples(experiment: Experiment) -> list[ExperimentSample]:
    """Return each side's first sample that failed, and has a command."""
    by_side: dict[str, ExperimentSample] = {}
    for sample in experiment.samples:
        if sample.reproduce and any(reason.code not in (EXIT_OK, EXIT_INTERRUPTED) for reason in sample.reasons):
            by_side.setdefault(sample.side, sample)
    return list(by_side.values())


def _samples_table(result: ExperimentResult) -> Table:
    rows = []
    tones: list[Tone] = []
    for sample in result.experiment.samples:
        verdict = sample.verdict
        runs = " ".join(measurement.run_id for measurement in sample.measurements)
        rows.append((str(sample.pair), sample.side, runs, str(verdict) if sample.finished else "not finished"))
        if verdict.exit_code:
            tones.append("bad")
        elif verdict.reasons or not sample.finished:
            tones.append("warn")
        else:
            tones.append("plain")
    return Table(
        "Samples, in the order in which they ran",
        ("pair", "side", "run", "verdict"),
        rows,
        texts=4,
        tones=tones,
        optional_columns=("run",),
        long_columns=("verdict",),
    )


def _experiment_cases(result: ExperimentResult) -> tuple[TestCase, ...]:
    """Return a case for each load, which fails if B is worse and ``--fail-on`` was given, and one for each other
    failure."""
    comparisons = {comparison.name: comparison for comparison in result.comparisons}
    cases = []
    for load in result.experiment.loads:
        case = TestCase(load.name, "B is not worse than A")
        compared = comparisons.get(load.name)
        if compared is None or not compared.is_tested:
            case = replace(case, outcome="skipped", message="too few pairs were measured")
        elif compared.is_worse and not result.experiment.fail_on_worse:
            case = replace(case, outcome="skipped", message=f"without --fail-on: {words.summary_line(compared)}")
        elif compared.is_worse:
            case = replace(case, outcome="failure", message=words.summary_line(compared), type="worse")
        cases.append(case)
    others = (reason for reason in result.verdict.reasons if reason.code != EXIT_REGRESSION)
    return (*cases, *cases_of_failures("samples", others))
