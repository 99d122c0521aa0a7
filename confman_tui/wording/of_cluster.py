"""The wordings of what happened to the cluster and its nodes, apart from injected faults."""

from __future__ import annotations

from math import ceil

from confman_tui.checks.coming_outages import CertificateRunsOut, NearQuota
from confman_tui.checks.crashes import NodeCrashed
from confman_tui.checks.end_state import NodeDown, NodeNotServing, NodeOutOfService
from confman_tui.checks.node_errors import ErrorRepeated
from confman_tui.checks.observed import ClusterNotObserved, PartNotObserved
from confman_tui.checks.restarts import ClusterWasRestarted, KeysLostInRestart, KeysUncheckedAfterRestart
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.health.findings.of_members import repeated_error_text
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.errors import Reason
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.elections.record.shared_traits import ElectionTrait
from confman_tui.elections.text.of_traits import trait_text
from confman_tui.faults.control import CrashPhase
from confman_tui.faults.statements import WritesDidNotResume
from confman_tui.results.number import duration, format_number
from confman_tui.results.timeline.between_runs import (
    ElectionBetweenRuns,
    IncidentBetweenRuns,
    OtherIncidents,
    OutageBetweenRuns,
    RecoveryBetweenRuns,
    RestartBetweenRuns,
)
from confman_tui.results.timeline.frequent_elections import FrequentElections
from confman_tui.results.timeline.long_outages import LongDowntime, TimeWithoutLeader
from confman_tui.wording.base import (
    AT_RUN_END,
    Advice,
    AdviceContext,
    NoteWording,
    Wording,
    in_brackets,
    is_text,
    look_at,
    nodes_text,
)

_CRASH_BY_PHASE = {
    CrashPhase.START: "crashed while the cluster started",
    CrashPhase.SERVICE: "exited unexpectedly",
    CrashPhase.SHUTDOWN: "crashed during shutdown",
}


class NodeCrashedWording(Wording[NodeCrashed]):
    advice = Advice(Reason.NODE_CRASHED, "read the node's log in the run's folder")

    def sentence(self, found: NodeCrashed, names: NodeNames) -> str:
        times = f" ({found.times:,} times)" if found.times > len(found.nodes) else ""
        return f"{nodes_text(found, names)} {_CRASH_BY_PHASE[found.phase]}{times}: {found.cause}"


class NodeDownWording(Wording[NodeDown]):
    advice = Advice.to_look_at_nodes(Reason.NODE_DOWN)

    def sentence(self, found: NodeDown, names: NodeNames) -> str:
        return f"{nodes_text(found, names)} {is_text(found, _failure_text(found))}"

    def advice_on(self, found: NodeDown, context: AdviceContext) -> Advice:
        return NodeNotServingWording.advice if found.returns_errors else self.advice


def _failure_text(found: NodeDown | NodeOutOfService) -> str:
    if found.returns_errors:
        return "responding with an error"
    return "unresponsive" if found.timed_out else "down"


class NodeNotServingWording(Wording[NodeNotServing]):
    advice = Advice.to_look_at_nodes("node not serving")

    def sentence(self, found: NodeNotServing, names: NodeNames) -> str:
        if found.is_only_stalled:
            state = f"responded, but was {found.why} {AT_RUN_END}" if found.at_run_end else f"is {found.why}"
            return f"{nodes_text(found, names)} {state}"
        what = f"responded, but served nothing {AT_RUN_END}" if found.at_run_end else "responds, but serves nothing"
        return f"{nodes_text(found, names)} {what} ({found.why})"


class NodeOutOfServiceWording(Wording[NodeOutOfService]):
    advice = Advice(Reason.NODE_OUT_OF_SERVICE, "read its log")

    def sentence(self, found: NodeOutOfService, names: NodeNames) -> str:
        seconds = {_failure_text(found): found.down_s, "not ready": found.not_ready_s, "behind": found.behind_s}
        spells = name_list(f"{what} for {time_s:.1f} s" for what, time_s in seconds.items() if round(time_s, 1))
        lasting = "until the end of the run" if found.at_run_end else "and still is"
        details = [f"{found.times:,} times" if found.times > 1 else "", lasting if found.is_lasting else ""]
        how_often = in_brackets(", ".join(filter(None, details)))
        return f"{nodes_text(found, names)} was {spells} outside any fault or election{how_often}"


