"""Writes what happened to the cluster as JSON and CSV: elections, node recoveries, and the results of the durability
and read checks."""

from collections.abc import Mapping, Sequence
from dataclasses import fields, replace
from itertools import chain
from pathlib import Path
from typing import Any

from confman_tui.checks.reads.analysis import ReadsVerdict, StaleRead
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.cluster.injected_fault import Fault
from confman_tui.elections.diagnosis.causes import ElectionDiagnosis
from confman_tui.elections.election import Election
from confman_tui.elections.text.explanation import election_advice_text, explanation_text
from confman_tui.elections.text.of_diagnosis import advice_text
from confman_tui.elections.text.of_symptoms import symptom_text
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.history.write_verdict import Verification
from confman_tui.results.disruptions import Outage
from confman_tui.results.formatting import from_iso, iso, rounded, to_json
from confman_tui.results.statistics.repeats import VERIFICATION_COUNT_FIELDS
from confman_tui.storage.files.formats import write_rows
from confman_tui.storage.files.json_fields import copied_fields
from confman_tui.storage.files.output_folder import path_of, remove

_COLUMNS = (
    *("origin", "fault", "fault_node", "fault_by", "old_leader", "new_leader", "term_before", "term_after", "rounds"),
    *("lost_s", "term_s", "claim_s", "serving_s", "agree_s", "first_write_s", "without_writes_s"),
    *("uncertainty_s", "write_uncertainty_s", "intended_writes", "reads_ok", "reads_failed"),
    *("longest_wait_s", "recover90_s", "writes_missed", "detected_s", "writes_from_poll", "stalled"),
    *("cause", "evidence", "stuck_writes", "stuck_s", "stuck_on", "transfer", "client_stall_s", "stalled_users"),
)
_REQUIRED_COLUMNS = frozenset(_COLUMNS[: _COLUMNS.index("detected_s")])
_RECOVERY_COLUMNS = tuple(field.name for field in fields(NodeRecovery) if field.name != "unobserved_s")
_STALE_READ_COLUMNS = (
    *("at", "node", "client", "key", "value", "newest", "broke", "age_s", "uncertainty_s", "ready"),
    *("fault", "fault_node", "fault_at"),
)


def election_document(election: Election, names: NodeNames = NO_NAMES) -> dict[str, Any]:
    """Serialize an election. Phases are seconds from its start."""
    return {**_election_row(election), **election_record(election, names)}


def saved_election_document(election: Election, names: NodeNames) -> dict[str, Any]:
    return {**election_document(election, names), "injected_fault": fault_document(election.fault)}


def fault_document(fault: Fault | None) -> dict[str, Any] | None:
    return None if fault is None else {**to_json(fault), "at": iso(fault.at, "microseconds")}


def fault_fields(document: Mapping[str, Any] | None) -> dict[str, Any] | None:
    return None if document is None else {**document, "at": from_iso(document["at"])}


def election_record(election: Election, names: NodeNames) -> dict[str, Any]:
    """Serialize what the nodes did in an election, which is only in JSON."""
    return {
        "explanation": explanation_text(election, names),
        "diagnosis": diagnosis_document(election.diagnosis, names, election_advice_text(election)),
        "restart_away_s": rounded(election.restart_away_s),
        "recover90_at_least_s": rounded(election.recover90_at_least_s),
        "stall_unfinished": election.stall_unfinished,
        "has_others_stall": election.has_others_stall,
        "was_deposed": election.was_deposed,
        "is_loss_presumed": election.is_loss_presumed,
        "events": to_json(election.events),
        "context": to_json(election.context),
    }


def diagnosis_document(diagnosis: ElectionDiagnosis | None, names: NodeNames, advice: str) -> dict[str, Any] | None:
    if diagnosis is None:
        return None
    symptoms = [{**to_json(symptom), "text": symptom_text(symptom, names)} for symptom in diagnosis.evidence]
    return {**to_json(diagnosis), "evidence": symptoms, "advice": advice}


def outage_document(outage: Outage, names: NodeNames) -> dict[str, Any]:
    own = outage.own_diagnosis
    advice = "" if own is None else advice_text(own, has_logs=False, was_replaced=False)
    return {
        **to_json(outage),
        "start": iso(outage.start, "microseconds"),
        "fault": fault_document(outage.fault),
        "diagnosis": diagnosis_document(outage.diagnosis, names, advice),
    }


def _election_row(election: Election, utc_offset_at: float | None = None) -> dict[str, Any]:
    document = to_json(replace(election, events=(), diagnosis=None))
    fault = document["fault"] or {"kind": None, "node": None, "by": None}
    document["origin"] = iso(election.origin, "microseconds", utc_offset_at)
    document.update(stalled=election.stalled, fault=fault["kind"], fault_node=fault["node"], fault_by=fault["by"])
    return {name: document[name] for name in _COLUMNS}


