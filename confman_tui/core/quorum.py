"""Raft's majority rule."""


def quorum_of(voters: int) -> int:
    return voters // 2 + 1
