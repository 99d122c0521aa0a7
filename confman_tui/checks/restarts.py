"""The findings on a restart of the whole cluster: that it disturbed a run or a watch, and what became of our keys."""

from collections.abc import Iterable

from confman_tui.clients.shown_names import NodeNames
from confman_tui.cluster.restarts.model import ClusterRestart, restart_text
from confman_tui.core.text.numbers import counted, in_brackets, name_list
from confman_tui.findings.advice import Advice, look_at
from confman_tui.findings.finding import Finding, FindingStatus
from confman_tui.findings.statement import Statement
from confman_tui.history.log import OperationLog
from confman_tui.history.operation import BEHIND, NO_VALUE, Kind
from confman_tui.history.write_verdict import Verification

CHECK = "restart"


class ClusterWasRestarted(Statement, frozen=True):
    kind = "cluster_restarted"
    usual_advice = Advice("cluster restarted", "if that was not planned, read the nodes' logs")
    away_s: float
    """For how long the cluster was away, over all restarts."""
    times: int = 1

    def sentence(self, names: NodeNames) -> str:
        return restart_text(self.away_s, self.times)


class KeysLostInRestart(Statement, frozen=True):
    """Some of our keys (``of`` in all) are lost or diverged after a restart. The statement's ``nodes`` have the
    diverged keys wrong, and its ``subject`` is one of the lost keys."""

    kind = "keys_lost_in_restart"
    usual_advice = Advice("keys lost in restart", look_at("what it saves before it stops, and loads when it starts"))
    lost: int
    diverged: int
    of: int

    def sentence(self, names: NodeNames) -> str:
        parts = []
        if self.lost:
            parts.append(f"{counted(self.lost, 'key')} lost")
        if self.diverged:
            parts.append(f"{counted(self.diverged, 'key')} wrong on {name_list(map(names, self.nodes))}")
        return f"{name_list(parts)}, of {self.of:,} read back after the restart, such as {self.subject}"


class KeysUncheckedAfterRestart(Statement, frozen=True):
    kind = "keys_unchecked_after_restart"
    usual_advice = Advice("keys unchecked after restart", "start all nodes, and let the check finish")
    why: str

    def sentence(self, names: NodeNames) -> str:
        return f"our keys could not be read back after the restart{in_brackets(self.why)}"


def restarts_finding(restarts: Iterable[ClusterRestart]) -> Finding | None:
    """Return a warning on the restarts that were not between runs; None without any."""
    disturbing = [restart for restart in restarts if not restart.is_between_runs]
    if not disturbing:
        return None
    away_s = sum(restart.away_s for restart in disturbing)
    statement = ClusterWasRestarted(
        away_s, len(disturbing), began_at=disturbing[0].down_at, ended_at=disturbing[-1].back_at
    )
    return Finding.of_check(CHECK, FindingStatus.WARNING, statement)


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
