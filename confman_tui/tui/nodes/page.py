"""The texts of the node view. Each says what is unknown, and why."""

from __future__ import annotations

import math
from collections.abc import Iterator

from textual.content import Content

from confman_tui.cluster.health.model import HealthFinding, MemberHealth, Problem, Severity
from confman_tui.cluster.states import FAILED_STATES, REFUSAL_STATES, STATE_TEXT, NodeState, NodeView
from confman_tui.core.text.log_lines import LogLevel, message_of
from confman_tui.load.run_model import CAUSE_TEXT
from confman_tui.presentation.tables.health_tables import SEVERITY_TONES, database_size_text
from confman_tui.results.formatting import three_digits
from confman_tui.results.timeline.incident_text import fault_text
from confman_tui.tui import numbers
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.node_names import name_of
from confman_tui.tui.nodes.faults import faults_in_effect
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.state.rows import Row
from confman_tui.tui.text import Part, clean, fit, fit_line, pad, wrap
from confman_tui.tui.widgets import cards
from confman_tui.tui.widgets.node_load import current_sample, load_parts
from confman_tui.tui.widgets.node_selector import node_of

_LABEL_WIDTH = 10
_MAX_WRAPPED_LINES = 4
_MAX_ROLES = 12
_MAX_FAILURE_GROUPS = 5
_ONLY_LOCAL = "memory is only known of nodes on this machine, disk space of demo or launched ones"


