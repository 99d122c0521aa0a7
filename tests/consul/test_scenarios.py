"""The default scenarios on real Consul."""

import pytest

from tests.support.hosted_program import hosted_document
from tests.support.light_runs import BRIEF_RUN
from tests.support.program import SUITE

pytestmark = pytest.mark.consul


def test_the_default_scenarios_fail_nothing_lose_nothing_and_leave_nothing(consul, tmp_path):
    before = consul.keys()
    rows = hosted_document([*BRIEF_RUN, *consul.flags], tmp_path)["scenarios"]
    assert {row["name"]: row["failures"] for row in rows} == dict.fromkeys(SUITE, 0)
    for row in rows:
        assert row["requests"] > 0
        if not row["name"].startswith("read"):
            checked = row["verification"]
            assert checked["judged"]
            assert checked["acknowledged"] >= row["writes_ok"] > 0
            assert (checked["lost"], checked["phantom"], checked["stale"]) == (0, 0, 0)
    assert consul.keys() == before
