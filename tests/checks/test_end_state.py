"""When the end of a run gives a warning."""

import pytest

from confman_tui.checks.end_state import end_state_finding


@pytest.mark.parametrize("open_outage_s", [0.0, 1.9])
def test_a_healthy_cluster_and_an_ordinary_election_are_no_finding(open_outage_s):
    assert end_state_finding([], open_outage_s) is None


def test_the_outage_comes_before_the_nodes_and_neither_changes_the_exit_code():
    finding = end_state_finding(["n2", "n3"], 8.0)
    assert (finding.reason.code, finding.reason.word) == (0, "writes did not resume")
    assert finding.summary.startswith("no write was accepted in the last 8.0 s; n2 is down")
    assert "n3 is down" in finding.summary
