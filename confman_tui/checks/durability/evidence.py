"""Evidence for durability violations: what the writes were, when and by which node they were acknowledged, and the
faults from then on.

"3 writes lost" does not tell the user where to look. So the read-back hands each violated write to `Violations`, which
groups the writes into *periods*: violations of one kind, whose writes one node responded to at about the same time.
Each period gets a sentence and a bar on the timeline, beside its possible *causes*: the injected faults or, if there
were none, the losses of a leader. For example:

    3 lost: acknowledged by a:1 10.00 to 11.50 s into the run; the last 0.50 s before the kill of a:1.
"""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf

from confman_tui.checks.examples.clues import FaultPeriod, fault_periods
from confman_tui.checks.examples.of_keys import ViolatingKey, ViolatingKeys
from confman_tui.checks.run_history import RunHistory, period_text
from confman_tui.clients.node_names import full_name
from confman_tui.core.text.numbers import counted, name_list
from confman_tui.findings.finding import Bar, Evidence, Finding
from confman_tui.history.operation import Kind, Operation
from confman_tui.history.write_verdict import Breach, WriteKind
from confman_tui.settings.faults.kinds import ALL_FAULTS, FaultKind

_PERIOD_GAP_S = 2.0
"""Violations further apart than this belong to different periods."""
_MAX_PERIODS = 9
_MAX_BARS = 20
_MAX_FAULTS_IN_PERIOD_NOTE = 6
"""A period's note names at most this many faults. If there are more, an extra note at the end lists them all."""
_SIMULTANEOUS_S = 0.25
"""Faults of one kind that begin within this time are named together, as those of a power cut."""
_WRITE_KINDS = {Kind.SEED: WriteKind.SEED, Kind.DELETE: WriteKind.DELETE}
_RETURNS = {
    FaultKind.KILL.noun: FaultKind.RESTART.noun,
    FaultKind.STOP.noun: FaultKind.RESTART.noun,
    FaultKind.PAUSE.noun: FaultKind.RESUME.noun,
}
"""For each fault that stops a node from responding, the noun for the node's return."""
_NOUNS = {WriteKind.SEED: "seeded key", WriteKind.DELETE: "delete"}


def write_kind_of(breach: Breach, write: Operation) -> WriteKind:
    """Return the kind of the write that a violation is about. A phantom is about a refused value."""
    return WriteKind.WRITE if breach is Breach.PHANTOM else _WRITE_KINDS.get(write.kind, WriteKind.WRITE)


@dataclass(slots=True, order=True)
class _ViolationPeriod:
    """Violations of one kind, whose writes got their responses from ``node`` between ``start`` and ``end``."""

    start: float
    end: float
    breach: Breach
    write: WriteKind
    node: str
    was_interrupted: bool = False
    """Whether seeded keys had a later write that is indeterminate."""
    count: int = 0
    first_sent: float = inf
    last_sent: float = 0.0
    """When the first and the last of the writes were sent. Kept only for the periods of a single second."""

    @property
    def label(self) -> str:
        if self.write is WriteKind.WRITE or self.was_interrupted:
            return f"{self.count:,} {self.breach}"
        return f"{counted(self.count, _NOUNS[self.write])} {self.breach}"


