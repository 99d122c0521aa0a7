"""What a node's card says: state, load, health, ping, resource use, metrics and last fault. `cards` lays it out.

Most functions return `Part`s: pieces of a line, each with a rank that says how soon a narrow card drops it. A part
without a rank is essential, and one with an empty text is not shown. "Ping" is the duration of the node's status poll.
"""

import math
from collections.abc import Sequence

from textual.content import Content

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import MemberHealth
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
"""A card with no room for both the apply time and the fsync time drops the apply time if it is below this."""
UNDONE_FAULT_DISPLAY_S = 30.0


def sparkline(values: Sequence[float | None], width: int) -> str:
    """Return the last ``width`` values (seconds) as blocks, ``·`` for None, on a log scale so that a spike does not
    flatten the rest. The scale ends at the largest value, but not below 10 ms, so that noise stays flat."""
    shown = list(values)[-width:] if width > 0 else []
    largest_s = max(filter(None, shown), default=0.0)
    top_s = max(largest_s, _SPARKLINE_MIN_TOP_S)
    highest_level = len(_SPARKLINE_GLYPHS) - 1
    levels_per_log = highest_level / math.log(top_s / _SPARKLINE_BOTTOM_S)
    blocks = []
    for value in shown:
        if value is None:
            blocks.append("·")
            continue
        times_bottom = max(value, _SPARKLINE_BOTTOM_S) / _SPARKLINE_BOTTOM_S
        level = round(math.log(times_bottom) * levels_per_log)
        blocks.append(_SPARKLINE_GLYPHS[min(level, highest_level)])
    return "".join(blocks).rjust(max(width, 0))


def cpu_and_ping_line(frame: Frame, view: NodeView, width: int, theme: ThemeStyles) -> Content:
    """Return a line such as ``cpu 4 % · ping █▃▂▆▅▅ 7.4 ms``. The CPU and the sparkline are there only if they fit."""
    cpu = cpu_text(frame, view.node)
    ping = ping_text(view)
    has_room_for_cpu = bool(cpu) and len(f"{cpu} · {ping}") <= width
    prefix = f"{cpu} · " if has_room_for_cpu else ""
    polls = frame.history.last_minute_polls(view.node)
    bars = sparkline(polls, min(len(polls), SPARKLINE_WIDTH))
    if not bars or len(f"{prefix}{bars} {ping}") > width:
        return Content.assemble((fit(prefix + ping, width), theme.dim))
    return Content.assemble((f"{prefix}ping ", theme.dim), (bars, theme.faint), (f" {_ping_ms_text(view)}", theme.dim))


def failure_text(frame: Frame, view: NodeView) -> str:
    """Return why the node has crashed or its polls fail; empty if it responds."""
    if view.state not in FAILED_STATES | REFUSAL_STATES:
        return ""
    crash = frame.state.crashed_nodes.get(view.node)
    reason = crash.word if crash is not None else view.detail
    return clean(reason, 300)


def has_unknown_role(view: NodeView, frame: Frame) -> bool:
    """Return whether a seeming follower may be the leader, because the leader that the nodes name matches no member."""
    cluster = frame.state.view
    return view.state is NodeState.FOLLOWER and cluster is not None and cluster.unidentified_leader is not None


def state_text(view: NodeView, frame: Frame) -> str:
    return "role unknown" if has_unknown_role(view, frame) else STATE_TEXT[view.state]


def status_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    """Return the card's first line: the node's load, term and health, or for how long its polls have failed.

    A node whose polls fail shows its term only as "last seen in". A follower names its leader only if that leader does
    not respond or no longer leads. During a run the load needs the room: the term is then dropped sooner, and the time
    of the last change of state is left out.
    """
    if view.state is NodeState.UNKNOWN:
        return [Part("not polled yet", theme.dim)]
    load = card_load_parts(frame, view, theme)
    if view.state in FAILED_STATES | REFUSAL_STATES:
        return _failure_parts(frame, view, theme) + load
    parts = list(load)
    if not view.ready and view.state is not NodeState.NOT_READY:
        parts.append(Part("not ready", theme.warn, rank=PartRank.SECONDARY))
    if view.state is NodeState.FOLLOWER_OF_DEAD and view.names_leader:
        leader = frame.state.names(view.names_leader)
        parts.append(Part(f"follows {leader}", theme.state(view.state), rank=PartRank.PRIMARY))
    if view.term is not None:
        term_rank = PartRank.SECONDARY if load else PartRank.PRIMARY
        parts.append(Part(f"term {view.term}", theme.dim, rank=term_rank))
    parts += _health_parts(frame, view.node, theme)
    if (since := view.shown_since) is not None and not load:
        parts.append(Part(f"since {numbers.time_of_day(since, decimals=0)}", theme.dim, rank=PartRank.SUPPORTING))
    return parts


