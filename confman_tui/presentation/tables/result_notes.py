"""Notes and warnings about a scenario's result. Each is empty if it does not apply."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from itertools import chain

from confman_tui.checks.reads.availability import Basis, NodeAvailability
from confman_tui.clients.failure_causes import CAUSE_TEXT, Cause
from confman_tui.clients.shown_names import NO_NAMES, NodeNames
from confman_tui.core.protocol_names import ETCD_PROTOCOLS, protocol_line
from confman_tui.core.silence import STALL_THRESHOLD_S
from confman_tui.core.text.numbers import counted, exact_per_cent, milliseconds, rate, seconds, three_digits
from confman_tui.measurement.failure_rows import texts_of_cause
from confman_tui.measurement.outcome import NodeOutcome
from confman_tui.results.comparison.comparability import differing_key_counts, shown_comparison
from confman_tui.results.comparison.disturbances import load_changes
from confman_tui.results.comparison.notes import POINTER_TO_AB, cold_band_text
from confman_tui.results.metrics import METRICS
from confman_tui.results.model import Change, Comparison, ScenarioResult, Unit
from confman_tui.results.monitoring_text import monitoring_requests_text
from confman_tui.results.reasons.of_requests import NeverSent
from confman_tui.results.statistics.repeats import repetitions_of
from confman_tui.results.statistics.trend import first_seconds_differ
from confman_tui.results.tree import ran_own_cluster
from confman_tui.settings.payload_kinds import PAYLOAD_KIND_LABELS, PayloadKind
from confman_tui.settings.scenarios import ReadRouting, Routing
from confman_tui.wording.advice import takes_flag

_TIMEOUT_REACHED_SHARE = 0.99
"""A wait of this share of the timeout has reached it: timers and saved values are rounded."""
_RETRY_S = 1.0
"""A client stall outlasts a failed request by the back-off and the next request, which take less than this."""
READ_TARGET_LABELS = {
    ReadRouting.ALL: "all nodes",
    ReadRouting.ENTRY: "the --host endpoint",
    ReadRouting.LEADER: "the leader",
    ReadRouting.FOLLOWERS: "the followers",
}
METRIC_LABELS = {
    metric.name: "req/s" if metric.unit is Unit.PER_SECOND else f"{metric.label} ms"
    for metric in METRICS
    if metric.per_repeat
}
_FSYNC_NOTES = {
    False: ("demo cluster: acknowledged writes are not fsynced (no --demo-fsync)", "demo cluster without fsync"),
    True: ("demo cluster: acknowledged writes are fsynced on a majority (--demo-fsync)", "demo cluster with fsync"),
}
_RUN_OF_SIDE = {"old": "that run", "new": "this run"}
_MIN_DOWNTIME_FOR_CAVEAT_S = 0.5
_MIN_MONITORING_SHARE = 0.01
"""The load that monitoring adds is mentioned above this share of the requests."""


def read_routing_text(reads: ReadRouting | None) -> str:
    return "" if reads is None or reads is ReadRouting.ALL else f"reads from {READ_TARGET_LABELS[reads]}"


def read_distribution_notes(result: ScenarioResult, name_of: NodeNames = NO_NAMES) -> list[str]:
    """Return a note on which nodes served the reads; no note if several users spread their reads over all nodes."""
    if result.reads is None or (result.reads is ReadRouting.ALL and result.users != 1):
        return []
    read = [node for node in result.outcome.by_node if node.reads]
    if not read:
        return []
    label = read_routing_text(result.reads)
    shares = _read_shares_text(read, name_of)
    return [f"{label}: {shares}" if label else f"reads from {shares}"]


def _read_shares_text(nodes: Sequence[NodeOutcome], name_of: NodeNames) -> str:
    if len(nodes) == 1:
        return name_of(nodes[0].node)
    whole = sum(node.reads for node in nodes)
    return ", ".join(f"{name_of(node.node)} {exact_per_cent(node.reads, whole)}" for node in nodes)


def target_rate_note(result: ScenarioResult) -> str:
    if result.rate is None:
        return ""
    text = f"{result.rate:g} requests/s target"
    changes = result.rate_changes
    if changes:
        times = "once" if len(changes) == 1 else f"{len(changes)} times"
        text += f", changed {times}, to {three_digits(changes[-1].rate)} at the end"
    return f"{text}; max send delay: {milliseconds(round(result.outcome.schedule_lag_s * 1e6))} ms"


def unsent_requests_note(result: ScenarioResult) -> str:
    """Say how many due requests were never sent, if the run has no measured window. With one, that is a warning."""
    outcome = result.outcome
    if result.rate is None or not outcome.not_started or outcome.window_s is not None:
        return ""
    return NeverSent(count=outcome.not_started, due=outcome.requests + outcome.not_started).sentence(NO_NAMES)


def _was_disrupted(result: ScenarioResult) -> bool:
    return bool(result.elections or result.outages or any(not fault.not_done for fault in result.faults))


def user_range_text(result: ScenarioResult) -> str:
    """Return the number of users or, if they were changed during the run, the lowest and highest: ``10–14``."""
    counts = [result.users, *(change.users for change in result.user_changes)]
    return f"{min(counts)}–{max(counts)}" if result.user_changes else str(result.users)


def user_count_text(result: ScenarioResult) -> str:
    return f"{user_range_text(result)} users" if result.user_changes else counted(result.users, "user")


def changed_load_note(result: ScenarioResult) -> str:
    if result.user_changes:
        last = result.user_changes[-1]
        what = f"users changed during the run ({result.users:,} at the start, {last.users:,} at the end)"
    elif load_changes(result):
        what = "rate changed during the run"
    else:
        return ""
    return f"{what}: not comparable with other runs"


def users_note(result: ScenarioResult) -> str:
    """Name the scenario and its user count if the count was overridden."""
    return f"{result.scenario} with {user_count_text(result)}" if result.scenario else ""


def payload_kind_note(result: ScenarioResult) -> str:
    """Name the kind of values that the run wrote, unless they were the default random ones."""
    kind = result.payload_kind
    return PAYLOAD_KIND_LABELS[kind] if result.outcome.writes_ok and kind not in (None, PayloadKind.RANDOM) else ""


def _timeout_limit_text(result: ScenarioResult) -> str:
    """Name the limits that can have ended the requests which timed out."""
    if result.outcome.named:
        return ", by the locustfile's own limits"
    limits = []
    timeout_s = result.request_timeout_s
    # The limit is named only if a request has waited that long.
    longest_wait_s = result.longest_failure_s or timeout_s
    if longest_wait_s >= _TIMEOUT_REACHED_SHARE * timeout_s:
        limits.append(f"--request-timeout {timeout_s:g}s")
    if result.routing is not Routing.HEALTHY:
        limits.append("--keepalive")
    return f", by {' or '.join(limits)}" if limits else ""


def slower_failures_note(result: ScenarioResult) -> str:
    """Say that failed requests waited longer than the slowest successful one, which is all that the latencies show."""
    runs = repetitions_of(result)
    failures = sum(run.failures for run in runs)
    slowest_us = max(run.max_us or 0 for run in runs)
    timeouts = result.outcome.failures_by_cause.get(Cause.TIMEOUT, 0)

    waited_s = result.longest_failure_s
    if not waited_s and timeouts and not result.outcome.named:  # the wait was not recorded
        waited_s = result.request_timeout_s
    long_stall_s = result.stall.seconds if result.stall and result.stall.seconds >= STALL_THRESHOLD_S else 0.0
    were_slower = timeouts or (waited_s or long_stall_s) * 1e6 > slowest_us
    if not (failures and were_slower):
        return ""

    if not waited_s:
        fate = "failed"
    elif waited_s >= STALL_THRESHOLD_S and 0 <= long_stall_s - waited_s < _RETRY_S:
        fate = "failed, the slowest in a client stall"  # which is the same wait, and has its length
    else:
        fate = f"waited up to {seconds(waited_s)} and failed"
    if timeouts:
        fate += f" ({timeouts:,} timed out{_timeout_limit_text(result)})"
    if not slowest_us:
        return f"{counted(failures, 'request')} {fate}"
    return f"latency max {milliseconds(slowest_us)} ms; {failures:,} more {fate}"


def unfollowed_redirects_note(result: ScenarioResult) -> str:
    count = result.outcome.failures_by_cause.get(Cause.REDIRECTED_AWAY, 0)
    if not count:
        return ""
    note = f"{counted(count, 'request')} redirected to none of the nodes and not sent there"
    count_by_error = texts_of_cause(Cause.REDIRECTED_AWAY, result.outcome)
    if not count_by_error:
        return note
    commonest_error = max(count_by_error, key=lambda error: count_by_error[error])
    cause_prefix = f"{CAUSE_TEXT[Cause.REDIRECTED_AWAY]}: "
    return f"{note}, most by {commonest_error.removeprefix(cause_prefix)}"


def redirect_notes(result: ScenarioResult) -> list[str]:
    outcome = result.outcome
    if not outcome.redirected:
        return []
    some = counted(outcome.redirected, "request")
    if outcome.redirect_p50_us is None:
        return [f"after a redirect: {some}"]
    cost = f"{milliseconds(outcome.redirect_p50_us)} ms (median), max {milliseconds(outcome.redirect_max_us)} ms"
    return [f"served after a redirect: {some}; redirects added {cost}"]


def full_machine_note(result: ScenarioResult) -> str:
    """Say who filled this machine's CPU in a run that the load generator kept up with."""
    machine = result.machine
    if machine is None or machine.filled_by is None or result.generator_bound is not None:
        return ""
    return f"{machine.filled_by.label}: {machine.users_text}"


