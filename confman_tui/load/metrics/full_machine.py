"""Decides whether the cluster's own nodes filled this machine's CPU."""

from __future__ import annotations

from typing import NamedTuple

MORE_CPU_FOR_NODES = "more cores or other machines for the nodes"
_MIN_BUSY_SHARE = 0.90
_MIN_NAMED_CORES = 0.05


class FullMachine(NamedTuple):
    """``busy`` is a share of all cores; the others are in cores."""

    busy: float
    nodes: float
    program: float
    others: float

    @property
    def users_text(self) -> str:
        text = f"the nodes used {self.nodes:.1f} cores, this program {self.program:.1f}"
        return f"{text}, other programs {self.others:.1f}" if self.others >= _MIN_NAMED_CORES else text


def filled_by_nodes(
    busy: float | None, nodes: float, program: float | None, others: float | None
) -> FullMachine | None:
    """Return who used the CPU, if nearly all was used, and most of that by the nodes."""
    if busy is None or program is None or others is None:
        return None
    if busy < _MIN_BUSY_SHARE or nodes <= program + others:
        return None
    return FullMachine(busy, nodes, program, others)