class ErrorRepeatedWording(Wording[ErrorRepeated]):
    advice = Advice("repeated error", "read its log from the first such line")

    def sentence(self, found: ErrorRepeated, names: NodeNames) -> str:
        return (
            f"{nodes_text(found, names)} {repeated_error_text(found.level, found.count, found.seconds, found.message)}"
        )


class WritesDidNotResumeWording(Wording[WritesDidNotResume]):
    advice = Advice.to_look_at_nodes(Reason.WRITES_DID_NOT_RESUME, follows_from_fault=True)
    resumed_late = Advice.to_look_at_nodes(Reason.WRITES_RESUMED_LATE, follows_from_fault=True)

    def sentence(self, found: WritesDidNotResume, names: NodeNames) -> str:
        text = f"no write was accepted in the last {found.seconds:.1f} s"
        if found.resumed_after_s is not None:
            text += f" of the load, nor until {found.resumed_after_s:.1f} s after the load"
        return text + in_brackets(found.why)

    def advice_on(self, found: WritesDidNotResume, context: AdviceContext) -> Advice:
        return self.advice if found.resumed_after_s is None else self.resumed_late


class LongDowntimeWording(Wording[LongDowntime]):
    advice = Advice("long write downtime", "read the nodes' logs")

    def short_sentence(self, found: LongDowntime, names: NodeNames) -> str:
        when = " between runs" if found.is_between_runs else ""
        return (
            f"no write was accepted for {found.seconds:.1f} s{when}{in_brackets(found.why)}{_times_text(found.times)}"
        )

    def sentence(self, found: LongDowntime, names: NodeNames) -> str:
        when = " between runs" if found.is_between_runs else ""
        what = f"no write was accepted for {found.seconds:.1f} s{when}{in_brackets(found.why)}"
        return f"{what}, outside any fault; {_usual_election_text(found.usual_s)}{_others_text(found.times)}"


class TimeWithoutLeaderWording(Wording[TimeWithoutLeader]):
    advice = Advice(Reason.NO_LEADER, LongDowntimeWording.advice.text, when="one leads again")

    def short_sentence(self, found: TimeWithoutLeader, names: NodeNames) -> str:
        return f"no leader for {found.seconds:.1f} s{_times_text(found.times)}"

    def sentence(self, found: TimeWithoutLeader, names: NodeNames) -> str:
        why = _usual_election_text(found.usual_s) if found.ended_by_election else "no election was seen"
        return f"there was no leader for {found.seconds:.1f} s; {why}{_others_text(found.times)}"


class FrequentElectionsWording(Wording[FrequentElections]):
    advice = Advice("frequent elections", "read their diagnoses")

    def sentence(self, found: FrequentElections, names: NodeNames) -> str:
        text = f"{found.count:,} elections began within {ceil(found.seconds)} s"
        if found.total > found.count:
            text += f", of {found.total:,} in all"
        if found.trait is None:
            return text
        trait = ElectionTrait(found.trait, cause=found.cause)
        return f"{text}; {trait_text(trait, nodes_text(found, names), found.sharing, found.total)}"


def _usual_election_text(usual_s: float) -> str:
    return f"an election usually takes under {usual_s:g} s"


def _times_text(times: int) -> str:
    return f", the longest of {times:,}" if times > 1 else ""


def _others_text(times: int) -> str:
    return f" (the longest of {times:,} such periods)" if times > 1 else ""


class ClusterNotObservedWording(Wording[ClusterNotObserved]):
    advice = Advice(Reason.NOT_OBSERVED, "run it again from a machine that stays awake and connected")
    starved = advice.for_cause("this program got no CPU", "run it again on a machine with a free core")
    silent = advice.for_cause(
        "no node gave its status", "read the nodes' logs: they show whether they worked meanwhile"
    )
    refused = advice.for_cause(
        "the polls were throttled or denied", "check the credentials, and the nodes' rate limits"
    )

    def sentence(self, found: ClusterNotObserved, names: NodeNames) -> str:
        return f"{found.seconds:.1f} s of {found.total_s:.1f} s were not observed: {found.why}"

    def advice_on(self, found: ClusterNotObserved, context: AdviceContext) -> Advice:
        if found.cause is not Blindness.NOT_POLLED:
            return self.silent if found.cause is Blindness.UNREACHABLE else self.refused
        return self.starved if found.was_starved else self.advice


