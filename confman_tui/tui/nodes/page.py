"""The texts of the node view, which shows one node on the whole screen. Each says what is unknown, and why.

Two sources know of a node. Its *view* (`NodeView`) comes from the status polls of its endpoint. Its *member*
(`MemberHealth`) comes from the cluster's health check, which also knows members that have no endpoint here.
"""

import math
from collections.abc import Collection, Iterator

from textual.content import Content

from confman_tui.clients.failure_causes import CAUSE_TEXT
from confman_tui.cluster.health.findings.health_finding import HealthFinding, Severity
from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.states import STATE_TEXT, NodeState
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text import numbers
from confman_tui.presentation.tables.health_tables import SEVERITY_TONES
from confman_tui.results.timeline.incident_text import fault_text
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.nodes.faults import faults_in_effect
from confman_tui.tui.nodes.grid import MIN_NAME_WIDTH, grid_lines
from confman_tui.tui.nodes.grid_values import NodeValues
from confman_tui.tui.nodes.snapshots import snapshots_text
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.log_rows import folded_rows, last_rows
from confman_tui.tui.state.poll_warnings import poll_warnings_text, without_poll_warnings
from confman_tui.tui.state.rows import Row
from confman_tui.tui.text import clean, fit, pad, wrap
from confman_tui.tui.time_series.nodes import MAX_LAST_LINES
from confman_tui.tui.widgets import card_parts
from confman_tui.tui.widgets.log_row_text import row_text
from confman_tui.tui.widgets.node_load import current_sample

_LABEL_WIDTH = MIN_NAME_WIDTH + 1
_MAX_WRAPPED_LINES = 4
_MAX_ROLES = 12
_MAX_FAILURE_GROUPS = 5
_NO_MEMBER = "no longer one of the cluster's nodes"
_NOT_POLLED = "not polled: add it to --nodes"
_ONLY_LOCAL = "memory and CPU are only known of nodes on this machine"


