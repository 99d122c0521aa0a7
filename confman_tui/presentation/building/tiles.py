"""Builds the tiles of a result: its speed, write downtime, client stall, failed requests and lost writes.

A *tile* is one key number in a box. It also has a *phrase*, which stands for it where the result is a single line, and
a *tone*: ``good``, ``warn`` or ``bad``, or ``plain`` if the number is no verdict.

An *outage* is one period of write downtime. Writes that are merely very slow leave an outage between each two
acknowledgements, and `downtime_events` groups such a row of outages into one *event*.

The *probe* is the monitoring's own small writes. They are read back like the load's writes, as are the warm-up's writes
and the seeded keys, but none of these count as the run's requests.
"""

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain

from confman_tui.checks.client_stall import ClientStall
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.cluster.downtime.write_window import DowntimeKind
from confman_tui.core.text.numbers import counted, in_brackets, milliseconds, name_list
from confman_tui.findings.finding import FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.page import Tile, Tone
from confman_tui.presentation.tables.result_notes import user_count_text
from confman_tui.results import lower_bounds
from confman_tui.results.disruptions import Outage, cause_in_place_of_advice, downtime_events
from confman_tui.results.findings import findings_of
from confman_tui.results.headline_metric import HeadlineMetric as Phrase
from confman_tui.results.headline_metric import HeadlineTopic as Topic
from confman_tui.results.leader_snapshots import (
    is_stall_in_snapshot,
    leader_snapshots,
    snapshot_during_outage,
    snapshot_during_stall,
)
from confman_tui.results.model import ScenarioResult
from confman_tui.results.number import NOT_MEASURED, Certainty, Number, duration, format_number
from confman_tui.results.shown_stall import shown_stall
from confman_tui.results.statistics.repeats import median_of, merge_verifications, repetitions_of
from confman_tui.results.suite_latency import SuiteLatency, latencies_of_results
from confman_tui.results.tree import runs_in

DURING_SNAPSHOT = "during a snapshot"


def speed_tiles(results: Sequence[ScenarioResult]) -> list[Tile]:
    """Return a run's throughput and latency. Several runs have no single speed, but a p50 of writes and of reads."""
    if len(results) == 1:
        return [_throughput_tile(results[0]), _latency_tile(results[0])]
    return [_suite_tile(latency) for latency in latencies_of_results(results)]


def _suite_tile(latency: SuiteLatency) -> Tile:
    name = f"{latency.requests} p50"
    if latency.p50_us is None:
        return Tile(name.capitalize(), name, NOT_MEASURED, details=(latency.scenario,))
    number = Number(latency.p50_us / 1000, "ms")
    phrase = Phrase(Topic.THROUGHPUT, f"{latency.scenario} p50 {format_number(number)}")
    return Tile(name.capitalize(), name, number, details=(latency.scenario,), phrase=phrase)


def _throughput_tile(result: ScenarioResult) -> Tile:
    if not any(run.requests for run in repetitions_of(result)):
        return Tile("Requests", "throughput", NOT_MEASURED, details=("no requests",))
    counts = {"reads": result.outcome.reads_ok, "writes": result.outcome.writes_ok}
    succeeded_kinds = [kind for kind, count in counts.items() if count]
    title = " and ".join(succeeded_kinds).capitalize() or "Requests"
    number = Number(median_of(result, "rps") or 0.0, "req/s")
    details = []
    if result.users:
        details.append(user_count_text(result))
    if len(result.repeats) > 1:
        details.append("median")
    tone: Tone = "plain" if number.value else "bad"
    return Tile(title, "throughput", number, tone, tuple(details), Phrase(Topic.THROUGHPUT, format_number(number)))


def _latency_tile(result: ScenarioResult) -> Tile:
    if (p99_us := median_of(result, "p99_us")) is None:
        return Tile("Latency p99", "p99", NOT_MEASURED)
    number = Number(p99_us / 1000, "ms")
    phrase = Phrase(Topic.P99, f"p99 {format_number(number)}")
    return Tile("Latency p99", "p99", number, details=(p50_text(result),), phrase=phrase)


