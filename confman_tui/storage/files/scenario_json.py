"""Converts a scenario's result to JSON and back.

- A ``*_document`` function turns a part of the result into JSON values. `scenario_document` is what ``--json`` prints,
  and `saved_scenario_document` adds what is needed to restore the result from a file.
- A ``*_fields`` function turns such a document into the constructor's arguments, from which `from_json` builds and
  validates the objects. It ignores unknown keys, so these functions start from the document, and replace only what
  differs.

Keys are the model's field names, but times are ISO texts and derived metrics are added. The fields of
`ScenarioResult.outcome` are at the top level. ``copied_fields(x, "a")`` is short for ``{"a": x.a}``.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import fields, replace
from typing import Any

from confman_tui.clients.failure_causes import Cause, ServerReply
from confman_tui.clients.metrics.activity import Durations
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.polling_mode import MonitoringLoad
from confman_tui.cluster.unobserved import Unobserved
from confman_tui.core.percentiles import PERCENTILES, AllPercentiles
from confman_tui.elections.election import cause_counts
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.measurement.generator_use import GAUGES, GeneratorUse
from confman_tui.measurement.outcome import NodeOutcome, OperationOutcome
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import from_iso, iso, rounded, to_json
from confman_tui.results.metrics import lower_bounds_in, values_in
from confman_tui.results.model import NodeMetrics, ScenarioResult
from confman_tui.results.node_timings import node_timings_of, timings_document
from confman_tui.results.reasons.own_findings import troubles_of
from confman_tui.results.statistics.repeats import spread_by_metric
from confman_tui.results.statistics.trend import first_seconds_differ
from confman_tui.results.tree import AnyResult
from confman_tui.results.verdict import Verdict, verdict_of
from confman_tui.settings.options.run_parameters import USED_PARAMETERS
from confman_tui.storage.files.election_files import (
    election_document,
    election_fields,
    fault_fields,
    outage_document,
    reads_document,
    recovery_document,
    recovery_fields,
    saved_election_document,
    verification_document,
    verification_fields,
)
from confman_tui.storage.files.formats import from_json
from confman_tui.storage.files.json_fields import copied_fields
from confman_tui.wording.finding_text import finding_text, worded
from confman_tui.wording.verdicts import reason_text, saved_reason_of

_FAILING_STATUSES = (FindingStatus.FAILED, FindingStatus.INCONCLUSIVE)
_OUTCOME_FIELDS_ONLY_IN_FILES = (
    "reads_failed",
    "writes_failed",
    "file_error",
    "task_errors",
    "locustfile_exit_code",
    "locust_exit_code",
    "errors_accepted",
    "shape_users",
    "reset_ignored",
    "last_output",
    "ok_after_window",
    "shortfall",
)


def scenario_document(result: ScenarioResult) -> dict[str, Any]:
    """Serialize a result for ``--json`` and ``_summary.json``. Latencies (µs) and ``rps`` count successes only."""
    outcome = result.outcome
    return {
        "name": result.name,
        "scenario": result.catalogue_name,
        "users": result.users or None,
        "user_changes": [{"after_s": rounded(change.after_s), "users": change.users} for change in result.user_changes],
        "duration_s": rounded(result.duration_s),
        **copied_fields(outcome, "window_s", "think_s", "final_wait_s", "ok_from_warmup", "hung_requests"),
        "hung": to_json(outcome.hung),
        "entries_before": result.entries_before if result.entries_before >= 0 else None,
        **copied_fields(outcome, "requests", "failures"),
        "failures_by_cause": {str(cause): outcome.failures_by_cause.get(cause, 0) for cause in Cause},
        "rps": rounded(outcome.rps, 3),
        **copied_fields(outcome, *(percentile.field for percentile in PERCENTILES)),
        **_disruptions_document(result),
        "availability": to_json(result.availability),
        "verification": verification_document(result.verification),
        "reads_verdict": reads_document(result.reads_verdict),
        **copied_fields(result, "files", "tier", "workload", "protocol", "fsync", *USED_PARAMETERS),
        **copied_fields(result, "request_timeout_s", "fault_schedule", "note", "run_id", "written_bytes"),
        **copied_fields(result, "strict", "strict_reads", "remarks", "node_names", "caveat", "reproduce", "node_data"),
        "reproduce_needs": list(map(str, result.reproduce_needs)),
        "troubles": to_json([saved_reason_of(finding) for finding in troubles_of(result)]),
        "longest_failure_s": rounded(result.longest_failure_s),
        **copied_fields(outcome, "reads_ok", "writes_ok", "per_node", "error_texts", "error_causes", "stopped_early"),
        **copied_fields(outcome, "redirected", "redirect_p50_us", "redirect_max_us", "left_out_s"),
        "server_replies": [_reply_document(reply) for reply in outcome.server_replies],
        "client_errors": [_reply_document(reply) for reply in outcome.client_errors],
        "payload_bytes": result.payload_bytes or None,
        **_request_breakdown_document(result),
        **_open_loop_document(result),
        "start": iso(outcome.started, "microseconds"),
        "end": iso(outcome.ended, "microseconds"),
        "invalid": outcome.invalid or None,
        "trend": to_json(result.trend),
        "opening": _first_seconds_document(result),
        **_repeats_document(result),
        "generator_bound": _with_iso_time(result.generator_bound, "since"),
        "generator": _generator_document(result.generator),
        "watch": _monitoring_document(result.watch),
        "node_metrics": [metrics_document(node) for node in result.node_metrics],
        "node_timings": timings_document(node_timings_of(result)),
        "snapshots": to_json(result.snapshots),
        **to_json(copied_fields(result, "stall_period_s", "stuck_nodes", "logged_errors")),
        "read_role": result.read_role,
        "warmth": result.warmth,
        "audit_trail": result.audit_trail,
        "node_resources": to_json(result.node_resources),
        "thresholds": to_json(result.thresholds),
        **verdict_and_findings_document(result),
        "outages": [outage_document(outage, NodeNames(result.node_names)) for outage in result.outages],
        "unobserved": [unobserved_document(interval) for interval in result.unobserved],
        "node_times": to_json(result.node_times),
        **_further_metrics_document(result),
        "parts": [scenario_document(part) for part in result.parts],
    }


def saved_scenario_document(result: ScenarioResult) -> dict[str, Any]:
    """Serialize a result for a file: with all that `result_from` needs to return it whole."""
    outcome = result.outcome
    histograms = {"all": outcome.histogram, "reads": outcome.read_histogram, "writes": outcome.write_histogram}
    histograms |= {str(kind): part.histogram for kind, part in outcome.operations.items()}
    if outcome.uncorrected is not None:
        histograms["uncorrected"] = outcome.uncorrected.histogram
    names = NodeNames(result.node_names)
    return {
        **scenario_document(result),
        "poll_timeout_s": result.watch and result.watch.pace.poll_timeout_s,
        "elections": [saved_election_document(election, names) for election in result.elections],
        "open_election": result.open_election and saved_election_document(result.open_election, names),
        **to_json(copied_fields(outcome, *_OUTCOME_FIELDS_ONLY_IN_FILES)),
        "is_trial": result.is_trial,
        "histograms": histograms,
        "named_histograms": [part.histogram for part in outcome.named.values()],
        "recorded_findings": findings_document(result.findings),
        "parts": [saved_scenario_document(part) for part in result.parts],
    }


def _further_metrics_document(result: ScenarioResult) -> dict[str, Any]:
    further = values_in(result, lambda metric: metric.is_further)
    return {metric.name: to_json(value) for metric, value in further}


def _disruptions_document(result: ScenarioResult) -> dict[str, Any]:
    """Serialize the client stall, and the faults, elections, recoveries and changes of membership."""
    names = NodeNames(result.node_names)
    return {
        "client_stall_s": result.stall and result.stall.seconds,
        "stalled_users": result.stall.users if result.stall else 0,
        "stall_unfinished": result.outcome.stall_unfinished,
        **copied_fields(result, "missed_elections", "unobserved_writes_s", "write_pauses_s"),
        "lower_bounds": list(lower_bounds_in(result)),
        "faults": to_json(result.faults),
        "elections": [election_document(election, names) for election in result.elections],
        "open_election": result.open_election and election_document(result.open_election, names),
        "election_causes": to_json(cause_counts(result.elections)),
        "returns": [recovery_document(returned) for returned in result.returns],
        "membership_changes": [_with_iso_time(fact, "at") for fact in result.membership_changes],
    }


def _request_breakdown_document(result: ScenarioResult) -> dict[str, Any]:
    """Serialize the requests by operation, by a locustfile's request name, by node and by member."""
    outcome = result.outcome
    by_name = _operations_document(result, outcome.named.items())
    return {
        "read_rps": rounded(outcome.read_rps, 3),
        "write_rps": rounded(outcome.write_rps, 3),
        "operations": _operations_document(result, outcome.operations.items()),
        "named_requests": [{"name": name, **part} for name, part in by_name.items()],
        "by_node": [{"node": node.node, **_node_document(node, result)} for node in outcome.by_node],
        "by_member": [
            {"member": member.node or None, **_node_document(member, result)} for member in outcome.by_member
        ],
    }


