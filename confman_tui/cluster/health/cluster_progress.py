"""Does the cluster's log move? Chooses the log that members are compared with, and asks each for waiting writes."""

from collections.abc import Mapping, Sequence
from math import inf
from typing import Final, NamedTuple

from confman_tui.cluster.health.commit_counter import CommitCounter
from confman_tui.cluster.health.findings.of_cluster import NothingCommits
from confman_tui.cluster.health.log_progress import LeadersLog, Progress
from confman_tui.cluster.health.model import MemberHealth
from confman_tui.cluster.health.reports import EndpointReports
from confman_tui.cluster.health.waiting_writes import Commits, Standstill, WriteWait
from confman_tui.cluster.states import ClusterView, Poll
from confman_tui.core.silence import DOWN_AFTER_SILENCE_S, MAX_EVIDENCE_AGE_S

_UNDECIDED: Final = (Progress.SEEMS_STILL, Progress.IN_DOUBT, Progress.CATCHING_UP)


class LogMovement(NamedTuple):
    nothing_commits: NothingCommits | None = None
    seems_still: bool = False
    """Whether the next readings of the counters will show if a member, or the whole log, stands still."""


class ClusterProgress:
    """Compares the ``reports`` of all endpoints."""

    def __init__(self, reports: Mapping[str, EndpointReports]) -> None:
        self.allows_catching_up = True
        """See `LeadersLog.allows_catching_up`."""
        self._reports = reports
        self._start_ends_at = inf
        """Members and leaders that appear before this time were there when the polls began, or started together."""

    def record_poll(self, poll: Poll) -> None:
        if poll.ready:
            self._start_ends_at = min(self._start_ends_at, poll.sent + DOWN_AFTER_SILENCE_S)
        self._reports[poll.node].progress.record_poll(poll, is_late=poll.sent > self._start_ends_at)

    def awaits_applying(self, view: ClusterView) -> bool:
        """Return whether a ready member has not been seen to apply a write since its return, or ever."""
        members = (self._reports[url].progress for url in view.ready if url in self._reports)
        return any(member.awaits_applying(view.leader_since or -inf, view.at) for member in members)

    def leading_reports(self, view: ClusterView, responding: Sequence[EndpointReports]) -> EndpointReports:
        """Return the leader's reports or, if it is not polled, those of the member that is furthest ahead."""
        if view.leader in view.ready:
            return self._reports[view.leader or ""]
        return max(responding, key=lambda reports: reports.vitals.commit_index or 0, default=EndpointReports())

    def leaders_log(self, view: ClusterView, responding: Sequence[EndpointReports]) -> LeadersLog:
        leading = self.leading_reports(view, responding)
        leader_since = view.leader_since or -inf
        commits = leading.commits
        if leading.applies.read_at > -inf and view.leader not in view.ready:
            commits = CommitCounter()  # counters don't show who is ahead
        elif commits.read_at == -inf:
            # A plug-in's series may count only on the leader.
            others = (reports for reports in responding if reports is not leading)
            if any(reports.applies.has_grown_since(leader_since) for reports in others):
                commits = leading.applies
        return LeadersLog(commits, leader_since, view.leader is not None, self.allows_catching_up)

    def movement(self, view: ClusterView, members: Sequence[MemberHealth], leaders_log: LeadersLog) -> LogMovement:
        waiting = self._waiting_writes(view, members, leaders_log)
        if stuck_since := {name: found.since for name, found in waiting.items() if found.commits is Commits.STUCK}:
            return LogMovement(NothingCommits(waiting_on=tuple(stuck_since), began_at=min(stuck_since.values())))
        counters = [progress for url in view.ready if not (progress := self._reports[url].progress).is_index]
        has_undecided_member = any(counter.assess(leaders_log, view.at) in _UNDECIDED for counter in counters)
        seems_stuck = any(found.commits is Commits.SEEM_STUCK for found in waiting.values())
        return LogMovement(seems_still=has_undecided_member or seems_stuck)

    def _waiting_writes(
        self, view: ClusterView, members: Sequence[MemberHealth], leaders_log: LeadersLog
    ) -> dict[str, WriteWait]:
        """Return what the members' waiting writes show, by name. A member that fails, or has entries to apply, is left
        out: its writes may wait for its own disk."""
        if view.leader is None or leaders_log.commits.read_at == -inf:
            return {}
        last_commits = (self._reports[node.node].commits.grew_at for node in view.nodes)
        standstill = Standstill(
            since=max(leaders_log.commits.unchanged_since, leaders_log.leader_since, *last_commits),
            commits=leaders_log.commits,
            now=view.at,
            follows_election=leaders_log.leader_since > max(self._start_ends_at, view.at - MAX_EVIDENCE_AGE_S),
        )
        found = {}
        for member in members:
            if member.endpoint not in view.ready or member.works is False or member.lag_entries:
                continue
            reports = self._reports[member.endpoint or ""]
            if member.endpoint == view.leader:
                found[member.name] = reports.waiting_writes.on_leader(standstill)
            else:
                found[member.name] = reports.waiting_writes.on_follower(standstill, reports.served_at)
        return found
