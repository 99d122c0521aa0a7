"""Groups related saved runs: the repeats of one run, and the steps of a series."""

from collections import defaultdict
from collections.abc import Iterable

from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import plural_s
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import SeriesKind
from confman_tui.results.run_kind import RunKind
from confman_tui.results.verdict import State


def collapsed_steps(runs: Iterable[Manifest]) -> dict[str, list[Manifest]]:
    """Return, by series ID, the steps that get no row of their own in the run list. A failed step does get a row,
    unless its series has failed too (an aborted series does not count as failed)."""
    by_id = {run.id: run for run in runs}
    folded: dict[str, list[Manifest]] = {}
    for run in sorted(by_id.values(), key=lambda one: (one.started, one.id)):
        series = by_id.get(run.parent)
        if series is None or series.parent or not series.kind.is_parent:
            continue
        if run.metrics.state != State.FAILED or series.metrics.state == State.FAILED:
            folded.setdefault(series.id, []).append(run)
    return folded


def step_count_text(series: Manifest, count: int) -> str:
    return f"{count:,} {step_noun(series)}{plural_s(count)}"


def step_noun(series: Manifest) -> str:
    return "trial" if series.objective else series.kind.step_noun


def step_setting_text(step: Manifest, series: Manifest) -> str:
    """Return a step's key count, payload size, rate or sample as text; empty if only the number of users varies."""
    if series.kind is RunKind.EXPERIMENT:
        return step.sample if series.of_scenario else f"{step.sample} {step.scenario}"
    if series.kind is RunKind.HUNT:
        return step.sample
    if series.kind is RunKind.SWEEP:
        return f"{step.entries_before or 0:,} keys"
    if series.scenario == f"{series.of_scenario}-{SeriesKind.PAYLOAD}":
        return format_size(step.payload_bytes or 0)
    return "" if step.rate is None else f"{step.rate:,.0f}/s"


def without_copies(runs: Iterable[Manifest]) -> list[Manifest]:
    """Drop runs whose folder is a copy of another run's folder; among duplicates, the shortest ID is the original."""
    longest_first = sorted(runs, key=lambda run: (len(run.id), run.id), reverse=True)
    return list({run.copy_identity: run for run in longest_first}.values())


class RelatedRuns:
    """An index of saved runs by repeat group and by parent series. Copies count once."""

    def __init__(self, runs: Iterable[Manifest]) -> None:
        self._repeats: defaultdict[str, list[Manifest]] = defaultdict(list)
        self._steps: defaultdict[str, list[Manifest]] = defaultdict(list)
        self.runs = sorted(without_copies(runs), key=lambda run: (run.started, run.id))
        for one in self.runs:
            if one.group:
                self._repeats[one.group].append(one)
            if one.parent:
                self._steps[one.parent].append(one)

    def repeats(self, run: Manifest) -> list[Manifest]:
        return sorted(self._repeats.get(run.group, [run]), key=lambda one: one.repeat)

    def steps(self, run: Manifest) -> list[Manifest]:
        return list(self._steps.get(run.id, ()))