def _reply_document(reply: ServerReply) -> dict[str, Any]:
    times = {"first_at": iso(reply.first_at, "microseconds"), "last_at": iso(reply.last_at, "microseconds")}
    return {**to_json(reply), **times}


def _reply_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    return {**document, "first_at": from_iso(document["first_at"]), "last_at": from_iso(document["last_at"])}


def unobserved_document(interval: Unobserved) -> dict[str, Any]:
    return {
        "start": iso(interval.start, "microseconds"),
        "end": None if interval.end is None else iso(interval.end, "microseconds"),
        "seconds": None if interval.end is None else round(interval.seconds, 3),
        "cause": str(interval.cause),
        "node": interval.node or None,
        "asleep_s": rounded(interval.asleep_s),
        "stalled_by": str(interval.stalled_by),
        "failed_process": str(interval.failed_process),
        "had_errors": interval.had_errors,
    }


def _unobserved_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    with_start = _with_parsed_time(document, "start")
    with_times = _with_parsed_time(with_start, "end")
    return {**with_times, "node": document["node"] or ""}


def _with_iso_time(value: object, key: str) -> Any:
    """Serialize the value, with the timestamp at ``key`` as an ISO text. `_with_parsed_time` undoes that."""
    document = to_json(value)
    if document is not None and document[key] is not None:
        document[key] = iso(document[key], "microseconds")
    return document


