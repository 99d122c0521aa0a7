"""Compares runs of releases that measured differently. A saved run keeps its values, so the later run's throughput is
computed as the earlier release would have done it.

Today, throughput is counted over the *measured window*, which lasts from the end of the warm-up until the load stops.
It excludes the wait for the last responses, and the *backlog*: the successes that were still queued at the window's
end. The *probe* is the monitoring's own small writes, which are not part of the load.

- 0.9.0 and earlier had no measured window. They divided by the whole duration, and counted the warm-up's requests that
  ended in it. Their latencies include the warm-up's last requests and, in an open loop, the start of the users, which
  can't be taken out.
- 0.10.0 counted a queue at the end as throughput, unless it was an open loop's and still growing.
- Both counted the probe's writes in the time until throughput was back, which can't be taken out either.
- 0.11.0 and earlier did not adjust the window (`confman_tui.load.metrics.adjusted_window`): it kept the time of the
  warm-up's last requests, and with a count it always lasted until the last response.

In names, the *earlier rule* is always that of 0.9.0. The *oldest rule* is that of the oldest release among the compared
runs, which may be 0.9.0's, 0.10.0's, 0.11.0's or today's.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from confman_tui.measurement.outcome import RunOutcome
from confman_tui.results.comparison.metrics import THROUGHPUT, Sample
from confman_tui.results.comparison.model import ComparisonUnit, ComparisonVerdict, MetricComparison
from confman_tui.results.comparison.withheld import withheld
from confman_tui.results.manifest import Manifest

NOTE = "some runs are of 0.9.0 or earlier, so throughput is compared as there: with the wait for the last responses"
NOTE_ON_QUEUES = "some runs are of 0.10.0, so throughput is compared as there, where a queue at the end could count"
NOTE_ON_WINDOWS = "some runs are of 0.11.0, so throughput is compared as there, over a longer time"
_MIN_ADJUSTED_SHARE = 0.01
_MAX_WAIT_WITHOUT_QUEUE = 0.03
"""An open loop that waited for its last responses for less than this share of its window had no queue that matters."""


def rules_differ(samples: Sequence[Sample]) -> bool:
    """Return whether only some of the samples have a measured window."""
    # Only a run with a window stores a second throughput. The own throughput of an older run is by the earlier rule.
    has_window = {sample.rps_by_earlier_rule is not None for sample in samples}
    return len(has_window) > 1


def by_oldest_rule(samples: Sequence[Sample], all_samples: Sequence[Sample], run: Manifest) -> list[Sample]:
    """Return one side's samples, with the throughput by the rule of the oldest release on either side."""
    if rules_differ(all_samples):
        return [by_earlier_rule(sample, run) for sample in samples]
    if not all(sample.has_adjusted_window for sample in all_samples):
        samples = [_by_rule_of_0_11(sample, run) for sample in samples]
    # `may_count_queue` means "saved by 0.10.0 or earlier", and only samples of 0.10.0 or later have an outcome.
    runs_of_0_10 = [sample.outcome for sample in all_samples if sample.outcome and sample.may_count_queue]
    if runs_of_0_10:
        return [_by_rule_of_0_10(sample, runs_of_0_10) for sample in samples]
    return list(samples)


def by_earlier_rule(sample: Sample, run: Manifest) -> Sample:
    """Return the sample with the throughput that 0.9.0 would have computed. In an open loop it is capped at the offered
    rate, since anything above that was left over from the warm-up."""
    rps = sample.rps_by_earlier_rule or sample.values.get(THROUGHPUT.name) or 0.0
    return _with_throughput(sample, min(rps, run.rate or inf))