class NodePage:
    """Lays out what one frame knows of a node, in lines of at most ``width`` cells."""

    def __init__(self, frame: Frame, node: str, width: int, theme: ThemeStyles) -> None:
        state = frame.state
        self._frame = frame
        self._state = state
        self._node = node
        self._width = width - _LABEL_WIDTH
        self._theme = theme
        self._row = state.running_row or state.last_ended_row
        self._values = NodeValues(frame, node, theme)
        self._view = self._values.view
        self._member = self._values.member

    def summary(self) -> list[Content]:
        """Return the lines above the graphs: the node's state, its trouble, and why a graph is missing."""
        return [
            *self._labelled("role", self._role()),
            *self._labelled("health", self._health()),
            *self._labelled("faults", self._faults()),
            *self._labelled("failures", self._failures()),
            *self._labelled("snapshots", self._wrapped(snapshots_text(self._frame, self._node), self._theme.text)),
            *self._labelled("metrics", self._why_no_metrics()),
            *self._labelled("resources", self._why_no_usage()),
        ]

    def details(self, graphed: Collection[str] = ()) -> list[Content]:
        """Return the lines below the graphs, without the metrics that are ``graphed``."""
        return [
            *grid_lines(self._values.groups(graphed), self._width + _LABEL_WIDTH, self._theme.dim),
            *self._labelled("terms", self._terms()),
            *self._labelled("requests", self._why_no_requests()),
        ]

    def log(self, rows: int) -> list[Content]:
        return self._labelled("log", self._log_lines(rows))

    def _labelled(self, label: str, lines: Iterator[Content]) -> list[Content]:
        return [
            Content.assemble((pad("" if index else label, _LABEL_WIDTH), self._theme.dim), line)
            for index, line in enumerate(lines)
        ]

    def _wrapped(self, text: str, style: str) -> Iterator[Content]:
        return (Content.assemble((line, style)) for line in wrap(clean(text), self._width, _MAX_WRAPPED_LINES))

    def _note(self, text: str) -> Iterator[Content]:
        return self._wrapped(text, self._theme.dim)

    def _role(self) -> Iterator[Content]:
        role, *others = self._values.role()
        line = Content.assemble((role.value, role.style))
        for other in others:
            part = Content.assemble((f"{other.name} ", self._theme.dim), (other.value, other.style))
            longer = Content.assemble(line, (" · ", self._theme.dim), part)
            if longer.cell_length <= self._width:
                line = longer
            else:
                yield line
                line = part
        yield line

    def _terms(self) -> Iterator[Content]:
        """Yield the node's states by term, the latest first, such as ``3: leader; 2: follower → candidate``."""
        track = self._frame.history.timeline.roles.nodes.get(self._node)
        states_by_term: dict[int | None, list[NodeState]] = {}
        periods = track.between(0, math.inf) if track else []
        for _, _, (state, term) in periods[-_MAX_ROLES:]:
            states_by_term.setdefault(term, []).append(state)
        states_by_term.pop(None, None)
        if not states_by_term:
            yield from self._note("not reported")
            return
        texts = [
            f"{term}: {' → '.join(STATE_TEXT[state] for state in states)}"
            for term, states in reversed(states_by_term.items())
        ]
        text = "; ".join([*texts, "…"] if len(periods) > _MAX_ROLES else texts)
        yield Content.assemble((fit(text, self._width), self._theme.text))

    def _faults(self) -> Iterator[Content]:
        """Yield the faults in effect, and the last thing that was done to the node if it is none of them."""
        in_effect = [fault for fault in faults_in_effect(self._frame) if self._node in fault.nodes]
        for fault in in_effect:
            yield from self._wrapped(f"⚑ {self._fault_text(fault)}", self._theme.warn)
        if (last := self._state.last_fault_by_node.get(self._node)) is not None and last not in in_effect:
            yield from self._wrapped(f"⚐ {self._fault_text(last)}", self._theme.text)

    def _fault_text(self, fault: Fault) -> str:
        ago = numbers.minutes_and_seconds(max(0.0, self._frame.now - fault.at))
        return f"{numbers.log_time(fault.at, self._frame.now, 0)} {fault_text(fault, self._state.names)}, {ago} ago"

    def _health(self) -> Iterator[Content]:
        """Yield why the node's polls fail or are missing, then the member's problem, and then the findings on it.

        If the node's polls fail, their error takes the place of the member's problem, such as "down". A member that is
        not polled has no such error, so its problem is shown. A member can have no problem although no request through
        it is known to have succeeded. The page then says so, or the node would look healthy without proof.
        """
        member = self._member
        if self._view is None:
            yield from self._note(_NO_MEMBER if member is None else _NOT_POLLED)
        elif why := card_parts.failure_text(self._frame, self._view):
            yield from self._wrapped(why, self._theme.state(self._view.state))
        elif member is None:
            yield from self._note("unknown")
        if member is None or self._state.health is None:
            return
        if member.problem_text and (self._view is None or not self._values.is_silent):
            yield from self._wrapped(member.problem_text, self._theme.text if member.works else self._theme.warn)
        elif not (member.problem_text or member.evidence.serves):
            yield from self._note("up (serving not checked)")
        for finding in self._state.health.findings:
            if _concerns(finding, member):
                style = self._theme.tone(SEVERITY_TONES[finding.severity])
                shown = self._state.own_logs.with_message(finding, self._node)
                yield from self._wrapped(f"▲ {shown.shown_text.removesuffix('.')}. {shown.advice}", style)

    def _why_no_requests(self) -> Iterator[Content]:
        if any(self._values.requests()):
            return
        if self._state.watch_summary is not None:
            yield from self._note("not measured: read-only monitoring sends no load")
        elif current_sample(self._frame) is not None:
            yield from self._note("not known by node in this run")
        elif self._row is None:
            yield from self._note("no load has run yet")
        elif (result := self._row.result) is None or self._row is self._state.running_row:
            yield from self._note("no current sample")
        else:
            outcome = result.outcome
            # "none" is certain only if each request is counted at some node, and none went to a load balancer, which
            # may have passed it on to this node.
            is_known = sum(node.requests for node in outcome.by_node) == outcome.requests and not outcome.by_member
            yield from self._note(f"{'none' if is_known else 'not known by node'} in {result.shown_name}")

    def _failures(self) -> Iterator[Content]:
        if self._row is None:
            return
        groups = self._row.failure_groups
        own = [group for group in groups if group.node == self._node]
        for group in own[:_MAX_FAILURE_GROUPS]:
            yield from self._wrapped(f"{group.count:,} × {CAUSE_TEXT[group.cause]}: {group.reply}", self._theme.alarm)
        if others := sum(group.count for group in own[_MAX_FAILURE_GROUPS:]):
            yield from self._note(f"{others:,} more")
        if unplaced := sum(group.count for group in groups if group.node not in self._state.names.by_url):
            yield from self._note(f"{unplaced:,} in this run are not known by node")
        elif self._failed_of_those_sent_here(self._row) > sum(group.count for group in own):
            yield from self._note("those that it redirected are listed at the node where they failed")

    def _failed_of_those_sent_here(self, row: Row) -> int:
        if row.result is not None:
            return sum(one.failed for one in row.result.outcome.by_node if one.node == self._node)
        if row.started_at is None or row.last_sample is None:
            return 0
        seconds = self._frame.history.inside_nodes.requests(self._node, row.started_at, row.last_sample.end)
        return sum(requests.failed for _, _, requests in seconds)

    def _why_no_metrics(self) -> Iterator[Content]:
        latest = self._frame.history.metrics.latest(self._node)
        if latest is not None and latest.detail and not self._values.is_silent:
            yield from self._note(f"none: {latest.detail}")

    def _why_no_usage(self) -> Iterator[Content]:
        if self._node not in self._frame.history.inside_nodes.nodes_with_memory:
            is_ours = self._state.config is not None and self._state.config.demo
            yield from self._note(f"memory: {self._nothing_yet()}" if is_ours else _ONLY_LOCAL)

    def _nothing_yet(self) -> str:
        return "nothing recorded so far" if self._state.is_replay else "nothing read yet"

    def _log_lines(self, rows: int) -> Iterator[Content]:
        theme = self._theme
        lines = self._frame.history.inside_nodes.last_lines(self._node)
        has_gaps = self._state.node_log.dropped > 0
        others, poll_warnings = without_poll_warnings(lines)
        log_rows = folded_rows(others, lacks_start=len(lines) == MAX_LAST_LINES, has_gaps=has_gaps)
        if poll_warnings:
            rows -= 1
            yield Content.assemble((f"hidden: {poll_warnings_text(poll_warnings)}", theme.dim))
        elif not log_rows:
            yield from self._note(self._state.why_no_log(self._node) or self._nothing_yet())
        for row in last_rows(log_rows, rows):
            line = row.line
            start = f"{numbers.time_of_day(line.at, 0)} "
            text = row_text(row, self._width - len(start))
            style = {LogLevel.INFO: theme.text, LogLevel.WARNING: theme.warn}.get(line.level, theme.alarm)
            yield Content.assemble((start, theme.dim), (text, style)).truncate(self._width, ellipsis=True)


def _concerns(finding: HealthFinding, member: MemberHealth) -> bool:
    """Return whether a finding is about the member, its links or its alarms, or is critical for the whole cluster."""
    is_its_own = member.name in finding.members or finding.subject in (member.alarms or ())
    return is_its_own or finding.severity is Severity.CRITICAL