def _with_parsed_time(document: Mapping[str, Any] | None, key: str) -> Any:
    if document is None:
        return None
    return {**document, key: from_iso(document[key]) if document.get(key) else None}


def verdict_document(verdict: Verdict) -> dict[str, Any]:
    """Serialize a verdict: its state, exit code and reasons, most severe first."""
    reasons = [
        {"exit_code": reason.code, "word": reason.word, "text": reason_text(reason), **_cause_field(reason.cause)}
        for reason in verdict.reasons
    ]
    return {"state": str(verdict.state), "exit_code": verdict.exit_code, "reasons": reasons}


def _cause_field(cause: Finding | None) -> dict[str, Any]:
    if cause is None:
        return {}
    return {"cause": {"kind": cause.kind, "nodes": list(cause.nodes), "text": finding_text(cause)}}


def findings_document(findings: Iterable[Finding]) -> Any:
    return to_json([worded(finding) for finding in findings])


def verdict_and_findings_document(result: AnyResult) -> dict[str, Any]:
    return {**verdict_document(verdict_of(result)), "findings": findings_document(findings_of(result))}


def _operations_document(
    result: ScenarioResult, outcomes_by_name: Iterable[tuple[str, OperationOutcome]]
) -> dict[str, dict[str, Any]]:
    return {str(name): _operation_document(part, result) for name, part in outcomes_by_name}


def _operation_document(part: OperationOutcome, result: ScenarioResult) -> dict[str, Any]:
    """Serialize the requests of one operation or name. Their histogram is stored with the others."""
    own_fields = {name: value for name, value in to_json(part).items() if name not in ("ok", "histogram")}
    return {"requests": part.requests, "rps": rounded(result.outcome.rps_of(part), 3), **own_fields}


def _operation_fields(document: Mapping[str, Any], histogram: str) -> dict[str, Any]:
    return {**document, "ok": document["requests"] - document["failures"], "histogram": histogram}


def _node_document(node: NodeOutcome, result: ScenarioResult) -> dict[str, Any]:
    """Serialize the request metrics of a node or member, without its name."""
    return {
        **copied_fields(node, "requests", "failed", "reads", "writes", "reads_failed", "writes_failed", "p50_us"),
        "p99_us": node.p99_us,
        "rps": rounded(result.outcome.rps_of(node), 3),
        "backlog": node.backlog,
    }


def _node_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    reads_ok = document["reads"] - document["reads_failed"]
    writes_ok = document["writes"] - document["writes_failed"]
    if reads_ok < 0 or writes_ok < 0:
        raise ValueError("more failures than requests")
    return {**document, "reads_ok": reads_ok, "writes_ok": writes_ok}