class PartNotObservedWording(Wording[PartNotObserved]):
    advice = Advice(Reason.NOT_OBSERVED, "run it again with a free core and free memory", "one of our processes failed")

    def short_sentence(self, found: PartNotObserved, names: NodeNames) -> str:
        return f"{found.subject} were not observed for {found.seconds:.1f} s of {found.total_s:.1f} s"

    def sentence(self, found: PartNotObserved, names: NodeNames) -> str:
        how_long = f"{found.seconds:.1f} s of {found.total_s:.1f} s"
        return f"{found.subject} were not observed for {how_long}: our process for them ended or stood still"


class ClusterWasRestartedWording(Wording[ClusterWasRestarted]):
    advice = Advice("cluster restarted", "if that was not planned, read the nodes' logs")

    def sentence(self, found: ClusterWasRestarted, names: NodeNames) -> str:
        return restart_text(found.away_s, found.times)


class KeysLostInRestartWording(Wording[KeysLostInRestart]):
    advice = Advice("keys lost in restart", look_at("what it saves before it stops, and loads when it starts"))

    def sentence(self, found: KeysLostInRestart, names: NodeNames) -> str:
        parts = []
        if found.lost:
            parts.append(f"{counted(found.lost, 'key')} lost")
        if found.diverged:
            parts.append(f"{counted(found.diverged, 'key')} wrong on {name_list(map(names, found.nodes))}")
        return f"{name_list(parts)}, of {found.of:,} read back after the restart, such as {found.subject}"


class KeysUncheckedAfterRestartWording(Wording[KeysUncheckedAfterRestart]):
    advice = Advice("keys unchecked after restart", "start all nodes, and let the check finish")

    def sentence(self, found: KeysUncheckedAfterRestart, names: NodeNames) -> str:
        return f"our keys could not be read back after the restart{in_brackets(found.why)}"


class RestartBetweenRunsWording(NoteWording[RestartBetweenRuns]):
    label = "between runs"

    def sentence(self, found: RestartBetweenRuns, names: NodeNames) -> str:
        return restart_text(found.away_s)


class ElectionBetweenRunsWording(NoteWording[ElectionBetweenRuns]):
    label = "between runs"

    def sentence(self, found: ElectionBetweenRuns, names: NodeNames) -> str:
        term = "" if found.term is None else f" in term {found.term}"
        parts = (_downtime_text(found), _cause_text(found, names))
        return f"{names(found.nodes[0])} was elected{term}{in_brackets(', '.join(filter(None, parts)))}"


def short_election_text(found: ElectionBetweenRuns, names: NodeNames) -> str:
    """Return a text such as ``kill node-3 → node-2, term 3, write downtime 1.01 ± 0.06 s``."""
    cause = f"{found.fault} {names(found.nodes[-1])}" if found.fault else found.cause
    term = "" if found.term is None else f"term {found.term}"
    return ", ".join(filter(None, (f"{cause or 'election'} → {names(found.nodes[0])}", term, _downtime_text(found))))


class OutageBetweenRunsWording(NoteWording[OutageBetweenRuns]):
    label = "between runs"

    def sentence(self, found: OutageBetweenRuns, names: NodeNames) -> str:
        return _downtime_text(found) + in_brackets(_cause_text(found, names))


def _downtime_text(found: IncidentBetweenRuns) -> str:
    if found.downtime_s is None:
        return ""
    downtime = duration(found.downtime_s, found.uncertainty_s, unfinished=found.is_lasting)
    return f"write downtime {format_number(downtime)}"


def _cause_text(found: IncidentBetweenRuns, names: NodeNames) -> str:
    return f"{found.fault} {names(found.nodes[-1])} ({found.by})" if found.fault else found.cause


class RecoveryBetweenRunsWording(NoteWording[RecoveryBetweenRuns]):
    label = "between runs"

    def sentence(self, found: RecoveryBetweenRuns, names: NodeNames) -> str:
        what = "recovered" if found.has_caught_up else "followed the leader again"
        return f"{nodes_text(found, names)} {what} after {found.seconds:.2f} s"


class OtherIncidentsWording(NoteWording[OtherIncidents]):
    label = "between runs"

    def sentence(self, found: OtherIncidents, names: NodeNames) -> str:
        return f"and {counted(found.count, 'other event')}"


class NearQuotaWording(Wording[NearQuota]):
    advice = Advice("quota", "compact and defragment the database, or raise its quota")

    def sentence(self, found: NearQuota, names: NodeNames) -> str:
        return names.in_quoted_text(found.text)


class CertificateRunsOutWording(Wording[CertificateRunsOut]):
    advice = Advice("certificate expiry", "renew the certificate")

    def sentence(self, found: CertificateRunsOut, names: NodeNames) -> str:
        return names.in_quoted_text(found.text)
