"""Describes read-only monitoring in one line: what it observed, and its polling intervals."""

from __future__ import annotations

from datetime import datetime

from confman_tui.cluster.health.model import HealthFinding, Problem
from confman_tui.core.text.numbers import counted_without_zeros, name_list, plural_s, seconds
from confman_tui.results.timeline.watch_summary import WatchSummary

MAX_AGE_FOR_WEEKDAY_NAME_S = 6 * 86_400.0


def since_text(started_at: float, now: float) -> str:
    """Return ``since 14:05``, ``since Friday`` or ``since 2026-11-24``, depending on how long ago the start was."""
    day, today = datetime.fromtimestamp(started_at), datetime.fromtimestamp(now)
    if day.date() == today.date():
        return f"since {day:%H:%M}"
    return f"since {day:%A}" if now - started_at < MAX_AGE_FOR_WEEKDAY_NAME_S else f"since {day:%Y-%m-%d}"


def monitoring_headline_text(summary: WatchSummary, now: float) -> str:
    """Return a line such as ``3 elections since Friday (2 spurious, 1 node gone), 12.10 s without a leader``."""
    counts = summary.counts_by_cause_label
    many = sum(counts.values())
    causes = f" ({', '.join(f'{count} {cause}' for cause, count in counts.items())})" if many else ""
    without = summary.total_leaderless_s(now)
    leaderless = f"{seconds(without)} without a leader" if without else "never without a leader"
    if not without and any(seen.finding.kind is Problem.LEADER_NOT_LISTED for seen in summary.health.seen):
        leaderless = "never seen without a leader"
    if unobserved := summary.unobserved_s(now):
        leaderless = f"{leaderless if without else 'never seen without a leader'}, {seconds(unobserved)} not observed"
    when = since_text(summary.started_at, now) if summary.started_at is not None else "so far"
    if changes := len(summary.member_changes):
        leaderless += f", {changes} membership change{plural_s(changes)}"
    missing = [seen.finding for seen in summary.findings_besides_restarts if seen.finding.kind is Problem.MEMBER_DOWN]
    were_down = ""
    for state in ("down", "unresponsive", "returning errors"):
        if names := [finding.subject for finding in missing if _state_text(finding) == state]:
            were_down += f", {name_list(names)} {'was' if len(names) == 1 else 'were'} {state}"
    return f"{many or 'no'} election{plural_s(many)} {when}{causes}, {leaderless}{were_down}"


def _state_text(missing: HealthFinding) -> str:
    if missing.returns_errors:
        return "returning errors"
    return "unresponsive" if missing.timed_out else "down"


def monitoring_requests_text(polls: int, probe_writes: int, scrapes: int) -> str:
    counts = {"health poll": polls, "probe write": probe_writes, "metric scrape": scrapes}
    return name_list(counted_without_zeros(counts)) or "no requests"


def polling_text(poll_s: float, incident_poll_s: float, probe_s: float | None) -> str:
    """Describe the health poll intervals and the probe write interval (0: off, None: as needed)."""
    probe = "as needed" if probe_s is None else f"every {probe_s * 1000:g} ms" if probe_s else "off"
    return f"polls every {poll_s * 1000:g} ms ({incident_poll_s * 1000:g} ms during incidents), probe {probe}"
