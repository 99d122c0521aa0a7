"""Puts faults, elections and logged lines between an example's operations, in an order that is possible.

An `Example` is the history of one key that shows a violation, as a list of steps. It comes here with only the
operations on that key. The "decisive" step is the operation that the violation is about. The first step may be the
key's "seeding": the write that gave it a value before the run. A "silence" is a period in which a node was killed or
paused, and so could do nothing.

Each time is that of an observation, which comes after its event: a response is read, a poll shows a leader, a log is
read. Sorted as they are, a node may seem to acknowledge a write after its death, or before its election. So:

- a request whose node was killed or paused before we read the response is placed when it was sent;
- a kill or pause comes no earlier than a request that its node has still served;
- a line that was read while its node was dead or paused is placed just before that fault;
- an election comes no later than a write that needed it.

Example: a put is sent at 1.50 s, its node is killed at 1.53 s, and the response is read at 2.05 s.
The put is shown at 1.50 s.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from math import inf

import msgspec

from confman_tui.checks.examples.clues import FaultPeriod, fault_periods
from confman_tui.cluster.injected_fault import Fault
from confman_tui.cluster.node_logs import NodeLogLine
from confman_tui.core.node_log import LogLevel
from confman_tui.core.text.log_lines import message_of
from confman_tui.elections.election import Election
from confman_tui.findings.example import Example, ExampleStep, StepKind, StepOutcome
from confman_tui.findings.finding import Finding
from confman_tui.settings.faults.kinds import FaultKind

_MAX_EVENTS = 12
_MAX_LINE_CHARS = 240
_SIMULTANEOUS_S = 0.25
_INSTANT_S = 1e-5
"""Added to or subtracted from a time, to sort a step just after or before another."""
_SILENCING = (FaultKind.KILL, FaultKind.PAUSE)
_RESPONSES = (StepOutcome.ACKNOWLEDGED, StepOutcome.CONFLICT)
"""The outcomes that only a running node can cause."""


class Surroundings(msgspec.Struct, frozen=True):
    """What is known of a run apart from its operations."""

    faults: Sequence[Fault] = ()
    elections: Sequence[Election] = ()
    log_lines: Sequence[NodeLogLine] = ()
    node_names: Mapping[str, str] = msgspec.field(default_factory=dict)

    def add_to(self, finding: Finding) -> Finding:
        return finding.with_examples(map(self.around, finding.examples))

    def around(self, example: Example) -> Example:
        """Return the example with the faults, elections and logged lines of its time between its operations."""
        periods = list(fault_periods(self.faults))
        silences = [period for period in periods if period.kind in _SILENCING]
        since, until = _time_range(example, periods)

        operations = [_before_silence(step, silences) for step in example.steps]
        events = list(self._fault_steps(operations, silences))
        events += self._election_steps(operations)
        lines = telling_lines(self.log_lines, since, until, example.wrong_nodes)

        steps = list(operations)
        steps += [log_step(line, self.faults) for line in lines]
        steps += [event for event in events if since <= event.at <= until]
        steps.sort(key=lambda step: step.at)
        steps = _with_faults_joined(steps)

        shown = _without_distant_events(steps)
        omitted = len(steps) - len(shown)
        if steps:
            # The first step may be the key's seeding, long before `since`. Events in between are only counted.
            after_seeding = [event for event in events if steps[0].at < event.at < since]
            omitted += len(_with_faults_joined(after_seeding))
        return replace(example, steps=tuple(shown), omitted_events=omitted, node_names=dict(self.node_names))

    def _fault_steps(self, operations: Sequence[ExampleStep], silences: Sequence[FaultPeriod]) -> Iterator[ExampleStep]:
        """Yield a step for each fault. A kill or pause is placed after the last response that its node still gave."""
        silent_until = {(period.node, period.start): period.end for period in silences}
        for fault in self.faults:
            until = silent_until.get((fault.node, fault.at), fault.at)
            after_responses = [
                step.at + _INSTANT_S
                for step in operations
                if step.outcome in _RESPONSES and fault.node in step.nodes and fault.at <= step.at < until
            ]
            yield ExampleStep(
                max(after_responses, default=fault.at),
                StepKind.FAULT,
                (fault.node,),
                fault=fault.kind.value,
                amount=fault.amount,
                peer=fault.peer,
                was_leader=any(_has_deposed(fault, election) for election in self.elections),
            )

    def _election_steps(self, operations: Sequence[ExampleStep]) -> Iterator[ExampleStep]:
        """Yield a step for each new leader: when a poll first showed it, or before the first write that needed it."""
        for election in self.elections:
            seen_after_s = [seconds for seconds in (election.claim_s, election.serving_s) if seconds is not None]
            # In a `stalled` election, the old leader was only lost for a while, and went on in its term.
            if election.new_leader is None or election.stalled or not seen_after_s:
                continue
            seen_at = election.origin + min(seen_after_s)
            needed_at = [
                step.at - _INSTANT_S for step in operations if _may_have_needed_new_leader(step, election, seen_at)
            ]
            at = min([seen_at, *needed_at])
            yield ExampleStep(at, StepKind.ELECTION, (election.new_leader,), term=election.term_after)


def _has_deposed(fault: Fault, election: Election) -> bool:
    """Return whether this fault hit the leader and caused the election."""
    cause = election.fault
    if cause is None or not fault.node == cause.node == election.old_leader:
        return False
    return cause.kind is fault.kind and abs(cause.at - fault.at) < _SIMULTANEOUS_S


def _may_have_needed_new_leader(step: ExampleStep, election: Election, seen_at: float) -> bool:
    """Return whether the new leader may have committed the write before a poll showed that leader."""
    if step.outcome not in _RESPONSES or step.kind in (StepKind.READ, StepKind.SEED):
        return False
    if election.old_leader in step.nodes and election.old_leader != election.new_leader:
        return False
    earliest = seen_at - max(2 * election.uncertainty_s, _SIMULTANEOUS_S)
    return step.at > max(earliest, election.origin + (election.lost_s or 0.0) / 2)


def _before_silence(step: ExampleStep, silences: Sequence[FaultPeriod]) -> ExampleStep:
    """Move an operation to the time when it was sent, if its node fell silent before we read the response."""
    if step.outcome not in _RESPONSES or step.sent_at is None:
        return step
    if any(period.node in step.nodes and period.has_silenced(step.sent_at, step.at) for period in silences):
        return replace(step, at=step.sent_at)
    return step


def _time_range(example: Example, periods: Sequence[FaultPeriod]) -> tuple[float, float]:
    """Return the start and the end of the time whose events are shown.

    That is the time from the example's first operation (a seeding counts only if it is decisive) to the violation.
    The start is moved back to include the faults that were in effect during that time. If there were none, it is
    moved back to include the run's last fault before it, with the faults that overlapped that one.
    """
    operations = [step for step in example.steps if step.is_decisive or step.kind is not StepKind.SEED]
    since = min((step.sent_at or step.at for step in operations), default=example.origin)
    until = max((step.at for step in example.steps), default=inf)
    if example.responses:  # the violation is in the final read-back, which follows all steps
        until = inf

    begun = [period for period in periods if period.start <= until]
    relevant = [period for period in begun if period.end >= since]
    if begun and not relevant:
        last_fault = begun[-1]
        if last_fault.end >= example.origin:
            relevant = [period for period in begun if period.end >= last_fault.start]
    for period in relevant:
        since = min(since, period.start)
    return since, until


def telling_lines(
    lines: Sequence[NodeLogLine], since: float, until: float = inf, suspects: Collection[str] = ()
) -> list[NodeLogLine]:
    """Choose the few logged lines that are shown for the time from ``since`` to ``until``.

    These are the first error and the first marked line (one that matches a pattern for noteworthy lines), so that
    neither hides the other. Sound nodes log errors about each fault too, so the first error and the first marked line
    of the ``suspects`` (nodes) are added. If no error was logged in that time, the suspects' last earlier one is taken.
    """
    not_too_late = [line for line in lines if line.at - line.uncertainty_s <= until]
    messages = [line for line in not_too_late if line.marked or not line.continues]
    errors = [line for line in messages if line.level >= LogLevel.ERROR]
    marked = [line for line in messages if line.marked]

    chosen = []
    for group in (errors, marked):
        in_time = [line for line in group if line.at >= since]
        of_suspects = [line for line in in_time if line.node in suspects]
        chosen += in_time[:1]
        chosen += of_suspects[:1]
    if not any(line.level >= LogLevel.ERROR for line in chosen):
        errors_of_suspects = [line for line in errors if line.node in suspects]
        chosen += errors_of_suspects[-1:]
    without_repeats = dict.fromkeys(chosen)
    return sorted(without_repeats, key=lambda line: line.at)


def log_step(line: NodeLogLine, faults: Sequence[Fault]) -> ExampleStep:
    """Return the step for a logged line. A line that was read during its node's silence is placed before that."""
    at = line.at
    for period in fault_periods(faults):
        if period.kind in _SILENCING and period.node == line.node and period.start <= at < period.end:
            at = period.start - _INSTANT_S
    text = message_of(line.text) or line.text
    if len(text) > _MAX_LINE_CHARS:
        text = text[:_MAX_LINE_CHARS] + "…"
    return ExampleStep(at, StepKind.LOG, (line.node,), text=text, may_be_earlier=line.uncertainty_s > 0)


