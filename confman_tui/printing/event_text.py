"""Chooses the log line of an event, for the TUI and headless runs. The TUI sanitizes any server text in it."""

from collections.abc import Collection

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.restarts.model import restart_text
from confman_tui.core.text import numbers
from confman_tui.printing.cluster_lines import (
    cluster_change_line,
    diagnosed_downtime_line,
    downtime_line,
    election_progress_line,
    later_finding_line,
    node_recovery_line,
    revised_downtime_line,
)
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.printing.health_lines import health_line
from confman_tui.printing.run_lines import check_line, run_event_line
from confman_tui.results.timeline.incident_text import fault_text, unobserved_text
from confman_tui.session.events import (
    ClusterRestarted,
    DowntimeDiagnosed,
    ElectionEventsAdded,
    ElectionMeasured,
    Event,
    FactObserved,
    FaultCaused,
    HealthChanged,
    LeftoversFound,
    Level,
    NoticeGiven,
    Phase,
    PhaseChanged,
    ReturnMeasured,
    TimeNotObserved,
    WindowClosed,
    WindowRevised,
)


def log_line_of(
    event: Event, names: NodeNames, logged_election_starts: Collection[float], now: float
) -> EventLine | None:
    """Return the event's log line; None for samples, progress and periodic readings. ``logged_election_starts`` has the
    start times of the elections already logged. ``now`` is the timestamp for events that have none."""
    match event:
        case FactObserved(fact) if fact.is_presumed:
            return None  # the failed poll has a line of its own
        case FactObserved(fact):
            return cluster_change_line(fact, names)
        case HealthChanged():
            return health_line(event, names)
        case FaultCaused(fault):
            return EventLine(fault.at, "⚑", fault_text(fault, names), Topic.FAULTS, Level.WARNING)
        case WindowClosed(window) if window.end is not None:
            return downtime_line(window, window.end, outlasted_load=event.outlasted_load)
        case WindowRevised():
            return revised_downtime_line(event, now)
        case DowntimeDiagnosed(changes_causes=True):
            return diagnosed_downtime_line(event, names, now)
        case TimeNotObserved(gap):
            return EventLine(gap.end or gap.start, "▲", unobserved_text(gap, names), Topic.CLUSTER, Level.WARNING)
        case ClusterRestarted(restart) if restart.settled_at is None:
            level = Level.INFO if restart.is_between_runs else Level.WARNING
            return EventLine(restart.back_at, "↻", restart_text(restart.away_s), Topic.CLUSTER, level)
        case ElectionMeasured():
            return election_progress_line(event, names, logged_election_starts, now)
        case ElectionEventsAdded(election, changes_explanation=True) if not election.stalled:
            return later_finding_line(election, names, now)
        case ReturnMeasured(recovery):
            return node_recovery_line(recovery, names)
        case _:
            return check_line(event, names, now) or _notice_line(event, now) or run_event_line(event, names, now)


def _notice_line(event: Event, now: float) -> EventLine | None:
    match event:
        case NoticeGiven():
            glyph = {Level.INFO: "·", Level.WARNING: "▲", Level.ERROR: "✗"}[event.level]
            topic = Topic.RUNS if event.level is Level.INFO else Topic.PROBLEMS
            return EventLine(event.at, glyph, event.text, topic, event.level)
        case PhaseChanged(phase=Phase.WARMING):
            return EventLine(event.at, "▸", f"{event.phase}: {event.detail}", Topic.RUNS)
        case PhaseChanged(phase=Phase.OFFLINE):
            return EventLine(event.at, "✗", event.detail or "no cluster", Topic.PROBLEMS, Level.ERROR)
        case LeftoversFound(namespaces) if namespaces:
            some = numbers.counted(len(namespaces), "namespace", grouped=False)
            return EventLine(now, "▲", f"leftovers of an earlier run: {some}", Topic.RUNS, Level.WARNING)
        case _:
            return None