def _failure_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    parts = []
    is_silent = view.state is NodeState.SILENT
    since = view.last_answer if is_silent and view.last_answer is not None else view.since
    if since is not None:
        duration = numbers.short_seconds(frame.now - since)
        text = f"no response for {duration}" if is_silent else f"for {duration}"
        parts.append(Part(text, theme.state(view.state)))
    _, problems = _health_of(frame, view.node)
    if Problem.REPEATED_ERROR in problems:
        parts.append(_repeated_error_part(theme))
    if view.term is not None:
        term = f"term {view.term}"
        parts.append(Part(f"last seen in {term}", theme.dim, rank=PartRank.SUPPORTING, short=term))
    return parts


def card_load_parts(frame: Frame, view: NodeView, theme: ThemeStyles) -> list[Part]:
    """Return the node's load, or nothing if the node has failed: the latest numbers may predate the failure."""
    return [] if view.state in FAILED_STATES else load_parts(frame, view.node, theme)


def _health_of(frame: Frame, node: str) -> tuple[MemberHealth | None, set[Problem]]:
    """Return the node's health, if it is known, and the problems that were found with the node."""
    health = frame.state.health
    member = None if health is None else health.member(node)
    if health is None or member is None:
        return None, set()
    return member, {finding.problem for finding in health.findings if finding.member == member.name}


def has_slow_fsync(frame: Frame, node: str) -> bool:
    _, problems = _health_of(frame, node)
    return Problem.SLOW_FSYNC in problems


def problem_parts(frame: Frame, node: str, theme: ThemeStyles) -> list[Part]:
    """Return what is wrong with a node besides its state, the worst first."""
    member, problems = _health_of(frame, node)
    if member is None:
        return []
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
    if Problem.REPEATED_ERROR in problems:
        parts.append(_repeated_error_part(theme))
    return parts


def _health_parts(frame: Frame, node: str, theme: ThemeStyles) -> list[Part]:
    """Return alarms, replication lag and database size, where reported. In a narrow card, problems are dropped last."""
    member, problems = _health_of(frame, node)
    if member is None:
        return []
    parts = problem_parts(frame, node, theme)

    lag = "" if member.lag_entries is None else f"lag {member.lag_entries:,}"
    if Problem.LAG in problems:
        parts.append(Part(f"▲ {lag}", theme.warn))
    else:
        parts.append(Part(lag, theme.dim, rank=PartRank.SUPPORTING))

    if Problem.QUOTA in problems:
        parts.append(Part(f"▲ db {member.quota_share:.0%} full", theme.warn))
    else:
        db_size = "" if member.db_bytes is None else f"db {format_size(member.db_bytes)}"
        parts.append(Part(db_size, theme.dim, rank=PartRank.SUPPORTING))

    if Problem.SLOW_FSYNC in problems:
        parts.append(Part("▲ slow fsync", theme.warn, short="▲ fsync", short_rank=PartRank.SECONDARY))
    return parts


def _repeated_error_part(theme: ThemeStyles) -> Part:
    return Part("▲ repeats an error", theme.warn, short="▲ errors", short_rank=PartRank.SECONDARY)


def ping_text(view: NodeView) -> str:
    return f"ping {_ping_ms_text(view)}"


def _ping_ms_text(view: NodeView) -> str:
    if view.latency_s is None or view.state in FAILED_STATES:
        return "—"
    return f"{view.latency_s * 1000:.1f} ms"


def cpu_text(frame: Frame, node: str) -> str:
    """Return the node process's CPU use in per cent of a core; empty if it is remote or unknown."""
    sample = frame.state.generator_sample
    cpu = sample.node_cpu.get(node) if sample is not None else None
    return f"cpu {numbers.per_cent(cpu)}" if cpu is not None else ""


def usage_texts(frame: Frame, node: str) -> list[str]:
    """Return the memory and disk space of a node, as far as they are known."""
    usage = frame.state.node_usage.get(node)
    if usage is None:
        return []
    sizes = (("mem", usage.memory_bytes), ("disk", usage.disk_bytes))
    return [f"{name} {steady_size_text(size)}" for name, size in sizes if size is not None]


def steady_size_text(size: int) -> str:
    """Format bytes in whole MB from 10 MB on; decimals would make the card change every second."""
    return format_size(size if size < 10 * MB else round(size / MB) * MB)


