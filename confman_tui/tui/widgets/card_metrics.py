"""Formats the line of a node's card that shows scraped metrics: heartbeat and fsync times, and Raft event counts."""

from __future__ import annotations

from textual.content import Content

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.metrics.history import SLOW_MS, MetricsHistory
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.text import Part, clean, fit, line

DURATIONS_WINDOW_S = 4.0
"""Heartbeat and fsync times are taken from the metrics scrapes of this many seconds up to the latest one."""
EVENT_COUNTS_WINDOW_S = 60.0
MAX_SCRAPE_AGE_S = 15.0
"""After this long without a successful scrape nothing is shown."""


def metrics_line(history: MetricsHistory, node: str, now: float, width: int, look: ThemeStyles) -> Content | None:
    latest = history.latest(node)
    if latest is None:
        return None
    if latest.detail:
        return Content.assemble((fit(f"no metrics: {clean(latest.detail, 80)}", width), look.dim))
    until = history.last_span_end(node)
    if until is None or now - until > MAX_SCRAPE_AGE_S:
        return None
    parts = []
    lately = history.activity(node, until - DURATIONS_WINDOW_S, until)
    minute = history.activity(node, now - EVENT_COUNTS_WINDOW_S, now)
    if lately is not None:
        parts += [
            _durations_part("heartbeat", lately.heartbeats, 0, look),
            _durations_part("fsync", lately.flushes, 2, look),
        ]
        parts.append(Part(f"{lately.pending} pending" if lately.pending else "", look.text, 5))
    if minute is not None:
        parts.append(Part(_count_text(minute.to_candidate, "campaign", "campaigns"), look.warn, 1))
        parts.append(Part(_count_text(minute.pre_votes, "pre-vote", "pre-votes"), look.text, 4))
        parts.append(Part(_count_text(minute.slow_applies, "slow apply", "slow applies"), look.warn, 2))
        parts.append(Part("log compaction" if minute.deleted_bytes else "", look.dim, 3))
    return line(width, parts, gap=" · ") if any(part.text for part in parts) else None


def _durations_part(name: str, durations: Durations, rank: int, look: ThemeStyles) -> Part:
    if durations.mean_ms is None:
        return Part("")
    label, sign = ("max ", "≤") if durations.p99_ms is None else ("", "p99")
    mean, slowest = f"{name} {_format_ms(durations.mean_ms)} ms", f"{sign} {_format_ms(durations.peak_ms)}"
    slow = durations.slowest_over_ms >= SLOW_MS
    short = f"{name} {slowest} ms" if slow else mean
    return Part(f"{mean}, {label}{slowest}", look.warn if slow else look.text, rank, short, 5)


def _format_ms(ms: float) -> str:
    return f"{ms:.1f}" if ms < 10 else f"{ms:.0f}"


def _count_text(count: int, singular: str, plural: str) -> str:
    return "" if not count else f"1 {singular}" if count == 1 else f"{count} {plural}"