def election_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    """Convert an election's JSON to `Election` fields, without checking types. Raises KeyError if one is missing."""
    if not document.keys() >= _REQUIRED_COLUMNS:
        raise KeyError("a step or figure")
    fault = None
    if document["fault"] is not None:
        of_row = {"kind": document["fault"], "node": document["fault_node"] or "", "by": document["fault_by"] or ""}
        fault = fault_fields(document["injected_fault"] | of_row)
    return {**document, "origin": from_iso(document["origin"]), "fault": fault}


def verification_document(verification: Verification | None) -> dict[str, Any] | None:
    if verification is None:
        return None
    verdict = {"judged": verification.conclusive, "passed": verification.passed}
    return {**to_json(verification), "lost_keys": list(verification.lost_keys), **verdict}


def verification_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a durability check's JSON to `Verification` fields, without checking types. A missing count raises
    KeyError, so that it is not mistaken for zero lost writes."""
    return {**document, **{name: document[name] for name in VERIFICATION_COUNT_FIELDS}}


def write_elections(directory: Path, tier: str, scenario: str, elections: Sequence[Election]) -> Path:
    """Write ``_elections.csv``, even without elections, to replace an earlier run's file. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "elections.csv")
    return write_rows(path, _COLUMNS, [_election_row(election, elections[0].origin) for election in elections])


_VERIFICATION_COLUMNS = (
    *("judged", "passed", "nodes_read", "nodes", "acknowledged", "refused", "unknown", "checked", "lost", "diverged"),
    *("stale", "not_caught_up", "unproven", "recovered", "phantom", "late", "unread", "by_probe", "seconds"),
)


def write_verification(directory: Path, tier: str, scenario: str, verification: Verification | None) -> Path | None:
    """Write ``_verification.csv``, or remove an earlier run's file if nothing was verified. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "verification.csv")
    document = verification_document(verification)
    if document is None:
        remove(path)
        return None
    return write_rows(path, _VERIFICATION_COLUMNS, [{name: document[name] for name in _VERIFICATION_COLUMNS}])


def write_lost(directory: Path, tier: str, scenario: str, verification: Verification | None) -> Path | None:
    """Write the lost, diverged and phantom writes to ``_lost.csv``; without any, remove it. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "lost.csv")
    if verification is None or not verification.broken:
        remove(path)
        return None
    nodes = tuple(dict.fromkeys(chain.from_iterable(one.holds for one in verification.broken)))
    rows: list[dict[str, object]] = []
    for one in verification.broken:
        namespace, _, key = one.key.partition("/")
        read = {"nodes_read": verification.nodes_read, "nodes": verification.nodes}
        rows.append({"namespace": namespace, "key": key, "verdict": one.breach, **read, **one.holds})
    return write_rows(path, ("namespace", "key", "verdict", "nodes_read", "nodes", *nodes), rows)


def recovery_document(recovery: NodeRecovery, utc_offset_at: float | None = None) -> dict[str, Any]:
    """Serialize a recovery. Phases are seconds from its start; the start uses the UTC offset at ``utc_offset_at``."""
    return {**to_json(recovery), "at": iso(recovery.at, "microseconds", utc_offset_at)}


def recovery_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    return {**document, "at": from_iso(document["at"])}


def write_recoveries(directory: Path, tier: str, scenario: str, recoveries: Sequence[NodeRecovery]) -> Path | None:
    """Write ``_returns.csv``, or remove an earlier run's file if no node recovered. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "returns.csv")
    if not recoveries:
        remove(path)
        return None
    documents = [recovery_document(recovery, recoveries[0].at) for recovery in recoveries]
    return write_rows(path, _RECOVERY_COLUMNS, [{name: row[name] for name in _RECOVERY_COLUMNS} for row in documents])


def reads_document(verdict: ReadsVerdict | None) -> dict[str, Any] | None:
    if verdict is None:
        return None
    return {**to_json(verdict), "judged": verdict.conclusive, "unexplained": verdict.unexplained}


def write_reads(directory: Path, tier: str, scenario: str, verdict: ReadsVerdict | None) -> Path | None:
    """Write the first 1,000 violations to ``_reads.csv``; if reads were not checked, remove it. Raises ResultsError."""
    path = path_of(directory, tier, scenario, "reads.csv")
    if verdict is None:
        remove(path)
        return None
    return write_rows(
        path, _STALE_READ_COLUMNS, [_stale_read_row(stale, verdict.broken[0].at) for stale in verdict.broken]
    )


def _stale_read_row(stale_read: StaleRead, first_timestamp: float) -> dict[str, Any]:
    fault = stale_read.fault
    return {
        "at": iso(stale_read.at, "microseconds", first_timestamp),
        **copied_fields(stale_read, "node", "client", "key", "value", "newest"),
        "broke": "; ".join(stale_read.broke),
        "age_s": rounded(stale_read.age_s, 6) if stale_read.age_s is not None else "",
        "uncertainty_s": rounded(stale_read.uncertainty_s, 6) if stale_read.age_s is not None else "",
        "ready": int(stale_read.ready),
        "fault": str(fault.kind) if fault is not None else "",
        "fault_node": fault.node if fault is not None else "",
        "fault_at": iso(fault.at, "microseconds", first_timestamp) if fault is not None else "",
    }
