"""The tables of one run's metrics.

`Table.of_pairs` takes rows of (name, value) or (name, value, tone), and drops each row whose value is false. So
``("rate", result.rate and text)`` is a row that only a run with a fixed rate has.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.percentiles import PERCENTILES, histogram_percentiles
from confman_tui.core.sizes import format_size
from confman_tui.core.text.numbers import (
    UNKNOWN_TEXT,
    count,
    counted,
    exact_per_cent,
    format_target_rate,
    milliseconds,
    rate,
    three_digits,
)
from confman_tui.history.write_verdict import BrokenKey, Verification
from confman_tui.measurement.generator_use import GeneratorUse, MeanAndMax
from confman_tui.measurement.outcome import NodeOutcome, RunOutcome
from confman_tui.measurement.sample import SecondSample
from confman_tui.presentation.tables.result_notes import (
    METRIC_LABELS,
    READ_TARGET_LABELS,
    read_outage_texts,
    user_range_text,
    users_note,
)
from confman_tui.presentation.tables.table import NO_TABLE, NameValueRow, Table, Tone
from confman_tui.results.latencies import Latencies
from confman_tui.results.metrics import further_metric_texts
from confman_tui.results.model import ScenarioResult, ThresholdOutcome, ThresholdState
from confman_tui.results.statistics.noise import relative_margin_text, shown_interval
from confman_tui.results.statistics.repeats import spread_by_metric
from confman_tui.results.thresholds.text import threshold_glyph, threshold_state_text
from confman_tui.settings.scenarios import Routing
from confman_tui.settings.workload import OperationKind

_USAGE_LABELS = {
    "engine_cpu": "cpu load thread, %",
    "engine_wait": "waiting for CPU, %",
    "program_cpu": "cpu whole program, %",
    "machine_cpu": "cpu all cores, %",
    "hub_lag_ms": "event-loop lag, load, ms",
    "conductor_lag_ms": "event-loop lag, session, ms",
    "screen_lag_ms": "event-loop lag, dashboard, ms",
    "in_flight": "in flight",
    "oldest_in_flight_s": "longest in flight, s",
}
_PERCENT_GAUGES = ("engine_cpu", "engine_wait", "program_cpu", "machine_cpu")
_UNKNOWN_MEMBER = "(unknown)"
_MAX_WRONG_KEYS = 20


def format_metric(metric: str, value: float | None) -> str:
    return rate(value) if metric == "rps" else milliseconds(value)


def run_overview_table(result: ScenarioResult) -> Table:
    outcome = result.outcome
    last_rate = f", {format_target_rate(result.rate_changes[-1].rate)} at the end" if result.rate_changes else ""
    redirects = f"{milliseconds(outcome.redirect_p50_us)} ms median, max {milliseconds(outcome.redirect_max_us)}"
    return Table.of_pairs(
        "Last run" if len(result.repeats) > 1 else "Run",
        ("scenario", users_note(result)),
        ("users", result.users and user_range_text(result)),
        ("seconds", result.count is None and f"{result.duration_s:.1f}"),  # otherwise its tile has the time
        ("measured window", round(result.duration_s - outcome.measured_s, 1) > 0 and f"{outcome.measured_s:.1f} s"),
        ("reads from", result.reads and READ_TARGET_LABELS[result.reads]),
        ("routing", result.routing is not Routing.HEALTHY and str(result.routing)),
        ("keys at start", count(result.entries_before) if result.entries_before >= 0 else "not known"),
        ("payload", format_size(result.payload_bytes) if result.payload_bytes else "not known"),
        ("requests", count(outcome.requests)),
        ("reads, writes ok", f"{outcome.reads_ok:,}, {outcome.writes_ok:,}"),
        ("throughput", len(result.repeats) > 1 and f"{rate(outcome.rps)} req/s"),  # otherwise its tile has it
        # of a locustfile, 0 can also mean that they were not recorded
        ("redirected", (outcome.redirected or not outcome.named) and count(outcome.redirected)),
        ("redirects took", outcome.redirect_p50_us and redirects),
        ("rate", result.rate and format_target_rate(result.rate) + last_rate),
        ("never sent", result.rate and count(outcome.not_started), "warn" if outcome.not_started else "plain"),
        ("max send delay", result.rate and f"{outcome.schedule_lag_s * 1000:.1f} ms"),
        ("request timeout", not outcome.named and f"{result.request_timeout_s:g} s"),
        *further_metric_texts(result),
        ("note", result.note, "warn"),
    )


def latency_table(result: ScenarioResult) -> Table:
    """Tabulate the percentiles, without those that can only be the maximum of so few requests.

    Among 50 requests, p99 is the slowest request, so its cell stays empty. Each column goes by its own count: a mixed
    run may have enough reads for a percentile, and too few writes. A row that is left without any cell is dropped.
    """
    outcome = result.outcome
    if outcome.max_us is None:
        return NO_TABLE
    succeeded = outcome.reads_ok + outcome.writes_ok
    columns = {"all": [getattr(outcome, percentile.field) for percentile in PERCENTILES]}
    counts = {"all": succeeded, "uncorrected": succeeded, "reads": outcome.reads_ok, "writes": outcome.writes_ok}
    if outcome.reads_ok and outcome.writes_ok:
        percents = [percentile.percent for percentile in PERCENTILES]
        for title, histogram in (("reads", outcome.read_histogram), ("writes", outcome.write_histogram)):
            if buckets := Latencies.decode(histogram).buckets:
                columns[title] = list(histogram_percentiles(buckets, percents))

    notes = []
    if outcome.uncorrected is not None:
        columns["uncorrected"] = [getattr(outcome.uncorrected, percentile.field) for percentile in PERCENTILES]
        notes.append("Uncorrected: from the actual start of each request, the others from when it was due.")

    rows = []
    for row, percentile in enumerate(PERCENTILES):
        cells = []
        for title, column in columns.items():
            cells.append("" if percentile.is_hidden_by_max(counts[title]) else milliseconds(column[row]))
        if any(cells):
            rows.append((percentile.label, *cells))
    title = "Latency in ms, last run" if len(result.repeats) > 1 else "Latency in ms"
    return Table(title, ("", *columns), rows, notes)


def warmup_comparison_table(result: ScenarioResult) -> Table:
    """Tabulate throughput and latency of the warm-up, or of the first seconds, beside the rest of the run."""
    first = result.outcome.opening
    if first is None:
        return NO_TABLE
    rows = [
        (METRIC_LABELS["rps"], rate(first.rps), rate(first.rest_rps)),
        (METRIC_LABELS["p50_us"], milliseconds(first.p50_us), milliseconds(first.rest_p50_us)),
        (METRIC_LABELS["p99_us"], milliseconds(first.p99_us), milliseconds(first.rest_p99_us)),
    ]
    title = "Warm-up, left out" if first.left_out else "Start of the run, compared with the rest"
    return Table(title, ("", f"first {first.seconds:.1f} s", "the rest"), rows)


def repeats_table(result: ScenarioResult) -> Table:
    if len(result.repeats) < 2:
        return NO_TABLE
    rows = []
    for run in result.repeats:
        name = f"run {run.number} (stopped)" if run.stopped_early else f"run {run.number}"
        cells = [format_metric(metric, getattr(run, metric)) for metric in METRIC_LABELS]
        rows.append((name, *cells, count(run.failures)))
    heading = ("", *METRIC_LABELS.values(), "failed")
    return Table("Repeated runs", heading, rows, optional_columns=("p95 ms", "max ms"))


def repeat_statistics_table(result: ScenarioResult) -> Table:
    rows = []
    runs = 0
    for name, spread in spread_by_metric(result).items():
        cells = [
            format_metric(name, value) for value in (spread.median, spread.min, spread.max, spread.mad, spread.mean)
        ]
        interval_ends = [format_metric(name, end) for end in shown_interval(spread) or ()]
        interval = " … ".join(interval_ends) or UNKNOWN_TEXT
        rows.append((f"  {METRIC_LABELS[name]}", *cells, interval, confidence_margin_text(result, name)))
        runs = runs or spread.runs
    heading = (f"{result.name}, {runs} runs", "median", "min", "max", "mad", "mean", "95 % confidence", "±")
    return Table("Spread", heading, rows, optional_columns=("mad", "mean", "±", "min", "max"))


def confidence_margin_text(result: ScenarioResult, metric: str) -> str:
    """Format half of a metric's confidence interval as a percentage of its mean."""
    spread = spread_by_metric(result).get(metric)
    if spread is None or not (spread.ci95_high and spread.mean):
        return UNKNOWN_TEXT
    return relative_margin_text(spread.ci95_high / spread.mean - 1, sign="")