class Violations:
    """Counts durability violations by second and node, so that millions of them take little memory."""

    def __init__(self) -> None:
        self._seconds: dict[tuple[Breach, WriteKind, str, bool, int], _ViolationPeriod] = {}
        self._keys = defaultdict[Breach, ViolatingKeys](ViolatingKeys)

    def add_key(self, key: ViolatingKey) -> None:
        self._keys[key.breach].add(key)

    def wrong_nodes(self, breach: Breach) -> tuple[str, ...]:
        return tuple(sorted(self._keys[breach].wrong_nodes)) if breach in self._keys else ()

    def with_proof(self, finding: Finding, history: RunHistory, *, only_phantoms: bool = False) -> Finding:
        """Return the finding with its evidence and examples. Building them can take seconds.

        ``only_phantoms`` is for a run whose keys were removed, so that missing writes are not held against the cluster.
        The finding then gets only the example of a phantom.
        """
        breaches = [breach for breach in self._keys if breach is Breach.PHANTOM or not only_phantoms]
        finding = finding.with_examples(self._keys[breach].example(history) for breach in breaches)
        return finding if only_phantoms else replace(finding, evidence=self.evidence(history))

    def add(self, breach: Breach, write: Operation, *, was_interrupted: bool = False) -> None:
        at = write.end
        group = (breach, write_kind_of(breach, write), write.node, was_interrupted)
        second = self._seconds.setdefault((*group, int(at)), _ViolationPeriod(at, at, *group))
        second.start = min(second.start, at)
        second.end = max(second.end, at)
        second.first_sent = min(second.first_sent, write.start)
        second.last_sent = max(second.last_sent, write.start)
        second.count += 1

    def evidence(self, history: RunHistory) -> Evidence:
        """Return a sentence and a timeline bar for each of the first violation periods, and the faults that may have
        caused them. The read-back does not tell when a write vanished, so every fault until then is named."""
        if not (periods := self._periods(list(fault_periods(history.faults)))):
            return Evidence()
        causes = _possible_causes(history, min(periods[0].start, history.started))
        notes = []
        already_listed: list[Bar] = []
        for period in periods[:_MAX_PERIODS]:
            notes.append(_period_note(period, causes, history, already_listed))
            already_listed = _causes_since(period, causes)
        if more := periods[_MAX_PERIODS:]:
            notes.append(f"{sum(period.count for period in more):,} more in {len(more):,} later periods.")
        suspects = _causes_since(periods[0], causes)
        if len(texts := _cause_texts(suspects, history)) > _MAX_FAULTS_IN_PERIOD_NOTE:
            notes.append(f"Everything between the first of these writes and the read-back: {', '.join(texts)}.")
        bars = [_period_bar(period, causes, history) for period in periods[:_MAX_PERIODS]]
        bars += filter(None, (_nearest_cause(period, causes, history) for period in periods[:_MAX_PERIODS]))
        bars += [cause for cause in suspects if cause.end >= history.started]
        shown = list(dict.fromkeys(bars))[:_MAX_BARS]
        return Evidence(tuple(notes), tuple(sorted(shown, key=lambda bar: bar.start)), history.started)

    def _periods(self, faults: Sequence[FaultPeriod]) -> list[_ViolationPeriod]:
        """Join the seconds of one kind and node that are at most `_PERIOD_GAP_S` apart; the earliest period first."""
        periods: list[_ViolationPeriod] = []
        last_group = None
        for (*group, _), as_read in sorted(self._seconds.items()):
            second = _as_acknowledged(as_read, faults)
            if group != last_group or second.start - periods[-1].end > _PERIOD_GAP_S:
                periods.append(replace(second, count=0))
            periods[-1].end = max(periods[-1].end, second.end)
            periods[-1].count += second.count
            last_group = group
        return sorted(periods)


def _as_acknowledged(period: _ViolationPeriod, faults: Sequence[FaultPeriod]) -> _ViolationPeriod:
    """Return the period with the times at which the node can have acknowledged its writes.

    A write's end is when the client read the response, which can be after the node was killed or paused. If n1 is
    killed at 10.00 s and its response is read at 10.05 s, n1 has sent that response before the kill. So the write is
    dated 10.00 s, and the evidence does not say that a dead node acknowledged it.
    """
    if period.breach is Breach.PHANTOM:
        return period
    start = period.start
    end = period.end
    for fault in faults:
        if fault.node == period.node and fault.has_silenced(period.first_sent, start):
            start = fault.start
        if fault.node == period.node and fault.has_silenced(period.last_sent, end):
            end = fault.start
    return replace(period, start=min(start, end), end=end)


def _possible_causes(history: RunHistory, since: float) -> list[Bar]:
    """Return the faults that were in effect at ``since`` or later; if there are none, the losses of a leader.

    ``history.faults`` also has the steps that undo a fault, such as a restart. A fault lasts until the next such step
    on its node, or else until the end of the load.
    """
    causes = []
    for place, fault in enumerate(history.faults):
        later = history.faults[place:]
        undone = (undo.at for undo in later if undo.node == fault.node and undo.kind not in ALL_FAULTS)
        if fault.kind in ALL_FAULTS and (end := next(undone, max(fault.at, history.ended))) >= since:
            causes.append(Bar(fault.node, fault.at, end, fault.kind.noun))
    return causes or [Bar(node, at, at, "leadership loss") for at, node in history.leaders_lost]


