"""Gives the elections that versions up to 0.7.0 saved the events that their run's files allow, and the outages their
parts. No file is changed."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from statistics import fmean

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.node_names import short_names
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.elections.election import Election
from confman_tui.elections.raft_logs.reader import RaftLogReader
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.load.metrics.saturation import GeneratorSample
from confman_tui.results.formatting import node_display_name
from confman_tui.results.model import DrillEnded, DrillRound, RunSeries, ScenarioResult
from confman_tui.results.timeline.cluster_events import ClusterChanged, FaultCaused, WritesAcknowledged
from confman_tui.storage.files.event_lines import EventLines, LineDecoder
from confman_tui.storage.files.node_log_file import NODE_LOG_NAME, read_node_log
from confman_tui.storage.files.output_folder import ResultsError
from confman_tui.storage.runs.early_outages import EarlyOutages, lacks_parts
from confman_tui.storage.runs.run_folder import EVENT_LOG_NAME


@dataclass(frozen=True, slots=True)
class _SavedScrape:
    scrape: NodeScrape


@dataclass(frozen=True, slots=True)
class _SavedCpuUse:
    sample: GeneratorSample


@dataclass(frozen=True, slots=True)
class _Recorded:
    elections: ElectionSources
    outages: EarlyOutages
    cpu: list[GeneratorSample]


class EarlyElections:
    """Reads a run's folder when the first election or outage needs it. An unreadable file only means fewer events."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def with_events(self, election: Election, now: float | None = None) -> Election:
        """``now`` marks an election in progress. One that was saved with its events stays as it is."""
        return election if election.context.nodes else self._recorded.elections.with_events(election, now)

    def in_result(self, result: ScenarioResult) -> ScenarioResult:
        if any(map(lacks_parts, result.outages)):
            result = self._recorded.outages.divided_result(result)
        result = self._with_others_cpu(result)
        return replace(result, elections=tuple(map(self.with_events, result.elections)))

    def _with_others_cpu(self, result: ScenarioResult) -> ScenarioResult:
        """Add the CPU use of other programs, if it decides whether the nodes filled the machine."""
        use = result.generator
        if use is None or use.others_cpu is not None or replace(use, others_cpu=0.0).full_machine is None:
            return result
        in_run = (sample for sample in self._recorded.cpu if result.outcome.started < sample.at <= result.outcome.ended)
        cores = [sample.others_cpu for sample in in_run if sample.others_cpu is not None]
        return replace(result, generator=replace(use, others_cpu=fmean(cores))) if cores else result

    def with_parts(self, window: WriteWindow) -> WriteWindow:
        return self._recorded.outages.divided_window(window) if lacks_parts(window) else window

    def in_round(self, round_: DrillRound) -> DrillRound:
        return replace(round_, election=round_.election and self.with_events(round_.election))

    def in_drill(self, drill: DrillEnded) -> DrillEnded:
        rounds = tuple(map(self.in_round, drill.rounds))
        return replace(drill, rounds=rounds, load=drill.load and self.in_result(drill.load))

    def in_series(self, series: RunSeries) -> RunSeries:
        points = (replace(point, results=tuple(map(self._in_step, point.results))) for point in series.points)
        return replace(series, points=tuple(points))

    def _in_step(self, result: ScenarioResult) -> ScenarioResult:
        """Use the step's own folder, which is beside that of its series."""
        return EarlyElections(self._folder.parent / Path(result.run_id).name).in_result(result)

    @cached_property
    def _recorded(self) -> _Recorded:
        """The log lines among the recorded events are not used: they have gaps, in which a win could be missing."""
        sources = ElectionSources()
        outages = EarlyOutages()
        cpu = []
        nodes: dict[str, None] = {}
        decoder = LineDecoder(
            (ClusterChanged, FaultCaused, WritesAcknowledged),
            MetricsScraped=_SavedScrape,
            GeneratorWatched=_SavedCpuUse,
        )
        with suppress(ResultsError):
            for _, event in EventLines(self._folder / EVENT_LOG_NAME, decoder):
                outages.add_event(event)
                match event:
                    case ClusterChanged(view):
                        sources.add_view(view)
                        nodes.update(dict.fromkeys(node.node for node in view.nodes))
                    case FaultCaused(fault):
                        sources.add_fault(fault)
                    case _SavedScrape(scrape):
                        sources.add_scrape(scrape)
                    case _SavedCpuUse(sample):
                        sources.add_cpu(sample)
                        cpu.append(sample)
        with suppress(ResultsError, ValueError):
            node_by_name = {node_display_name(node): node for node in nodes}
            node_by_name |= {name: node for node, name in short_names(nodes).items()}
            lines = read_node_log(self._folder / NODE_LOG_NAME, node_by_name)
            sources.add_logged(RaftLogReader(tuple(nodes)).read(lines))
        return _Recorded(sources, outages, cpu)
