"""A rolling restart of the demo cluster."""

import pytest

from tests.support.fault_runs import ROLLING, assert_rolled, document_of


@pytest.mark.slow
@pytest.mark.alone
def test_every_member_is_restarted_and_only_the_leader_costs_an_election(tmp_path):
    document = document_of([*ROLLING, "--demo", "--demo-ports", "auto"], tmp_path)
    assert_rolled(document)
    assert [row["new_leader"] is not None for row in document["rounds"]] == [False, False, True]
    assert document["rolling_restart"]["without_writes_s"] >= document["rounds"][-1]["without_writes_s"] > 0
