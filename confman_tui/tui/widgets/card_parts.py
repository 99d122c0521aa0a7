"""What a node's card says: state, load, health, ping, resource use, metrics and last fault. `cards` lays it out."""

from __future__ import annotations

import math
from collections.abc import Sequence

from textual.content import Content

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.health.model import Problem
from confman_tui.cluster.injected_fault import BY_OTHERS
from confman_tui.cluster.metrics.history import SLOW_MS, MetricsHistory
from confman_tui.cluster.states import FAILED_STATES, REFUSAL_STATES, STATE_TEXT, NodeState, NodeView
from confman_tui.core.sizes import MB, format_size
from confman_tui.core.text import numbers
from confman_tui.settings.faults.kinds import ALL_FAULTS, PAST_TENSE, FaultKind, format_amount
from confman_tui.tui.charts.palette import FAULT_GLYPH, FAULT_UNDONE_GLYPH
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import Part, PartRank, clean, fit, fit_line
from confman_tui.tui.widgets.node_load import load_parts

SPARKLINE_WIDTH = 10
_SPARKLINE_GLYPHS = "▁▂▃▄▅▆▇█"
_SPARKLINE_BOTTOM_S = 0.0005
_SPARKLINE_MIN_TOP_S = 0.01
_NOTABLE_APPLY_MS = 1.0
"""On a card with no room for both, a faster apply gives way to the fsync time."""
UNDONE_FAULT_DISPLAY_S = 30.0


def sparkline(values: Sequence[float | None], width: int) -> str:
    """Return the last ``width`` values (seconds) as blocks, ``·`` for None, on a log scale so that a spike does not
    flatten the rest. The scale ends at the largest value, but not below 10 ms, so that noise stays flat."""
    shown = list(values)[-width:] if width > 0 else []
    top = max([_SPARKLINE_MIN_TOP_S, *filter(None, shown)])
    scale = (len(_SPARKLINE_GLYPHS) - 1) / math.log(top / _SPARKLINE_BOTTOM_S)
    blocks = []
    for value in shown:
        if value is None:
            blocks.append("·")
            continue
        height = round(math.log(max(value, _SPARKLINE_BOTTOM_S) / _SPARKLINE_BOTTOM_S) * scale)
        blocks.append(_SPARKLINE_GLYPHS[min(height, len(_SPARKLINE_GLYPHS) - 1)])
    return "".join(blocks).rjust(max(width, 0))


