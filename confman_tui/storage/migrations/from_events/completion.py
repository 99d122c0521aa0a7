"""Gives the elections and outages of earlier versions what their run's files allow: events and parts up to 0.7.0, and
a diagnosis up to 0.8.0. No file is changed."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from statistics import fmean

import msgspec

from confman_tui.clients.metrics.activity import NodeScrape
from confman_tui.clients.node_names import node_display_name, short_names
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.core.errors import ResultsError
from confman_tui.core.paths import EVENT_LOG_NAME, MANIFEST_NAME
from confman_tui.elections.diagnosis.causes import of_fault
from confman_tui.elections.diagnosis.first_signs import diagnose
from confman_tui.elections.election import Election
from confman_tui.elections.raft_logs.reader import RaftLogReader
from confman_tui.elections.record.downtime import DIAGNOSED_DOWNTIME_S
from confman_tui.elections.record.ordering import in_causal_order
from confman_tui.elections.record.sources import ElectionSources
from confman_tui.measurement.saturation import GeneratorSample
from confman_tui.results.disruptions import Outage
from confman_tui.results.manifest import ClusterInfo
from confman_tui.results.model import ScenarioResult
from confman_tui.results.timeline.cluster_events import FaultCaused
from confman_tui.results.timeline.observed_events import ClusterChanged, TimeNotObserved, WritesAcknowledged
from confman_tui.results.timeline.run_timeline import with_diagnosis_of_cause
from confman_tui.storage.files.event_lines import LineDecoder
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, from_json, read_json
from confman_tui.storage.files.node_log_file import NODE_LOG_NAME, read_node_log
from confman_tui.storage.migrations.event_logs import UpgradedEventLines
from confman_tui.storage.migrations.from_events.outage_parts import OutageParts, lacks_parts


class _SavedScrape(msgspec.Struct, frozen=True):
    scrape: NodeScrape


class _SavedCpuUse(msgspec.Struct, frozen=True):
    sample: GeneratorSample


class _Recorded(msgspec.Struct, frozen=True):
    elections: ElectionSources
    outages: OutageParts
    cpu: list[GeneratorSample]


def lacks_bottleneck(reason_of_trial: str) -> bool:
    """Return whether a search's trial does not say what limited this machine. Releases up to 0.8.0 blamed the generator
    and advised workers, whoever used the CPU."""
    return reason_of_trial.startswith("the generator was the limit")


class Completion:
    """Reads a run's folder when the first election or outage needs it. An unreadable file only means fewer events."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def with_events(self, election: Election, now: float | None = None) -> Election:
        """``now`` marks an election in progress. What it was saved with stays, but for an impossible order."""
        if not election.context.nodes:
            return self._recorded.elections.with_events(election, now)
        timeout_ms = election.context.election_timeout_ms or self._cluster.election_timeout_ms
        context = replace(election.context, election_timeout_ms=timeout_ms)
        election = replace(election, events=in_causal_order(election.events, election.old_leader), context=context)
        if election.diagnosis is not None:
            return election
        if election.fault is not None:
            return replace(election, diagnosis=of_fault(election.fault.node, election.old_leader))
        return replace(election, diagnosis=diagnose(self._recorded.elections.evidence_of(election, now)))

    def with_diagnosis(self, outage: Outage, elections: Sequence[Election]) -> Outage:
        if outage.diagnosis is None:
            outage = with_diagnosis_of_cause(outage, elections)
        if outage.diagnosis is not None or outage.seconds <= DIAGNOSED_DOWNTIME_S:
            return outage
        evidence = self._recorded.elections.evidence_of_downtime(outage.start, outage.end, outage.main_reason)
        return replace(outage, diagnosis=diagnose(evidence))

    def in_result(self, result: ScenarioResult) -> ScenarioResult:
        if any(map(lacks_parts, result.outages)):
            result = self._recorded.outages.divided_result(result)
        elections = tuple(map(self.with_events, result.elections))
        outages = tuple(self.with_diagnosis(outage, elections) for outage in result.outages)
        return replace(self._with_others_cpu(result), elections=elections, outages=outages)

    def _with_others_cpu(self, result: ScenarioResult) -> ScenarioResult:
        """Add the CPU use of other programs, if it decides whether the nodes filled the machine."""
        use = result.generator
        if (
            use is None
            or use.others_cpu is not None
            or (machine := replace(use, others_cpu=0.0).machine) is None
            or not machine.filled_by
        ):
            return result
        in_run = (sample for sample in self._recorded.cpu if result.outcome.started < sample.at <= result.outcome.ended)
        cores = [sample.others_cpu for sample in in_run if sample.others_cpu is not None]
        return replace(result, generator=replace(use, others_cpu=fmean(cores))) if cores else result

    def with_parts(self, window: WriteWindow) -> WriteWindow:
        return self._recorded.outages.divided_window(window) if lacks_parts(window) else window

    def in_step(self, result: ScenarioResult) -> ScenarioResult:
        """Use the step's own folder, which is beside that of its series."""
        return Completion(self._folder.parent / Path(result.run_id).name).in_result(result)

    @cached_property
    def _cluster(self) -> ClusterInfo:
        try:
            return from_json(read_json(self._folder / MANIFEST_NAME)["cluster"], ClusterInfo)
        except (ResultsError, *INVALID_DOCUMENT_ERRORS):
            return ClusterInfo(system="")

    @cached_property
    def _recorded(self) -> _Recorded:
        """The log lines among the recorded events are not used: they have gaps, in which a win could be missing."""
        sources = ElectionSources(self._cluster.system, timeout_ms=self._cluster.election_timeout_ms)
        outages = OutageParts()
        cpu = []
        nodes: dict[str, None] = {}
        decoder = LineDecoder(
            (ClusterChanged, FaultCaused, TimeNotObserved, WritesAcknowledged),
            MetricsScraped=_SavedScrape,
            GeneratorWatched=_SavedCpuUse,
        )
        with suppress(ResultsError):
            for _, event in UpgradedEventLines(self._folder / EVENT_LOG_NAME, decoder):
                outages.add_event(event)
                match event:
                    case ClusterChanged(view):
                        sources.add_view(view)
                        nodes.update(dict.fromkeys(node.node for node in view.nodes))
                    case FaultCaused(fault):
                        sources.add_fault(fault)
                    case TimeNotObserved(interval):
                        sources.add_unobserved(interval)
                    case _SavedScrape(scrape):
                        sources.add_scrape(scrape)
                    case _SavedCpuUse(sample):
                        sources.add_cpu(sample.at, sample.seconds, sample.node_cpu, sample.machine_cpu)
                        cpu.append(sample)
        with suppress(ResultsError, ValueError):
            node_by_name = {node_display_name(node): node for node in nodes}
            node_by_name |= {name: node for node, name in short_names(nodes).items()}
            lines = read_node_log(self._folder / NODE_LOG_NAME, node_by_name)
            sources.add_logged(RaftLogReader(tuple(nodes)).read(lines))
        return _Recorded(sources, outages, cpu)
