"""When our keys are to be read back after a restart, and whether the cluster is still the same."""

from types import SimpleNamespace

import pytest

from confman_tui.cluster.restarts.model import RestartEvidence
from confman_tui.session.restart_check import RestartCheck

CLAIMED_AT = 100.0


def restart(back_at=101.0, evidence=RestartEvidence.TERM):
    return SimpleNamespace(back_at=back_at, evidence=(evidence,))


def cluster_with(*restarts, is_claimed=True, is_undecided=False):
    claim = SimpleNamespace(is_held=is_claimed, lease=SimpleNamespace(acquired_at=CLAIMED_AT))
    return SimpleNamespace(
        dataset=SimpleNamespace(claim=claim),
        incidents=SimpleNamespace(restarts=SimpleNamespace(restarts=restarts, is_undecided=is_undecided)),
        monitor=SimpleNamespace(membership=SimpleNamespace(identity=("a", "b", "c"))),
    )


@pytest.mark.parametrize(
    ("cluster", "is_due"),
    [
        pytest.param(cluster_with(), False, id="no restart"),
        pytest.param(cluster_with(restart()), True, id="after our claim"),
        pytest.param(cluster_with(restart(back_at=99.0)), False, id="before our claim"),
        pytest.param(cluster_with(is_undecided=True), True, id="one may be under way"),
        pytest.param(cluster_with(restart(), is_claimed=False, is_undecided=True), False, id="no keys of ours"),
    ],
)
def test_a_read_back_is_due_after_any_restart_that_could_have_lost_our_keys(cluster, is_due):
    assert RestartCheck(cluster, None).is_due is is_due


@pytest.mark.parametrize(
    ("members", "evidence", "is_same"),
    [
        pytest.param(("a", "b", "c"), RestartEvidence.TERM, True, id="the same members"),
        pytest.param(("a", "x", "y"), RestartEvidence.TERM, True, id="some are new"),
        pytest.param(("x", "y", "z"), RestartEvidence.TERM, False, id="a tunnel may lead elsewhere"),
        pytest.param(("x", "y", "z"), RestartEvidence.PROCESS, True, id="restarted on this machine"),
    ],
)
def test_a_cluster_with_only_new_members_is_the_users_only_if_its_processes_were_seen(members, evidence, is_same):
    cluster = cluster_with(restart(evidence=evidence))
    check = RestartCheck(cluster, None)
    cluster.monitor.membership.identity = members
    assert check.is_same_cluster is is_same
