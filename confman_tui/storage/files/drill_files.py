"""Writes and reads ``_drill.json``, and writes ``_drill_rounds.csv``. File errors raise ResultsError."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from confman_tui import __version__
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.results.formatting import from_iso, iso, rounded
from confman_tui.results.model import DrillResult, DrillRound, ScenarioResult
from confman_tui.results.statistics.drill_rounds import (
    RECOVERY_STEPS,
    distributions,
    downtimes,
    restart_progress,
    round_metrics,
)
from confman_tui.settings.faults.kinds import POWER_CUT, FaultKind
from confman_tui.storage.files.election_files import (
    election_document,
    election_fields,
    election_record,
    fault_document,
    fault_fields,
    reads_document,
    recovery_document,
    recovery_fields,
    saved_election_document,
    verification_document,
    verification_fields,
)
from confman_tui.storage.files.environment import cluster_document
from confman_tui.storage.files.formats import (
    INVALID_DOCUMENT_ERRORS,
    from_json,
    read_json,
    to_json,
    write_json,
    write_rows,
)
from confman_tui.storage.files.json_fields import copied_fields
from confman_tui.storage.files.output_folder import SkippedFileError
from confman_tui.storage.files.scenario_json import findings_document, verdict_and_findings_document
from confman_tui.wording.verdicts import drill_sentence

_COLUMNS = (
    *("round", "fault", "node", "judged", "reason", "detect_s", "claim_s", "elect_s", "agree_s", "first_write_s"),
    *("without_writes_s", "uncertainty_s", "recover90_s", "writes_missed", "term_before", "term_after", "new_leader"),
    *("return_s", "no_return", *(f"back_{name}" for name in RECOVERY_STEPS)),
    *("was_leader", "transfer", "votes_s", "client_stall_s", "stalled_users"),
)


def _round_document(round_: DrillRound, names: NodeNames) -> dict[str, Any]:
    fault = round_.fault
    election = round_.election
    return {
        "round": round_.number,
        "fault": fault.name if fault is not None else None,
        "node": fault.node if fault is not None else None,
        **copied_fields(round_, "judged", "reason", "stalled_users", "no_return", "was_leader"),
        **round_metrics(round_),
        "term_before": election.term_before if election is not None else None,
        "term_after": election.term_after if election is not None else None,
        "new_leader": election.new_leader if election is not None else None,
        "transfer": election is not None and election.transfer,
        "votes_s": rounded(round_.votes_s),
        "back": None if round_.back is None else recovery_document(round_.back),
        "election": None if election is None else election_document(election, names=names),
    }


def drill_document(
    drill: DrillResult, cluster: Mapping[str, Any] | None = None, tier: str | None = None
) -> dict[str, Any]:
    measured = drill.measured
    verification = measured.verification
    return {
        "version": __version__,
        "cluster": None if cluster is None else cluster_document(cluster),
        "tier": tier,
        "rounds": [_round_document(round_, _node_names_of(drill)) for round_ in drill.rounds],
        "rolling_restart": _rolling_restart_document(drill) if drill.is_rolling_restart else None,
        "protocol": measured.protocol,
        **copied_fields(drill.load_totals, "requests", "failures", "client_stall_s", "stalled_users"),
        "verdict": drill_sentence(drill),
        "stopped": drill.stopped,
        "reproduce": [] if drill.load is None else list(drill.load.reproduce),
        "reproduce_needs": [] if drill.load is None else list(map(str, drill.load.reproduce_needs)),
        "node_data": "" if drill.load is None else drill.load.node_data,
        "spread": distributions(drill.rounds),
        "verification": verification_document(
            verification if verification is not None and verification.asked else None
        ),
        "reads_verdict": reads_document(measured.reads_verdict),
        "availability": to_json(measured.availability),
        "thresholds": to_json(measured.thresholds),
        **verdict_and_findings_document(drill),
        "own_findings": None if drill.is_saved_verdict else findings_document(drill.own_findings),
    }


def _rolling_restart_document(drill: DrillResult) -> dict[str, Any]:
    count, took_s = restart_progress(drill.rounds)
    return {
        "members": drill.rounds[0].total,
        "restarted": count,
        "duration_s": rounded(took_s, 1),
        "without_writes_s": rounded(sum(downtimes(drill.rounds))),
    }


def save_drill(
    drill: DrillResult, directory: Path, tier: str, cluster: Mapping[str, Any] | None = None
) -> tuple[Path, ...]:
    """Write the drill's CSV and JSON files and return their paths. On an error, earlier files stay intact."""
    document = drill_document(drill, cluster, tier)
    cells = [{name: row[name] for name in _COLUMNS} for row in document["rounds"]]
    table = write_rows(directory / f"{tier}-drill_rounds.csv", _COLUMNS, cells)
    rounds = [
        {**row, **_round_fields_only_in_json(round_, _node_names_of(drill))}
        for row, round_ in zip(document["rounds"], drill.rounds, strict=True)
    ]
    return table, write_json(directory / f"{tier}-drill.json", {**document, "rounds": rounds})


