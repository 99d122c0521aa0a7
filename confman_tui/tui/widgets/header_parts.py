"""The pieces of the header's text: write status, leader, activity, load generator and cluster settings.

`header.Header` puts them into lines for each frame. Most are `Part`s, whose rank says how soon a narrow terminal
shortens or drops them. A *badge* is a part on a coloured background.
"""

from dataclasses import replace

from confman_tui.clients.failure_causes import REFUSAL_CAUSES
from confman_tui.clients.node_names import short_names
from confman_tui.cluster.downtime.part_lists import main_reason
from confman_tui.cluster.states import (
    ALARMING_STATES,
    NO_NODE_RESPONDS,
    ONLY_ERRORS,
    STATE_TEXT,
    UNREACHABLE_STATES,
    ClusterView,
    NodeState,
    NodeView,
)
from confman_tui.core.sizes import KB, format_size
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.core.tiers import DEFAULT_TIER
from confman_tui.measurement.bottleneck import CPU_LIMIT
from confman_tui.measurement.sample import SecondSample
from confman_tui.measurement.saturation import GeneratorLimit, bottleneck_of_second, exceeded_limit
from confman_tui.presentation.tables.result_notes import read_routing_text
from confman_tui.results.timeline.watch_summary import WatchSummary
from confman_tui.session.events import ConfigurationChanged, Phase
from confman_tui.settings.options.demo import timeout_range_text, timing_text
from confman_tui.settings.options.run_parameters import NextRuns
from confman_tui.tui.charts.palette import STATE_GLYPHS
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.keys.table import shown_key
from confman_tui.tui.state.frame import Frame, ReplayPosition
from confman_tui.tui.state.rows import Row
from confman_tui.tui.state.ui_state import UiState
from confman_tui.tui.text import Part, PartRank, clean, fit
from confman_tui.tui.time_series.store import LOAD_PHASES

TUI_LAG_LIMIT_S = 0.1
"""From this event-loop lag on, the header says that the TUI, not the cluster, is slow."""
MAX_ACK_AGE_S = 1.5
"""Writes count as succeeding if the last acknowledgement is younger than this."""
_MAX_ACK_AGE_WITHOUT_LEADER_S = 0.1
"""While no leader is known, writes count as waiting once the last acknowledgement is older than this."""
_TERSE_SETTINGS_WIDTH = 30
_OVERDUE_AFTER_S = 1.0
"""A run that goes on for this long after its time is up is waiting for its last requests."""

_PHASE_LABELS = {
    Phase.STARTING: "starting the nodes",
    Phase.FINDING: "looking for the cluster",
    Phase.GATHERING: "waiting for workers",
    Phase.OFFLINE: "no cluster",
    Phase.SEEDING: "seeding",
    Phase.WARMING: "warming new nodes",
    Phase.IDLE: "idle",
    Phase.WAITING: "waiting for a leader",
    Phase.RUNNING: "running",
    Phase.STOPPING: "stopping",
    Phase.ROUNDS: "drill",
    Phase.VERIFYING: "checking acknowledged writes",
    Phase.CLEANING: "cleaning up",
    Phase.CLOSED: "closed",
}
_PROGRESS_UNITS = {
    Phase.SEEDING: "keys",
    Phase.WARMING: "requests",
    Phase.VERIFYING: "keys",
    Phase.GATHERING: "workers",
    Phase.FINDING: "s",
    Phase.WAITING: "s",
}


def _why_nothing_is_known(view: ClusterView) -> str:
    return ONLY_ERRORS if view.has_only_errors else "unreachable from here"


def _badge(text: str, color: str, theme: ThemeStyles, *, short: str = "") -> Part:
    return Part(f" {text} ", theme.badge(color), short=short and f" {short} ", short_rank=PartRank.CONTEXT)