class NodePage:
    """Lays out what one frame knows of a node, as labelled lines of at most ``width`` cells."""

    def __init__(self, frame: Frame, node: str, width: int, look: ThemeStyles) -> None:
        state = frame.state
        self._frame = frame
        self._state = state
        self._node = node
        self._width = width - _LABEL_WIDTH
        self._look = look
        self._row = state.running_row or state.last_ended_row
        views = state.view.nodes if state.view else ()
        self._view: NodeView | None = next((view for view in views if view.node == node), None)
        members = state.health.members if state.health else ()
        self._member: MemberHealth | None = next((member for member in members if node_of(member) == node), None)

    def facts(self) -> list[Content]:
        return [
            *self._labelled("role", self._role()),
            *self._labelled("terms", self._terms()),
            *self._labelled("faults", self._faults()),
            *self._labelled("health", self._health()),
            *self._labelled("requests", self._requests()),
            *self._labelled("failures", self._failures()),
            *self._labelled("resources", self._resources()),
        ]

    def log(self, rows: int) -> list[Content]:
        return self._labelled("log", self._log_lines(rows))

    def _labelled(self, label: str, lines: Iterator[Content]) -> list[Content]:
        return [
            Content.assemble((pad("" if index else label, _LABEL_WIDTH), f"bold {self._look.accent}"), line)
            for index, line in enumerate(lines)
        ]

    def _wrapped(self, text: str, style: str) -> Iterator[Content]:
        return (Content.assemble((line, style)) for line in wrap(clean(text), self._width, _MAX_WRAPPED_LINES))

    def _note(self, text: str) -> Iterator[Content]:
        return self._wrapped(text, self._look.dim)

    def _name(self, node: str | None) -> str:
        return name_of(node, self._state.names)

    def _role(self) -> Iterator[Content]:
        view = self._view
        if view is None and self._member is not None:
            yield from self._note(f"{self._member.role_text} · not polled: add it to --nodes, or use --discover")
        elif view is None:
            yield from self._note("no longer one of the cluster's nodes")
        else:
            texts = [cards.state_text(view, self._frame), cards.failure_text(self._frame, view)]
            if self._member is not None and not self._member.voter:
                texts.append("no vote")
            if view.is_evidence and not view.has_only_role and view.names_leader not in (None, self._node):
                texts.append(f"follows {self._name(view.names_leader)}")
            if view.since is not None:
                texts[0] += f" since {numbers.log_time(view.since, self._frame.now, 0)}"
            yield from self._wrapped(_joined(*texts), f"bold {self._look.state(view.state)}")

    def _terms(self) -> Iterator[Content]:
        """Yield the node's states by term, the latest first, such as ``3: leader · 2: follower → candidate``."""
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
        text = _joined(*texts, "…" if len(periods) > _MAX_ROLES else "")
        yield Content.assemble((fit(text, self._width), self._look.text))

    def _faults(self) -> Iterator[Content]:
        for fault in faults_in_effect(self._frame):
            if self._node in fault.nodes:
                at = numbers.log_time(fault.at, self._frame.now, 0)
                yield from self._wrapped(f"⚑ {at} {fault_text(fault, self._name)}", self._look.warn)

    def _health(self) -> Iterator[Content]:
        member = self._member
        if member is None or self._state.health is None:
            yield from self._note("unknown")
            return
        findings = [finding for finding in self._state.health.findings if _concerns(finding, member)]
        text = _joined(
            member.problem_text or ("up" if member.evidence.serves else "up (serving not checked)"),
            "" if self._view is None or self._is_silent() else cards.ping_text(self._view),
            "" if member.lag_entries is None else f"lag {member.lag_entries:,}",
            "" if member.fsync_p99_ms is None else f"fsync p99 {three_digits(member.fsync_p99_ms)} ms",
            member.version and f"version {member.version}",
        )
        yield from self._wrapped(text, self._look.text if member.works else self._look.warn)
        for finding in findings:
            style = self._look.tone(SEVERITY_TONES[finding.severity])
            yield from self._wrapped(f"▲ {finding.shown_text}. {finding.advice}", style)

    def _is_silent(self) -> bool:
        return self._view is None or self._view.state in FAILED_STATES | REFUSAL_STATES

    def _requests(self) -> Iterator[Content]:
        if self._state.watch_summary is not None:
            yield from self._note("not measured: read-only monitoring sends no load")
        elif (sample := current_sample(self._frame)) is None:
            yield from self._requests_of_last_run()
        elif (requests := sample.of_node(self._node)) is None:
            yield from self._note("not known by node in this run")
        else:
            parts = load_parts(self._frame, self._node, self._look)
            if requests.p50_us is not None:
                parts.insert(1, Part(f"p50 {numbers.milliseconds(requests.p50_us)} ms", self._look.text, 3))
            yield fit_line(self._width, [*parts, Part("last second", self._look.dim, 4)], gap=" · ")

    def _requests_of_last_run(self) -> Iterator[Content]:
        if self._row is None:
            yield from self._note("no load has run yet")
            return
        result = self._row.result
        if result is None or self._row is self._state.running_row:
            yield from self._note("no current sample")
            return
        outcome = result.outcome
        served = next((one for one in outcome.by_node if one.node == self._node), None)
        if served is None:
            is_known = sum(one.requests for one in outcome.by_node) == outcome.requests and not outcome.by_member
            yield from self._note(f"{'none' if is_known else 'not known by node'} in {result.shown_name}")
            return
        text = _joined(
            f"{numbers.rate(served.ok / max(outcome.ended - outcome.started, 1e-9))} req/s",
            "" if served.p50_us is None else f"p50 {numbers.milliseconds(served.p50_us)} ms",
            "" if served.p99_us is None else f"p99 {numbers.milliseconds(served.p99_us)} ms",
            f"{served.failed:,} failed" if served.failed else "",
            f"whole run ({result.shown_name})",
        )
        yield from self._wrapped(text, self._look.text)

    def _failures(self) -> Iterator[Content]:
        if self._row is None:
            return
        groups = self._row.failure_groups
        own = [group for group in groups if group.node == self._node]
        for group in own[:_MAX_FAILURE_GROUPS]:
            yield from self._wrapped(f"{group.count:,} × {CAUSE_TEXT[group.cause]}: {group.reply}", self._look.alarm)
        if others := sum(group.count for group in own[_MAX_FAILURE_GROUPS:]):
            yield from self._note(f"{others:,} more")
        if unplaced := sum(group.count for group in groups if group.node not in self._state.names):
            yield from self._note(f"{unplaced:,} in this run are not known by node")
        elif self._failed_of_those_sent_here(self._row) > sum(group.count for group in own):
            yield from self._note("those that it redirected are listed at the node where they failed")
        elif not own:
            yield from self._note("none")

    def _failed_of_those_sent_here(self, row: Row) -> int:
        if row.result is not None:
            return sum(one.failed for one in row.result.outcome.by_node if one.node == self._node)
        if row.started_at is None or row.last_sample is None:
            return 0
        seconds = self._frame.history.inside_nodes.requests(self._node, row.started_at, row.last_sample.end)
        return sum(requests.failed for _, _, requests in seconds)

    def _resources(self) -> Iterator[Content]:
        frame = self._frame
        usage = [part.text for part in cards.usage_parts(frame, self._node, self._look, 0)]
        database = "" if self._member is None else database_size_text(self._member)
        cpu = "" if self._is_silent() else cards.cpu_text(frame, self._node)
        yield from self._wrapped(_joined(cpu, *usage, database and f"db {database}"), self._look.text)
        if not usage:
            is_ours = self._state.config is not None and self._state.config.demo
            yield from self._note(f"memory and disk space: {self._nothing_yet()}" if is_ours else _ONLY_LOCAL)
        metrics = cards.metrics_line(frame.history.metrics, self._node, frame.now, self._width, self._look)
        if metrics is not None and not self._is_silent():
            yield metrics

    def _nothing_yet(self) -> str:
        return "nothing recorded so far" if self._state.is_replay else "nothing read yet"

    def _log_lines(self, rows: int) -> Iterator[Content]:
        look = self._look
        lines = self._frame.history.inside_nodes.last_lines(self._node)[-rows:]
        if not lines:
            yield from self._note(self._state.why_no_log(self._node) or self._nothing_yet())
        for line in lines:
            start = f"{numbers.time_of_day(line.at, 0)} "
            text = f"{line.level.name.lower()} {clean(message_of(line.text), self._width)}"
            style = {LogLevel.INFO: look.text, LogLevel.WARNING: look.warn}.get(line.level, look.alarm)
            yield Content.assemble((start, look.dim), (text, style)).truncate(self._width, ellipsis=True)


def _concerns(finding: HealthFinding, member: MemberHealth) -> bool:
    """Return whether a finding is about the member, one of its links or alarms, or makes every node useless."""
    if finding.kind is Problem.LINK_DOWN:
        return member.name in finding.subject.split(", ")
    return finding.severity is Severity.CRITICAL or finding.subject in (member.name, *(member.alarms or ()))


def _joined(*texts: str) -> str:
    return " · ".join(filter(None, texts))
