"""The event log's lines on nodes, elections, write downtime and recoveries."""

from collections.abc import Collection

from confman_tui.checks.client_stall import stall_around
from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.part_lists import main_reason, parts_text, parts_text_with_advice
from confman_tui.cluster.downtime.write_window import WriteWindow
from confman_tui.cluster.states import Fact, FactKind
from confman_tui.core.text import numbers
from confman_tui.elections.diagnosis.causes import DiagnosedCause
from confman_tui.elections.election import Election, ElectionCause
from confman_tui.elections.record.downtime import DIAGNOSED_DOWNTIME_S
from confman_tui.elections.text.explanation import explanation_text
from confman_tui.elections.text.of_diagnosis import unusual_lines_text
from confman_tui.faults.node_recovery import NodeRecovery
from confman_tui.printing.event_line import EventLine, Topic
from confman_tui.results.timeline.incident_text import (
    downtime_diagnosis_text,
    election_text,
    recovery_impact_text,
    recovery_steps_text,
    recovery_verb,
    where_writes_stalled_text,
)
from confman_tui.results.timeline.run_timeline import shown_elected_at
from confman_tui.session.events import DowntimeDiagnosed, ElectionMeasured, Level, WindowRevised


def cluster_change_line(fact: Fact, names: NodeNames) -> EventLine:
    saved_detail = names.in_quoted_text(fact.detail)
    if fact.kind.changes_membership:
        return EventLine(fact.at, "±", saved_detail, Topic.CLUSTER, Level.INFO)
    node = names(fact.node)
    term = f", term {fact.term}" if fact.term is not None else ""
    detail = f" ({saved_detail})" if saved_detail else ""
    news = Level.INFO
    bad = Level.WARNING
    glyph, text, level = {
        FactKind.LEADER_LOST: ("✕", f"{node} is no longer the leader{term}{detail}", bad),
        FactKind.LOSS_CONFIRMED: ("✕", f"{node} is no longer the leader{term}{detail}", bad),
        FactKind.TERM_ADVANCED: ("↑", f"term {fact.term}{detail}", news),
        FactKind.ELECTED: ("☆", f"{node} elected{term}, not serving yet{detail}", news),
        FactKind.LEADER_SERVING: ("★", f"{node} leads{term}{detail}", news),
        FactKind.ALL_AGREE: ("●", f"all agree on {node}{term}{detail}", news),
        FactKind.FOLLOWS_DEAD_LEADER: ("◌", f"{node} has not noticed yet{detail}", bad),
        FactKind.FORMER_LEADER: ("◒", f"{node} was leader, not yet a follower{detail}", news),
        FactKind.STALE_LEADER: ("⚠", f"{node} is a stale leader{term}{detail}", bad),
        FactKind.SPLIT_CLAIM: ("⚠", f"two nodes claim to lead{term}{detail}", bad),
        FactKind.LEADER_ELSEWHERE: ("⚠", f"leader {fact.detail} is not among --nodes, so nothing is sent to it", bad),
        FactKind.NODE_DOWN: ("✕", f"{node} down{detail}", bad),
        FactKind.NOT_ANSWERING: ("…", f"{node} unresponsive{detail}", bad),
        FactKind.NODE_WRONG: ("⚠", f"{node} is not recognised{detail}", bad),
        FactKind.SERVER_ERROR: ("⚠", f"{node} responds with an error{detail}", bad),
        FactKind.NODE_BACK: ("○", f"{node} back{term}{detail}", news),
    }[fact.kind]
    # A resumed node responds to polls sent during the pause, so it counts as back only when the response arrives.
    at = max(fact.at, fact.seen) if fact.kind is FactKind.NODE_BACK else fact.at
    return EventLine(at, glyph, text, Topic.CLUSTER, level)


def election_progress_line(
    event: ElectionMeasured, names: NodeNames, logged_election_starts: Collection[float], now: float
) -> EventLine | None:
    match event:
        case ElectionMeasured(downtime_revised=True):
            return None  # the downtime has a line of its own
        case ElectionMeasured(election) if election.is_restart:
            return None  # the restart has a line of its own
        case ElectionMeasured(election) if election.has_others_stall and (event.stall_ended or event.freed):
            return None  # those users and writes waited for something else
        case ElectionMeasured(election) if election.origin in logged_election_starts and _had_no_effect(election):
            return None
        case ElectionMeasured(election, stall_ended=True):
            return _stall_line(election, now)
        case ElectionMeasured(election, freed=True):
            return EventLine(now, "…", where_writes_stalled_text(election, names), Topic.CLUSTER, Level.WARNING)
        case ElectionMeasured(election) if election.origin in logged_election_starts:
            return _throughput_recovery_line(election)
    one = event.election
    return EventLine(shown_elected_at(one), "◔", election_text(one, names), Topic.CLUSTER, election_log_level(one))