def writes_badge(frame: Frame, theme: ThemeStyles) -> Part:
    """Return the coloured label that says whether writes succeed, stall or are down, or that nothing writes."""
    state = frame.state
    now = frame.now
    if state.running_scenario is None and (badge := _restart_badge(frame, theme)) is not None:
        return badge
    if state.open_downtime is not None:
        reason = main_reason(state.open_downtime.parts[-1:], state.open_downtime.reason)
        why = f": writes {reason.kind}" if reason is not None and reason.had_leader else ""
        return _badge(f"✕ WRITE DOWNTIME{why}", theme.alarm, theme, short="✕ DOWNTIME")
    sample = frame.live_sample
    if sample is not None and sample.still_stalled:
        users = counted(sample.still_stalled, "user")
        return _badge(f"▲ client stall · {users}", theme.warn, theme, short="▲ stall")
    if state.last_ack is None or now - state.last_ack > MAX_ACK_AGE_S:
        if sample is not None and not REFUSAL_CAUSES.isdisjoint(sample.failed):
            return _badge("▲ requests throttled or denied", theme.warn, theme, short="▲ refused")
        # nothing writes, and a probe would take capacity from the run's reads
        return _reads_badge(sample, theme) or _no_writes_badge(state, theme)
    if state.view is not None and state.view.leader is None and now - state.last_ack > _MAX_ACK_AGE_WITHOUT_LEADER_S:
        # too short yet to count as write downtime
        return _badge("▲ writes wait for a leader", theme.warn, theme, short="▲ writes wait")
    if state.running_scenario is None and state.phase is not Phase.WARMING:
        return _badge("● writes succeed (idle check)", theme.good, theme, short="● writes succeed")
    return _badge("● writes succeed", theme.good, theme)


def _no_writes_badge(state: UiState, theme: ThemeStyles) -> Part:
    if state.phase is Phase.IDLE and state.config is not None and state.config.is_idle_check_resting:
        return _badge("○ writes not checked (audit trail)", theme.dim, theme, short="○ writes not checked")
    return _badge("○ no write traffic", theme.dim, theme)


def _restart_badge(frame: Frame, theme: ThemeStyles) -> Part | None:
    """Return the label for nodes that are all away, or only starting, which is no write downtime between runs."""
    state = frame.state
    if state.view is not None and state.view.is_away:
        return _badge(f"▲ {NO_NODE_RESPONDS}", theme.warn, theme)
    downtime = state.open_downtime
    if downtime is not None and frame.history.timeline.is_in_restart_between_runs(downtime.start, frame.now):
        return _badge("○ the cluster is starting", theme.dim, theme, short="○ starting")
    return None


def _reads_badge(sample: SecondSample | None, theme: ThemeStyles) -> Part | None:
    if sample is None or not (sample.reads_ok or sample.reads_failed):
        return None
    if not sample.reads_ok:
        return _badge("✕ ALL READS FAIL", theme.alarm, theme)
    return _badge("● reads succeed", theme.good, theme)


