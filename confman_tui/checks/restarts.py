"""The findings on a restart of the whole cluster: that it disturbed a run or a watch, and what became of our keys."""

from __future__ import annotations

from collections.abc import Iterable

from confman_tui.cluster.restarts.model import ClusterRestart
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND, NO_VALUE, Kind
from confman_tui.history.statement import Statement
from confman_tui.history.write_verdict import Verification

CHECK = "restart"


class ClusterWasRestarted(Statement, frozen=True):
    kind = "cluster_restarted"
    away_s: float
    """For how long the cluster was away, over all restarts."""
    times: int = 1


class KeysLostInRestart(Statement, frozen=True):
    """Some of our keys (``of`` in all) are lost or diverged after a restart. The statement's ``nodes`` have the
    diverged keys wrong, and its ``subject`` is one of the lost keys."""

    kind = "keys_lost_in_restart"
    lost: int
    diverged: int
    of: int


class KeysUncheckedAfterRestart(Statement, frozen=True):
    kind = "keys_unchecked_after_restart"
    why: str


def restarts_finding(restarts: Iterable[ClusterRestart]) -> Finding | None:
    """Return a warning on the restarts that were not between runs; None without any."""
    away_s = [restart.away_s for restart in restarts if not restart.is_between_runs]
    if not away_s:
        return None
    return Finding.of_check(CHECK, FindingStatus.WARNING, ClusterWasRestarted(away_s=sum(away_s), times=len(away_s)))


def is_emptied(verification: Verification, log: OperationLog) -> bool:
    """Return whether a majority lacks every key of the ``log``, and no node that has caught up has any."""
    reads = (read for read in log.of_kinds(Kind.VERIFY) if not read.revision & BEHIND)
    is_all_lost = 0 < verification.lost == verification.seeded + verification.unread
    return is_all_lost and all(read.ok and read.value == NO_VALUE for read in reads)


def lost_keys_finding(verification: Verification) -> Finding:
    statement = KeysLostInRestart(
        nodes=verification.diverged_nodes,
        subject=next(iter(verification.lost_keys), ""),
        lost=verification.lost,
        diverged=verification.diverged,
        of=verification.seeded,
    )
    return Finding.of_check(CHECK, FindingStatus.FAILED, statement)


def unchecked_keys_finding(why: str) -> Finding:
    return Finding.of_check(CHECK, FindingStatus.WARNING, KeysUncheckedAfterRestart(why=why))
