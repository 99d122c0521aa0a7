"""The names and values in the node view's grid. They include all that the node's card leaves out."""

from __future__ import annotations

from collections.abc import Iterator

from confman_tui.clients.metrics.activity import Durations
from confman_tui.cluster.health.model import MemberHealth, Problem
from confman_tui.cluster.metrics.history import SLOW_MS
from confman_tui.cluster.states import FAILED_STATES, REFUSAL_STATES, NodeState, NodeView
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import short_milliseconds, three_digits
from confman_tui.load.run_model.sample import NodeSample
from confman_tui.settings.values import format_size
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.node_names import name_of
from confman_tui.tui.nodes.grid import NamedValue
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import clean
from confman_tui.tui.widgets import card_parts
from confman_tui.tui.widgets.node_load import current_sample
from confman_tui.tui.widgets.node_selector import node_of

_SPARKLINE_WIDTH = 9


class NodeValues:
    """What one frame knows of a node. A value that is unknown is left out."""

    def __init__(self, frame: Frame, node: str, theme: ThemeStyles) -> None:
        state = frame.state
        self._frame = frame
        self._node = node
        self._theme = theme
        views = state.view.nodes if state.view else ()
        self.view: NodeView | None = next((view for view in views if view.node == node), None)
        members = state.health.members if state.health else ()
        self.member: MemberHealth | None = next((member for member in members if node_of(member) == node), None)
        self.is_silent = self.view is None or self.view.state in FAILED_STATES | REFUSAL_STATES

    def groups(self) -> list[list[NamedValue]]:
        groups = (self._role(), self._health(), self.requests(), self._metrics(), self._resources())
        return [list(group) for group in groups]

    def _cell(self, name: str, value: str, *, is_problem: bool = False) -> NamedValue:
        if is_problem:
            return NamedValue(name, f"▲ {value}", self._theme.warn)
        return NamedValue(name, value, self._theme.text)

    def _has_problem(self, kind: Problem) -> bool:
        health = self._frame.state.health
        if health is None or self.member is None:
            return False
        return any(finding.kind is kind and finding.member == self.member.name for finding in health.findings)

    def _role(self) -> Iterator[NamedValue]:
        view = self.view
        now = self._frame.now
        if view is None:
            yield self._cell("role", "unknown" if self.member is None else self.member.role_text)
            return
        yield NamedValue("role", card_parts.state_text(view, self._frame), f"bold {self._theme.state(view.state)}")
        if self.member is not None and not self.member.voter:
            yield self._cell("votes", "no")
        if view.since is not None:
            yield self._cell("since", numbers.log_time(view.since, now, 0))
        if view.state is NodeState.SILENT and view.last_answer is not None:
            yield self._cell("no response", f"for {numbers.short_seconds(now - view.last_answer)}")
        elif self.is_silent and view.since is not None:
            yield self._cell("for", numbers.short_seconds(now - view.since))
        if view.term is not None:
            yield self._cell("last term" if self.is_silent else "term", str(view.term))
        if view.is_evidence and not view.has_only_role and view.names_leader not in (None, self._node):
            yield self._cell("follows", name_of(view.names_leader, self._frame.state.names))
        if not (self.is_silent or view.ready or view.state is NodeState.UNKNOWN):
            yield self._cell("ready", "no", is_problem=True)

    def _health(self) -> Iterator[NamedValue]:
        if self.view is not None and self.view.latency_s is not None and self.view.state not in FAILED_STATES:
            yield self._cell("ping", f"{self.view.latency_s * 1000:.1f} ms")
        if polls := self._frame.history.last_minute_polls(self._node):
            yield NamedValue("last pings", card_parts.sparkline(polls, _SPARKLINE_WIDTH).lstrip(), self._theme.dim)
        if (member := self.member) is None:
            return
        if member.lag_entries is not None:
            yield self._cell("lag", f"{member.lag_entries:,}", is_problem=self._has_problem(Problem.LAG))
        for alarm in member.alarms or ():
            yield self._cell("alarm", clean(alarm, 40), is_problem=True)
        if member.evidence.conflict:
            yield self._cell("conflict", member.evidence.conflict.label, is_problem=True)
        if self._has_problem(Problem.MEMBER_STALLED):
            yield self._cell("log", "stalled", is_problem=True)
        if member.evidence.cut_from:
            yield self._cell("cut from", clean(", ".join(member.evidence.cut_from), 60), is_problem=True)

    def requests(self) -> Iterator[NamedValue]:
        """Yield the node's requests of the last second or, after a run, of all of that."""
        state = self._frame.state
        if (sample := current_sample(self._frame)) is not None:
            if (requests := sample.of_node(self._node)) is not None:
                yield self._cell("requests", "last second")
                yield self._cell("req/s", f"{requests.ok / (sample.end - sample.start):,.0f}")
                yield from self._latency_and_failures(requests.p50_us, requests.p99_us, requests.failed)
                yield from self._wait(requests)
        elif state.running_row is None and (row := state.last_ended_row) is not None and row.result is not None:
            outcome = row.result.outcome
            if served := next((served for served in outcome.by_node if served.node == self._node), None):
                yield self._cell("whole run", row.name)
                yield self._cell("req/s", numbers.rate(served.ok / max(outcome.ended - outcome.started, 1e-9)))
                yield from self._latency_and_failures(served.p50_us, served.p99_us, served.failed)

    def _latency_and_failures(self, p50_us: int | None, p99_us: int | None, failed: int) -> Iterator[NamedValue]:
        for name, microseconds in (("p50", p50_us), ("p99", p99_us)):
            yield self._cell(name, "—" if microseconds is None else f"{numbers.milliseconds(microseconds)} ms")
        yield self._cell("failed", f"{failed:,}", is_problem=failed > 0)

    def _wait(self, requests: NodeSample) -> Iterator[NamedValue]:
        if requests.is_hanging:
            yield self._cell("waiting", numbers.short_seconds(requests.waiting_s), is_problem=True)

    def _metrics(self) -> Iterator[NamedValue]:
        history = self._frame.history.metrics
        now = self._frame.now
        until = history.last_span_end(self._node)
        recent = minute = None
        if until is not None and now - until <= card_parts.MAX_SCRAPE_AGE_S and not self.is_silent:
            recent = history.activity(self._node, until - card_parts.DURATIONS_WINDOW_S, until)
            minute = history.activity(self._node, now - card_parts.EVENT_COUNTS_WINDOW_S, now)
        if recent is not None:
            yield from self._durations("heartbeat", recent.heartbeats)
            yield from self._durations("fsync", recent.flushes)
        has_recent_fsync = recent is not None and recent.flushes.mean_ms is not None
        if self.member is not None and self.member.fsync_p99_ms is not None and not has_recent_fsync:
            is_slow = self._has_problem(Problem.SLOW_FSYNC)
            yield self._cell("fsync p99", f"{three_digits(self.member.fsync_p99_ms)} ms", is_problem=is_slow)
        if recent is not None and recent.pending:
            yield self._cell("pending", f"{recent.pending:,}")
        if minute is not None and minute.to_candidate:
            yield self._cell("campaigns", f"{minute.to_candidate} in 1 min")
        if minute is not None and minute.pre_votes:
            yield self._cell("pre-votes", f"{minute.pre_votes} in 1 min")
        if minute is not None and minute.deleted_bytes:
            yield self._cell("compaction", "in 1 min")
        if slow_applies := history.slow_applies[self._node]:
            yield self._cell("slow applies", f"{slow_applies:,}", is_problem=True)

    def _durations(self, name: str, durations: Durations) -> Iterator[NamedValue]:
        if durations.mean_ms is None:
            return
        yield self._cell(name, short_milliseconds(durations.mean_ms))
        peak = short_milliseconds(durations.peak_ms)
        is_slow = durations.slowest_over_ms >= SLOW_MS
        if durations.p99_ms is None:
            yield self._cell(f"{name} max", f"≤ {peak}", is_problem=is_slow)
        else:
            yield self._cell(f"{name} p99", peak, is_problem=is_slow)

    def _resources(self) -> Iterator[NamedValue]:
        state = self._frame.state
        cpu = None if state.generator_sample is None else state.generator_sample.node_cpu.get(self._node)
        if cpu is not None and not self.is_silent:
            yield self._cell("cpu", numbers.per_cent(cpu))
        if (usage := state.node_usage.get(self._node)) is not None:
            sizes = (("memory", usage.memory_bytes), ("disk", usage.disk_bytes))
            yield from (self._cell(name, format_size(size)) for name, size in sizes if size is not None)
        if (member := self.member) is None:
            return
        if member.db_bytes is not None:
            yield self._cell("database", format_size(member.db_bytes))
        if member.db_bytes is not None and member.quota_bytes:
            share = f"{member.quota_share:.0%} of {format_size(member.quota_bytes)}"
            yield self._cell("quota", share, is_problem=self._has_problem(Problem.QUOTA))
        if member.version:
            yield self._cell("version", clean(member.version, 24))