def node_times_table(result: ScenarioResult, name_of: NodeNames) -> Table:
    rows = [
        (name_of(times.node), f"{times.down_s:.1f}", f"{times.not_ready_s:.1f}", f"{times.behind_s:.1f}")
        for times in result.node_times
    ]
    heading = ("node", "no response", "not ready", "behind") if rows else ()
    return Table("Seconds out of service", heading, rows)


def node_requests_table(result: ScenarioResult, name_of: NodeNames = NO_NAMES) -> Table:
    """Tabulate each node's request metrics, or only its request count if the result has no metrics by node."""
    outcome = result.outcome
    if not outcome.by_node:
        return requests_per_node_table(outcome.per_node, name_of)
    faulted_nodes = {fault.node for fault in result.faults}  # the other nodes have a note on the page
    of_faulted = [availability for availability in result.availability if availability.node in faulted_nodes]
    notes = read_outage_texts(of_faulted, outcome.reads_ok > 0, name_of)
    if outcome.redirected:
        notes.append("A request that was redirected counts for the node that it was sent to first.")
    return _request_metrics_table("node", [(name_of(node.node), node) for node in outcome.by_node], outcome, notes)


def member_requests_table(result: ScenarioResult) -> Table:
    """Tabulate the requests to load balancers by the member that responded; empty without a load balancer."""
    members = {member.node or _UNKNOWN_MEMBER: member for member in result.outcome.by_member}
    notes = []
    if _UNKNOWN_MEMBER in members:
        notes.append(f"{_UNKNOWN_MEMBER}: no response, or one that does not name its member.")
    return _request_metrics_table("member", list(members.items()), result.outcome, notes)