def _by_rule_of_0_11(sample: Sample, run: Manifest) -> Sample:
    """Return the sample with its successes over the window as it was before any adjustment.

    Example: 100 counted requests wait 0.5 s for the warm-up's, and are then served in 1 s. That was 67 a second."""
    outcome = sample.outcome
    if outcome is None or not sample.has_adjusted_window:
        return sample
    if outcome.requests == run.count:
        whole_s = outcome.ended - outcome.started if run.rate else outcome.stopped_at - outcome.started
    elif outcome.ok_from_warmup:
        whole_s = outcome.stopped_at - outcome.started
    else:
        return sample
    if whole_s - outcome.measured_s <= _MIN_ADJUSTED_SHARE * whole_s:
        return sample
    return _with_throughput(sample, (outcome.reads_ok + outcome.writes_ok) / whole_s)


def _by_rule_of_0_10(sample: Sample, runs_of_0_10: Sequence[RunOutcome]) -> Sample:
    """Return the sample with the throughput that 0.10.0 would have computed.

    Only a later release's run that ended with a queue is changed. Whether 0.10.0 would have found an open loop's queue
    to be growing is not recorded, so we assume that it would have decided as it did in ``runs_of_0_10``:

    - If it left a queue out of any of these runs, the sample's queue is left out too.
    - Otherwise, if any of them may have ended with a queue, 0.10.0 counted that, and the sample's is counted too.
    - Otherwise these runs don't show how it would have decided, and the sample stays as it is.
    """
    outcome = sample.outcome
    is_of_0_10_or_earlier = sample.may_count_queue
    if outcome is None or is_of_0_10_or_earlier or not outcome.backlog_of():
        return sample
    successes = outcome.reads_ok + outcome.writes_ok
    if any(run.backlog_of() for run in runs_of_0_10):
        queued = max(0, outcome.ok_after_window - outcome.ok_from_warmup)
        return _with_throughput(sample, (successes - queued) / outcome.measured_s)
    if any(_may_have_ended_with_queue(run) for run in runs_of_0_10):
        return _with_throughput(sample, successes / outcome.measured_s)
    return sample


def _may_have_ended_with_queue(run: RunOutcome) -> bool:
    is_closed_loop = run.uncorrected is None
    return is_closed_loop or run.final_wait_s > _MAX_WAIT_WITHOUT_QUEUE * run.measured_s


def _with_throughput(sample: Sample, rps: float) -> Sample:
    return replace(sample, values={**sample.values, THROUGHPUT.name: rps})


def note_on_rule(saved: Sequence[Sample], compared: Sequence[Sample]) -> str:
    """Say why the compared throughputs are not the saved ones; empty if they are."""
    if rules_differ(saved):
        return NOTE
    if list(saved) != list(compared):
        return NOTE_ON_QUEUES if any(sample.may_count_queue for sample in saved) else NOTE_ON_WINDOWS
    return ""


def without_gain_by_rule(row: MetricComparison, old: Sequence[Manifest], new: Sequence[Manifest]) -> MetricComparison:
    """Withhold the verdict on a time that an earlier rule alone may have changed."""
    if row.better_side is not None and _may_be_effect_of_rule(row, old, new):
        return withheld(row, ComparisonVerdict.RULES_DIFFER)
    return row


def _may_be_effect_of_rule(row: MetricComparison, old: Sequence[Manifest], new: Sequence[Manifest]) -> bool:
    runs = (*old, *new)
    if row.metric.name == "recover90_s":
        counted_probe = [run.may_count_queue_and_probe for run in runs]
        return any(counted_probe) and not all(counted_probe)

    is_latency = row.metric.unit is ComparisonUnit.MICROSECONDS
    if not is_latency or not any(run.has_measured_window for run in runs):
        return False
    # Without a window, latencies include the warm-up's last requests and the start of an open loop's users.
    slower_side = old if row.better_side == "new" else new
    without_window = [run for run in slower_side if not run.has_measured_window]
    # Either one can explain a slower tail, but only both together count as an explanation of a slower median.
    if row.metric.name.endswith("p50_us"):
        return any(run.rate and run.warmup_s for run in without_window)
    return any(run.rate or run.warmup_s for run in without_window)