def leader_badge(summary: WatchSummary, frame: Frame, theme: ThemeStyles) -> Part:
    """Return the leader's badge for read-only monitoring, where it takes the place of `writes_badge`.

    Not seeing a leader does not prove that there is none. So the alarm "NO LEADER" comes after the cases in which the
    cluster may be fine:

    - A majority throttles or denies the polls.
    - All nodes refuse connections, as when a tunnel has closed, or no member responds.
    - The leader is silent: under heavy load, a poll of n1 may time out although n1 still leads. That doubt does not
      apply if this program has itself ended or paused every node.
    - The leader may be a member that is not among ``--nodes``.
    """
    view = summary.view
    state = frame.state
    if view is None:
        return _badge("○ polling the nodes", theme.dim, theme)
    if view.majority_refuses:
        return _badge("▲ leader unknown: polls are refused", theme.warn, theme, short="▲ polls refused")
    if view.is_away:
        return _badge(f"▲ {NO_NODE_RESPONDS}", theme.warn, theme)
    if view.leader is None and view.blindness is not None and not view.member_lacks_leader:
        return _badge(f"▲ leader unknown: {_why_nothing_is_known(view)}", theme.warn, theme, short="▲ leader unknown")
    if view.silent_leader is not None and not view.is_powered_off:
        name = state.names(view.silent_leader)
        return _badge(f"▲ no status from leader {name}", theme.warn, theme, short="▲ leader unknown")
    if unlisted := _why_leader_is_unknown(view, state):
        return _badge(f"▲ {unlisted}", theme.warn, theme, short="▲ leader not listed")
    if view.leader is None:
        seconds = numbers.short_seconds(summary.current_leaderless_s(frame.now))
        text = f"✕ NO LEADER for {seconds} ({no_leader_reason(view, state)})"
        return _badge(text, theme.alarm, theme, short="✕ NO LEADER")
    name = state.names(view.leader)
    term = "" if view.term is None else f", term {view.term}"
    return _badge(f"★ {name} leads{term}", theme.good, theme, short=f"★ {name} leads")


def election_counts(summary: WatchSummary, theme: ThemeStyles) -> Part:
    """Return the number of elections by cause, and the longest time without a leader."""
    counts = summary.counts_by_cause_label
    total = sum(counts.values())
    causes = ", ".join(f"{count} {cause}" for cause, count in counts.items())
    if not total:
        return Part("")
    text = numbers.counted(total, "election", grouped=False)
    full_text = f"{text}: {causes} · longest without a leader {numbers.short_seconds(summary.longest_leaderless_s)}"
    return Part(full_text, theme.text, rank=PartRank.PRIMARY, short=text)


def _leader_part(text: str, style: str, *, short: str = "") -> Part:
    return Part(text, style, rank=PartRank.PRIMARY, short=short, short_rank=PartRank.CONTEXT)


def leader_status(state: UiState, theme: ThemeStyles) -> Part:
    """Return who leads, or why no leader is known. It is shown beside `writes_badge`.

    "no leader" comes after the cases in which there may be a leader that we can't see. `leader_badge` lists them.
    """
    view = state.view
    if view is None:
        return Part("")
    if view.majority_refuses:
        return _leader_part("leader unknown: polls are refused", theme.warn, short="polls refused")
    if view.leader is not None:
        term = f", term {view.term}" if view.term is not None else ""
        name = state.names(view.leader)
        return _leader_part(f"★ {name} leads{term}", theme.strong, short=f"★ {name}")
    if view.is_away:
        return _leader_part("leader unknown", theme.warn)
    if view.blindness is not None and not view.member_lacks_leader:
        return _leader_part(f"leader unknown: {_why_nothing_is_known(view)}", theme.warn, short="leader unknown")
    if view.silent_leader is not None and not view.is_powered_off:
        name = state.names(view.silent_leader)
        return _leader_part(f"no status from leader {name}", theme.warn, short="leader unknown")
    if unlisted := _why_leader_is_unknown(view, state):
        return _leader_part(unlisted, f"bold {theme.warn}", short="leader not listed")
    reason = no_leader_reason(view, state)
    return _leader_part(f"no leader ({reason})", f"bold {theme.alarm}", short="no leader")


def failed_node_views(state: UiState) -> list[NodeView]:
    return [node for node in state.view.present if node.state in ALARMING_STATES] if state.view else []


def failed_nodes(frame: Frame, theme: ThemeStyles) -> list[Part]:
    """Return the nodes that are down or otherwise failed now, for as long as that lasts."""
    state = frame.state
    failed = failed_node_views(state)
    if not failed or state.is_offline:
        return []
    text = "  ".join(f"{STATE_GLYPHS[node.state]} {state.names(node.node)} {STATE_TEXT[node.state]}" for node in failed)
    short = "" if len(failed) == 1 else f"✕ {len(failed)} nodes failed"
    return [Part(text, f"bold {theme.alarm}", rank=PartRank.SECONDARY, short=short, short_rank=PartRank.EXTRA)]


