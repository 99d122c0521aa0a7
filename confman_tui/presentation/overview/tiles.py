"""Builds the tiles of a result: throughput, p99, write downtime, client stall, failed requests and lost writes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from confman_tui.checks.client_stall import ClientStall
from confman_tui.checks.downtime import CHECK as DOWNTIME
from confman_tui.history.finding import FindingStatus
from confman_tui.history.write_verdict import Verification
from confman_tui.presentation.tables.terminal import Tone
from confman_tui.results.capacity import Capacity
from confman_tui.results.findings import findings_of
from confman_tui.results.formatting import UNKNOWN_TEXT, counted, milliseconds, per_cent, rate, seconds, three_digits
from confman_tui.results.model import DrillEnded, ScenarioResult
from confman_tui.results.statistics.drill_rounds import downtimes
from confman_tui.results.statistics.repeats import median_of, merge_verifications, repetitions_of, spread_by_metric


@dataclass(frozen=True, slots=True)
class SummaryTile:
    """A key metric at the top of a result, with a short explanation (``about``) and a colour (``tone``)."""

    name: str
    value: str
    unit: str
    about: str
    tone: Tone = "plain"
    short_name: str = ""
    short_about: str = ""
    """``name`` and ``about`` in about ten characters each, for a terminal."""


def scenario_tiles(results: Sequence[ScenarioResult]) -> list[SummaryTile]:
    """Return the six tiles. Of several scenarios, they show the highest throughput and the highest p99."""
    fastest = max(results, key=lambda one: median_of(one, "rps") or 0.0)
    slowest = max(results, key=lambda one: median_of(one, "p99_us") or 0.0)
    speed = [throughput_tile(fastest), latency_tile(slowest)]
    if len(results) > 1:
        speed = [
            replace(tile, short_name=f"max {name}", short_about=result.name)
            for tile, name, result in zip(speed, ("req/s", "p99"), (fastest, slowest), strict=True)
        ]
    return [*speed, *impact_tiles(results)]


def impact_tiles(results: Sequence[ScenarioResult]) -> list[SummaryTile]:
    """Return the tiles of write downtime, client stall, failed requests and lost writes over all ``results``."""
    verification = merge_verifications(one.verification for one in results)
    lost = lost_writes_tile(verification)
    return [
        downtime_tile(results),
        stall_tile(max(filter(None, (one.stall for one in results)), default=None)),
        failed_requests_tile(results),
        lost if verification is not None or _sent_writes(results) else replace(lost, short_about="no writes"),
    ]


def _sent_writes(results: Sequence[ScenarioResult]) -> bool:
    outcomes = [result.outcome for result in results]
    return any(one.writes_ok or one.named or any(node.writes for node in one.by_node) for one in outcomes)


def drill_tiles(drill: DrillEnded, load: ScenarioResult | None) -> list[SummaryTile]:
    speed = [throughput_tile(load), latency_tile(load)] if load is not None else []
    failed = failed_requests_tile([load]) if load is not None else _failed_tile(drill.failures, drill.requests)
    return [*speed, drill_downtime_tile(drill), stall_tile(drill.stall), failed, lost_writes_tile(drill.verification)]


def throughput_tile(result: ScenarioResult) -> SummaryTile:
    outcome = result.outcome
    users = counted(result.users, "user") if result.users else ""
    about = ", ".join(
        filter(None, (f"{outcome.reads_ok + outcome.writes_ok:,} succeeded in {seconds(result.duration_s)}", users))
    )
    if len(result.repeats) > 1:
        about = f"median of {len(result.repeats)} runs"
        if (spread := spread_by_metric(result).get("rps")) is not None and spread.ci95_low is not None:
            about += f"; mean {three_digits(spread.ci95_low)} … {three_digits(spread.ci95_high)} (95 %)"
    kinds = [word for word, count in (("reads", outcome.reads_ok), ("writes", outcome.writes_ok)) if count]
    name, rps = " and ".join(kinds).capitalize() or "Requests", median_of(result, "rps") or 0.0
    short = "median" if len(result.repeats) > 1 else users
    return SummaryTile(name, rate(rps), "req/s", about, "plain" if rps else "bad", "throughput", short)


def latency_tile(result: ScenarioResult) -> SummaryTile:
    if (p99 := median_of(result, "p99_us")) is None:
        return SummaryTile("Latency p99", UNKNOWN_TEXT, "", "", short_name="p99")
    p50 = milliseconds(median_of(result, "p50_us"))
    slowest = max(run.max_us or 0 for run in repetitions_of(result))
    about = f"median {p50}, max {milliseconds(slowest)} ms"
    return SummaryTile("Latency p99", milliseconds(p99), "ms", about, "plain", "p99", f"p50 {p50}")


def capacity_tile(found: Capacity) -> SummaryTile:
    if found.rps is None:
        about = f"no rate was sustained at {found.objective}"
        return SummaryTile("Capacity", "none", "", about, "bad", "capacity", f"at {found.objective}")
    about = f"at {found.objective}" if found.confirmed else f"at {found.objective}, not confirmed"
    value = f"≥ {found.rps:,}" if found.is_lower_bound else f"{found.rps:,}"
    return SummaryTile("Capacity", value, found.unit, about, "plain", "capacity", about)


def _downtime_tile(value: str, unit: str, about: str, tone: Tone) -> SummaryTile:
    return SummaryTile("Write downtime", value, unit, about, tone, "downtime", about)


def downtime_tile(results: Sequence[ScenarioResult]) -> SummaryTile:
    """Return the longest write downtime. "none" needs a check that passed: a run without writes has no value."""
    outages = [outage for result in results for outage in result.outages]
    if (longest := max(outages, key=lambda one: one.seconds, default=None)) is not None:
        about = f"max of {len(outages):,}" if len(outages) > 1 else f"± {longest.uncertainty_s:.2f} s"
        return _downtime_tile(f"{'≥ ' if longest.lasting else ''}{longest.seconds:.2f}", "s", about, "warn")
    finding = next((one for one in findings_of(*results) if one.check == DOWNTIME), None)
    if finding is None:
        return _downtime_tile(UNKNOWN_TEXT, "", "unknown" if _sent_writes(results) else "no writes", "plain")
    if finding.status is FindingStatus.PASSED:
        return _downtime_tile("none", "", "", "good")
    return _downtime_tile("unknown", "", "", "warn")


def drill_downtime_tile(drill: DrillEnded) -> SummaryTile:
    gaps = downtimes(drill.rounds)
    failed = any(one.check == DOWNTIME and one.status is FindingStatus.FAILED for one in drill.findings)
    if not any(gaps) and (failed or not gaps or len(gaps) < len(drill.rounds)):
        return _downtime_tile("unknown", "", "", "bad" if failed else "warn")
    if not any(gaps):
        return _downtime_tile("none", "", "", "good")
    if drill.is_rolling_restart:
        return _downtime_tile(f"{sum(gaps):.2f}", "s", "in total", "bad" if failed else "warn")
    about = f"max of {len(gaps):,}" if len(gaps) > 1 else "1 round"
    return _downtime_tile(f"{max(gaps):.2f}", "s", about, "bad" if failed else "warn")


def stall_tile(stall: ClientStall | None) -> SummaryTile:
    if stall is None:
        return SummaryTile("Client stall", UNKNOWN_TEXT, "", "not measured", short_name="stall")
    users = counted(stall.users, "user")
    tone: Tone = "warn" if stall.users else "good"
    return SummaryTile("Client stall", f"{stall.seconds:.2f}", "s", f"{users} hit", tone, "stall", users)


def failed_requests_tile(results: Sequence[ScenarioResult]) -> SummaryTile:
    """Count the failed requests of all repeats."""
    runs = [run for result in results for run in repetitions_of(result)]
    return _failed_tile(sum(run.failures for run in runs), sum(run.requests for run in runs))


def _failed_tile(failures: int, requests: int) -> SummaryTile:
    if not requests:
        return SummaryTile("Failed requests", UNKNOWN_TEXT, "", "no requests", short_name="failed")
    of_all = f"of {requests:,}"
    about = f"{per_cent(failures, requests)} {of_all}" if failures else of_all
    tone: Tone = "warn" if failures else "good"
    return SummaryTile("Failed requests", f"{failures:,}", "", about, tone, "failed", of_all)


def lost_writes_tile(verification: Verification | None) -> SummaryTile:
    v = verification
    if v is None:
        return SummaryTile("Writes lost", UNKNOWN_TEXT, "", "not verified", "plain", "lost", "unverified")
    of_all = f"of {v.acknowledged:,}"
    about = f"{of_all} acknowledged" + (f", read from {v.nodes_read} of {v.nodes} nodes" if v.nodes else "")
    if v.failed:
        others = [f"{count:,} {word}" for word, count in (("diverged", v.diverged), ("phantom", v.phantom)) if count]
        return SummaryTile("Writes lost", f"{v.lost:,}", "", "; ".join([about, *others]), "bad", "lost", of_all)
    if v.inconclusive or not v.conclusive:
        tone: Tone = "warn" if v.inconclusive else "plain"
        return SummaryTile("Writes lost", "inconclusive", "", about, tone, "lost", of_all)
    return SummaryTile("Writes lost", "0", "", about, "good", "lost", of_all)
