"""Words the findings of a result for people. JSON keeps the checks' own summaries, with all their counts."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain

from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.checks.downtime import reasons_text
from confman_tui.checks.durability.finding import CHECK as DURABILITY
from confman_tui.checks.durability.finding import durability_finding, read_back_note, violations_text
from confman_tui.checks.reads.analysis import ReadsVerdict
from confman_tui.checks.reads.finding import CHECK as READS
from confman_tui.checks.reads.finding import RegisterReadsChecked
from confman_tui.checks.values import CHECK as VALUES
from confman_tui.clients.shown_names import NodeNames
from confman_tui.core.text.numbers import counted
from confman_tui.findings.finding import Evidence, Finding, FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.building.tiles import acknowledged_text, split_acknowledged
from confman_tui.results.disruptions import cause_in_place_of_advice, downtime_events, parts_of_all
from confman_tui.results.findings import check_counts_in
from confman_tui.results.model import ScenarioResult
from confman_tui.results.number import duration, format_number
from confman_tui.results.statistics.repeats import merge_reads_verdicts, merge_verifications
from confman_tui.results.timeline.incidents import first_request_at
from confman_tui.results.tree import AnyResult, runs_in
from confman_tui.wording.finding_text import finding_text
from confman_tui.wording.kinds import read_statement


def shown_finding(
    finding: Finding, results: Sequence[AnyResult], names: NodeNames, *, with_lost_count: bool = True
) -> Finding:
    """Return a finding of these results with the text and evidence that people see. Without ``with_lost_count`` it
    leaves "0 lost" to the page's tile."""
    runs = list(chain.from_iterable(map(runs_in, results)))
    summary = _summary_for_people(finding, results, runs, names, with_lost_count=with_lost_count)
    if len(runs) == 1 and len(runs[0].repeats) < 2:  # unless the finding has an origin of its own
        finding = finding.with_axis_origin(first_request_at(runs[0]))
    return replace(finding, summary=summary, evidence=named_evidence(finding.evidence, names))


def _summary_for_people(
    finding: Finding,
    results: Sequence[AnyResult],
    runs: Sequence[ScenarioResult],
    names: NodeNames,
    *,
    with_lost_count: bool,
) -> str:
    measured = list(chain.from_iterable(map(check_counts_in, results)))
    verification = merge_verifications(run.verification for run in measured)
    if finding.check == DOWNTIME and finding.status is FindingStatus.WARNING and results:
        return _downtime_text(runs, verification)
    text = ""
    if finding.check == READS:
        text = _undecided_reads_text(merge_reads_verdicts(run.reads_verdict for run in measured))
    elif finding.check == DURABILITY and verification is not None:
        # of repeats, the totals may have a worse finding than this one
        is_of_totals = durability_finding(verification).status is finding.status
        text = durability_text(verification, names, runs, with_lost_count=with_lost_count) if is_of_totals else ""
    return text or finding_text(finding, names)


def expected_reads_text(finding: Finding) -> str:
    """Return one line on reads that are not linearizable, if the system does not promise that they are; else ""."""
    statement = next(map(read_statement, finding.statements), None)
    if not isinstance(statement, RegisterReadsChecked):
        return ""
    reads = statement.verdict
    # No kind of read may return a value that nobody wrote.
    if reads.promised is not False or reads.wrong or not (reads.stale or reads.unexplained):
        return ""
    if not reads.stale:
        return "reads not linearizable, which the system allows"
    return f"{reads.stale:,} of the read check's {counted(reads.reads, 'read')} stale, which the system allows"


def _undecided_reads_text(reads: ReadsVerdict | None) -> str:
    if reads is None or reads.conclusive or reads.unexplained or reads.stale:
        return ""
    return f"{reads.note or 'too few reads'}, so linearizability is undecided"