def unlisted_leader_text(leader: str, state: UiState) -> str:
    name = short_names((*state.names.by_url, leader))[leader]
    return f"leader {clean(name, 60)} is not among --nodes"


def _why_leader_is_unknown(view: ClusterView, state: UiState) -> str:
    """Return a text if no endpoint leads, but a member without one may; else ""."""
    if view.unconfigured_leader is not None:
        return unlisted_leader_text(view.unconfigured_leader, state)
    is_unknown = view.leader is None and state.health is not None and state.health.why_unknown
    return "no node among --nodes leads" if is_unknown else ""


def no_leader_reason(view: ClusterView, state: UiState) -> str:
    term = f"term {view.term}" if view.term is not None else "term unknown"
    away = [node for node in view.nodes if node.state in UNREACHABLE_STATES]
    membership = view.membership
    if away and len(membership.voters) - membership.votes(node.node for node in away) < membership.quorum:
        listed = name_list(state.names(node.node) for node in away)
        return f"{term}, no quorum: {listed} unreachable"
    elected = next((node for node in view.nodes if node.state is NodeState.ELECTED), None)
    if elected is not None:
        return f"{term}, {state.names(elected.node)} {STATE_TEXT[NodeState.ELECTED]}"
    reachable = (node for node in view.nodes if node.state not in UNREACHABLE_STATES)
    if all(node.state is NodeState.FOLLOWER_OF_DEAD for node in reachable):
        return term  # nobody has noticed, so nobody is electing
    return f"{term}, electing"


def _progress_bar(share: float, line_width: int) -> str:
    return numbers.progress_bar(share, width=16 if line_width >= 100 else 8)


def _phase_progress_parts(frame: Frame, theme: ThemeStyles, width: int, *, bar_rank: PartRank) -> list[Part]:
    """Return a progress bar with its counts or, if the total is unknown, the time that the phase has taken."""
    state = frame.state
    parts = []
    progress = state.progress
    if progress is not None and progress.total > 0:
        unit = _PROGRESS_UNITS.get(progress.activity, "")
        parts.append(Part(_progress_bar(progress.done / progress.total, width), theme.accent, rank=bar_rank))
        done = f"{numbers.count(progress.done)}/{numbers.count(progress.total)} {unit}".rstrip()
        parts.append(Part(done, theme.text, rank=PartRank.SUPPORTING))
        if progress.rate > 0 and progress.activity not in (Phase.FINDING, Phase.WAITING):
            parts.append(Part(f"{numbers.rate(progress.rate)}/s", theme.text, rank=PartRank.FINE_DETAIL))
        if progress.left_s is not None:
            left = numbers.minutes_and_seconds(progress.left_s + 0.5)
            parts.append(Part(f"{left} left", theme.text, rank=PartRank.DETAIL))
    else:
        parts.append(Part(numbers.minutes_and_seconds(frame.now - state.phase_since), theme.text, rank=PartRank.DETAIL))
        if state.phase_detail:
            parts.append(Part(clean(state.phase_detail, 120), theme.dim, rank=PartRank.DIAGNOSTIC))
    return parts