def generator_limit_note(result: ScenarioResult) -> str:
    """Give the measurements behind a warning that only names the bottleneck."""
    bound = result.generator_bound
    return "" if bound is None else f"{bound.bottleneck.label} for {bound.seconds} s: {bound.reason}"


def bottleneck_numbers_note(result: ScenarioResult) -> str:
    """Give one run's measurements behind a remark on this machine that several runs share."""
    if (bound := result.generator_bound) is not None:
        return f"limited for {bound.seconds} s: {bound.reason}"
    machine = result.machine
    return "" if machine is None or machine.filled_by is None else machine.users_text


def first_seconds_line(result: ScenarioResult) -> str:
    """Compare a run's first seconds with the rest; empty unless they were a warm-up or `first_seconds_differ`."""
    first = result.outcome.opening
    if first is None:
        return ""
    at_first = _rate_and_latency_text(first.rps, first.p50_us, first.p99_us)
    then = _rate_and_latency_text(first.rest_rps, first.rest_p50_us, first.rest_p99_us)
    if first.left_out:
        return f"{result.name}: warm-up of {first.seconds:.1f} s left out: {at_first}; then {then}"
    if not first_seconds_differ(result):
        return ""
    line = f"{result.name}: first {first.seconds:.1f} s: {at_first}; then {then}"
    # --warmup helps against a cold start. It is the wrong advice if something else may explain the difference,
    # such as a leader that this run has killed, or a rate that was changed.
    has_other_cause = _was_disrupted(result) or load_changes(result) or result.trend or result.generator_bound
    if has_other_cause or result.outcome.stalled_users or result.is_load_of_rounds:
        return line
    return f"{line}; --warmup {max(1, round(first.seconds))} leaves them out"