def last_fault_part(frame: Frame, node: str, theme: ThemeStyles) -> Part:
    """Return the node's latest fault: as a warning while it is in effect, and for a while as a dim note once it was
    undone. An undo, such as a restart, is recorded as a fault whose kind is not in `ALL_FAULTS`."""
    fault = frame.state.last_fault_by_node.get(node)
    if fault is None:
        return Part("")
    age_s = max(0.0, frame.now - fault.at)
    if fault.kind in ALL_FAULTS:
        glyph = FAULT_GLYPH
        style = f"bold {theme.warn}"
    elif age_s <= UNDONE_FAULT_DISPLAY_S:
        glyph = FAULT_UNDONE_GLYPH
        style = theme.dim
    else:
        return Part("")

    text = f"{glyph} {PAST_TENSE[fault.kind]}"
    amount = format_amount(fault.kind, fault.amount)
    if fault.kind is FaultKind.PARTITION:
        text += f" from {frame.state.names(fault.peer)}"
    elif amount:
        text += f" {amount}"
    if fault.by != BY_OTHERS:
        text += f" by {clean(fault.by, 20)}"
    text += f" {numbers.minutes_and_seconds(age_s)} ago"
    short_word = "losing" if fault.kind is FaultKind.LOSE else PAST_TENSE[fault.kind]
    return Part(text, style, rank=PartRank.SUPPORTING, short=f"{glyph} {short_word}")


def metrics_line(
    history: MetricsHistory, node: str, now: float, width: int, theme: ThemeStyles, *, without_fsync: bool = False
) -> Content | None:
    """Return the node's own recent metrics, or why it has none; None if there is nothing to say.

    ``without_fsync`` is for a card that warns of slow fsyncs. It does so by a minute's p99, which the mean of the
    last seconds would seem to contradict."""
    latest = history.latest(node)
    if latest is None:
        return None
    if latest.detail:
        return Content.assemble((fit(f"no metrics: {clean(latest.detail, 80)}", width), theme.dim))
    if not history.is_fresh(node, now):
        return None

    activity = history.current(node, now)
    is_apply_fast = (activity.applies.mean_ms or 0.0) < _NOTABLE_APPLY_MS
    apply_rank = PartRank.SUPPORTING if is_apply_fast else PartRank.SECONDARY
    parts = [
        _durations_part("heartbeat", activity.heartbeats, theme, rank=PartRank.ESSENTIAL),
        _durations_part("apply", activity.applies, theme, rank=apply_rank),
    ]
    if not without_fsync or activity.flushes.slowest_over_ms >= SLOW_MS:
        parts.append(_durations_part("fsync", activity.flushes, theme, rank=PartRank.SECONDARY))
    if activity.pending:
        parts.append(Part(f"{activity.pending} pending", theme.dim, rank=PartRank.EXTRA))
    if activity.to_candidate:
        campaigns = numbers.counted(activity.to_candidate, "campaign", grouped=False)
        parts.append(Part(campaigns, theme.text, rank=PartRank.PRIMARY))
    if activity.pre_votes:
        pre_votes = numbers.counted(activity.pre_votes, "pre-vote", grouped=False)
        parts.append(Part(pre_votes, theme.dim, rank=PartRank.CONTEXT))
    if activity.deleted_bytes:
        parts.append(Part("log compaction", theme.dim, rank=PartRank.SUPPORTING))
    if activity.slow_applies:
        slow_applies = numbers.counted(activity.slow_applies, "slow apply", plural="slow applies", grouped=False)
        parts.append(Part(f"{slow_applies} so far", theme.text, rank=PartRank.SECONDARY))
    if not any(part.text for part in parts):
        return None
    return fit_line(width, parts, gap=" · ")


def _durations_part(name: str, durations: Durations, theme: ThemeStyles, *, rank: PartRank) -> Part:
    """Return the mean at this ``rank`` or, if some were slow, the peak as an essential warning."""
    if durations.mean_ms is None:
        return Part("")
    # A histogram tells only the range in which the slowest duration lies. We warn by the lower end of that range.
    if durations.slowest_over_ms < SLOW_MS:
        mean = mean_text(durations.mean_ms)
        return Part(f"{name} {mean}", theme.dim, rank=rank)
    if durations.p99_ms is None:
        return Part(f"▲ {name} over {numbers.short_milliseconds(durations.slowest_over_ms)}", theme.warn)
    return Part(f"▲ {name} p99 {numbers.short_milliseconds(durations.p99_ms)}", theme.warn)


def mean_text(mean_ms: float) -> str:
    return numbers.short_milliseconds(mean_ms) if mean_ms >= 0.05 else "<0.1 ms"