def activity_parts(frame: Frame, theme: ThemeStyles, width: int) -> list[Part]:
    """Return pieces that show what the session is doing, its progress if known, and the key that stops it.

    A scenario's run has a progress of its own. A feature's load is a run too, but the feature words its progress. Any
    other busy phase, such as seeding, shows its counts or its elapsed time.
    """
    state = frame.state
    if frame.quit_started_at is not None:
        return _quitting_parts(frame, frame.now - frame.quit_started_at, theme, width)
    row = None if state.feature_with_row(state.running_row) else state.running_row
    if row is not None and row.start_event is not None and state.phase in (Phase.RUNNING, Phase.STOPPING):
        return _run_progress_parts(frame, row, theme, width)
    word = _PHASE_LABELS[state.phase]
    if state.phase is Phase.ROUNDS:
        word = ", ".join(filter(None, (word, *(feature.progress_text() for feature in state.features.values()))))
    if state.phase is Phase.ROUNDS and state.rate is not None:
        word += f" at {numbers.format_target_rate(state.rate)}"
    if state.phase in (Phase.IDLE, Phase.CLOSED):
        return [Part(word, theme.dim, rank=PartRank.SUPPORTING)]
    if state.phase is Phase.OFFLINE:
        # If no node responds, the left side of the same line says so already.
        return [] if state.is_unreachable else [Part("offline", f"bold {theme.alarm}", rank=PartRank.PRIMARY)]
    parts = [Part(f"▸ {word}", f"bold {theme.accent}", rank=PartRank.PRIMARY)]
    parts += _phase_progress_parts(frame, theme, width, bar_rank=PartRank.EXTRA)
    parts += _next_scenario_parts(state, theme)
    if not state.is_replay:
        # While a requested run waits for the seeding (its `after` is empty), the stop key cancels that run.
        does = "cancels" if state.deferred_run is not None and not state.deferred_run.after else "stops"
        parts.append(Part(f"{shown_key('stop', state.keymap)} {does} it", theme.dim, rank=PartRank.HINT))
    return parts


def _quitting_parts(frame: Frame, elapsed_s: float, theme: ThemeStyles, width: int) -> list[Part]:
    state = frame.state
    word = {Phase.IDLE: "stopping", Phase.VERIFYING: "checking"}.get(state.phase, _PHASE_LABELS[state.phase])
    doing = "ending the session" if state.ends_only_session else "quitting"
    parts = [Part(f"{doing}: {word}", f"bold {theme.warn}", rank=PartRank.PRIMARY, short=doing)]
    if state.phase in (Phase.VERIFYING, Phase.WAITING, Phase.CLEANING):
        parts += _phase_progress_parts(frame, theme, width, bar_rank=PartRank.SECONDARY)
    else:
        parts.append(Part(numbers.short_seconds(elapsed_s), theme.text, rank=PartRank.SUPPORTING))
    if state.has_checks_to_skip:
        hint = f"{shown_key('stop', state.keymap)} skips the checks"
        return [*parts, Part(hint, theme.dim, rank=PartRank.FINE_DIAGNOSTIC)]
    return [*parts, Part(f"{shown_key('quit', state.keymap)} quits at once", theme.dim, rank=PartRank.DETAIL)]


def _next_scenario_parts(state: UiState, theme: ThemeStyles) -> list[Part]:
    if not state.pending_scenarios:
        return []
    name = state.pending_scenarios[0]
    row = state.rows.get(name)
    following = f"next: {clean(name if row is None else row.next_name, 40)}"
    more = f" and {len(state.pending_scenarios) - 1} more" if len(state.pending_scenarios) > 1 else ""
    return [Part(following + more, theme.text, rank=PartRank.CONTEXT, short=following)]


