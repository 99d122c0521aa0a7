"""Writes ``_drill.json`` and ``_drill_rounds.csv``. File errors raise ResultsError.

A drill injects a fault in each of several rounds. `drill_document` is the JSON that ``--json`` prints, with a row for
each round. The CSV file has some fields of each row. The JSON file has further fields, from which `drill_from` can
restore the whole result. As in `scenario_json.py`, a ``*_document`` function converts to JSON, and a ``*_fields``
function converts that back to a constructor's arguments.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, override

from confman_tui import __version__
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.errors import SkippedFileError
from confman_tui.features.drill.model import DrillRound
from confman_tui.features.drill.result import DrillResult
from confman_tui.features.drill.statistics import (
    RECOVERY_STEPS,
    distributions,
    downtimes,
    restart_progress,
    round_metrics,
)
from confman_tui.features.drill.words import drill_sentence
from confman_tui.results.formatting import from_iso, iso, rounded, to_json
from confman_tui.results.manifest import Manifest, with_verdict_of
from confman_tui.results.model import ScenarioResult
from confman_tui.settings import Settings
from confman_tui.settings.scenarios import DRILL_NAME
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
from confman_tui.storage.files.formats import INVALID_DOCUMENT_ERRORS, from_json, read_json, write_json, write_rows
from confman_tui.storage.files.json_fields import copied_fields
from confman_tui.storage.files.result_kind import ResultFiles
from confman_tui.storage.files.scenario_json import findings_document, verdict_and_findings_document
from confman_tui.storage.migrations.results import upgraded_drill

_COLUMNS = (
    "round",
    "fault",
    "node",
    "judged",
    "reason",
    "detect_s",
    "claim_s",
    "elect_s",
    "agree_s",
    "first_write_s",
    "without_writes_s",
    "uncertainty_s",
    "recover90_s",
    "writes_missed",
    "term_before",
    "term_after",
    "new_leader",
    "return_s",
    "no_return",
    *(f"back_{name}" for name in RECOVERY_STEPS),
    "was_leader",
    "transfer",
    "votes_s",
    "client_stall_s",
    "stalled_users",
)


class DrillFiles(ResultFiles[DrillResult]):
    json_key = "drill"
    suffixes = ("drill.json",)

    @override
    def read(self, path: Path, run_in_folder: ScenarioResult | None) -> DrillResult:
        try:
            return drill_from(upgraded_drill(read_json(path)), run_in_folder)
        except INVALID_DOCUMENT_ERRORS as error:
            raise SkippedFileError(f"{path} is not a drill of confman-tui") from error

    @override
    def paths(self, result: DrillResult, settings: Settings) -> Sequence[Path]:
        return drill_paths(settings.output_dir, settings.tier)

    @override
    def save(
        self, result: DrillResult, settings: Settings, cluster: Mapping[str, Any], folder: Path | None
    ) -> DrillResult:
        save_drill(result, folder or settings.output_dir, settings.tier, cluster)
        return result

    @override
    def manifest_fields(self, result: DrillResult, manifest: Manifest) -> dict[str, Any]:
        return {"metrics": with_verdict_of(manifest.metrics, result)}

    @override
    def shown_document(self, result: DrillResult, path: Path) -> dict[str, Any]:
        return with_election_records(read_json(path), result)

    @override
    def printed_document(self, result: DrillResult, cluster: Mapping[str, Any], tier: str) -> dict[str, Any]:
        return drill_document(result, cluster, tier)


def _round_document(round_: DrillRound, names: NodeNames) -> dict[str, Any]:
    fault = round_.fault
    election = round_.election
    return {
        "round": round_.number,
        "fault": fault.name if fault is not None else None,
        "node": fault.node if fault is not None else None,
        **copied_fields(round_, "judged", "reason", "stalled_users", "stall_unfinished", "no_return", "was_leader"),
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
    if verification is not None and not verification.asked:
        verification = None
    names = _node_names_of(drill)
    return {
        "version": __version__,
        "cluster": None if cluster is None else cluster_document(cluster),
        "tier": tier,
        "rounds": [_round_document(round_, names) for round_ in drill.rounds],
        "rolling_restart": _rolling_restart_document(drill) if drill.is_rolling_restart else None,
        "protocol": measured.protocol,
        **copied_fields(drill.load_totals, "requests", "failures", "client_stall_s", "stalled_users"),
        "verdict": drill_sentence(drill),
        "stopped": drill.stopped,
        **_reproduction_document(drill.load),
        "spread": distributions(drill.rounds),
        "verification": verification_document(verification),
        "reads_verdict": reads_document(measured.reads_verdict),
        "availability": to_json(measured.availability),
        "thresholds": to_json(measured.thresholds),
        **verdict_and_findings_document(drill),
        "own_findings": None if drill.is_saved_verdict else findings_document(drill.own_findings),
    }


def _reproduction_document(load: ScenarioResult | None) -> dict[str, Any]:
    if load is None:
        return {"reproduce": [], "reproduce_needs": [], "node_data": ""}
    return {
        "reproduce": list(load.reproduce),
        "reproduce_needs": list(map(str, load.reproduce_needs)),
        "node_data": load.node_data,
    }


def _rolling_restart_document(drill: DrillResult) -> dict[str, Any]:
    count, took_s = restart_progress(drill.rounds)
    return {
        "members": drill.rounds[0].total,
        "restarted": count,
        "duration_s": rounded(took_s, 1),
        "without_writes_s": rounded(sum(downtimes(drill.rounds))),
    }


def drill_paths(directory: Path, tier: str) -> tuple[Path, Path]:
    return directory / f"{tier}-drill_rounds.csv", directory / f"{tier}-drill.json"


def save_drill(
    drill: DrillResult, directory: Path, tier: str, cluster: Mapping[str, Any] | None = None
) -> tuple[Path, ...]:
    """Write the drill's CSV and JSON files and return their paths. On an error, earlier files stay intact."""
    document = drill_document(drill, cluster, tier)
    rows = document["rounds"]

    csv_rows = []
    for row in rows:
        csv_rows.append({name: row[name] for name in _COLUMNS})
    csv_path, json_path = drill_paths(directory, tier)
    write_rows(csv_path, _COLUMNS, csv_rows)

    names = _node_names_of(drill)
    for row, round_ in zip(rows, drill.rounds, strict=True):
        row.update(_round_document_only_in_file(round_, names))
    write_json(json_path, document)
    return csv_path, json_path