def p50_text(result: ScenarioResult) -> str:
    """Return a text such as ``p50 3.41 ms``; empty if no request succeeded."""
    p50_us = median_of(result, "p50_us")
    return "" if p50_us is None else f"p50 {milliseconds(p50_us)} ms"


def impact_tiles(results: Sequence[ScenarioResult]) -> list[Tile]:
    """Return write downtime, client stall, failed requests and lost writes over all ``results`` and their repeats."""
    runs = list(chain.from_iterable(map(repetitions_of, results)))
    return [
        outages_tile(results) if outages_of(results) else _no_outage_tile(results),
        stall_tile(shown_stall(results), results),
        failed_tile(sum(run.failures for run in runs), sum(run.requests for run in runs)),
        lost_tile(merge_verifications(result.verification for result in results), results),
    ]


def outages_of(results: Sequence[ScenarioResult]) -> list[Outage]:
    return list(chain.from_iterable(result.outages for result in results))


def downtime_tile(number: Number, tone: Tone, detail: str = "", phrase: Phrase | None = None) -> Tile:
    """Build the tile of write downtime. Without a ``phrase``, it gets the usual one for its tone. A plain tile gets
    none, since there was nothing to measure."""
    if phrase is None and tone == "good":
        phrase = Phrase(Topic.DOWNTIME, "no write downtime")
    elif phrase is None and tone != "plain":
        phrase = Phrase(Topic.DOWNTIME, f"write downtime {format_number(number)}")
    return Tile("Write downtime", "write downtime", number, tone, (detail,), phrase)


def outages_tile(results: Sequence[ScenarioResult]) -> Tile:
    """Show the longest outage. The phrase counts events, whereas the tile's detail counts single outages."""
    outages = outages_of(results)
    is_lower_bound = any(map(lower_bounds.of_downtime, results))
    longest = max(outages, key=lambda outage: outage.seconds)
    number = duration(longest.seconds, longest.uncertainty_s, unfinished=is_lower_bound)
    event_count = len(downtime_events(outages))

    remarks = [f"longest of {event_count}"] if event_count > 1 else []
    # the longest outage's cause, if one was found that is not a fault, an election or mere overload
    diagnosed_cause = cause_in_place_of_advice(outages)
    snapshot = snapshot_during_outage(longest, leader_snapshots(results))
    during = "" if snapshot is None else snapshot.during_text
    remarks += filter(None, [diagnosed_cause or during or _unusual_reason_text(longest)])
    text = f"{format_number(number)} write downtime{in_brackets('; '.join(remarks))}"
    short = f"{format_number(number, with_margin=False)} write downtime"
    if event_count > 1:
        short = f"max {short}"

    detail = ""
    if any(outage.lasting for outage in outages):
        detail = "had not ended"
    elif len(outages) > 1:
        detail = f"max of {len(outages):,}"
    return downtime_tile(number, "warn", detail, Phrase(Topic.DOWNTIME, text, short))


def _unusual_reason_text(outage: Outage) -> str:
    """Return why writes failed, unless it was for lack of a leader."""
    reason = outage.main_reason
    if reason is None or reason.kind is DowntimeKind.NO_LEADER:
        return ""
    return f"mainly because {reason.text}" if len(outage.parts) > 1 else reason.text


def _no_outage_tile(results: Sequence[ScenarioResult]) -> Tile:
    """Build the tile for runs without an outage. It says "none" only if the downtime check passed, because a run that
    was not observed, or that did not write, could not have seen one."""
    if any(map(lower_bounds.of_downtime, results)):
        return downtime_tile(NOT_MEASURED, "warn", "not observed")
    finding = next((finding for finding in findings_of(*results) if finding.check == DOWNTIME), None)
    if finding is None:
        return downtime_tile(NOT_MEASURED, "plain", "" if _sent_writes(results) else "no writes")
    passed = finding.status is FindingStatus.PASSED
    return downtime_tile(duration(0.0), "good") if passed else downtime_tile(NOT_MEASURED, "warn")