def _causes_since(period: _ViolationPeriod, causes: Sequence[Bar]) -> list[Bar]:
    """Return the causes that had not ended when the period's first write was acknowledged."""
    return sorted((cause for cause in causes if cause.end >= period.start), key=lambda cause: cause.start)


def _nearest_cause(period: _ViolationPeriod, causes: Sequence[Bar], history: RunHistory) -> Bar | None:
    """Return the cause within the run that is closest to the period's end."""
    in_run = (cause for cause in causes if cause.end >= history.started)
    return min(in_run, key=lambda bar: max(bar.start - period.end, period.end - bar.end, 0.0), default=None)


def _period_bar(period: _ViolationPeriod, causes: Sequence[Bar], history: RunHistory) -> Bar:
    """Return the time in which the writes were acknowledged; for seeded keys, the run from its first cause on."""
    if period.write is not WriteKind.SEED:
        return Bar("writes", period.start, period.end, period.label, violation=True)
    first_cause_at = min((cause.start for cause in _causes_since(period, causes)), default=history.started)
    start = max(first_cause_at, history.started)
    return Bar("seeded keys", start, max(start, history.ended), period.label, violation=True)


def _period_note(
    period: _ViolationPeriod, causes: Sequence[Bar], history: RunHistory, already_listed: list[Bar]
) -> str:
    """Describe a period and its possible causes. ``already_listed`` are the causes of the note before; the same list
    is not repeated."""
    suspects = _causes_since(period, causes)
    texts = _cause_texts(suspects, history)
    listed = ", ".join(texts[:_MAX_FAULTS_IN_PERIOD_NOTE])
    if (more := len(texts) - _MAX_FAULTS_IN_PERIOD_NOTE) > 0:
        listed += f", and {more:,} more"
    if period.write is WriteKind.SEED:
        since = f"until the read-back: {listed}" if listed else "no fault was injected, and the run saw no election"
        later = ", then written or deleted with an unknown outcome" if period.was_interrupted else ""
        return f"{period.label}: acknowledged before the run{later}; {since}."
    how = "rejected" if period.breach is Breach.PHANTOM else "acknowledged"
    when = period_text(history, period.start, period.end)
    nearest = _nearest_cause(period, causes, history)
    note = f"{period.label}: {how} by {full_name(period.node)} {when}; {_time_from_cause_text(period, nearest)}"
    return f"{note}." if suspects in ([], [nearest], already_listed) else f"{note}; until the read-back: {listed}."


def _cause_texts(causes: Sequence[Bar], history: RunHistory) -> list[str]:
    """Describe each cause, and simultaneous ones together."""
    groups: list[list[Bar]] = []
    for cause in causes:
        if groups and groups[-1][0].label == cause.label and cause.start - groups[-1][0].start <= _SIMULTANEOUS_S:
            groups[-1].append(cause)
        else:
            groups.append([cause])
    texts = []
    for group in groups:
        nodes = name_list(full_name(cause.lane) for cause in group)
        texts.append(f"{group[0].label} of {nodes} at {group[0].start - history.started:.2f} s")
    return texts


def _time_from_cause_text(period: _ViolationPeriod, cause: Bar | None) -> str:
    """Say how long before or after the cause the period's last write got its response.

    If n1 is killed at 10.0 s, is restarted at 10.1 s and acknowledges a write at 10.52 s, the time counts from the
    restart: "0.42 s after the restart". A gap of exactly 0 comes from `_as_acknowledged`, and means "just before".
    """
    if cause is None:
        return "no fault was injected and no election seen"
    gap_s = cause.start - period.end
    if gap_s == 0:
        return f"the last just before the {cause.label} of {full_name(cause.lane)}"
    if period.end > cause.end and cause.lane == period.node and cause.label in _RETURNS:
        return f"the last {period.end - cause.end:.2f} s after the {_RETURNS[cause.label]} of {full_name(cause.lane)}"
    side = "before" if gap_s >= 0 else "after"
    return f"the last {abs(gap_s):.2f} s {side} the {cause.label} of {full_name(cause.lane)}"
