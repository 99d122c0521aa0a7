"""The one rule for the end of a run: read every node until it has the expected data, or its time is over.

Three checks read data back through `Patience.reread`: those of the written keys, of the compare-and-swap counters, and
of the *claim* (the key with which this program marks a data set as its own). A wrong response proves nothing by itself,
because the node may still be applying its log. So how long the node is read again, and what its last response means,
depends on the node's `CatchUp`:

    CatchUp      what is known of the node                     read again for
    CONFIRMED    its applied index has reached the cluster's   5 s                   then the response counts
    UNCONFIRMED  it follows the leader; no index says more     its time to recover   then the response counts
    BEHIND       its status or its index shows that it lags    its time to recover   then it proves nothing

Invariants:

- A node that has the expected data is not waited for, nor is a node that can't return, as when we left it down.
- Time belongs to the node, not to a check. The time to recover (``--wait``) runs from the end of the load, so whatever
  has waited since then has used it up. Only a node that falls behind during the read-back counts from that moment.
- A wrong response counts only if it was read again after the node's time was over, and the node had by then been in
  step with the leader for 5 s. Time in which this program was suspended is not counted.
- After a stop by the user, nothing is decided.

Example, with ``--wait 60s``: the load ends at 0 s, and the read-back begins at 20 s, after the wait for a restart. A is
right at once. B and C lack a key and a counter. B is CONFIRMED, so at 25 s it has diverged. C reports no index, so it
has until 60 s, and gets both at 40 s. Then the counters are read. B has had its 5 s, so a second read decides.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from itertools import chain, repeat
from math import inf

from confman_tui.clients.leader_requests import StoppedError, unless_stopped
from confman_tui.cluster.caught_up import REREAD_S
from confman_tui.core.event_loop import sleep_or_until_set

RETRY_DELAYS_S = (0.25, 0.5, 1.0)
"""Seconds before the second, third and each further attempt."""
_POLL_S = 0.1
_SUSPENDED_AFTER_S = 1.0
"""A sleep that ends this much too late shows that this program, and perhaps the whole machine, did not run."""


class CatchUp(Enum):
    """What is known of whether a node has applied the run's writes. See the table in the module's docstring."""

    CONFIRMED = auto()
    UNCONFIRMED = auto()
    BEHIND = auto()


@dataclass(frozen=True, slots=True)
class NodeStanding:
    """How far a node has caught up at this moment and, if it is behind, whether to wait for it."""

    catch_up: CatchUp
    why_behind: str = ""
    """Such as ``not ready for 30 s``."""
    may_recover: bool = True
    """False if waiting is pointless, as for a node that we left down."""
    behind_s: float = inf
    """For how long the node has been behind; infinite unless it is known to have been in step before."""


class CatchUpStatus:
    """Tells how far the nodes are. This base class is for nodes that are not monitored: all have caught up."""

    async def standings(self, nodes: Collection[str]) -> dict[str, NodeStanding]:
        """Assess the nodes that lack expected data."""
        return dict.fromkeys(nodes, NodeStanding(CatchUp.CONFIRMED))

    async def unready_nodes(self) -> dict[str, NodeStanding]:
        """Return the nodes that are so far behind that reading should not begin."""
        return {}

    def on_waiting(self, seconds_left: Mapping[str, float]) -> None:
        """Report the nodes that are waited for; none when the wait is over."""

    def on_response(self) -> None:
        """Note that the reading goes on, although it has no progress to show."""


class Patience:
    """The time that each node has left in one run's read-back. See the module's docstring."""

    def __init__(
        self,
        status: CatchUpStatus,
        stop: asyncio.Event,
        *,
        wait_s: float = 0.0,
        waited_s: float = 0.0,
        reread_s: float = REREAD_S,
    ) -> None:
        """``wait_s`` is the time to recover, of which ``waited_s`` have passed since the end of the load."""
        self.stop = stop
        self.unreadable: dict[str, str] = {}
        """The nodes that served nothing in their time, each with its last error. No later check tries them."""
        self.status = status
        self._failing: dict[str, float] = {}
        """The seconds left to each node that is waited for because it serves no reads. Only for display."""
        self._wait_s = wait_s
        self._reread_s = reread_s
        self._suspended_s = 0.0
        self._load_ended_at = self._now() - waited_s
        self._recover_by: dict[str, float] = {}
        self._in_step_since: dict[str, float] = {}
        self._confirmed_since: dict[str, float] = {}

    def end_recovery_of(self, nodes: Collection[str]) -> None:
        """Record that these nodes have already had their whole time to recover."""
        self._recover_by |= dict.fromkeys(nodes, self._now())

    async def wait_until_ready(self) -> dict[str, NodeStanding]:
        """Wait for the nodes that are too far behind to be read. Return the nodes that still are when the wait ends."""
        unready = await self.status.unready_nodes()
        while not self.stop.is_set():
            for node in unready:
                self._begin_recovery(node, self._load_ended_at)
            if not (left := self._seconds_left(unready)):
                break
            self.status.on_waiting(left)
            await self._sleep(_POLL_S)
            unready = await self.status.unready_nodes()
        self.status.on_waiting({})
        return unready

    async def reread(
        self, wrong_nodes: Callable[[], set[str]], read_again: Callable[[Collection[str]], Awaitable[None]]
    ) -> dict[str, str] | None:
        """Read the nodes with wrong data again, until each is right or out of time.

        ``wrong_nodes`` returns the nodes whose latest responses are wrong, and ``read_again`` renews those responses.
        Returns the nodes that are still behind, each with the reason: their wrong data proves nothing. Returns None
        after a stop.
        """
        pauses = chain(RETRY_DELAYS_S, repeat(RETRY_DELAYS_S[-1]))
        self._failing = {}
        decided = set[str]()
        behind: dict[str, str] = {}
        while wrong := wrong_nodes() - decided:
            standings = await self._standings(sorted(wrong))
            left = self._seconds_left(standings)
            behind = {node: standing.why_behind for node, standing in standings.items() if standing.why_behind}
            if left:
                self.status.on_waiting(left)
            await read_again(wrong)
            # `left` is from before this read, so a node is decided only by a read that began after its time was over.
            decided |= wrong - left.keys() - behind.keys()
            left = {node: left[node] for node in sorted(wrong_nodes()) if node in left}
            if not left:
                break
            self.status.on_waiting(left)
            await self._sleep(min(next(pauses), *left.values()))
        self.status.on_waiting({})
        return None if self.stop.is_set() else behind

    async def is_recovering(self, node: str) -> bool:
        """Return whether to keep trying a node that has served no read for some seconds.

        A node that is replaying its log gets its time to recover. A confirmed node has nothing left to replay.
        """
        standings = await self._standings([node])
        left = self._seconds_left(standings)
        if not left or standings[node].catch_up is CatchUp.CONFIRMED:
            return False
        self._failing |= left
        self.status.on_waiting(self._failing)
        return True

    async def _standings(self, nodes: Collection[str]) -> dict[str, NodeStanding]:
        """Assess the nodes; none after a stop."""
        if self.stop.is_set():
            return {}
        try:
            return await unless_stopped(self.status.standings(nodes), self.stop, 0.0)
        except StoppedError:
            return {}

    def _seconds_left(self, standings: Mapping[str, NodeStanding]) -> dict[str, float]:
        """Return the seconds until each node's deadline, without the nodes whose deadline has passed."""
        deadlines = {node: self._deadline(node, standing) for node, standing in standings.items()}
        now = self._now()
        return {node: deadline - now for node, deadline in deadlines.items() if deadline > now}

    def _deadline(self, node: str, standing: NodeStanding) -> float:
        """Return until when the node is read again, by the table in the module's docstring. Starts its timers."""
        now = self._now()
        if standing.catch_up is CatchUp.BEHIND:
            # Its time in step with the leader begins again once it is back.
            self._in_step_since.pop(node, None)
            self._confirmed_since.pop(node, None)
            since = max(self._load_ended_at, now - standing.behind_s)
            return self._begin_recovery(node, since) if standing.may_recover else now
        in_step_until = self._in_step_since.setdefault(node, now) + self._reread_s
        if standing.catch_up is CatchUp.CONFIRMED:
            return self._confirmed_since.setdefault(node, now) + self._reread_s
        return max(in_step_until, self._begin_recovery(node, self._load_ended_at))

    def _begin_recovery(self, node: str, since: float) -> float:
        """Return when the node's time to recover ends. Only the first call for a node decides that.

        If earlier waits have used that time up, the node still gets 5 s from now, or ``--wait`` if that is shorter.
        """
        at_least_until = self._now() + min(self._reread_s, self._wait_s)
        return self._recover_by.setdefault(node, max(since + self._wait_s, at_least_until))

    def _now(self) -> float:
        """Return the loop's time, less the time in which this program was suspended."""
        return asyncio.get_running_loop().time() - self._suspended_s

    async def _sleep(self, seconds: float) -> None:
        seconds = max(seconds, _POLL_S)
        due = self._now() + seconds
        await sleep_or_until_set(seconds, self.stop)
        if (late_s := self._now() - due) > _SUSPENDED_AFTER_S:
            self._suspended_s += late_s