def _run_progress_parts(frame: Frame, row: Row, theme: ThemeStyles, width: int) -> list[Part]:
    """Return the running scenario's name, progress and settings.

    The warm-up and the measurement each have their own bar and clock: 7 s into a run with 5 s of warm-up and 30 s of
    measurement, the clock has 2 of 30 s. A run that ends after a number of requests counts those instead. A run without
    a planned end has no bar. When the time is up, the clock stops at the planned length. If requests are still in
    flight a second later, the text says that the run is stopping, and how many it waits for.
    """
    state = frame.state
    assert row.start_event is not None
    elapsed = row.elapsed_s(frame.now)
    planned = row.start_event.duration_s
    parts = [Part(f"▸ {row.name}", f"bold {theme.accent}", rank=PartRank.PRIMARY)]
    if position := state.batch.position(row.scenario.name):
        parts.append(Part(position, theme.accent, rank=PartRank.SECONDARY))
    is_warming_up = elapsed < row.start_event.warmup_s
    if is_warming_up:
        parts.append(Part("warming up", theme.warn, rank=PartRank.SUPPORTING))
        planned = row.start_event.warmup_s
    else:
        elapsed -= row.start_event.warmup_s
    clock = numbers.minutes_and_seconds(elapsed)
    is_overdue = False
    if row.start_event.count is not None and not is_warming_up:
        share = row.start_event.share_done(elapsed, row.counted)
        parts.append(Part(_progress_bar(share, width), theme.accent, rank=PartRank.EXTRA))
        clock = f"{row.counted:,} of {row.start_event.count:,}"
    elif planned:
        is_overdue = elapsed > planned + _OVERDUE_AFTER_S
        elapsed = min(elapsed, planned)
        parts.append(Part(_progress_bar(elapsed / planned, width), theme.accent, rank=PartRank.EXTRA))
        clock = f"{numbers.minutes_and_seconds(elapsed)}/{numbers.minutes_and_seconds(planned)}"
    parts.append(Part(clock, theme.text, rank=PartRank.SUPPORTING))
    warning = f"bold {theme.warn}"
    if state.rate is not None:
        parts.append(Part(numbers.format_target_rate(state.rate), theme.text, rank=PartRank.CONTEXT))
        if state.sample is not None and state.sample.not_started:
            parts.append(Part(f"{numbers.count(state.sample.not_started)} waiting", warning, rank=PartRank.CONTEXT))
    in_flight = 0 if frame.live_sample is None else frame.live_sample.in_flight
    if state.phase is Phase.STOPPING or (is_overdue and in_flight):
        text = f"stopping, {in_flight} in flight" if in_flight else "stopping"
        parts.append(Part(text, warning, rank=PartRank.SECONDARY, short="stopping", short_rank=PartRank.CONTEXT))
    parts += _next_scenario_parts(state, theme)
    if row.start_event.step:
        parts.append(Part(clean(row.start_event.step, 60), theme.dim, rank=PartRank.DETAIL))
    if text := read_routing_text(row.start_event.reads):
        parts.append(Part(text, theme.dim, rank=PartRank.DETAIL))
    if row.start_event.runs > 1:
        parts.append(Part(f"run {row.start_event.run} of {row.start_event.runs}", theme.dim, rank=PartRank.DETAIL))
    return parts


def generator_status(frame: Frame, theme: ThemeStyles) -> list[Part]:
    """Return what limits the load on this machine. Of three signs, the strongest is shown:

    1. The run has been limited for some seconds. This gets a badge, with the reason and any advice.
    2. Only the last second had a bottleneck.
    3. The machine's CPU is full, although the last second shows no bottleneck of the load.

    Without any of these, only a verbose dashboard shows something: the generator's diagnostics.
    """
    sample = frame.live_sample
    limit = frame.state.generator_bound if frame.state.phase in LOAD_PHASES else None
    used = frame.state.generator_sample
    if limit is not None:
        label = limit.bottleneck.label
        badge = _badge(f"▲ {label} for {limit.seconds} s", theme.warn, theme, short=f"▲ {label}")
        parts = [
            replace(badge, rank=PartRank.SECONDARY),
            Part(clean(limit.reason, 160), theme.warn, rank=PartRank.FINE_DETAIL, short=_overload_reason(frame)),
        ]
        if limit.advice:
            parts.append(Part(f"try {clean(limit.advice, 80)}", f"bold {theme.warn}", rank=PartRank.HINT))
        return parts
    if sample is not None and (bottleneck := bottleneck_of_second(sample, used)) is not None:
        return [
            Part(f"● {bottleneck.label}", theme.warn, rank=PartRank.CONTEXT),
            Part(_overload_reason(frame), theme.warn, rank=PartRank.FINE_DETAIL),
        ]
    machine = None if sample is None or used is None else used.usable_cpu
    if machine is not None and machine.filled_by is not None:
        return [
            Part(f"● {machine.filled_by.label}", theme.warn, rank=PartRank.CONTEXT),
            Part(machine.users_text, theme.warn, rank=PartRank.FINE_DETAIL),
        ]
    return _generator_diagnostics(frame, theme) if frame.state.verbose else []


