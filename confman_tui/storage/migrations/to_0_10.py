"""What 0.10.0 changed."""

from collections.abc import Collection, Iterator
from math import inf
from pathlib import Path

from confman_tui.cluster.injected_fault import SAME_ONSET_S
from confman_tui.findings.statement import Quote
from confman_tui.results.formatting import from_iso, rounded
from confman_tui.results.manifest import Manifest
from confman_tui.results.metrics import LATENCIES, READ_LATENCIES, WRITE_LATENCIES
from confman_tui.results.model import ReadRole, SeriesKind, read_role_of
from confman_tui.results.verdict import State
from confman_tui.settings.faults.kinds import POWER_CUT, FaultKind
from confman_tui.storage.migrations.chain import Document
from confman_tui.storage.migrations.counting_rules import (
    NEGLIGIBLE_SHARE,
    CountingRule,
    has_compared_speed,
    note_rule,
    successes_of,
)
from confman_tui.storage.migrations.results_in_events import results_in
from confman_tui.storage.migrations.run_files import saved_document, saved_number
from confman_tui.storage.migrations.saved_counts import add_violation_count_to_finding
from confman_tui.storage.migrations.saved_sentences import in_present_words


def upgrade_manifest(manifest: Document, folder: Path) -> None:
    """Note that the run had no measured window."""
    metrics = []
    if has_compared_speed(manifest):
        if _may_differ_from_window(manifest, saved_document(folder, "*summary.json")):
            metrics.append("rps")
        metrics += _latencies_with_start(manifest)
    note_rule(manifest, CountingRule.NO_WINDOW, metrics)


def _latencies_with_start(manifest: Document) -> Iterator[str]:
    """Yield the latencies that the warm-up's last requests or the start of an open loop's users could have raised.
    Either can explain a slower tail, but only both together a slower median."""
    causes = (manifest.get("warmup_s"), manifest.get("rate"))
    for metric in (*LATENCIES, *READ_LATENCIES, *WRITE_LATENCIES):
        if all(causes) if metric.name.endswith("p50_us") else any(causes):
            yield metric.name


def _may_differ_from_window(manifest: Document, summary: Document) -> bool:
    """Return whether the wait for the last responses could have lowered the run's throughput by a share that matters,
    or the warm-up's last requests could have raised it. Those ended within the time of the slowest request, and in a
    closed loop each user had at most one."""
    duration_s = manifest.get("duration_s")
    slowest_us = saved_number(summary, "max_us")
    if not duration_s or slowest_us is None:
        return bool(successes_of(manifest))
    slowest_s = max(slowest_us / 1e6, saved_number(summary, "client_stall_s") or 0.0)
    if manifest["figures"].get("failed"):
        slowest_s = max(slowest_s, saved_number(summary, "longest_failure_s") or manifest.get("request_timeout_s") or 0)
    if _unsaved_final_wait_s(manifest, summary, slowest_s) > NEGLIGIBLE_SHARE * duration_s:
        return True
    in_flight = inf if manifest.get("rate") else manifest.get("users") or inf
    is_share_that_matters = in_flight > NEGLIGIBLE_SHARE * successes_of(manifest)
    return bool(manifest.get("warmup_s")) and is_share_that_matters and slowest_s > NEGLIGIBLE_SHARE * duration_s


def _unsaved_final_wait_s(manifest: Document, summary: Document, slowest_s: float) -> float:
    """Return how long the run can have waited for its last responses.

    - With ``--duration``, that is the time beyond it.
    - A scenario's own duration is in whole seconds, so a wait of under a second is the fraction of the run's.
    - Otherwise, as after a stop, it is at most the time of the slowest request.
    """
    if manifest.get("stopped_early"):
        return slowest_s
    duration_s: float = manifest["duration_s"]
    if planned_s := saved_number(summary, "settings", "duration_s"):
        return duration_s - planned_s
    return min(slowest_s, duration_s % 1) if slowest_s < 1 else slowest_s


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
        add_violation_count_to_finding(finding)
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