def _sent_writes(results: Sequence[ScenarioResult]) -> bool:
    """Return whether the load may have written. A user's locustfile always may have."""
    for result in results:
        outcome = result.outcome
        if outcome.writes_ok or outcome.named or any(node.writes for node in outcome.by_node):
            return True
    return False


def stall_tile(stall: ClientStall | None, results: Sequence[ScenarioResult]) -> Tile:
    if stall is None:
        return Tile("Client stall", "client stall", NOT_MEASURED)
    if stall.is_negligible:
        return Tile("Client stall", "client stall", duration(0.0), "good")
    number = duration(stall.seconds, unfinished=stall.is_lower_bound)
    text = f"client stall {format_number(number)}"
    if not stall.users:
        return Tile("Client stall", "client stall", number, "good", (), Phrase(Topic.CLIENT_STALL, text, text))
    users = counted(stall.users, "user")
    remarks = [users]
    runs = list(chain.from_iterable(map(runs_in, results)))
    for run in runs:
        if run.outcome.client_stall_s == stall.seconds and (snapshot := snapshot_during_stall(run)) is not None:
            remarks.append(snapshot.during_text)
    short = text
    terse_remark = ""
    if is_stall_in_snapshot(stall, runs):
        terse_remark = "snapshot"
        short = f"{text} {DURING_SNAPSHOT}"
        remarks = remarks if len(remarks) > 1 else [users, DURING_SNAPSHOT]  # a write downtime gives its length
    phrase = Phrase(Topic.CLIENT_STALL, text + in_brackets(", ".join(remarks)), short)
    return Tile("Client stall", "client stall", number, "warn", (users,), phrase, terse_remark=terse_remark)


def failed_tile(failures: int, requests: int) -> Tile:
    if not requests:
        return Tile("Failed requests", "failed", NOT_MEASURED, details=("no requests",))
    number = Number(failures, counts=f"of {requests:,}")
    if failures:
        phrase = Phrase(Topic.OTHER, f"{failures:,} of {requests:,} requests failed", f"{failures:,} failed")
    else:
        phrase = Phrase(Topic.OTHER, f"0 failures in {counted(requests, 'request')}", "0 failures")
    return Tile("Failed requests", "failed", number, "warn" if failures else "good", (), phrase)


def lost_tile(v: Verification | None, results: Sequence[ScenarioResult]) -> Tile:
    """Build the tile of lost writes from ``v``, the result of reading the writes back.

    Usually the total is that of the measured load's writes, so that it agrees with the run's other numbers. But a lost
    write may also be one of the probe, the warm-up or the seeded keys. So if any was lost, the total includes those.

    Examples: ``0 of 1,005 acknowledged writes lost``, ``2 lost of 1,005 acknowledged writes and 113 probe writes``.
    """
    # Nothing was to be read back: verification was off (not ``asked``), or there were no writes and no seeded keys.
    if v is None or not _has_anything_to_report(v):
        why = "not verified" if _sent_writes(results) else "no writes"
        return Tile("Writes lost", "lost", NOT_MEASURED, details=(why,))
    if _verified_only_probe(v, results):
        return _probe_only_tile(v)

    of_load, beside_load = split_acknowledged(v, results)
    more_may_be_lost = not v.conclusive and bool(v.lost or v.acknowledged)
    certainty = Certainty.AT_LEAST if more_may_be_lost else Certainty.EXACT
    number = Number(v.lost, certainty=certainty)
    lost = format_number(number)
    if v.lost and beside_load:
        total = f"of {of_load + sum(beside_load.values()):,} in all"
        text = f"{lost} lost of {acknowledged_text(v, results)}"
    elif of_load:
        total = f"of {of_load:,}"
        text = f"{lost} of {of_load:,} acknowledged writes lost"
    else:
        total = "no load writes"
        text = f"{lost} lost of {acknowledged_text(v, results)}" if beside_load else f"{lost} lost"

    # An incomplete read-back that found nothing proves nothing. A violation counts, however little was read.
    if not (v.conclusive or v.failed):
        among = f", of {counted(of_load, 'acknowledged write')}" if of_load else ""
        phrase = Phrase(Topic.OTHER, f"lost writes not measured{among}", "writes not checked")
        return Tile("Writes lost", "lost", replace(NOT_MEASURED, counts=total), "warn", (), phrase)

    other_violations = {"diverged": v.diverged, "phantom": v.phantom}
    others = tuple(f"{count:,} {kind}" for kind, count in other_violations.items() if count)
    phrase = Phrase(Topic.LOST_WRITES, ", ".join((text, *others)), f"{lost} lost")
    return Tile("Writes lost", "lost", replace(number, counts=total), "bad" if v.failed else "good", others, phrase)


