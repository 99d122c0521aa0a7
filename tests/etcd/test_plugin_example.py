"""The manual's example of a plug-in, on real etcd."""

import pytest

from tests.support.etcd_members import etcd_members
from tests.support.fault_runs import document_of
from tests.support.hosted_program import hosted_document
from tests.support.plugins import EXAMPLE, plugin_flags
from tests.support.program import SUITE

pytestmark = pytest.mark.etcd

BARE = "\n".join(line for line in EXAMPLE.partition("    def keys(")[0].splitlines() if '=node.get("raft' not in line)
"""Without term, indexes, listing and members."""


def document(line, flags, folder):
    return hosted_document([*line.split(), *flags], folder)


def test_status_and_the_default_scenarios(tmp_path):
    with etcd_members(steady=True) as cluster:
        flags = plugin_flags(tmp_path, EXAMPLE, cluster.urls)
        status = document("status", flags, tmp_path)
        assert (status["health"], len(status["members"])) == ("healthy", 3)
        rows = document("--headless --rate 20 --duration 0.5s", flags, tmp_path)["scenarios"]
        assert {row["name"]: row["failures"] for row in rows} == dict.fromkeys(SUITE, 0)
        assert cluster.key_count() == 0


@pytest.mark.alone
def test_a_drill_with_only_the_required_methods(tmp_path):
    with etcd_members() as cluster:
        before, flags = cluster.leader().url, plugin_flags(tmp_path, BARE, cluster.urls)
        line = "drill --fault pause --rounds 1 --users 3 --request-timeout 1s --allow-faults --yes"
        drill = document_of([*line.split(), *flags], tmp_path)
        assert drill["rounds"][0]["new_leader"] == cluster.leader().url != before
        assert drill["rounds"][0]["term_after"] is None
        assert cluster.key_count() == 0
