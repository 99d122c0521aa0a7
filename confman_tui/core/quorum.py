"""Raft's majority rule."""


def quorum_of(voters: int) -> int:
    """How many of this many voters must agree: more than half."""
    return voters // 2 + 1