def _rate_and_latency_text(rps: float, p50_us: int | None, p99_us: int | None) -> str:
    return f"{rate(rps)} req/s, p50 {milliseconds(p50_us)}, p99 {milliseconds(p99_us)} ms"


def change_text(change: Change) -> str:
    """Describe a metric's change since the previous run, and whether the change exceeds run-to-run noise."""
    if change.measure == "rps":
        name = "req/s"
        direction = "more" if change.change >= 0 else "less"
    else:
        name = change.measure.removesuffix("_us")
        direction = "longer" if change.change >= 0 else "shorter"
    text = f"{name} {abs(change.change) * 100:.1f} % {direction}"
    if change.noise is None or change.is_large:
        return text
    if change.within_noise:
        return f"{text}, within the noise (up to {change.noise * 100:.0f} %)"
    return f"{text}, {'more than drift explains' if change.beyond_drift else 'not separated from drift'}"


def comparison_line(result: ScenarioResult, *, short: bool = False) -> str:
    """Describe the change since the previous run; ``short`` gives only that of the throughput of repeats.

    If the comparison has an answer, ``short`` gives that instead. The long form lists every change, and ends with the
    answer or with why there is none.
    """
    comparison = shown_comparison(result)
    if comparison is None:
        return ""
    changes = comparison.changes
    if differing_key_counts(result) is not None:
        # More keys make reads slower, so the key count may explain a change. Without its noise, each change is
        # worded as a bare percentage, with no verdict.
        changes = tuple(replace(change, noise=None) for change in changes)

    if short:
        checked = [change_text(change) for change in changes if change.noise is not None and _has_repeats(comparison)]
        answer = comparison.answer or next(iter(checked), "")
        return f"against the saved run: {'; '.join([answer, *_baseline_clauses(comparison)])}" if answer else ""

    clauses = [change_text(change) for change in changes]
    clauses += _baseline_clauses(comparison)
    clauses.append(comparison.answer or _why_no_verdict_text(result, comparison))
    when = datetime.fromtimestamp(comparison.kept_at).strftime("%Y-%m-%d %H:%M")
    earlier = f"{when} ({counted(comparison.runs_before, 'run')}, {comparison.entries_before:,} keys at start)"
    return f"{result.name} against the saved run of {earlier}: {'; '.join(filter(None, clauses))}"


