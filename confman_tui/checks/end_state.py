"""Checks the end state of a run: it fails if it ends during write downtime, and warns of an unhealthy member."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from msgspec import structs

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.downtime.part_lists import parts_text
from confman_tui.cluster.downtime.write_window import DowntimePart, DowntimeReason
from confman_tui.cluster.health.findings.health_finding import Problem
from confman_tui.cluster.health.model import ClusterHealth, MemberHealth, Role
from confman_tui.cluster.health.record import HealthRecord
from confman_tui.cluster.states import ClusterView, NodeState, NodeView
from confman_tui.cluster.unobserved import Blindness
from confman_tui.core.errors import EXIT_OK, EXIT_UNAVAILABLE, Reason
from confman_tui.core.silence import MIN_FINAL_OUTAGE_S
from confman_tui.core.text.numbers import in_brackets, name_list
from confman_tui.faults.statements import DownAgain, FaultNotUndone, WritesDidNotResume
from confman_tui.findings.advice import Advice, AdviceContext
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import AT_RUN_END, NodeCondition, SavedStatement, Statement, without_repetitions

CHECK = "end state"
NODES_CHECK = "nodes"
STUCK_NODE_ADVICE = Advice("stuck node", "read that node's log for why it is stuck")
_ALSO_CAUSED_BY_FAULTS = (Problem.VOTERS_MISSING, Problem.UNREACHABLE)
_TOLD_EVEN_IF_LASTING = (Problem.LINK_DOWN, Problem.NO_COMMITS)
_TOLD_ONCE_ENDED = (Problem.MEMBER_STALLED, Problem.NOT_SERVING)
"""`gray_failures` reports these problems only if they are over. While they last, `member_problems` reports them."""


class NodeDown(NodeCondition, frozen=True):
    kind = "node_down"
    usual_advice = Advice.to_look_at_nodes(Reason.NODE_DOWN)
    timed_out: bool = False
    returns_errors: bool = False

    @property
    def word(self) -> Reason:
        return Reason.NODE_NOT_SERVING if self.returns_errors else Reason.NODE_DOWN

    def sentence(self, names: NodeNames) -> str:
        return f"{self.nodes_text(names)} {self.is_text(_failure_text(self))}"

    def advice_on(self, context: AdviceContext) -> Advice:
        return NodeNotServing.usual_advice if self.returns_errors else self.usual_advice


class NodeNotServing(NodeCondition, frozen=True):
    kind = "node_not_serving"
    usual_advice = Advice.to_look_at_nodes("node not serving")
    why: str
    is_only_stalled: bool = False
    """Whether the node does not apply the log, while no read through it was seen to fail."""

    def sentence(self, names: NodeNames) -> str:
        if self.is_only_stalled:
            state = f"responded, but was {self.why} {AT_RUN_END}" if self.at_run_end else f"is {self.why}"
            return f"{self.nodes_text(names)} {state}"
        what = f"responded, but served nothing {AT_RUN_END}" if self.at_run_end else "responds, but serves nothing"
        return f"{self.nodes_text(names)} {what} ({self.why})"

    def advice_on(self, context: AdviceContext) -> Advice:
        return STUCK_NODE_ADVICE if self.is_only_stalled else self.usual_advice


class NodeOutOfService(NodeCondition, frozen=True):
    kind = "node_out_of_service"
    usual_advice = Advice(Reason.NODE_OUT_OF_SERVICE, "read its log")
    down_s: float
    not_ready_s: float
    behind_s: float
    times: int
    is_lasting: bool
    timed_out: bool = False
    """Whether its polls only timed out during ``down_s``."""
    returns_errors: bool = False
    """Whether it responded with errors for most of ``down_s``."""

    def sentence(self, names: NodeNames) -> str:
        seconds = {_failure_text(self): self.down_s, "not ready": self.not_ready_s, "behind": self.behind_s}
        spells = name_list(f"{what} for {time_s:.1f} s" for what, time_s in seconds.items() if round(time_s, 1))
        lasting = "until the end of the run" if self.at_run_end else "and still is"
        details = [f"{self.times:,} times" if self.times > 1 else "", lasting if self.is_lasting else ""]
        how_often = in_brackets(", ".join(filter(None, details)))
        return f"{self.nodes_text(names)} was {spells} outside any fault or election{how_often}"


def _failure_text(found: NodeDown | NodeOutOfService) -> str:
    if found.returns_errors:
        return "responding with an error"
    return "unresponsive" if found.timed_out else "down"


def as_of_run_end(finding: Finding) -> Finding:
    """Mark the finding's statements on nodes as describing the end of the run, since the nodes may recover later."""
    return replace(finding, statements=tuple(map(_as_of_run_end, finding.statements)))