def _stall_line(election: Election, now: float) -> EventLine | None:
    stall = stall_around(election)
    if stall is None or stall.is_negligible:
        return None
    return EventLine(now, "…", str(stall), Topic.CLUSTER, Level.WARNING if stall.users else Level.INFO)


def election_log_level(election: Election) -> Level:
    worse = election.new_leader is None or election.cause is ElectionCause.SPURIOUS
    return Level.WARNING if worse else Level.INFO


def _had_no_effect(election: Election) -> bool:
    """Return whether the leader only missed polls, so that clients have nothing to recover from."""
    return election.is_loss_presumed and not (
        election.without_writes_s or election.stalled_users or election.stuck_writes
    )


def later_finding_line(election: Election, names: NodeNames, now: float) -> EventLine:
    text = f"{explanation_text(election, names)} {unusual_lines_text(election.diagnosis, names)}".rstrip()
    return EventLine(now, "◔", f"election of {names(election.new_leader)}: {text}", Topic.CLUSTER)


def _throughput_recovery_line(election: Election) -> EventLine | None:
    if election.recover90_s is None:
        return None
    at = election.origin + election.recover90_s
    return EventLine(at, "↗", f"throughput back after {numbers.seconds(election.recover90_s)}", Topic.CLUSTER)


def downtime_line(window: WriteWindow, end: float, *, outlasted_load: bool) -> EventLine | None:
    """Describe a downtime that has ended; None if it only continues a run of slow acknowledgements.

    Very slow writes leave a downtime between each two acknowledgements. These are one event, so only the first gets a
    line, unless a later one has several parts. ``outlasted_load``: writes resumed only after the load.
    """
    reason = window.reason
    if reason is not None and reason.continues and len(window.parts) < 2:
        return None
    at_least = "at least " if window.unobserved_s else ""
    when = "after the load, ending" if outlasted_load else "after"
    text = f"writes resumed {when} {at_least}{numbers.seconds(window.seconds or 0.0)} of downtime"
    text += f" ({window.intended:,} scheduled meanwhile)" if window.intended else ""
    if why := downtime_reason_text(window):
        text += f": {why}"
    return EventLine(end, "↻", text, Topic.CLUSTER, Level.WARNING)


def downtime_reason_text(window: WriteWindow) -> str:
    """Return the causes of the downtime's parts, with advice unless `diagnosed_downtime_line` decides on that later."""
    if len(window.parts) < 2 and (window.seconds or 0.0) > DIAGNOSED_DOWNTIME_S:
        return parts_text(window.parts, window.reason)
    return parts_text_with_advice(window.parts, window.reason)


def diagnosed_downtime_line(event: DowntimeDiagnosed, names: NodeNames, now: float) -> EventLine | None:
    """Return a second line on a long downtime without an election, once it is diagnosed; None if that adds nothing.

    A diagnosis that found nothing, or that blames an injected fault, is no news. The advice that `downtime_reason_text`
    has held back is given only if the cluster may just have been slow. If writes time out for 10 s and the diagnosis
    finds a slow disk, the line names the disk and does not advise a longer ``--request-timeout``.
    """
    diagnosis = event.diagnosis.with_downtime(event.window.seconds or 0.0)
    reason = main_reason(event.window.parts, event.window.reason)
    if event.window.reason is not None and event.window.reason.continues:
        return None
    is_news = diagnosis.tells_something and DiagnosedCause.FAULT not in diagnosis.causes
    texts = [downtime_diagnosis_text(diagnosis, names)] if is_news else []
    if reason is not None and reason.advice and diagnosis.may_be_only_slow:
        texts.append(reason.advice)
    return EventLine(now, "↻", f"write downtime: {'; '.join(texts)}", Topic.CLUSTER) if texts else None


def revised_downtime_line(event: WindowRevised, now: float) -> EventLine:
    length = numbers.seconds(event.window.seconds or 0.0)
    text = f"with all its writes reported, the downtime was {length}"
    if event.window.unobserved_s:
        text = "this program did not observe all of that downtime, so its length is unknown"
    elif not event.is_downtime:
        text = f"the gap of {length} was not downtime: acknowledgements were reported late"
    return EventLine(event.window.end or now, "↻", text, Topic.CLUSTER)


def node_recovery_line(recovery: NodeRecovery, names: NodeNames) -> EventLine | None:
    """Return a line with the steps of a node's recovery or, once it is complete, with what clients saw meanwhile.
    If the leader was lost meanwhile, the election's line explains that, from its diagnosis."""
    node = names(recovery.node)
    at = recovery.at + (recovery.total_s or 0.0)
    if recovery.over:
        impact = recovery_impact_text(recovery)
        if not impact or recovery.election_s is not None:
            return None
        return EventLine(at, "↘", f"while {node} {recovery_verb(recovery)}: {impact}", Topic.CLUSTER, Level.WARNING)
    level = Level.INFO if recovery.follows_s is not None else Level.WARNING
    return EventLine(at, "←", f"recovery of {node}: {recovery_steps_text(recovery)}", Topic.CLUSTER, level)
