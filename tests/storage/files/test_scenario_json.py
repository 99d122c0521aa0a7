"""The keys of a scenario's document, which other programs read, and that all of it comes back."""

import json
from dataclasses import replace
from pathlib import Path

from confman_tui.checks.reads.availability import Basis, NodeAvailability
from confman_tui.clients.metrics.node_metrics import SCRAPED_METRICS
from confman_tui.cluster.node_usage import NodeResources
from confman_tui.cluster.polling_mode import MonitoringIntervals, MonitoringLoad
from confman_tui.cluster.unobserved import Blindness, Unobserved
from confman_tui.elections.election import ElectionCause
from confman_tui.history.write_verdict import Breach, BrokenKey, UnreadNode, Verification
from confman_tui.measurement.generator_use import GAUGES, GeneratorUse, MeanAndMax
from confman_tui.measurement.outcome import UncorrectedLatencies
from confman_tui.measurement.saturation import GeneratorBound
from confman_tui.results.disruptions import Outage, RunFault
from confman_tui.results.model import (
    Change,
    Comparison,
    NodeMetrics,
    RateChange,
    ThresholdOutcome,
    ThresholdState,
    Unit,
)
from confman_tui.results.reasons.own_findings import unsaved_file_finding
from confman_tui.settings.faults.kinds import FaultKind
from confman_tui.settings.scenarios import ReadRouting
from confman_tui.storage.files.scenario_json import result_from, saved_scenario_document
from confman_tui.storage.files.summary import save_result
from confman_tui.storage.runs.result_files import read_summary
from tests.support import result_samples

