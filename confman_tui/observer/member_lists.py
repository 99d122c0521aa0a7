"""Reads each member's own list of voters: once, and then regularly only while the members disagree."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from math import inf
from typing import Final

from confman_tui.clients.client import ClusterClient
from confman_tui.cluster.discovery import TIMEOUT_S
from confman_tui.cluster.membership import Membership
from confman_tui.cluster.states import ListedVoters, Poll
from confman_tui.core.errors import ClusterError

READ_INTERVAL_S: Final = 1.0


class MemberLists:
    """Requests each member's list of voters when due, and attaches the list to that member's later polls."""

    def __init__(self, client: ClusterClient) -> None:
        self._client = client
        self._voters_by_node: dict[str, ListedVoters] = {}
        self._leaders: dict[str, str | None] = {}
        """The leader that each responding member reports."""
        self._read_tasks: dict[str, asyncio.Task[None]] = {}

    def attach(self, poll: Poll, membership: Membership) -> Poll:
        node = poll.node
        if poll.own_name is None or poll.proxy or poll.learner or not membership.reported:
            self._leaders.pop(node, None)
            self._voters_by_node.pop(node, None)
            return poll
        if len(membership.endpoints) < 2:
            return poll
        self._leaders[node] = poll.leader
        listed = self._voters_by_node.get(node, ListedVoters())
        due = node not in self._read_tasks and poll.sent - (listed.at or -inf) >= READ_INTERVAL_S
        if due and (not listed.at or self._members_disagree(membership)):
            self._read_tasks[node] = asyncio.create_task(
                self._read_voters(node, poll.sent), name=f"member list of {node}"
            )
            return replace(poll, listed=listed, requests=poll.requests + 1)
        return replace(poll, listed=listed)

    async def stop(self) -> None:
        tasks = list(self._read_tasks.values())
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def _members_disagree(self, membership: Membership) -> bool:
        voters = {member.raft_id for member in membership.voters}
        lists = [set(listed.raft_ids) for listed in self._voters_by_node.values() if listed.raft_ids]
        return len(set(self._leaders.values())) > 1 or any(listed != voters for listed in lists)

    async def _read_voters(self, node: str, at: float) -> None:
        try:
            async with asyncio.timeout(TIMEOUT_S):
                listed = await self._client.members(node)
        except (ClusterError, TimeoutError):
            listed = None
        finally:
            del self._read_tasks[node]
        members = listed.members if listed else ()
        self._voters_by_node[node] = ListedVoters(
            at, tuple(sorted(member.raft_id for member in members if member.voter))
        )
