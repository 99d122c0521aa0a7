"""What a saved drill gives to a comparison: a sample for each round that could be checked."""

from typing import override

from confman_tui.core.errors import UsageError
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import round_metrics
from confman_tui.results.comparison.disturbances import load_changes
from confman_tui.results.comparison.metrics import Sample
from confman_tui.results.comparison.pooling import PooledSamples, Sampling, SavedRun, lost_or_diverged


class RoundSampling(Sampling):
    sample_kind = "round"

    @override
    def pool(self, pooled: PooledSamples, run: SavedRun) -> None:
        drill = run.parent_result()
        if not isinstance(drill, DrillResult) or not any(round_.judged for round_ in drill.rounds):
            raise UsageError(f"{run.id} has no round that could be checked")
        rounds = [round_ for round_ in drill.rounds if round_.judged]
        manifest = run.manifest
        samples = []
        for round_ in rounds:
            started = round_.fault.at if round_.fault else manifest.started
            samples.append(Sample(round_metrics(round_), started, manifest.entries_before))
            pooled.faults.add(round_.fault.name if round_.fault else "")
        pooled.add(manifest, samples)
        if drill.load is not None:
            pooled.load_changes |= load_changes(drill.load)
        pooled.lost += lost_or_diverged(drill.measured.verification)