def _generator_diagnostics(frame: Frame, theme: ThemeStyles) -> list[Part]:
    sample = frame.live_sample
    if frame.tui_lag_s >= TUI_LAG_LIMIT_S:
        text = f"generator ● ok, dashboard lag {frame.tui_lag_s * 1000:.0f} ms"
        return [Part(text, theme.warn, rank=PartRank.CONTEXT)]
    ok = "generator ● ok"
    parts = [Part(f"load {ok}", theme.good, rank=PartRank.CONTEXT, short=ok, short_rank=PartRank.FINE_DETAIL)]
    if sample is not None:
        parts.append(Part(f"cpu {numbers.per_cent(_busiest_cpu(sample))}", theme.dim, rank=PartRank.HINT))
    lag = max(sample.hub_lag_s if sample is not None else frame.state.event_loop_lag_s, frame.tui_lag_s)
    parts.append(Part(f"event-loop lag {lag * 1000:.1f} ms", theme.dim, rank=PartRank.DIAGNOSTIC))
    if sample is not None:
        oldest = f", oldest {numbers.short_seconds(sample.oldest_in_flight_s)}" if sample.in_flight else ""
        in_flight = f"{numbers.count(sample.in_flight)} in flight{oldest}"
        parts.append(Part(in_flight, theme.dim, rank=PartRank.FINE_DIAGNOSTIC))
    return parts


def _busiest_cpu(sample: SecondSample) -> float:
    """Return the CPU use of the busiest load thread or worker, as a share of one core."""
    return max(sample.engine_cpu, *sample.worker_cpu.values(), 0.0)


def _overload_reason(frame: Frame) -> str:
    sample = frame.state.sample
    if sample is None:
        return ""
    if exceeded_limit(sample) is GeneratorLimit.LAG:
        return f"event-loop lag {sample.hub_lag_s * 1000:.0f} ms"
    cpu = _busiest_cpu(sample)
    return f"cpu {numbers.per_cent(cpu)}" if cpu > CPU_LIMIT else "no free core"


def polling_interval(state: UiState, theme: ThemeStyles) -> list[Part]:
    mode = state.polling_mode
    if mode is None or not (mode.alert or state.verbose):
        return []
    every = numbers.short_interval(mode.pace.poll_interval_s(mode.alert))
    text = f"polling every {every}"
    return [Part(text, theme.dim, rank=PartRank.FINE_DETAIL if mode.alert else PartRank.FILLER)]


def replay_badge(position: ReplayPosition, theme: ThemeStyles) -> Part:
    place = f"{numbers.minutes_and_seconds(position.position_s)} of {numbers.minutes_and_seconds(position.length_s)}"
    speed = f"{position.speed:g} ×"
    glyph, word = ("■", "ended") if position.ended else ("‖", f"paused, {speed}") if position.paused else ("▶", speed)
    return _badge(f"{glyph} REPLAY {place} · {word}", theme.accent, theme, short=f"{glyph} REPLAY {place}")


