"""Describes read-only monitoring in one line: what it observed, and its polling intervals."""

from datetime import datetime

from confman_tui.cluster.health.findings.health_finding import HealthFinding, Problem
from confman_tui.core.text.numbers import counted_without_zeros, name_list, plural_s, seconds
from confman_tui.results.timeline.watch_summary import WatchSummary

MAX_AGE_FOR_WEEKDAY_NAME_S = 6 * 86_400.0


def since_text(started_at: float, now: float) -> str:
    """Return ``since 14:05``, ``since Friday`` or ``since 2026-11-24``, depending on how long ago the start was."""
    start = datetime.fromtimestamp(started_at)
    if start.date() == datetime.fromtimestamp(now).date():
        return f"since {start:%H:%M}"
    if now - started_at < MAX_AGE_FOR_WEEKDAY_NAME_S:
        return f"since {start:%A}"
    return f"since {start:%Y-%m-%d}"


def monitoring_headline_text(summary: WatchSummary, now: float) -> str:
    """Return a line such as ``3 elections since Friday (2 spurious, 1 node gone), 12.10 s without a leader``."""
    parts = [_elections_text(summary, now), _leaderless_text(summary, now)]
    unobserved_s = summary.unobserved_s(now)
    if unobserved_s:
        parts.append(f"{seconds(unobserved_s)} not observed")
    changes = len(summary.member_changes)
    if changes:
        parts.append(f"{changes} membership change{plural_s(changes)}")
    parts += _missing_members_texts(summary)
    return ", ".join(parts)


def _elections_text(summary: WatchSummary, now: float) -> str:
    counts = dict(summary.counts_by_cause_label)
    if summary.has_open_election:
        counts["without a winner"] = 1
    total = sum(counts.values())
    when = "so far" if summary.started_at is None else since_text(summary.started_at, now)
    if not total:
        return f"no elections {when}"
    causes = ", ".join(f"{count} {cause}" for cause, count in counts.items())
    return f"{total} election{plural_s(total)} {when} ({causes})"


def _leaderless_text(summary: WatchSummary, now: float) -> str:
    leaderless_s = summary.total_leaderless_s(now)
    if leaderless_s:
        return f"{seconds(leaderless_s)} without a leader"
    had_unlisted_leader = any(seen.finding.problem is Problem.LEADER_NOT_LISTED for seen in summary.health.seen)
    if had_unlisted_leader or summary.unobserved_s(now):
        return "never seen without a leader"
    return "never without a leader"


def _missing_members_texts(summary: WatchSummary) -> list[str]:
    """Return texts such as ``n2 and n3 were down``."""
    missing = [
        seen.finding for seen in summary.findings_besides_restarts if seen.finding.problem is Problem.MEMBER_DOWN
    ]
    texts = []
    for state in ("down", "unresponsive", "returning errors"):
        names = [finding.subject_text for finding in missing if _state_text(finding) == state]
        if names:
            were = "was" if len(names) == 1 else "were"
            texts.append(f"{name_list(names)} {were} {state}")
    return texts


def _state_text(missing: HealthFinding) -> str:
    if missing.returns_errors:
        return "returning errors"
    return "unresponsive" if missing.timed_out else "down"


def monitoring_requests_text(polls: int, probe_writes: int, scrapes: int) -> str:
    counts = {"health poll": polls, "probe write": probe_writes, "metric scrape": scrapes}
    return name_list(counted_without_zeros(counts)) or "no requests"


def polling_text(poll_s: float, incident_poll_s: float, probe_s: float | None) -> str:
    """Describe the health poll intervals and the probe write interval (0: off, None: as needed)."""
    if probe_s is None:
        probe = "as needed"
    elif probe_s:
        probe = f"every {probe_s * 1000:g} ms"
    else:
        probe = "off"
    return f"polls every {poll_s * 1000:g} ms ({incident_poll_s * 1000:g} ms during incidents), probe {probe}"