def with_election_records(saved: Mapping[str, Any], drill: DrillResult) -> dict[str, Any]:
    """Return a drill's saved JSON with the events and explanations that its elections have in ``drill``."""
    rows = [dict(row) for row in saved["rounds"]]
    for row, round_ in zip(rows, drill.rounds, strict=True):
        if round_.election is not None:
            row["election"] = {**row["election"], **election_record(round_.election, _node_names_of(drill))}
    return {**saved, "rounds": rows}


def _node_names_of(drill: DrillResult) -> NodeNames:
    return NO_NAMES if drill.load is None else NodeNames(drill.load.node_names)


def _round_document_only_in_file(round_: DrillRound, names: NodeNames) -> dict[str, Any]:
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


def drill_from(document: Mapping[str, Any], load: ScenarioResult | None) -> DrillResult:
    """Parse the JSON of `save_drill`. If it is invalid, raise one of `INVALID_DOCUMENT_ERRORS`.

    Given the result of its ``load``, the verdict is derived again, as it was when the drill ended. Without that, or if
    the drill's own findings were not recorded, the saved verdict is used.
    """
    drill = from_json(_drill_fields(document), DrillResult)
    if load is None or document.get("own_findings") is None:
        return replace(drill, load=load)
    return DrillResult(drill.rounds, load=load, own_findings=drill.own_findings, stopped=drill.stopped)


def _drill_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    verification = document["verification"]
    is_rolling_restart = bool(document.get("rolling_restart"))
    return {
        **document,
        "rounds": [_round_fields(row, is_rolling_restart) for row in document["rounds"]],
        "verification": None if verification is None else verification_fields(verification),
        "reasons": [_reason_fields(reason) for reason in document["reasons"]],
        "own_findings": document.get("own_findings") or (),
        "load": None,
    }


def _reason_fields(reason: Mapping[str, Any]) -> dict[str, Any]:
    """The saved text begins with the drill's name, which a verdict adds again."""
    return {**reason, "code": reason["exit_code"], "text": reason["text"].removeprefix(f"{DRILL_NAME}: ")}


def _round_fields(row: Mapping[str, Any], is_rolling_restart: bool) -> dict[str, Any]:
    election = row["election"]
    recovery = row.get("back")
    fields = {
        **row,
        "rolling": is_rolling_restart,
        "downtime": row["own_downtime"],
        "number": row["round"],
        "fault": fault_fields(row["injected_fault"]),
        "election": None if election is None else election_fields(election),
        "back": None if recovery is None else recovery_fields(recovery),
    }
    for name in ("began", "ended"):
        if row.get(name):
            fields[name] = from_iso(row[name])
    return fields
