"""Chooses what a run or a suite is compared with, if the user names nothing.

`compare_with_baseline` decides that for ``C``, a bare ``compare``, the run history, the marks of the dashboard's rows
and the note on the previous run. A *candidate* is an earlier suite or, for a lone run, an earlier run with its repeats.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice

import msgspec

from confman_tui.core.errors import UsageError
from confman_tui.core.text.cell_width import one_line
from confman_tui.results.comparison.comparability import setting_differences
from confman_tui.results.comparison.failed_baselines import why_failed
from confman_tui.results.comparison.model import ComparisonNote, NotComparableError, NoteRank, RunComparison
from confman_tui.results.manifest import Manifest
from confman_tui.results.related_runs import RelatedRuns
from confman_tui.results.suites import suites_among
from confman_tui.storage.runs.paired_runs import compare_all
from confman_tui.storage.runs.run_store import StoredRun

_MAX_TRIED = 20
"""Of how many candidates with the same load the results are read."""


class NoBaselineError(UsageError):
    pass


class ComparedSides(msgspec.Struct, frozen=True):
    comparisons: tuple[RunComparison, ...]
    problems: tuple[str, ...]
    """Why scenarios were left out."""
    old: tuple[StoredRun, ...]
    new: tuple[StoredRun, ...]
    skipped_failed: bool = False
    """Whether a later candidate was passed over, because it had failed."""

    @property
    def runs(self) -> tuple[StoredRun, ...]:
        return (*self.old, *self.new)


class _Candidate(msgspec.Struct, frozen=True):
    name: str
    runs: Sequence[Manifest]

    @property
    def started(self) -> float:
        return self.runs[0].started


def with_its_group(run: StoredRun, saved: Sequence[StoredRun], *, whole_suite: bool = True) -> list[StoredRun]:
    """Return the runs that are compared as one side with this run: those of its suite, or else its repeats."""
    related = RelatedRuns(other.manifest for other in saved)
    suite = run.manifest.suite if whole_suite else ""
    members = [other for other in related.runs if other.suite == suite] if suite else related.repeats(run.manifest)
    return list(run.siblings(members))


def compare_with_baseline(
    own: Sequence[StoredRun], saved: Sequence[StoredRun], *, anyway: bool = False
) -> ComparedSides:
    """Compare a lone run with its repeats, or some or all runs of a suite, with their baseline among the ``saved``.

    That is the latest candidate that has a comparable scenario in common with them. Three things go before its time,
    in this order: that it measured the same cluster, that it ran one of these scenarios to the end, and that it did not
    fail. Raises `NoBaselineError`, which says what rules out the first candidate.
    """
    run_by_id = {run.id: run for run in (*saved, *own)}
    related = RelatedRuns(run.manifest for run in run_by_id.values())
    manifests = [run.manifest for run in own]
    newest_first = _candidates(manifests[0], related)
    ranked = sorted(newest_first, key=lambda candidate: _rank(candidate, manifests))
    obstacles = []
    for candidate in islice(_worth_reading(ranked, manifests, anyway=anyway), _MAX_TRIED):
        old = tuple(run_by_id[run.id] for run in candidate.runs)
        try:
            comparisons, problems = compare_all(old, own, anyway=anyway, related=related)
        except UsageError as error:
            obstacles.append(error)
            continue
        later = [other for other in newest_first if other.started > candidate.started]
        skipped = [other for other in later if _is_of_same_cluster(other, manifests) and _pairs(other, manifests)]
        return _noting(skipped, ComparedSides(tuple(comparisons), tuple(problems), old, tuple(own)))

    noun = "suite" if manifests[0].suite else "run"
    if not obstacles:
        what = "suite" if manifests[0].suite else "run of this kind"
        raise NoBaselineError(f"Nothing to compare with: no earlier {what} is saved. Run it again after a change.")
    raise NoBaselineError(f"No earlier {noun} is comparable. {_obstacle_text(obstacles[0])}.")


def _candidates(own: Manifest, related: RelatedRuns) -> list[_Candidate]:
    """Return them newest first. A step of a series, or a sample of an experiment, is a candidate only for another."""
    earlier = [run for run in related.runs if run.started < own.started]
    if own.suite:
        suites = [suite for suite in suites_among(earlier) if suite.id != own.suite]
        return [_Candidate(suite.listed_as.label or suite.id, suite.runs) for suite in suites]
    alike = [run for run in earlier if _load_name(run) == _load_name(own) and (own.parent or not run.parent)]
    by_group = {run.group or run.id: run for run in alike if not (own.group and run.group == own.group)}
    return [_Candidate(group, related.repeats(run)) for group, run in reversed(by_group.items())]


def _load_name(run: Manifest) -> tuple[str, str]:
    return run.kind, run.of_scenario or run.scenario


def _rank(candidate: _Candidate, own: Sequence[Manifest]) -> tuple[bool, bool, bool]:
    has_finished = any(run.complete and not run.stopped_early for run, _ in _pairs(candidate, own))
    return not _is_of_same_cluster(candidate, own), not has_finished, bool(why_failed(candidate.runs))


def _is_of_same_cluster(candidate: _Candidate, own: Sequence[Manifest]) -> bool:
    return candidate.runs[0].cluster.name == own[0].cluster.name


def _pairs(candidate: _Candidate, own: Sequence[Manifest]) -> list[tuple[Manifest, Manifest]]:
    """Return each of the candidate's runs whose scenario is among the ``own``, with such a run."""
    by_load = {_load_name(run): run for run in own}
    return [(run, by_load[_load_name(run)]) for run in candidate.runs if _load_name(run) in by_load]


def _worth_reading(ranked: Sequence[_Candidate], own: Sequence[Manifest], *, anyway: bool) -> Iterator[_Candidate]:
    """Yield the first candidate, for the sake of its obstacle, and the others that their manifests don't rule out."""
    for place, candidate in enumerate(ranked):
        if place == 0 or any(anyway or not setting_differences([old], [new]) for old, new in _pairs(candidate, own)):
            yield candidate


def _noting(skipped: Sequence[_Candidate], compared: ComparedSides) -> ComparedSides:
    """Say in each comparison which candidates were passed over."""
    failed = [candidate for candidate in skipped if why_failed(candidate.runs)]
    unlike = [candidate for candidate in skipped if not why_failed(candidate.runs)]
    notes = []
    if failed:
        text = f"skipped {_names_text(failed)}, which failed: {one_line(why_failed(failed[0].runs), 120)}"
        notes.append(ComparisonNote(text, text, NoteRank.FAILED_BASELINE))
    if unlike:
        text = f"skipped {_names_text(unlike)}, as not comparable"
        notes.append(ComparisonNote(text, text, NoteRank.SKIPPED_BASELINE))
    texts = tuple(note.text for note in notes)
    comparisons = tuple(
        replace(comparison, notes=(*texts, *comparison.notes), ranked_notes=(*notes, *comparison.ranked_notes))
        for comparison in compared.comparisons
    )
    return msgspec.structs.replace(compared, comparisons=comparisons, skipped_failed=bool(failed))


def _names_text(candidates: Sequence[_Candidate]) -> str:
    more = f" and {len(candidates) - 1} more" if len(candidates) > 1 else ""
    return one_line(candidates[0].name, 60) + more


def _obstacle_text(error: UsageError) -> str:
    """A toast has room for the remedy of one difference, but not of several."""
    if not isinstance(error, NotComparableError):
        return str(error)
    remedy = f": {error.remedy}" if len(error.reasons) == 1 else ""
    return f"The previous one differs in {'; '.join(error.reasons)}{remedy}"
