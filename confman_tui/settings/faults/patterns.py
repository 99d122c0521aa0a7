"""The patterns of a hunt: fault schedules that wait for events, each aimed at a rule of Raft."""

from dataclasses import dataclass, replace
from typing import cast

from confman_tui.settings.faults.schedule import MAX_DELAY_S, Schedule, parse
from confman_tui.settings.faults.waits import format_time

RANDOM = "random"
"""Stands for the random combinations of the named patterns' faults."""
ENDING = "end after undo + 50 writes + recovery or 20s"
"""Writes must resume under load. A node that needs longer to catch up gets the rest of its time without any."""
_SETTLED = "recovery or 40s + 50 writes"
_PAST_A_SNAPSHOT = "1200 writes or 40s"
_REPLACED = "election + 20 writes"
_POWER_CUTS = (
    "kill all after 100 writes for 100ms",
    f"kill all after {_SETTLED} for 100ms",
    f"kill all after {_SETTLED} for 100ms",
)
_LEADER_RETURNS_LAST = (
    "kill follower after 200 writes until step:3",
    "kill follower after 20 writes until step:3",
    f"kill leader after effect until {_REPLACED}",
)


@dataclass(frozen=True, slots=True)
class Pattern:
    name: str
    rule: str
    """What a correct store does under it."""
    steps: tuple[str, ...]
    """``{timeout}`` stands for the system's longest election timeout, and ``{half}`` and ``{twice}`` for multiples."""
    lose_unsynced: bool = False
    steps_without_relay: tuple[str, ...] = ()
    """What tests the same rule on three nodes whose links can't be cut; empty if nothing does."""

    def faults(self, election_timeout_s: float) -> Schedule:
        """Return the steps, without `ENDING`."""
        factors = {"half": 0.5, "timeout": 1.0, "twice": 2.0}
        seconds = {name: min(round(factor * election_timeout_s, 2), MAX_DELAY_S) for name, factor in factors.items()}
        times = {name: format_time(max(value, 0.1)) for name, value in seconds.items()}
        return cast(Schedule, parse("; ".join(self.steps).format(**times)))


PATTERNS = (
    Pattern(
        "isolated-leader",
        "a deposed leader acknowledges nothing, and drops what it has not committed",
        (f"isolate leader after 400 writes or 5s until {_REPLACED} + 2s",),
    ),
    Pattern("leader-returns-last", "what was acknowledged is on the disks of a majority", _LEADER_RETURNS_LAST),
    Pattern(
        "paused-leader",
        "a leader that wakes up does not trust its lease",
        (f"pause leader after 100 writes until {_REPLACED} + 2s",),
    ),
    Pattern(
        "graceful-stops",
        "a shutdown loses nothing",
        (
            "stop follower after 100 writes until effect + 50 writes",
            f"stop leader after {_SETTLED} until {_REPLACED}",
            f"stop all after {_SETTLED} for 100ms",
        ),
    ),
    Pattern(
        "late-follower",
        "a request that is forwarded or sent again is applied once",
        # A delay catches one request of each of the follower's users, and only a swap of a cold key shows that it was
        # applied twice. About half of the delays catch none.
        (
            "slow follower by 1500ms after 100 writes for 2s",
            *["slow follower by 1500ms after undo + 50 writes for 2s"] * 4,
            f"slow follower by 4s after {_SETTLED} for 5s",
        ),
    ),
    Pattern(
        "uncommitted-restart",
        "a node that restarts applies no entry before it knows that it is committed",
        ("isolate leader after 100 writes until step:2", "kill step:1 after election until 50 writes"),
        # The leader restarts alone. It is killed again so that it is not elected, which would commit its entries.
        steps_without_relay=(
            "kill follower after 100 writes until step:4",
            "kill follower after effect until step:4",
            "kill leader after effect + 300ms for 100ms",
            f"kill step:3 after undo + 2s until {_REPLACED}",
        ),
    ),
    Pattern(
        "stale-candidate",
        "a node with an older log is not elected",
        (
            "isolate follower after 50 writes until step:2",
            f"kill leader after 100 writes + {{twice}} until {_REPLACED}",
        ),
    ),
    Pattern(
        "restarted-leader",
        "a new leader serves no read before it knows what is committed",
        (
            "kill follower after 50 writes until step:3",
            f"kill leader after {_PAST_A_SNAPSHOT} for 300ms",
            "kill follower after effect until undo + 50 writes",
        ),
    ),
    Pattern("power-cuts", "each node recovers its log, term and vote", _POWER_CUTS),
    Pattern(
        "lagging-follower-leads",
        "a follower that has caught up from a snapshot has all the data",
        (
            "kill follower after 50 writes until step:2",
            f"kill follower after {_PAST_A_SNAPSHOT} until step:3",
            f"kill leader after undo + 50 writes until {_REPLACED}",
        ),
    ),
    Pattern(
        "restart-from-snapshot",
        "a snapshot that a follower receives is on its disk",
        (
            "kill follower after 50 writes until step:2",
            f"kill follower after {_PAST_A_SNAPSHOT} until step:4",
            f"kill leader after undo + {_SETTLED} until {_REPLACED}",
            "kill step:1 after effect for 100ms",
        ),
    ),
    Pattern(
        "snapshot-over-old-log",
        "a snapshot replaces a conflicting log, on the disk too",
        (
            f"isolate leader after 100 writes until election + {_PAST_A_SNAPSHOT}",
            f"kill all after undo + {_SETTLED} for 100ms",
        ),
    ),
    Pattern(
        "late-leader",
        "messages of an earlier term are ignored",
        ("slow leader by {twice} after 100 writes until election or 20s + 50 writes or 10s",),
    ),
    Pattern(
        "successor-isolated",
        "an entry of an earlier term is not committed by counting its replicas",
        ("isolate leader after 100 writes until step:2", f"isolate leader after election until {_REPLACED}"),
    ),
    Pattern(
        "crash-in-election",
        "a node votes once in a term, even if it restarts",
        (f"kill leader after 100 writes until {_REPLACED}", "kill follower after {half} for 100ms"),
    ),
    Pattern(
        "crash-in-recovery",
        "catching up can be interrupted on either side",
        (
            f"kill follower after 50 writes until {_PAST_A_SNAPSHOT}",
            "kill step:1 after undo for 100ms",
            f"kill leader after undo + 20 writes until {_REPLACED}",
        ),
    ),
    Pattern(
        "rival-leaders",
        "two nodes that can't see each other never lead the same term",
        ("partition leader from follower after 100 writes until {twice} + 200 writes or 20s",),
    ),
    Pattern("unsynced-power-cuts", "what was acknowledged is fsynced", _POWER_CUTS, lose_unsynced=True),
    Pattern("unsynced-followers", "a follower fsyncs before it responds", _LEADER_RETURNS_LAST, lose_unsynced=True),
)
"""In the order in which they are tried: the quick ones that find most come first."""
SOURCES_OF_RANDOM = (
    "isolated-leader",
    "leader-returns-last",
    "late-follower",
    "stale-candidate",
    "power-cuts",
    "paused-leader",
    "late-leader",
    "rival-leaders",
    "graceful-stops",
)
"""The patterns whose faults random schedules draw from. A change of this order, or of their kinds of fault, targets
or delays, changes the schedules of every seed."""


def patterns_for(nodes: int, *, has_relay: bool) -> tuple[Pattern, ...]:
    """Return all patterns, each with the steps that suit the cluster."""
    if has_relay or nodes != 3:
        return PATTERNS
    return tuple(replace(pattern, steps=pattern.steps_without_relay or pattern.steps) for pattern in PATTERNS)