_KEYS = {
    "": (
        "name scenario users duration_s entries_before requests failures failures_by_cause rps p50_us p95_us "
        "p99_us p999_us max_us elections verification files tier payload_bytes reads_ok writes_ok read_rps write_rps "
        "operations named_requests workload protocol node_timings snapshots read_role warmth audit_trail "
        "p90_us p9999_us per_node reads by_node by_member redirected redirect_p50_us redirect_max_us rate rate_changes "
        "uncorrected not_started schedule_lag_s error_texts start end stopped_early invalid note trend opening "
        "request_timeout_s fsync warmup_s repeats repeated comparison generator_bound generator watch version cluster "
        "thresholds histograms settings versions machine run_id payload_kind reads_verdict faults fault_schedule "
        "election_causes returns availability node_metrics node_resources written_bytes "
        "peak_memory_bytes disk_per_written_byte state exit_code reasons strict "
        "strict_reads remarks troubles outages findings routing membership_changes stalled_users client_stall_s "
        "count think_s"
        " unobserved node_names longest_failure_s node_times parts caveat error_causes reproduce node_data left_out_s"
        " reproduce_needs open_election"
        " server_replies client_errors user_changes window_s final_wait_s ok_from_warmup hung_requests hung"
        " stall_unfinished missed_elections unobserved_writes_s write_pauses_s lower_bounds"
        " reads_failed writes_failed is_trial recorded_findings named_histograms file_error task_errors shape_users"
        " locustfile_exit_code locust_exit_code errors_accepted reset_ignored poll_timeout_s ok_after_window shortfall"
        " stall_period_s stuck_nodes logged_errors last_output"
    ),
    "failures_by_cause": "refused reset timeout no_leader not_replicated redirected_again redirected_away wrong_answer "
    "too_large out_of_files this_machine error_status other throttled denied plugin_error",
    "elections": (
        "origin fault fault_node fault_by old_leader new_leader term_before term_after rounds lost_s term_s "
        "claim_s serving_s agree_s first_write_s without_writes_s uncertainty_s write_uncertainty_s "
        "intended_writes reads_ok reads_failed longest_wait_s recover90_s writes_missed detected_s "
        "writes_from_poll stalled cause evidence stuck_writes stuck_s stuck_on transfer client_stall_s stalled_users "
        "explanation diagnosis restart_away_s has_others_stall was_deposed events context injected_fault "
        "is_loss_presumed recover90_at_least_s stall_unfinished"
    ),
    "election_causes": "injected node_gone partition spurious transfer unknown",
    "verification": (
        "acknowledged refused unknown lost stale recovered phantom checked judged passed seconds lost_keys note "
        "without unread asked by_probe broken diverged not_caught_up unproven late nodes_read nodes "
        "unreadable read_errors seeded lost_seeded lost_deletes own_copies stop_cause diverged_nodes lost_interrupted"
    ),
    "verification.broken": "key breach holds write",
    "verification.without": "node why",
    "by_node": "node requests failed reads writes reads_failed writes_failed rps p50_us p99_us backlog",
    "rate_changes": "after_s rate",
    "uncorrected": "p50_us p90_us p95_us p99_us p999_us p9999_us max_us",
    "opening": "seconds left_out matters requests failures rps p50_us p99_us max_us rest_rps rest_p50_us rest_p99_us",
    "repeats": (
        "number started duration_s entries_before requests failures rps p50_us p95_us p99_us max_us stopped_early "
        "client_stall_s stalled_users"
    ),
    "repeated": "rps p50_us p95_us p99_us max_us",
    "repeated.rps": "runs median min max mean stdev mad ci95_low ci95_high",
    "comparison": "kept_at runs_before runs_after entries_before changes comparable new_nodes more_failures answer"
    " skipped_failed",
    "comparison.changes": "measure before after change noise within_noise is_large has_noise_band",
    "generator_bound": "seconds reason advice since bottleneck",
    "outages": (
        "start seconds uncertainty_s start_uncertainty_s end_uncertainty_s fault cause lasting reason parts "
        "diagnosis had_election unobserved_s"
    ),
    "unobserved": "start end seconds cause node asleep_s had_errors stalled_by failed_process",
    "outages.fault": "kind node at by amount command peer power_cut",
    "generator": (
        "engine_cpu engine_wait worker_cpu_max worker_wait_max program_cpu machine_cpu hub_lag_ms "
        "conductor_lag_ms screen_lag_ms in_flight oldest_in_flight_s worker_cpu node_cpu others_cpu usable_cpu"
    ),
    "generator.hub_lag_ms": "mean max",
    "watch": "poll_ms poll_alert_ms probe polls probe_writes alert_s scrapes",
    "node_metrics": (
        "node since until to_candidate to_leader to_follower pre_votes heartbeats appends applies flushes "
        "deleted_bytes restarts slow_applies pending"
    ),
    "node_metrics.heartbeats": "count total_ms slowest_over_ms slowest_at_most_ms mean_ms p99_ms",
    "returns": (
        "node at fault by away_s answers_s follows_s caught_up_s uncertainty_s dip_s dip_share writes_missed "
        "unobserved_s writes_failed election_s new_leader over"
    ),
    "availability": "node unserved_s times basis reads_failed returned_errors",
    "faults": "kind node peer offset_s by amount step planned_s not_done command "
    "effect_s confirmed_by recovered_s returned_early_s",
    "reasons": "exit_code word text",
    "troubles": "code text word bottleneck",
    "thresholds": "expression state unit limit value why aborted is_lower_bound with_timeouts lacks_writes unanswered",
    "cluster": "nodes leader term",
    "histograms": "all reads writes uncorrected",
}
"""The keys of each object of a summary, by its path; lists are of the same object."""


