"""Evidence for durability violations: when the writes were acknowledged, by which node, and around which fault."""

from __future__ import annotations

from dataclasses import dataclass

from confman_tui.checks.run_history import RunHistory
from confman_tui.clients.node_names import full_name
from confman_tui.history.finding import Bar, Evidence
from confman_tui.history.operation import Operation
from confman_tui.history.write_verdict import Breach
from confman_tui.settings.faults.kinds import ALL_FAULTS

_PERIOD_GAP_S = 2.0
"""Violations further apart than this belong to different periods."""
_MAX_PERIODS = 9


@dataclass(slots=True, order=True)
class _ViolationPeriod:
    start: float
    end: float
    breach: Breach
    node: str
    count: int = 0


class Violations:
    """Counts durability violations by second and node, so that millions of them take little memory."""

    def __init__(self) -> None:
        self._seconds: dict[tuple[Breach, str, int], _ViolationPeriod] = {}

    def add(self, breach: Breach, write: Operation) -> None:
        at = write.end
        second = self._seconds.setdefault((breach, write.node, int(at)), _ViolationPeriod(at, at, breach, write.node))
        second.start, second.end, second.count = min(second.start, at), max(second.end, at), second.count + 1

    def evidence(self, history: RunHistory) -> Evidence:
        """Return a sentence and a timeline bar for each of the first violation periods, and the faults near them."""
        periods, notes, bars = self._periods(), list[str](), list[Bar]()
        for one in periods[:_MAX_PERIODS]:
            what = f"{one.count:,} {one.breach}"
            how = "refused" if one.breach is Breach.PHANTOM else "acknowledged"
            when = f"{one.start - history.started:.2f} to {one.end - history.started:.2f} s into the run"
            cause = _nearest_cause(one, history)
            notes.append(f"{what}: {how} by {full_name(one.node)} {when}; {_time_from_cause_text(one, cause)}.")
            bars += [Bar(one.node, one.start, one.end, what, violation=True), *filter(None, [cause])]
        if more := periods[_MAX_PERIODS:]:
            notes.append(f"{sum(one.count for one in more):,} more in {len(more):,} later periods.")
        ordered = tuple(sorted(dict.fromkeys(bars), key=lambda bar: bar.start))
        return Evidence(tuple(notes), ordered, history.started) if periods else Evidence()

    def _periods(self) -> list[_ViolationPeriod]:
        periods: list[_ViolationPeriod] = []
        for (breach, node, _), second in sorted(self._seconds.items()):
            last = periods[-1] if periods else None
            if last is None or (last.breach, last.node) != (breach, node) or second.start - last.end > _PERIOD_GAP_S:
                periods.append(last := _ViolationPeriod(second.start, second.end, breach, node))
            last.end, last.count = second.end, last.count + second.count
        return sorted(periods)


def _nearest_cause(period: _ViolationPeriod, history: RunHistory) -> Bar | None:
    """Return the fault closest to the period's end or, in a run without faults, the closest loss of a leader."""
    causes = []
    for place, fault in enumerate(history.faults):
        undone = (one.at for one in history.faults[place:] if one.node == fault.node and one.kind not in ALL_FAULTS)
        if fault.kind in ALL_FAULTS and (end := next(undone, max(fault.at, history.ended))) >= history.started:
            causes.append(Bar(fault.node, fault.at, end, str(fault.kind)))
    causes = causes or [Bar(node, at, at, "leadership loss") for at, node in history.leaders_lost]
    return min(causes, key=lambda bar: max(bar.start - period.end, period.end - bar.end, 0.0), default=None)


def _time_from_cause_text(period: _ViolationPeriod, cause: Bar | None) -> str:
    if cause is None:
        return "no fault was injected and no election seen"
    gap_s = cause.start - period.end
    side = "before" if gap_s >= 0 else "after"
    return f"the last {abs(gap_s):.2f} s {side} the {cause.label} of {full_name(cause.lane)}"
