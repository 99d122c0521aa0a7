"""What 0.10.0 changed: a result's file holds all of the result, and not only what ``--json`` prints."""

from __future__ import annotations

from collections.abc import Collection

from confman_tui.cluster.injected_fault import SAME_ONSET_S
from confman_tui.history.statement import Quote
from confman_tui.results.formatting import from_iso, rounded
from confman_tui.results.manifest import Manifest
from confman_tui.results.model import ReadRole, SeriesKind, read_role_of
from confman_tui.results.verdict import State
from confman_tui.settings.faults.kinds import POWER_CUT, FaultKind
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.results_in_events import results_in
from confman_tui.storage.migrations.saved_sentences import in_present_words


def upgrade_result(result: Document) -> None:
    _reword_findings(result)
    by_node = result.get("by_node", ())
    result.setdefault("reads_failed", sum(node["reads_failed"] for node in by_node))
    result.setdefault("writes_failed", sum(node["writes_failed"] for node in by_node))
    result.setdefault("read_role", _read_role_of(result))
    result.setdefault("recorded_findings", list(result.get("findings", ())))
    faults = [outage.get("fault") for outage in result.get("outages", ())]
    for election in result["elections"]:
        _add_fault_of_election(election, faults)


def upgrade_listed_result(result: Document, manifest: Manifest) -> None:
    """Only the manifest tells that a run was a trial of a capacity search, and only if it was over the limit."""
    result.setdefault("is_trial", manifest.metrics.state == State.OVER_LIMIT)


def upgrade_series(series: Document) -> None:
    for point in series["points"]:
        for result in point["results"]:
            result.setdefault("is_trial", series["series"] == SeriesKind.CAPACITY)


def upgrade_drill(drill: Document) -> None:
    _reword_findings(drill)
    for row in drill["rounds"]:
        row.setdefault("own_downtime", _own_downtime_of(row, is_rolling_restart=bool(drill.get("rolling_restart"))))
        if "injected_fault" not in row:
            row["injected_fault"] = row["fault"] and _fault_of_round(row)
        if row["election"] is not None:
            _add_fault_of_election(row["election"], [row["injected_fault"]])


def upgrade_results_in_event(event: Document) -> None:
    """A drill's event has findings of its own, too."""
    for result in (event, *results_in(event)):
        _reword_findings(result)


def upgrade_check_event(event: Document) -> None:
    _reword_finding(event["finding"])


def _reword_findings(result: Document) -> None:
    for finding in result.get("findings", ()):
        _reword_finding(finding)


def _reword_finding(finding: Document) -> None:
    """Give today's terms to a finding that was saved as a sentence: without statements, or as a quote."""
    statements = finding.get("statements", ())
    if not statements:
        finding["summary"] = in_present_words(finding.get("summary", ""))
    for statement in statements:
        if statement["kind"] == Quote.kind:
            statement["values"]["text"] = in_present_words(statement["values"]["text"])


def _read_role_of(result: Document) -> ReadRole | None:
    """Infer whether the leader or a follower was read, from the leader at the run's end."""
    if result["elections"] or result.get("by_member"):
        return None
    nodes_read = [node["node"] for node in result.get("by_node", ()) if node["reads"]]
    return read_role_of(nodes_read, result.get("cluster", {}).get("leader"))


def _add_fault_of_election(election: Document, faults: Collection[Document | None]) -> None:
    """An election has only its fault's kind and node. That it hit all nodes is in the ``faults`` of the run's outages,
    or of the round."""
    if election["fault"] is None or election.get("injected_fault"):
        return
    origin = from_iso(election["origin"])
    power_cuts_at = [from_iso(fault["at"]) for fault in faults if fault and fault.get("power_cut")]
    is_power_cut = any(abs(at - origin) < SAME_ONSET_S for at in power_cuts_at)
    election["injected_fault"] = {"at": election["origin"], "power_cut": is_power_cut}


def _fault_of_round(row: Document) -> Document:
    is_power_cut = row["fault"] == POWER_CUT
    return {
        "kind": FaultKind.KILL if is_power_cut else row["fault"],
        "power_cut": is_power_cut,
        "node": row["node"],
        "at": row["fault_at"],
        "by": row["fault_by"] or "",
    }


def _own_downtime_of(row: Document, *, is_rolling_restart: bool) -> tuple[float, float] | None:
    """Return the round's (seconds, uncertainty); None if its downtime is its election's."""
    downtime_s = row.get("without_writes_s")
    election = row["election"] or {}
    election_downtime_s = rounded(election.get("without_writes_s")) or 0.0
    if downtime_s is not None and (is_rolling_restart or downtime_s > election_downtime_s):
        return downtime_s, row["uncertainty_s"]
    return None