def _as_of_run_end(saved: SavedStatement) -> SavedStatement:
    for condition in (NodeDown, NodeNotServing, NodeOutOfService, FaultNotUndone, DownAgain):
        if (found := condition.read(saved)) is not None:
            return structs.replace(found, at_run_end=True).saved()
    return saved


def with_beginnings(finding: Finding, record: HealthRecord) -> Finding:
    """Add since when each node that the end state names has been down, or has served nothing."""

    def with_beginning(saved: SavedStatement) -> SavedStatement:
        found = NodeDown.read(saved) or NodeNotServing.read(saved)
        if found is None or not found.nodes:
            return saved
        problems = (Problem.MEMBER_DOWN, Problem.MEMBER_NOT_READY, Problem.MEMBER_STALLED)
        return structs.replace(found, began_at=record.troubled_since(found.nodes[0], *problems)).saved()

    return replace(finding, statements=tuple(map(with_beginning, finding.statements)))


def with_late_resumption(finding: Finding, after_s: float) -> Finding:
    """Add to the finding that writes resumed ``after_s`` after the load's end. Its exit code stays the same."""
    statements = list(finding.statements)
    word = finding.brief
    for position, saved in enumerate(statements):
        if (found := WritesDidNotResume.read(saved)) is not None:
            resumed = structs.replace(found, resumed_after_s=after_s)
            statements[position] = resumed.saved()
            word = resumed.word if position == 0 else word
    return replace(finding, statements=tuple(statements), brief=word)


def _is_known_to_fail(member: MemberHealth) -> bool:
    return member.works is False and member.role is not Role.REMOVED and not member.evidence.conflict


def _is_down(member: MemberHealth) -> bool:
    return member.role is Role.DOWN or member.evidence.responds is False


def _problem_of(member: MemberHealth, name: str) -> Statement:
    nodes = (member.endpoint,) if member.endpoint else ()
    if _is_down(member):
        return NodeDown(nodes=nodes, subject=name, timed_out=member.timed_out, returns_errors=member.returns_errors)
    is_only_stalled = member.evidence.progresses is False and member.evidence.serves is not False and not member.error
    why = member.error or member.problem_text
    return NodeNotServing(nodes=nodes, subject=name, why=why, is_only_stalled=is_only_stalled)


def member_problems(
    health: ClusterHealth,
    view: ClusterView,
    load_start: float,
    faulted: Collection[str] = (),
    *,
    disturbed: bool = False,
) -> Iterator[Statement]:
    """Yield a statement for each disagreement between members, and each member known to be unhealthy.
    ``load_start`` is when the load began. The endpoints in ``faulted`` are skipped, as the fault check reports them.
    ``disturbed`` says that injected faults may have kept other members from serving; such members then count only if
    they are down, or have been failing since before the load."""
    yield from _cluster_problems(health, had_faults=bool(faulted) or disturbed)
    if view.blindness is Blindness.UNREACHABLE:
        return  # no member can be blamed
    nodes = {node.node: node for node in view.nodes}
    for member in filter(_is_known_to_fail, health.members):
        node = nodes.get(member.endpoint or "")
        if node is not None and (node.node in faulted or _is_excused(member, node, view.at, load_start, disturbed)):
            continue
        yield _problem_of(member, (member.own_name or member.name) if view.membership.reported else "")


