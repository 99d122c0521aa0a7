"""Checks the end state of a run: it fails if it ends during write downtime, and warns of an unhealthy member."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from confman_tui.cluster.elections import DowntimeReason
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Problem, Role, Severity
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.states import ClusterView, NodeState
from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE
from confman_tui.history.finding import Finding, FindingStatus

CHECK = "end state"
MIN_FINAL_OUTAGE_S = 2.0
"""A shorter outage at the end of a run may be an ordinary election, a slow write or a late poll."""
_ALSO_CAUSED_BY_FAULTS = (Problem.VOTERS_MISSING, Problem.UNREACHABLE)


def _is_known_to_fail(member: MemberHealth) -> bool:
    return member.works is False and member.role is not Role.REMOVED and not member.evidence.conflict


def _problem_of(member: MemberHealth, name: str | None, *, down: bool) -> tuple[str, str]:
    if down:
        return "node down", f"{name} is down"
    return "node not serving", f"{name} responds, but serves nothing ({member.error or member.problem_text})"


def member_problems(
    health: ClusterHealth,
    view: ClusterView,
    load_start: float,
    faulted: Collection[str] = (),
    *,
    disturbed: bool = False,
) -> Iterator[tuple[str, str]]:
    """Yield (short reason, sentence) for each disagreement between members, and each member known to be unhealthy.
    ``load_start`` is when the load began. The endpoints in ``faulted`` are skipped, as the fault check reports them.
    ``disturbed`` says that injected faults may have kept other members from serving; such members then count only if
    they are down, or have been failing since before the load."""
    yield from (("members contradict each other", finding.text) for finding in health.contradictions)
    kinds = (Problem.LEADER_UNKNOWN, *(() if faulted or disturbed else _ALSO_CAUSED_BY_FAULTS))
    yield from ((one.kind.replace("_", " "), one.text) for one in health.findings if one.kind in kinds)
    if view.blindness is Blindness.UNREACHABLE:
        return  # no member can be blamed
    nodes = {node.node: node for node in view.nodes}
    for member in filter(_is_known_to_fail, health.members):
        down = member.role is Role.DOWN or member.evidence.responds is False
        if (node := nodes.get(member.endpoint or "")) is not None:
            since = node.since or view.at
            has_bad_state = down or member.role is Role.NOT_READY
            throughout = has_bad_state and since <= load_start
            recent = has_bad_state and node.state is not NodeState.REFUSED and view.at - since < MIN_FINAL_OUTAGE_S
            if node.node in faulted or (not throughout and (recent or (disturbed and not down))):
                continue
        yield _problem_of(member, member.name if view.membership.reported else member.endpoint, down=down)


def gray_failures(record: HealthRecord) -> Iterator[tuple[str, str]]:
    """Yield (short reason, sentence) for each broken link, each member that stopped serving but recovered, and each
    member that refused its polls, so that an election may have been missed."""
    for seen in record.seen:
        kind, text = seen.finding.kind, seen.finding.text + ("" if seen.active else ", since cleared")
        if kind is Problem.NOT_OBSERVED and seen.finding.subject:
            yield "serving not checked" if seen.finding.severity is Severity.INFO else "polls refused", text
        elif kind is Problem.LINK_DOWN or (not seen.active and kind in (Problem.MEMBER_STALLED, Problem.NOT_SERVING)):
            yield kind.replace("_", " "), text


def end_state_finding(
    down: Sequence[str],
    open_outage_s: float,
    problems_of_members: Sequence[tuple[str, str]] = (),
    *,
    reason: DowntimeReason | None = None,
    is_ours: bool = False,
) -> Finding | None:
    """Return None if the run ended well. ``down`` lists the nodes that are down, unless the fault check reports them.
    ``open_outage_s`` is the write downtime still lasting at the load's end, for this ``reason``; it only warns if this
    program caused it (``is_ours``). ``problems_of_members`` comes from `member_problems`."""
    problems = list(dict.fromkeys([*(("node down", f"{node} is down") for node in down), *problems_of_members]))
    status, code = FindingStatus.WARNING, EXIT_OK
    if open_outage_s >= MIN_FINAL_OUTAGE_S:
        text = f"no write was accepted in the last {open_outage_s:.1f} s" + (f" ({reason.text})" if reason else "")
        problems.insert(0, ("writes did not resume", text))
        status, code = (status, code) if is_ours else (FindingStatus.FAILED, EXIT_UNAVAILABLE)
    if not problems:
        return None
    return Finding(CHECK, status, "; ".join(text for _, text in problems), code, problems[0][0])