def durability_text(
    v: Verification, names: NodeNames, results: Sequence[ScenarioResult] = (), *, with_lost_count: bool = True
) -> str:
    """Say first what went wrong in reading the writes back; empty if there was nothing to read back."""
    note = read_back_note(v, names)
    if v.failed:
        return "; ".join(filter(None, (violations_text(v, names), note)))
    from_nodes = f" from {v.nodes_read} of {counted(v.nodes, 'node')}" if v.nodes else ""
    if v.inconclusive:
        progress = f"{v.checked:,} read back{from_nodes}" if v.checked else "nothing was read back"
        why = f"{note} ({progress})" if note else progress
        return f"acknowledged writes could not be checked: {why}"
    if not v.conclusive:
        return ""
    if from_nodes and not with_lost_count:
        problems = list(_read_back_problems(v, names))
        # A note has no counts, so that the runs of a suite share it.
        what = "" if problems else f" {_what_was_read_back(v, results)}"
        return "; ".join([*problems, f"read back{what}{from_nodes}"])
    of_load, _ = split_acknowledged(v, results)
    checked = counted(of_load, "acknowledged write") if of_load and results else acknowledged_text(v, results)
    counts = f"0 lost of {checked}"
    if from_nodes:
        counts += f", read back{from_nodes}"
    return "; ".join([*_read_back_problems(v, names), counts])


def _what_was_read_back(v: Verification, results: Sequence[ScenarioResult]) -> str:
    """Return the load's acknowledged writes, as the run counts them, and each other kind. Rejected and indeterminate
    writes are left out: their counts include retries and the probe's, and so are not the run's failed requests."""
    written = acknowledged_text(v, results)
    if v.checked < v.acknowledged:  # a sample, or overwrites that share a key
        return f"{counted(v.checked, 'key')} of {written}"
    return written


def _read_back_problems(v: Verification, names: NodeNames) -> Iterator[str]:
    if v.stale:
        yield f"{counted(v.stale, 'write')} reached a node only seconds later"
    if v.note:
        yield names.in_quoted_text(v.note)
        return
    for absent in v.without:
        yield f"checked without {names(absent.node)} ({absent.why})"
    if v.read_errors:
        yield f"reads of {counted(v.read_errors, 'key')} keep failing on a node"


def _downtime_text(results: Sequence[ScenarioResult], verification: Verification | None) -> str:
    """Return what the tile of write downtime leaves out: the total of outages, their parts, and advice."""
    outages = list(chain.from_iterable(result.outages for result in results))
    parts = parts_of_all(outages)
    has_advice = any(outage.main_reason and outage.main_reason.advice for outage in outages)
    if len(outages) < 2 and len(parts) < 2 and not has_advice:
        return ""

    seconds = sum(outage.seconds for outage in outages)
    margin = sum(outage.uncertainty_s for outage in outages)
    total = format_number(duration(seconds, margin, unfinished=any(outage.is_lower_bound for outage in outages)))
    if len(outages) > 1:
        event_count = len(downtime_events(outages))
        events = "one run of slow acknowledgements" if event_count == 1 else f"{event_count:,} outages"
        total += f" in total, in {events}"
    reasons = [outage.reason for outage in outages]
    why = reasons_text(reasons, verification, parts, cause_in_place_of_advice(outages))
    return ": ".join(filter(None, (total, why)))


def evidence_beside_example(finding: Finding) -> Evidence:
    """Return what the evidence adds to the example: the times of the other keys, and whose values were read."""
    if finding.example is None:
        return finding.evidence
    counts = [finding.metrics.get(name) for name in ("lost", "diverged", "phantom")]
    broken_keys = sum(count for count in counts if isinstance(count, int))
    if finding.check == VALUES or (finding.check == DURABILITY and broken_keys > 1):
        return Evidence(finding.evidence.notes)
    return Evidence()


def named_evidence(evidence: Evidence, names: NodeNames) -> Evidence:
    bars = (replace(bar, lane=names(bar.lane)) if "://" in bar.lane else bar for bar in evidence.bars)
    return replace(evidence, notes=tuple(map(names.in_quoted_text, evidence.notes)), bars=tuple(bars))