def _cluster_problems(health: ClusterHealth, *, had_faults: bool) -> Iterator[Statement]:
    for finding in health.contradictions:
        yield structs.replace(finding.past, reason=Reason("members contradict each other"))
    for finding in health.findings:
        if finding.problem is Problem.LEADER_UNKNOWN or (finding.problem in _ALSO_CAUSED_BY_FAULTS and not had_faults):
            yield finding.past


def _is_excused(member: MemberHealth, node: NodeView, now: float, load_start: float, disturbed: bool) -> bool:
    """Return whether a member's failure is too recent to count, or may follow from a fault on another node.

    Example: the load runs from 90 to 100 s. If n3 has not been ready since 80 s, no fault of this run explains that.
    Since 99.5 s, it may be an ordinary election, but a refused connection counts at once. Since 95 s, it is excused
    only if faults were injected (``disturbed``). A fault on another node never excuses a member that is down.
    """
    is_down = _is_down(member)
    if is_down or member.role is Role.NOT_READY:
        since = node.since or now
        if since <= load_start:
            return False
        if node.state is not NodeState.REFUSED and now - since < MIN_FINAL_OUTAGE_S:
            return True
    return disturbed and not is_down


def gray_failures(record: HealthRecord) -> Iterator[Statement]:
    """Yield a statement for each broken link, a time without commits, each member that stopped serving but
    recovered, and each member that refused its polls, so that an election may have been missed."""
    for seen in record.seen:
        found = seen.statement.past
        is_told = found.problem in _TOLD_EVEN_IF_LASTING or (not seen.active and found.problem in _TOLD_ONCE_ENDED)
        if found.problem is Problem.NOT_OBSERVED and found.members:
            yield structs.replace(found, reason=Reason.POLLS_REFUSED)
        elif found.is_serving_unchecked or is_told:
            yield found


def end_state_finding(
    down: Mapping[str, str],
    open_outage_s: float,
    problems_of_members: Sequence[Statement] = (),
    *,
    reason: DowntimeReason | None = None,
    parts: Sequence[DowntimePart] = (),
    is_ours: bool = False,
    unresponsive: Sequence[str] = (),
    returning_errors: Sequence[str] = (),
) -> Finding | None:
    """Return None if the run ended well. ``down`` has the member name, or "", of each node that is down and that the
    fault check does not report. ``open_outage_s`` is the write downtime still lasting at the load's end, for this
    ``reason``; it only warns if this program caused it (``is_ours``). ``problems_of_members`` comes from
    `member_problems`."""
    problems: list[Statement] = []
    status = FindingStatus.WARNING
    code = EXIT_OK
    if open_outage_s >= MIN_FINAL_OUTAGE_S:
        why = parts_text(parts, reason) or None
        problems.append(WritesDidNotResume(seconds=open_outage_s, why=why))
        if not is_ours:
            status = FindingStatus.FAILED
            code = EXIT_UNAVAILABLE
    for node, name in down.items():
        problems.append(
            NodeDown(
                nodes=(node,), subject=name, timed_out=node in unresponsive, returns_errors=node in returning_errors
            )
        )
    problems += problems_of_members
    if not problems:
        return None
    return Finding.of_check(CHECK, status, *without_repetitions(problems), exit_code=code)


def absences_finding(absences: Sequence[NodeOutOfService], end_state: Finding | None) -> Finding | None:
    """Return a warning on the nodes that were out of service without a fault; None if there is none. A node is left out
    if its only absence lasts until the end, and the ``end_state`` finding already names the node."""
    named = () if end_state is None else end_state.nodes
    statements = tuple(
        absence for absence in absences if not (absence.nodes[0] in named and absence.times == 1 and absence.is_lasting)
    )
    if not statements:
        return None
    return Finding.of_check(NODES_CHECK, FindingStatus.WARNING, *statements)