def _request_metrics_table(
    row_noun: str, outcomes_by_name: Sequence[tuple[str, NodeOutcome]], run: RunOutcome, notes: list[str]
) -> Table:
    rows = []
    for name, served in outcomes_by_name:
        counts = map(count, (served.reads, served.writes, served.failed))
        latencies = map(milliseconds, (served.p50_us, served.p99_us))
        rows.append((name, *counts, rate(run.rps_of(served)), *latencies))
    heading = (row_noun, "reads", "writes", "failed", "req/s", "p50 ms", "p99 ms")
    return Table(
        f"Requests per {row_noun}", heading, rows, notes, optional_columns=("p50 ms", "req/s", "reads", "writes")
    )


def requests_per_node_table(per_node: Mapping[str, int], name_of: NodeNames, row_noun: str = "node") -> Table:
    """Tabulate only each node's request count and its share of all requests."""
    sent = sum(per_node.values())
    rows = [(name_of(node), count(many), exact_per_cent(many, sent)) for node, many in sorted(per_node.items())]
    return Table(f"Requests per {row_noun}", (row_noun, "requests", "of all"), rows)


def requests_per_member_table(per_member: Mapping[str, int]) -> Table:
    return requests_per_node_table(per_member, NodeNames({"": _UNKNOWN_MEMBER}), "member")