def _has_repeats(comparison: Comparison) -> bool:
    return max(comparison.runs_before, comparison.runs_after) > 1


def _baseline_clauses(comparison: Comparison) -> list[str]:
    clauses = []
    if comparison.skipped_failed:
        clauses.append("skipped a later run, which failed")
    if side := comparison.new_nodes:
        clauses.append(f"{_RUN_OF_SIDE[side]}'s nodes may have been cold, {cold_band_text([side])}")
    return clauses


def _why_no_verdict_text(result: ScenarioResult, comparison: Comparison) -> str:
    if comparison.more_failures is not None:
        return f"no verdict, because more requests failed in {_RUN_OF_SIDE[comparison.more_failures]}"
    if differing_key_counts(result) is not None:
        return f"no verdict, because this run had {result.entries_before:,} keys at start"
    if _has_repeats(comparison):
        return ""
    remedy = POINTER_TO_AB if ran_own_cluster(result) else "--repeat measures the noise"
    return f"one run each can't distinguish such a difference from noise; {remedy}"


def monitoring_load_line(result: ScenarioResult) -> str:
    """Say how many polls, probe writes and metric scrapes monitoring added to the run's load."""
    use = result.watch
    if use is None or use.polls + use.probe_writes + use.scrapes <= _MIN_MONITORING_SHARE * result.outcome.requests:
        return ""
    line = f"{result.name}: monitoring added {monitoring_requests_text(use.polls, use.probe_writes, use.scrapes)}"
    return f"{line} (fast polling for {use.alert_s:.1f} s)" if use.alert_s else line


def etcd_protocol_notes(results: Sequence[ScenarioResult]) -> list[str]:
    protocol_lines = set(map(protocol_line, ETCD_PROTOCOLS.values()))
    return [text for text in _each_remark_once(results) if text in protocol_lines]


def system_remarks(results: Sequence[ScenarioResult]) -> list[str]:
    """Return what the Raft system says on reading these results, apart from the protocol that they used."""
    protocols = etcd_protocol_notes(results)
    return [text for text in _each_remark_once(results) if text not in protocols]


def _each_remark_once(results: Sequence[ScenarioResult]) -> list[str]:
    return list(dict.fromkeys(chain.from_iterable(result.remarks for result in results)))


def fsync_notes(results: Sequence[ScenarioResult], *, short: bool = False) -> list[str]:
    """Say whether the demo cluster fsynced: once for each setting that these results had."""
    notes = []
    for did_fsync in dict.fromkeys(result.fsync for result in results if result.fsync is not None):
        long_note, short_note = _FSYNC_NOTES[did_fsync]
        notes.append(short_note if short else long_note)
    return notes


def unverified_writes_note(result: ScenarioResult) -> str:
    return "writes not verified" if result.verification is None and result.outcome.writes_ok > 0 else ""


def read_outage_text(availability: NodeAvailability, *, load_reads: bool) -> str:
    """Return a text such as ``served no reads for 5.2 s while others did``; empty if the node always served. If
    neither the load nor the read check sent reads, only the polls are known."""
    if not round(availability.unserved_s or 0.0, 1):
        return ""
    times = f"{availability.times:,} times; " if availability.times > 1 else ""
    if availability.returned_errors:
        return f"responded with errors for {availability.unserved_s:.1f} s ({times}by {availability.basis})"
    what = "served no reads" if load_reads or availability.basis is Basis.READS else "did not respond"
    return f"{what} for {availability.unserved_s:.1f} s while others did ({times}by {availability.basis})"


def read_outage_texts(availability: Sequence[NodeAvailability], load_reads: bool, name_of: NodeNames) -> list[str]:
    texts = []
    for served in availability:
        if outage := read_outage_text(served, load_reads=load_reads):
            texts.append(f"{name_of(served.node)} {outage}")
    return texts


def coordinated_omission_note(result: ScenarioResult) -> str:
    if result.rate is not None or all(outage.seconds < _MIN_DOWNTIME_FOR_CAVEAT_S for outage in result.outages):
        return ""
    text = (
        "closed loop: during write downtime each user waited for its response, so the percentiles understate the "
        "outage (coordinated omission)"
    )
    takes_rate = takes_flag(result, "--rate") and not result.outcome.named  # a locustfile sets its own pace
    return f"{text}; --rate corrects for that" if takes_rate else text