def _with_everything():
    """A result in which every part of the model is there, and every figure survives rounding."""
    outcome = result_samples.outcome(
        uncorrected=UncorrectedLatencies(
            "SElTVB==",
            p50_us=1_010,
            p90_us=1_500,
            p95_us=2_140,
            p99_us=5_160,
            p999_us=13_000,
            p9999_us=23_000,
            max_us=27_800,
        ),
        opening=result_samples.opening(),
        not_started=45,
        schedule_lag_s=1.25,
        redirect_p50_us=452,
        redirect_max_us=95_300,
        invalid="worker-1 ended by signal 9",
    )
    changes = (Change("rps", 1.5, 2.5, 0.25, 0.125), Change("p50_us", 2.0, 1.0, -0.5, None))
    return replace(
        result_samples.repeated([100, 104]),
        parts=(),
        outcome=outcome,
        elections=(
            result_samples.election(cause=ElectionCause.INJECTED),
            result_samples.election(fault=None, writes_from_poll=True, cause=ElectionCause.SPURIOUS, evidence="a"),
        ),
        outages=(Outage(result_samples.START + 5, 1.625, 0.125, result_samples.election().fault, "a cause", True),),
        verification=replace(
            Verification(5, 4, 3, 1, 1, 2, 1, 5, 2.5, unread=9, by_probe=2, diverged=1, not_caught_up=3, unproven=4),
            broken=(BrokenKey("a/b", Breach.DIVERGED, {"http://n": "nothing"}),),
            note="a",
            without=(UnreadNode("http://n", "slow"),),
            late=1,
            nodes_read=2,
            nodes=3,
        ),
        note="a note",
        rate=200.0,
        rate_changes=(RateChange(-1.5, 220.5),),
        warmup_s=1.5,
        comparison=Comparison(result_samples.START, 2, 1, 900, changes),
        generator=GeneratorUse(
            dict.fromkeys(GAUGES, MeanAndMax(0.5, 0.75)), {"worker-1": MeanAndMax(0.1, 0.2)}, {"n": MeanAndMax(1, 2)}
        ),
        watch=MonitoringLoad(MonitoringIntervals(0.25, 0.05, 0.0125), 40, 3, 1.5, 12),
        node_metrics=(NodeMetrics(result_samples.NODES[0], result_samples.node_activity()),),
        generator_bound=GeneratorBound(12, "a reason", "an advice", result_samples.START + 3),
        reads=ReadRouting.ENTRY,
        request_timeout_s=30.0,
        scenario="write-stress-10u",
        fsync=True,
        thresholds=(
            ThresholdOutcome(
                "read.max<1 abort", ThresholdState.FAILED, Unit.MICROSECONDS, 1e6, 1.5e6, "a", aborted=True
            ),
            ThresholdOutcome("lost.count==0", ThresholdState.UNKNOWN, Unit.COUNT, 0.0, None, "not verified"),
        ),
        faults=(
            RunFault(FaultKind.SLOW, result_samples.NODES[0], 5.013, "schedule", 0.2, "slow leader by 200ms @5s", 5.0),
            RunFault(FaultKind.KILL, "", 7.0, "schedule", None, "kill leader @7s", 7.0, "no node leads"),
            RunFault(FaultKind.HEAL, result_samples.NODES[0], 8.0, "you"),
        ),
        fault_schedule="slow leader by 200ms @5s; kill leader @7s",
        availability=(NodeAvailability(result_samples.NODES[0], 5.125, 2, Basis.POLLS, 7),),
        node_resources=(NodeResources(result_samples.NODES[0], 2**27, 4096, 12288),),
        written_bytes=2048,
        node_names={result_samples.NODES[0]: "node-1"},
        longest_failure_s=7.0,
        unobserved=(Unobserved(result_samples.START + 1, result_samples.START + 3.5, Blindness.UNREACHABLE),),
        strict=True,
        strict_reads=True,
        findings=(unsaved_file_finding("a.csv can't be written: the disk is full"),),
        returns=(result_samples.node_return(), result_samples.node_return(fault=None, away_s=None, caught_up_s=None)),
    )


def test_every_key_stays_and_every_value_comes_back(tmp_path):
    """The model's fields may be renamed; the keys of the files may not."""
    saved = save_result(_with_everything(), result_samples.settings_for(tmp_path), result_samples.CLUSTER)
    file = Path(saved.files[-1])
    document = json.loads(file.read_text())
    for path, names in _KEYS.items():
        holder = document
        for key in filter(None, path.split(".")):
            holder = holder[key][0] if isinstance(holder[key], list) else holder[key]
        declared = SCRAPED_METRICS if path == "node_metrics" else ()
        assert set(holder) == {*names.split(), *declared}, path
    back, whole = read_summary(file)
    assert back == replace(saved, outcome=replace(saved.outcome, files=()))
    assert whole == document
    del document["returns"], document["node_metrics"], document["watch"]["scrapes"]
    early = result_from(document)
    assert (early.returns, early.node_metrics) == ((), ()), "as early versions wrote it"


def test_elections_of_a_version_that_determined_no_causes_are_read_and_counted_by_none():
    document = saved_scenario_document(result_samples.result())
    assert document["election_causes"] is None
    for election in document["elections"]:
        del election["cause"], election["evidence"]
    assert result_from(document).elections == result_samples.result().elections
