"""Words what a reader must know of the compared runs. A note says what was seen, and names no cause.

A `ComparisonNote` has a full text, a brief form for the overview, and a rank that decides which notes get one of the
overview's few places. A *handicap* is something other than the change that could have slowed one side.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from confman_tui.clients.failure_causes import CAUSE_TEXT, NOT_THE_CLUSTERS_CAUSES
from confman_tui.core.errors import Bottleneck, Reason
from confman_tui.core.text.numbers import counted, name_list, seconds
from confman_tui.results.comparison.comparability import differ_in_key_count, minor_differences
from confman_tui.results.comparison.conditions import COLD_FACTOR, had_silent_node, read_roles_differ, was_busier
from confman_tui.results.comparison.disturbances import incidents_in
from confman_tui.results.comparison.metrics import OVERALL_LATENCIES, READ_LATENCIES, WRITE_LATENCIES
from confman_tui.results.comparison.model import (
    ComparedMetric,
    ComparisonNote,
    ComparisonVerdict,
    Handicap,
    MetricComparison,
    NoteRank,
    OldOrNew,
    Side,
)
from confman_tui.results.model import ScenarioResult
from confman_tui.results.statistics.joint_test import has_enough_runs
from confman_tui.results.statistics.trend import not_steady_text
from confman_tui.results.timeline.incident_text import generator_bound_text
from confman_tui.settings.setting import PROGRAM

POINTER_TO_AB = f"to confirm a small change, run `{PROGRAM} ab`"
_BUSY_MACHINE = "other programs kept this machine busy"
_ROLE_TEXTS = {"leader": "the leader", "follower": "a follower"}


def notes_on_run(run_id: str, result: ScenarioResult) -> Iterator[ComparisonNote]:
    """Yield what casts doubt on one run. A note's full text begins with the run's ID, and its brief form does not."""
    notes = [*_notes_on_machine(result), *_notes_on_measurement(result)]
    had_injected_fault = result.faults or result.fault_schedule or any(election.fault for election in result.elections)
    if not had_injected_fault:
        notes += _notes_on_incidents(result)
    for note in notes:
        yield replace(note, text=f"{run_id}: {note.text}")


def _notes_on_machine(result: ScenarioResult) -> Iterator[ComparisonNote]:
    bound = result.generator_bound
    machine = result.machine
    if bound is not None:
        brief = _BUSY_MACHINE if bound.bottleneck is Bottleneck.OTHER_PROGRAMS else bound.bottleneck.label
        yield ComparisonNote(generator_bound_text(bound), brief, NoteRank.FLAWED_RUN)
    elif machine is not None and machine.filled_by is Bottleneck.OTHER_PROGRAMS:
        yield ComparisonNote(f"{machine.filled_by.label}: {machine.users_text}", _BUSY_MACHINE, NoteRank.HANDICAP)


def _notes_on_measurement(result: ScenarioResult) -> Iterator[ComparisonNote]:
    outcome = result.outcome
    for cause in sorted(NOT_THE_CLUSTERS_CAUSES):
        count = outcome.failures_by_cause.get(cause)
        if count:
            brief = f"requests failed ({CAUSE_TEXT[cause]})"
            text = f"{count:,} of {outcome.requests:,} {brief}, so the run did not measure the cluster alone"
            yield ComparisonNote(text, brief, NoteRank.FLAWED_RUN)
    if outcome.invalid:
        brief = "the results are invalid"
        yield ComparisonNote(f"{brief}: {outcome.invalid}", brief, NoteRank.FLAWED_RUN)
    if result.trend is not None:
        yield ComparisonNote(not_steady_text(result.trend), f"throughput was {Reason.NOT_STEADY}", NoteRank.MINOR)


def _notes_on_incidents(result: ScenarioResult) -> Iterator[ComparisonNote]:
    """Yield a note on the most serious thing that happened to the cluster by itself, if anything did."""
    incidents = incidents_in(result)
    if incidents:
        text = f"the run had {name_list(incidents)}"
        yield ComparisonNote(text, text, NoteRank.FLAWED_RUN)
    elif had_silent_node(result):
        text = "a node did not respond for much of the run"
        yield ComparisonNote(text, text, NoteRank.FLAWED_RUN)
    elif result.outages:
        longest = max(result.outages, key=lambda outage: outage.seconds)
        length = f"at least {seconds(longest.seconds)}" if longest.is_lower_bound else seconds(longest.seconds)
        text = f"write downtime of {length} without an election"
        yield ComparisonNote(text, "write downtime without an election", NoteRank.MINOR)


def notes_on_cold_sides(why_cold: Mapping[OldOrNew, str]) -> Iterator[ComparisonNote]:
    for side, text in why_cold.items():
        yield ComparisonNote(text, "the nodes may have been cold", NoteRank.COLD_SIDE, side, Handicap.NEW_NODES)


def cold_band_text(cold_sides: Collection[OldOrNew]) -> str:
    """Return the clause that says what cold nodes mean for a verdict, such as ``so "better" needs 10×``."""
    verdicts = {ComparisonVerdict.BETTER if side == "old" else ComparisonVerdict.WORSE for side in cold_sides}
    verdict = f'"{verdicts.pop()}"' if len(verdicts) == 1 else "a verdict"
    return f"so {verdict} needs {COLD_FACTOR:g}×"


def notes_on_sides(old: Side, new: Side) -> Iterator[ComparisonNote]:
    for text in minor_differences(old.manifests, new.manifests):
        yield ComparisonNote(text, text, NoteRank.MINOR)
    if old.lost or new.lost:
        yield ComparisonNote(f"acknowledged writes that were lost, or diverged: {old.lost:,} before, {new.lost:,} now")
    if read_roles_differ(old.conditions, new.conditions):
        text = f"old reads went to {_read_roles_text(old)}, new ones to {_read_roles_text(new)}"
        yield ComparisonNote(text, text, NoteRank.HANDICAP)
    busier = "other programs took more of this machine on the {} side"
    if was_busier(old.conditions, new.conditions):
        yield ComparisonNote(busier.format("old"), _BUSY_MACHINE, NoteRank.HANDICAP, "old", Handicap.BUSY_MACHINE)
    elif was_busier(new.conditions, old.conditions):
        yield ComparisonNote(busier.format("new"), _BUSY_MACHINE, NoteRank.HANDICAP, "new", Handicap.BUSY_MACHINE)
    pacer = old.pacer or new.pacer  # "think time" or "the fixed rate", if the load itself set the throughput
    if pacer:
        text = f"{pacer} caps req/s, so go by p50"
        yield ComparisonNote(text, text, NoteRank.PACE)
    if differ_in_key_count(old, new):
        amount = "more" if (new.entries_before or 0) > (old.entries_before or 0) else "fewer"
        text = f"keys at start: {old.entries_before:,.0f} before, {new.entries_before:,.0f} now"
        yield ComparisonNote(text, f"the new side began with {amount} keys", NoteRank.KEYS, handicap=Handicap.MORE_KEYS)


def _read_roles_text(side: Side) -> str:
    return " or ".join(dict.fromkeys(_ROLE_TEXTS[run.read_role] for run in side.conditions if run.read_role))


def omitted_percentiles_text(side: Side, metrics: Sequence[ComparedMetric]) -> str:
    """Name the percentiles that are compared neither for all requests, nor for reads or writes."""
    first = side.manifests[0]
    if first.kind.has_rounds or first.objective:  # the samples are rounds, or the rates that searches have found
        return ""
    compared = {metric.name for metric in metrics}
    missing = []
    for overall, of_reads, of_writes in zip(OVERALL_LATENCIES, READ_LATENCIES, WRITE_LATENCIES, strict=True):
        if compared.isdisjoint((overall.name, of_reads.name, of_writes.name)):
            missing.append(overall.label)
    return f"left out: {', '.join(missing)}: with so few requests it equals the maximum" if missing else ""


def too_few_samples_text(compared: Sequence[MetricComparison], old: Side, new: Side) -> str:
    runs = " against ".join(counted(side.runs, side.sample_kind) for side in (old, new))
    if has_enough_runs(old.samples, new.samples):
        lacking = any(row.verdict is ComparisonVerdict.TOO_FEW for row in compared)
        return "too few runs have some of the metrics: four per side can show a difference" if lacking else ""
    if (old.runs, new.runs) == (old.samples, new.samples):
        return f"{runs}: most changes can't be distinguished from chance"
    return (
        f"{runs} count as {old.samples} against {new.samples}: {old.sample_kind}s that follow one another on one side "
        f"are one sample, because a machine's speed drifts. `{PROGRAM} ab` alternates the sides; by hand, take four "
        "turns each"
    )
