"""How each system was seen to behave when its leader fails. Of a plug-in nothing is known, so nothing is ruled out."""

import msgspec


class SystemHabits(msgspec.Struct, frozen=True):
    transfers: bool = True
    """Whether a leader may hand over its leadership."""
    may_resign: bool = False
    """Whether it may also step down on request, and leave the others to an ordinary election."""
    is_known: bool = True
    disk_may_silence: bool = False
    """Whether a hanging disk may stop the responses to polls too."""
    is_defragmented: bool = False
    """Whether operators defragment a running node, which stops them too."""
    applies_wait_for_disk: bool = False
    """Whether a hanging disk shows as a long apply, and not as a long fsync."""
    always_pre_votes: bool = False
    """Whether a term begins only when a majority agrees. A lone member then can't depose a leader."""
    falls_silent_without_quorum: bool = False
    """Whether waiting reads can keep a leader from responding once it has stepped down."""
    may_remove_dead_members: bool = False
    """Whether a new leader may remove its predecessor by itself, so that a removal is no sign of leaving."""
    step_down_silence_s: float = 0.0
    """For how long a leader may leave polls unanswered while it steps down."""


_HABITS = {
    "confman": SystemHabits(
        transfers=False, applies_wait_for_disk=True, always_pre_votes=True, falls_silent_without_quorum=True
    ),
    "etcd": SystemHabits(disk_may_silence=True, is_defragmented=True),
    "consul": SystemHabits(may_remove_dead_members=True),
    "vault": SystemHabits(may_resign=True, may_remove_dead_members=True, step_down_silence_s=1.5),
}
_OF_A_PLUGIN = SystemHabits(may_resign=True, is_known=False, disk_may_silence=True, may_remove_dead_members=True)


def habits_of(system: str) -> SystemHabits:
    return _HABITS.get(system, _OF_A_PLUGIN)
