"""The default scenarios on real Consul."""

import json

import pytest

from tests.support.program import SUITE, run
from tests.support.waiting import DEADLINE_S

pytestmark = pytest.mark.consul


def test_the_default_scenarios_fail_nothing_lose_nothing_and_leave_nothing(consul, tmp_path):
    before = consul.keys()
    done = run(["--headless", "--json", "--duration", "1s", *consul.flags], tmp_path, timeout_s=2 * DEADLINE_S)
    assert done.returncode == 0, done.stderr
    rows = json.loads(done.stdout)["scenarios"]
    assert {row["name"]: row["failures"] for row in rows} == dict.fromkeys(SUITE, 0)
    for row in rows:
        assert row["requests"] > 0
        if not row["name"].startswith("read"):
            checked = row["verification"]
            assert checked["judged"]
            assert checked["acknowledged"] >= row["writes_ok"] > 0
            assert (checked["lost"], checked["phantom"], checked["stale"]) == (0, 0, 0)
    assert consul.keys() == before