def thresholds_table(thresholds: Sequence[tuple[str, ThresholdOutcome]]) -> Table:
    """Tabulate (series step label, threshold) pairs, failed thresholds first."""
    ordered = sorted(thresholds, key=lambda pair: (not pair[1].failed, not pair[1].is_in_doubt))
    rows = []
    tones = []
    for step, threshold in ordered:
        name = f"{threshold_glyph(threshold)} {threshold.expression} {step}".rstrip()
        rows.append((name, threshold_state_text(threshold)))
        tones.append(_threshold_tone(threshold))
    return Table("Thresholds", (), rows, texts=2, tones=tones)


def _threshold_tone(threshold: ThresholdOutcome) -> Tone:
    if threshold.failed:
        return "bad"
    if threshold.is_in_doubt:
        return "warn"
    return "good" if threshold.state is ThresholdState.PASSED else "plain"


def wrong_keys_table(v: Verification | None, name_of: NodeNames) -> Table:
    """Tabulate the first keys that the read-back ``v`` found lost, diverged or phantom, with what each node has."""
    if v is None or not v.failed:
        return NO_TABLE
    rows = [_wrong_key_row(key, name_of) for key in v.broken[:_MAX_WRONG_KEYS]]
    left_out = max(len(v.broken), v.lost + v.diverged + v.phantom) - len(rows)
    notes = [f"{left_out:,} more; the run's _lost.csv lists up to 1,000."] if left_out else []
    if v.late:
        notes.append(f"{counted(v.late, 'rejected write')} appeared only after the run's read-back.")
    return Table.of_pairs("Wrong keys", *rows, notes=notes)


def _wrong_key_row(key: BrokenKey, name_of: NodeNames) -> NameValueRow:
    holds = (f"{name_of(node)}: {value}" for node, value in key.holds.items())
    return str(key.breach), "; ".join([key.key, *holds]), "bad"


def resource_usage_table(use: GeneratorUse | None, name_of: NodeNames, title: str = "Generator and nodes") -> Table:
    if use is None:
        return NO_TABLE
    rows = []
    for gauge, label in _USAGE_LABELS.items():
        if gauge in use.gauges:
            rows.append(_usage_row(label, use.gauges[gauge], is_share=gauge in _PERCENT_GAUGES))
    for worker, cpu in sorted(use.worker_cpu.items()):
        rows.append(_usage_row(f"cpu {worker}, %", cpu, is_share=True))
    for node, cpu in sorted(use.node_cpu.items()):
        rows.append(_usage_row(f"cpu {name_of(node)}, %", cpu, is_share=True))
    return Table(title, ("", "mean", "max"), rows)


def _usage_row(label: str, used: MeanAndMax, *, is_share: bool) -> tuple[str, str, str]:
    if is_share:
        return label, f"{used.mean * 100:.0f}", f"{used.max * 100:.0f}"
    return label, three_digits(used.mean), three_digits(used.max)


def node_cpu_table(use: GeneratorUse | None, name_of: NodeNames) -> Table:
    """Tabulate the part of `resource_usage_table` that is about the cluster."""
    return resource_usage_table(use and replace(use, gauges={}, worker_cpu={}), name_of, "Nodes")


def live_operations_table(sample: SecondSample | None) -> Table:
    if sample is None:
        return NO_TABLE
    operations = [(str(kind), sample.operations[kind]) for kind in OperationKind if kind in sample.operations]
    parts = sorted(sample.named.items()) or operations
    seconds = max(sample.end - sample.start, 1e-3)
    rows = [
        (kind, count(part.failed), rate(part.ok / seconds), milliseconds(part.p50_us), milliseconds(part.p99_us))
        for kind, part in parts
    ]
    heading = ("operation", "failed", "req/s", "p50 ms", "p99 ms")
    return Table("Operations, last second", heading, rows, optional_columns=("p50 ms",))