def _verified_only_probe(v: Verification, results: Sequence[ScenarioResult]) -> bool:
    return v.conclusive and not v.failed and bool(results) and all(result.has_unrecorded_writes for result in results)


def _probe_only_tile(v: Verification) -> Tile:
    """Build the tile of a locustfile's runs that lost nothing of what could be read back."""
    text = f"0 of {counted(v.acknowledged, 'probe write')} lost (the locustfile's own writes are not verified)"
    phrase = Phrase(Topic.LOST_WRITES, text, "0 probe writes lost")
    return Tile("Writes lost", "lost", Number(0, counts="probe writes only"), "good", (), phrase)


def _has_anything_to_report(verification: Verification) -> bool:
    had_keys_to_read = (verification.asked and verification.acknowledged) or verification.seeded
    return bool(had_keys_to_read or verification.failed or verification.inconclusive)


def split_acknowledged(v: Verification, results: Sequence[ScenarioResult]) -> tuple[int, dict[str, int]]:
    """Return the number of the measured load's acknowledged writes, and the counts of the other writes by kind."""
    in_warmup = sum(map(_warmup_writes, results))
    beside_load = {"probe": v.by_probe, "warm-up": in_warmup, "seeded": _seeded_keys(v, results)}
    of_load = v.acknowledged - v.by_probe - in_warmup
    return of_load, {kind: count for kind, count in beside_load.items() if count}


def _seeded_keys(v: Verification, results: Sequence[ScenarioResult]) -> int:
    """Count the seeded keys once, although several runs have read the same ones back, which ``v`` adds up."""
    runs = chain.from_iterable(map(runs_in, results))
    most_in_one_run = max((run.verification.seeded for run in runs if run.verification), default=v.seeded)
    return max(most_in_one_run, v.lost_seeded)


def _warmup_writes(result: ScenarioResult) -> int:
    """Estimate the warm-up's acknowledged writes: the load's writes that verification counts and the results don't.

    The published summary of repeats has no ``parts``, and its ``outcome`` has only the last repeat's writes. There we
    subtract all successes of the earlier repeats, so the estimate is too low for a load that both reads and writes.
    """
    if result.parts:
        return sum(map(_warmup_writes, result.parts))
    if not result.warmup_s or result.verification is None:
        return 0
    of_load = result.verification.acknowledged - result.verification.by_probe
    of_earlier_repeats = sum(run.requests - run.failures for run in result.repeats[:-1])
    return max(0, of_load - result.outcome.writes_ok - of_earlier_repeats)


def acknowledged_text(v: Verification, results: Sequence[ScenarioResult]) -> str:
    """Return a text such as ``1,005 acknowledged writes and 113 probe writes``."""
    of_load, counts = split_acknowledged(v, results)
    if of_load or not counts:
        counts = {"acknowledged": of_load, **counts}
    return name_list(
        counted(count, "seeded key" if kind == "seeded" else f"{kind} write") for kind, count in counts.items()
    )