def _with_faults_joined(steps: Sequence[ExampleStep]) -> list[ExampleStep]:
    """Make one step of the same fault on several nodes at once, as in a power cut."""
    joined: list[ExampleStep] = []
    for step in steps:
        if joined and _is_same_fault(joined[-1], step):
            joined[-1] = replace(joined[-1], nodes=(*joined[-1].nodes, *step.nodes), was_leader=False)
        else:
            joined.append(step)
    return joined


def _is_same_fault(first: ExampleStep, second: ExampleStep) -> bool:
    is_alike = (first.fault, first.amount, first.peer) == (second.fault, second.amount, second.peer)
    return first.kind is StepKind.FAULT and is_alike and second.at - first.at <= _SIMULTANEOUS_S


def _without_distant_events(steps: Sequence[ExampleStep]) -> list[ExampleStep]:
    """Keep only the `_MAX_EVENTS` faults and elections that are closest to the decisive operation."""
    decisive_at = next((step.at for step in steps if step.is_decisive), 0.0)
    events = [step for step in steps if step.kind in (StepKind.FAULT, StepKind.ELECTION)]
    closest_first = sorted(events, key=lambda step: abs(step.at - decisive_at))
    distant = set(closest_first[_MAX_EVENTS:])
    return [step for step in steps if step not in distant]
