"""The names and values in the node view's grid. They include all that the node's card leaves out."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from confman_tui.clients.metrics.activity import Durations
from confman_tui.clients.metrics.node_metrics import NODE_METRICS, GridGroup
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.findings.of_members import fsync_period_text
from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.metrics.history import SLOW_MS
from confman_tui.cluster.metrics.readings import NodeReadings
from confman_tui.cluster.states import FAILED_STATES, REFUSAL_STATES, NodeState, NodeView
from confman_tui.core.sizes import format_size
from confman_tui.core.text import numbers
from confman_tui.core.text.numbers import short_milliseconds
from confman_tui.measurement.sample import NodeSample
from confman_tui.tui.colours import ThemeStyles
from confman_tui.tui.nodes.grid import NamedValue
from confman_tui.tui.state.frame import Frame
from confman_tui.tui.text import clean
from confman_tui.tui.widgets import card_parts
from confman_tui.tui.widgets.node_load import current_sample
from confman_tui.tui.widgets.node_selector import node_of

_SPARKLINE_WIDTH = 9
_PROBLEM_BY_METRIC = {"lag_entries": Problem.LAG, "fsync_p99_ms": Problem.SLOW_FSYNC}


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
        """Whether the node's present state is unknown: it is not polled, or its polls fail or are refused."""
        self._readings = self._current_readings()

    def _current_readings(self) -> NodeReadings:
        state = self._frame.state
        activity = self._frame.history.metrics.current(self._node, self._frame.now, is_silent=self.is_silent)
        member = self.member
        if member is not None and activity.flushes.count:
            member = replace(member, fsync_p99_ms=None)  # the latest fsyncs are shown instead
        sample = None if self.is_silent else state.generator_sample
        cpu = None if sample is None else sample.node_cpu.get(self._node)
        return NodeReadings(activity=activity, member=member, usage=state.node_usage.get(self._node), cpu=cpu)

    def groups(self, graphed: Collection[str] = ()) -> list[list[NamedValue]]:
        """Return the grid's columns. Of the metrics named in ``graphed``, they have only a slow peak."""
        groups = (self._health(), self.requests(), self._metrics(GridGroup.RAFT, graphed), self._resources(graphed))
        return [list(group) for group in groups]

    def _cell(self, name: str, value: str, *, is_problem: bool = False) -> NamedValue:
        if is_problem:
            return NamedValue(name, f"▲ {value}", self._theme.warn)
        return NamedValue(name, value, self._theme.text)

    def _has_problem(self, kind: Problem) -> bool:
        health = self._frame.state.health
        if health is None or self.member is None:
            return False
        return any(finding.problem is kind and finding.member == self.member.name for finding in health.findings)

    def role(self) -> Iterator[NamedValue]:
        """Yield the node's role, and then what goes with it, such as its term and its leader.

        A member that has no endpoint here is not polled, and has only the role that the cluster's health gives it. A
        node whose polls fail keeps what it last reported. So its term is called "last term", and its leader and
        readiness are left out.
        """
        view = self.view
        now = self._frame.now
        if view is None:
            yield self._cell("role", "unknown" if self.member is None else self.member.role_text)
            return
        yield NamedValue("role", card_parts.state_text(view, self._frame), f"bold {self._theme.state(view.state)}")
        if self.member is not None and not self.member.voter:
            yield self._cell("votes", "no")
        if view.shown_since is not None:
            yield self._cell("since", numbers.log_time(view.shown_since, now, 0))
        # An unresponsive node's silence counts from its last response, which precedes the poll that timed out.
        if view.state is NodeState.SILENT and view.last_answer is not None:
            yield self._cell("no response", f"for {numbers.short_seconds(now - view.last_answer)}")
        elif self.is_silent and view.since is not None:
            yield self._cell("for", numbers.short_seconds(now - view.since))
        if view.term is not None:
            yield self._cell("last term" if self.is_silent else "term", str(view.term))
        # With `has_only_role`, the node has named no leader: `names_leader` is only assumed from the roles.
        if view.is_evidence and not view.has_only_role and view.names_leader not in (None, self._node):
            yield self._cell("follows", self._frame.state.names(view.names_leader))
        if not (self.is_silent or view.ready or view.state is NodeState.UNKNOWN):
            yield self._cell("ready", "no", is_problem=True)

    def _health(self) -> Iterator[NamedValue]:
        if self.view is not None and self.view.latency_s is not None and self.view.state not in FAILED_STATES:
            yield self._cell("ping", f"{self.view.latency_s * 1000:.1f} ms")
        if polls := self._frame.history.last_minute_polls(self._node):
            yield NamedValue("last pings", card_parts.sparkline(polls, _SPARKLINE_WIDTH).lstrip(), self._theme.dim)
        if (member := self.member) is None:
            return
        yield from self._metrics(GridGroup.HEALTH)
        for alarm in member.alarms or ():
            yield self._cell("alarm", clean(alarm, 40), is_problem=True)
        if member.evidence.conflict:
            yield self._cell("conflict", member.evidence.conflict.label, is_problem=True)
        if member.evidence.progresses is False:
            yield self._cell("log", "stalled", is_problem=True)
        elif member.evidence.catching_up:
            yield self._cell("log", "catching up")
        if member.evidence.cut_from:
            yield self._cell("cut from", clean(", ".join(member.evidence.cut_from), 60), is_problem=True)

    def requests(self) -> Iterator[NamedValue]:
        """Yield the node's request metrics: of the last second during a run, and of the whole run after it.

        A run without a current sample, as while it stops, yields nothing: the previous run's numbers would be taken for
        its own.
        """
        state = self._frame.state
        if (sample := current_sample(self._frame)) is not None:
            if (requests := sample.of_node(self._node)) is not None:
                yield self._cell("requests", "last second")
                yield self._cell("req/s", f"{requests.ok / (sample.end - sample.start):,.0f}")
                yield from self._latencies(requests.p50_us, requests.p99_us)
                yield self._failed(requests.failed)
                yield from self._wait(requests)
        elif state.running_row is None and (row := state.last_ended_row) is not None and row.result is not None:
            outcome = row.result.outcome
            if served := next((served for served in outcome.by_node if served.node == self._node), None):
                yield self._cell("whole run", row.name)
                yield self._cell("req/s", numbers.rate(outcome.rps_of(served)))
                yield from self._latencies(served.p50_us, served.p99_us)
                # The page lists the node's failures by cause above the grid. The same count is not repeated here.
                listed_above = sum(group.count for group in row.failure_groups if group.node == self._node)
                if not listed_above or listed_above != served.failed:
                    yield self._failed(served.failed)

    def _latencies(self, p50_us: int | None, p99_us: int | None) -> Iterator[NamedValue]:
        for name, microseconds in (("p50", p50_us), ("p99", p99_us)):
            yield self._cell(name, "—" if microseconds is None else f"{numbers.milliseconds(microseconds)} ms")

    def _failed(self, failed: int) -> NamedValue:
        return self._cell("failed", f"{failed:,}", is_problem=failed > 0)

    def _wait(self, requests: NodeSample) -> Iterator[NamedValue]:
        if requests.is_hanging:
            yield self._cell("waiting", numbers.short_seconds(requests.waiting_s), is_problem=True)

    def _metrics(self, group: GridGroup, graphed: Collection[str] = ()) -> Iterator[NamedValue]:
        for metric in NODE_METRICS:
            value = self._readings.of(metric)
            if metric.group is not group or not metric.label or value is None:
                continue
            if isinstance(value, Durations):
                yield from self._durations(metric.label, value, is_graphed=metric.name in graphed)
            elif metric.name not in graphed and (value or not metric.is_scraped):
                problem = _PROBLEM_BY_METRIC.get(metric.name)
                is_problem = metric.is_trouble or (problem is not None and self._has_problem(problem))
                text = metric.format(value)
                if metric.is_trouble:
                    text += " so far"  # since this program began, also before the node's restarts
                if problem is Problem.SLOW_FSYNC and self.member is not None:
                    text += fsync_period_text(self.member.fsync_period_s)
                yield self._cell(metric.label, text, is_problem=is_problem)

    def _durations(self, name: str, durations: Durations, *, is_graphed: bool) -> Iterator[NamedValue]:
        activity = self._readings.activity
        if durations.mean_ms is None or activity is None:
            return
        period = f"over {max(activity.until - activity.since, 1):.0f} s"
        is_slow = durations.slowest_over_ms >= SLOW_MS
        if not is_graphed:
            yield self._cell(name, f"{card_parts.mean_text(durations.mean_ms)} {period}")
        elif not is_slow:
            return
        peak = short_milliseconds(durations.peak_ms)
        if durations.p99_ms is None:
            yield self._cell(f"{name} max", f"≤ {peak} {period}", is_problem=is_slow)
        else:  # the node computes it, over a period that it does not report
            yield self._cell(f"{name} p99", peak, is_problem=is_slow)

    def _resources(self, graphed: Collection[str]) -> Iterator[NamedValue]:
        yield from self._metrics(GridGroup.RESOURCES, graphed)
        if (member := self.member) is None:
            return
        if member.db_bytes is not None and member.quota_bytes:
            share = f"{member.quota_share:.0%} of {format_size(member.quota_bytes)}"
            yield self._cell("quota", share, is_problem=self._has_problem(Problem.QUOTA))
        if member.version:
            yield self._cell("version", clean(member.version, 24))