def _open_loop_document(result: ScenarioResult) -> dict[str, Any]:
    """Serialize the open-loop fields. ``uncorrected`` latencies count from the actual, not scheduled, send time."""
    outcome = result.outcome
    # its histogram is stored with the others
    uncorrected = outcome.uncorrected and AllPercentiles.percentiles_in(outcome.uncorrected)
    is_open = result.rate is not None or uncorrected is not None
    return {
        "rate_changes": [{"after_s": rounded(change.after_s), "rate": change.rate} for change in result.rate_changes],
        "uncorrected": uncorrected,
        "not_started": outcome.not_started if is_open else None,
        "schedule_lag_s": rounded(outcome.schedule_lag_s) if is_open else None,
    }


def _first_seconds_document(result: ScenarioResult) -> dict[str, Any] | None:
    """Serialize the metrics of the run's first seconds, and whether they differ from the rest; None for a short run."""
    first = result.outcome.opening
    if first is None:
        return None
    document = to_json(first)
    requests = document.pop("ok") + first.failures
    derived = {"requests": requests, "rps": rounded(first.rps, 3), "matters": first_seconds_differ(result)}
    return {**document, "seconds": rounded(first.seconds), **derived}


def _first_seconds_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    return {**document, "ok": max(0, document["requests"] - document["failures"])}


def _repeats_document(result: ScenarioResult) -> dict[str, Any]:
    """Serialize the repeats, statistics over the completed ones, and the comparison with the previous run."""
    comparison = None
    if result.comparison is not None:
        comparison = _with_iso_time(result.comparison, "kept_at")
        comparison["changes"] = [
            {
                **to_json(change),
                "before": rounded(change.before),
                "after": rounded(change.after),
                "within_noise": change.within_noise,
            }
            for change in result.comparison.changes
        ]
    return {
        "repeats": [
            {**to_json(run), "client_stall_s": run.client_stall_s, "started": iso(run.started, "microseconds")}
            for run in result.repeats
        ],
        "repeated": to_json(spread_by_metric(result), 3),
        "comparison": comparison,
    }


def _generator_document(usage: GeneratorUse | None) -> dict[str, Any] | None:
    """Serialize the generator's gauges: CPU in cores (``machine_cpu`` as a share of all cores), lags in ms."""
    if usage is None:
        return None
    document = to_json(usage)
    return {**dict.fromkeys(GAUGES), **document.pop("gauges"), **document}


def _generator_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    return {**document, "gauges": {name: document[name] for name in GAUGES if document.get(name) is not None}}


def _monitoring_document(usage: MonitoringLoad | None) -> dict[str, Any] | None:
    if usage is None:
        return None
    probe: float | str = "auto"
    if usage.pace.probe_s is not None:
        probe = rounded(usage.pace.probe_s * 1000, 3) or "off"
    return {
        "poll_ms": rounded(usage.pace.poll_s * 1000, 3),
        "poll_alert_ms": rounded(usage.pace.poll_alert_s * 1000, 3),
        "probe": probe,
        **copied_fields(usage, "polls", "probe_writes", "scrapes"),
        "alert_s": rounded(usage.alert_s),
    }


def _monitoring_fields(document: Mapping[str, Any], poll_timeout_s: float | None) -> dict[str, Any]:
    probe = document["probe"]
    if probe == "auto":
        probe_s = None
    elif probe == "off":
        probe_s = 0.0
    else:
        probe_s = probe / 1000
    pace = {
        "poll_s": document["poll_ms"] / 1000,
        "poll_alert_s": document["poll_alert_ms"] / 1000,
        "probe_s": probe_s,
    }
    if poll_timeout_s is not None:
        pace["poll_timeout_s"] = poll_timeout_s
    return {**document, "pace": pace}


def result_from(document: Mapping[str, Any]) -> ScenarioResult:
    """Parse JSON written by `saved_scenario_document`. If it is invalid, raise one of `INVALID_DOCUMENT_ERRORS`."""
    result = from_json(result_fields(document), ScenarioResult)
    return _with_unknown_failures(result, document.get("findings", ()))


def _with_unknown_failures(result: ScenarioResult, saved: Iterable[Mapping[str, Any]]) -> ScenarioResult:
    """Add the saved failures of checks that this version does not derive again from the result, such as the checks of a
    later version, so that a failed run stays failed."""
    failures = [from_json(finding, Finding) for finding in saved if finding["status"] in _FAILING_STATUSES]
    if not failures:
        return result
    known = {finding.check for finding in (*result.findings, *findings_of(result))}
    unknown = [finding for finding in failures if finding.check not in known]
    return replace(result, findings=(*result.findings, *unknown))