def _chosen_parameter_texts(config: NextRuns) -> list[str]:
    changed = []
    if config.label:  # first, since a forgotten label makes the runs of two builds count as repeats
        changed.append(f"label {fit(clean(config.label), 20)}")
    if config.users is not None:
        changed.append(numbers.counted(config.users, "user", grouped=False))
    if config.rate_steps:
        changed.append(f"{','.join(map(str, config.rate_steps))}/s")
    elif config.rate is not None:
        changed.append(numbers.format_target_rate(config.rate))
    if config.user_steps:
        changed.append(f"{','.join(map(str, config.user_steps))} users")
    if config.payload_steps:
        changed.append(",".join(format_size(size).replace(" ", "") for size in config.payload_steps))
    if config.count is not None:
        changed.append(numbers.counted(config.count, "request"))
    if config.duration_s is not None:
        changed.append(f"{config.duration_s:g} s")
    if config.warmup_s:
        changed.append(f"warm-up {config.warmup_s:g} s")
    if config.repeat > 1:
        changed.append(f"{config.repeat} runs")
    if text := read_routing_text(config.reads):
        changed.append(text)
    if config.routing:
        changed.append(f"routing {config.routing}")
    if config.request_timeout_s is not None:
        changed.append(f"timeout {config.request_timeout_s:g} s")
    return changed


def _data_part(config: ConfigurationChanged, theme: ThemeStyles) -> Part:
    size = format_size(config.payload_bytes)
    keys = numbers.count(config.namespaces * config.keys_per_namespace)
    text = f"tier {config.tier}: seeds {keys} keys · {size}"
    return Part(text, theme.text, rank=PartRank.EXTRA, short=f"tier {config.tier} · {size}", short_rank=PartRank.HINT)


def _cluster_kind_part(config: ConfigurationChanged, theme: ThemeStyles) -> Part:
    if config.launch:
        text = f"launched from {clean(config.launch, 40)}"
        return Part(text, theme.dim, rank=PartRank.SECONDARY, short="launched", short_rank=PartRank.FINE_DETAIL)
    if config.demo:
        text = "demo cluster, fsync" if config.fsync else "demo cluster"
        return Part(text, theme.dim, rank=PartRank.SECONDARY, short="demo", short_rank=PartRank.FINE_DETAIL)
    return Part(numbers.counted(len(config.nodes), "node"), theme.dim, rank=PartRank.FINE_DETAIL)


def cluster_summary(state: UiState, theme: ThemeStyles) -> list[Part]:
    """Return pieces that describe the cluster, its seeded data, and the settings of the next runs."""
    config = state.config
    if config is None:
        return []
    endpoint = clean(config.entry, 60)
    address = endpoint.removeprefix("http://")
    parts = [
        Part(clean(config.system, 40), theme.text, rank=PartRank.SECONDARY),
        Part(endpoint, theme.text, rank=PartRank.SUPPORTING, short=address, short_rank=PartRank.FINE_DETAIL),
    ]
    if config.insecure:
        parts.append(Part("insecure: certificates not checked", theme.alarm, rank=PartRank.CONTEXT, short="insecure"))
    parts.append(_cluster_kind_part(config, theme))
    if config.rtt_ms:
        parts.append(Part(f"RTT {config.rtt_ms} ms", theme.text, rank=PartRank.PRIMARY))
    if timing := timing_text(config.election_timeout_ms, config.heartbeat_ms):
        timeout = timeout_range_text(config.election_timeout_ms)
        short = timeout and f"timeout {timeout} ms"
        parts.append(Part(timing, theme.dim, rank=PartRank.FINE_DETAIL, short=short, short_rank=PartRank.DIAGNOSTIC))
    if state.watch_summary is not None or state.is_step_of_runner:
        return parts
    if state.verbose or config.tier != DEFAULT_TIER or config.payload_bytes != KB:
        parts.append(_data_part(config, theme))
    if changed := _chosen_parameter_texts(config):
        # a setting that changes every result outlasts the address, which the user has given
        text = f"next runs: {', '.join(changed)}"
        terse = (fit(f"next: {', '.join(changed)}", _TERSE_SETTINGS_WIDTH),)
        parts.append(Part(text, theme.text, rank=PartRank.SECONDARY, terse=terse))
    return parts