def cpu_and_ping_line(frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
    """Return the line in which the ping's sparkline, if it fits, stands between the word and the latest value."""
    cpu = cpu_text(frame, view.node)
    ping = ping_text(view)
    start = f"{cpu} · " if cpu and len(f"{cpu} · {ping}") <= width else ""
    polls = frame.history.last_minute_polls(view.node)
    bars = sparkline(polls, min(len(polls), SPARKLINE_WIDTH))
    if not bars or len(f"{start}{bars} {ping}") > width:
        return Content.assemble((fit(start + ping, width), theme.dim))
    return Content.assemble((f"{start}ping ", theme.dim), (bars, theme.faint), (f" {_ping_ms_text(view)}", theme.dim))


def failure_text(frame: Frame, view: NodeView) -> str:
    if view.state not in FAILED_STATES | REFUSAL_STATES:
        return ""
    notice = frame.state.crashed_nodes.get(view.node)
    return clean(notice.word if notice is not None else view.detail, 300)


def has_unknown_role(view: NodeView, frame: Frame) -> bool:
    cluster = frame.state.view
    return view.state is NodeState.FOLLOWER and cluster is not None and cluster.unidentified_leader is not None


def state_text(view: NodeView, frame: Frame) -> str:
    return "role unknown" if has_unknown_role(view, frame) else STATE_TEXT[view.state]


def status_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    """Return the card's first line: the node's load, term and health, or for how long its polls have failed."""
    if view.state is NodeState.UNKNOWN:
        return [Part("not polled yet", theme.dim)]
    load = card_load_parts(frame, view, theme)
    if view.state in FAILED_STATES | REFUSAL_STATES:
        return [*_failure_parts(frame, view, theme), *load]
    parts = [*load]
    if not view.ready and view.state is not NodeState.NOT_READY:
        parts.append(Part("not ready", theme.warn, rank=PartRank.SECONDARY))
    if view.state is NodeState.FOLLOWER_OF_DEAD and view.names_leader:
        leader = frame.state.names(view.names_leader)
        parts.append(Part(f"follows {leader}", theme.state(view.state), rank=PartRank.PRIMARY))
    if view.term is not None:
        parts.append(Part(f"term {view.term}", theme.dim, rank=PartRank.SECONDARY if load else PartRank.PRIMARY))
    parts += _health_parts(frame, view.node, theme)
    if view.since is not None and not load:
        parts.append(Part(f"since {numbers.time_of_day(view.since, decimals=0)}", theme.dim, rank=PartRank.SUPPORTING))
    return parts


def _failure_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    parts = []
    is_silent = view.state is NodeState.SILENT
    since = view.last_answer if is_silent and view.last_answer is not None else view.since
    if since is not None:
        duration = numbers.short_seconds(frame.now - since)
        parts.append(Part(f"no response for {duration}" if is_silent else f"for {duration}", theme.state(view.state)))
    if _repeats_error(frame, view.node):
        parts.append(_repeated_error_part(theme))
    if view.term is not None:
        term = f"term {view.term}"
        parts.append(Part(f"last seen in {term}", theme.dim, rank=PartRank.SUPPORTING, short=term))
    return parts


def card_load_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    """Return the node's load, unless it has failed: its last second may be from before that."""
    return [] if view.state in FAILED_STATES else load_parts(frame, view.node, theme)


def problem_parts(frame: Frame, node: str, theme: ThemeStyles) -> list[Part]:
    """Return what is wrong with a node besides its state, the worst first."""
    health = frame.state.health
    if health is None or (member := health.member(node)) is None:
        return []
    problems = {finding.kind for finding in health.findings if finding.member == member.name}
    alarms = list(member.alarms or ())
    if member.evidence.conflict:
        alarms.append(member.evidence.conflict.label)
    if Problem.MEMBER_STALLED in problems:
        alarms.append("stalled")
    if Problem.DATA_DIFFERS in problems:
        alarms.append("data differs")
    if member.evidence.cut_from:
        alarms.append(f"cut from {', '.join(member.evidence.cut_from)}")
    parts = [Part(alarm, f"bold {theme.alarm}") for alarm in alarms]
    if member.evidence.catching_up:
        parts.append(Part("catching up", theme.warn))
    if _repeats_error(frame, node):
        parts.append(_repeated_error_part(theme))
    return parts


def _health_parts(frame: Frame, node: str, theme: ThemeStyles) -> list[Part]:
    """Return alarms, replication lag and database size, where reported. In a narrow card, problems are dropped last."""
    health = frame.state.health
    if health is None or (member := health.member(node)) is None:
        return []
    problems = {finding.kind for finding in health.findings if finding.member == member.name}
    parts = problem_parts(frame, node, theme)
    readings = {
        Problem.LAG: "" if member.lag_entries is None else f"lag {member.lag_entries:,}",
        Problem.QUOTA: "" if member.db_bytes is None else f"db {format_size(member.db_bytes)}",
    }
    if Problem.QUOTA in problems:
        readings[Problem.QUOTA] = f"db {member.quota_share:.0%} full"
    for problem, text in readings.items():
        if problem in problems:
            parts.append(Part(f"▲ {text}", theme.warn))
        else:
            parts.append(Part(text, theme.dim, rank=PartRank.SUPPORTING))
    if Problem.SLOW_FSYNC in problems:
        parts.append(Part("▲ slow fsync", theme.warn, short="▲ fsync", short_rank=PartRank.SECONDARY))
    return parts


def _repeated_error_part(theme: ThemeStyles) -> Part:
    return Part("▲ repeats an error", theme.warn, short="▲ errors", short_rank=PartRank.SECONDARY)


def _repeats_error(frame: Frame, node: str) -> bool:
    health = frame.state.health
    if health is None or (member := health.member(node)) is None:
        return False
    return any(finding.kind is Problem.REPEATED_ERROR and finding.member == member.name for finding in health.findings)


def ping_text(view: NodeView) -> str:
    return f"ping {_ping_ms_text(view)}"


def _ping_ms_text(view: NodeView) -> str:
    return "—" if view.latency_s is None or view.state in FAILED_STATES else f"{view.latency_s * 1000:.1f} ms"


def cpu_text(frame: Frame, node: str) -> str:
    """Return the node process's CPU use in per cent of a core; empty if it is remote or unknown."""
    sample = frame.state.generator_sample
    cpu = sample.node_cpu.get(node) if sample is not None else None
    return f"cpu {numbers.per_cent(cpu)}" if cpu is not None else ""


def usage_texts(frame: Frame, node: str) -> list[str]:
    """Return the memory and disk space of a node, as far as they are known."""
    usage = frame.state.node_usage.get(node)
    sizes = () if usage is None else (("mem", usage.memory_bytes), ("disk", usage.disk_bytes))
    return [f"{name} {steady_size_text(size)}" for name, size in sizes if size is not None]


def steady_size_text(size: int) -> str:
    """Format bytes in whole MB from 10 MB on; decimals would make the card change every second."""
    return format_size(size if size < 10 * MB else round(size / MB) * MB)


def last_fault_part(frame: Frame, node: str, theme: ThemeStyles) -> Part:
    """Return a fault that is in effect as a warning, and for a while the undo of one as a dim note."""
    fault = frame.state.last_fault_by_node.get(node)
    if fault is None:
        return Part("")
    ago = max(0.0, frame.now - fault.at)
    is_in_effect = fault.kind in ALL_FAULTS
    if not is_in_effect and ago > UNDONE_FAULT_DISPLAY_S:
        return Part("")
    amount = format_amount(fault.kind, fault.amount)
    if fault.kind is FaultKind.PARTITION:
        amount = f"from {frame.state.names(fault.peer)}"
    done = PAST_TENSE[fault.kind] + (f" {amount}" if amount else "")
    glyph = FAULT_GLYPH if is_in_effect else FAULT_UNDONE_GLYPH
    by = "" if fault.by == BY_OTHERS else f" by {clean(fault.by, 20)}"
    text = f"{glyph} {done}{by} {numbers.minutes_and_seconds(ago)} ago"
    short = "losing" if fault.kind is FaultKind.LOSE else PAST_TENSE[fault.kind]
    style = f"bold {theme.warn}" if is_in_effect else theme.dim
    return Part(text, style, rank=PartRank.SUPPORTING, short=f"{glyph} {short}")


def metrics_line(history: MetricsHistory, node: str, now: float, width: int, theme: ThemeStyles) -> Content | None:
    """Return the node's own recent metrics, or why it has none; None if there is nothing to say."""
    latest = history.latest(node)
    if latest is None:
        return None
    if latest.detail:
        return Content.assemble((fit(f"no metrics: {clean(latest.detail, 80)}", width), theme.dim))
    if not history.is_fresh(node, now):
        return None
    current = history.current(node, now)
    campaigns = numbers.counted(current.to_candidate, "campaign", grouped=False)
    pre_votes = numbers.counted(current.pre_votes, "pre-vote", grouped=False)
    slow_applies = numbers.counted(current.slow_applies, "slow apply", plural="slow applies", grouped=False)
    is_apply_fast = (current.applies.mean_ms or 0.0) < _NOTABLE_APPLY_MS
    parts = [
        _durations_part("heartbeat", current.heartbeats, theme, rank=PartRank.ESSENTIAL),
        _durations_part(
            "apply", current.applies, theme, rank=PartRank.SUPPORTING if is_apply_fast else PartRank.SECONDARY
        ),
        _durations_part("fsync", current.flushes, theme, rank=PartRank.SECONDARY),
        Part(f"{current.pending} pending" if current.pending else "", theme.dim, rank=PartRank.EXTRA),
        Part(campaigns if current.to_candidate else "", theme.text, rank=PartRank.PRIMARY),
        Part(pre_votes if current.pre_votes else "", theme.dim, rank=PartRank.CONTEXT),
        Part("log compaction" if current.deleted_bytes else "", theme.dim, rank=PartRank.SUPPORTING),
        Part(slow_applies if current.slow_applies else "", theme.text, rank=PartRank.SECONDARY),
    ]
    return fit_line(width, parts, gap=" · ") if any(part.text for part in parts) else None


def _durations_part(name: str, durations: Durations, theme: ThemeStyles, *, rank: PartRank) -> Part:
    """Return the mean at this ``rank`` or, if some were slow, the peak as an essential warning."""
    if durations.mean_ms is None:
        return Part("")
    if durations.slowest_over_ms < SLOW_MS:
        mean = numbers.short_milliseconds(durations.mean_ms) if durations.mean_ms >= 0.05 else "<0.1 ms"
        return Part(f"{name} {mean}", theme.dim, rank=rank)
    if durations.p99_ms is None:
        return Part(f"▲ {name} over {numbers.short_milliseconds(durations.slowest_over_ms)}", theme.warn)
    return Part(f"▲ {name} p99 {numbers.short_milliseconds(durations.p99_ms)}", theme.warn)