def _outcome_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    if document["failures"] > document["requests"]:
        raise ValueError("more failures than requests")
    histograms = document.get("histograms", {})
    named_histograms = iter(document.get("named_histograms", ()))
    uncorrected = document.get("uncorrected")
    if uncorrected is not None:
        uncorrected = {**uncorrected, "histogram": histograms.get("uncorrected", "")}
    outcome = {
        **document,
        "started": from_iso(document["start"]),
        "ended": from_iso(document["end"]),
        "failures_by_cause": {cause: count for cause, count in document["failures_by_cause"].items() if count},
        "histogram": histograms.get("all", ""),
        "read_histogram": histograms.get("reads", ""),
        "write_histogram": histograms.get("writes", ""),
        "operations": {
            kind: _operation_fields(part, histograms.get(kind, ""))
            for kind, part in document.get("operations", {}).items()
        },
        "named": {
            part["name"]: _operation_fields(part, next(named_histograms, ""))
            for part in document.get("named_requests", ())
        },
        "server_replies": [_reply_fields(reply) for reply in document.get("server_replies", ())],
        "client_errors": [_reply_fields(reply) for reply in document.get("client_errors", ())],
        "by_node": [_node_fields(node) for node in document.get("by_node", ())],
        "by_member": [
            _node_fields({**member, "node": member["member"] or ""}) for member in document.get("by_member", ())
        ],
        "uncorrected": uncorrected,
        "not_started": document.get("not_started") or 0,
        "schedule_lag_s": document.get("schedule_lag_s") or 0.0,
        "opening": _convert_if_present(document, "opening", _first_seconds_fields),
        "invalid": document.get("invalid") or "",
        "files": (),
    }
    # The outcome is that of the last repeat, but the document's top level has the worst stall of all repeats.
    for last_repeat in document.get("repeats", ())[-1:]:
        for name in ("client_stall_s", "stalled_users"):
            if name in last_repeat:
                outcome[name] = last_repeat[name]
    return outcome


def result_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    scenario = document.get("scenario", "")
    return {
        **document,
        "findings": document["recorded_findings"],
        "scenario": "" if scenario == document["name"] else scenario,
        "outcome": _outcome_fields(document),
        "elections": [election_fields(election) for election in document["elections"]],
        "open_election": _convert_if_present(document, "open_election", election_fields),
        "outages": [
            {**_with_parsed_time(outage, "start"), "fault": fault_fields(outage.get("fault"))}
            for outage in document.get("outages", ())
        ],
        "unobserved": [_unobserved_fields(interval) for interval in document.get("unobserved", ())],
        "generator_bound": _with_parsed_time(document.get("generator_bound"), "since"),
        "membership_changes": [_with_parsed_time(fact, "at") for fact in document.get("membership_changes", ())],
        "returns": [recovery_fields(returned) for returned in document.get("returns", ())],
        "verification": _convert_if_present(document, "verification", verification_fields),
        "repeats": [{**run, "started": from_iso(run["started"])} for run in document.get("repeats", ())],
        "comparison": _with_parsed_time(document.get("comparison"), "kept_at"),
        "generator": _convert_if_present(document, "generator", _generator_fields),
        "watch": _convert_if_present(
            document, "watch", lambda watch: _monitoring_fields(watch, document.get("poll_timeout_s"))
        ),
        "node_metrics": [metrics_fields(node) for node in document.get("node_metrics", ())],
        "parts": [result_fields(part) for part in document.get("parts", ())],
    }


def _convert_if_present(
    document: Mapping[str, Any], key: str, convert: Callable[[Mapping[str, Any]], dict[str, Any]]
) -> dict[str, Any] | None:
    part = document.get(key)
    return None if part is None else convert(part)


def metrics_document(metrics: NodeMetrics) -> dict[str, Any]:
    """Serialize a node's metrics. Durations are in ms, and None for operations that never occurred."""
    activity = metrics.activity
    document = {"node": metrics.node, **to_json(activity)}
    for field in fields(activity):
        durations = getattr(activity, field.name)
        if not isinstance(durations, Durations):
            continue
        if durations.count:
            document[field.name] = {**document[field.name], "mean_ms": rounded(durations.mean_ms, 3)}
        else:
            document[field.name] = None
    return {**document, "since": iso(activity.since, "microseconds"), "until": iso(activity.until, "microseconds")}


def metrics_fields(document: Mapping[str, Any]) -> dict[str, Any]:
    times = {"since": from_iso(document["since"]), "until": from_iso(document["until"])}
    activity = {name: value for name, value in document.items() if value is not None}
    return {"node": document["node"], "activity": {**activity, **times}}