def with_election_records(saved: Mapping[str, Any], drill: DrillResult) -> dict[str, Any]:
    """Return a drill's saved JSON with the events and explanations that its elections have in ``drill``."""
    rows = [dict(row) for row in saved["rounds"]]
    for row, round_ in zip(rows, drill.rounds, strict=True):
        if round_.election is not None:
            row["election"] = {**row["election"], **election_record(round_.election, _node_names_of(drill))}
    return {**saved, "rounds": rows}


def _node_names_of(drill: DrillResult) -> NodeNames:
    return NO_NAMES if drill.load is None else NodeNames(drill.load.node_names)


def _round_fields_only_in_json(round_: DrillRound, names: NodeNames) -> dict[str, Any]:
    fault = round_.fault
    return {
        "total": round_.total,
        "began": None if round_.began is None else iso(round_.began, "microseconds"),
        "ended": None if round_.ended is None else iso(round_.ended, "microseconds"),
        "fault_at": iso(fault.at, "microseconds") if fault is not None else None,
        "fault_by": fault.by if fault is not None else None,
        "injected_fault": fault_document(fault),
        "election": round_.election and saved_election_document(round_.election, names),
        "own_downtime": to_json(round_.downtime),
        "ok_per_tenth": to_json(round_.ok_per_tenth),
    }


def read_drill(path: Path, load: ScenarioResult | None = None) -> DrillResult:
    """Read a drill. With the result of its ``load``, its verdict follows from that as it did when the drill ended."""
    try:
        document = read_json(path, "drill")
        verdict = document["verification"]
        fields = {
            **document,
            "rounds": [_round_fields(row, bool(document.get("rolling_restart"))) for row in document["rounds"]],
            "verification": verification_fields(verdict) if verdict is not None else None,
            "reasons": [{**reason, "code": reason["exit_code"]} for reason in document["reasons"]],
        }
        drill = from_json({**fields, "own_findings": document.get("own_findings") or (), "load": None}, DrillResult)
    except INVALID_DOCUMENT_ERRORS as error:
        raise SkippedFileError(f"{path} is not a drill of confman-tui") from error
    if load is None or document.get("own_findings") is None:
        return replace(drill, load=load)
    return DrillResult(drill.rounds, load=load, own_findings=drill.own_findings, stopped=drill.stopped)


def _round_fields(row: Mapping[str, Any], is_rolling_restart: bool) -> dict[str, Any]:
    fault = fault_fields(row.get("injected_fault"))
    election = row["election"]
    gap = row.get("without_writes_s")
    election_gap = rounded((election or {}).get("without_writes_s"))
    has_own_downtime = gap is not None and (is_rolling_restart or gap > (election_gap or 0.0))
    if fault is None and row["fault"] is not None:  # up to 0.9.0
        is_power_cut = row["fault"] == POWER_CUT
        fault = {
            "kind": FaultKind.KILL if is_power_cut else row["fault"],
            "power_cut": is_power_cut,
            "node": row["node"],
            "at": from_iso(row["fault_at"]),
            "by": row["fault_by"] or "",
        }
    power_cuts_at = [fault["at"]] if fault is not None and fault["power_cut"] else []
    return {
        **row,
        **{name: from_iso(row[name]) for name in ("began", "ended") if row.get(name)},
        "rolling": is_rolling_restart,
        "downtime": row.get("own_downtime", (gap, row["uncertainty_s"]) if has_own_downtime else None),
        "number": row["round"],
        "fault": fault,
        "election": election_fields(election, power_cuts_at) if election is not None else None,
        "back": recovery_fields(back) if (back := row.get("back")) is not None else None,
    }
