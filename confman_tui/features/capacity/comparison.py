"""What a saved capacity search gives to a comparison: one sample."""

from typing import override

from confman_tui.core.errors import UsageError
from confman_tui.features.capacity.result import CapacitySearch
from confman_tui.results.comparison.metrics import Sample
from confman_tui.results.comparison.model import ComparisonNote, NoteRank
from confman_tui.results.comparison.pooling import PooledSamples, Sampling, SavedRun, lost_or_diverged


class SearchSampling(Sampling):
    @override
    def pool(self, pooled: PooledSamples, run: SavedRun) -> None:
        """Add the search's sustainable rate, or 0 if it found none.

        A doubtful rate is compared too, but gets a note. That is so if the search did not reach the cluster's limit, if
        a busy machine may have failed a trial, or if fewer than two trials passed at that rate. Lost writes count from
        every trial, not only from the best.
        """
        search = run.parent_result()
        if not isinstance(search, CapacitySearch) or not search.points:
            raise UsageError(f"{run.id} has no results: it was aborted")
        capacity = search.capacity
        results = [point.results[0] for point in search.points]
        sample = Sample(
            {"capacity_rps": capacity.rps or 0},
            run.manifest.started,
            results[0].entries_before,
            completed=not search.stopped_early,
            lower_bounds=("capacity_rps",) if capacity.is_lower_bound else (),
        )
        pooled.add(run.manifest, [sample])
        if capacity.is_lower_bound or capacity.is_unreliable or not capacity.confirmed:
            text = capacity.result_text
            pooled.notes.append(ComparisonNote(f"{run.id}: {text}", text, NoteRank.FLAWED_RUN))
        pooled.lost += sum(lost_or_diverged(result.verification) for result in results)
