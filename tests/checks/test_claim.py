"""Missing keys accuse the cluster only while the run's claim stands, or if an outage may have taken it too."""

import pytest

from confman_tui.checks.claim import claim_finding, were_keys_removed, without_accusations, without_losses
from confman_tui.checks.durability.finding import durability_finding
from confman_tui.history.finding import Finding, FindingStatus
from confman_tui.history.write_verdict import Breach, BrokenKey, Verification


@pytest.mark.parametrize(
    ("taken_by", "during_outage", "removed"),
    [("", False, True), ("ann@box", False, True), ("ann@box", True, True), ("", True, False)],
)
def test_a_cluster_that_forgot_everything_in_an_outage_is_not_excused(taken_by, during_outage, removed):
    finding = claim_finding(taken_by, during_outage=during_outage)
    assert were_keys_removed([finding]) == removed
    assert finding.exit_code == (11 if removed else 0)


def test_losses_become_inconclusive_and_a_phantom_still_fails():
    lost = Verification(acknowledged=9, checked=9, lost=9, broken=(BrokenKey("a/b", Breach.LOST),))
    assert (durability_finding(without_losses(lost)).exit_code, without_losses(lost).broken) == (11, ())
    assert without_losses(Verification(acknowledged=9, checked=10, lost=9, phantom=1)).failed


def test_only_the_checks_of_keys_are_excused():
    findings = [Finding(check, FindingStatus.FAILED, "bad") for check in ("counters", "leases", "faults")]
    statuses = [one.status for one in without_accusations(findings)]
    assert statuses == [FindingStatus.INCONCLUSIVE, FindingStatus.INCONCLUSIVE, FindingStatus.FAILED]
